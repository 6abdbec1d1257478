package physical

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/internal/joinedit"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/types"
)

// storedInputs is jobgraph.Node.StoredInputs: what the next version of the job must know about the state of n, beyond its UID.
func (b *builder) storedInputs(n *logical.Node) string {
	if !n.HasState() || b.graph.Staged {
		return ""
	}
	var l joinedit.Layout
	if b.allowsEdits(n) {
		l = b.of(n).chain.layout()
	}
	for _, in := range n.Inputs {
		l.Origins.Inputs = append(l.Origins.Inputs, b.lineage.received(n, in))
	}
	if n.Scan() != nil {
		b.lineage.describeScan(n, b.of(n).used.watermarks, &l.Origins)
	} else if sink := logical.OpOf[logical.SinkOp](n); sink != nil {
		l.Origins.Location = locationOf(sink.Options)
	}
	l.Origins.Version, l.Origins.Retracts = joinedit.OriginsVersion, n.Updating
	if n.HasKeyedState() {
		b.lineage.describeState(n, &l.Origins)
	}
	return joinedit.Text(l)
}

// received describes the rows that n gets from in.
func (l *lineage) received(n, in *logical.Node) joinedit.Received {
	r := joinedit.Received{Conditions: l.conditionsOf(in, false), OnChanges: l.conditionsOf(in, true), Retracted: in.Updating}
	if n.StoresRows() {
		r.Values = l.valuesOf(in)
	} else if in.Updating && keepsOutput(n) {
		r.Values = l.writtenValues(in)
	}
	if join := n.Join(); n.Kind == logical.KindJoin && join.Kind != opspec.Inner { // it stores which rows have met its conditions
		r.OnChanges = slices.Concat(r.OnChanges, l.ownConditions(n))
	}
	if n.Kind == logical.KindChangelogNormalize { // it finds a row by its key
		r.OnChanges, r.Retracted = nil, false
	}
	return r
}

// writtenValues returns the columns that a sink gets from in, without the casts that only widen them.
func (l *lineage) writtenValues(in *logical.Node) []string {
	in = in.SkipAliases()
	values := slices.Clone(l.valuesOf(in))
	if logical.OpOf[logical.ProjectOp](in) != nil {
		below := l.writtenValues(in.Inputs[0])
		for i, x := range in.Expressions {
			if column := logical.LosslessColumn(x); column >= 0 {
				values[i] = below[column]
			}
		}
	}
	return values
}

// keepsOutput reports whether n is a sink whose earlier rows are still somewhere.
func keepsOutput(n *logical.Node) bool {
	sink := logical.OpOf[logical.SinkOp](n)
	return sink != nil && !slices.Contains([]string{"blackhole", "print", ""}, connectorOf(sink.Options))
}

func connectorOf(options []ast.Option) string {
	for _, o := range options {
		if o.Key == "connector" {
			return o.Value
		}
	}
	return ""
}

// locatingOptions are the options of connectors that say which data a table is. They lack the addresses of servers, which a failover
// changes.
var locatingOptions = []string{
	"connector", "path", "database-name", "schema-name", "table-name", "catalog-database", "catalog-table", "topic", "topic-pattern", "index",
	"database", "collection", "stream", "stream.arn", "queue",
}

func locationOf(options []ast.Option) map[string]string {
	location := map[string]string{}
	for _, o := range options {
		if slices.Contains(locatingOptions, o.Key) {
			location[o.Key] = digestOf(o)
		}
	}
	return location
}

// digestOf returns a hash of an option that does not depend on its secrets.
func digestOf(o ast.Option) string {
	return logical.ShortHash(o.Key + secret.Hide(o.Key, strings.TrimSuffix(strings.TrimPrefix(o.Value, "file://"), "/")))
}

func (l *lineage) describeScan(n *logical.Node, usesWatermarks bool, o *joinedit.Origins) {
	scan := n.Scan()
	for _, c := range n.Columns {
		o.Reads = append(o.Reads, c.Name)
	}
	options := scan.Relation.Table.Options
	o.Location, o.Bounded = locationOf(options), scan.Source.Bounded()
	o.Parameters = strings.TrimPrefix(connectorOf(options), "upsert-") // both connectors of Kafka store the same positions
	for _, hint := range scan.Ref.Hints {
		for _, option := range hint.Options {
			o.Hints = append(o.Hints, digestOf(option))
		}
	}
	if scan.WatermarkExpr != nil && usesWatermarks {
		o.EventTime = l.eventTimeOf(n)
	}
}

func (l *lineage) describeState(n *logical.Node, o *joinedit.Origins) {
	for i, keys := range n.PartitionKeys {
		for _, k := range keys {
			key := storedAs(n.Inputs[i].Columns[k].Type)
			if n.Kind != logical.KindSinkMaterializer { // its key is that of the sink, however it is computed
				key += " " + l.valuesOf(n.Inputs[i])[k]
			}
			o.Keys = append(o.Keys, key)
		}
	}
	switch op := n.Op.(type) {
	case *logical.RankOp:
		o.Parameters = placesOfNulls(op.By, op.Types)
	case *logical.OverOp:
		o.Parameters = placesOfNulls(op.By, op.Types) + fmt.Sprint(op.Time)
	case *logical.PaneOp, *logical.WindowOp:
		o.Parameters = timeOfWindows(n.Windows)
	case *logical.JoinOp:
		if op.Time != nil {
			o.Parameters, o.Keeps = fmt.Sprint(op.Time.Proctime), op.Time.Keep[:]
		}
	case *logical.TemporalJoinOp:
		o.Parameters = fmt.Sprint(op.ProcessingTime)
	case *logical.MatchOp:
		o.Parameters = fmt.Sprint(op.ProcessingTime)
	case *logical.SetOp:
		o.Parameters = fmt.Sprint(op.Kind)
	}
	o.Arguments, o.Branches = map[string][]string{}, map[string][]string{}
	for _, c := range n.Calls {
		name := cmp.Or(c.Spec.Name, c.Text)
		o.Arguments[name] = append(o.Arguments[name], l.argumentsOf(n, c))
	}
	for _, union := range logical.InputsFirst(n) {
		if union.Kind != logical.KindUnion {
			continue
		}
		for _, branch := range union.Inputs[1:] {
			for i, c := range union.Columns {
				if first, later := c.Origin(), l.valuesOf(branch)[i]; !slices.Contains(o.Branches[first], later) {
					o.Branches[first] = append(o.Branches[first], later)
				}
			}
		}
	}
}

// placesOfNulls tells where an order has the NULLs of its nullable columns.
func placesOfNulls(by []rowdata.Order, columns []types.Type) (text string) {
	for _, o := range by {
		text += fmt.Sprint(o.NullsLast && !columns[o.Column].NotNull, " ")
	}
	return text
}

// storedAs is equal for two types whose equal values are stored in the same way.
func storedAs(t types.Type) string {
	switch {
	case t.IsWhole():
		return "integer"
	case t.Kind == types.Decimal:
		return fmt.Sprint("decimal ", t.Scale, " ", t.Physical())
	case t.IsText():
		return "string"
	case t.Kind == types.Array || t.Kind == types.Map || t.Kind == types.Multiset || t.Kind == types.Row:
		return t.Nullable().String()
	}
	return fmt.Sprint(t.Kind, " ", t.Physical())
}

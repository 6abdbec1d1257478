package physical

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/types"
)

// lineage tells how the rows of nodes are derived from the tables. It is more exact than Field.Origin, which UIDs have frozen: it has
// the definitions of computed columns, the sides of self-joins, the time zone, and the parameters of windows and grouping sets.
//
// Its strings do not depend on the names of columns, except in UNNEST. Nor do they depend on where in the plan a filter or a projection
// is, unless that crosses a union.
type lineage struct {
	zone       string // the zoneName of the session
	values     map[*logical.Node][]string
	conditions map[selection][]string
}

// selection is the arguments of conditionsOf.
type selection struct {
	n         *logical.Node
	onChanges bool
}

func newLineage(zone *time.Location) *lineage {
	return &lineage{zone: zoneName(zone), values: map[*logical.Node][]string{}, conditions: map[selection][]string{}}
}

// rendered returns x with the expressions of its input's columns.
func (l *lineage) rendered(x expr.Expr, input []string) string {
	return logical.NewBound(l.withZone(x), func(column int) (logical.Field, bool) {
		if column >= len(input) {
			return logical.Field{}, false
		}
		return logical.Field{Lineage: input[column]}, true
	}).Field.Origin()
}

// valuesOf returns the expression of each column of n.
func (l *lineage) valuesOf(n *logical.Node) []string {
	values, known := l.values[n]
	if known {
		return values
	}
	values = make([]string, len(n.Columns))
	for i, c := range n.Columns {
		values[i] = c.Origin()
	}
	copy(values, l.leadingValues(n))
	for i, c := range n.Calls { // their columns are the last ones
		values[len(values)-len(n.Calls)+i] = abridged(c.Signature.Name + "(" + l.argumentsOf(n, c) + ")")
	}
	l.values[n] = values
	return values
}

// leadingValues returns the expressions of the first columns of n, as far as they are better known than by their origins.
func (l *lineage) leadingValues(n *logical.Node) []string {
	if n.Scan() != nil {
		return l.allRendered(n.Expressions, columnsRead(n))
	}
	if op := logical.OpOf[logical.ValuesOp](n); op != nil && strings.Join(op.Clocks, "") == "" && op.Differs == nil {
		return constantValues(n, op)
	}
	if len(n.Inputs) == 0 {
		return nil
	}
	in := l.valuesOf(n.Inputs[0])
	switch op := n.Op.(type) {
	case *logical.ProjectOp:
		return l.allRendered(n.Expressions, in)
	case *logical.JoinOp, *logical.TemporalJoinOp:
		return l.joinedValues(n)
	case *logical.GroupOp:
		return logical.Picked(in, op.Keys)
	case *logical.LocalGroupOp:
		return logical.Picked(in, op.Keys)
	case *logical.PaneOp:
		return logical.Picked(in, op.Keys)
	case *logical.WindowOp:
		return withAdded(in, n, fmt.Sprint(op.Kind, op.Size, op.Step, op.Offset)+timeOfWindows(n.Windows))
	case *logical.ExpandOp:
		values := slices.Concat(in, logical.Picked(in, op.Keys))
		return withAdded(values, n, groupingSets(op, in))
	}
	if n.Op == nil || n.IsFilter() { // an alias or a union renames
		return in
	}
	kept := 0
	for kept < min(len(in), len(n.Columns)) && n.Columns[kept].Origin() == n.Inputs[0].Columns[kept].Origin() {
		kept++
	}
	return in[:kept]
}

// columnsRead names the columns that a scan gets from its source.
func columnsRead(scan *logical.Node) (read []string) {
	for _, c := range scan.Scan().Read {
		read = append(read, scan.TableList()+"."+c.Name+c.Metadata)
	}
	return read
}

// constantValues lists the constants in each column of VALUES.
func constantValues(n *logical.Node, op *logical.ValuesOp) (values []string) {
	for i, c := range n.Columns {
		constants := make([]types.Value, op.Batch.N)
		for row := range constants {
			constants[row] = op.Batch.Columns[i].Value(c.Type, row)
		}
		values = append(values, abridged(fmt.Sprint("VALUES ", constants)))
	}
	return values
}

func (l *lineage) allRendered(all []expr.Expr, input []string) (values []string) {
	for _, x := range all {
		values = append(values, l.rendered(x, input))
	}
	return values
}

// withAdded returns values, followed by the names of the remaining columns of n with the parameters that define them.
func withAdded(values []string, n *logical.Node, parameters string) []string {
	values = slices.Clone(values)
	for _, c := range n.Columns[min(len(values), len(n.Columns)):] {
		values = append(values, abridged(c.Origin()+" of "+parameters))
	}
	return values
}

func groupingSets(op *logical.ExpandOp, input []string) string {
	var sets []string
	for _, set := range op.Sets {
		var keys []string
		for i, k := range op.Keys {
			if set.Keep[i] {
				keys = append(keys, input[k])
			}
		}
		sets = append(sets, "("+strings.Join(keys, ", ")+")")
	}
	return strings.Join(sets, ", ")
}

// joinedValues returns the columns of both inputs of a join. Those of the right one are marked if both inputs read one table.
func (l *lineage) joinedValues(n *logical.Node) []string {
	left, right := l.valuesOf(n.Inputs[0]), slices.Clone(l.valuesOf(n.Inputs[1]))
	if n.Inputs[0].SharesTableWith(n.Inputs[1]) {
		for i := range right {
			right[i] += " of the right side"
		}
	}
	return slices.Concat(left, right)
}

// argumentsOf renders the arguments of a call of n.
func (l *lineage) argumentsOf(n *logical.Node, c logical.Call) string {
	in := l.valuesOf(n.Inputs[0])
	text := strings.Join(logical.Picked(in, c.Spec.Args), ", ")
	if c.Signature.Distinct {
		text = "DISTINCT " + text
	}
	if c.Spec.Filter >= 0 && c.Spec.Func != nil {
		text += " WHERE " + in[c.Spec.Filter]
	}
	return text
}

// conditionsOf returns the conditions that select the rows of n, at n or upstream of it, sorted. Stateful operators other than joins
// are left out, because an edit of theirs shows in the fate of their state. With onChanges, so are the nodes without retractions.
func (l *lineage) conditionsOf(n *logical.Node, onChanges bool) []string {
	all, known := l.conditions[selection{n, onChanges}]
	if known || onChanges && !n.Updating {
		return all
	}
	all = l.ownConditions(n)
	for _, in := range n.Inputs {
		switch conditions := l.conditionsOf(in, onChanges); {
		case n.Kind != logical.KindUnion:
			all = append(all, conditions...)
		case in.Updating || !onChanges:
			all = withBranch(all, in, l.valuesOf(in), conditions)
		}
	}
	slices.Sort(all)
	all = slices.Compact(all)
	l.conditions[selection{n, onChanges}] = all
	return all
}

// withBranch adds a branch of a union to those in all. A branch is one element, so that a condition or a column cannot move between
// branches unnoticed. The branches of a nested union are added singly.
func withBranch(all []string, branch *logical.Node, values, conditions []string) []string {
	added := conditions
	if branch.SkipAliases().Kind != logical.KindUnion {
		added = []string{abridged(fmt.Sprint("the branch ", values, " of ", branch.TableList(), " where ", conditions))}
	}
	for _, text := range added {
		if slices.Contains(all, text) {
			text += fmt.Sprint(" #", len(all))
		}
		all = append(all, text)
	}
	return all
}

func (l *lineage) ownConditions(n *logical.Node) []string {
	switch op := n.Op.(type) {
	case *logical.FilterOp:
		return l.allRendered(n.Conditions(), l.valuesOf(n.Inputs[0]))
	case *logical.TemporalJoinOp:
		return l.allRendered(logical.AllConjuncts(op.Conditions), l.joinedValues(n))
	case *logical.LookupJoinOp:
		return l.allRendered(logical.AllConjuncts(op.Conditions), l.valuesOf(n))
	case *logical.JoinOp:
		values, width := l.joinedValues(n), len(n.Inputs[0].Columns)
		all := l.allRendered(n.Conditions(), values)
		for i, left := range op.Keys[0] {
			a, b := values[left], values[width+op.Keys[1][i]]
			equals := " = "
			if i < len(op.NullSafe) && op.NullSafe[i] {
				equals = " IS NOT DISTINCT FROM "
			}
			all = append(all, "("+min(a, b)+equals+max(a, b)+")")
		}
		for i := 0; i < len(all) && op.Kind != opspec.Inner; i++ {
			all[i] += " in a " + op.Kind.String()
		}
		return all
	case *logical.UnnestOp:
		return []string{abridged(n.Text)}
	}
	return nil
}

// abridged keeps nested expressions short.
func abridged(text string) string {
	const most = 120
	if len(text) <= most {
		return text
	}
	return strings.ToValidUTF8(text[:most/2], "") + "…" + logical.ShortHash(text)
}

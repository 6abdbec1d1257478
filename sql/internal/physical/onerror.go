package physical

import (
	"slices"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/types"
)

// This file plans what becomes of rows whose expressions fail: the setting table.exec.on-error. It changes no node, UID
// or state, so a job can resume with another value.
//
// A skipped row is like one that a filter drops. A deterministic expression fails for the retraction of that row too,
// so no state is needed to skip it.

// The reasons why a row cannot be skipped.
const (
	volatileFailure   = "the expression is not deterministic, so a row and its retraction might not both fail"
	risingFailure     = "a Top-N downstream has kept only its top groups, and cannot replace one"
	keylessFailure    = "the primary key is computed, so the previous version of the row cannot be deleted"
	untimedFailure    = "the deletes of this table need no event time, so the row's delete would not be skipped"
	versionFailure    = "a temporal join downstream would keep the previous version of the row"
	versionKeyFailure = "a temporal join downstream needs the row's key and event time to end its previous version"
)

// planErrors finds the operators that cannot simply drop a row as a filter does.
func (p *Plan) planErrors() {
	p.planVersions()
	for _, n := range logical.InputsFirst(p.sinks...) {
		switch op := n.Op.(type) {
		case *logical.NormalizeOp:
			for in := n.Inputs[0].SkipAliases(); ; in = in.Inputs[0].SkipAliases() {
				p.of(in).upserts = true
				if !in.IsCalc() && logical.OpOf[logical.WatermarkOp](in) == nil {
					break
				}
			}
		case *logical.SinkOp:
			if op.KeyDeletes {
				p.planKeyDeletes(n.Inputs[0], op.Upserts)
			}
		case *logical.RankOp:
			if !onlyRises(n, &op.RankSpec) {
				continue
			}
			top, _ := beforeProjections(n.Inputs[0])
			for in := n.Inputs[0].SkipAliases(); in != top; in = in.Inputs[0].SkipAliases() {
				p.of(in).rising = true
			}
		}
	}
}

// planVersions finds the operators that compute the versions of a temporal join from a changelog. The join ignores the
// old half of an update, so a skipped new half must become a Delete with its key and its time. That is possible only
// if no filter drops the Delete, and no other reader gets it.
func (p *Plan) planVersions() {
	otherReader := map[*logical.Node]bool{}
	for _, n := range slices.Backward(logical.InputsFirst(p.sinks...)) {
		c, join := p.of(n), logical.OpOf[logical.TemporalJoinOp](n)
		c.upserts = c.versions && !otherReader[n] && !n.IsFilter()
		passes := c.versions && (n.IsCalc() || n.Op == nil || logical.OpOf[logical.WatermarkOp](n) != nil)
		for i, in := range n.Inputs {
			switch input := p.of(in); {
			case join != nil && i == 1 && in.Updating:
				input.versions, input.versionKey = true, union(input.versionKey, join.Right.Keys)
				if !join.ProcessingTime {
					input.versionKey = union(input.versionKey, []int{join.Right.Rowtime})
				}
			case passes:
				input.versions, input.versionKey = true, union(input.versionKey, inputColumns(n, c.versionKey))
				otherReader[in] = otherReader[in] || !c.upserts
			default:
				otherReader[in] = true
			}
		}
	}
}

// inputColumns are those from which n computes some of its columns.
func inputColumns(n *logical.Node, columns []int) (read []int) {
	if !n.IsCalc() || n.IsFilter() {
		return columns
	}
	for _, c := range columns {
		read = union(read, expr.Columns(n.Expressions[c]))
	}
	return read
}

// planKeyDeletes is for the input of a sink that deletes by key. If that is a projection of a table with the same key,
// the table's deletes may have nothing but their key, and must arrive even if an expression fails for them.
func (p *Plan) planKeyDeletes(in *logical.Node, key []int) {
	if p.of(in).retired {
		in = in.Inputs[0]
	}
	scan, origin := beforeProjections(in)
	if scan.Scan() == nil || !scan.Updating || scan.UniqueKeys == nil ||
		!logical.ContainsAll(logical.Picked(origin, key), scan.UniqueKeys[0]) {
		return
	}
	p.of(scan).keyDeletes = true
	if len(p.sinks) > 1 || len(key) != len(scan.UniqueKeys[0]) { // other readers need exact retractions
		return
	}
	for n := in.SkipAliases(); n != scan; n = n.Inputs[0].SkipAliases() {
		p.of(n).upserts = true
	}
	p.of(scan).upserts = true
}

// maySkip reports whether n may emit fewer rows because an expression fails.
func (p *Plan) maySkip(n *logical.Node) bool {
	computes := func(x expr.Expr) bool { _, call := x.(*expr.Call); return call }
	return p.planner.Settings.SkipErrors && slices.ContainsFunc(n.Expressions, computes)
}

// errorPolicy is for expressions that read rows with these fields.
func (p *Plan) errorPolicy(fields []logical.Field) opspec.ErrorPolicy {
	policy := opspec.ErrorPolicy{Skip: p.planner.Settings.SkipErrors, Letters: p.planner.Settings.DeadLetters}
	for _, f := range logical.UniqueNames(fields) {
		policy.Fields = append(policy.Fields, types.Field{Name: f.Name, Type: f.Type})
	}
	return policy
}

// calcPolicy is for a filter, a projection, a scan or a watermark assigner.
func (p *Plan) calcPolicy(n *logical.Node) opspec.ErrorPolicy {
	var fields []logical.Field
	if scan := n.Scan(); scan != nil {
		for _, c := range scan.Read {
			fields = append(fields, logical.Field{Name: c.Name, Type: c.Type})
		}
	} else if len(n.Inputs) > 0 {
		fields = n.Inputs[0].Columns
	}
	policy, c := p.errorPolicy(fields), p.of(n)
	policy.Retractable = c.retractsErrors
	policy.Unsound = func(f *expr.Failure, op operators.Op) string { // c is complete by the time the job runs
		switch {
		case c.rising:
			return risingFailure
		case c.versions && !c.upserts && op == operators.UpdateAfter:
			return versionFailure
		case c.versions && c.upserts && (f.Expr == nil || n.Expressions != nil && isPartOf(f, logical.Picked(n.Expressions, c.versionKey))):
			return versionKeyFailure
		case c.upserts && !c.versions && !copiesKey(n):
			return keylessFailure
		case c.upserts || !n.Updating:
			return ""
		case f.Expr == nil && n.UniqueKeys != nil:
			return untimedFailure
		case f.Expr == nil && c.volatile != nil, isPartOf(f, volatileExpressions(n, c)):
			return volatileFailure
		}
		return ""
	}
	return policy
}

// volatileExpressions are those of n that may have another value for the retraction of a row.
func volatileExpressions(n *logical.Node, c *choice) (all []expr.Expr) {
	scan := n.Scan()
	for i, x := range n.Expressions {
		if scan != nil && scan.Unstable[i] || logical.IsVolatile(x, c.volatile) && scan == nil {
			all = append(all, x)
		}
	}
	if op := logical.OpOf[logical.WatermarkOp](n); op != nil {
		scan = (*logical.ScanOp)(op)
	}
	if scan != nil && scan.WatermarkExpr != nil && logical.IsVolatile(scan.WatermarkExpr, c.volatile) {
		all = append(all, scan.WatermarkExpr)
	}
	return all
}

// isPartOf reports whether the call that has failed is within one of some expressions.
func isPartOf(f *expr.Failure, all []expr.Expr) bool {
	return f.Expr != nil && slices.ContainsFunc(all, func(x expr.Expr) bool {
		return !expr.Walk(x, func(x expr.Expr) bool {
			c, ok := x.(*expr.Call)
			return !ok || c.Name != f.Expr.Name || c.String() != f.Expr.String()
		})
	})
}

// copiesKey reports whether n passes its primary key on without computing it.
func copiesKey(n *logical.Node) bool {
	computed := func(c int) bool { _, call := n.Expressions[c].(*expr.Call); return call }
	return n.Expressions == nil || len(n.UniqueKeys) > 0 && !slices.ContainsFunc(n.UniqueKeys[0], computed)
}

// deletion makes a Delete of an upsert that n skips; nil if the rows of n are no upserts. Its computed columns are NULL,
// except those by which a temporal join finds the version.
func (p *Plan) deletion(n *logical.Node) *opspec.CalcSpec {
	if !p.of(n).upserts || !p.planner.Settings.SkipErrors {
		return nil
	}
	spec := &opspec.CalcSpec{Types: n.Types()}
	for i, x := range n.Expressions {
		if _, computed := x.(*expr.Call); computed && !slices.Contains(p.of(n).versionKey, i) {
			x = &expr.Literal{T: x.Type().Nullable()}
		}
		spec.Columns = append(spec.Columns, p.kernel(x))
	}
	return spec
}

// joinCondition passes the pairs that meet all conditions of a join. A pair that is skipped does not match. It is nil if
// there are no conditions.
func (p *Plan) joinCondition(n *logical.Node, conditions []expr.Expr, fields []logical.Field) func(*opspec.Runtime) opspec.Filter {
	if len(conditions) == 0 {
		return nil
	}
	policy := p.errorPolicy(fields)
	if p.of(n).retractsErrors {
		policy.Retractable, policy.Relevant = true, p.relevantPairs(conditions)
	}
	if slices.ContainsFunc(n.Inputs, func(in *logical.Node) bool { return in.Updating }) {
		volatile := slices.DeleteFunc(slices.Clone(conditions), expr.IsDeterministic)
		policy.Unsound = func(f *expr.Failure, _ operators.Op) string {
			if isPartOf(f, volatile) {
				return volatileFailure
			}
			return ""
		}
	}
	return exec.Guarded(p.allOf(conditions), policy)
}

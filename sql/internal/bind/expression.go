package bind

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/weirstream/weir/sql/aggregate"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/internal/postgres"
	"github.com/weirstream/weir/sql/internal/syntax"
	"github.com/weirstream/weir/sql/types"
)

// scopeOf is a scope as package expr asks for it.
func (p *pass) scopeOf(s *scope) *expr.Scope {
	x := &expr.Scope{Env: p.Env()}
	x.Replace = func(e ast.Expr) (expr.Expr, error) {
		if c, f, ok := s.knows(e); ok {
			return readColumn(c, f.Name, f.Type), nil
		}
		if isMapped(e) {
			return p.typeCheck.bindMapped(e.(*ast.Call), x)
		}
		if own, err := p.postgresExpr(e, s, x); own != nil || err != nil {
			return own, err
		}
		if p.Settings.ParameterType != nil {
			if null := p.parameter(e, x); null != nil {
				return null, nil
			}
		}
		r, ok := e.(*ast.Ref)
		if !ok {
			return nil, p.misplaced(e)
		}
		f, ok, err := s.lookup(r.Name)
		if !ok && p.complete { // else a ROW that has the field may be left out
			f, ok = s.inRows(r.Name)
		}
		switch {
		case err != nil:
			return nil, err
		case !ok:
			return nil, p.unknown(r, s)
		case s.grouped && !f.outer:
			return nil, at(r, "column %s is neither in GROUP BY nor in an aggregate: add it to GROUP BY, or write MAX(%[1]s), FIRST_VALUE(%[1]s) or the like", name(r, f))
		case f.outer:
			return nil, at(r, "column %s belongs to the outer query, but is neither in its GROUP BY nor in its own tables: join "+
				"the tables instead", r.Name.Last())
		}
		if len(f.rest) == 0 {
			return readColumn(f.column, shownName(f.field), f.field.Type), nil
		}
		field := numbered(r.At, f.column)
		for _, part := range f.rest {
			field = &ast.Field{At: r.At, X: field, Name: part}
		}
		return expr.Bind(field, x)
	}
	return x
}

// shownName is the name of a column in plans. That of a hidden column has a blank in place of its zero byte.
func shownName(f logical.Field) string {
	if isSortKey(f) || f.Name == ast.ElementPosition {
		return strings.Replace(f.Name, "\x00", " ", 1)
	}
	return f.Name
}

// name is how a column was called.
func name(r *ast.Ref, f found) string {
	if strings.HasPrefix(r.Name.Parts[0], "\x00") {
		return f.field.Name
	}
	return strings.Join(r.Name.Parts, ".")
}

// misplaced refuses what only some places know.
func (p *pass) misplaced(e ast.Expr) error {
	switch e := e.(type) {
	case *ast.Subquery, *ast.Exists, *ast.Quantified:
		return at(e, "a subquery is not allowed here: join its table instead")
	case *ast.Call:
		switch {
		case e.Over != nil:
			return at(e, "%s OVER is not allowed here: compute it in a subquery in FROM", e.Name.Last())
		case p.isAggregate(e):
			return at(e, "%s is not allowed here: compute it in a subquery in FROM", e.Name.Last())
		}
	}
	return nil
}

func (p *pass) unknown(r *ast.Ref, s *scope) error {
	written := strings.Join(r.Name.Parts, ".")
	if i := slices.IndexFunc(s.leaves, func(l leaf) bool { return len(l.behind(r.Name.Parts)) > 0 }); i >= 0 {
		s = &scope{leaves: s.leaves[i : i+1]} // a column of another table would be a wrong hint
	}
	var names []string
	for _, l := range s.leaves {
		for _, c := range l.columns {
			names = append(names, c.Name)
		}
	}
	if parts := r.Name.Parts; len(parts) == 2 && slices.Contains(names, parts[1]) && !slices.Contains(names, parts[0]) {
		return at(r, "there is no column %s: no table is called %s here. The columns are %s", written, parts[0], s.names())
	}
	if near := expr.Near(r.Name.Last(), names); near != "" {
		return at(r, "there is no column %s: did you mean %s? There are %s", written, near, s.names())
	}
	if len(names) == 0 {
		return at(r, "there is no column %s here. Strings are written in 'single quotes'", written)
	}
	return at(r, "there is no column %s: the columns are %s", written, s.names())
}

// bind gives an expression its meaning.
func (p *pass) bind(e ast.Expr, s *scope) (logical.Bound, error) {
	x, err := expr.Bind(e, p.scopeOf(s))
	if err != nil {
		return logical.Bound{}, err
	}
	b, err := p.withSourceType(p.ofExpr(x, e, s), e, s)
	return p.withVarchar(b, e, s), err
}

// ofExpr describes x, which is what e means in a scope.
func (p *pass) ofExpr(x expr.Expr, e ast.Expr, s *scope) logical.Bound {
	b := logical.NewBound(x, func(column int) (logical.Field, bool) {
		f, ok := s.placed(strconv.Itoa(column))
		return f.field, ok
	})
	if k, f, ok := s.knows(e); ok && k == b.Column {
		b.Field.Time, b.Field.FromProctime = f.Time, f.FromProctime
	}
	if c, ok := e.(*ast.Call); ok && strings.EqualFold(c.Name.Last(), "PROCTIME") {
		b.Field.Time, b.Field.FromProctime = logical.Proctime, true
	}
	return b
}

// condition is bind for what must be TRUE or FALSE.
func (p *pass) condition(e ast.Expr, s *scope) (logical.Bound, error) {
	x, err := expr.BindCondition(e, p.scopeOf(s))
	if err != nil {
		return logical.Bound{}, err
	}
	return p.withSourceType(p.ofExpr(x, e, s), e, s)
}

// milliseconds is the value of an interval that is constant.
func (p *pass) milliseconds(e ast.Expr) (int64, error) {
	b, err := p.bind(e, &scope{})
	if err != nil {
		return 0, err
	}
	if b.Field.Type.Kind != types.IntervalSeconds {
		return 0, at(e, "an interval of days or less is needed here, such as INTERVAL '5' MINUTE, and this is %v", b.Field.Type)
	}
	v, err := expr.Evaluate(b.X, p.Env())
	if err != nil {
		return 0, at(e, "%s", err)
	}
	ms, ok := v.(int64)
	if !ok {
		return 0, at(e, "an interval cannot be NULL here")
	}
	return ms, nil
}

// commonType is the type that values of two types can be had in. compared says that they are keys of a join.
func (p *pass) commonType(x, y types.Type, compared bool) (types.Type, bool) {
	if p.dialect.postgres {
		return postgres.Common(x, y, compared)
	}
	return types.Common(x, y)
}

// assign is a value for a column of a table.
func (p *pass) assign(e ast.Expr, s *scope, c contract.Column, table string) (logical.Bound, error) {
	b, err := p.bind(e, s)
	if err != nil {
		return b, err
	}
	from := b.Field.Type
	if c.Type.Kind == types.TimestampLtz || c.Type.Kind == types.Timestamp {
		from.NotNull = c.Type.NotNull
	}
	x, ok := expr.Assign(b.X, c.Type)
	if !ok {
		return b, at(e, "column %s of table %s is %v, and the query gives it %v: write CAST(… AS %[3]v)", c.Name, table, c.Type.Nullable(), from.Nullable())
	}
	if x == b.X {
		return b, nil
	}
	return p.ofExpr(x, e, s), nil
}

// evaluate works out an expression without columns.
func (p *pass) evaluate(b logical.Bound, one *column.Batch, e ast.Expr) (c *column.Column, err error) {
	defer func() {
		if err != nil {
			err = at(e, "%s", err)
		}
	}()
	defer expr.Recover(&err)
	if p.constants == nil {
		p.constants = expr.NewBudget(p.Settings.Pool)
		p.constants.Begin(1)
	}
	env := p.Env()
	env.Budget = p.constants
	return expr.Compile(b.X, env)(one, column.All(1)), nil
}

// isAggregate says whether a call is one of an aggregate function.
func (p *pass) isAggregate(c *ast.Call) bool {
	return len(c.Name.Parts) == 1 && aggregate.Is(c.Name.Parts[0]) || p.isRemoteAggregate(c)
}

// rowsOf says which rows an aggregate is given.
type rowsOf struct {
	retract bool // some may be taken away
	some    bool // there is one at least
	over    bool // they are those of an OVER
}

// aggregate binds a call, and has n give its arguments as columns.
func (p *pass) aggregate(n *logical.Node, s *scope, c *ast.Call, rows rowsOf) (*logical.Node, logical.Call, error) {
	call := aggregate.Call{Name: strings.ToUpper(c.Name.Last()), Distinct: c.Distinct, IgnoreNulls: c.IgnoreNulls, Retract: rows.retract, Over: rows.over}
	out := logical.Call{Spec: logical.Aggregate{Filter: -1}}
	if c.JSON != nil {
		call.OnNull = c.JSON.OnNull
	}
	var names, of []string
	args, err := p.ownArgs(c, s, &call)
	if err != nil {
		return n, out, err
	}
	for i, a := range c.Args {
		var k int
		if args != nil {
			n, k = p.WithColumn(n, args[i])
		} else if n, k, err = p.extend(n, s, a); err != nil {
			return n, out, err
		}
		if c.Distinct {
			n, k = p.floatKey(n, k)
		}
		if inner, ok := a.(*ast.Call); ok && i == len(c.Args)-1 {
			call.Nested = slices.Contains([]string{"JSON_OBJECT", "JSON_ARRAY", "JSON"}, strings.ToUpper(inner.Name.Last()))
		}
		out.Spec.Args, call.Args, names = append(out.Spec.Args, k), append(call.Args, n.Columns[k].Type), append(names, n.Columns[k].Name)
		of = append(of, n.Columns[k].Origin()+" "+n.Columns[k].Type.Nullable().String())
	}
	if last := len(call.Args) - 1; last >= 0 && call.Remote == nil {
		if err := p.Refuse(checkNulls(c, call.Args[last])); err != nil {
			return n, out, err
		}
	}
	if c.Distinct {
		if err := p.checkKeys(c, "DISTINCT", call.Args...); err != nil {
			return n, out, err
		}
	}
	suffix := ""
	call.Ordered = p.obeysOrder(c)
	if call.Ordered {
		s.fields = n.Columns
		key, err := p.orderKey(c, s)
		if err != nil {
			return n, out, err
		}
		var k int
		n, k = p.WithColumn(n, key)
		out.Spec.Args, call.Args, names = append(out.Spec.Args, k), append(call.Args, key.Field.Type), append(names, key.Text)
		suffix = fmt.Sprintf(logical.OrderedPartSuffix, key.Field.Origin())
	}
	if c.Filter != nil {
		b, err := p.condition(c.Filter, s)
		if err != nil {
			return n, out, err
		}
		n, out.Spec.Filter = p.WithColumn(n, b)
		suffix += fmt.Sprintf(logical.FilteredPartSuffix, b.Field.Origin())
	}
	call.Batch = p.Settings.Batch
	call.Exact = call.NeedsExact() && !p.Settings.RoundedSums
	p.HasExactSum = p.HasExactSum || call.Exact
	f, err := aggregate.Bind(call)
	if err != nil {
		return n, out, at(c, "%s", err)
	}
	if call.Name == "PERCENTILE" {
		if err := isShare(c.Args[1]); err != nil {
			return n, out, err
		}
		if readsColumn(c.Args[1]) {
			p.IgnoreClause("the fraction of PERCENTILE in all rows but the first of a group", "it must be the same in all of them")
		}
	}
	out.Signature = call
	out.Text = call.Name + "(" + strings.Join(names, ", ") + ")"
	out.Spec.Func, out.Spec.Type, out.Spec.Name = f, f.Result, logical.PartName(call, of, suffix)
	out.Field = logical.Field{Name: "$" + call.Name, Type: f.Result, Lineage: out.Spec.Name}
	out.Field.Source = p.typeCheck.ofAggregate(c, logical.Picked(n.Columns, out.Spec.Args))
	out.Field.FromProctime = f.Result.IsTimestamp() && len(c.Args) == 1 && n.Columns[out.Spec.Args[0]].FromProctime
	if rows.some && c.Filter == nil && aggregate.Filled(call) {
		out.Field.Type.NotNull = true
	}
	return n, out, nil
}

// ownArgs are the arguments of an aggregate of the user's as it takes them; nil for others.
func (p *pass) ownArgs(c *ast.Call, s *scope, call *aggregate.Call) ([]logical.Bound, error) {
	if p.isRemoteAggregate(c) {
		return p.remoteAggregate(c, s, call)
	}
	params, ok := aggregate.Params(c.Name.Last())
	if !ok {
		return nil, nil
	}
	return p.fitted(c, s, func([]expr.Expr) ([]types.Field, error) { return params, nil })
}

// fitted binds the arguments of a call, and converts them to the parameters that choose returns for them.
func (p *pass) fitted(c *ast.Call, s *scope, choose func(args []expr.Expr) ([]types.Field, error)) ([]logical.Bound, error) {
	given, all := make([]expr.Expr, len(c.Args)), make([]logical.Bound, len(c.Args))
	for i, a := range c.Args {
		b, err := p.bind(a, s)
		if err != nil {
			return nil, err
		}
		given[i], all[i] = b.X, b
	}
	params, err := choose(given)
	if err != nil {
		return nil, at(c, "%s", err)
	}
	args, err := expr.Fit(c.Name.Last(), params, given)
	if err != nil {
		return nil, at(c, "%s", err)
	}
	for i, x := range args {
		if x != given[i] {
			all[i] = p.ofExpr(x, c.Args[i], s)
		}
	}
	return all, nil
}

func readsColumn(e ast.Expr) (yes bool) {
	syntax.Walk(e, func(n ast.Node) bool {
		_, isRef := n.(*ast.Ref)
		yes = yes || isRef
		return !yes
	})
	return yes
}

// isShare refuses constants that are no share for PERCENTILE.
func isShare(e ast.Expr) error {
	sign, x := "", e
	if u, ok := e.(*ast.Unary); ok && u.Op == "-" {
		sign, x = "-", u.X
	}
	switch x := x.(type) {
	case *ast.ArrayExpr:
		for _, item := range x.Items {
			if err := isShare(item); err != nil {
				return err
			}
		}
	case *ast.Literal:
		// This only catches a mistake in a literal early.
		if v, err := strconv.ParseFloat(sign+x.Text, 64); err == nil && (v < 0 || v > 1) {
			return at(e, "PERCENTILE takes a fraction from 0 to 1, not %s%s: write 0.9 for 90 percent", sign, x.Text)
		}
	}
	return nil
}

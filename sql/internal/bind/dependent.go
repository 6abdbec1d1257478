package bind

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/internal/syntax"
	"github.com/weirstream/weir/sql/types"
)

// dependent plans joins whose right is another one for each row of the left: UNNEST, LATERAL, FOR SYSTEM_TIME AS OF. ok is false for
// others.
func (p *pass) dependent(l rel, t *ast.Join, kind logical.JoinKind) (r rel, ok bool, err error) {
	refuse := func() error {
		return at(t.R, "%v JOIN cannot have a right side that depends on the left: use JOIN or LEFT JOIN", kind)
	}
	right := t.R
	if f, is := right.(*ast.TableFunc); is && strings.EqualFold(f.Call.Name.Last(), "UNNEST") { // LATERAL TABLE(UNNEST(…))
		right = &ast.Unnest{At: f.At, Args: f.Call.Args, Alias: f.Alias}
	} else if is && p.isTableFunction(f.Call) {
		right = tableCall(f)
	}
	switch x := right.(type) {
	case *ast.Unnest:
		if kind > logical.LeftOuter {
			return r, false, refuse()
		}
		if r, err = p.unnest(l, x, kind == logical.LeftOuter); err != nil {
			return r, false, err
		}
		if err = p.Refuse(refuseByNames(l, r, t)); err != nil {
			return r, false, err
		}
		for _, c := range syntax.Conjuncts(t.On) {
			if isTrue(c) {
				continue
			}
			if kind == logical.LeftOuter {
				return r, false, at(c, "LEFT JOIN UNNEST supports only ON TRUE: put the condition into WHERE")
			}
			if r, err = p.restrict(r, c); err != nil {
				return r, false, err
			}
		}
		return r, true, nil
	case *ast.Derived:
		if !x.Lateral {
			return r, false, nil
		}
		if kind > logical.LeftOuter {
			return r, false, refuse()
		}
		if r, err = p.lateral(l, x, kind, t); err == nil {
			err = p.Refuse(refuseByNames(l, r, t))
		}
		return r, err == nil, err
	case *ast.TableRef:
		if x.AsOf == nil {
			return r, false, nil
		}
		if kind > logical.LeftOuter {
			return r, false, refuse()
		}
		if t.Natural {
			return r, false, at(t, "NATURAL is not supported with FOR SYSTEM_TIME AS OF: write ON or USING")
		}
		r, err = p.temporalUsing(l, x, kind == logical.LeftOuter, t)
		return r, err == nil, err
	}
	return r, false, nil
}

// leftOf plans the left of a join. It has the domain if the right side is made of its rows and of outer columns.
func (p *pass) leftOf(t *ast.Join, pool *[]ast.Expr, outer *scope) (rel, error) {
	l, err := p.table(t.L, pool, outer)
	if err != nil || !outer.general() {
		return l, err
	}
	lateral := false
	switch r := t.R.(type) {
	case *ast.Unnest:
		lateral = true
	case *ast.TableFunc:
		lateral = r.Lateral
	case *ast.Derived:
		lateral = r.Lateral
	}
	if lateral && outer.domain.namedIn(t.R) {
		return p.joinDomain(l, nil, outer, t)
	}
	return l, nil
}

// tableCall is a table function in Go: an array of rows that it makes is taken apart.
func tableCall(f *ast.TableFunc) *ast.Unnest {
	return &ast.Unnest{At: f.At, Args: []ast.Expr{f.Call}, Alias: f.Alias}
}

// temporalUsing is temporal under the conditions of ON, or of USING.
func (p *pass) temporalUsing(l rel, t *ast.TableRef, outer bool, j *ast.Join) (rel, error) {
	on := syntax.Conjuncts(j.On)
	for _, name := range j.Using {
		left, ok, _ := l.scope.inLeaves([]string{name}, ast.Name{At: j.At}) // an ambiguous name is refused below
		if !ok {
			return rel{}, at(j, "USING (%s): the column is missing or ambiguous on the left", name)
		}
		right := &ast.Ref{At: j.At, Name: ast.Name{At: j.At, Parts: []string{cmp.Or(t.Alias.Name, t.Name.Last()), name}}}
		on = append(on, &ast.Binary{At: j.At, Op: "=", L: place(j.At, 0, left.column), R: right})
	}
	r, err := p.temporal(l, t, outer, on, j)
	if err != nil {
		return r, err
	}
	r.node.Windows = l.node.Windows
	right := r.scope.leaves[len(l.scope.leaves):]
	right[0].merged = j.Using
	r.scope.usingFirst(l.scope, &scope{leaves: right}, j.Using)
	return r, nil
}

// temporal joins rows with the version of a table at their time.
func (p *pass) temporal(l rel, t *ast.TableRef, outer bool, on []ast.Expr, j *ast.Join) (rel, error) {
	clock := false
	if c, ok := t.AsOf.(*ast.Call); ok && strings.EqualFold(c.Name.Last(), "PROCTIME") {
		clock = true
	}
	time := -1
	if !clock {
		ref, ok := t.AsOf.(*ast.Ref)
		if !ok {
			return rel{}, at(t.AsOf, "FOR SYSTEM_TIME AS OF takes a time attribute of the left table")
		}
		f, ok, err := l.scope.lookup(ref.Name)
		switch {
		case err != nil:
			return rel{}, err
		case !ok:
			return rel{}, p.unknown(ref, l.scope)
		case f.field.Time == logical.NoTime && !f.field.FromProctime:
			return rel{}, at(ref, "FOR SYSTEM_TIME AS OF takes a time attribute of the left table, and %s is a plain %v: declare a WATERMARK for it, "+
				"or use a column AS PROCTIME()", f.field.Name, f.field.Type)
		}
		clock, time = f.field.Time != logical.Rowtime, f.column
	}
	plain := *t
	plain.AsOf = nil
	if clock {
		if r, ok, err := p.lookupJoin(l, &plain, outer, on, j); ok || err != nil {
			return r, err
		}
	}
	p.needHistory()
	r, err := p.named(&plain)
	if err != nil {
		return rel{}, err
	}
	if err := p.apart(l, r, j); err != nil {
		return rel{}, err
	}
	if filtersChanges(r.node) {
		p.IgnoreClause("the WHERE of "+t.Name.Last(), "if it drops an update, the previous version stays valid: filter in the join's ON")
	}
	spec := &logical.TemporalJoinOp{}
	spec.Outer, spec.ProcessingTime = outer, clock
	rowtime := slices.IndexFunc(r.node.Columns, func(f logical.Field) bool { return f.Time == logical.Rowtime })
	if rowtime < 0 && !clock {
		return rel{}, at(t, "%s has no versions by event time: declare a WATERMARK in its CREATE TABLE", t.Name.Last())
	}
	left, right, rest, err := p.keysOf(&l, &r, on, j)
	if err != nil {
		return rel{}, err
	}
	if clock {
		if err := p.checkScannedLookup(t, l.node.Updating, logical.UniqueBy(r.node, right)); err != nil {
			return rel{}, err
		}
	} else if !logical.UniqueBy(r.node, right) {
		if len(r.node.UniqueKeys) == 0 {
			return rel{}, at(t, "%s has no primary key, and a versioned table needs one: declare PRIMARY KEY (…) NOT ENFORCED, or join a view that keeps "+
				"the last row of each key by ROW_NUMBER", t.Name.Last())
		}
		return rel{}, at(t, "the join with %s must compare its whole key: %s", t.Name.Last(), logical.ColumnNames(r.node, r.node.UniqueKeys[0]))
	}
	if outer {
		rest = p.beforeJoin(&l, &r, rest, logical.LeftSide, logical.RightSide)
	}
	both := p.sides(l, r)
	var after []expr.Expr
	if spec.Conditions, after, err = p.pairCondition(rest, both, outer); err != nil {
		return rel{}, err
	}
	spec.Left = logical.Side{Types: l.node.Types(), Keys: left, Rowtime: time}
	spec.Right = logical.Side{Types: r.node.Types(), Keys: right, Rowtime: rowtime}
	spec.Right.TTL, _ = p.hintedTTL(r) // the setting alone would make rarely used keys of a dimension table vanish
	n := &logical.Node{
		Kind: logical.KindTemporalJoin, Inputs: []*logical.Node{l.node, r.node}, Op: spec, Updating: l.node.Updating,
		Text: fmt.Sprintf(logical.EqualKeysText, logical.ColumnNames(l.node, left), logical.ColumnNames(r.node, right)),
		State: logical.State{
			TTLs: []flow.Time{0, spec.Right.TTL},
			Description: fmt.Sprintf(logical.TemporalJoinState, l.node.TableList(), r.node.TableList(),
				logical.KeyNames(l.node, left), logical.KeyNames(r.node, right)),
		},
	}
	n.KeyBy(left, right)
	kind := logical.Inner
	if outer {
		kind = logical.LeftOuter
	}
	n.Columns = logical.JoinedColumns(l.node, r.node, kind, true)
	for i := len(l.node.Columns); i < len(n.Columns); i++ {
		n.Columns[i].Time = logical.NoTime // versions are older than the rows that they are joined with
	}
	p.retype(both, n)
	return rel{p.Where(n, after...), &scope{leaves: both.leaves}}, nil
}

// checkScannedLookup refuses a join in processing time with a table that has no lookups, except in the plan of release 0.4.
// retracts says that the left side changes, and unique that the join compares a key of the table.
func (p *pass) checkScannedLookup(t *ast.TableRef, retracts, unique bool) error {
	why := "it can only be scanned, so a row finds no match that has not been read yet"
	if !unique {
		why += ", and only the last of several matches"
	}
	if retracts {
		why += ", and an update or a delete may retract another match than its row had"
	}
	return p.Refuse(at(t, "a join with %s as of the processing time is not supported: %s. Use a regular JOIN, FOR SYSTEM_TIME AS OF an "+
		"event time, or a table with lookups, such as a materialized one", t.Name.Last(), why))
}

// filtersChanges reports whether the last operators of n include a filter of a changelog.
func filtersChanges(n *logical.Node) bool {
	for n = n.SkipAliases(); n.IsCalc() && n.Updating; n = n.Inputs[0].SkipAliases() {
		if n.IsFilter() {
			return true
		}
	}
	return false
}

// pairCondition binds the conditions of a temporal or lookup join beside its keys. after is as in afterJoin.
func (p *pass) pairCondition(on []ast.Expr, both *scope, outer bool) (own, after []expr.Expr, _ error) {
	var all []expr.Expr
	for _, c := range on {
		b, err := p.condition(c, both)
		if err != nil {
			return nil, nil, err
		}
		all = append(all, b.X)
	}
	own, after = p.afterJoin(!outer, all)
	return own, after, nil
}

// sides is the scope of the columns of two steps, one behind the other.
func (p *pass) sides(l, r rel) *scope {
	n := len(l.node.Columns)
	return &scope{
		leaves: append(slices.Clone(l.scope.leaves), r.scope.moved(n).leaves...),
		fields: append(slices.Clone(l.node.Columns), r.node.Columns...), offset: n,
	}
}

// keysOf has the equations among conditions as columns of both sides, and returns the other conditions.
func (p *pass) keysOf(l, r *rel, on []ast.Expr, t ast.Node) (left, right []int, rest []ast.Expr, err error) {
	lefts, rights := scope{leaves: l.scope.leaves, fields: l.node.Columns, side: 1}, scope{leaves: r.scope.leaves, fields: r.node.Columns, side: 2}
	for _, c := range on {
		b, ok := c.(*ast.Binary)
		if !ok || b.Op != "=" {
			rest = append(rest, c)
			continue
		}
		e := equal{l: b.L, r: b.R}
		if !lefts.has(e.l) || !rights.has(e.r) {
			e.l, e.r = e.r, e.l
		}
		if !lefts.has(e.l) || !rights.has(e.r) {
			rest = append(rest, c)
			continue
		}
		x, y, err := p.alike(e, &lefts, &rights, t)
		if err != nil {
			return nil, nil, nil, err
		}
		var i, k int
		l.node, i = p.WithColumn(l.node, x)
		r.node, k = p.WithColumn(r.node, y)
		left, right = append(left, i), append(right, k)
	}
	return left, right, rest, nil
}

// lookupJoin asks a table outside for the rows that match each row. ok is false for tables that are read as a whole.
func (p *pass) lookupJoin(l rel, t *ast.TableRef, outer bool, on []ast.Expr, j *ast.Join) (out rel, ok bool, err error) {
	if p.find(t.Name) != nil {
		return out, false, nil
	}
	found, err := p.catalog.Relation(t.Name, t.Hints)
	if err != nil {
		return out, false, at(t, "%s", err)
	}
	if found.View != nil {
		return out, false, nil
	}
	scan, err := found.Connector.Scan()
	if err != nil || scan.Lookup == nil {
		return out, false, err
	}
	var columns []contract.Column
	var fields []logical.Field
	for _, c := range found.Table.Columns {
		if c.As == nil && !c.Metadata {
			columns, fields = append(columns, contract.Column{Name: c.Name, Type: c.Type}), append(fields, logical.Field{Name: c.Name, Type: c.Type})
		}
	}
	p.noteSourceTypes(found, fields)
	a := t.Alias
	if a.Name == "" {
		a.Name = t.Name.Last()
	}
	if p.dialect.paddedChars {
		fields = paddedFields(fields)
	}
	r, err := p.under(&result{node: &logical.Node{Columns: fields}, fields: len(fields)}, a, t)
	if err != nil {
		return out, false, err
	}
	have := len(fields)
	left, right, rest, err := p.keysOf(&l, &r, on, j)
	if err != nil {
		return out, false, err
	}
	for i, k := range right {
		if k >= have {
			return out, false, at(j, "a lookup cannot convert the columns of %s: CAST the other side", a.Name)
		}
		p.typeCheck.checkEqual(l.node.Columns[left[i]].Source, fields[k].Source, j, "this lookup")
	}
	if len(right) == 0 {
		return out, false, at(j, "a lookup in %s needs a condition column = value", a.Name)
	}
	find, err := scan.Lookup(columns, right)
	if err != nil {
		return out, false, at(t, "%s", err)
	}
	if outer {
		rest = p.beforeJoin(&l, &r, rest, logical.LeftSide)
	}
	both := p.sides(l, r)
	spec := &logical.LookupJoinOp{Table: find, Name: strings.Join(found.Path, ".")}
	spec.Types, spec.Keys, spec.Found, spec.Outer = l.node.Types(), left, r.node.Types(), outer
	if spec.Retry, err = p.lookupRetry(a.Name, t.Name.Last(), strings.Join(found.Path, "."), strings.Join(t.Name.Parts, ".")); err != nil {
		return out, false, err
	}
	var after []expr.Expr
	if spec.Conditions, after, err = p.pairCondition(rest, both, outer); err != nil {
		return out, false, err
	}
	kind := logical.Inner
	if outer {
		kind = logical.LeftOuter
	}
	n := &logical.Node{
		Kind:   logical.KindLookupJoin,
		Text:   fmt.Sprintf(logical.LookupJoinText, strings.Join(found.Path, "."), logical.ColumnNames(r.node, right)),
		Inputs: []*logical.Node{l.node}, Updating: l.node.Updating,
		Columns: logical.JoinedColumns(l.node, r.node, kind, true), Op: spec,
	}
	if n.Updating && p.Settings.RememberLookups {
		spec.StoreResultsBy = slices.DeleteFunc(logical.UpTo(len(spec.Types)), func(k int) bool { return n.Columns[k].Time == logical.Proctime })
		n.State.Description = fmt.Sprintf(logical.LookupJoinState, l.node.TableList(), n.Text)
		n.State.Parameters = fmt.Sprint(n.Text, spec.Found)
		n.KeyBy(spec.StoreResultsBy)
		spec.TTL = flow.Duration(p.Settings.TTL)
		n.State.TTLs = []flow.Time{spec.TTL}
	} else if _, remote := find.(contract.RemoteLookup); remote {
		n.Queue()
	}
	p.retype(both, n)
	return rel{p.Where(n, after...), &scope{leaves: both.leaves}}, true, nil
}

// unnest joins rows with the elements of collections in them.
func (p *pass) unnest(l rel, t *ast.Unnest, outer bool) (rel, error) {
	if len(t.Args) != 1 {
		return rel{}, at(t, "UNNEST takes one array, map or multiset")
	}
	b, err := p.bind(t.Args[0], l.scope)
	if err != nil {
		return rel{}, err
	}
	return p.unnestBound(l, t, b, outer)
}

// unnestBound is unnest for the bound argument b.
func (p *pass) unnestBound(l rel, t *ast.Unnest, b logical.Bound, outer bool) (rel, error) {
	var from int
	l.node, from = p.WithColumn(l.node, b)
	of := b.Field.Type
	var added []types.Type
	var names []string
	switch of.Kind {
	case types.Array, types.Multiset:
		added, names = []types.Type{*of.Elem}, []string{"EXPR$0"}
		if of.Elem.Kind == types.Row {
			added, names = nil, nil
			for _, f := range of.Elem.Fields {
				added, names = append(added, f.Type), append(names, f.Name)
			}
		}
	case types.Map:
		added, names = []types.Type{*of.Key, *of.Elem}, []string{"KEY", "VALUE"}
	default:
		return rel{}, at(t.Args[0], "UNNEST takes an array, a map or a multiset, and this is %v", of)
	}
	spec := &logical.UnnestOp{Types: l.node.Types(), Column: from, Of: of, Outer: outer, Ordinality: t.Ordinality}
	if t.Ordinality {
		added, names = append(added, types.Type{Kind: types.Int, NotNull: true}), append(names, "ORDINALITY")
		if p.dialect.postgres {
			added[len(added)-1].Kind = types.BigInt
		}
	}
	spec.Added = added
	n := &logical.Node{Kind: logical.KindCorrelate, Text: fmt.Sprintf(logical.UnnestText, b.Text),
		Inputs: []*logical.Node{l.node}, Updating: l.node.Updating,
		Columns: slices.Clone(l.node.Columns)}
	first := len(n.Columns)
	for i, a := range added {
		if outer {
			a = a.Nullable()
		}
		n.Columns = append(n.Columns, logical.Field{Name: names[i], Type: a})
	}
	if b.Field.Source != nil {
		n.Columns[first].Source = b.Field.Source
	}
	n.Windows = l.node.Windows
	n.Op = spec
	r, err := p.under(&result{node: &logical.Node{Columns: n.Columns[first:]}, fields: len(added)}, t.Alias, t)
	if err != nil {
		return rel{}, err
	}
	r.scope.leaves[0].scalar = t.ScalarColumn()
	r.scope.leaves[0].element = len(added) == 1 && of.Elem.Kind != types.Row && t.Alias.Name != "" && len(t.Alias.Columns) == 0
	return rel{n, &scope{leaves: append(slices.Clone(l.scope.leaves), r.scope.moved(first).leaves...)}}, nil
}

// refuseByNames returns an error if a join whose right side depends on l has to compare columns of equal names.
func refuseByNames(l, joined rel, t *ast.Join) error {
	compares := t.Using != nil
	if t.Natural {
		for _, right := range joined.scope.leaves[len(l.scope.leaves):] {
			for _, f := range right.columns {
				_, shared, ambiguous := l.scope.inLeaves([]string{f.Name}, ast.Name{At: t.At, Parts: []string{f.Name}})
				compares = compares || shared || ambiguous != nil
			}
		}
	}
	if compares {
		return at(t, "NATURAL and USING are not supported with a right side that depends on the left: write ON")
	}
	return nil
}

// isNow reports whether e is the current time, or a processing time in outer, which may be nil.
func isNow(e ast.Expr, outer *scope) bool {
	if ref, ok := e.(*ast.Ref); ok && outer != nil {
		f, known, err := outer.lookup(ref.Name)
		return err == nil && known && f.field.Time != logical.Rowtime && (f.field.Time != logical.NoTime || f.field.FromProctime)
	}
	c, ok := e.(*ast.Call)
	return ok && slices.Contains([]string{"PROCTIME", "NOW", "CURRENT_TIMESTAMP", "LOCALTIMESTAMP"}, strings.ToUpper(c.Name.Last()))
}

package bind

import (
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/internal/syntax"
)

// from plans a FROM clause. pool are the conditions of WHERE: those that it can use are taken out.
func (p *pass) from(t ast.TableExpr, pool *[]ast.Expr, outer *scope) (rel, error) {
	if t == nil && outer.general() {
		return outer.domain.table(outer), nil
	}
	if t == nil {
		return rel{p.oneRow(), &scope{outer: outer}}, nil
	}
	r, err := p.table(t, pool, outer)
	if err != nil {
		return r, err
	}
	r.scope.outer = outer
	if outer.general() && r.scope.domainAt() < 0 {
		on := take(pool, func(c ast.Expr) bool { return !syntax.HasQuery(c) && r.scope.correlated(c) })
		return p.joinDomain(r, on, outer, t)
	}
	return r, nil
}

// oneRow is a row without columns.
func (p *pass) oneRow() *logical.Node { return logical.NewValues(nil, make([][]*column.Column, 1)) }

// table plans one table of a FROM clause, or a join of several.
func (p *pass) table(t ast.TableExpr, pool *[]ast.Expr, outer *scope) (r rel, err error) {
	if planned, ok := p.operands[t]; ok {
		return p.use(planned, pool)
	}
	switch t := t.(type) {
	case *ast.Join:
		return p.joinTree(t, pool, outer)
	case *ast.TableRef:
		if err := p.checkAsOf(t, outer); err != nil {
			return r, err
		}
		if r, err = p.named(t); err != nil && outer.general() && p.find(t.Name) != nil {
			r, err = p.correlatedWith(t, outer)
		}
	case *ast.Derived:
		r, err = p.derived(t, outer)
	case *ast.ValuesTable:
		var q *result
		if q, err = p.values(t.Values); err == nil {
			r, err = p.under(q, t.Alias, t)
		}
	case *ast.TableFunc:
		if p.isTableFunction(t.Call) {
			return p.table(tableCall(t), pool, outer)
		}
		var ok bool
		if r, ok, err = p.process(t); !ok {
			r, err = p.tableFunc(t, pool)
		}
	case *ast.MatchRecognize:
		r, err = p.match(t)
	case *ast.Unnest:
		one := rel{p.oneRow(), &scope{}}
		if outer.general() && outer.domain.namedIn(t) {
			one = outer.domain.table(outer)
		}
		return p.unnest(one, t, false)
	default:
		return r, at(t, "this kind of table is not supported here")
	}
	if err != nil {
		return r, err
	}
	return p.use(r, pool)
}

// use filters a table by those conditions that are about it alone.
func (p *pass) use(r rel, pool *[]ast.Expr) (rel, error) {
	if pool == nil {
		return r, nil
	}
	var filters []logical.Bound
	for _, c := range take(pool, func(c ast.Expr) bool { return r.scope.has(c) && !syntax.HasQuery(c) }) {
		if err := p.noAggregate(c, "WHERE"); err != nil {
			return r, err
		}
		top, ok := p.top(r, c)
		r = top
		if ok {
			continue
		}
		r.scope.fields = r.node.Columns
		b, err := p.condition(c, r.scope)
		if err != nil {
			return r, err
		}
		filters = append(filters, b)
	}
	r.node = p.Filter(r.node, filters...)
	return r, nil
}

// has says whether an expression names columns of s, and none of others.
func (s *scope) has(e ast.Expr) bool {
	own := *s
	own.outer, own.known = nil, nil
	some, all := false, true
	syntax.Walk(e, func(n ast.Node) bool {
		if r, ok := n.(*ast.Ref); ok {
			_, ok, err := own.lookup(r.Name)
			some, all = true, all && ok && err == nil
		}
		return all
	})
	return some && all
}

// under gives a query the name and the columns of its alias.
func (p *pass) under(q *result, a ast.Alias, t ast.Node) (rel, error) {
	fields := slices.Clone(q.columns())
	if len(a.Columns) > 0 {
		if len(a.Columns) != len(fields) {
			return rel{}, at(t, "the table has %d columns, and %s names %d", len(fields), a.Name, len(a.Columns))
		}
		for i := range fields {
			fields[i].Name = a.Columns[i]
		}
	}
	r := rel{q.node, &scope{leaves: []leaf{{alias: a.Name, columns: fields, places: placesOf(fields)}}}}
	if q.order != nil {
		r = p.withSortKeys(r, q)
	}
	return r, nil
}

// checkAsOf is for a table that is not the right side of a temporal join.
func (p *pass) checkAsOf(t *ast.TableRef, outer *scope) error {
	if t.AsOf == nil {
		return nil
	}
	if isNow(t.AsOf, outer) {
		p.IgnoreClause("FOR SYSTEM_TIME AS OF", "outside a join, the table is read as it is")
		return nil
	}
	return p.Refuse(at(t.AsOf, "FOR SYSTEM_TIME AS OF is supported only on the right side of a join: Weir cannot read a table as it was"))
}

// named plans a table, a view or a query of WITH.
func (p *pass) named(t *ast.TableRef) (rel, error) {
	paddedChars := p.dialect.paddedChars
	defer p.inDialect(dialect{})()
	a := t.Alias
	if a.Name == "" {
		a.Name = t.Name.Last()
	}
	if n := p.find(t.Name); n != nil {
		if slices.ContainsFunc(t.Hints, func(h ast.Hint) bool { return h.Name == "OPTIONS" }) {
			err := at(t, "%s is a query of WITH, and the hint OPTIONS applies only to tables: write it in that query", t.Name.Last())
			if p.Refuse(err) != nil {
				return rel{}, err
			}
		}
		q, err := p.cte(n, p.useOfOrder(t))
		if err != nil {
			return rel{}, err
		}
		if len(a.Columns) == 0 {
			a.Columns = n.cte.Columns
		}
		return p.under(q, a, t)
	}
	found, err := p.catalog.Relation(t.Name, t.Hints)
	if err != nil {
		return rel{}, at(t, "%s", err)
	}
	q, err := p.relation(found, t)
	if err != nil {
		return rel{}, err
	}
	if paddedChars {
		q = p.withPaddedChars(q)
	}
	if len(a.Columns) == 0 {
		a.Columns = found.Columns
	}
	system := found.Table != nil && slices.ContainsFunc(found.Table.Columns, ast.ColumnDef.IsRowtime)
	place := slices.IndexFunc(q.columns(), func(f logical.Field) bool { return f.Name == ast.Rowtime })
	if system && place >= 0 && len(a.Columns) == q.fields-1 { // the alias names the columns of *
		a.Columns = slices.Insert(slices.Clone(a.Columns), place, ast.Rowtime)
	}
	r, err := p.under(q, a, t)
	if err != nil {
		return r, err
	}
	r.scope.leaves[0].system = system
	r.scope.leaves[0].key = keyNames(found, q.node, q.columns(), r.scope.leaves[0].columns)
	if t.Alias.Name == "" {
		r.scope.leaves[0].path = found.Path
	}
	return r, nil
}

// relation plans a view or a table of the catalog.
func (p *pass) relation(found *contract.Relation, t *ast.TableRef) (*result, error) {
	if found.View != nil {
		return p.view(found, t)
	}
	n, err := p.scan(withKeyMetadata(found), t)
	if err != nil {
		return nil, err
	}
	n = p.share(p.declaredOnly(n, found.Table), found.Table)
	p.noteSourceTypes(found, n.Columns)
	return &result{node: n, fields: len(n.Columns)}, nil
}

// view plans the query of a view, once for each set of columns that are needed of it.
func (p *pass) view(v *contract.Relation, t *ast.TableRef) (*result, error) {
	name := strings.Join(v.Path, ".")
	if slices.Contains(p.views, name) {
		return nil, at(t, "view %s reads itself", name)
	}
	query, id := v.View, name
	if s, ok := query.Body.(*ast.Select); ok && len(v.Columns)+len(t.Alias.Columns) == 0 && (len(s.GroupBy) > 0 || !p.aggregating(s)) {
		query, id = p.needs.some(v.View, name)
	}
	if p.planned[id] == nil {
		p.planned[id] = &sharedPlan{}
	}
	return p.planned[id].plannedOnce(p.useOfOrder(t), func(use orderUse) (*result, error) {
		p.needs.of(query, len(v.Columns) > 0)
		saved, mine := p.with, p.insertNeeds
		p.views, p.with, p.insertNeeds = append(p.views, name), nil, nil
		q, err := p.query(query, nil, use)
		p.views, p.with, p.insertNeeds = p.views[:len(p.views)-1], saved, mine
		if err != nil {
			return nil, at(t, "view %s: %s", name, err)
		}
		return q, nil
	})
}

var windowKinds = map[string]logical.WindowKind{
	"TUMBLE": logical.Tumble, "HOP": logical.Hop, "CUMULATE": logical.Cumulate, "SESSION": logical.Session,
}

// tableFunc plans a window table function.
func (p *pass) tableFunc(t *ast.TableFunc, pool *[]ast.Expr) (rel, error) {
	c := t.Call
	name := strings.ToUpper(c.Name.Last())
	if name == "TO_CHANGELOG" || name == "FROM_CHANGELOG" {
		return p.changelog(t, name)
	}
	if name == "ML_PREDICT" {
		return p.predict(t)
	}
	kind, ok := windowKinds[name]
	if !ok {
		return rel{}, at(c, "there is no table function %s: the built-in ones are TUMBLE, HOP, CUMULATE, SESSION, UNNEST, ML_PREDICT, "+
			"TO_CHANGELOG and FROM_CHANGELOG; register others with sql.TableFunction",
			c.Name.Last())
	}
	args, err := windowArgs(c, kind)
	if err != nil {
		return rel{}, err
	}
	in, err := p.tableArg(args.table)
	if err != nil {
		return rel{}, err
	}
	if kind == logical.Session && p.asked != nil && p.asked.grouped && len(t.Alias.Columns) == 0 {
		// As in Flink, a row that the WHERE of an aggregation drops belongs to no session.
		before := rel{in.node, in.scope.moved(0)}
		before.scope.leaves[0].alias = t.Alias.Name
		if before, err = p.use(before, pool); err != nil {
			return rel{}, err
		}
		in.node = before.node
	}
	spec := logical.WindowOp{Kind: kind}
	var column int
	if column, err = p.windowTime(in, args.time, name); err != nil {
		return rel{}, err
	}
	if err := p.windowSizes(&spec, args.sizes, in.scope); err != nil {
		return rel{}, err
	}
	for _, e := range args.table.PartitionBy {
		if in.node, column, err = p.partitionBy(in, e, column, &spec); err != nil {
			return rel{}, err
		}
	}
	n := p.Window(in.node, spec, column)
	r := rel{n, in.scope.moved(0)}
	// All columns are of one table now.
	var fields []logical.Field
	for _, l := range in.scope.leaves {
		fields = append(fields, l.columns...)
	}
	if len(fields) == len(in.node.Columns) {
		alias := t.Alias.Name
		r.scope = &scope{leaves: []leaf{{alias: alias, columns: append(slices.Clone(fields), n.Columns[len(n.Columns)-3:]...)}}}
	} else {
		r.scope.leaves = append(r.scope.leaves, leaf{alias: t.Alias.Name, columns: n.Columns[len(n.Columns)-3:], first: len(n.Columns) - 3})
	}
	if len(t.Alias.Columns) > 0 && len(r.scope.leaves) == 1 {
		l := &r.scope.leaves[0]
		if len(t.Alias.Columns) != len(l.columns) {
			return rel{}, at(t, "the table has %d columns, and %s names %d", len(l.columns), t.Alias.Name, len(t.Alias.Columns))
		}
		for i, name := range t.Alias.Columns {
			l.columns[i].Name = name
		}
	}
	return r, nil
}

func (p *pass) partitionBy(in rel, e ast.Expr, column int, spec *logical.WindowOp) (*logical.Node, int, error) {
	n, by, err := p.extend(in.node, in.scope, e)
	if err == nil {
		spec.Partition = append(spec.Partition, by)
	}
	return n, column, err
}

// tableArg is TABLE t, or a query, as an argument.
func (p *pass) tableArg(t *ast.TableArg) (rel, error) {
	if t.Query != nil {
		q, err := p.query(t.Query, nil, orderUnused)
		if err != nil {
			return rel{}, err
		}
		return p.under(q, ast.Alias{}, t)
	}
	return p.named(&ast.TableRef{At: t.At, Name: t.Table})
}

type windowCall struct {
	table *ast.TableArg
	time  *ast.Descriptor
	sizes []ast.Expr // size, slide or step, offset; nil for what is not there
}

// placedArgs puts the arguments of a table function, which may be named, into the order of names. Those that are not given are nil.
func placedArgs(c *ast.Call, names []string) ([]ast.Expr, error) {
	args := make([]ast.Expr, len(names))
	for i, a := range c.Args {
		if n, ok := a.(*ast.NamedArg); ok {
			i, a = slices.Index(names, strings.ToUpper(n.Name)), n.Value
		}
		if i < 0 || i >= len(args) {
			return nil, at(c, "%s takes %s", strings.ToUpper(c.Name.Last()), strings.Join(names, ", "))
		}
		if args[i] != nil && !syntax.Equal(args[i], a) {
			return nil, at(a, "the argument %s is given twice", names[i])
		}
		args[i] = a
	}
	if q, is := args[0].(*ast.Subquery); is {
		args[0] = &ast.TableArg{At: q.At, Query: q.Query}
	}
	return args, nil
}

// windowArgs sorts the arguments of a window function, which may be named.
func windowArgs(c *ast.Call, kind logical.WindowKind) (w windowCall, err error) {
	names := map[logical.WindowKind][]string{
		logical.Tumble: {"DATA", "TIMECOL", "SIZE", "OFFSET"}, logical.Hop: {"DATA", "TIMECOL", "SLIDE", "SIZE", "OFFSET"},
		logical.Cumulate: {"DATA", "TIMECOL", "STEP", "SIZE", "OFFSET"}, logical.Session: {"DATA", "TIMECOL", "GAP"},
	}[kind]
	args, err := placedArgs(c, names)
	if err != nil {
		return w, err
	}
	var ok bool
	w.table, ok = args[0].(*ast.TableArg)
	if !ok {
		return w, at(c, "%s takes a table first: %[1]s(TABLE t, DESCRIPTOR(ts), …)", strings.ToUpper(c.Name.Last()))
	}
	w.time, ok = args[1].(*ast.Descriptor)
	if !ok || len(w.time.Columns) != 1 {
		return w, at(c, "%s takes the time column second: DESCRIPTOR(ts)", strings.ToUpper(c.Name.Last()))
	}
	sizes := args[2:]
	switch kind {
	case logical.Tumble:
		w.sizes = []ast.Expr{sizes[0], nil, sizes[1]}
	case logical.Session:
		w.sizes = []ast.Expr{sizes[0], nil, nil}
	default:
		w.sizes = []ast.Expr{sizes[1], sizes[0], sizes[2]}
	}
	if w.sizes[0] == nil {
		return w, at(c, "%s needs a size, such as INTERVAL '5' MINUTE", strings.ToUpper(c.Name.Last()))
	}
	return w, nil
}

// ordersTime says whether windows and patterns can go by a column. In batch mode any timestamp does: all rows are there at the end.
func (p *pass) ordersTime(f logical.Field) bool {
	return f.Time != logical.NoTime || p.Settings.Batch && f.Type.IsTimestamp()
}

// windowTime is the column that windows go by.
func (p *pass) windowTime(in rel, d *ast.Descriptor, name string) (int, error) {
	f, ok, err := in.scope.lookup(d.Columns[0])
	switch {
	case err != nil:
		return 0, err
	case !ok:
		return 0, at(d, "there is no column %s: the columns are %s", d.Columns[0].Last(), in.scope.names())
	case p.ordersTime(f.field):
	case in.node.Step() != nil && in.node.Step().PushWatermark == nil:
		return 0, at(d, "%s needs a time attribute, and %s is a plain %v: give the table the option sql.Rowtime(%[2]q)", name, f.field.Name, f.field.Type)
	default:
		return 0, at(d, "%s needs a time attribute, and %s is a plain %v: declare WATERMARK FOR %[2]s AS %[2]s - INTERVAL '5' SECOND in CREATE TABLE, "+
			"or use a column AS PROCTIME()", name, f.field.Name, f.field.Type)
	}
	return f.column, nil
}

// windowSizes reads the sizes of windows, in milliseconds.
func (p *pass) windowSizes(spec *logical.WindowOp, sizes []ast.Expr, sc *scope) (err error) {
	for i, to := range []*int64{&spec.Size, &spec.Step, &spec.Offset} {
		if sizes[i] == nil {
			continue
		}
		if *to, err = p.milliseconds(sizes[i]); err != nil {
			return err
		}
		if i < 2 && *to <= 0 {
			return at(sizes[i], "a window needs a size above 0")
		}
	}
	if spec.Kind == logical.Cumulate && spec.Size%spec.Step != 0 {
		return at(sizes[0], "CUMULATE needs a size that is a multiple of the step, and %d ms is not a "+
			"multiple of %d ms", spec.Size, spec.Step)
	}
	return nil
}

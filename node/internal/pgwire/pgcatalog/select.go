package pgcatalog

import (
	"cmp"
	"slices"
)

// computed is a value that depends on other rows, or makes further ones. It has a slot in the scope's row.
type computed struct {
	slot      int
	args      []expression // of a window: its partition
	order     []ordering
	keys      []expression // of order
	distinct  bool
	aggregate func(values []any, second any) any
}

func (s *scope) query(q *query) relation {
	s = &scope{run: s.run, outer: s, with: map[string]relation{}}
	if q.limit != nil || q.offset != nil {
		s.limited++
		defer func() { s.limited-- }()
	}
	for _, named := range q.with {
		if q.recursive && len(named.query.selects) > 1 {
			s.with[named.alias] = s.recursion(named)
		} else {
			s.with[named.alias] = s.query(named.query).renamed(named.columns)
		}
	}
	var r relation
	switch {
	case len(q.selects) == 1:
		r = s.selection(q.selects[0], q.order)
	case q.order != nil:
		r = s.selection(&selection{items: []item{{x: &node{op: "star"}}}, from: []source{{query: &query{selects: q.selects}}}}, q.order)
	default:
		r = s.union(q.selects)
	}
	offset, limit := s.compileAs(cmp.Or(q.offset, constant(nil)), bigint), s.compileAs(cmp.Or(q.limit, constant(nil)), bigint)
	return relation{r.columns, func() [][]any {
		rows := r.rows()
		if n := offset.eval(); n != nil {
			rows = rows[min(max(toInt(n), 0), int64(len(rows))):]
		}
		if n := limit.eval(); n != nil {
			rows = rows[:min(max(toInt(n), 0), int64(len(rows)))]
		}
		return rows
	}}
}

// recursion compiles a UNION in WITH RECURSIVE. Its last part is repeated on the newest rows until it gives no more.
func (s *scope) recursion(named source) relation {
	q, last := named.query, len(named.query.selects)-1
	if q.with != nil || q.order != nil || q.limit != nil || q.offset != nil {
		fail("0A000", "WITH, ORDER BY, LIMIT and OFFSET are not supported in a UNION of WITH RECURSIVE")
	}
	var newest [][]any
	first := s.union(q.selects[:last]).renamed(named.columns)
	self := &scope{run: s.run, outer: s, with: map[string]relation{named.alias: {first.columns, func() [][]any { return newest }}}}
	step := self.selection(q.selects[last], nil)
	if len(step.columns) != len(first.columns) {
		fail("42601", "each query of a UNION must have the same number of columns")
	}
	return relation{first.columns, func() (rows [][]any) {
		add := func(more [][]any) {
			old := len(rows)
			rows = append(rows, more...)
			if q.selects[last].dedupe {
				rows = s.distinct(rows)
			}
			newest = rows[old:]
		}
		add(first.rows())
		add(step.rows())
		for self.used && len(newest) > 0 {
			add(step.rows())
		}
		return rows
	}}
}

func (s *scope) union(selects []*selection) relation {
	var parts []relation
	for _, one := range selects {
		r := s.selection(one, nil)
		if parts = append(parts, r); len(r.columns) != len(parts[0].columns) {
			fail("42601", "each query of a UNION must have the same number of columns")
		}
		for i, c := range r.columns {
			parts[0].columns[i].oid = cmp.Or(parts[0].columns[i].oid, c.oid)
		}
	}
	return relation{parts[0].columns, func() (rows [][]any) {
		for i, part := range parts {
			if rows = append(rows, part.rows()...); selects[i].dedupe {
				rows = s.distinct(rows)
			}
		}
		return rows
	}}
}

func (r *run) distinct(rows [][]any) [][]any {
	seen := map[string]bool{}
	r.spend(len(rows))
	return slices.DeleteFunc(rows, func(row []any) bool {
		key := keyOf(row...)
		repeated := seen[key]
		seen[key] = true
		return repeated
	})
}

func nameOf(x *node) string {
	switch {
	case x.op == "cast":
		return cmp.Or(nameOf(x.args[0]), x.name)
	case x.op == "subquery" && x.name == "":
		first := x.query.selects[0].items[0]
		return cmp.Or(first.alias, nameOf(first.x))
	case x.name != "" && isLetter(x.name[0]):
		return x.name
	}
	return ""
}

func (s *scope) items(items []item) (columns []field, values []expression) {
	for _, it := range items {
		if it.x.op != "star" {
			x := s.compile(it.x)
			columns, values = append(columns, field{name: cmp.Or(it.alias, nameOf(it.x), "?column?"), oid: x.oid}), append(values, x)
			continue
		}
		before := len(columns)
		for i, f := range s.fields {
			if s.spend(8); f.belongsTo(it.x.table) {
				columns, values = append(columns, f), append(values, s.slot(i, f.oid))
			}
		}
		if len(columns) == before {
			fail("42P01", "* refers to no table")
		}
	}
	return columns, values
}

func (s *scope) selection(q *selection, order []ordering) relation {
	s = &scope{run: s.run, outer: s}
	joins := s.from(q.from, q.where)
	columns, values := s.items(q.items)
	output := func(x *node) expression { // by position, by name, or any expression
		if n, ok := x.value.(int64); ok && n >= 1 && n <= int64(len(values)) {
			return values[n-1]
		}
		if i := slices.IndexFunc(columns, func(f field) bool { return f.name == x.name }); i >= 0 && x.op == "column" && x.table == "" {
			return values[i]
		}
		return s.compile(x)
	}
	var groupKeys, orderKeys []expression
	for _, x := range q.group {
		groupKeys = append(groupKeys, output(x))
	}
	for _, o := range order {
		orderKeys = append(orderKeys, output(o.x))
	}
	var having []expression
	for _, x := range conjuncts(q.having) {
		having = append(having, s.condition(x))
	}
	return relation{columns, func() (rows [][]any) {
		s.each(joins, func() { rows = append(rows, s.keep()) })
		if q.group != nil || s.aggregates != nil || q.having != nil {
			rows = s.group(rows, groupKeys, having)
		}
		for _, w := range s.windows {
			for _, part := range s.partition(s.sorted(rows, w.order, w.keys), w.args) {
				for i, row := range part {
					row[w.slot] = int64(i + 1)
				}
			}
		}
		if rows = s.project(s.sorted(s.expand(rows), order, orderKeys), values); q.distinct {
			rows = s.distinct(rows)
		}
		return rows
	}}
}

// keep copies the current row.
func (s *scope) keep() []any {
	s.allocate(2 + len(s.row))
	return slices.Clone(s.row)
}

func (s *scope) project(rows [][]any, values []expression) [][]any {
	out := make([][]any, len(rows))
	s.hold(len(rows) * (2 + len(values))) // evalAll counts the steps
	for i, row := range rows {
		copy(s.row, row)
		out[i] = s.evalAll(values)
	}
	return out
}

func (s *scope) partition(rows [][]any, keys []expression) (parts [][][]any) {
	places := map[string]int{}
	for i, values := range s.project(rows, keys) {
		key := keyOf(values...)
		if _, known := places[key]; !known {
			places[key], parts = len(parts), append(parts, nil)
		}
		parts[places[key]] = append(parts[places[key]], rows[i])
	}
	return parts
}

func (s *scope) group(rows [][]any, keys, having []expression) (out [][]any) {
	groups := [][][]any{rows}
	if keys != nil {
		groups = s.partition(rows, keys)
	}
	for _, rows := range groups {
		clear(s.row)
		for _, row := range rows[:min(len(rows), 1)] {
			copy(s.row, row)
		}
		result := s.keep()
		for _, a := range s.aggregates {
			args := s.project(s.sorted(rows, a.order, a.keys), a.args)
			if a.distinct {
				args = s.distinct(args)
			}
			var values []any
			var second any
			for _, row := range args {
				values, second = append(values, row[0]), row[len(row)-1]
			}
			s.allocate(len(values) * len(toText(second)) / 16) // a separator
			result[a.slot] = a.aggregate(values, second)
		}
		if copy(s.row, result); holds(having) {
			out = append(out, result)
		}
	}
	return out
}

// expand repeats each row for the values of the functions that return sets. These advance together.
func (s *scope) expand(rows [][]any) (out [][]any) {
	if s.expansions == nil {
		return rows
	}
	for _, row := range rows {
		copy(s.row, row)
		first := len(out)
		for _, e := range s.expansions {
			for i, v := range toArray(e.args[0].eval()) {
				if first+i == len(out) {
					out = append(out, s.keep())
					for _, other := range s.expansions {
						out[first+i][other.slot] = nil
					}
				}
				out[first+i][e.slot] = v
			}
		}
	}
	return out
}

func (s *scope) sorted(rows [][]any, order []ordering, keys []expression) [][]any {
	if order == nil {
		return rows
	}
	keyed := s.project(rows, keys)
	for i, row := range rows {
		keyed[i] = append(keyed[i], row)
	}
	slices.SortStableFunc(keyed, func(a, b []any) int {
		for i, o := range order {
			c, hasNull := compare(a[i], b[i]), a[i] == nil || b[i] == nil
			if hasNull && o.nullsFirst || !hasNull && o.desc {
				c = -c
			}
			if c != 0 {
				return c
			}
		}
		return 0
	})
	for i, k := range keyed {
		keyed[i] = k[len(order)].([]any)
	}
	return keyed
}

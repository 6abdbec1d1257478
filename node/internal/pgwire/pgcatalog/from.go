package pgcatalog

import (
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgtype"
)

// relation is a compiled table or query.
type relation struct {
	columns []field
	rows    func() [][]any
}

// field is a column. In a scope it has the alias and the number of its source, from 1.
type field struct {
	name, table string
	oid         uint32
	source      int
	// merged marks the right column of a USING, which only a qualified name finds.
	merged bool
}

// scope is the names of one SELECT, and its current row. Compiled expressions read that row.
type scope struct {
	*run
	outer  *scope
	with   map[string]relation
	used   bool // a name of with
	fields []field
	row    []any // the fields, and then the results of the three lists below

	aggregates, windows, expansions []computed

	// needs is the last source that was referred to since it was reset. references counts the names that were looked up
	// here or further out.
	needs, references int
}

// belongsTo reports whether a qualifier, which may be empty, covers f.
func (f field) belongsTo(table string) bool {
	return table == "" && !f.merged || table != "" && table == f.table
}

// join is a compiled source.
type join struct {
	relation
	offset     int // in the scope's row
	left       bool
	correlated bool
	on, where  []expression

	// If probe is set, only rows whose column key equals it can match.
	probe *expression
	key   int
	index map[string][][]any
}

func (s *scope) table(path []string) relation {
	name := strings.TrimPrefix(strings.Join(path, "."), "pg_catalog.")
	for in := s; in != nil; in = in.outer {
		if r, ok := in.with[name]; ok {
			for user := s; user != in; user = user.outer {
				user.references++ // it may refer to an outer row
			}
			in.used = true
			return r
		}
	}
	t := schemas()[name]
	if t == nil { // I1
		fail("42P01", "Weir has no system catalog %.80q, and a query of the system catalogs cannot read other tables", name)
	}
	return relation{t.columns, func() [][]any { return s.rowsOf(name) }}
}

// tableFunction is a function in FROM.
func (s *scope) tableFunction(from source) relation {
	calls, expands := []*node{from.call}, functions[from.call.name].expands
	if from.call.name == "unnest" && len(from.call.args) > 1 { // each array gives a column
		calls = nil
		for _, array := range from.call.args {
			calls = append(calls, call("unnest", array))
		}
	}
	results, columns := make([]expression, len(calls)), make([]field, len(calls))
	for i, c := range calls {
		results[i] = s.function(c)
		columns[i] = field{name: from.alias, oid: results[i].oid}
	}
	if from.call.name == "pg_get_keywords" {
		columns[0].name = "word"
	}
	if from.ordinality {
		columns = append(columns, field{name: "ordinality", oid: pgtype.Int8OID})
	}
	return relation{columns, func() (rows [][]any) {
		for k, x := range results {
			values := []any{x.eval()}
			if expands {
				values = toArray(values[0])
			}
			for i, v := range values {
				if i == len(rows) {
					s.allocate(len(calls) - 1)
					rows = append(rows, append(make([]any, len(calls), len(calls)+1), int64(i+1))[:len(columns)])
				}
				rows[i][k] = v
			}
		}
		return rows
	}}
}

func (r relation) renamed(names []string) relation {
	r.columns = slices.Clone(r.columns)
	for i := range min(len(names), len(r.columns)) {
		r.columns[i].name = names[i]
	}
	return r
}

func conjuncts(x *node) []*node {
	switch {
	case x == nil:
		return nil
	case x.op == "and":
		return append(conjuncts(x.args[0]), conjuncts(x.args[1])...)
	}
	return []*node{x}
}

// condition compiles a conjunct of WHERE, ON or HAVING.
func (s *scope) condition(x *node) expression {
	s.filtering++
	defer func() { s.filtering-- }()
	return s.compile(x)
}

// from compiles the sources, after one with a single empty row. It tests each condition as early as possible.
func (s *scope) from(sources []source, where *node) []*join {
	joins := []*join{{relation: relation{rows: func() [][]any { return [][]any{nil} }}}}
	for _, from := range sources {
		j, before := &join{offset: len(s.fields), left: from.left}, s.references
		switch {
		case from.query != nil:
			j.relation = s.query(from.query)
		case from.call != nil:
			j.relation = s.tableFunction(from)
		default:
			j.relation = s.table(from.table)
		}
		j.correlated = s.references > before
		s.spend(4 * len(j.columns))
		for _, c := range j.renamed(from.columns).columns {
			s.fields = append(s.fields, field{c.name, from.alias, c.oid, len(joins), slices.Contains(from.using, c.name)})
		}
		on := conjuncts(from.on)
		for _, name := range from.using {
			on = append(on, call("=", &node{op: "column", name: name}, &node{op: "column", table: from.alias, name: name}))
		}
		for _, x := range on {
			j.on = append(j.on, s.condition(x))
			s.chooseIndex(j, len(joins), x)
		}
		joins = append(joins, j)
	}
	for _, x := range conjuncts(where) {
		s.needs = 0
		condition := s.condition(x)
		j := joins[s.needs]
		if j.where = append(j.where, condition); !j.left {
			s.chooseIndex(j, s.needs, x)
		}
	}
	if len(s.row) > 0 {
		fail("42803", "aggregates and functions that return sets are not allowed in FROM or WHERE")
	}
	s.row = make([]any, len(s.fields))
	return joins
}

// chooseIndex makes j, source number n, a hash join if x equates one of its OIDs with a column that is known by then.
func (s *scope) chooseIndex(j *join, n int, x *node) {
	if j.probe != nil || j.correlated || x.op != "call" || x.name != "=" || x.args[0].op != "column" || x.args[1].op != "column" {
		return
	}
	for side, own := range x.args {
		in, i := s.resolve(own)
		s.needs = 0
		if other := s.compile(x.args[1-side]); in == s && s.fields[i].source == n && s.fields[i].oid == pgtype.OIDOID && s.needs < n {
			j.probe, j.key = &other, i-j.offset
		}
	}
}

func (j *join) candidates() [][]any {
	if j.correlated {
		return j.rows()
	}
	if j.index == nil {
		j.index = map[string][][]any{}
		for _, row := range j.rows() {
			key := ""
			if j.probe != nil {
				key = keyOf(row[j.key])
			}
			j.index[key] = append(j.index[key], row)
		}
	}
	if j.probe == nil {
		return j.index[""]
	}
	return j.index[keyOf(j.probe.eval())]
}

func holds(conditions []expression) bool {
	return !slices.ContainsFunc(conditions, func(x expression) bool { return !isTrue(x.eval()) })
}

// each calls visit with each row of the joins in s.row.
func (s *scope) each(joins []*join, visit func()) {
	if len(joins) == 0 {
		visit()
		return
	}
	j, matched := joins[0], false
	own := s.row[j.offset:][:len(j.columns)]
	for _, row := range j.candidates() {
		s.spend(1)
		if copy(own, row); holds(j.on) {
			if matched = true; holds(j.where) {
				s.each(joins[1:], visit)
			}
		}
	}
	if clear(own); j.left && !matched && holds(j.where) {
		s.each(joins[1:], visit)
	}
}

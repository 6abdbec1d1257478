package bind

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/internal/syntax"
	"github.com/weirstream/weir/sql/types"
)

// matching is a MATCH_RECOGNIZE on its way.
type matching struct {
	in      rel
	numbers map[string]int    // of the pattern's variables
	vars    map[string]uint64 // of those and of SUBSETs
}

// maxVariables of a pattern have a bit each.
const maxVariables = 64

// match plans MATCH_RECOGNIZE.
func (p *pass) match(t *ast.MatchRecognize) (rel, error) {
	in, err := p.table(t.Input, nil, nil)
	if err != nil {
		return rel{}, err
	}
	m := &matching{in: in, numbers: map[string]int{}, vars: map[string]uint64{}}
	spec := &logical.MatchOp{}
	if t.AllRows {
		return rel{}, at(t, "ALL ROWS PER MATCH is not supported: omit it to get one row per match, and select what you "+
			"need with MEASURES")
	}
	if spec.Pattern, err = m.pattern(&t.Pattern); err != nil {
		return rel{}, err
	}
	if last := lastOf(&t.Pattern); last.Max != last.Min && !last.Reluctant {
		return rel{}, at(last, "the pattern ends with a greedy variable, so a match would never be complete: end it with a plain "+
			"variable, or make %s reluctant with ?", last.Var)
	}
	for _, s := range t.Subsets {
		for _, name := range s.Of {
			if m.vars[name] == 0 {
				return rel{}, at(t, "SUBSET %s: the pattern has no variable %s", s.Name, name)
			}
			m.vars[s.Name] |= m.vars[name]
		}
	}
	for _, e := range t.PartitionBy {
		var k int
		if m.in.node, k, err = p.extend(m.in.node, m.in.scope, e); err != nil {
			return rel{}, err
		}
		spec.Partition = append(spec.Partition, k)
	}
	for _, o := range t.OrderBy {
		var order logical.Order
		if m.in.node, order, err = p.sortBy(m.in.node, m.in.scope, o, len(spec.By) > 0); err != nil {
			return rel{}, err
		}
		spec.By = append(spec.By, order)
	}
	if len(spec.By) == 0 || spec.By[0].Desc || !p.ordersTime(m.in.node.Columns[spec.By[0].Column]) {
		return rel{}, at(t, "MATCH_RECOGNIZE needs ORDER BY a time attribute, ascending, first")
	}
	spec.ProcessingTime = m.in.node.Columns[spec.By[0].Column].Time == logical.Proctime && !p.Settings.Batch
	if spec.ProcessingTime && in.node.Updating {
		return rel{}, at(t, "MATCH_RECOGNIZE by processing time takes inserts only, and its rows change: %s. "+
			"Order by a column with a WATERMARK", in.node.RetractingNode())
	}
	if err := p.defines(m, t, spec); err != nil {
		return rel{}, err
	}
	fields := make([]logical.Field, 0, len(spec.Partition)+len(t.Measures))
	for _, k := range spec.Partition {
		fields = append(fields, m.in.node.Columns[k])
	}
	for _, x := range t.Measures {
		measure, b, err := p.matchExpr(m, x.X)
		if err != nil {
			return rel{}, err
		}
		spec.Values = append(spec.Values, b.X)
		field := b.Field
		field.Name, field.Time = x.Alias, logical.NoTime
		if c, ok := x.X.(*ast.Call); ok && strings.EqualFold(c.Name.Last(), "MATCH_ROWTIME") {
			field.Time = logical.Rowtime
		}
		spec.Measures, fields = append(spec.Measures, measure), append(fields, field)
	}
	if err := p.skip(m, t, spec); err != nil {
		return rel{}, err
	}
	source := m.in.node
	spec.Types = source.Types()
	n := &logical.Node{
		Kind: logical.KindMatch, Inputs: []*logical.Node{source}, Columns: logical.UniqueNames(fields),
		Text: "partitionBy=[" + logical.ColumnNames(source, spec.Partition) + "]",
		Op:   spec,
		State: logical.State{
			Description: fmt.Sprintf(logical.MatchState, source.TableList(), logical.KeyNames(source, spec.Partition)),
			Parameters:  syntax.Digest([]any{t.OrderBy, t.Pattern, t.Define, t.Measures, t.Subsets}, syntax.Unresolved),
		},
	}
	n.KeyBy(spec.Partition)
	return p.under(&result{node: n, fields: len(fields)}, t.Alias, t)
}

// pattern gives the variables their numbers.
func (m *matching) pattern(x *ast.Pattern) (logical.Pattern, error) {
	out := logical.Pattern{Var: -1, Min: x.Min, Max: x.Max, Reluctant: x.Reluctant}
	if x.Exclude || len(x.Permute) > 0 {
		return out, at(x, "{- -} and PERMUTE are not supported in patterns: write the variables in order")
	}
	if x.Var != "" {
		n, ok := m.numbers[x.Var]
		if !ok {
			n = len(m.numbers)
			if n >= maxVariables {
				return out, at(x, "a pattern can have at most %d variables", maxVariables)
			}
			m.numbers[x.Var], m.vars[x.Var] = n, 1<<n
		}
		out.Var = n
		return out, nil
	}
	for _, list := range []struct {
		from []ast.Pattern
		to   *[]logical.Pattern
	}{{x.Seq, &out.Seq}, {x.Alt, &out.Alt}} {
		for i := range list.from {
			part, err := m.pattern(&list.from[i])
			if err != nil {
				return out, err
			}
			*list.to = append(*list.to, part)
		}
	}
	return out, nil
}

// lastOf is the last variable of a pattern.
func lastOf(x *ast.Pattern) *ast.Pattern {
	for len(x.Seq) > 0 {
		x = &x.Seq[len(x.Seq)-1]
	}
	return x
}

func (p *pass) defines(m *matching, t *ast.MatchRecognize, spec *logical.MatchOp) error {
	spec.Defines, spec.Conditions = make([]*logical.MatchExpr, len(m.numbers)), make([]expr.Expr, len(m.numbers))
	for _, d := range t.Define {
		n, ok := m.numbers[d.Alias]
		if !ok {
			return at(d.X, "DEFINE %s: the pattern has no such variable", d.Alias)
		}
		first := t.Define[slices.IndexFunc(t.Define, func(other ast.SelectItem) bool { return other.Alias == d.Alias })]
		if !syntax.Equal(first.X, d.X) {
			if err := p.Refuse(at(d.X, "DEFINE has %s twice: join its conditions with AND", d.Alias)); err != nil {
				return err
			}
		}
		x, b, err := p.matchExpr(m, d.X)
		if err != nil {
			return err
		}
		if b.Field.Type.Kind != types.Boolean {
			return at(d.X, "DEFINE %s needs a condition, and this is %v", d.Alias, b.Field.Type)
		}
		spec.Defines[n], spec.Conditions[n] = &x, b.X
	}
	return nil
}

func (p *pass) skip(m *matching, t *ast.MatchRecognize, spec *logical.MatchOp) (err error) {
	spec.Skip = map[string]logical.Skip{
		"PAST LAST ROW": logical.PastLastRow, "TO FIRST": logical.ToFirst, "TO LAST": logical.ToLast,
		"": logical.ToNextRow, "TO NEXT ROW": logical.ToNextRow,
	}[t.After]
	if t.AfterVar != "" {
		spec.SkipTo = m.vars[t.AfterVar]
		if spec.SkipTo == 0 {
			return at(t, "AFTER MATCH SKIP %s %s: the pattern has no such variable", t.After, t.AfterVar)
		}
	}
	if t.Within != nil {
		spec.Within, err = p.milliseconds(t.Within)
	}
	return err
}

// matchExpr is an expression about the rows of a match: A.price, FIRST(A.price), LAST(A.price, 1), SUM(A.price). What it reads of them
// are the columns that it is bound to.
func (p *pass) matchExpr(m *matching, e ast.Expr) (logical.MatchExpr, logical.Bound, error) {
	out := logical.MatchExpr{}
	var fields []logical.Field
	var err error
	read := func(r logical.MatchRead, f logical.Field) ast.Expr {
		out.Reads, fields = append(out.Reads, r), append(fields, f)
		return numbered(ast.At{Start: e.Pos(), End: e.Pos()}, len(fields)-1)
	}
	column := func(x ast.Expr, first bool, offset int) ast.Expr {
		var vars uint64
		var row ast.Expr
		if vars, row, err = m.of(x); err != nil { // err is returned after the walk
			return x
		}
		var k int
		if m.in.node, k, err = p.extend(m.in.node, m.in.scope, row); err != nil { // err is returned after the walk
			return x
		}
		f := m.in.node.Columns[k]
		f.Type = f.Type.Nullable()
		return read(logical.MatchRead{Vars: vars, Column: k, First: first, Offset: offset, Type: f.Type}, f)
	}
	bare := syntax.Replace(e, func(x ast.Expr) ast.Expr {
		if err != nil { // err is returned after the walk
			return x
		}
		switch x := x.(type) {
		case *ast.Ref:
			return column(x, false, 0)
		case *ast.Call:
			name := strings.ToUpper(x.Name.Last())
			switch {
			case navigates(name) && len(x.Args) > 2:
				err = at(x, "%s takes a value and an offset", name)
				return x
			case navigates(name) && len(x.Args) > 0:
				offset := 0
				if name == "PREV" { // the row before, of those in the match
					offset = 1
				}
				if len(x.Args) > 1 {
					l, ok := x.Args[1].(*ast.Literal)
					if ok {
						offset, err = strconv.Atoi(l.Text)
					}
					if !ok || err != nil {
						err = at(x.Args[1], "the second argument of %s must be an integer", name)
						return x
					}
				}
				return column(x.Args[0], name == "FIRST", offset)
			case name == "MATCH_ROWTIME":
				k := slices.IndexFunc(m.in.node.Columns, func(f logical.Field) bool { return f.Time == logical.Rowtime })
				if k < 0 {
					err = at(x, "MATCH_ROWTIME needs rows with event time")
					return x
				}
				return read(logical.MatchRead{Vars: ^uint64(0), Column: k, Type: m.in.node.Columns[k].Type}, m.in.node.Columns[k])
			case p.isRemoteAggregate(x):
				err = at(x, "the aggregate %s runs in a worker, and cannot be called in MATCH_RECOGNIZE", x.Name.Last())
				return x
			case p.isAggregate(x):
				var r logical.MatchRead
				var f logical.Field
				if r, f, err = p.matchAggregate(m, x); err != nil { // err is returned after the walk
					return x
				}
				return read(r, f)
			}
		}
		return nil
	})
	if err != nil {
		return out, logical.Bound{}, err
	}
	b, err := p.bind(bare, &scope{fields: fields})
	if err == nil && expr.Remotes(b.X) != nil {
		err = at(e, "%s runs in a worker, and cannot be called in DEFINE or MEASURES: call it in the input of MATCH_RECOGNIZE, or on "+
			"its result", expr.Remotes(b.X)[0].Name)
	}
	out.Type = b.Field.Type
	return out, b, err
}

// navigates reports whether a function picks one row of a match.
func navigates(name string) bool { return name == "FIRST" || name == "LAST" || name == "PREV" }

// matchAggregate binds an aggregate of the rows of one variable, or of all rows of a match.
func (p *pass) matchAggregate(m *matching, c *ast.Call) (r logical.MatchRead, f logical.Field, _ error) {
	if c.Over != nil {
		return r, f, at(c, "OVER is not allowed in MATCH_RECOGNIZE: an aggregate there is about the rows of the match")
	}
	vars, call, err := m.of(c)
	if err != nil {
		return r, f, err
	}
	var a logical.Call
	if m.in.node, a, err = p.aggregate(m.in.node, m.in.scope, call.(*ast.Call), rowsOf{}); err != nil {
		return r, f, err
	}
	return logical.MatchRead{Vars: vars, Aggregate: &a.Spec, Type: a.Field.Type}, a.Field, nil
}

// of splits A.price into the variable's rows and the column; without a variable it is about all rows.
func (m *matching) of(e ast.Expr) (vars uint64, row ast.Expr, err error) {
	const all = ^uint64(0)
	vars = all
	row = syntax.ReplaceRefs(e, func(r *ast.Ref) ast.Expr {
		if v := m.vars[r.Name.Parts[0]]; v != 0 && len(r.Name.Parts) > 1 {
			if vars != all && vars != v {
				err = at(r, "an aggregate, FIRST, LAST or PREV reads the rows of one pattern variable, and this one names two: "+
					"call it for each, or declare a SUBSET")
			}
			vars = v
			bare := *r
			bare.Name.Parts = r.Name.Parts[1:]
			return &bare
		}
		return r
	})
	return vars, row, err
}

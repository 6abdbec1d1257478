package session

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/matview"
	"github.com/weirstream/weir/sql/results"
	"github.com/weirstream/weir/sql/session/internal/materialized"
	"github.com/weirstream/weir/sql/types"
)

// definitionLife is how long lookups use the definition of a table without asking the catalog. Each read checks it.
const definitionLife = time.Second

type definition struct {
	table   *materialized.Table
	expires time.Time
}

// Lookup is a query that selects columns of one key of a materialized table. It runs without a plan or a job.
type Lookup struct {
	session *Session
	table   *materialized.Table
	alias   string
	fields  []types.Field
	columns []int
	key     []ast.Expr // a literal or a parameter for each column of the key
}

// PlanLookup returns nil unless a statement is such a query. Execute runs all others, and reports their mistakes.
func (s *Session) PlanLookup(st ast.Statement) *Lookup {
	q, ok := st.(*ast.QueryStatement)
	if !ok || q.Query.With != nil || q.Query.OrderBy != nil || q.Query.Offset != nil {
		return nil
	}
	if limit, ok := q.Query.Limit.(*ast.Literal); ok && strings.Trim(limit.Text, "0") == "" {
		return nil
	}
	body, ok := q.Query.Body.(*ast.Select)
	if !ok || body.Where == nil || body.GroupBy != nil || body.Having != nil || body.Qualify != nil || body.Hints != nil {
		return nil
	}
	from, ok := body.From.(*ast.TableRef)
	if !ok || from.Hints != nil || from.AsOf != nil || from.Alias.Columns != nil {
		return nil
	}
	l := &Lookup{session: s, table: s.definitionOf(from.Name), alias: cmp.Or(from.Alias.Name, from.Name.Last())}
	if l.table == nil {
		return nil
	}
	if l.key = make([]ast.Expr, len(l.table.Key)); !l.restrict(body.Where) || slices.Contains(l.key, nil) {
		return nil
	}
	for _, item := range body.Items {
		star, isStar := item.X.(*ast.Star)
		if c := l.column(item.X); c >= 0 && l.add(c, item.Alias) {
			continue
		} else if !isStar || star.Table != nil {
			return nil
		}
		for c := range l.table.Names {
			if !l.add(c, "") {
				return nil
			}
		}
	}
	return l
}

func (s *Session) definitionOf(name ast.Name) *materialized.Table {
	key, now := strings.Join(name.Parts, "\x00"), time.Now()
	if d := s.definitions[key]; now.Before(d.expires) {
		return d.table
	}
	path, _ := s.Catalog.Path(name)      // without a table the planner takes the query, and reports the error
	e, _ := s.Catalog.Materialized(path) // likewise
	if e == nil || e.Materialized.External {
		return nil
	}
	t, _ := s.tableOf(strings.Join(path, "."), e.Table, e.Materialized) // likewise
	s.definitions[key] = definition{t, now.Add(definitionLife)}
	return t
}

// add selects a column. It leaves repeated names to the planner, which renames them.
func (l *Lookup) add(c int, alias string) bool {
	name := cmp.Or(alias, l.table.Names[c])
	repeated := slices.ContainsFunc(l.fields, func(f types.Field) bool { return f.Name == name })
	l.columns, l.fields = append(l.columns, c), append(l.fields, types.Field{Name: name, Type: l.table.Types[c]})
	return !repeated
}

// column is the position of the column that x names, or -1.
func (l *Lookup) column(x ast.Expr) int {
	r, ok := x.(*ast.Ref)
	if !ok || len(r.Name.Parts) > 2 || len(r.Name.Parts) == 2 && r.Name.Parts[0] != l.alias {
		return -1
	}
	return slices.Index(l.table.Names, r.Name.Last())
}

// restrict reports whether a condition only gives values to columns of the key, each once.
func (l *Lookup) restrict(x ast.Expr) bool {
	b, ok := x.(*ast.Binary)
	if !ok || b.Op != "=" {
		return ok && b.Op == "AND" && l.restrict(b.L) && l.restrict(b.R)
	}
	k := slices.Index(l.table.Key, l.column(b.L))
	if k < 0 || l.key[k] != nil {
		return false
	}
	value, t := b.R, l.table.Types[l.table.Key[k]]
	if cast, ok := value.(*ast.Cast); ok && types.Same(cast.To, types.Of(t.Kind)) && !t.IsTimestamp() {
		value = cast.X // the cast changes no value that Run accepts
	}
	switch value.(type) {
	case *ast.Literal, *ast.Parameter:
		l.key[k] = value
	}
	return l.key[k] != nil
}

// storedAlike reports whether values of two types are equal exactly if they are stored alike.
func storedAlike(a, b types.Type) bool {
	return a.IsWhole() && b.IsWhole() || a.Kind == b.Kind && (a.Kind == types.Varchar || a.Kind == types.Varbinary ||
		a.Kind == types.Boolean || a.Kind == types.Date || a.IsTimestamp() && a.Nanos() == b.Nanos())
}

// holds reports whether n is in the range of an integer type.
func holds(t types.Type, n int64) bool {
	unused := 64 - 8<<(t.Kind-types.TinyInt)
	return n<<unused>>unused == n
}

// Describe is Session.Describe for the lookup.
func (l *Lookup) Describe(parameterType func(*ast.Parameter, types.Type) types.Type) []types.Field {
	for k, x := range l.key {
		if p, ok := x.(*ast.Parameter); ok {
			parameterType(p, l.table.Types[l.table.Key[k]])
		}
	}
	return l.fields
}

// Run writes the result to out. It returns false, and writes nothing, if the query needs Execute after all.
func (l *Lookup) Run(ctx context.Context, argument func(*ast.Parameter) (types.Type, types.Value, error), out results.Output) (
	ran bool, err error) {
	values := make([]types.Value, len(l.key))
	for k, x := range l.key {
		var t types.Type
		switch x := x.(type) {
		case *ast.Parameter:
			t, values[k], err = argument(x)
		case *ast.Literal:
			if x.Kind == ast.String {
				t, values[k] = types.Of(types.Varchar), x.Text
			} else if n, err := strconv.ParseInt(x.Text, 10, 64); err == nil && x.Kind == ast.Number { // or the planner takes it
				t, values[k] = types.Of(types.BigInt), n
			}
		}
		own := l.table.Types[l.table.Key[k]]
		if err != nil || values[k] == nil || !storedAlike(t, own) || t.IsWhole() && !holds(own, values[k].(int64)) {
			return false, err
		}
	}
	rows, _, err := l.table.Collect(ctx, materialized.Read{Keys: [][]byte{l.table.PackKey(values)}})
	if errors.Is(err, ErrTableChanged) {
		return false, nil
	} else if err != nil {
		return false, err
	}
	all, err := matview.NewStoredRows(l.table.Types, rows).Next()
	if err != nil {
		return false, err
	}
	b := column.Batch{N: all.N}
	for _, c := range l.columns {
		b.Columns = append(b.Columns, all.Columns[c])
	}
	if err := out.Begin(l.fields, false); err != nil {
		return true, err
	}
	err = out.Rows(&b)
	return true, errors.Join(err, out.End(err))
}

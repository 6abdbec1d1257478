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
	"github.com/weirstream/weir/sql/internal/contract"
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

// Lookup is a query that selects columns of some keys of a materialized table, or of a range of an index (lookuprange.go).
// It runs without a plan or a job.
type Lookup struct {
	session *Session
	table   *materialized.Table
	alias   string
	fields  []types.Field
	columns []int
	key     [][]ast.Expr // for each column of the key, the literals and parameters that it may equal
	indexed *indexRange  // replaces key, unless it is nil
	dialect bool         // the query is in PostgreSQL's, where '5' may be a number
}

// PlanLookup returns nil unless a statement is such a query. Execute runs all others, and reports their mistakes.
func (s *Session) PlanLookup(st ast.Statement) *Lookup {
	q, ok := st.(*ast.QueryStatement)
	if !ok || q.Query.With != nil || q.Query.Offset != nil {
		return nil
	}
	if limit, ok := q.Query.Limit.(*ast.Literal); ok && strings.Trim(limit.Text, "0") == "" {
		return nil
	}
	body, ok := q.Query.Body.(*ast.Select)
	if !ok || body.GroupBy != nil || body.Having != nil || body.Qualify != nil || body.Hints != nil {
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
	l.dialect = q.Query.Postgres
	for _, item := range body.Items {
		star, isStar := item.X.(*ast.Star)
		if c := l.column(item.X); c >= 0 && l.add(c, item.Alias) {
			continue
		} else if !isStar || star.Table != nil {
			return nil
		}
		l.columns, l.fields = slices.Grow(l.columns, len(l.table.Names)), slices.Grow(l.fields, len(l.table.Names))
		for c := range l.table.Names {
			if !l.add(c, "") {
				return nil
			}
		}
	}
	if l.planKeys(q.Query, body) {
		return l
	}
	l.key, l.indexed = nil, l.planRange(q.Query, body)
	if l.indexed == nil {
		return nil
	}
	return l
}

// planKeys reports whether the query lists the keys of its rows.
func (l *Lookup) planKeys(q *ast.Query, body *ast.Select) bool {
	l.key = make([][]ast.Expr, len(l.table.Key))
	if q.OrderBy != nil || !l.restrict(body.Where) {
		return false
	}
	keys := 1
	for _, values := range l.key {
		keys = min(keys*len(values), contract.MaxKeys+1)
	}
	return keys == 1 || keys > 1 && keys <= contract.MaxKeys && q.Limit == nil && !body.Distinct
}

func (s *Session) definitionOf(name ast.Name) *materialized.Table {
	path, _ := s.Catalog.Path(name) // without a table the planner takes the query, and reports the error
	key, now := strings.Join(path, "\x00"), time.Now()
	if d := s.definitions[key]; now.Before(d.expires) {
		return d.table
	}
	if e, _ := s.Catalog.Entry(path); e.IsQueued() { // likewise. Only a statement that runs can be cancelled while it waits
		return nil
	}
	e, _ := s.Catalog.Materialized(path) // likewise
	if e == nil || e.Materialized.External {
		return nil
	}
	e, err := e.Served()
	if err != nil {
		return nil // likewise
	}
	t, _ := s.tableOf(strings.Join(path, "."), e.Table, e.Materialized) // likewise
	s.definitions[key] = definition{t, now.Add(definitionLife)}
	return t
}

// add selects a column. It leaves repeated names to the planner, which renames them.
func (l *Lookup) add(c int, alias string) bool {
	name := cmp.Or(alias, l.table.Names[c])
	repeated := slices.ContainsFunc(l.fields, func(f types.Field) bool { return f.Name == name })
	t := l.session.resultType(l.table.Types[c], l.table.SourceTypes[l.table.Names[c]])
	l.columns, l.fields = append(l.columns, c), append(l.fields, types.Field{Name: name, Type: t})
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
	switch x := x.(type) {
	case *ast.In:
		return !x.Not && x.Query == nil && l.restrictColumn(x.X, x.List)
	case *ast.Binary:
		return x.Op == "=" && l.restrictColumn(x.L, []ast.Expr{x.R}) || x.Op == "AND" && l.restrict(x.L) && l.restrict(x.R)
	}
	return false
}

// restrictColumn reports whether x is a column of the key that has no values yet, and these are literals or parameters.
func (l *Lookup) restrictColumn(x ast.Expr, values []ast.Expr) bool {
	k := slices.Index(l.table.Key, l.column(x))
	if k < 0 || l.key[k] != nil {
		return false
	}
	for _, value := range values {
		l.key[k] = append(l.key[k], constantFor(l.table.Types[l.table.Key[k]], value))
	}
	return !slices.Contains(l.key[k], nil)
}

// constantFor returns the literal or the parameter that a column of type t is compared with; nil for another expression.
func constantFor(t types.Type, value ast.Expr) ast.Expr {
	if t.Mark() != "" { // its equal values may have different bytes
		return nil
	}
	if cast, ok := value.(*ast.Cast); ok && types.Same(cast.To, types.Of(t.Kind)) && !t.IsTimestamp() {
		value = cast.X // the cast changes no value that Run accepts
	}
	switch value.(type) {
	case *ast.Literal, *ast.Parameter:
		return value
	}
	return nil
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
	if l.indexed != nil {
		for _, c := range l.indexed.conditions {
			if p, ok := c.value.(*ast.Parameter); ok {
				parameterType(p, l.table.Types[c.column])
			}
		}
	}
	for k, values := range l.key {
		for _, x := range values {
			if p, ok := x.(*ast.Parameter); ok {
				parameterType(p, l.table.Types[l.table.Key[k]])
			}
		}
	}
	return l.fields
}

// argumentFunc returns the type and the value of a parameter.
type argumentFunc = func(*ast.Parameter) (types.Type, types.Value, error)

// Run writes the result to out. It returns false, and writes nothing, if the query needs Execute after all.
func (l *Lookup) Run(ctx context.Context, argument func(*ast.Parameter) (types.Type, types.Value, error), out results.Output) (
	ran bool, err error) {
	rows, ok, err := l.fetch(ctx, argument)
	if errors.Is(err, ErrTableChanged) {
		return false, nil
	} else if err != nil || !ok {
		return false, err
	}
	if err := out.Begin(l.fields, false); err != nil {
		return true, err
	}
	err = l.write(matview.NewStoredRows(l.table.Types, rows), out)
	return true, errors.Join(err, out.End(err))
}

// fetch returns the stored rows of the result. ok is false if the query needs the planner.
func (l *Lookup) fetch(ctx context.Context, argument argumentFunc) (rows []byte, ok bool, _ error) {
	if l.indexed != nil {
		return l.indexed.fetch(ctx, l, argument)
	}
	keys, err := l.keys(argument)
	if keys == nil {
		return nil, false, err
	}
	read, ok := l.table.ReadOf(keys)
	if !ok {
		return nil, false, nil
	}
	return l.table.CollectFew(ctx, read)
}

// keys returns each combination of the values of the key's columns; nil if one of them needs the planner.
func (l *Lookup) keys(argument argumentFunc) ([][]types.Value, error) {
	keys := [][]types.Value{nil}
	for k, values := range l.key {
		var longer [][]types.Value
		for _, x := range values {
			v, err := l.keyValue(x, l.table.Key[k], argument)
			if v == nil {
				return nil, err
			}
			for _, key := range keys {
				longer = append(longer, append(slices.Clip(key), v))
			}
		}
		keys = longer
	}
	return keys, nil
}

// keyValue returns a literal or a parameter as a value of column c; nil if that needs the planner.
func (l *Lookup) keyValue(x ast.Expr, c int, argument argumentFunc) (v types.Value, err error) {
	var t types.Type
	own := l.table.Types[c]
	switch x := x.(type) {
	case *ast.Parameter:
		t, v, err = argument(x)
	case *ast.Literal:
		if x.Kind == ast.String && (!l.dialect || !own.IsWhole()) {
			t, v = types.Of(types.Varchar), x.Text
			break
		}
		// The planner handles all other literals.
		if n, err := strconv.ParseInt(x.Text, 10, 64); err == nil && (x.Kind == ast.Number || x.Kind == ast.String) {
			t, v = types.Of(types.BigInt), n
		}
	}
	if err != nil || v == nil || !storedAlike(t, own) || t.IsWhole() && !holds(own, v.(int64)) {
		return nil, err
	}
	text, isText := v.(string)
	if isText && (!l.sourceType(c).Matches(text) || l.dialect && l.session.doubtsLabel(l.sourceType(c), text)) {
		return nil, nil
	}
	return v, nil
}

// sourceType returns nil unless column c has one that restricts the query.
func (l *Lookup) sourceType(c int) *contract.SourceType {
	t := l.table.SourceTypes[l.table.Names[c]]
	if !t.Restricts(l.dialect) {
		return nil
	}
	return t
}

// write writes the selected columns of rows.
func (l *Lookup) write(rows *matview.StoredRows, out results.Output) error {
	for rows.More() {
		all, err := rows.Next()
		if err != nil {
			return err
		}
		b := column.Batch{N: all.N, Columns: make([]column.Column, 0, len(l.columns))}
		for _, c := range l.columns {
			b.Columns = append(b.Columns, all.Columns[c])
		}
		if err := out.Rows(&b); err != nil {
			return err
		}
	}
	return nil
}

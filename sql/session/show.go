package session

import (
	"context"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/aggregate"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/results"
	"github.com/weirstream/weir/sql/types"
)

// rows shows a result of texts. The text \x00 stands for null.
func (s *Session) rows(columns []string, rows [][]string) error {
	fields := make([]types.Field, len(columns))
	b := column.Builder{}
	longest := 1
	for i, c := range columns {
		longest = max(longest, results.Width(c))
		fields[i] = types.Field{Name: c, Type: types.Of(types.Varchar)}
		if c == "null" || c == "used" || c == "is input" {
			fields[i].Type = types.Of(types.Boolean)
		}
		b.Types = append(b.Types, fields[i].Type)
	}
	for _, r := range rows {
		values := make([]types.Value, len(r))
		for i, v := range r {
			switch {
			case v == null:
			case fields[i].Type.Kind == types.Boolean:
				values[i] = v == "TRUE"
			default:
				values[i], longest = v, max(longest, results.Width(v))
			}
		}
		b.Row(operators.Insert, values...)
	}
	out, err := s.config.Output(s.wide(longest), true)
	if err != nil {
		return err
	}
	if err := out.Begin(fields, false); err != nil {
		return err
	}
	if len(rows) > 0 {
		batch := b.Take()
		if err := out.Rows(&batch); err != nil {
			return err
		}
	}
	return out.End(nil)
}

const null = "\x00"

// Texter is an Output that shows a text of several lines better than in a table.
type Texter interface{ Text(text string) error }

// text shows a text of several lines.
func (s *Session) text(text string) error {
	out, err := s.config.Output(s.wide(results.Width(text)), true)
	if err != nil {
		return err
	}
	if t, ok := out.(Texter); ok {
		return t.Text(text)
	}
	return s.rows([]string{"result"}, [][]string{{text}})
}

// checkShow refuses the lists that Weir does not have, and the clauses that a list does not take.
func (s *Session) checkShow(st *ast.Show) error {
	parts := 0
	switch st.What {
	case "PARTITIONS":
		if st.Name != nil {
			if e, err := s.Catalog.Find(*st.Name); err != nil || e.Table == nil || e.Table.PartitionedBy == nil {
				return err // without one, the list is empty
			}
		}
		return ast.Errorf(st, "SHOW PARTITIONS is not supported: SELECT DISTINCT the partition columns")
	case "CREATE FUNCTION":
		return ast.Errorf(st, "SHOW CREATE FUNCTION is not supported: write DESCRIBE FUNCTION")
	case "DATABASES":
		parts = 1
	case "TABLES", "VIEWS", "MATERIALIZED TABLES", "MODELS", "FUNCTIONS", "USER FUNCTIONS", "PROCEDURES":
		parts = 2
	case "COLUMNS", "CREATE TABLE", "CREATE VIEW", "CREATE CATALOG", "CREATE DATABASE", "CREATE MATERIALIZED TABLE", "CREATE MODEL", "INDEXES":
		parts = 3
	}
	if st.Name != nil && parts == 0 {
		s.warn(IgnoredText("clause", "this list does not belong to a catalog or a database", []string{"FROM or IN"}))
	}
	switch {
	case st.Name != nil && parts > 0 && len(st.Name.Parts) > parts:
		return ast.Errorf(st.Name, "this name has too many parts for SHOW %s", st.What)
	case st.HasPattern && listedAs[st.What] == "" && st.What != "COLUMNS":
		return ast.Errorf(st, "SHOW %s does not take LIKE or ILIKE", st.What)
	}
	return nil
}

func (s *Session) show(ctx context.Context, st *ast.Show) error {
	if err := s.checkShow(st); err != nil {
		return err
	}
	c, d := s.Catalog.Current()
	switch st.What {
	case "CURRENT CATALOG":
		return s.rows([]string{"current catalog name"}, [][]string{{c}})
	case "CURRENT DATABASE":
		return s.rows([]string{"current database name"}, [][]string{{d}})
	case "CREATE TABLE", "CREATE VIEW", "CREATE CATALOG", "CREATE DATABASE":
		return s.showCreate(st)
	case "CREATE MATERIALIZED TABLE":
		e, err := s.findDefined(*st.Name)
		if err != nil {
			return err
		}
		return s.text(e.Redacted())
	case "CREATE MODEL":
		return s.showCreateModel(*st.Name)
	case "COLUMNS":
		if st.Name == nil {
			return ast.Errorf(st, "SHOW COLUMNS needs a table: SHOW COLUMNS FROM t")
		}
		return s.columns(*st.Name, st)
	case "INDEXES":
		return s.showIndexes(ctx, st)
	case "JOBS":
		jobs, err := s.config.Engine.Jobs(ctx)
		if err != nil {
			return err
		}
		return s.rows([]string{"job id", "job name", "status", "start time"}, jobs)
	case "FULL MODULES":
		return s.rows([]string{"module name", "used"}, [][]string{{"core", "TRUE"}})
	}
	names, err := s.listed(st)
	if err != nil {
		return err
	}
	keep, err := like(st)
	if err != nil {
		return err
	}
	var rows [][]string
	for _, n := range names {
		if keep(n) {
			rows = append(rows, []string{n})
		}
	}
	if st.What == "MATERIALIZED TABLES" {
		return s.showMaterialized(ctx, st, rows)
	}
	return s.rows([]string{listedAs[st.What]}, rows)
}

// listedAs are the names of the columns of lists.
var listedAs = map[string]string{
	"TABLES": "table name", "VIEWS": "view name", "DATABASES": "database name", "CATALOGS": "catalog name", "FUNCTIONS": "function name",
	"USER FUNCTIONS": "function name", "MODULES": "module name", "JARS": "jars", "WARNINGS": "warning", "PROCEDURES": "procedure name",
	"PARTITIONS": "partition name", "MODELS": "model name", "MATERIALIZED TABLES": "materialized table name",
}

// listedPlace returns the catalog and the database of a list.
func (s *Session) listedPlace(st *ast.Show) (c, d string) {
	c, d = s.Catalog.Current()
	if st.Name != nil {
		parts := st.Name.Parts
		if st.What == "DATABASES" {
			c = parts[0]
		} else if d = parts[len(parts)-1]; len(parts) > 1 {
			c = parts[0]
		}
	}
	return c, d
}

func (s *Session) listed(st *ast.Show) ([]string, error) {
	c, d := s.listedPlace(st)
	switch st.What {
	case "TABLES":
		return s.Catalog.Names(c, d, "")
	case "VIEWS":
		return s.Catalog.Names(c, d, "VIEW")
	case "MATERIALIZED TABLES":
		return s.Catalog.Names(c, d, ast.MaterializedTable)
	case "MODELS":
		return s.Catalog.ModelNames(c, d)
	case "DATABASES":
		return s.Catalog.Databases(c)
	case "CATALOGS":
		return s.Catalog.Catalogs()
	case "MODULES":
		return []string{"core"}, nil
	case "WARNINGS":
		return s.warnings, nil
	case "JARS":
		return s.jars, nil
	case "USER FUNCTIONS":
		all := slices.Concat(expr.UserFunctions(), aggregate.UserNames(), slices.Collect(maps.Keys(s.Catalog.Functions())))
		slices.Sort(all)
		return slices.Compact(all), nil
	case "FUNCTIONS":
		all := slices.Concat(expr.Functions(), aggregate.Names(), slices.Collect(maps.Keys(s.Catalog.Functions())))
		slices.Sort(all)
		return slices.Compact(all), nil
	}
	return nil, nil
}

// like makes the test of LIKE and ILIKE.
func like(st *ast.Show) (func(string) bool, error) {
	if !st.HasPattern {
		return func(string) bool { return true }, nil
	}
	var b strings.Builder
	b.WriteString("(?s)^")
	if st.ILike {
		b.WriteString("(?i)")
	}
	escaped := false
	for _, r := range st.Like {
		switch {
		case escaped:
			b.WriteString(regexp.QuoteMeta(string(r)))
			escaped = false
		case r == '\\':
			escaped = true
		case r == '%':
			b.WriteString(".*")
		case r == '_':
			b.WriteString(".")
		default:
			b.WriteString(regexp.QuoteMeta(string(r)))
		}
	}
	re, err := regexp.Compile(b.String() + "$")
	if err != nil {
		return nil, ast.Errorf(st, "the pattern %q cannot be read: %s", st.Like, err)
	}
	return func(name string) bool { return re.MatchString(name) != st.NotLike }, nil
}

func (s *Session) showCreate(st *ast.Show) error {
	kind := strings.TrimPrefix(st.What, "CREATE ")
	if kind == "CATALOG" || kind == "DATABASE" {
		text, err := s.Catalog.Created(kind, *st.Name)
		if err != nil {
			return err
		}
		return s.text(secret.Hide("", text))
	}
	e, err := s.Catalog.Find(*st.Name)
	if err != nil {
		return err
	}
	if (kind == "VIEW") != (e.View != nil) {
		return ast.Errorf(st, "%s is not a %s; "+
			"write SHOW CREATE %s", st.Name.Last(), strings.ToLower(kind), map[bool]string{true: "VIEW", false: "TABLE"}[e.View != nil])
	}
	return s.text(e.Redacted())
}

// Words are the names that a statement may have here: tables, views, their columns, and functions.
func (s *Session) Words() []string {
	c, d := s.Catalog.Current()
	words, err := s.Catalog.Names(c, d, "")
	if err != nil {
		return nil // they only help who types
	}
	for _, t := range slices.Clone(words) {
		// The words only help with completion.
		if e, err := s.Catalog.Entry([]string{c, d, t}); err == nil && e != nil && e.Table != nil {
			for _, column := range e.Table.Columns {
				words = append(words, column.Name)
			}
		}
	}
	return append(words, expr.Functions()...)
}

// wide are the settings for results that describe something: their texts are not cut.
func (s *Session) wide(longest int) Settings {
	w := maps.Clone(s.Settings)
	if w == nil {
		w = Settings{}
	}
	w[KeyWidth], w[keyBlank] = strconv.Itoa(longest), "true"
	return w
}

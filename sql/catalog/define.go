package catalog

import (
	"slices"
	"strings"

	"github.com/weirstream/weir/internal/nearest"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/types"
)

// CreateTable defines a table. script is the text that t stands in. fields are the columns of the query of CREATE TABLE AS, nil
// for none. It returns false if an existing table stays in use: see redefine.go.
func (s *Session) CreateTable(t *ast.CreateTable, script string, fields []types.Field) (made bool, err error) {
	path, err := s.Path(t.Name)
	if err != nil {
		return false, err
	}
	def := *t
	texts := textsOf(script, t.Columns, t.Watermark)
	if t.Like != nil {
		if err := s.like(&def, texts); err != nil {
			return false, err
		}
	}
	if fields != nil {
		if err := takeColumns(&def, fields); err != nil {
			return false, err
		}
	}
	if err := checkTable(&def); err != nil {
		return false, err
	}
	def.IfNotExists, def.OrReplace, def.Like, def.As = false, false, nil, nil
	if c := s.editable(path[0]); c != nil && !t.Temporary {
		return s.createExternal(c, t, &def, path, texts)
	}
	if s.Check != nil {
		if err := s.Check(path, &def); err != nil {
			return false, err
		}
	}
	text := tableText(path, &def, texts)
	made, err = s.add(t.Name, path, text, t.Temporary, t.IfNotExists, t.OrReplace)
	if err == nil && !made && !t.IfNotExists && fields != nil {
		// The query runs again. If that fails, its table is dropped, which must not be the stored one.
		return true, s.defineForSession(path, text)
	}
	return made, err
}

// CreateView defines a view. columns are those of its query, which the view's own names must fit; nil where they are not known.
func (s *Session) CreateView(v *ast.CreateView, script string, columns []types.Field) (made bool, err error) {
	path, err := s.Path(v.Name)
	if err != nil {
		return false, err
	}
	if len(v.Columns) > 0 && columns != nil && len(v.Columns) != len(columns) {
		return false, ast.Errorf(v.Name, "the view names %d columns, and its query has %d", len(v.Columns), len(columns))
	}
	def := *v
	def.Text = s.qualified(v.Query, script)
	return s.add(v.Name, path, viewText(path, &def), v.Temporary, v.IfNotExists, v.OrReplace)
}

// Give defines a temporary table whose connector is there already.
func (s *Session) Give(t *ast.CreateTable, c plan.Connector) error {
	path, err := s.Path(t.Name)
	if err != nil {
		return err
	}
	key := keyOf(ofTable, path...)
	if s.temporary[key] != nil {
		return alreadyThere(t.Name, path, false)
	}
	s.temporary[key] = &Entry{Path: path, Text: tableText(path, t, nil), Table: t, given: c}
	return nil
}

// add puts an object where it belongs.
func (s *Session) add(n ast.Node, path []string, text string, temporary, mayBeThere, replace bool) (bool, error) {
	if err := s.checkPlace(n, path); err != nil {
		return false, err
	}
	replace = replace || s.Redefine
	key := keyOf(ofTable, path...)
	if temporary {
		if s.temporary[key] != nil && !replace {
			return false, alreadyThere(n, path, mayBeThere)
		}
		e, err := readEntry(path, text)
		if err != nil {
			return false, err
		}
		s.temporary[key] = e
		return true, nil
	}
	old, err := s.stored(key)
	if err != nil {
		return false, err
	}
	e, _ := s.permanent(key, old, path) // an entry that cannot be read may be replaced
	if e != nil && !mayBeThere {
		if err := refuseMaterialized(n, e, "write DROP MATERIALIZED TABLE first"); err != nil {
			return false, err
		}
	} else if e != nil && e.Materialized != nil {
		return false, nil
	}
	if old != "" && !replace {
		return s.createAgain(n, path, old, text, mayBeThere)
	}
	if err := s.checkReplacement(n, e, text); err != nil {
		return false, err
	}
	if err := s.put(key, old, text); err != nil {
		return false, err
	}
	if e := s.temporary[key]; e != nil && s.ownsDefinition(e) {
		delete(s.temporary, key)
	}
	return true, nil
}

func alreadyThere(n ast.Node, path []string, mayBeThere bool) error {
	if mayBeThere {
		return nil
	}
	return ast.Errorf(n, "%s already exists; write CREATE … IF NOT EXISTS, or DROP it first", strings.Join(path, "."))
}

// takeColumns gives the table of CREATE TABLE AS the columns of its query. Columns that it names itself only change their order, or
// are computed.
func takeColumns(t *ast.CreateTable, fields []types.Field) error {
	var own, columns []ast.ColumnDef
	order := map[string]int{}
	for i, c := range t.Columns {
		if c.As != nil || c.Metadata || c.Type.Kind != types.Null {
			own = append(own, c)
		} else {
			order[c.Name] = i
		}
	}
	for _, f := range fields {
		if i := slices.IndexFunc(own, func(c ast.ColumnDef) bool { return c.Name == f.Name }); i >= 0 {
			continue // its type is that of the definition
		}
		columns = append(columns, ast.ColumnDef{Name: f.Name, Type: f.Type})
	}
	if len(order) > 0 {
		if len(order) != len(columns) {
			return ast.Errorf(t, "the table names %d columns, and its query has %d", len(order), len(columns))
		}
		for _, c := range columns {
			if _, ok := order[c.Name]; !ok {
				return ast.Errorf(t, "the query has a column %s, which the table does not name", c.Name)
			}
		}
		slices.SortStableFunc(columns, func(a, b ast.ColumnDef) int { return order[a.Name] - order[b.Name] })
	}
	t.Columns = append(own, columns...)
	return nil
}

// checkTable looks for what can be wrong with a definition by itself, and completes its key.
func checkTable(t *ast.CreateTable) error {
	seen := map[string]bool{}
	for i, c := range t.Columns {
		if seen[c.Name] {
			return ast.Errorf(c, "there are two columns %s", c.Name)
		}
		seen[c.Name] = true
		if c.PrimaryKey != nil {
			if t.PrimaryKey != nil {
				return ast.Errorf(c, "a table has one primary key; for several columns write PRIMARY KEY (a, b) NOT ENFORCED")
			}
			t.PrimaryKey = c.PrimaryKey
			t.Columns = slices.Clone(t.Columns)
			t.Columns[i].PrimaryKey = nil
		}
		if c.As == nil && c.Type.Kind == types.Null {
			return ast.Errorf(c, "column %s has no type", c.Name)
		}
	}
	if err := checkKey(t); err != nil {
		return err
	}
	for _, p := range t.PartitionedBy {
		if !seen[p] {
			return ast.Errorf(t, "PARTITIONED BY names %s, which is not a column%s", p, maybe(p, t.Columns))
		}
	}
	if w := t.Watermark; w != nil && !seen[w.Column.Parts[0]] {
		return ast.Errorf(w, "the watermark is for %s, which is not a column%s", w.Column.Parts[0], maybe(w.Column.Parts[0], t.Columns))
	}
	return nil
}

func checkKey(t *ast.CreateTable) error {
	k := t.PrimaryKey
	if k == nil {
		return nil
	}
	if !k.NotEnforced {
		return ast.Errorf(k, "the table's data is not Weir's, so it cannot enforce a key: write PRIMARY KEY (%s) NOT ENFORCED", strings.Join(k.Columns, ", "))
	}
	t.Columns = slices.Clone(t.Columns)
	for i, name := range k.Columns {
		at := slices.IndexFunc(t.Columns, func(c ast.ColumnDef) bool { return c.Name == name })
		switch {
		case at < 0:
			return ast.Errorf(k, "the primary key names %s, which is not a column%s", name, maybe(name, t.Columns))
		case t.Columns[at].As != nil || t.Columns[at].Metadata && t.Columns[at].Virtual:
			return ast.Errorf(k, "%s cannot be in the primary key: it is computed, not stored", name)
		case slices.Contains(k.Columns[:i], name):
			return ast.Errorf(k, "the primary key names %s twice", name)
		}
		t.Columns[at].Type.NotNull = true
	}
	if k.Name == "" {
		named := *k
		named.Name = "PK_" + strings.Join(k.Columns, "_")
		t.PrimaryKey = &named
	}
	return nil
}

// maybe is "; did you mean x?" for the column nearest to name.
func maybe(name string, columns []ast.ColumnDef) string {
	names := make([]string, len(columns))
	for i, c := range columns {
		names[i] = c.Name
	}
	if near := nearest.Of(name, names, max(1, len(name)/3)); near != "" {
		return "; did you mean " + near + "?"
	}
	return ""
}

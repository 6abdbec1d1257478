package catalog

import (
	"maps"
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/ast"
)

// AlterTable changes a table. script is the text that a stands in.
func (s *Session) AlterTable(a *ast.AlterTable, script string) error {
	path, err := s.Path(a.Name)
	if err != nil {
		return err
	}
	e, err := s.Entry(path)
	if err != nil {
		return err
	}
	if e == nil {
		if a.IfExists {
			return nil
		}
		return s.missing(a.Name, path)
	}
	if err := refuseMaterialized(a.Name, e, "write ALTER MATERIALIZED TABLE"); err != nil {
		return err
	}
	if c := s.editableOf(e); c != nil {
		return s.alterExternal(c, a, path)
	}
	if a.RenameTo != nil {
		return s.rename(e, *a.RenameTo)
	}
	if e.Table == nil {
		return ast.Errorf(a.Name, "%s is a view; write ALTER VIEW", a.Name.Last())
	}
	def, texts := *e.Table, maps.Clone(e.texts)
	def.Columns = slices.Clone(def.Columns)
	if err := alterParts(&def, texts, a); err != nil {
		return err
	}
	if err := alterColumns(&def, texts, a, script); err != nil {
		return err
	}
	if err := checkTable(&def); err != nil {
		return err
	}
	if s.Check != nil {
		if err := s.Check(path, &def); err != nil {
			return err
		}
	}
	return s.replace(a.Name, e, path, tableText(path, &def, texts))
}

func alterParts(t *ast.CreateTable, texts map[string]string, a *ast.AlterTable) error {
	t.Options = merge(t.Options, a.Set)
	t.Options = slices.DeleteFunc(t.Options, func(o ast.Option) bool { return slices.Contains(a.Reset, o.Key) })
	if a.DropKey {
		if t.PrimaryKey == nil {
			return ast.Errorf(a, "%s has no primary key", a.Name.Last())
		}
		if a.DropKeyName != "" && a.DropKeyName != t.PrimaryKey.Name {
			return ast.Errorf(a, "%s has no constraint %s; its primary key is called %s", a.Name.Last(), a.DropKeyName, t.PrimaryKey.Name)
		}
		t.PrimaryKey = nil
	}
	if a.DropWatermark {
		if t.Watermark == nil {
			return ast.Errorf(a, "%s has no watermark", a.Name.Last())
		}
		t.Watermark = nil
		delete(texts, "")
	}
	if a.AddKey != nil {
		if t.PrimaryKey != nil && a.Modify == nil {
			return ast.Errorf(a.AddKey, "%s has a primary key already; write MODIFY", a.Name.Last())
		}
		t.PrimaryKey = a.AddKey
	}
	return nil
}

func alterColumns(t *ast.CreateTable, texts map[string]string, a *ast.AlterTable, script string) error {
	find := func(name string) int {
		return slices.IndexFunc(t.Columns, func(c ast.ColumnDef) bool { return c.Name == name })
	}
	maps.Copy(texts, textsOf(script, slices.Concat(a.Add, a.Modify), a.Watermark))
	if a.Watermark != nil {
		t.Watermark = a.Watermark
	}
	for _, c := range a.Add {
		if find(c.Name) >= 0 {
			return ast.Errorf(c, "%s has a column %s already; write MODIFY", a.Name.Last(), c.Name)
		}
		if err := place(t, c, find, len(t.Columns)); err != nil {
			return err
		}
	}
	for _, c := range a.Modify {
		at := find(c.Name)
		if at < 0 {
			return ast.Errorf(c, "%s has no column %s%s", a.Name.Last(), c.Name, maybe(c.Name, t.Columns))
		}
		t.Columns = slices.Delete(t.Columns, at, at+1)
		if err := place(t, c, find, at); err != nil {
			return err
		}
	}
	for _, name := range a.DropColumns {
		at := find(name)
		if at < 0 {
			return ast.Errorf(a, "%s has no column %s%s", a.Name.Last(), name, maybe(name, t.Columns))
		}
		if by := usedBy(name, t, texts); by != "" {
			return ast.Errorf(a, "%s is used by %s: drop that first", name, by)
		}
		t.Columns = slices.Delete(t.Columns, at, at+1)
	}
	if r := a.RenameColumn; r != nil {
		return renameColumn(t, texts, a, r[0], r[1])
	}
	return nil
}

// place puts a column where FIRST or AFTER say, else at.
func place(t *ast.CreateTable, c ast.ColumnDef, find func(string) int, at int) error {
	if c.First {
		at = 0
	} else if c.After != "" {
		if at = find(c.After) + 1; at == 0 {
			return ast.Errorf(c, "there is no column %s to place %s after", c.After, c.Name)
		}
	}
	c.First, c.After = false, ""
	t.Columns = slices.Insert(t.Columns, at, c)
	return nil
}

func renameColumn(t *ast.CreateTable, texts map[string]string, a *ast.AlterTable, from, to string) error {
	at := slices.IndexFunc(t.Columns, func(c ast.ColumnDef) bool { return c.Name == from })
	if at < 0 {
		return ast.Errorf(a, "%s has no column %s%s", a.Name.Last(), from, maybe(from, t.Columns))
	}
	if by := usedBy(from, t, texts); by != "" {
		return ast.Errorf(a, "%s is used by %s: drop that first", from, by)
	}
	t.Columns[at].Name = to
	if text, ok := texts[from]; ok {
		delete(texts, from)
		texts[to] = text
	}
	return nil
}

// usedBy says what of a table depends on a column; empty for nothing.
func usedBy(name string, t *ast.CreateTable, texts map[string]string) string {
	if t.PrimaryKey != nil && slices.Contains(t.PrimaryKey.Columns, name) {
		return "the primary key"
	}
	if t.Watermark != nil && t.Watermark.Column.Parts[0] == name {
		return "the watermark"
	}
	if slices.Contains(t.PartitionedBy, name) {
		return "PARTITIONED BY"
	}
	for _, of := range slices.Sorted(maps.Keys(texts)) {
		if of == name || !names(texts[of], name) {
			continue
		}
		if of == "" {
			return "the watermark"
		}
		return "the column " + of
	}
	return ""
}

// rename gives a table or a view another name.
func (s *Session) rename(e *Entry, to ast.Name) error {
	path, err := s.Path(to)
	if err != nil {
		return err
	}
	if len(to.Parts) == 1 {
		path = []string{e.Path[0], e.Path[1], to.Parts[0]}
	}
	there, err := s.Entry(path)
	if err != nil {
		return err
	}
	if there != nil {
		return alreadyThere(to, path, false)
	}
	if err := s.refuseEntryRemoval(to, e); err != nil {
		return err
	}
	text := ""
	if e.View != nil {
		text = viewText(path, e.View)
	} else {
		text = tableText(path, e.Table, e.texts)
	}
	defer s.renaming(e.Key())()
	if _, err := s.add(to, path, text, s.temporary[keyOf(ofTable, e.Path...)] == e, false, false); err != nil {
		return err
	}
	return s.remove(e)
}

// replace gives an object another definition.
func (s *Session) replace(n ast.Node, e *Entry, path []string, text string) error {
	key := keyOf(ofTable, path...)
	if s.temporary[key] != e {
		if err := s.checkReplacement(n, e, text); err != nil {
			return err
		}
		return s.store.Put(key, e.Text, text)
	}
	fresh, err := readEntry(path, text)
	if err != nil {
		return err
	}
	s.temporary[key] = fresh
	return nil
}

func (s *Session) remove(e *Entry) error {
	key := keyOf(ofTable, e.Path...)
	if s.temporary[key] != e || s.ownsDefinition(e) {
		delete(s.created, key)
	}
	if s.temporary[key] == e {
		delete(s.temporary, key)
		return nil
	}
	return s.store.Put(key, e.Text, "")
}

// AlterView changes a view. script is the text that a stands in.
func (s *Session) AlterView(a *ast.AlterView, script string) error {
	path, err := s.Path(a.Name)
	if err != nil {
		return err
	}
	e, err := s.Entry(path)
	switch {
	case err != nil:
		return err
	case e == nil:
		return s.missing(a.Name, path)
	case e.View == nil:
		return ast.Errorf(a.Name, "%s is a table; write ALTER TABLE", a.Name.Last())
	case a.RenameTo != nil:
		return s.rename(e, *a.RenameTo)
	}
	def := *e.View
	def.Text = s.qualified(a.As, script)
	return s.replace(a.Name, e, path, viewText(path, &def))
}

// Drop removes what d names.
func (s *Session) Drop(d *ast.Drop) error {
	switch d.Kind {
	case "TABLE", "VIEW":
		return s.dropTable(d)
	case "DATABASE":
		return s.dropDatabase(d)
	case "CATALOG":
		return s.dropCatalog(d)
	case "MODEL":
		return s.dropModel(d)
	}
	return s.dropFunction(d)
}

func (s *Session) dropTable(d *ast.Drop) error {
	path, err := s.Path(d.Name)
	if err != nil {
		return err
	}
	temporary := s.temporary[keyOf(ofTable, path...)]
	e, err := s.Entry(path)
	switch {
	case err != nil:
		return err
	case !d.Temporary && temporary != nil && s.ownsDefinition(e):
		if kindOf(e) == d.Kind {
			return s.dropOwnDefinition(e)
		}
	case d.Temporary && temporary == nil:
		e = nil
	case !d.Temporary && temporary != nil:
		return ast.Errorf(d.Name, "%s is temporary; write DROP TEMPORARY %s", d.Name.Last(), d.Kind)
	}
	if e == nil {
		if d.IfExists {
			return nil
		}
		return s.missing(d.Name, path)
	}
	if err := refuseMaterialized(d.Name, e, "write DROP MATERIALIZED TABLE"); err != nil {
		return err
	}
	if kind := kindOf(e); kind != d.Kind {
		if d.IfExists {
			return nil
		}
		return ast.Errorf(d.Name, "%s is a %s; write DROP %s", d.Name.Last(), strings.ToLower(kind), kind)
	}
	if err := s.refuseEntryRemoval(d.Name, e); err != nil {
		return err
	}
	return s.drop(d.Name, e)
}

func kindOf(e *Entry) string {
	if e.View != nil {
		return "VIEW"
	}
	return "TABLE"
}

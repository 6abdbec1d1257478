package catalog

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/parser"
)

// inMemory is the type of catalogs whose tables lie in the Store. Others keep theirs in a system of their own.
const inMemory = "generic_in_memory"

// CreateCatalog makes a catalog.
func (s *Session) CreateCatalog(c *ast.CreateCatalog) error {
	if OptionOf(c.Options, "type") == "" {
		return ast.Errorf(c, "the catalog has no type; write WITH ('type' = '%s')", inMemory)
	}
	external, err := s.open(c.Name, c.Options)
	if err != nil {
		return ast.Errorf(c, "%s", err)
	}
	exists, err := s.hasCatalog(c.Name)
	if err != nil {
		return err
	}
	text := optionsText("CREATE CATALOG "+Quote(c.Name), c.Comment, c.Options)
	if exists {
		return s.placeAgain(c, ofCatalog, []string{c.Name}, text, c.IfNotExists)
	}
	if err := external.checkReachable(c); err != nil {
		return err
	}
	if err := s.put(keyOf(ofCatalog, c.Name), "", text); err != nil || external.catalog != nil {
		return err
	}
	database := firstDatabase
	for _, o := range c.Options {
		if o.Key == "default-database" {
			database = o.Value
		}
	}
	return s.put(keyOf(ofDatabase, c.Name, database), "", optionsText("CREATE DATABASE "+quotePath([]string{c.Name, database}), "", nil))
}

// AlterCatalog changes the options or the comment of a catalog. Its tables stay.
func (s *Session) AlterCatalog(a *ast.AlterCatalog) error {
	old, err := s.Created("CATALOG", a.Name)
	switch {
	case err != nil:
		return err
	case a.Name.Parts[0] == DefaultCatalog:
		return ast.Errorf(a.Name, "the default catalog cannot be altered")
	}
	stored, err := parser.Stored(old)
	c, ok := stored.(*ast.CreateCatalog)
	if !ok {
		return errors.Join(ast.Errorf(a.Name, "the catalog's entry cannot be read"), err)
	}
	options := map[string]string{}
	for _, o := range append(c.Options, a.Set...) {
		if !slices.Contains(a.Reset, o.Key) {
			options[o.Key] = o.Value
		}
	}
	if options["type"] != OptionOf(c.Options, "type") {
		return ast.Errorf(a, "the type of a catalog cannot be changed: drop this one, and create another")
	}
	var sorted []ast.Option
	for _, key := range slices.Sorted(maps.Keys(options)) {
		sorted = append(sorted, ast.Option{Key: key, Value: options[key]})
	}
	external, err := s.open(c.Name, sorted)
	if err != nil {
		return ast.Errorf(a, "%s", err)
	}
	if err := cmp.Or(s.checkSameData(a, c.Options, sorted), external.checkReachable(a)); err != nil {
		return err
	}
	text := optionsText("CREATE CATALOG "+Quote(c.Name), *cmp.Or(a.Comment, &c.Comment), sorted)
	if err := s.store.Put(keyOf(ofCatalog, c.Name), old, text); err != nil || external.catalog != nil {
		return err
	}
	return s.CreateDatabase(&ast.CreateDatabase{Name: ast.Name{Parts: []string{c.Name, cmp.Or(options["default-database"], firstDatabase)}}, IfNotExists: true})
}

// CreateDatabase makes a database.
func (s *Session) CreateDatabase(d *ast.CreateDatabase) error {
	path, err := s.databasePath(d.Name)
	if err != nil {
		return err
	}
	exists, err := s.hasDatabase(d.Name, path)
	if err != nil {
		return err
	}
	if c := s.editable(path[0]); c != nil {
		return s.createExternalDatabase(c, d, path, exists)
	}
	text := optionsText("CREATE DATABASE "+quotePath(path), d.Comment, d.Options)
	if exists {
		return s.placeAgain(d, ofDatabase, path, text, d.IfNotExists)
	}
	return s.put(keyOf(ofDatabase, path...), "", text)
}

func optionsText(create, comment string, options []ast.Option) string {
	if comment != "" {
		create += "\nCOMMENT " + quoteText(comment)
	}
	if len(options) == 0 {
		return create
	}
	parts := make([]string, len(options))
	for i, o := range options {
		parts[i] = fmt.Sprintf("  %s = %s", quoteText(o.Key), quoteText(o.Value))
	}
	return create + "\nWITH (\n" + strings.Join(parts, ",\n") + "\n)"
}

func (s *Session) dropDatabase(d *ast.Drop) error {
	path, err := s.databasePath(d.Name)
	if err != nil {
		return err
	}
	exists, err := s.hasDatabase(d.Name, path)
	if err != nil {
		return err
	}
	if !exists {
		if d.IfExists {
			return nil
		}
		return s.checkPlace(d.Name, path)
	}
	if path[0] == DefaultCatalog && path[1] == DefaultDatabase {
		return ast.Errorf(d.Name, "the default database cannot be dropped")
	}
	external := s.editable(path[0])
	if err := s.checkWritable(path[0]); err != nil && external == nil {
		return err
	}
	tables, err := s.Names(path[0], path[1], "")
	if err != nil {
		return err
	}
	if len(tables) > 0 && !d.Cascade {
		return ast.Errorf(d.Name, "%s is not empty: it has %s; write DROP DATABASE %s CASCADE to drop that, too",
			d.Name.Last(), strings.Join(tables[:min(3, len(tables))], ", "), d.Name.Last())
	}
	if err := s.refuseOrphans(d.Name, path...); err != nil {
		return err
	}
	if err := s.refuseRemoval(d.Name, ofDatabase, path...); err != nil {
		return err
	}
	if err := s.mayDrop(ofDatabase, path...); err != nil {
		return err
	}
	if err := s.dropFunctionsOf(d, path); err != nil {
		return err
	}
	if err := s.dropModelsOf(d, path); err != nil {
		return err
	}
	for _, t := range tables {
		e, err := s.Entry([]string{path[0], path[1], t})
		if err != nil {
			return err
		}
		if err := s.drop(d.Name, e); err != nil {
			return err
		}
	}
	if external != nil {
		if err := s.edit(d.Name, path[0], true, func() error { return external.DropDatabase(path[1]) }); err != nil {
			return err
		}
	}
	if err := s.forget(keyOf(ofDatabase, path...)); err != nil {
		return err
	}
	if s.catalog == path[0] && s.database == path[1] {
		s.catalog, s.database = DefaultCatalog, DefaultDatabase
	}
	return nil
}

func (s *Session) forget(key string) error {
	old, err := s.stored(key)
	if err != nil || old == "" {
		return err
	}
	return s.store.Put(key, old, "")
}

func (s *Session) dropCatalog(d *ast.Drop) error {
	name := d.Name.Last()
	exists, err := s.hasCatalog(name)
	switch {
	case err != nil:
		return err
	case !exists:
		if d.IfExists {
			return nil
		}
		return s.checkCatalog(d.Name, name)
	case name == DefaultCatalog:
		return ast.Errorf(d.Name, "the default catalog cannot be dropped")
	case name == s.catalog:
		return ast.Errorf(d.Name, "%s is in use; write USE CATALOG %s first", name, DefaultCatalog)
	}
	if err := s.refuseOrphans(d.Name, name); err != nil {
		return err
	}
	if err := s.refuseRemoval(d.Name, ofCatalog, name); err != nil {
		return err
	}
	if err := s.mayDrop(ofCatalog, name); err != nil {
		return err
	}
	databases, err := s.named(ofDatabase, []string{name}) // an external catalog has none here, and keeps its own
	if err != nil {
		return err
	}
	for _, database := range databases {
		n := ast.Name{At: d.Name.At, Parts: []string{name, database}}
		if err := s.dropDatabase(&ast.Drop{At: d.At, Name: n, Cascade: true}); err != nil {
			return err
		}
	}
	return s.forget(keyOf(ofCatalog, name))
}

// Created is the text of CREATE CATALOG or CREATE DATABASE.
func (s *Session) Created(kind string, n ast.Name) (_ string, err error) {
	path := n.Parts
	key := keyOf(ofCatalog, path...)
	if kind == "DATABASE" {
		if path, err = s.databasePath(n); err != nil {
			return "", err
		}
		key = keyOf(ofDatabase, path...)
	}
	if text, err := s.stored(key); text != "" || err != nil {
		return text, err
	}
	if kind == "DATABASE" { // the default database, and those of an external catalog, have no entry
		databases, err := s.Databases(path[0])
		if err != nil {
			return "", err
		}
		if slices.Contains(databases, path[1]) {
			return "CREATE " + kind + " " + quotePath(path), nil
		}
	} else if path[0] == DefaultCatalog {
		return "CREATE " + kind + " " + quotePath(path), nil
	}
	return "", ast.Errorf(n, "there is no %s %s", strings.ToLower(kind), strings.Join(path, "."))
}

// CreateFunction remembers a function of the session.
func (s *Session) CreateFunction(f *ast.CreateFunction) error {
	key := strings.ToLower(f.Name.Last())
	if s.functions[key] != nil {
		return alreadyThere(f, []string{f.Name.Last()}, f.IfNotExists)
	}
	s.functions[key] = f
	return nil
}

// Functions are the functions that the session has created, by their names in lower case.
func (s *Session) Functions() map[string]*ast.CreateFunction { return s.functions }

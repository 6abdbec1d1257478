package catalog_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/parser"
	"github.com/weirstream/weir/sql/plan"
)

// remote is a fake external catalog with one database.
type remote struct{ down bool }

func (r remote) Databases() ([]string, error) {
	if r.down {
		return nil, errors.New("no answer")
	}
	return []string{"shop", "archive", "shop"}, nil
}

func (remote) Tables(database string) ([]string, error) {
	return map[string][]string{"shop": {"orders", "broken"}}[database], nil
}

func (remote) Table(database, name string) (string, error) {
	return map[string]string{"shop.orders": "(id INT) WITH ('connector' = 'x', 'k' = 'v')", "shop.broken": "(id"}[database+"."+name], nil
}

func init() {
	connector.RegisterCatalog(connector.CatalogSpec{
		Type: "remote", Options: []connector.Option{{Key: "down", Type: connector.Bool}},
		New: func(_ string, o *connector.Options) (connector.Catalog, error) { return remote{o.Bool("down")}, nil },
	})
}

func newSession(store catalog.Store) *catalog.Session {
	return catalog.NewSession(store, func([]string, *ast.CreateTable) (plan.Connector, error) { return nil, nil })
}

// run applies DDL statements, up to the first error.
func run(s *catalog.Session, script string) error {
	parsed, err := parser.Parse(script)
	for _, p := range parsed {
		if err != nil {
			break
		}
		switch st := p.Statement.(type) {
		case *ast.CreateTable:
			_, err = s.CreateTable(st, script, nil)
		case *ast.CreateCatalog:
			err = s.CreateCatalog(st)
		case *ast.CreateDatabase:
			err = s.CreateDatabase(st)
		case *ast.AlterTable:
			err = s.AlterTable(st, script)
		case *ast.Drop:
			err = s.Drop(st)
		case *ast.Use:
			err = s.Use(st)
		default:
			err = fmt.Errorf("%T is not DDL", st)
		}
	}
	return err
}

func must(t *testing.T, s *catalog.Session, script string) {
	t.Helper()
	if err := run(s, script); err != nil {
		t.Fatalf("%s: %v", script, err)
	}
}

// describe returns the columns and options of a table, or the error.
func describe(s *catalog.Session, name string, hints ...ast.Hint) string {
	r, err := s.Relation(ast.Name{Parts: strings.Split(name, ".")}, hints)
	if err != nil {
		return err.Error()
	}
	var parts []string
	for _, c := range r.Table.Columns {
		parts = append(parts, c.Name)
	}
	for _, o := range r.Table.Options {
		parts = append(parts, o.Key+"="+o.Value)
	}
	return strings.Join(parts, " ")
}

func expect(t *testing.T, got, want string) {
	t.Helper()
	if !strings.Contains(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestSessionsSharePermanentTablesOnly(t *testing.T) {
	store := catalog.NewMemory()
	a, b := newSession(store), newSession(store)
	must(t, a, "CREATE TABLE t (kept INT) WITH ('k' = 'v'); CREATE TEMPORARY TABLE t (own INT) WITH ('k' = 'v')")
	expect(t, describe(a, "t"), "own k=v")
	expect(t, describe(b, "t"), "kept k=v")
	must(t, b, "ALTER TABLE t SET ('k' = 'w'); ALTER TABLE t ADD more INT")
	must(t, a, "DROP TEMPORARY TABLE t")
	expect(t, describe(a, "t"), "kept more k=w")
	must(t, a, "DROP TABLE t")
	expect(t, describe(b, "t"), "there is no table t")
}

func TestHintsDoNotChangeTheTable(t *testing.T) {
	s := newSession(catalog.NewMemory())
	must(t, s, "CREATE TABLE t (a INT) WITH ('k' = 'v')")
	expect(t, describe(s, "t", ast.Hint{Name: "OPTIONS", Options: []ast.Option{{Key: "k", Value: "w"}, {Key: "l", Value: "x"}}}), "a k=w l=x")
	if got := describe(s, "t"); got != "a k=v" {
		t.Error(got)
	}
}

func TestNames(t *testing.T) {
	s := newSession(catalog.NewMemory())
	must(t, s, "CREATE DATABASE d; CREATE TABLE d.orders (a INT) WITH ('k' = 'v')")
	for name, want := range map[string]string{
		"d.orders": "a k=v", "default_catalog.d.orders": "a k=v", "orders": "there is no table orders", "d.order": "did you mean orders?",
		"e.orders": "there is no database default_catalog.e", "c.d.orders": "there is no catalog c", "a.b.c.d": "at most three parts",
	} {
		expect(t, describe(s, name), want)
	}
	if run(s, "DROP DATABASE d") == nil {
		t.Error("a database with a table was dropped without CASCADE")
	}
	must(t, s, "DROP DATABASE d CASCADE; CREATE DATABASE d")
	expect(t, describe(s, "d.orders"), "there is no table")
}

const mount = "CREATE CATALOG r WITH ('type' = 'remote', 'default-database' = 'shop'); USE CATALOG r;"

func TestExternalCatalog(t *testing.T) {
	s := newSession(catalog.NewMemory())
	must(t, s, mount+"CREATE TEMPORARY TABLE mine WITH ('k' = 'w') LIKE orders")
	databases, _ := s.Databases("r")
	tables, _ := s.Names("r", "shop", "")
	if !slices.Equal(databases, []string{"archive", "shop"}) || !slices.Equal(tables, []string{"broken", "mine", "orders"}) {
		t.Error(databases, tables)
	}
	expect(t, describe(s, "orders"), "id connector=x k=v")
	expect(t, describe(s, "mine"), "id connector=x k=w")
	expect(t, describe(s, "broken"), "catalog r, table shop.broken")
	for _, ddl := range []string{
		"CREATE TABLE t (a INT) WITH ('k' = 'v')", "DROP TABLE orders", "ALTER TABLE orders SET ('k' = 'w')", "CREATE DATABASE d",
	} {
		expect(t, fmt.Sprint(run(s, ddl)), "read-only")
	}
	expect(t, fmt.Sprint(run(s, "CREATE CATALOG x WITH ('type' = 'remote', 'dawn' = 'true')")), "did you mean 'down'?")
	expect(t, fmt.Sprint(run(s, "CREATE CATALOG y WITH ('type' = 'remote', 'down' = 'true'); USE CATALOG y")), "catalog y: no answer")
}

// A job carries the definitions of external tables, so that nodes need no access to the catalog.
func TestReplayDetachesFromAnExternalCatalog(t *testing.T) {
	s := newSession(catalog.NewMemory())
	must(t, s, mount)
	parsed, _ := parser.Parse("SELECT * FROM orders")
	statements, err := s.Replay(parsed[0].Statement)
	script := strings.Join(statements, ";")
	if err != nil || strings.Contains(script, "remote") {
		t.Fatal(script, err)
	}
	node := newSession(catalog.NewMemory())
	must(t, node, script)
	expect(t, describe(node, "orders"), "id connector=x k=v")
}

func TestDraftChangesNothingUntilCommit(t *testing.T) {
	store := catalog.NewMemory()
	draft, err := catalog.NewDraft(store)
	if err != nil {
		t.Fatal(err)
	}
	must(t, newSession(draft), "CREATE TABLE t (a INT) WITH ('k' = 'v')")
	expect(t, describe(newSession(store), "t"), "there is no table t")
	if err := draft.Commit(); err != nil {
		t.Fatal(err)
	}
	expect(t, describe(newSession(store), "t"), "a k=v")
}

// topics is a fake catalog that takes DDL. Any change to it panics.
type topics struct{ connector.EditableCatalog }

func (topics) Databases() ([]string, error)                { return remote{}.Databases() }
func (topics) Table(database, name string) (string, error) { return remote{}.Table(database, name) }

func init() {
	open := func(string, *connector.Options) (connector.Catalog, error) { return topics{}, nil }
	connector.RegisterCatalog(connector.CatalogSpec{Type: "topics", New: open})
}

// countingStore counts the entries that are loaded.
type countingStore struct {
	catalog.Store
	entries int
}

func (c *countingStore) Load(under string) (map[string]string, error) {
	found, err := c.Store.Load(under)
	c.entries += len(found)
	return found, err
}

func TestAStatementLoadsOnlyWhatItNames(t *testing.T) {
	store := &countingStore{Store: catalog.NewMemory()}
	s := newSession(store)
	var first int
	for i := range 30 {
		store.entries = 0
		must(t, s, fmt.Sprintf(`CREATE CATALOG c%[1]d WITH ('type' = 'generic_in_memory'); CREATE DATABASE d%[1]d;
			CREATE TABLE t%[1]d (n INT); CREATE TABLE d%[1]d.t (n INT); ALTER TABLE t%[1]d RENAME TO u%[1]d;
			CREATE TABLE gone (n INT); DROP TABLE gone; CREATE DATABASE gone; DROP DATABASE gone`, i))
		if i == 0 {
			first = store.entries
		} else if store.entries != first {
			t.Fatalf("round %d has loaded %d entries, and the first one %d", i, store.entries, first)
		}
	}
}

type deniedStore struct{ catalog.Store }

func (deniedStore) Put(_, _, _ string) error { return errors.New("denied") }

func TestExternalDDLNeedsTheRightToAlter(t *testing.T) {
	store := catalog.NewMemory()
	if err := run(newSession(store), "CREATE CATALOG k WITH ('type' = 'topics')"); err != nil {
		t.Fatal(err)
	}
	for _, ddl := range []string{"DROP TABLE k.shop.orders", "ALTER TABLE k.shop.orders SET ('a' = 'b')", "CREATE TABLE k.shop.t (a INT)"} {
		if err := run(newSession(deniedStore{store}), ddl); !strings.Contains(fmt.Sprint(err), "denied") {
			t.Errorf("%s: %v", ddl, err)
		}
	}
}

// Release 0.4 stored these definitions, and ignored a clause of each.
func TestDefinitionsWithRefusedClausesOpen(t *testing.T) {
	for _, text := range []string{
		"CREATE VIEW v AS SELECT 1 LIMIT 1 LIMIT 2",
		"CREATE VIEW v AS SELECT * FROM a RIGHT SEMI JOIN b ON TRUE NATURAL JOIN c USING (x)",
		"CREATE VIEW v AS WITH RECURSIVE r AS (TABLE r) SELECT JSON_ARRAY(x FORMAT JSON RETURNING BYTES) FROM r",
		"CREATE VIEW v AS SELECT JSON_EXISTS(x, '$' RETURNING INT TRUE ON EMPTY), COUNT(*) OVER (ROWS UNBOUNDED FOLLOWING) FROM r",
		"CREATE TABLE v (a STRING, b AS SUBSTRING(a FOR 2)) WITH ('connector' = 'x')",
	} {
		for _, drop := range []string{"DROP " + strings.Fields(text)[1] + " d.v", "DROP DATABASE d CASCADE"} {
			store := catalog.NewMemory()
			s, name := newSession(store), ast.Name{Parts: []string{"d", "v"}}
			must(t, s, "CREATE DATABASE d")
			if err := store.Put("table\x00default_catalog\x00d\x00v", "", text); err != nil {
				t.Fatal(err)
			}
			if names, err := s.Names(catalog.DefaultCatalog, "d", strings.Fields(text)[1]); err != nil || len(names) != 1 {
				t.Errorf("%s: got %v, %v", text, names, err)
			}
			if e, err := s.Find(name); err != nil || e.Redacted() != text && !strings.Contains(e.Redacted(), "SUBSTRING(a FOR 2)") {
				t.Errorf("%s is not shown: %v", text, err)
			}
			if _, err := s.Relation(name, nil); err == nil || !strings.Contains(err.Error(), "default_catalog.d.v has a clause") {
				t.Errorf("%s: got %v", text, err)
			}
			must(t, s, drop)
		}
	}
}

func TestDropFunctionPrefersTheStoredOneForAQualifiedName(t *testing.T) {
	s, path := newSession(catalog.NewMemory()), []string{catalog.DefaultCatalog, catalog.DefaultDatabase, "f"}
	f := &ast.CreateFunction{Name: ast.Name{Parts: path[2:]}, Class: "() RETURNS int RETURN 1"}
	if err := errors.Join(s.CreateSQLFunction(f, path), s.CreateFunction(f), run(s, "DROP FUNCTION default_database.f")); err != nil {
		t.Fatal(err)
	}
	if err := run(s, "DROP TEMPORARY FUNCTION f"); err != nil {
		t.Errorf("the temporary function is gone: %v", err)
	}
	if run(s, "DROP FUNCTION f") == nil {
		t.Error("the stored function has remained")
	}
}

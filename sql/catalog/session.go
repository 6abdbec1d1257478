package catalog

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/weirstream/weir/internal/nearest"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/plan"
)

// The catalog and the database that are always there.
const (
	DefaultCatalog  = "default_catalog"
	DefaultDatabase = "default_database"
)

// firstDatabase is the one that a new catalog has, unless its option default-database names another.
const firstDatabase = "default"

// Connect makes the connector of a table. It is package table's.
type Connect func(path []string, def *ast.CreateTable) (plan.Connector, error)

// Session is what one client sees: the permanent objects of a Store, temporary ones, and where short names belong.
type Session struct {
	// Check looks at the columns and the watermark of a new definition; nil for nobody. It is the planner's part.
	Check func(path []string, def *ast.CreateTable) error
	// Redefine has CREATE take the place of a table or view that is there.
	Redefine bool
	// Repeated says that the same statements run in several processes, as those of a program do. In an external catalog they may then
	// create what exists, and may not drop anything.
	Repeated bool
	// Tolerate reports whether a table or a view may be used although it has a refused clause. It may be nil.
	Tolerate func(refusal error) bool
	// Warn is told when a definition differs from the stored one; nil for nobody.
	Warn func(text string)
	// Resolve returns the value of a reference to a secret in the options of a catalog. If it is nil, any secret may be used.
	Resolve func(reference string) (string, error)
	// OpenOther opens a catalog whose type is not registered, or returns nil. It may be nil.
	OpenOther func(name string, options []ast.Option) (connector.Catalog, error)
	// Provide makes what the definition of a model stands for. If it is nil, no model can be called.
	Provide func(path []string, def *ast.CreateModel) (*plan.Model, error)
	// CheckModel refuses a new or changed model that could not be called. It may be nil.
	CheckModel func(path []string, def *ast.CreateModel) error

	// Querying reports whether a query is being planned, which sees tables as Entry.Served has them. It may be nil.
	Querying func() bool
	// Await returns when a queued table has left the queue, or with the reason why it has not. Running reports whether the statement that is
	// being planned will run, and so must wait for its tables. Both may be nil.
	Await   func(queued *Entry) error
	Running func() bool

	store     Store
	connect   Connect
	temporary map[string]*Entry
	parsed    map[string]*Entry // of permanent ones, by key; an entry counts only while its text is the Store's
	functions map[string]*ast.CreateFunction
	models    map[string]string  // the definitions that only this session has, by key
	mounts    map[string]mounted // by catalog
	attached  map[string]*Entry  // see mountedEntry
	created   map[string]bool    // the keys of the objects, not TEMPORARY, that this session has created

	catalog, database string
	searched          []string // the databases that Complete searches after the current one
}

// NewSession makes a session in the default database.
func NewSession(store Store, connect Connect) *Session {
	s := &Session{
		mounts: map[string]mounted{}, connect: connect, temporary: map[string]*Entry{}, parsed: map[string]*Entry{}, functions: map[string]*ast.CreateFunction{},
		catalog: DefaultCatalog, database: DefaultDatabase, created: map[string]bool{}, models: map[string]string{},
		attached: map[string]*Entry{},
	}
	s.store = guardedStore{store, s}
	return s
}

// Freeze makes the session read one copy of its Store, until thaw is called. Nothing may be changed meanwhile.
func (s *Session) Freeze() (thaw func(), err error) {
	store := s.store
	all, err := store.Load("")
	if err != nil {
		return nil, err
	}
	await := s.Await
	s.store, s.Await = memoryOf(all), nil // the copy would not show the outcome
	return func() { s.store, s.Await = store, await }, nil
}

// Current is the catalog and the database of short names.
func (s *Session) Current() (catalog, database string) { return s.catalog, s.database }

// The keys of a Store: what kind of object, and the parts of its name.
const (
	ofCatalog  = "catalog"
	ofDatabase = "database"
	ofTable    = "table" // also of views, which share their names
)

func keyOf(kind string, path ...string) string { return kind + "\x00" + strings.Join(path, "\x00") }

// stored returns the text of one key of the Store; "" for none.
func (s *Session) stored(key string) (string, error) {
	found, err := s.store.Load(key)
	if why := found[RefusedPrefix+key]; why != "" {
		return "", fmt.Errorf("%w: %s", ErrRefused, why)
	}
	return found[key], err
}

// Path completes a name to catalog, database and table.
func (s *Session) Path(n ast.Name) ([]string, error) {
	switch p := n.Parts; len(p) {
	case 1:
		return []string{s.catalog, s.database, p[0]}, nil
	case 2:
		return s.withoutAlias([]string{s.catalog, p[0], p[1]})
	case 3:
		return s.withoutAlias(slices.Clone(p))
	}
	return nil, ast.Errorf(n, "a table's name has at most three parts: catalog.database.table")
}

// Entry finds a table or view; nil for none. Temporary ones hide permanent ones.
func (s *Session) Entry(path []string) (*Entry, error) {
	key := keyOf(ofTable, path...)
	if e := s.temporary[key]; e != nil {
		return e, nil
	}
	if m, err := s.external(path[0]); err != nil {
		return nil, err
	} else if m.catalog != nil {
		return s.mountedEntry(m, path)
	}
	text, err := s.stored(key)
	if err != nil {
		return nil, err
	}
	return s.permanent(key, text, path)
}

// Find is Entry for a name in a statement. It is an error if there is none.
func (s *Session) Find(n ast.Name) (*Entry, error) {
	path, err := s.Path(n)
	if err != nil {
		return nil, err
	}
	e, err := s.Entry(path)
	if err == nil && e == nil {
		err = s.missing(n, path)
	}
	return e, err
}

func (s *Session) permanent(key, text string, path []string) (*Entry, error) {
	if text == "" {
		return nil, nil
	}
	if e := s.parsed[key]; e != nil && e.Text == text {
		return e, nil
	}
	e, err := readEntry(path, text)
	if err != nil {
		return nil, fmt.Errorf("the catalog's entry of %s cannot be read, so CREATE OR REPLACE it: %w", strings.Join(path, "."), err)
	}
	s.parsed[key] = e
	return e, nil
}

// Relation implements plan.Catalog.
func (s *Session) Relation(name ast.Name, hints []ast.Hint) (*plan.Relation, error) {
	path, err := s.Path(name)
	if err != nil {
		return nil, err
	}
	e, err := s.Entry(path)
	if e.IsQueued() && s.Await != nil && (e.Materialized.Failure != "" || s.Running != nil && s.Running()) {
		e, err = s.started(e)
	}
	if err != nil {
		return nil, err
	}
	if e == nil {
		return nil, s.missing(name, path)
	}
	if s.Querying != nil && s.Querying() {
		if e, err = e.Served(); err != nil {
			return nil, err
		}
	}
	// Reading the stored rows of a materialized table does not run its query.
	if err := e.usable(name); err != nil && e.Materialized == nil && (s.Tolerate == nil || !s.Tolerate(e.refused)) {
		return nil, err
	}
	if e.View != nil {
		if slices.ContainsFunc(hints, func(h ast.Hint) bool { return h.Name == "OPTIONS" }) {
			return nil, ast.Errorf(name, "%s is a view, and the hint OPTIONS applies only to tables: write it in the view's query", name.Last())
		}
		return &plan.Relation{Path: path, View: e.View.Query, Columns: e.View.Columns}, nil
	}
	def := *e.Table
	for _, h := range hints {
		if h.Name == "OPTIONS" {
			if err := refuseMaterialized(name, e, "the hint OPTIONS does not apply to it"); err != nil {
				return nil, err
			}
			def.Options = merge(def.Options, h.Options)
		}
	}
	var key []int
	if e.Materialized != nil {
		key = e.Materialized.Key
	}
	if e.given != nil {
		return &plan.Relation{Path: path, Table: &def, Connector: e.given, Key: key}, nil
	}
	connector, err := s.connect(path, &def)
	if err != nil {
		return nil, ast.Errorf(name, "table %s: %s", name.Last(), err)
	}
	return &plan.Relation{Path: path, Table: &def, Connector: connector, Key: key}, nil
}

// missing says that there is no such table, and which one may be meant.
func (s *Session) missing(name ast.Name, path []string) error {
	if err := s.checkPlace(name, path); err != nil {
		return err
	}
	names, err := s.Names(path[0], path[1], "")
	if err != nil {
		return err
	}
	hint, near := "", nearest.Of(path[2], names, max(1, len(path[2])/3))
	if near == "" && len(name.Parts) < len(path) {
		attached, _ := s.attachedName(name) // a database that cannot be asked only costs the hint
		near = strings.ReplaceAll(attached, "`", "")
	}
	if near != "" {
		hint = "; did you mean " + near + "?"
	} else if len(names) == 0 {
		hint = "; there are no tables in " + path[0] + "." + path[1]
	}
	return ast.Errorf(name, "there is no table %s%s", strings.Join(name.Parts, "."), hint)
}

// checkPlace says whether the database of path is there.
func (s *Session) checkPlace(n ast.Node, path []string) error {
	if exists, err := s.hasDatabase(n, path); exists || err != nil {
		return err
	}
	databases, err := s.Databases(path[0])
	if err != nil {
		return err
	}
	return ast.Errorf(n, "there is no database %s.%s; there are %s", path[0], path[1], strings.Join(databases, ", "))
}

// hasDatabase reports whether the database of path exists. It is an error if its catalog does not.
func (s *Session) hasDatabase(n ast.Node, path []string) (bool, error) {
	if path[0] == DefaultCatalog && path[1] == DefaultDatabase {
		return true, nil
	}
	if err := s.checkCatalog(n, path[0]); err != nil {
		return false, err
	}
	if m, err := s.external(path[0]); err != nil {
		return false, err
	} else if m.catalog != nil {
		databases, err := s.Databases(path[0])
		return slices.Contains(databases, path[1]), err
	}
	text, err := s.stored(keyOf(ofDatabase, path[0], path[1]))
	return text != "", err
}

func (s *Session) hasCatalog(name string) (bool, error) {
	if name == DefaultCatalog {
		return true, nil
	}
	text, err := s.stored(keyOf(ofCatalog, name))
	return text != "", err
}

// checkCatalog returns an error unless a catalog exists.
func (s *Session) checkCatalog(n ast.Node, name string) error {
	if exists, err := s.hasCatalog(name); exists || err != nil {
		return err
	}
	catalogs, err := s.Catalogs()
	if err != nil {
		return err
	}
	return ast.Errorf(n, "there is no catalog %s; there are %s", name, strings.Join(catalogs, ", "))
}

// Catalogs are the names of all catalogs, sorted.
func (s *Session) Catalogs() ([]string, error) {
	return s.named(ofCatalog, nil, DefaultCatalog)
}

// Databases are the names of a catalog's databases, sorted.
func (s *Session) Databases(catalog string) ([]string, error) {
	if m, err := s.external(catalog); err != nil {
		return nil, err
	} else if m.catalog != nil {
		names, err := m.catalog.Databases()
		return sortedNames(catalog, names, err)
	}
	var always []string
	if catalog == DefaultCatalog {
		always = []string{DefaultDatabase}
	}
	return s.named(ofDatabase, []string{catalog}, always...)
}

// Names are the tables and views of a database, sorted. kind is "TABLE", "VIEW", ast.MaterializedTable, or "".
func (s *Session) Names(catalog, database, kind string) ([]string, error) {
	all, err := s.store.Load(keyOf(ofTable, catalog, database))
	if err != nil {
		return nil, err
	}
	prefix := keyOf(ofTable, catalog, database) + "\x00"
	found := map[string]bool{}
	add := func(key string, e *Entry) {
		if kind == "" || kind == kindOf(e) || kind == ast.MaterializedTable && e.Materialized != nil {
			found[strings.TrimPrefix(key, prefix)] = true
		}
	}
	for key := range all {
		if name, ok := strings.CutPrefix(key, prefix); ok && kind == "" { // parsing all definitions would take long
			found[name] = true
		} else if ok && s.temporary[key] == nil {
			e, err := s.permanent(key, all[key], []string{catalog, database, name})
			if err != nil { // using it reports the error
				e = &Entry{}
				if strings.HasPrefix(all[key], "CREATE VIEW") {
					e.View = &ast.CreateView{}
				}
			}
			add(key, e)
		}
	}
	if m, err := s.external(catalog); err != nil {
		return nil, err
	} else if m.catalog != nil {
		names, err := m.catalog.Tables(database)
		if names, err = sortedNames(catalog, names, err); err != nil {
			return nil, err
		}
		for _, name := range names {
			if s.temporary[prefix+name] == nil {
				add(prefix+name, &Entry{})
			}
		}
	}
	for key, e := range s.temporary {
		if strings.HasPrefix(key, prefix) {
			add(key, e)
		}
	}
	return slices.Sorted(maps.Keys(found)), nil
}

// named are the last parts of the keys of a kind below path.
func (s *Session) named(kind string, path []string, always ...string) ([]string, error) {
	under := kind
	if len(path) > 0 {
		under = keyOf(kind, path...)
	}
	all, err := s.store.Load(under)
	if err != nil {
		return nil, err
	}
	names := slices.Clone(always)
	for key := range all {
		if name, ok := strings.CutPrefix(key, under+"\x00"); ok {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names), nil
}

// Use makes a catalog or a database the one of short names.
func (s *Session) Use(u *ast.Use) error {
	if u.Catalog {
		name := u.Name.Last()
		if err := s.checkCatalog(u.Name, name); err != nil {
			return err
		}
		databases, err := s.Databases(name)
		if err != nil {
			return err
		}
		s.catalog, s.database, s.searched = name, DefaultDatabase, nil
		if name != DefaultCatalog {
			s.database = cmp.Or(s.mounts[name].first, firstDatabase)
		}
		if !slices.Contains(databases, s.database) && len(databases) > 0 {
			s.database = databases[0]
		}
		return nil
	}
	path, err := s.databasePath(u.Name)
	if err != nil {
		return err
	}
	if err := s.checkPlace(u.Name, path); err != nil {
		return err
	}
	s.catalog, s.database, s.searched = path[0], path[1], nil
	return nil
}

func (s *Session) databasePath(n ast.Name) ([]string, error) {
	switch len(n.Parts) {
	case 1:
		return []string{s.catalog, n.Parts[0]}, nil
	case 2:
		return slices.Clone(n.Parts), nil
	}
	return nil, ast.Errorf(n, "a database's name has at most two parts: catalog.database")
}

// merge puts options over others of the same keys.
func merge(base, over []ast.Option) []ast.Option {
	out := slices.Clone(base)
	for _, o := range over {
		if i := slices.IndexFunc(out, func(b ast.Option) bool { return b.Key == o.Key }); i >= 0 {
			out[i] = o
		} else {
			out = append(out, o)
		}
	}
	return out
}

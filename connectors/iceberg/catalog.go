package iceberg

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/iceberg/internal/metastore"
	"github.com/weirstream/weir/connectors/kit"
	"github.com/weirstream/weir/filesystem"
	"github.com/weirstream/weir/sql/types"
)

// DefaultRetryTimeout is the default of Catalog.RetryTimeout.
const DefaultRetryTimeout = time.Minute

// CatalogType is a kind of metastore.
type CatalogType string

// The values of Catalog.Type.
const (
	Hive CatalogType = "hive" // Hive Metastore
	JDBC CatalogType = "jdbc" // tables in PostgreSQL or MySQL
	Glue CatalogType = "glue" // AWS Glue
)

// Catalog says where tables are registered. Without a Type, it is a REST catalog if it has a URI. Otherwise it is a
// Hadoop catalog: a directory that has a folder for each database and table.
type Catalog struct {
	Type CatalogType
	// URI is such as "https://catalog:8181", "thrift://metastore:9083" or "jdbc:postgresql://host/database".
	URI string
	// Name is required for JDBC, where several catalogs share a database.
	Name string
	// Warehouse is the path or URL of a Hadoop catalog, or where a metastore's new tables go. For a REST catalog it is
	// optional, and selects one of the server's warehouses.
	Warehouse string
	// Namespace is the namespace that has the databases. It is empty for the top level.
	Namespace []string
	// Properties are those of Iceberg's clients. For REST: token, credential, scope, oauth2-server-uri, prefix and header.*, and
	// Weir's own rest.purge-on-drop. For S3: s3.endpoint, s3.access-key-id, s3.secret-access-key, s3.session-token, s3.path-style-access
	// and client.region. Without an endpoint or a key, the node's settings apply. For JDBC: jdbc.user and jdbc.password. For Glue: glue.*,
	// as in SQL.
	// For AWS: rest.sigv4-enabled, rest.signing-name, rest.signing-region and client.assume-role.*, also as in SQL.
	Properties map[string]string
	// TLS is optional, and applies to REST, Hive and Glue.
	TLS *tls.Config
	// RetryTimeout is how long a job retries a catalog that does not answer, before it fails and restarts.
	RetryTimeout time.Duration
}

// Errors of catalogs wrap these.
var (
	ErrNotExist = metastore.ErrNotExist
	ErrExist    = metastore.ErrExist

	// errConflict means that another writer has committed first.
	errConflict = metastore.ErrConflict
)

// backend is a kind of catalog. It is for one goroutine at a time.
type backend interface {
	databases(ctx context.Context) ([]string, error)
	createDatabase(ctx context.Context, name string, properties map[string]string) error
	dropDatabase(ctx context.Context, name string) error
	tables(ctx context.Context, database string) ([]string, error)
	create(ctx context.Context, database, name string, d *draft) error
	load(ctx context.Context, database, name string) (*table, error)
	// commit makes s the head of a branch and changes properties, unless the branch has moved since t was loaded.
	commit(ctx context.Context, t *table, branch string, s *snapshot, change propertyChange) error
	// setSchema changes the schema, unless somebody else has since t was loaded.
	setSchema(ctx context.Context, t *table, update *schemaUpdate) error
	// addSpec adds a partition spec, without making it the default.
	addSpec(ctx context.Context, t *table, spec partitionSpec) error
	// removeSnapshots removes snapshots, branches and tags from the metadata, unless a branch or a tag has moved since t was loaded.
	removeSnapshots(ctx context.Context, t *table, ids []int64, refs []string) error
	rename(ctx context.Context, database, name, toDatabase, toName string) error
	setProperties(ctx context.Context, t *table, set map[string]string, remove []string) error
	drop(ctx context.Context, database, name string) error
	close()
}

// table is the state of a table at one time.
type table struct {
	*metadata
	database, name string
	files          storage
	// A metadataEditor also needs the text of the metadata, its location and its number.
	raw      []byte
	location string
	number   int
	// next is the schema that is committed together with the manifests that are written, or nil.
	next *schema
}

// committing returns t for writing the manifests of a commit that also makes an update, which may be nil. Their headers must have its
// schema: ClickHouse reads files by that once their snapshot has expired.
func (t *table) committing(update *schemaUpdate) *table {
	if update == nil {
		return t
	}
	c := *t
	c.next = &update.schema
	return &c
}

// manifestSchema returns the schema for the header of a new manifest.
func (t *table) manifestSchema() *schema { return cmp.Or(t.next, t.schema(t.CurrentSchema)) }

func (t *table) metadataPath(name string) string {
	return strings.TrimSuffix(cmp.Or(t.Properties["write.metadata.path"], t.Location+"/metadata"), "/") + "/" + name
}

// Check reports mistakes in c, without a request.
func (c Catalog) Check() error {
	store, err := c.store()
	if j, ok := store.(*metastore.JDBC); ok {
		err = j.Server.Check()
	}
	err = cmp.Or(err, c.checkAWS())
	switch isREST := store == nil && c.URI != ""; {
	case err != nil:
		return fmt.Errorf("iceberg: %w", err)
	case store == nil && c.URI == "" && c.Warehouse == "":
		return errors.New("iceberg: a catalog needs the URI of a REST server, or the directory of a warehouse")
	case isREST && !isServerURL(c.URI):
		return errors.New("iceberg: the URI must be like https://catalog:8181, without user and query") // it may hold a secret
	case (c.Properties["s3.access-key-id"] == "") != (c.Properties["s3.secret-access-key"] == ""):
		return errors.New("iceberg: 's3.access-key-id' and 's3.secret-access-key' belong together: give both or none")
	case !isREST && filesystem.IsURL(c.Warehouse) && !strings.HasPrefix(c.Warehouse, "file:"):
		if _, err := filesystem.SchemeOf(filesystem.Canonical(c.Warehouse)); err != nil {
			return fmt.Errorf("iceberg: the warehouse: %w", err)
		}
	}
	return nil
}

func isServerURL(text string) bool {
	u, err := url.Parse(text)
	return err == nil && (u.Scheme == "http" || u.Scheme == "https") && u.Host != "" && u.User == nil && u.RawQuery == ""
}

// connect needs a catalog that has passed Check.
func (c Catalog) connect() backend {
	if store, _ := c.store(); store != nil { // Check has reported the error
		return newStored(c, store)
	}
	if c.URI != "" {
		return newREST(c)
	}
	return newHadoop(c)
}

// do runs one operation. what names it in errors.
func (c Catalog) do(what string, f func(b backend) error) error {
	if err := c.Check(); err != nil {
		return err
	}
	b := c.connect()
	defer b.close()
	if err := f(b); err != nil {
		return fmt.Errorf("iceberg: %s: %w", what, err)
	}
	return nil
}

// Databases returns the names of the databases.
func (c Catalog) Databases(ctx context.Context) (names []string, err error) {
	err = c.do("listing databases", func(b backend) error { names, err = b.databases(ctx); return err })
	return names, err
}

// CreateDatabase creates a database. A Hadoop catalog stores no properties, and refuses them.
func (c Catalog) CreateDatabase(ctx context.Context, name string, properties map[string]string) error {
	return c.do("creating database "+name, func(b backend) error { return b.createDatabase(ctx, name, properties) })
}

// DropDatabase drops a database that has no tables.
func (c Catalog) DropDatabase(ctx context.Context, name string) error {
	return c.do("dropping database "+name, func(b backend) error { return b.dropDatabase(ctx, name) })
}

// Tables returns the names of a database's tables, or none if it does not exist.
func (c Catalog) Tables(ctx context.Context, database string) (names []string, err error) {
	err = c.do("listing database "+database, func(b backend) error {
		if names, err = b.tables(ctx, database); errors.Is(err, ErrNotExist) {
			return nil
		}
		return err
	})
	return names, err
}

// Table names a table.
type Table struct {
	Catalog        Catalog
	Database, Name string
}

// String returns database.name.
func (t Table) String() string { return t.Database + "." + t.Name }

func (t Table) check() error {
	if t.Database == "" || t.Name == "" {
		return errors.New("iceberg: a table needs a database and a name")
	}
	return t.Catalog.Check()
}

// failure names the table in an error.
func (t Table) failure(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("iceberg: table %s: %w", t, err)
}

// load loads the table for a job, and waits for a catalog that is unavailable.
func (t Table) load(ctx context.Context, b backend) (loaded *table, err error) {
	retry := kit.Retry{GiveUp: cmp.Or(t.Catalog.RetryTimeout, DefaultRetryTimeout)}
	for {
		if loaded, err = b.load(ctx, t.Database, t.Name); err == nil || errors.Is(err, ErrNotExist) {
			return loaded, err
		}
		if err = retry.Failed(ctx, err); err != nil {
			return nil, err
		}
	}
}

// Definition describes a table.
type Definition struct {
	Columns []types.Field
	// Key names the identifier columns, which must be NOT NULL.
	Key []string
	// Partitioning has columns and transforms of columns: year(c), month(c), day(c), hour(c), bucket(n, c) and truncate(n, c).
	Partitioning []string
	// Properties are the table's. When a table is created, "format-version" may be 1, 2 (the default) or 3, and "location" places it.
	Properties map[string]string
}

// draft is a checked Definition.
type draft struct {
	schema     schema
	lastID     int
	spec       partitionSpec
	version    int
	location   string
	properties map[string]string
}

func (d Definition) draft() (*draft, error) {
	out := &draft{schema: schema{Type: structKind}, location: d.Properties["location"], properties: map[string]string{}}
	var err error
	if out.schema.Fields, err = newFields(d.Columns, &out.lastID); err != nil {
		return nil, err
	}
	if len(d.Columns) == 0 {
		return nil, errors.New("a table needs a column")
	}
	for _, name := range d.Key {
		i := indexByName(out.schema.Fields, name)
		if i < 0 {
			return nil, fmt.Errorf("the key names %s, which is not a column", name)
		}
		f := out.schema.Fields[i]
		if !f.Required || f.Type.children != nil || f.sql().IsFloating() {
			return nil, fmt.Errorf("column %s cannot be in the key: it must be NOT NULL, and neither nested nor a floating-point number", name)
		}
		out.schema.Identifier = append(out.schema.Identifier, f.ID)
	}
	if out.spec, err = newSpec(d.Partitioning, out.schema.Fields); err != nil {
		return nil, err
	}
	s := settings{job: d.Properties}
	out.version = int(s.number("format-version", defaultVersion, 1))
	if out.version > newestVersion {
		return nil, fmt.Errorf("format version %d is not supported; 'format-version' takes 1 to %d", out.version, newestVersion)
	}
	maps.Copy(out.properties, d.Properties)
	delete(out.properties, "location")
	delete(out.properties, "format-version")
	return out, cmp.Or(s.err, checkProperties(d.Properties))
}

// Create creates the table, and its database if necessary.
func (t Table) Create(ctx context.Context, d Definition) error {
	return t.Catalog.do("creating table "+t.String(), func(b backend) error { return t.create(ctx, b, d) })
}

func (t Table) create(ctx context.Context, b backend, d Definition) error {
	checked, err := d.draft()
	if err = cmp.Or(t.check(), err); err != nil {
		return connectors.Permanent(err)
	}
	if names, err := b.databases(ctx); err == nil && !slices.Contains(names, t.Database) { // not everybody may list them
		if err := b.createDatabase(ctx, t.Database, nil); err != nil && !errors.Is(err, ErrExist) {
			return err
		}
	}
	return b.create(ctx, t.Database, t.Name, checked)
}

// Describe returns the table's current definition. Columns of types that Weir does not support are an error.
func (t Table) Describe(ctx context.Context) (d Definition, err error) {
	err = t.Catalog.do("table "+t.String(), func(b backend) error {
		loaded, err := b.load(ctx, t.Database, t.Name)
		if err != nil {
			return err
		}
		d, err = loaded.definition()
		return err
	})
	return d, err
}

func (t *table) definition() (Definition, error) {
	d := Definition{Properties: map[string]string{"format-version": fmt.Sprint(t.Version)}}
	maps.Copy(d.Properties, t.Properties)
	s := t.schema(t.CurrentSchema)
	for _, f := range s.Fields {
		if err := f.unsupported(); err != nil {
			return d, fmt.Errorf("column %w", err)
		}
		d.Columns = append(d.Columns, types.Field{Name: f.Name, Type: f.sql(), Comment: f.Doc})
	}
	for _, id := range s.Identifier {
		path := pathTo(s.Fields, id)
		if len(path) != 1 {
			d.Key = nil // SQL has no key of nested fields
			break
		}
		d.Key = append(d.Key, s.Fields[path[0]].Name)
	}
	spec, err := t.transforms(t.DefaultSpec)
	for _, f := range spec {
		if path := pathTo(s.Fields, f.Source); len(path) == 1 && f.name != void {
			d.Partitioning = append(d.Partitioning, f.term(s.Fields[path[0]].Name))
		}
	}
	return d, err
}

// Drop drops the table. A Hadoop catalog also deletes its files.
func (t Table) Drop(ctx context.Context) error {
	return t.Catalog.do("dropping table "+t.String(), func(b backend) error { return b.drop(ctx, t.Database, t.Name) })
}

// Rename renames a table of a REST, Hive or JDBC catalog.
func (t Table) Rename(ctx context.Context, database, name string) error {
	return t.Catalog.do("renaming table "+t.String(), func(b backend) error { return b.rename(ctx, t.Database, t.Name, database, name) })
}

// SetProperties sets and removes properties of the table.
func (t Table) SetProperties(ctx context.Context, set map[string]string, remove ...string) error {
	return t.Catalog.do("altering table "+t.String(), func(b backend) error {
		for _, key := range append(slices.Collect(maps.Keys(set)), remove...) {
			if key == "format-version" || key == "location" {
				return fmt.Errorf("changing '%s' is not supported", key)
			}
		}
		if err := checkProperties(set); err != nil {
			return err
		}
		return t.edit(ctx, b, func(loaded *table) error { return b.setProperties(ctx, loaded, set, remove) })
	})
}

// editTries bounds the attempts at a change of a table's definition that conflicts with other writers.
const editTries = 10

// edit loads the table for change, and again after a conflict.
func (t Table) edit(ctx context.Context, b backend, change func(loaded *table) error) error {
	for try := 1; ; try++ {
		loaded, err := b.load(ctx, t.Database, t.Name)
		if err == nil {
			err = change(loaded)
		}
		if !errors.Is(err, errConflict) || try == editTries {
			return err
		}
	}
}

package iceberg

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/weirstream/weir/connectors/iceberg/internal/metastore"
	"github.com/weirstream/weir/connectors/jdbc"
)

// store returns the metastore of a catalog, without connecting. It is nil for REST and Hadoop.
func (c Catalog) store() (metastore.Store, error) {
	p, warehouse := c.Properties, absolute(c.Warehouse)
	if len(c.Namespace) > 0 && (c.Type == Hive || c.Type == Glue) {
		return nil, errors.New("Hive Metastore and Glue have no nested namespaces")
	}
	switch c.Type {
	case "":
		return nil, nil
	case Hive:
		addresses, err := metastore.HiveAddresses(c.URI)
		if strings.HasPrefix(warehouse, "/") { // or the server would take it for a path of its default file system
			warehouse = "file:" + warehouse
		}
		return &metastore.Hive{Addresses: addresses, Warehouse: warehouse, TLS: c.TLS}, err
	case Glue:
		if (p["glue.access-key-id"] == "") != (p["glue.secret-access-key"] == "") {
			return nil, errors.New("'glue.access-key-id' and 'glue.secret-access-key' belong together: give both or none")
		}
		if endpoint := p["glue.endpoint"]; endpoint != "" && !isServerURL(endpoint) {
			return nil, errors.New("'glue.endpoint' must be like https://host:port")
		}
		if p["glue.endpoint"] != "" && p["glue.access-key-id"] == "" {
			return nil, errors.New("'glue.endpoint' is not sent the node's own credentials: set 'glue.access-key-id' and " +
				"'glue.secret-access-key', or give the nodes the endpoint in AWS_ENDPOINT_URL_GLUE")
		}
		login, region := loginOf(p, "glue."), regionOf(p, "glue.region")
		return &metastore.Glue{Properties: p, Login: login, Region: region, Warehouse: warehouse, TLS: c.TLS}, nil
	case JDBC:
		if c.Name == "" {
			return nil, errors.New("a JDBC catalog needs the name that its tables are registered under: set 'catalog-name'")
		}
		if c.TLS != nil {
			return nil, errors.New("a JDBC catalog takes its TLS settings from the URI, such as ?sslmode=verify-full")
		}
		server := jdbc.Config{URL: c.URI, Table: "iceberg_tables", User: p["jdbc.user"], Password: p["jdbc.password"]}
		noInit := strings.EqualFold(p["jdbc.init-catalog-tables"], "false")
		return &metastore.JDBC{Server: server, Catalog: c.Name, Warehouse: warehouse, Namespace: c.Namespace, NoInit: noInit}, nil
	}
	return nil, fmt.Errorf("there is no type of catalog %q", c.Type)
}

// stored is a catalog in a metastore. A commit writes a metadata file with a unique name, and points the store to it.
type stored struct {
	metadataEditor
	store metastore.Store
	files storage
}

func newStored(c Catalog, store metastore.Store) *stored {
	s := &stored{store: store, files: storageOf(c.Properties)}
	s.replace = s.swap
	return s
}

func (s *stored) close() { s.store.Close() }

func (s *stored) databases(ctx context.Context) ([]string, error) { return s.store.Databases(ctx) }

func (s *stored) tables(ctx context.Context, database string) ([]string, error) {
	return s.store.Tables(ctx, database)
}

func (s *stored) createDatabase(ctx context.Context, name string, properties map[string]string) error {
	if err := checkFolderNames(name); err != nil {
		return err
	}
	if _, keepsCase := s.store.(*metastore.JDBC); !keepsCase && name != strings.ToLower(name) {
		return permanentf("this catalog keeps names in lower case; write %s", strings.ToLower(name))
	}
	return s.store.CreateDatabase(ctx, name, properties)
}

func (s *stored) dropDatabase(ctx context.Context, name string) error {
	return s.store.DropDatabase(ctx, name)
}

func storedName(database, name string) metastore.Name {
	return metastore.Name{Database: database, Table: name}
}

func (s *stored) rename(ctx context.Context, database, name, toDatabase, toName string) error {
	lockFree := false
	if _, isHive := s.store.(*metastore.Hive); isHive { // it writes the whole entry back, like a commit
		t, err := s.load(ctx, database, name)
		if err != nil {
			return err
		}
		lockFree = t.lockFree()
	}
	return s.store.Rename(ctx, storedName(database, name), storedName(toDatabase, toName), lockFree)
}

// lockFree reports whether the writers of t take no locks in Hive.
func (t *table) lockFree() bool {
	return strings.EqualFold(t.Properties["engine.hive.lock-enabled"], "false")
}

func (s *stored) drop(ctx context.Context, database, name string) error {
	return s.store.Drop(ctx, storedName(database, name))
}

func (s *stored) load(ctx context.Context, database, name string) (*table, error) {
	location, err := s.store.Metadata(ctx, storedName(database, name))
	if err != nil {
		return nil, err
	}
	version, _, _ := strings.Cut(path.Base(location), "-")
	number, _ := strconv.Atoi(version) // it only names the next file
	return readTable(&table{database: database, name: name, files: s.files, location: location, number: number})
}

func (s *stored) create(ctx context.Context, database, name string, d *draft) error {
	location := absolute(d.location)
	if location == "" {
		dir, err := s.store.Directory(ctx, database)
		if err = cmp.Or(err, checkFolderNames(name)); err != nil || dir == "" {
			return cmp.Or(err, permanentf("the table has no place: give the catalog a 'warehouse', or the table a 'location'"))
		}
		location = strings.TrimSuffix(dir, "/") + "/" + name
	}
	e, err := s.write(&table{database: database, name: name, number: -1}, d.firstMetadata(strings.TrimSuffix(location, "/")), false)
	if err != nil {
		return err
	}
	for _, f := range d.schema.Fields {
		const longestComment = 255 // in Hive and Glue, which also refuses line ends
		comment := fmt.Sprintf("%.*s", longestComment, strings.Join(strings.Fields(f.Doc), " "))
		e.Columns = append(e.Columns, metastore.Column{ID: f.ID, Name: f.Name, Type: hiveType(f.Type), Comment: comment, Required: f.Required})
	}
	return s.store.Create(ctx, e)
}

// write stores the metadata that follows t, and returns its entry.
func (s *stored) write(t *table, data []byte, compress bool) (e metastore.Entry, err error) {
	next := new(table)
	if next.metadata, err = parseMetadata(data); err != nil {
		return e, err
	}
	suffix, data := metadataFile(data, compress)
	e = metastore.Entry{
		Name: storedName(t.database, t.name), Location: next.Location, Parameters: hiveParameters(t.metadata, next.metadata),
		Previous: t.location, Metadata: next.metadataPath(fmt.Sprintf("%05d-%s%s", t.number+1, newUUID(), suffix)),
	}
	return e, s.files.write(e.Metadata, data)
}

func (s *stored) swap(ctx context.Context, t *table, data []byte, compress bool) error {
	e, err := s.write(t, data, compress)
	if err != nil {
		return err
	}
	e.LockFree = t.lockFree()
	if err = s.store.Swap(ctx, e); !errors.Is(err, errConflict) {
		return err
	}
	// The conflict may be with a repetition of this very request. Only the table's history tells.
	switch successor := s.successor(ctx, t); successor {
	case e.Metadata:
		return nil
	case "":
	default:
		s.files.discard(e.Metadata)
	}
	return err
}

// successor returns the metadata file that has replaced t's, or "" if that is not known.
func (s *stored) successor(ctx context.Context, t *table) string {
	now, err := s.load(ctx, t.database, t.name)
	var log metadataLog
	if err != nil || json.Unmarshal(now.raw, &log) != nil { // the caller then keeps its file, and reports the conflict
		return ""
	}
	at := slices.IndexFunc(log.Entries, func(e metadataLogEntry) bool { return e.File == t.location })
	if at < 0 {
		return ""
	}
	return append(log.Entries, metadataLogEntry{File: now.location})[at+1].File
}

// hiveParameters returns Entry.Parameters. old is nil for a new table.
func hiveParameters(old, next *metadata) map[string]string {
	p := map[string]string{}
	if old != nil {
		for key := range old.Properties {
			p[key] = ""
		}
	}
	maps.Copy(p, next.Properties)
	p["uuid"], p["snapshot-count"] = next.UUID, strconv.Itoa(len(next.Snapshots))
	if head := next.head(mainBranch); head != nil {
		p["current-snapshot-id"], p["current-snapshot-timestamp-ms"] = fmt.Sprint(head.ID), fmt.Sprint(head.Time)
		p["current-snapshot-summary"], p["numRows"] = string(mustJSON(head.Summary)), head.Summary["total-records"]
		p["numFiles"], p["totalSize"] = head.Summary["total-data-files"], head.Summary["total-files-size"]
	}
	return p
}

var (
	hiveTypes     = map[string]string{"long": "bigint", "time": "string", "uuid": "string", "timestamptz": "timestamp"}
	notInHiveName = regexp.MustCompile(`\W`)
)

// hiveType is only shown. Engines take the types from the metadata file.
func hiveType(t fieldType) string {
	var inner []string
	for _, f := range t.children {
		name := ""
		if t.kind == structKind {
			name = notInHiveName.ReplaceAllString(f.Name, "_") + ":"
		}
		inner = append(inner, name+hiveType(f.Type))
	}
	switch {
	case t.kind == listKind:
		return "array<" + inner[0] + ">"
	case inner != nil:
		return t.kind + "<" + strings.Join(inner, ",") + ">"
	case strings.HasPrefix(t.kind, "fixed"):
		return "binary"
	}
	return cmp.Or(hiveTypes[t.kind], strings.ReplaceAll(t.kind, " ", ""))
}

package metastore

import (
	"context"
	"errors"
	"maps"
	"strings"
	"time"

	"github.com/weirstream/weir/connectors"
)

// Errors of stores wrap these.
var (
	ErrNotExist = errors.New("it does not exist")
	ErrExist    = errors.New("it already exists")
	ErrConflict = errors.New("another writer has changed the table")
)

// requestTimeout bounds a request with its response.
const requestTimeout = time.Minute

// Name names a table.
type Name struct{ Database, Table string }

// Column describes a column for Hive and Glue, which show it. Type is in Hive's syntax.
type Column struct {
	ID                  int
	Name, Type, Comment string
	Required            bool
}

// Entry holds the attributes of a table that a store may record.
type Entry struct {
	Name
	// Metadata is the location of the metadata file, and Previous that of the one that it replaces.
	Metadata, Previous string
	// Location is the table's directory.
	Location string
	Columns  []Column
	// Parameters are the table's properties and statistics, which Hive mirrors. An empty value removes one.
	Parameters map[string]string
	// LockFree says that the writers of this table take no locks in Hive.
	LockFree bool
}

// Store is one catalog.
type Store interface {
	Databases(ctx context.Context) ([]string, error)
	CreateDatabase(ctx context.Context, name string, properties map[string]string) error
	// DropDatabase drops a database that has no tables of any kind.
	DropDatabase(ctx context.Context, name string) error
	// Directory returns where the new tables of a database go; "" if neither it nor a warehouse says so.
	Directory(ctx context.Context, database string) (string, error)
	// Tables lists the Iceberg tables.
	Tables(ctx context.Context, database string) ([]string, error)
	// Metadata returns the location of a table's metadata file.
	Metadata(ctx context.Context, n Name) (string, error)
	Create(ctx context.Context, e Entry) error
	// Swap replaces e.Previous by e.Metadata, or returns ErrConflict.
	Swap(ctx context.Context, e Entry) error
	// Rename takes lockFree as in Entry. With it, a commit at the same time causes ErrConflict.
	Rename(ctx context.Context, from, to Name, lockFree bool) error
	// Drop deletes no files.
	Drop(ctx context.Context, n Name) error
	Close()
}

// The parameters by which Hive and Glue know an Iceberg table.
const typeKey, metadataKey, previousKey = "table_type", "metadata_location", "previous_metadata_location"

const externalTable = "EXTERNAL_TABLE"

var errNotIceberg = connectors.Permanent(errors.New("the catalog has it, but it is not an Iceberg table with a metadata_location"))

func isIceberg(parameters map[string]string) bool {
	return strings.EqualFold(parameters[typeKey], "iceberg") && parameters[metadataKey] != ""
}

// point makes parameters those of e's metadata file, and returns them.
func (e *Entry) point(parameters map[string]string) map[string]string {
	if parameters[typeKey], parameters[metadataKey] = "ICEBERG", e.Metadata; e.Previous != "" {
		parameters[previousKey] = e.Previous
	}
	return parameters
}

// below returns a folder of the warehouse, or "" without a warehouse.
func below(warehouse, folder string) string {
	if warehouse == "" {
		return ""
	}
	return strings.TrimSuffix(warehouse, "/") + "/" + folder
}

// otherProperties returns the properties of a database for which Hive and Glue have no field.
func otherProperties(properties map[string]string) map[string]string {
	others := map[string]string{}
	maps.Copy(others, properties)
	delete(others, "comment")
	delete(others, "location")
	return others
}

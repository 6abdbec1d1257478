package iceberg_test

import (
	"io/fs"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors/iceberg"
	"github.com/weirstream/weir/filesystem"
)

// retainingDisk is a fake of a bucket whose policy forbids deleting metadata. It has the methods that Drop needs.
type retainingDisk struct{ filesystem.FS }

const retainingURL = "retaining://bucket"

func init() {
	filesystem.Register(filesystem.Scheme{Name: "retaining", Open: func(string) (filesystem.FS, error) {
		return retainingDisk{filesystem.Disk{}}, nil
	}})
}

func (retainingDisk) path(url string) string { return strings.TrimPrefix(url, retainingURL) }

func (d retainingDisk) Open(url string) (filesystem.File, error)     { return d.FS.Open(d.path(url)) }
func (d retainingDisk) Stat(url string) (fs.FileInfo, error)         { return d.FS.Stat(d.path(url)) }
func (d retainingDisk) Create(url string) (filesystem.Writer, error) { return d.FS.Create(d.path(url)) }

func (d retainingDisk) Walk(url string, enter func(string) bool, visit func(string, fs.FileInfo) error) error {
	return d.FS.Walk(d.path(url), enter, visit)
}

func (d retainingDisk) Delete(url string) error {
	if strings.Contains(url, "/metadata/") {
		return fs.ErrPermission
	}
	return d.FS.Delete(d.path(url))
}

func TestFailedDropKeepsTheRows(t *testing.T) {
	table := newTable(t)
	startOn(t, table).write(items(0, 3)...)
	retained := table
	retained.Catalog.Warehouse = retainingURL + table.Catalog.Warehouse
	wantError(t, retained.Drop(t.Context()), "permission denied")
	same(t, read(t, iceberg.SourceConfig{Table: table}), lines(items(0, 3))...)
}

package iceberg

import (
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/iceberg/internal/testserver"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/filesystem"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
)

// faultCase is a job with the tables t and beside, which have a row each.
type faultCase struct {
	*tablesJob
	source, beside *replica.Table
}

func newFaultCase(t *testing.T, catalog Catalog, firstColumn string) *faultCase {
	c := &faultCase{newTablesJob(t, replica.Evolve), sourceTable(1, "t", firstColumn, "2 old long"), sourceTable(2, "beside", "1 id long")}
	catalog.RetryTimeout = time.Millisecond
	c.sink = &tablesSink{catalog: catalog, postpones: true, isolates: true}
	c.start(2, false)
	c.row(c.source, operators.Insert, int64(1), int64(1))
	c.row(c.beside, operators.Insert, int64(1))
	c.commitAll()
	return c
}

// restart resumes in another process.
func (c *faultCase) restart() {
	c.sink = &tablesSink{catalog: c.sink.catalog, postpones: true, isolates: true}
	c.start(3, false)
}

// change deletes the row of t, replaces a column, and inserts into both tables.
func (c *faultCase) change() {
	c.row(c.source, operators.Delete, int64(1), int64(1))
	c.source = sourceTable(1, "t", "1 "+c.source.Columns[0].Name+" long", "3 v string")
	c.announce(c.source)
	c.row(c.source, operators.Insert, int64(2), "lost")
	c.row(c.beside, operators.Insert, int64(2))
}

func (c *faultCase) wantOnlyStop(reason string) {
	c.t.Helper()
	c.commitAll()
	c.commitAll()
	c.wantStop("table db.t: ")
	c.wantStop(reason)
	c.row(c.beside, operators.Insert, int64(3))
	c.commitAll()
	c.want("beside", "id", "[1]", "[2]", "[3]")
}

func (c *faultCase) wantRecovery() {
	c.t.Helper()
	c.pass(replica.Batch{Kind: replica.Reload, Group: "requested", Table: c.source})
	c.row(c.source, operators.Insert, int64(2), "copied")
	c.row(c.source, operators.Insert, int64(3), "copied")
	c.commitAll()
	c.send(replica.SnapshotEnd, c.source, column.Batch{})
	c.commitAll()
	c.row(c.source, operators.Delete, int64(3), "copied")
	c.commitAll()
	c.commitAll()
	c.wantNoStop()
	c.want("t", c.source.Columns[0].Name+", v", "[2 copied]")
}

func (c *faultCase) wantNoStop() {
	c.t.Helper()
	if stops := c.own.life.Stops.States(); stops != nil {
		c.t.Fatalf("tables are stopped: %s", stops)
	}
}

// breakFiles empties or deletes files, and returns a function that restores them.
func breakFiles(t testing.TB, pattern string, deletes bool) (restore func()) {
	paths, _ := filepath.Glob(pattern)
	away := t.TempDir()
	for i, path := range paths {
		check(t, os.Rename(path, fmt.Sprint(away, "/", i)))
		if !deletes {
			check(t, os.WriteFile(path, nil, 0o600))
		}
	}
	return func() {
		for i, path := range paths {
			check(t, os.RemoveAll(path)) // a writer may have created the folder again
			check(t, os.Rename(fmt.Sprint(away, "/", i), path))
		}
	}
}

func TestBrokenTableStopsAlone(t *testing.T) {
	for name, damage := range map[string]struct {
		files, reason     string
		deletes, restores bool
	}{
		"dropped":           {"t", "it was dropped", true, false},
		"damaged metadata":  {"t/metadata/*.json", "metadata is damaged", false, true},
		"missing manifests": {"t/metadata/*.avro", "repair the table", true, true},
		"damaged manifests": {"t/metadata/*.avro", "repair the table", false, true},
		"missing data":      {"t/data/*", "is missing", true, false},
		"damaged data":      {"t/data/*", "is damaged", false, false},
	} {
		for i, moment := range []string{"while down", "before rows", "before the barrier", "before the commit"} {
			for _, first := range []string{"1 id long", "1 n long"} {
				t.Run(fmt.Sprint(name, " ", moment, " ", first), func(t *testing.T) {
					c := newFaultCase(t, Catalog{Warehouse: t.TempDir()}, first)
					c.row(c.source, operators.Insert, int64(9), int64(9))
					c.commitAll()
					if i == 3 {
						c.change()
						c.barrier(false)
					}
					c.compact("t", false) // so that the job must read data files
					if i == 2 {
						c.change()
					}
					restore := breakFiles(t, c.sink.catalog.Warehouse+"/db/"+damage.files, damage.deletes)
					if i == 0 {
						c.restart()
					}
					if i < 2 {
						c.change()
					}
					c.wantOnlyStop(damage.reason)
					if damage.restores {
						restore()
					}
					if i%2 == 1 {
						c.restart()
					}
					c.wantRecovery()
				})
			}
		}
	}
}

// The checkpoint has the writer's fault, and not yet the stop. The table is repaired before the job resumes, but lacks the dropped rows.
func TestFaultOutlastsRestart(t *testing.T) {
	c := newFaultCase(t, Catalog{Warehouse: t.TempDir()}, "1 id long")
	c.change()
	restore := breakFiles(t, c.sink.catalog.Warehouse+"/db/t", true)
	c.barrier(false)
	restore()
	c.restart()
	c.row(c.source, operators.Insert, int64(5), "after the gap")
	c.wantOnlyStop("it was dropped")
	c.want("t", "id, old", "[1 1]")
	c.wantRecovery()
}

// wantOutage checks that the committer, a writer and the distributor fail between begin and end, and that no table misses a change.
func (c *faultCase) wantOutage(begin func() (end func())) {
	c.t.Helper()
	c.change()
	c.barrier(false)
	c.start(1, false)
	c.row(c.beside, operators.Insert, int64(7))
	end := begin()
	if c.committer.Commit(c.t.Context(), c.pending[0]) == nil || c.writers[0].Fails(func() { c.writers[0].Snapshot() }) == nil {
		c.t.Error("the committer or the writer has not failed")
	}
	c.distributor.Fails(func() { c.send(replica.SnapshotEnd, c.source, column.Batch{}) })
	c.wantNoStop()
	end()
	c.start(1, false)
	c.commitAll()
	c.commitAll()
	c.wantNoStop()
	c.want("t", "id, v", "[2 lost]")
	c.want("beside", "id", "[1]", "[2]")
}

// wantArchiveKept makes an archive of t, and checks that no operator stops it while it cannot be loaded.
func (c *faultCase) wantArchiveKept(begin func() (end func())) {
	c.t.Helper()
	c.source.SoftDeletes = true
	c.restart()
	c.row(c.source, operators.Insert, int64(2), int64(2))
	c.barrier(false)
	end := begin()
	if c.committer.Commit(c.t.Context(), c.pending[0]) == nil {
		c.t.Error("the commit is dropped")
	}
	c.start(1, false)
	ofDistributor := c.distributor.Fails(func() { c.row(c.source, operators.Insert, int64(3), int64(3)) })
	c.wantNoStop()
	end()
	c.start(1, false)
	c.send(replica.SnapshotEnd, c.source, column.Batch{})
	end = begin()
	ofWriter := c.writers[0].Fails(func() { c.row(c.source, operators.Insert, int64(3), int64(3)) })
	for _, err := range []error{ofDistributor, ofWriter} {
		if err == nil || c.sink.catalog.URI != "" && connectors.IsPermanent(err) {
			c.t.Errorf("the job does not restart: %v", err)
		}
	}
	end()
	c.start(1, false)
	c.commitAll()
	c.wantNoStop()
	c.want("t", "id, old", "[1 1]", "[2 2]")
}

func (c *faultCase) damageMetadata() (restore func()) {
	return breakFiles(c.t, c.sink.catalog.Warehouse+"/db/t/metadata/*.json", false)
}

func TestArchiveStopsOnlyIfDropped(t *testing.T) {
	c := newFaultCase(t, Catalog{Warehouse: t.TempDir()}, "1 id long")
	c.wantArchiveKept(c.damageMetadata)
	c.row(c.source, operators.Insert, int64(3), int64(3))
	c.row(c.beside, operators.Insert, int64(2))
	breakFiles(t, c.sink.catalog.Warehouse+"/db/t", true)
	c.wantOnlyStop("it was dropped")
}

func TestFailedPrefetchIsNoFault(t *testing.T) {
	c := newFaultCase(t, Catalog{Warehouse: t.TempDir()}, "1 id long")
	c.change()
	restore := c.damageMetadata()
	c.barrier(false)
	restore()
	c.commitAll()
	c.wantNoStop()
	c.want("t", "id, v", "[2 lost]")
}

func TestCopyRightAfterFault(t *testing.T) {
	c := newFaultCase(t, Catalog{Warehouse: t.TempDir()}, "1 id long")
	c.change()
	restore := c.damageMetadata()
	c.commitAll()
	restore()
	c.row(c.source, operators.Insert, int64(5), "after the gap")
	c.wantRecovery()
}

func TestFaultKeepsCommentsAndDefaults(t *testing.T) {
	c := newFaultCase(t, Catalog{Warehouse: t.TempDir()}, "1 id long")
	loaded := c.load("t")
	edited := *loaded.schema(loaded.CurrentSchema)
	edited.Fields = slices.Clone(edited.Fields)
	edited.Fields[0].Doc, edited.Fields[0].Initial, edited.Fields[0].Default = "a user's", []byte("7"), []byte("8")
	check(t, c.sink.catalog.connect().setSchema(t.Context(), loaded, loaded.updateTo(edited, 0)))
	c.change()
	restore := c.damageMetadata()
	c.wantOnlyStop("damaged")
	restore()
	c.wantRecovery()
	loaded = c.load("t")
	if got := mustJSON(loaded.schema(loaded.CurrentSchema).Fields[0]); !slices.Equal(got, mustJSON(edited.Fields[0])) {
		t.Errorf("the column is %s", got)
	}
}

// A user renames an Iceberg table, and then its source. A link keeps the paths of the files valid.
func TestFaultFollowsRenamedTable(t *testing.T) {
	for _, resumed := range []bool{false, true} {
		c := newFaultCase(t, Catalog{Warehouse: t.TempDir()}, "1 id long")
		c.change()
		restore := breakFiles(t, c.sink.catalog.Warehouse+"/db/t", true)
		c.wantOnlyStop("it was dropped")
		restore()
		if resumed {
			c.wantRecovery()
		}
		check(t, os.Symlink("t", c.sink.catalog.Warehouse+"/db/renamed"))
		c.source = sourceTable(1, "renamed", "1 id long", "3 v string")
		c.source.SoftDeletes = true
		c.send(replica.Reload, c.source, column.Batch{})
		if resumed {
			c.wantNoStop()
		} else {
			c.wantStop("table db.renamed: it was dropped")
		}
	}
}

func TestUnmountedWarehouseStopsNoTable(t *testing.T) {
	c := newFaultCase(t, Catalog{Warehouse: t.TempDir()}, "1 id long")
	c.wantOutage(func() func() { return breakFiles(t, c.sink.catalog.Warehouse, true) })
}

func TestOnlyTableIsDropped(t *testing.T) {
	c := newReportCase(t, 2)
	c.sink.isolates = true
	c.commit(1, 1, "a")
	check(t, Table{c.sink.catalog, "db", "t"}.Drop(t.Context()))
	c.commit(1, 1, "b")
	c.commitAll()
	c.wantStop("it was dropped")
}

// guardedDisk is a fake of a bucket in which a file READONLY forbids new files below its folder. The tests may run as root.
type guardedDisk struct{ filesystem.FS }

const guardedURL = "guarded://bucket"

func init() {
	filesystem.Register(filesystem.Scheme{Name: "guarded", Open: func(string) (filesystem.FS, error) {
		return guardedDisk{filesystem.Disk{}}, nil
	}})
}

func (guardedDisk) path(name string) string { return strings.TrimPrefix(name, guardedURL) }

func (d guardedDisk) Open(name string) (filesystem.File, error) { return d.FS.Open(d.path(name)) }
func (d guardedDisk) Stat(name string) (fs.FileInfo, error)     { return d.FS.Stat(d.path(name)) }
func (d guardedDisk) Delete(name string) error                  { return d.FS.Delete(d.path(name)) }

func (d guardedDisk) CreateIfAbsent(name string, data []byte) error {
	return d.FS.CreateIfAbsent(d.path(name), data)
}

func (d guardedDisk) Walk(name string, enter func(string) bool, visit func(string, fs.FileInfo) error) error {
	return d.FS.Walk(d.path(name), enter, visit)
}

func (d guardedDisk) Create(name string) (filesystem.Writer, error) {
	for dir := d.path(name); dir != "/"; dir = filepath.Dir(dir) {
		if _, err := os.Stat(dir + "/READONLY"); err == nil {
			return nil, fs.ErrPermission
		}
	}
	return d.FS.Create(d.path(name))
}

func TestForbiddenStorage(t *testing.T) {
	forbid := func(dir string) (allow func()) {
		check(t, os.WriteFile(dir+"/READONLY", nil, 0o600))
		return func() { check(t, os.Remove(dir+"/READONLY")) }
	}
	dir := t.TempDir()
	newFaultCase(t, Catalog{Warehouse: guardedURL + dir}, "1 id long").wantOutage(func() func() { return forbid(dir) })

	dir = t.TempDir()
	c := newFaultCase(t, Catalog{Warehouse: guardedURL + dir}, "1 id long")
	allow := forbid(dir + "/db/t")
	c.change()
	c.wantOnlyStop("grant the privilege")
	allow()
	c.wantRecovery()
}

// The test's catalog has no privileges, so a proxy refuses the requests.
func TestBrokenTablesInRESTCatalog(t *testing.T) {
	OutsideCI(t)
	server := testserver.IcebergREST(t)
	var ofAll, ofOne atomic.Int64
	forward := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: server.Address})
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case ofAll.Load() != 0:
			w.WriteHeader(int(ofAll.Load()))
		case ofOne.Load() != 0 && strings.HasSuffix(r.URL.Path, "/t"):
			w.WriteHeader(int(ofOne.Load()))
		default:
			forward.ServeHTTP(w, r)
		}
	}))
	defer proxy.Close()
	catalog := Catalog{URI: proxy.URL}
	drop := func(names ...string) {
		for _, name := range names {
			check(t, Table{catalog, "db", name}.Drop(t.Context()))
		}
	}
	for _, status := range []int64{401, 403, 404, 500, 503} {
		newFaultCase(t, catalog, "1 id long").wantOutage(func() func() {
			ofAll.Store(status)
			return func() { ofAll.Store(0) }
		})
		drop("t", "beside")
	}
	for _, status := range []int64{403, 500} {
		newFaultCase(t, catalog, "1 id long").wantArchiveKept(func() func() {
			ofOne.Store(status)
			return func() { ofOne.Store(0) }
		})
		drop("t", "beside")
	}
	for status, reason := range map[int64]string{0: "it was dropped", 403: "grant the privilege", 500: "repair the table"} {
		c := newFaultCase(t, catalog, "1 id long")
		c.change()
		ofOne.Store(status)
		if status == 0 {
			drop("t")
		}
		if status == http.StatusForbidden { // the commit only waits, and the next row needs the table
			c.barrier(false)
			c.row(c.source, operators.Insert, int64(4), "lost")
		}
		c.wantOnlyStop(reason)
		ofOne.Store(0)
		c.wantRecovery()
		if got := server.Do(t, "rest", "db.t", "read"); !slices.Equal(got, []string{"2|copied"}) {
			t.Errorf("Java reads %q", got)
		}
		drop("t", "beside")
	}
}

package iceberg_test

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/weirstream/weir/connectors/iceberg"
)

// fakeGlue has one table, and compares versions as AWS documents it.
type fakeGlue struct {
	sync.Mutex
	table   map[string]any
	version int
	// before runs once, ahead of the next UpdateTable. failure replaces the answer to the next one that succeeds.
	before  func()
	failure string
}

func (g *fakeGlue) locked(f func()) {
	g.Lock()
	defer g.Unlock()
	f()
}

func (g *fakeGlue) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var in struct {
		TableInput           map[string]any
		VersionID, NextToken string
	}
	json.NewDecoder(r.Body).Decode(&in)
	action, failure := strings.TrimPrefix(r.Header.Get("X-Amz-Target"), "AWSGlue."), ""
	g.Lock()
	defer g.Unlock()
	if before := g.before; before != nil && action == "UpdateTable" {
		g.before = nil
		g.Unlock()
		before()
		g.Lock()
	}
	out := map[string]any{"Table": g.table, "TableList": []any{g.table}}
	switch {
	case !strings.Contains(r.Header.Get("Authorization"), "/eu-west-1/glue/aws4_request"):
		failure = "UnrecognizedClientException"
	case action == "GetTables" && in.NextToken == "":
		out = map[string]any{"NextToken": "after an empty page"}
	case action == "GetTable" && g.table == nil:
		failure = "EntityNotFoundException"
	case action == "UpdateTable" && in.VersionID != "" && in.VersionID != strconv.Itoa(g.version):
		failure = "ConcurrentModificationException"
	case in.TableInput != nil:
		g.table, g.version, g.failure, failure = in.TableInput, g.version+1, "", g.failure
		g.table["VersionId"] = strconv.Itoa(g.version)
	}
	if failure != "" {
		w.WriteHeader(http.StatusBadRequest)
		out = map[string]any{"__type": "com.amazonaws.glue#" + failure}
	}
	json.NewEncoder(w).Encode(out)
}

func TestGlueCommits(t *testing.T) {
	glue := new(fakeGlue)
	server := httptest.NewServer(glue)
	defer server.Close()
	c := glueAt(t, server.Listener.Addr().String())
	table := c.table("t")
	s := startOn(t, table)
	glue.locked(func() {
		glue.table["Description"] = "by somebody else"
		glue.before = func() { table.SetProperties(t.Context(), map[string]string{"other": "writer"}) } // ClickHouse/ClickHouse 112102
	})
	s.write(items(0, 1)...)
	// apache/iceberg 9618, 9411 and 9406: Glue reports a commit as failed, whose files are then deleted.
	for i, failure := range []string{"OperationTimeoutException", "ConcurrentModificationException"} {
		glue.locked(func() { glue.failure = failure })
		s.write(items(int64(i)+1, int64(i)+2)...)
	}
	expect(t, c.script()+"CREATE TEMPORARY VIEW v AS SELECT * FROM `default`.t;", "a; b", "v AS w(a, b)", lines(items(0, 3))...)
	d, err := table.Describe(t.Context())
	must(t, err)
	names, err := c.Tables(t.Context(), "db")
	must(t, err)
	same(t, append(names, d.Properties["other"]), "t", "writer")
	written, _ := filepath.Glob(strings.TrimPrefix(c.Warehouse, "file://") + "/db.db/t/metadata/*.json")
	glue.locked(func() {
		// apache/iceberg 1910: an update removed the table's type.
		if glue.table["Description"] == nil || glue.table["TableType"] == nil || len(written) != glue.version {
			t.Errorf("%v has the files %q", glue.table, written)
		}
		glue.table["Parameters"] = map[string]string{"table_type": "iceberg"} // apache/iceberg 10025
	})
	wantError(t, table.Drop(t.Context()), "not an Iceberg table with a metadata_location")
	wantError(t, c.DropDatabase(t.Context(), "db"), "it is not empty")
}

func TestCatalogMistakes(t *testing.T) {
	for want, c := range map[string]iceberg.Catalog{
		"must be like thrift://":  {Type: iceberg.Hive, URI: "metastore"},
		"no nested namespaces":    {Type: iceberg.Glue, Namespace: []string{"a"}},
		"belong together":         {Type: iceberg.Glue, Properties: map[string]string{"glue.secret-access-key": "hunter2"}},
		"node's own credentials":  {Type: iceberg.Glue, Properties: map[string]string{"glue.endpoint": "https://glue.invalid"}},
		"set 'catalog-name'":      {Type: iceberg.JDBC},
		"sqlite is not supported": {Type: iceberg.JDBC, Name: "c", URI: "jdbc:sqlite:file?password=hunter2"},
		"no type of catalog":      {Type: "other"},
	} {
		wantError(t, c.Check(), want)
	}
}

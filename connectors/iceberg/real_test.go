package iceberg_test

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/connectortest"
	"github.com/weirstream/weir/connectors/files"
	"github.com/weirstream/weir/connectors/iceberg"
	"github.com/weirstream/weir/connectors/iceberg/internal/testserver"
	"github.com/weirstream/weir/filesystem"
	"github.com/weirstream/weir/local/crashtest"
	"github.com/weirstream/weir/stream"
)

// lake is a catalog, and Iceberg's Java library as a client of it.
type lake struct {
	*testserver.Iceberg
	catalog iceberg.Catalog
	java    string // how Server.java names the catalog
	script  string // creates and uses it in SQL
}

func (l lake) table(name string) iceberg.Table {
	return iceberg.Table{Catalog: l.catalog, Database: "default", Name: name}
}

func (l lake) do(t testing.TB, table, command string, args ...string) []string {
	t.Helper()
	return l.Do(t, append([]string{l.java, "default." + table, command}, args...)...)
}

// schema makes the JSON of columns such as "id long!", where ! means required.
func schema(columns ...string) string {
	for i, c := range columns {
		name, kind, _ := strings.Cut(c, " ")
		kind, required := strings.CutSuffix(kind, "!")
		if kind[0] != '{' {
			kind = strconv.Quote(kind)
		}
		columns[i] = fmt.Sprintf(`{"id": %d, "name": %q, "required": %v, "type": %s}`, i+1, name, required, kind)
	}
	return `{"type": "struct", "fields": [` + strings.Join(columns, ", ") + `]}`
}

func TestReal(t *testing.T) {
	if args, ok := crashtest.InChild(); ok {
		crashChild(t, args)
	}
	server, dir := testserver.IcebergREST(t), t.TempDir()
	uri := "http://" + server.Address
	rest := lake{server, iceberg.Catalog{URI: uri}, "rest",
		`CREATE CATALOG lake WITH ('type' = 'iceberg', 'catalog-impl' = 'org.apache.iceberg.rest.RESTCatalog', 'uri' = '` + uri + `');
		USE CATALOG lake;`}
	hadoop := lake{server, iceberg.Catalog{Warehouse: dir}, dir, hadoopCatalog(dir)}
	for name, l := range map[string]lake{"rest": rest, "hadoop": hadoop} {
		for part, test := range map[string]func(*testing.T, lake){
			"types": testTypes, "transforms": testTransforms, "evolution": testEvolution, "upserts": testUpserts, "maintenance": testMaintenance,
			"refusals": testRefusals, "concurrent": testConcurrent, "kill": testKill, "imported": testImported,
			"compaction": testCompaction, "compacted types": testCompactedTypes,
		} {
			t.Run(name+"/"+part, func(t *testing.T) { test(t, l) })
		}
	}
	t.Run("sql", func(t *testing.T) { testSQL(t, rest.script) })
	t.Run("faults", func(t *testing.T) { testFaults(t, rest) })
	t.Run("outages", func(t *testing.T) { testOutages(t, rest) })
}

func allTypes() string {
	return schema("id int!", "b boolean", "l long", "f float", "d double", "d9 decimal(9,2)", "d18 decimal(18,3)", "d38 decimal(38,10)",
		"dt date", "tm time", "ts timestamp", "tz timestamptz", "s string", "u uuid", "fx fixed[2]", "bin binary",
		`st {"type": "struct", "fields": [{"id": 31, "name": "z", "required": true, "type": "int"}, `+
			`{"id": 32, "name": "a", "required": false, "type": "timestamp"}]}`,
		`li {"type": "list", "element-id": 33, "element": "decimal(20,1)", "element-required": false}`,
		`m {"type": "map", "key-id": 34, "key": "string", "value-id": 35, "value": "long", "value-required": true}`)
}

const typedRow = "1|true|-9223372036854775808|1.5|NaN|-0.01|123456789012345.678|-1234567890123456789012345678.0123456789|" +
	"1969-12-31|23:59:59.999|1969-12-31T23:59:59.999999|2026-03-01T01:02:03.000004Z|é😀|f79c3e09-677c-4bbd-a479-3f349cb785e7|ff00||" +
	"5;2020-01-01T00:00|1.5,null,-2.5|k=1"

// Java writes every type, SQL copies the rows, and Java reads the copy.
func testTypes(t *testing.T, l lake) {
	l.do(t, "types", "create", "2", allTypes())
	l.do(t, "types", "append", typedRow, "2"+strings.Repeat("|null", 18))
	expect(t, l.script, "l; d38; dt; ts; s; st.z; li[3]; m['k']", "types WHERE id = 1",
		"-9223372036854775808|-1234567890123456789012345678.0123456789|1969-12-31|1969-12-31 23:59:59.999999|é😀|5|-2.5|1")
	for _, version := range []string{"1", "2"} {
		name := "types" + version
		l.do(t, name, "create", version, allTypes())
		must(t, execute(l.script+"INSERT INTO "+name+" SELECT * FROM types"))
		same(t, l.do(t, name, "read"), l.do(t, "types", "read")...)
		same(t, l.do(t, name, "verify"), "skipped 0")
	}
	must(t, execute(l.script+"CREATE TABLE types3 WITH ('format-version' = '1') AS SELECT id, d9, tz, st, li, m FROM types"))
	same(t, l.do(t, "types3", "read"), "1|-0.01|2026-03-01T01:02:03.000004Z|(5, 2020-01-01T00:00)|[1.5, null, -2.5]|{k=1}",
		"2|null|null|null|null|null")
	if l.java != "rest" {
		same(t, l.DuckDB(t, "SELECT d9, d38, tm, ts, s, u, st.z, li[3], m['k'] FROM iceberg_scan('"+l.java+"/default/types2') WHERE id = 1"),
			"-0.01|-1234567890123456789012345678.0123456789|23:59:59.999000|1969-12-31 23:59:59.999999|é😀|"+
				"f79c3e09-677c-4bbd-a479-3f349cb785e7|5|-2.5|1")
	}
}

// Java computes the same partitions, and its pruning finds each row. The values are those of public reports:
//
//	apache/iceberg 9767: truncate wraps around at the smallest int, and a range scan loses the row
//	ClickHouse 119534: truncate of negative numbers
//	ClickHouse 118905: manifest summaries of bucket and time transforms had no bounds
//	ClickHouse 109286 and 116570: time, timestamp and float partition values had the wrong Avro type
//	apache/paimon 9188: NaN as a bound
//	apache/iceberg-python 173: the bucket of 0
//	apache/hive 5387: the bucket of a wide decimal
func testTransforms(t *testing.T, l lake) {
	must(t, execute(l.script+"CREATE TABLE seed (i INT, d DOUBLE, n DECIMAL(38, 2), `the day` DATE, tm TIME(3), ts TIMESTAMP(6), s STRING);"+`
		INSERT INTO seed VALUES
		(-2147483648, CAST('NaN' AS DOUBLE), -1.28, DATE '1969-12-31', TIME '00:00:00', TIMESTAMP '1969-12-31 23:59:59.5', ''),
		(-4, -1.5, 123456789012345678901234567890123456.78, DATE '1970-01-01', TIME '12:00:00', TIMESTAMP '1970-01-01 00:00:00', '😀😀😀 a/b'),
		(0, 2.5, 0, DATE '2026-12-31', TIME '23:59:59', TIMESTAMP '2026-12-31 23:00:00', 'zzzzzzzzzzzzzzzzzzzzzzzzzz');
		INSERT INTO seed (i) VALUES (CAST(NULL AS INT))`))
	for i, terms := range []string{
		"truncate(10000, i), truncate(50, n), truncate(2, s)", "year(the day), hour(ts)", "month(the day), day(ts)", "day(the day), month(ts)",
		"bucket(16, i), bucket(9, n), bucket(5, the day), bucket(7, tm), bucket(3, ts), bucket(11, s)", "i, d, n, the day, tm, ts, s",
	} {
		name := fmt.Sprint("parts", i)
		must(t, execute(l.script+"CREATE TABLE "+name+" WITH ('partitioning' = '"+terms+"') AS SELECT * FROM seed"))
		if got := l.do(t, name, "verify"); len(got) != 1 || got[0] == "skipped 0" {
			t.Errorf("%s: %q", terms, got)
		}
		same(t, l.do(t, name, "read"), l.do(t, "seed", "read")...)
		expect(t, l.script, "i", name+" WHERE i < 0", "-2147483648", "-4")
		expect(t, l.script, "i", name+" WHERE ts < TIMESTAMP '1970-01-01 00:00:00' AND `the day` = DATE '1969-12-31' AND s = ''", "-2147483648")
		expect(t, l.script, "i", name+" WHERE n > 0 AND s > '😀😀😀'", "-4")
	}
}

func testEvolution(t *testing.T, l lake) {
	do := func(command string, args ...string) { l.do(t, "evolving", command, args...) }
	do("create", "2", schema("id int!", "a string", "b string", "f float", "n decimal(5,1)",
		`st {"type": "struct", "fields": [{"id": 31, "name": "x", "required": false, "type": "int"}]}`))
	do("append", "0|first|b0|0|0.0|0", "1|a1|b1|1.5|1.5|1", "2|a2|gone|2.5|2.5|2", "3|a3|b3|0|0.0|3")
	do("tag", "early")
	do("partition", "id", "bucket[2]")
	do("delete-first-rows")
	do("append", "4|a4|gone|0|0.0|4")
	do("delete-keys", "b", "gone")
	do("delete-keys", "id", "3", "5")
	do("set", "commit.manifest.min-count-to-merge", "2") // merging keeps the sequence numbers of Java's files
	must(t, execute(l.script+"INSERT INTO evolving (id) VALUES (3)"))
	same(t, l.do(t, "evolving", "read"), "1|a1|b1|1.5|1.5|(1)", "3|null|null|null|null|null")
	do("drop", "b")
	do("rename", "a", "b") // the name of the dropped column
	do("add", "a", "string")
	do("rename", "st.x", "y")
	do("widen", "id", "long")
	do("widen", "f", "double")
	do("widen", "n", "decimal(30,1)")
	do("append", "5|b5|5.5|5.5|5|a5")
	expect(t, l.script, "id; a; b; f; n; st.y", "evolving", "1|null|a1|1.5|1.5|1", "3|null|null|null|null|null", "5|a5|b5|5.5|5.5|5")
	expect(t, l.script, "b", "evolving WHERE id = 1", "a1")
	expect(t, l.script, "b", "evolving WHERE a IS NULL", "a1", "null")
	expect(t, l.script, "id", "evolving /*+ OPTIONS('tag' = 'early') */", "0", "1", "2", "3")

	type key struct{ ID int64 }
	s := start(t, iceberg.Sink[key](iceberg.SinkConfig{Table: l.table("evolving"), Upsert: true, Key: []string{"id"}}))
	s.write(key{1}) // its old row is in a file of another spec
	expect(t, l.script, "id; b", "evolving", "1|null", "3|null", "5|b5")
}

// A file from Hive has neither field ids nor its partition column.
func testImported(t *testing.T, l lake) {
	dir := t.TempDir()
	must(t, execute(`CREATE TABLE hive (id INT, tags ARRAY<STRING>) WITH ('connector' = 'filesystem', 'path' = '`+dir+`',
		'format' = 'parquet'); INSERT INTO hive VALUES (1, ARRAY['x'])`))
	parts, _ := filepath.Glob(filepath.Join(dir, "part-*"))
	l.do(t, "imported", "create", "2", schema("id int", "region string",
		`tags {"type": "list", "element-id": 9, "element": "string", "element-required": false}`))
	l.do(t, "imported", "partition", "region", "identity")
	l.do(t, "imported", "import", parts[0], "1", "region=eu")
	l.do(t, "imported", "rename", "id", "n")
	expect(t, l.script, "n; region; tags[1]", "imported", "1|eu|x")
}

func testUpserts(t *testing.T, l lake) {
	s := start(t, iceberg.ChangeSink(iceberg.SinkConfig{Table: l.table("upserts"), Create: true, Key: []string{"id"},
		Partitioning: []string{"bucket(3, id)"}, Properties: map[string]string{"commit.manifest.min-count-to-merge": "3"}}, change))
	model := map[int64]item{}
	for round := range int64(12) {
		var batch []item
		for i := range int64(30) {
			v := item{(round*7 + i*i) % 40, fmt.Sprint(round, "-", i)}
			if model[v.ID] = v; (round+i)%5 == 0 {
				v.Name = ""
				delete(model, v.ID)
			}
			batch = append(batch, v)
		}
		s.write(batch...)
	}
	var want []item
	for _, v := range model {
		want = append(want, v)
	}
	same(t, l.do(t, "upserts", "read"), lines(want)...)
	same(t, read(t, iceberg.SourceConfig{Table: l.table("upserts")}), lines(want)...)
	if l.java != "rest" {
		same(t, l.DuckDB(t, "SELECT * FROM iceberg_scan('"+l.java+"/default/upserts')"), lines(want)...)
	}
	all := l.do(t, "upserts", "snapshots")
	if manifests, _ := strconv.Atoi(strings.Fields(all[len(all)-1])[2]); len(all) != 12 || manifests > 12 {
		t.Errorf("snapshots with their manifests: %q", all)
	}
}

// Java and PyIceberg read what Weir has compacted and expired. Rows move between partitions.
func testCompaction(t *testing.T, l lake) {
	for name, more := range map[string][]string{"copied": nil, "masked": masking} {
		table, want := l.table(name), model{}
		start(t, upserts(table, "truncate(1, name)")).write(want.apply(items(0, 200)...)...)
		s := start(t, maintainer(table, compacting(slices.Concat(more, expiring, []string{rewriteKey + "schedule.commit-count", "2"})...)))
		for round := range int64(4) {
			s.write(want.apply(changes(round)...)...)
			same(t, l.do(t, name, "read"), want.lines()...)
		}
		if all := l.do(t, name, "snapshots"); len(all) != 1 || strings.Contains(s.log.String(), "WARN") {
			t.Errorf("snapshots: %q\n%s", all, s.log.String())
		}
		same(t, l.PyIceberg(t, l.do(t, name, "metadata")[0]), want.lines()...)

		// Java expires what Weir has compacted, by the entries that mark files as deleted.
		s = start(t, maintainer(table, compacting(more...)))
		s.write(want.apply(changes(4)...)...)
		l.do(t, name, "append", lines(want.apply(item{1000, "java"}))...)
		l.do(t, name, "expire")
		same(t, l.do(t, name, "read"), want.lines()...)
	}
}

// A compaction changes no value, also of files from before a change of the schema.
func testCompactedTypes(t *testing.T, l lake) {
	l.do(t, "packed", "create", "2", allTypes())
	l.do(t, "packed", "append", strings.Replace(typedRow, "23:59:59.999|", "23:59:59.999999|", 1))
	l.do(t, "packed", "widen", "f", "double")
	l.do(t, "packed", "rename", "s", "text")
	want := append(l.do(t, "packed", "read"), "2"+strings.Repeat("|null", 18))
	start(t, iceberg.Sink[struct{ ID int32 }](iceberg.SinkConfig{Table: l.table("packed"), Properties: compacting()})).
		write(struct{ ID int32 }{2})
	if all := l.do(t, "packed", "snapshots"); !strings.Contains(all[len(all)-1], "replace") {
		t.Errorf("snapshots: %q", all)
	}
	same(t, l.do(t, "packed", "read"), want...)
	same(t, l.do(t, "packed", "verify"), "skipped 0")
}

// Other engines compact, expire and roll back while jobs read and write.
func testMaintenance(t *testing.T, l lake) {
	table := l.table("kept")
	s, f := startOn(t, table), follower{config: iceberg.SourceConfig{Table: table}}
	saved := s.prepare(item{1, "a"})
	s.commit(saved)
	f.expect(t, "1|a")
	l.do(t, "kept", "append", "2|b")
	l.do(t, "kept", "expire")
	startOn(t, table).commit(saved) // its snapshot is gone, and its file is not
	l.do(t, "kept", "compact")
	l.do(t, "kept", "rename", "name", "title")
	s.write(item{3, "c"})
	f.expect(t, "2|b", "3|c")
	l.do(t, "kept", "rename", "title", "name")
	same(t, l.do(t, "kept", "read"), "1|a", "2|b", "3|c")
	late := f
	l.do(t, "kept", "rollback")
	_, err := f.next(t)
	wantError(t, err, "rolled back")
	s.write(item{4, "d"})
	l.do(t, "kept", "expire")
	_, err = late.next(t)
	wantError(t, err, "expired before they were read")
	startOn(t, table).commit(saved)
	wantError(t, startOn(t, table).Commit(t.Context(), released(t, saved)), "committed, compacted and expired")
	same(t, l.do(t, "kept", "read"), "1|a", "2|b", "4|d")

	l.do(t, "kept", "tag", "old")
	l.do(t, "kept", "set", "history.expire.max-ref-age-ms", "1")
	start(t, iceberg.Sink[item](iceberg.SinkConfig{Table: table, Properties: compacting(expiring...)})).write(item{5, "e"})
	if left := l.do(t, "kept", "snapshots"); len(left) != 1 {
		t.Errorf("the tag has not expired: the snapshots are %q", left)
	}
	same(t, l.do(t, "kept", "read"), "1|a", "2|b", "4|d", "5|e")
}

func testRefusals(t *testing.T, l lake) {
	fails := func(columns, table, want string) {
		t.Helper()
		_, err := query(l.script, columns, table)
		wantError(t, err, want)
	}
	l.do(t, "v3", "create", "3", schema("id int"))
	l.do(t, "v3", "append", "1", "2")
	l.do(t, "v3", "add-default", "seven")
	expect(t, l.script, "id", "v3", "1", "2")
	fails("seven", "v3", "default value of format version 3")
	l.do(t, "v3", "delete-first-rows")
	expect(t, l.script, "id", "v3", "2")
	l.do(t, "v3", "add", "v", "variant")
	fails("id", "v3", "Iceberg type variant")
	l.do(t, "avro", "create", "2", schema("id int"))
	l.do(t, "avro", "append-avro", "1")
	fails("id", "avro", "has the format AVRO")
}

// Java appends while a sink commits. Its writes to a Hadoop catalog are not atomic on a local disk, so there they take turns.
func testConcurrent(t *testing.T, l lake) {
	s := startOn(t, l.table("shared"))
	for i := int64(0); i < 20; i += 2 {
		pending, done := s.prepare(items(i, i+1)...), make(chan error, 1)
		if l.java == "rest" {
			go func() { done <- s.Commit(t.Context(), pending) }()
		}
		l.do(t, "shared", "append", lines(items(i+1, i+2))...)
		if l.java != "rest" {
			done <- s.Commit(t.Context(), pending)
		}
		must(t, <-done)
	}
	same(t, l.do(t, "shared", "read"), lines(items(0, 20))...)
}

func crashChild(t *testing.T, args []string) {
	job := stream.NewJob("crash")
	table := iceberg.Table{Catalog: iceberg.Catalog{URI: args[0], Warehouse: args[1]}, Database: "default", Name: "killed"}
	values := stream.Map(stream.From(job, files.Lines(args[2], files.Watch()), stream.NoWatermarks[string]()), func(line *string) item {
		id, _ := strconv.ParseInt(*line, 10, 64)
		return item{id, "n" + *line}
	})
	values.To(crashtest.Sink(iceberg.Sink[item](iceberg.SinkConfig{Table: table, Properties: compacting(expiring...)})))
	crashtest.RunChild(t, job)
}

func testKill(t *testing.T, l lake) {
	const each = 1000
	input := t.TempDir()
	l.do(t, "killed", "create", "2", schema("id long!", "name string"))
	l.do(t, "killed", "partition", "id", "bucket[3]")
	crashtest.Run(t, t.TempDir(), []string{l.catalog.URI, l.catalog.Warehouse, input}, func(round int) {
		for part := range 2 {
			var text bytes.Buffer
			for i := range each / 2 {
				fmt.Fprintln(&text, round*each+part*each/2+i)
			}
			w, err := filesystem.Disk{}.Create(filepath.Join(input, fmt.Sprint(round, "-", part)))
			must(t, err)
			_, _ = w.Write(text.Bytes())
			must(t, w.Commit())
		}
	}, func() bool {
		r, _ := connectortest.ReadAll(iceberg.Source[item](iceberg.SourceConfig{Table: l.table("killed")})) // its snapshot may expire
		return len(r.Records) >= crashtest.Rounds*each
	})
	same(t, l.do(t, "killed", "read"), lines(items(0, crashtest.Rounds*each))...)
}

// testFaults puts a proxy with OAuth2 before the catalog.
func testFaults(t *testing.T, l lake) {
	target, _ := url.Parse(l.catalog.URI)
	forward := httputil.NewSingleHostReverseProxy(target)
	var tokens atomic.Int64
	var onCommit atomic.Pointer[http.HandlerFunc]
	proxy := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path == "/v1/oauth/tokens" && r.FormValue("client_secret") == "right":
			w.Header().Set("Content-Type", "application/json")
			_, _ = fmt.Fprintf(w, `{"access_token": "%d", "token_type": "bearer", "expires_in": 3600}`, tokens.Load())
		case r.Header.Get("Authorization") != fmt.Sprint("Bearer ", tokens.Load()):
			w.WriteHeader(http.StatusUnauthorized)
		case r.Method == http.MethodPost && onCommit.Load() != nil:
			(*onCommit.Swap(nil))(w, r)
		default:
			forward.ServeHTTP(w, r)
		}
	}))
	defer proxy.Close()
	table := l.table("faults")
	table.Catalog = iceberg.Catalog{URI: proxy.URL, TLS: proxy.Client().Transport.(*http.Transport).TLSClientConfig}
	for key, want := range map[string]string{"token": "401 Unauthorized", "credential": "refuses 'credential'"} {
		table.Catalog.Properties = map[string]string{key: "hunter2"}
		_, err := connectortest.ReadAll(iceberg.Source[item](iceberg.SourceConfig{Table: table}))
		wantError(t, err, want)
	}
	table.Catalog.Properties = map[string]string{"credential": "id:right"}
	s := startOn(t, table)
	answer := func(status int) http.HandlerFunc { // the commit succeeds, and the client is told otherwise
		return func(w http.ResponseWriter, r *http.Request) {
			forward.ServeHTTP(httptest.NewRecorder(), r)
			w.WriteHeader(status)
		}
	}
	// apache/iceberg 14425: a request that has timed out reaches the catalog just before its retry.
	var late http.HandlerFunc = func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		var retry http.HandlerFunc = func(w http.ResponseWriter, again *http.Request) {
			first := again.Clone(again.Context())
			first.Body, first.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
			forward.ServeHTTP(httptest.NewRecorder(), first)
			forward.ServeHTTP(w, again)
		}
		onCommit.Store(&retry)
		w.WriteHeader(http.StatusGatewayTimeout)
	}
	other := startOn(t, l.table("faults"))
	var conflict http.HandlerFunc = func(w http.ResponseWriter, r *http.Request) {
		l.do(t, "faults", "append", "4|n4")
		forward.ServeHTTP(w, r)
	}
	for i, fault := range []http.HandlerFunc{answer(http.StatusBadGateway), answer(http.StatusConflict), late, conflict} {
		onCommit.Store(&fault)
		tokens.Add(1) // the old one is revoked
		s.write(items(int64(i), int64(i+1))...)
	}
	pending := other.prepare(item{5, "n5"})
	l.Kill()
	done := make(chan error)
	go func() { done <- other.Commit(t.Context(), pending) }()
	l.Start()
	must(t, <-done)
	same(t, l.do(t, "faults", "read"), lines(items(0, 6))...)
	must(t, execute(l.script+"ALTER TABLE faults RENAME TO `a b+c`"))
	if names, err := l.catalog.Tables(t.Context(), "default"); !slices.Contains(names, "a b+c") {
		t.Errorf("tables: %q, %v", names, err)
	}
}

func testOutages(t *testing.T, l lake) {
	link := connectortest.NewLink(t, l.Address)
	verifyOutages(t, link, iceberg.Catalog{URI: "http://" + link.Addr().String()}, l.table)
}

// verifyOutages takes a catalog that is reached through link, and its tables without the link.
func verifyOutages(t *testing.T, link *connectortest.Link, through iceberg.Catalog, direct func(name string) iceberg.Table) {
	through.RetryTimeout = 200 * time.Millisecond
	n := 0
	linked := func(name string) iceberg.Table {
		table := direct(name)
		table.Catalog = through
		return table
	}
	startOn(t, direct("outage")).write(items(0, 50)...)
	connectortest.VerifySourceOutages(t, link, iceberg.Source[item](iceberg.SourceConfig{Table: linked("outage")}), items(0, 50))
	connectortest.VerifySinkOutages(t, link, connectortest.SinkCase[item]{
		Records: items(0, 12), New: func(t testing.TB) (connectors.Sink[item], func() []item) {
			n++
			name := fmt.Sprint("outage", n)
			startOn(t, direct(name))
			return iceberg.Sink[item](iceberg.SinkConfig{Table: linked(name)}), func() []item {
				r, err := connectortest.ReadAll(iceberg.Source[item](iceberg.SourceConfig{Table: direct(name)}))
				must(t, err)
				return r.Values()
			}
		},
	})
}

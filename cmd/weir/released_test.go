//go:build linux

package main

import (
	"archive/zip"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/internal/testing/servertest"
	"github.com/weirstream/weir/internal/testing/wait"
)

// Release 0.5 wrote the archives in releasedDir, through the flag below. They must not be written again.
//
// Each has the checkpoint of a pipeline that was killed, and its target. The target has the rows of 1-applied.sql. The changes of
// 2-pending.sql are only in the checkpoint's pending commits. The test brings a new source to the checkpoint's position, resumes the
// pipeline, and runs 3-after.sql.
const releasedDir = "testdata/released-0.5/"

var releasedWeir = flag.String("released.weir", "", "a release's binary, with which TestReleasedPipelines writes the missing archives")

// releasedSource is a new server for the source of a pipeline.
type releasedSource struct {
	section string // of the pipeline file
	schema  string
	run     func(script string)
	// catchUp brings the server to the position of the checkpoint. It also adds item 99 before that, which only a new snapshot would copy.
	catchUp func()
}

// releasedSink is a new server for the target of a pipeline. Its functions work in the user's folder.
type releasedSink struct {
	section string
	// save writes the target to files before the pending commits are made, and load reads those. Either may be nil.
	save, load func()
	// undo, unless it is nil, reverses what the sink has committed since the checkpoint completed.
	undo func(completed time.Time)
	// read returns the rows of a table, with spaces between the values and NULL for none.
	read func(schema, table string, columns ...string) ([]string, error)
}

// releasedTable is the expected content of a target. It has a space between its columns, and a comma between its rows.
type releasedTable struct{ name, columns, rows string }

var (
	releasedItems = releasedTable{"items", "id title price made stock",
		"1 pen 9.75 2024-02-29 NULL,3 pad 3.25 1999-12-31 30,5 bag 5.25 2026-05-05 50,6 cap 6.25 2001-01-01 NULL,7 née 7.25 2025-07-07 70"}
	releasedNotes  = releasedTable{"notes", "body", "equal,equal,equal,pending,pending"}
	releasedShards = releasedTable{"shards", "id n", "1 10,3 30,4 40,5 50"}
	releasedTables = []releasedTable{releasedItems, releasedNotes, releasedShards}
)

func TestReleasedPipelines(t *testing.T) {
	for _, c := range []struct {
		name   string
		source func(*pipelineScene) releasedSource
		sink   func(*pipelineScene) releasedSink
		want   []releasedTable
	}{
		{"postgres-iceberg", releasedPostgres, releasedIceberg, releasedTables},
		{"mariadb-jdbc", releasedMariaDB, releasedJDBC, releasedTables},
		{"postgres-clickhouse", releasedPostgres, releasedClickHouse, releasedTables},
		// This sink takes no table without a key.
		{"postgres-elasticsearch", releasedPostgres, releasedElasticsearch, []releasedTable{releasedItems, releasedShards}},
		// The new broker has only the later messages, and the commit of the pending transaction.
		{"postgres-kafka", releasedPostgres, releasedKafka, []releasedTable{
			{"items", "op id title stock", "c 5 bag 50,d 4 NULL NULL,u 3 pad 30"}, {"notes", "op body", "d brief"}, {"shards", "op id", "c 5,d 2"},
		}},
		{"mongodb-jdbc", releasedMongoDB, releasedJDBC, []releasedTable{{"items", "_id", "1,3,5,6,7"}}},
	} {
		t.Run(c.name, func(t *testing.T) {
			archive := releasedDir + c.name + ".zip"
			if _, err := os.Stat(archive); err != nil && *releasedWeir != "" {
				t.Run("write", func(t *testing.T) { newReleasedPipeline(t, c.source, c.sink).write(archive) })
			}
			newReleasedPipeline(t, c.source, c.sink).resume(archive, c.want)
		})
	}
}

type releasedPipeline struct {
	*pipelineScene
	source releasedSource
	sink   releasedSink
}

func newReleasedPipeline(
	t *testing.T, source func(*pipelineScene) releasedSource, sink func(*pipelineScene) releasedSink,
) releasedPipeline {
	if os.Getenv("WEIR_TEST_DATABASES") == "" {
		t.Skip("make test-released-pipelines runs this with the servers")
	}
	p := releasedPipeline{pipelineScene: &pipelineScene{user: newDeployer(t)}}
	if strings.Contains(t.Name(), "mongodb") && os.Getenv("WEIR_TEST_MONGODB") == "" {
		t.Skip("make test-released-pipelines runs this with MongoDB")
	}
	p.sink = sink(p.pipelineScene)
	p.source = source(p.pipelineScene)
	p.put("pipeline.yaml", fmt.Sprintf("source: {%s}\nsink: {%s}\npipeline: {schema.change.behavior: evolve, parallelism: 2}\n"+
		`route: [{source-table: '%[3]s.shard_\.*', sink-table: %[3]s.shards}]`, p.source.section, p.sink.section, p.source.schema))
	return p
}

const releasedRun = " run pipeline.yaml --local --checkpoint-dir checkpoints"

func (p releasedPipeline) resume(archive string, want []releasedTable) {
	files, err := zip.OpenReader(archive)
	p.must(err)
	p.must(errors.Join(os.CopyFS(p.dir, files), files.Close()))
	if p.sink.load != nil {
		p.sink.load()
	}
	p.source.catchUp()
	p.background(p.env, "weir"+releasedRun+" --restore latest --checkpoint-interval 200ms")
	p.source.run("3-after")
	for _, table := range want {
		p.await(table)
	}
}

func (p releasedPipeline) await(want releasedTable) {
	wait.For(p.t, "the target has "+want.name, func() error {
		rows, err := p.sink.read(p.source.schema, want.name, strings.Fields(want.columns)...)
		slices.Sort(rows)
		if got := strings.Join(rows, ","); err != nil || got != want.rows {
			wait.Elapse(200 * time.Millisecond) // reading a table is expensive
			return errors.Join(err, fmt.Errorf("got  %s\nwant %s", got, want.rows))
		}
		return nil
	})
}

// write runs the release twice. The first run applies 1-applied.sql, and the second is killed at its first checkpoint.
func (p releasedPipeline) write(archive string) {
	p.source.run("1-applied")
	job := p.background(p.env, *releasedWeir+releasedRun+" --checkpoint-interval 500ms")
	wait.Until(p.t, "the target has the items", func() bool {
		rows, err := p.sink.read(p.source.schema, "items", "1")
		return err == nil && len(rows) == 4
	})
	wait.Elapse(10 * time.Second) // for the other tables; the test that follows fails if that is too short
	p.must(job.Process.Signal(os.Interrupt))
	p.must(job.Wait())
	if p.sink.save != nil {
		p.sink.save()
	}
	p.source.run("2-pending")
	manifests := func() []string {
		found, _ := filepath.Glob(p.dir + "/checkpoints/*/chk-*/manifest.json") // the pattern is valid
		return found
	}
	older := manifests()
	job = p.background(p.env, *releasedWeir+releasedRun+" --restore latest --checkpoint-interval 20s")
	var newer []string
	wait.Until(p.t, "a checkpoint has completed", func() bool {
		newer = slices.DeleteFunc(manifests(), func(name string) bool { return slices.Contains(older, name) })
		return len(newer) > 0
	})
	p.must(job.Process.Kill())
	job.Wait()
	manifest, err := os.Stat(newer[0])
	p.must(err)
	if p.sink.undo != nil {
		p.sink.undo(manifest.ModTime())
	}
	for _, name := range older {
		p.must(os.RemoveAll(filepath.Dir(name)))
	}
	archive, err = filepath.Abs(archive)
	p.must(err)
	p.shell("python3 -m zipfile -c " + archive + " checkpoints target*")
}

func (s *pipelineScene) must(err error) {
	if s.t.Helper(); err != nil {
		s.t.Fatal(err)
	}
}

func (s *pipelineScene) put(name, text string) {
	s.must(os.WriteFile(filepath.Join(s.dir, name), []byte(text), 0o600))
}

func (s *pipelineScene) get(name string) string {
	text, err := os.ReadFile(filepath.Join(s.dir, name))
	s.must(err)
	return string(text)
}

func (s *pipelineScene) releasedScript(name string) string {
	text, err := os.ReadFile(releasedDir + name + ".sql")
	s.must(err)
	return string(text)
}

// releasedPostgres relies on a new server giving the tables the same OIDs as the one that the release has read.
func releasedPostgres(s *pipelineScene) releasedSource {
	s.db = servertest.Postgres(s.t)
	// The release's positions lie between these two segments of the log. A new server begins before the first.
	const firstSegment, lastSegment = 3, 5
	skipTo := func(segment int) {
		for at := 0; at < segment; {
			s.sql("SELECT pg_logical_emit_message(false, 'filler', ''); SELECT pg_switch_wal()")
			s.must(s.db.DB.QueryRow("SELECT div(pg_current_wal_insert_lsn() - '0/0', 16 << 20)::integer").Scan(&at))
		}
	}
	return releasedSource{
		section: fmt.Sprintf(`type: postgres, hostname: 127.0.0.1, port: %d, username: weir, password: unchecked, `+
			`tables: 'postgres.public.\.*', slot.name: lake`, s.db.Port),
		schema: "public",
		run: func(script string) {
			skipTo(firstSegment)
			s.sql(s.releasedScript(script))
		},
		catchUp: func() {
			s.adoptSystemID()
			s.sql(s.releasedScript("1-applied"))
			s.sql(`CREATE PUBLICATION lake FOR TABLE items, notes, shard_1, shard_2;
				COMMENT ON PUBLICATION lake IS 'Created by Weir, with the replication slot lake'`)
			s.sql(s.releasedScript("2-pending") + "INSERT INTO items (id) VALUES (99)")
			s.sql("SELECT pg_create_logical_replication_slot('lake', 'pgoutput')")
			skipTo(lastSegment)
		},
	}
}

// adoptSystemID gives the server the system identifier that the checkpoint has recorded, so that it counts as the same server.
func (s *pipelineScene) adoptSystemID() {
	var id uint64
	for _, encoded := range regexp.MustCompile(`ey[\w+/]+=*`).FindAllString(s.shell("cat checkpoints/*/chk-*/manifest.json"), -1) {
		position, _ := base64.StdEncoding.DecodeString(encoded) // other strings may match too
		if _, rest, found := strings.Cut(string(position), `"system":"`); found {
			_, err := fmt.Sscanf(rest, "%d", &id)
			s.must(err)
		}
	}
	<-s.db.ShutDown()
	s.db.Kill()
	// The identifier begins the control file. pg_resetwal corrects that file's checksum, and begins a log that has the identifier too.
	data := s.db.Dir + "/data"
	control, err := os.OpenFile(data+"/global/pg_control", os.O_WRONLY, 0)
	s.must(err)
	s.must(errors.Join(binary.Write(control, binary.NativeEndian, id), control.Close()))
	asOwner := s.db.Args[:slices.Index(s.db.Args, "-D")]
	s.shell(fmt.Sprintf("%spg_resetwal -f %s", strings.TrimSuffix(strings.Join(asOwner, " "), "postgres"), data))
	s.db.Start()
}

// releasedMariaDB relies on the same statements getting the same places in the log.
func releasedMariaDB(s *pipelineScene) releasedSource {
	db := servertest.MariaDB(s.t, "--log-bin=log", "--server-id=1", "--binlog-format=ROW", "--character-set-server=utf8mb4")
	execute := func(statements string) {
		_, err := db.DB.Exec("CREATE DATABASE IF NOT EXISTS shop; USE shop; " + statements)
		s.must(err)
	}
	run := func(script string) {
		execute(strings.Replace(s.releasedScript(script), "ALTER TABLE notes REPLICA IDENTITY FULL;", "", 1))
	}
	return releasedSource{
		section: `type: mysql, hostname: 127.0.0.1, username: root, password: '', tables: 'shop.\.*', port: ` + strconv.Itoa(db.Port),
		schema:  "shop",
		run:     run,
		catchUp: func() {
			run("1-applied")
			run("2-pending")
			_, err := db.DB.Exec("SET sql_log_bin = 0; INSERT INTO shop.items (id) VALUES (99); SET sql_log_bin = 1")
			s.must(err)
		},
	}
}

// releasedMongoDB relies on a new replica set accepting an older resume token. Its stream then has all of its changes, so the server
// does not get the older documents: the target can have those only from the archive.
func releasedMongoDB(s *pipelineScene) releasedSource {
	server, prefix, port := servertest.New(s.t, "WEIR_TEST_MONGODB", "test-released-pipelines")
	server.Args = []string{
		prefix + "/bin/mongod", "--bind_ip", "127.0.0.1", "--port", fmt.Sprint(port), "--nounixsocket", "--quiet", "--dbpath", server.Dir,
		"--replSet", "set", "--wiredTigerCacheSizeGB", "0.25", "--setParameter", "periodicNoopIntervalSecs=1",
	}
	server.Ready = servertest.Listens(server.Address)
	server.Start()
	python := func(script string) {
		servertest.Python(s.t, prefix, fmt.Sprintf("import pymongo, time\nclient = pymongo.MongoClient(%q, directConnection=True)\n"+
			"items = client.shop.items\n%s", server.Address, script))
	}
	python(fmt.Sprintf(`client.admin.command("replSetInitiate", {"_id": "set", "members": [{"_id": 0, "host": %q}]})
while not client.admin.command("hello")["isWritablePrimary"]: time.sleep(0.05)`, server.Address))
	scripts := map[string]string{
		"1-applied": "items.insert_many({'_id': n, 'n': n} for n in (1, 2, 3, 6))",
		"2-pending": "items.delete_one({'_id': 2}); items.insert_many({'_id': n, 'n': n} for n in (4, 7))",
		"3-after":   "items.insert_many({'_id': n, 'n': n} for n in (4, 5)); items.delete_one({'_id': 4})",
	}
	return releasedSource{
		section: fmt.Sprintf("type: mongodb, hosts: '%s', tables: shop.items", server.Address),
		schema:  "shop",
		run:     func(script string) { python(scripts[script]) },
		catchUp: func() { python("client.shop.create_collection('items')") },
	}
}

//go:build linux

package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/testing/servertest"
	"github.com/weirstream/weir/web"
)

// newPostgresUser is a user whose psql reaches an empty server.
func newPostgresUser(t *testing.T) *pipelineScene {
	if os.Getenv("WEIR_TEST_PIPELINES") == "" {
		t.Skip("needs PostgreSQL: make test-pipeline-commands")
	}
	db := servertest.Postgres(t)
	u := newDeployer(t, "PGHOST=127.0.0.1", fmt.Sprint("PGPORT=", db.Port), "PGUSER=weir", "PGPASSWORD=unchecked", "PGDATABASE=postgres")
	u.hasPostgres = true
	return &pipelineScene{user: u, db: db}
}

func TestOperatePipelineRecipe(t *testing.T) { newPostgresUser(t).follow(pipelineRecipe, false) }

func TestOperatePipelineOfTheReadme(t *testing.T) { newPostgresUser(t).follow("README.md", false) }

const operatedFile = `source:
  type: postgres
  hostname: 127.0.0.1
  port: %d
  username: weir
  password: "%s"
  tables: postgres.public.\.*
  slot.name: lake
  heartbeat.interval: 30s
sink:
  type: iceberg
  catalog.properties.type: hadoop
  catalog.properties.warehouse: %s/warehouse
route:
  - {source-table: public.shard_\.*, sink-table: public.shards}
  - {source-table: public.absent, sink-table: public.never}
  - {source-table: public.<b>odd/name, sink-table: public.odd}
transform:
  - source-table: public.notes
    projection: id, UPPER(note) AS note, price, NOW() AS seen
    filter: id <> 13
pipeline:
  name: bank
  schema.change.behavior: evolve
`

// operatedPipeline starts a node, and writes pipeline.yaml for the tables of pgbench and some more.
func operatedPipeline(t *testing.T) (s *pipelineScene, file string) {
	s = newPostgresUser(t)
	s.shell("pgbench -iq")
	s.sql(`DELETE FROM pgbench_accounts WHERE aid > 20000; ALTER TABLE pgbench_history REPLICA IDENTITY FULL;
		CREATE TABLE notes (id integer PRIMARY KEY, note text, price numeric(6, 2));
		INSERT INTO notes SELECT n, 'note ' || n, n FROM generate_series(1, 50) n;
		CREATE TABLE "<b>odd/name" (code text PRIMARY KEY, at timestamptz, tags text[], doc jsonb, data bytea, ratio real);
		INSERT INTO "<b>odd/name" VALUES ('it''s', now(), '{a,NULL}', '{"a": 1}', '\x00ff', 0.1), ('b', NULL, NULL, NULL, NULL, 'NaN');
		CREATE TABLE shard_1 (id integer PRIMARY KEY, a text); INSERT INTO shard_1 VALUES (1, 'a');
		CREATE TABLE shard_2 (id integer PRIMARY KEY, b text); INSERT INTO shard_2 VALUES (2, 'b')`)
	file = fmt.Sprintf(operatedFile, s.db.Port, pipelinePassword, s.dir)
	if err := os.WriteFile(filepath.Join(s.dir, "pipeline.yaml"), []byte(file), 0o600); err != nil {
		t.Fatal(err)
	}
	return s, file
}

func (s *pipelineScene) startNode() (kill func()) {
	node := s.background(s.env, "weir start --slots 3 --data-dir node -D execution.checkpointing.interval=3s")
	s.until("weir list && echo ready", "ready")
	return func() { node.Process.Kill(); node.Wait() }
}

// rest sends a request to the node, and returns its response.
func (s *pipelineScene) rest(method, path string, body any) string {
	s.t.Helper()
	encoded, _ := json.Marshal(body)
	request, _ := http.NewRequest(method, "http://"+strings.TrimSpace(s.shell("echo $WEIR_NODE"))+path, bytes.NewReader(encoded))
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		s.t.Fatal(err)
	}
	defer response.Body.Close()
	out, _ := io.ReadAll(response.Body)
	return string(out)
}

// shows checks that a text has some parts, and not the password.
func (s *pipelineScene) shows(text string, parts ...string) {
	s.t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) || strings.Contains(text, "a> secret") {
			s.t.Errorf("this lacks %q, or has the password:\n%s", part, text)
		}
	}
}

// unlogged runs statements that the pipeline does not learn of. Logical decoding skips a table that is marked as being rewritten.
func (s *pipelineScene) unlogged(statements string) {
	const mark = "UPDATE pg_class SET relrewrite = %s WHERE relkind = 'r' AND relnamespace = 'public'::regnamespace"
	s.sql(fmt.Sprintf("BEGIN; "+mark+"; %s; "+mark+"; COMMIT", "oid", statements, "0"))
}

// differences verifies the pipeline, and returns the keys that differ.
func (s *pipelineScene) differences() (keys []string) {
	s.t.Helper()
	out, status := s.try("weir verify bank --json 2> progress")
	var all []web.TableComparison
	if err := json.Unmarshal([]byte(out), &all); err != nil || len(all) == 0 {
		s.t.Fatalf("%v:\n%s%s", err, out, s.shell("cat progress"))
	}
	for _, c := range all {
		if c.Problem != "" {
			keys = append(keys, c.Target+": "+c.Problem)
		}
		for _, d := range c.Differences {
			keys = append(keys, fmt.Sprintf("%s: %s %d/%d", c.Target, d.Key, d.SourceRows, d.TargetRows))
		}
	}
	if (status == 0) != (keys == nil) {
		s.t.Errorf("the exit status is %d for %q", status, keys)
	}
	return keys
}

func (s *pipelineScene) verified(want ...string) {
	s.t.Helper()
	if got := s.differences(); !slices.Equal(got, want) {
		s.t.Fatalf("got  %q\nwant %q", got, want)
	}
}

// While pgbench writes, verify reports exactly the rows that were changed behind the job's back, and a reload repairs them.
func TestOperatePipelineVerify(t *testing.T) {
	s, _ := operatedPipeline(t)
	s.shows(s.shell("weir run pipeline.yaml --check"), "line 9: source: the key 'heartbeat.interval' is ignored", "public.absent")
	s.startNode()
	s.shows(s.shell("weir run pipeline.yaml --detached"), "'heartbeat.interval' is ignored")
	s.verified()
	s.background(s.env, "pgbench -n -c 2 -R 100 -T 3600")
	s.sql("INSERT INTO shard_2 VALUES (1, 'moved'); DELETE FROM shard_1")
	s.verified()
	s.unlogged(`UPDATE notes SET note = 'other' WHERE id IN (2, 13); UPDATE notes SET note = upper(note) WHERE id = 3;
		DELETE FROM notes WHERE id = 4; INSERT INTO shard_2 VALUES (3, 'c'); UPDATE "<b>odd/name" SET tags = '{a}' WHERE ratio = 0.1::real;
		INSERT INTO pgbench_accounts VALUES (0, 1, 0); INSERT INTO pgbench_history (tid) VALUES (-1), (-1)`)
	const history = "public.pgbench_history: tid = -1, bid = NULL, aid = NULL, delta = NULL, mtime = NULL, filler = NULL 2/0"
	s.verified("public.notes: id = 2 1/1", "public.notes: id = 4 0/1", "public.odd: code = 'it''s' 1/1",
		"public.pgbench_accounts: aid = 0 1/0", history, "public.shards: id = 3 1/0")
	s.refused("weir verify bank public.notes", 1, "id = 4: only in the target")
	for _, table := range []string{"'<b>odd/name'", "notes", "pgbench_accounts", "pgbench_history", "shard_1"} { // and with it shard_2
		s.shell("weir pipeline reload bank public." + table)
	}
	s.verified()
}

// A pipeline is submitted as YAML, stops a table, restarts, rescales, is upgraded, and is cancelled.
func TestOperatePipelineJob(t *testing.T) {
	s, file := operatedPipeline(t)
	kill := s.startNode()
	var prepared web.Prepared // as the Kubernetes operator asks for it
	settings := map[string]string{"execution.checkpointing.interval": "1min", "table.other": "1"}
	shown := s.rest("POST", "/weir/v1/prepare", web.Preparation{
		Kind: web.PipelineJob, Location: s.dir + "/pipeline.yaml", Submission: web.Submission{Parallelism: 2, Settings: settings},
	})
	json.Unmarshal([]byte(shown), &prepared)
	if p := prepared.Submission; p.Params["name"] != "bank" || p.Parallelism != 2 || len(p.Settings) != 1 || len(prepared.Notes) != 2 {
		t.Errorf("the prepared job is %s", shown)
	}
	s.shows(s.rest("POST", "/weir/v1/jobs", web.Submission{Program: "cdc-pipeline", Params: map[string]string{"definition": file}}),
		"'heartbeat.interval' is ignored")
	s.verified()
	s.sql("UPDATE notes SET price = 'NaN' WHERE id = 1; ALTER TABLE pgbench_tellers ADD extra integer; UPDATE pgbench_tellers SET extra = 1")
	stopped := func() {
		s.t.Helper()
		s.until("weir list", "stopped tables: 1")
		s.shows(s.shell("weir info bank; weir info bank --json"), "public.notes is stopped", "column price", "pipeline reload")
		s.shows(s.shell("weir why bank"), "stopped copying public.notes")
		s.shows(s.rest("GET", "/weir/v1/watch", nil), "stopped copying public.notes")
		s.refused("weir pipeline status bank", 1, "extra")
	}
	stopped()
	if metrics := s.rest("GET", "/metrics", nil); !slices.ContainsFunc(strings.Split(metrics, "\n"), func(line string) bool {
		return strings.HasPrefix(line, "weir_jobmanager_job_stopped_tables{") && strings.HasSuffix(line, " 1")
	}) {
		t.Errorf("no metric counts the stopped table:\n%.2000s", metrics)
	}
	s.refused("weir pipeline reload bank public.note", 3, "public.notes")
	kill()
	kill = s.startNode()
	s.shell("weir rescale bank --parallelism 2")
	stopped()
	s.sql("UPDATE notes SET price = 1 WHERE id = 1")
	s.shell("weir pipeline reload bank public.notes")
	kill()
	s.startNode()
	s.verified()
	s.sql("CREATE TABLE later (n integer)")
	s.until("weir pipeline status bank || true", `"later" REPLICA IDENTITY FULL`)
	s.sql("ALTER TABLE later REPLICA IDENTITY FULL")
	s.sql("ALTER TABLE pgbench_branches RENAME TO branches")
	s.until("weir verify bank && echo verified", "verified") // the renamed table is stopped until its copy begins

	s.shell("sed -i 's/UPPER(note)/LOWER(note)/' pipeline.yaml; weir run pipeline.yaml --replace bank --reload public.notes")
	s.verified()
	s.shows(s.shell("weir stop bank"), "resume with", "slot lake")
	s.shell("weir resume bank --from-savepoint $(weir list --json | grep -m1 '\"id\"' | cut -d'\"' -f4)")
	s.verified()
	out := s.shell("weir cancel bank")
	_, statements, named := strings.Cut(out, "run in the database postgres: ")
	if !named {
		t.Fatalf("cancel does not name the slot:\n%s", out)
	}
	s.patiently("the slot is dropped", func() error { _, err := s.db.DB.Exec(statements); return err })
	s.shows(s.shell("psql -Atc 'SELECT (SELECT count(*) FROM pg_replication_slots) + (SELECT count(*) FROM pg_publication)'"), "0")
}

// Without a cluster, a stopped table resumes with --reload. The cluster then takes a snapshot, which is verified after its end.
func TestOperatePipelineLocally(t *testing.T) {
	s, _ := operatedPipeline(t)
	s.shell(`sed -i 's/tables: .*/tables: postgres.public.notes/' pipeline.yaml`)
	const run = "weir run pipeline.yaml --local --checkpoint-dir checkpoints --checkpoint-interval 1s"
	sum := fmt.Sprintf(`weir sql --local --output csv -e "SET 'execution.runtime-mode' = 'batch';
		CREATE CATALOG lake WITH ('type' = 'iceberg', 'catalog-type' = 'hadoop', 'warehouse' = '%s/warehouse');
		SELECT SUM(price) FROM lake.public.notes"`, s.dir)
	s.refused(run+" --reload public.notes", 2, "--reload needs --restore")
	job := s.background(s.env, run+" > out 2>&1")
	s.until(sum, "1262.00")
	s.sql("UPDATE notes SET price = 'NaN' WHERE id = 1")
	s.until("cat out", "a table is stopped")
	job.Process.Signal(os.Interrupt)
	job.Wait()
	s.sql("UPDATE notes SET price = 101 WHERE id = 1")
	s.refused(run+" --restore latest --reload public.other", 2, "does not select the table")
	job = s.background(s.env, run+" --restore latest --reload public.notes")
	s.until(sum, "1362.00")
	job.Process.Kill()

	s.startNode()
	s.shell(`sed -i 's/slot.name: .*/&\n  scan.startup.mode: snapshot/; s|/warehouse|/other|' pipeline.yaml; weir run pipeline.yaml`)
	s.verified()
	s.sql("DELETE FROM notes WHERE id = 5")
	s.verified("public.notes: id = 5 0/1")
}

// MariaDB is copied into PostgreSQL on a cluster with users, and the target is changed behind the job's back.
func TestOperatePipelineAsUsers(t *testing.T) {
	s := newPostgresUser(t)
	source := servertest.MariaDB(t, "--log-bin=binlog", "--server-id=1", "--binlog-format=ROW", "--binlog-row-metadata=FULL")
	if _, err := source.DB.Exec(`CREATE DATABASE shop; USE shop;
		CREATE TABLE items (code VARCHAR(9) PRIMARY KEY, price DECIMAL(6, 2), at DATETIME(3), flag TINYINT(1), ratio FLOAT, data BLOB);
		INSERT INTO items VALUES ('a', 1.5, '2024-02-29 01:02:03.456', 1, 0.1, x'00ff'), ('b', NULL, NULL, NULL, NULL, NULL)`); err != nil {
		t.Fatal(err)
	}
	s.shell(fmt.Sprintf(`cat > pipeline.yaml <<'END'
source: {type: mysql, hostname: 127.0.0.1, port: %d, username: root, tables: shop.\.*}
sink: {type: jdbc, url: "jdbc:postgresql://127.0.0.1:%d/postgres", username: weir, password: "%s"}
pipeline: {name: bank}
END
echo "roles: {viewer: {users: ['*']}, operator: {groups: [deploy]}}" > access.yaml
weir token new owner --group deploy --days 1 --access-file access.yaml > owner.token
weir token new guest --days 1 --access-file access.yaml > guest.token
weir secret new cluster.secret; weir secret ca cluster.secret > ca.pem`, source.Port, s.db.Port, pipelinePassword))
	s.background(s.env, "weir start --slots 1 --data-dir node --secret-file cluster.secret -D weir.access.file=access.yaml")
	const owner, guest = " --ca ca.pem --token-file owner.token", " --ca ca.pem --token-file guest.token"
	s.until("weir list"+owner+" && echo ready", "ready")
	s.shell("weir run pipeline.yaml --detached" + owner + "; weir verify bank" + owner)
	s.sql("UPDATE shop.items SET price = 2 WHERE code = 'a'; INSERT INTO shop.items (code) VALUES ('A')")
	s.refused("weir verify bank"+owner, 1, "differing keys: 2\n  code = 'A': only in the target\n  code = 'a': the values differ")
	s.shows(s.shell("weir pipeline status bank"+guest), "shop.items", "following")
	s.refused("weir verify bank"+guest, 1, "state")
	s.refused("weir pipeline reload bank shop.items"+guest, 1, "control")
	s.shell("weir pipeline reload bank shop.items" + owner + "; weir verify bank" + owner)
	s.shows(s.shell("grep '\"owner\"' node/audit.log"), "/pipeline/tables/shop.items/reload", "/pipeline/verify")
	if out := s.shell("weir cancel bank" + owner); strings.Contains(out, "slot") {
		t.Errorf("MariaDB has no slots: %s", out)
	}
}

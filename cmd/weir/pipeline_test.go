//go:build linux

package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/internal/testing/servertest"
	"github.com/weirstream/weir/internal/testing/wait"
)

const pipelinePassword = "it's <a> secret"

const pipelineFile = `source:
  type: postgres
  hostname: 127.0.0.1
  port: %d
  username: weir
  password: "%s"
  tables: postgres.public.\.*
  slot.name: lake
sink:
  type: iceberg
  catalog.properties.type: rest
  catalog.properties.uri: http://%s
  sink.compaction.enabled: true
  sink.compaction.commit.interval: 5
  partition.key: lake.Stock Level:month(day)
route:
  - source-table: public.\.*
    sink-table: lake.<>
    replace-symbol: <>
pipeline:
  name: bank
  parallelism: 2
  schema.change.behavior: evolve
`

// pipelineScene is PostgreSQL with pgbench's tables, Iceberg's REST catalog, and a user who has a pipeline between them.
type pipelineScene struct {
	*user
	db           *servertest.Database
	catalog      string // its address
	python, data string
	marks        int
}

func newPipelineScene(t *testing.T) *pipelineScene {
	catalog, jars, port := servertest.New(t, "WEIR_TEST_PIPELINES", "test-pipelines")
	catalog.Args = servertest.Java("-XX:+UseSerialGC", "-cp", jars+":"+jars+"/*", "Server", catalog.Dir, fmt.Sprint(port))
	catalog.Ready = servertest.Listens(catalog.Address)
	catalog.Start()
	s := &pipelineScene{user: newDeployer(t), db: servertest.Postgres(t), catalog: catalog.Address, python: jars + "/python/bin/python3"}
	s.data, _ = filepath.Abs("testdata/pipeline")
	s.shell(fmt.Sprintf("pgbench -iq %q; psql -Xq -v ON_ERROR_STOP=1 -f %s/tables.sql %[1]q", s.db.URL, s.data))
	text := fmt.Sprintf(pipelineFile, s.db.Port, pipelinePassword, s.catalog)
	if err := os.WriteFile(filepath.Join(s.dir, "pipeline.yaml"), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return s
}

func (s *pipelineScene) sql(statements string) {
	s.t.Helper()
	if _, err := s.db.DB.Exec(statements); err != nil {
		s.t.Fatalf("%s: %v", statements, err)
	}
}

// background starts a command, which the test kills at its end. A failed test shows the end of its output.
func (s *pipelineScene) background(env []string, command string) *exec.Cmd {
	log, err := os.CreateTemp(s.dir, "log")
	if err != nil {
		s.t.Fatal(err)
	}
	c := exec.Command("bash", "-c", "exec "+command)
	c.Dir, c.Env, c.Stdout, c.Stderr = s.dir, env, log, log
	if err := c.Start(); err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() {
		c.Process.Kill()
		c.Wait()
		log.Close()
		out, _ := os.ReadFile(log.Name())
		if strings.Contains(string(out), pipelinePassword) {
			s.t.Errorf("%s has printed the password", command)
		}
		if s.t.Failed() {
			s.t.Logf("%s:\n%s", command, out[max(0, len(out)-4000):])
		}
	})
	return c
}

func (s *pipelineScene) pgbench(flags string) *exec.Cmd {
	const command = "pgbench %s -c 2 -R 40 -T 3600 -b tpcb-like -f %s/writes.sql --max-tries 10 %q"
	return s.background(s.env, fmt.Sprintf(command, flags, s.data, s.db.URL))
}

// java runs a command of Iceberg's Java library on a table.
func (s *pipelineScene) java(table, command string) (string, error) {
	response, err := http.Post("http://"+s.catalog+"/do", "text/plain", strings.NewReader("rest\nlake."+table+"\n"+command))
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	out, err := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s %s: %.300s", command, table, out)
	}
	return string(out), err
}

// patiently waits for as long as a loaded machine may need to elect a leader and restore a job.
func (s *pipelineScene) patiently(what string, try func() error) {
	s.t.Helper()
	if err := wait.Within(3*time.Minute, try); err != nil {
		info, _ := s.try("weir info bank")
		s.t.Fatalf("waiting until %s: %v\n%s", what, err, info)
	}
}

func unless(holds bool) error {
	if holds {
		return nil
	}
	return errors.New("not yet")
}

// catchUp returns when the sink has a change that is made now.
func (s *pipelineScene) catchUp() {
	s.t.Helper()
	s.marks++
	mark := fmt.Sprintf("mark %d.", s.marks)
	s.sql(fmt.Sprintf("UPDATE notes SET note = '%s' WHERE id IN (1, %d)", mark, 1+s.marks))
	s.patiently("the sink has "+mark, func() error {
		wait.Elapse(300 * time.Millisecond) // reading a table is expensive
		rows, err := s.java("notes", "read")
		if err == nil && !strings.Contains(rows, mark) {
			err = fmt.Errorf("it has %d other rows", strings.Count(rows, "\n"))
		}
		return err
	})
}

// compare ends pgbench, and has PyIceberg and DuckDB read all tables.
func (s *pipelineScene) compare(pgbench *exec.Cmd) {
	s.t.Helper()
	pgbench.Process.Kill()
	if pgbench.Wait(); pgbench.ProcessState.Exited() {
		s.t.Fatal("pgbench has ended by itself")
	}
	s.catchUp()
	s.catchUp() // the tables of a checkpoint are committed separately
	s.patiently("the tables are equal", func() error {
		out, status := s.try(fmt.Sprintf("%s -W ignore %s/compare.py %q http://%s", s.python, s.data, s.db.URL, s.catalog))
		if s.t.Log(out); status != 0 {
			return fmt.Errorf("exit status %d", status)
		}
		return nil
	})
}

// startCluster starts three nodes. restart kills one, calls meanwhile, and starts that node again.
func (s *pipelineScene) startCluster() (restart func(node int, meanwhile func())) {
	var envs [3][]string
	var join, addresses []string
	for i := range envs {
		envs[i] = newDeployer(s.t).env
		for _, v := range envs[i] {
			if port, ok := strings.CutPrefix(v, "WEIR_GOSSIP_PORT="); ok {
				join = append(join, "127.0.0.1:"+port)
			} else if address, ok := strings.CutPrefix(v, "WEIR_NODE="); ok {
				addresses = append(addresses, address)
			}
		}
	}
	s.env = append(s.env, "WEIR_NODE="+strings.Join(addresses, ","))
	var nodes [3]*exec.Cmd
	start := func(i int) {
		nodes[i] = s.background(envs[i], fmt.Sprintf("weir start --data-dir node%d --bootstrap-expect 3 --join %s "+
			`-D taskmanager.numberOfTaskSlots=1 -D execution.checkpointing.dir="$PWD/checkpoints" -D execution.checkpointing.interval=5s`,
			i, strings.Join(join, ",")))
	}
	ready := func() {
		s.patiently("all nodes are ready", func() error {
			for _, address := range addresses {
				if !servertest.Answers("http://" + address + "/weir/v1/ready") {
					return fmt.Errorf("%s is not", address)
				}
			}
			return nil
		})
	}
	for i := range nodes {
		start(i)
	}
	ready()
	return func(i int, meanwhile func()) {
		nodes[i].Process.Kill()
		nodes[i].Wait()
		meanwhile()
		start(i)
		ready()
	}
}

// Three nodes copy a database while pgbench writes to it. Each node is killed, another engine compacts, and the schema changes. Then the
// job stops with a savepoint, and resumes with another parallelism and backend.
func TestPipelineOnCluster(t *testing.T) {
	s := newPipelineScene(t)
	restart := s.startCluster()
	if out := s.shell("weir run pipeline.yaml --check"); !strings.Contains(out, "public.typed -> lake.typed (to be created)") {
		t.Errorf("--check prints:\n%s", out)
	}
	pgbench := s.pgbench("-n")
	s.shell("weir run pipeline.yaml --detached")
	s.patiently("the snapshot has begun", func() error { _, err := s.java("pgbench_accounts", "snapshots"); return err })
	for i, statements := range []string{
		"ALTER TABLE changing ADD added text, ADD filled numeric(5, 2) NOT NULL DEFAULT 1.25; TRUNCATE pgbench_history",
		"ALTER TABLE changing DROP doomed; ALTER TABLE changing RENAME old_name TO new_name",
		"CREATE TABLE later (id integer PRIMARY KEY); INSERT INTO later VALUES (1), (2); ALTER TABLE changing ALTER counter TYPE bigint",
	} {
		restart(i, func() { s.sql(statements) })
		s.catchUp()
		s.patiently("Java has compacted", func() error { _, err := s.java("notes", "compact"); return err })
		s.java("notes", "expire")
	}
	var job struct{ Restarts, Attempt int }
	shown := s.shell("weir info bank --json")
	if err := json.Unmarshal([]byte(shown), &job); err != nil || job.Attempt < 2 || strings.Contains(shown, "a> secret") {
		t.Errorf("the job has not restarted, or shows its password: %v\n%s", err, shown)
	}
	s.shell(`weir stop bank --savepoint-dir "$PWD/savepoints"`)
	s.sql("UPDATE changing SET added = 'while stopped' WHERE id < 5; DELETE FROM notes WHERE id > 40")
	s.shell(`weir run pipeline.yaml --detached --from-savepoint "$PWD"/savepoints/savepoint-* --parallelism 3 -D state.backend.type=pebble`)
	s.catchUp()
	s.shell("weir rescale bank --parallelism 2")
	s.compare(pgbench)
}

// query runs a query in DuckDB, where TABLE stands for a table of the catalog.
func (s *pipelineScene) query(table, query string) string {
	s.t.Helper()
	metadata, err := s.java(table, "metadata")
	if err != nil {
		s.t.Fatal(err)
	}
	query = strings.ReplaceAll(query, "TABLE", "iceberg_scan('"+strings.TrimSpace(metadata)+"')")
	return strings.TrimSpace(s.shell(fmt.Sprintf("%s -W ignore %s/compare.py --query %q", s.python, s.data, query)))
}

// A transform, the default behavior, and a renamed table that a changed file routes to its old target.
func TestPipelineTransforms(t *testing.T) {
	s := newPipelineScene(t)
	s.sql(`CREATE TABLE ends (id integer PRIMARY KEY, day date, at timestamp, secret text);
		INSERT INTO ends VALUES (1, 'infinity', '-infinity', 'a'), (2, '0044-03-15 BC', '9999-12-31 23:59:59', 'b'), (3, NULL, NULL, 'hidden')`)
	s.shell(`sed -i '/schema.change.behavior/d; s/tables: .*/tables: postgres.public.(ends|notes|renamed)/' pipeline.yaml
cat >> pipeline.yaml <<'END'
transform:
  - source-table: public.(ends|renamed)
    projection: \*, CHAR_LENGTH(secret) AS secret
    filter: secret = 1
    partition-keys: bucket[2](id)
END`)
	const command = "weir run pipeline.yaml --local --checkpoint-dir checkpoints"
	job := s.background(s.env, command)
	s.catchUp()
	s.sql("UPDATE ends SET secret = 'c' WHERE id = 3; UPDATE ends SET secret = 'long' WHERE id = 2; ALTER TABLE ends ADD n integer DEFAULT 5")
	s.sql("INSERT INTO ends VALUES (4, '0044-03-15 BC', '9999-12-31 23:59:59', 'd', 6)")
	s.catchUp()
	job.Process.Signal(os.Interrupt)
	job.Wait()
	s.sql("ALTER TABLE ends RENAME TO renamed; TRUNCATE renamed; INSERT INTO renamed (id, secret) VALUES (5, 'e')")
	s.shell(`sed -i 's/^route:/&\n  - {source-table: public.renamed, sink-table: lake.ends}/' pipeline.yaml
sed -i 's/^pipeline:/&\n  route-mode: FIRST_MATCH/' pipeline.yaml`)
	s.background(s.env, command+" --restore latest")
	s.catchUp()
	const want = "1,infinity,-infinity,1,5;3,1,5;4,0044-03-15 (BC),9999-12-31 23:59:59,1,6;5,1,5"
	if got := s.query("ends", "SELECT string_agg(concat_ws(',', id, day, t.at, secret, n), ';' ORDER BY id) FROM TABLE t"); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

// Each insert reaches Kafka once, although the process is killed. kcat reads the topic.
func TestPipelineToKafka(t *testing.T) {
	s := newPipelineScene(t)
	broker := servertest.Address(servertest.Ports(t))
	s.background(s.env, "weir kafka --address "+broker)
	s.patiently("the broker listens", func() error { return unless(servertest.Listens(broker)()) })
	s.shell(fmt.Sprintf(`sed -i '/^sink:/,$d; s/tables: .*/tables: postgres.public.(pgbench_history|typed)/' pipeline.yaml
echo 'sink: {type: kafka, properties.bootstrap.servers: "%s", sink.delivery-guarantee: exactly-once}' >> pipeline.yaml
weir run pipeline.yaml --check`, broker))
	messages := func() int {
		out, _ := s.try(fmt.Sprintf("kcat -b %s -C -e -q -X isolation.level=read_committed -t public.pgbench_history", broker))
		return strings.Count(out, `"op":"c"`)
	}
	const command = "weir run pipeline.yaml --local --checkpoint-dir checkpoints"
	job, pgbench := s.background(s.env, command), s.pgbench("-n")
	s.patiently("there are messages", func() error { return unless(messages() >= 100) })
	job.Process.Kill()
	job.Wait()
	s.background(s.env, command+" --restore latest")
	before := messages()
	s.patiently("there are more messages", func() error { return unless(messages() >= before+100) })
	pgbench.Process.Kill()
	s.patiently("there is a message for each row", func() error {
		var rows int
		if err := s.db.DB.QueryRow("SELECT count(*) FROM pgbench_history").Scan(&rows); err != nil || messages() == rows {
			return err
		}
		return fmt.Errorf("%d rows, %d messages", rows, messages())
	})
}

func TestPipelineSnapshot(t *testing.T) {
	s := newPipelineScene(t)
	s.shell(`sed -i 's/tables: .*/tables: postgres.public.notes\n  scan.startup.mode: snapshot/' pipeline.yaml
weir run pipeline.yaml --local`)
	if rows, err := s.java("notes", "read"); err != nil || strings.Count(rows, "\n") != 50 {
		t.Errorf("%v:\n%s", err, rows)
	}
}

// One process is killed, and resumes from its last checkpoint. pgbench truncates its history when it starts.
func TestPipelineLocally(t *testing.T) {
	s := newPipelineScene(t)
	const command = "weir run pipeline.yaml --local --checkpoint-dir checkpoints"
	s.sql("INSERT INTO pgbench_history (tid) VALUES (1)")
	job := s.background(s.env, command+" --parallelism 1")
	s.catchUp()
	pgbench := s.pgbench("")
	s.catchUp()
	s.catchUp()
	job.Process.Kill()
	job.Wait()
	s.background(s.env, command+" --restore latest")
	s.compare(pgbench)
}

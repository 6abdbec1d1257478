package node

import (
	"context"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/web"
)

func TestPrepare(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	store := t.TempDir()
	a := startAlone(ctx, t, nil, "execution.checkpointing.dir="+store)
	const tables = `CREATE TABLE t (n INT) WITH ('connector' = 'datagen', 'rows-per-second' = '10');
		CREATE TABLE o (n INT, c BIGINT) WITH ('connector' = 'blackhole');`
	const insert = "INSERT INTO o SELECT n, COUNT(*) FROM t GROUP BY n;"
	files := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/job.sql" {
			http.NotFound(w, r)
			return
		}
		w.Write([]byte(tables + "SET 'execution.checkpointing.interval' = '1 h';" + insert))
	}))
	defer files.Close()

	for want, p := range map[string]web.Preparation{
		"but there are 0":    {Kind: web.SQLJob, Text: tables},
		"but there are 2":    {Kind: web.SQLJob, Text: tables + insert + insert},
		"have a SELECT":      {Kind: web.SQLJob, Text: tables + "SELECT * FROM t;"},
		"gone.sql: the serv": {Kind: web.SQLJob, Location: files.URL + "/gone.sql?token=hunter2"},
		"http or https":      {Kind: web.SQLJob, Location: "s3://bucket/job.sql"},
		"no such file":       {Kind: web.ExecutableJob, Location: filepath.Join(store, "absent")},
		"it must be":         {Kind: "java"},
	} {
		if _, err := a.Prepare(ctx, p); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("got %v, want %q", err, want)
		}
	}

	const kafka = `'connector' = 'kafka', 'topic' = 't', 'properties.bootstrap.servers' = '127.0.0.1:1', 'format' = 'json'`
	output := filepath.Join(t.TempDir(), "output")
	for options, want := range map[string]int{
		`'connector' = 'print'`: 0,
		`'connector' = 'filesystem', 'format' = 'json', 'path' = '` + output + `'`: 1,
		kafka: 0,
		kafka + `, 'sink.delivery-guarantee' = 'exactly-once', 'sink.transactional-id-prefix' = 'p'`: 1,
	} {
		text := tables + "CREATE TABLE s (n INT) WITH (" + options + "); INSERT INTO s SELECT n FROM t;"
		out, err := a.Prepare(ctx, web.Preparation{Kind: web.SQLJob, Text: text, FindCommitters: true})
		if err != nil || len(out.Committers) != want {
			t.Errorf("%s: the committers are %v, %v", options, out.Committers, err)
		}
	}
	if written, _ := os.ReadDir(output); len(written) > 0 {
		t.Errorf("asking for the committers has written %v", written)
	}

	out, err := a.Prepare(ctx, web.Preparation{Kind: web.SQLJob, Location: files.URL + "/job.sql", Submission: web.Submission{Parallelism: 2}})
	s := out.Submission
	if err != nil || out.Description == nil || s.Parallelism != 2 || s.Settings["execution.checkpointing.interval"] != "1 h" {
		t.Fatalf("%+v, %v", out, err)
	}
	if objects, _ := a.Objects(ctx); len(objects) > 0 || len(a.p.Metadata.Records.Jobs()) > 0 {
		t.Fatalf("the cluster has changed: %v, %v", objects, a.p.Metadata.Records.Jobs())
	}

	s.Key = strings.Repeat("a", 32)
	id, err := a.Submit(ctx, s)
	if err != nil || id != web.JobID(s.Program, s.Key) {
		t.Fatalf("%s, %v", id, err)
	}
	wait.Until(t, "the job runs", func() bool { j, _ := a.Job(ctx, id); return j.State == "RUNNING" })
	directories := []string{filepath.Join(store, id), t.TempDir()}
	if newest, err := a.NewestCheckpoint(ctx, directories); err != nil || newest != (web.Newest{}) {
		t.Fatalf("before the first checkpoint: %+v, %v", newest, err)
	}
	number, err := a.Checkpoint(ctx, id)
	newest, _ := a.NewestCheckpoint(ctx, directories)
	if err != nil || newest.ID != number || !strings.HasPrefix(newest.Location, id+"/chk-") {
		t.Fatalf("checkpoint %d: %+v, %v", number, newest, err)
	}
	savepoint, err := a.Stop(ctx, id, web.Stop{Directory: directories[1]})
	if newest, _ := a.NewestCheckpoint(ctx, directories); err != nil || newest.Location != savepoint {
		t.Fatalf("savepoint %s: %+v, %v", savepoint, newest, err)
	}
}

// The operator sends the graph of the previous version.
func TestPrepareRefusesStateThatDoesNotFit(t *testing.T) {
	a := startAlone(t.Context(), t, nil)
	const tables = `CREATE TABLE t (n INT, x TIMESTAMP(3), y TIMESTAMP(3), WATERMARK FOR x AS x) WITH ('connector' = 'datagen');
		CREATE TABLE o (c BIGINT) WITH ('connector' = 'blackhole');`
	for _, c := range []struct{ query, old, now, want string }{
		{"SELECT SUM(c) FROM (SELECT COUNT(*) AS c FROM t GROUP BY n) WHERE c > 1", "c > 1", "c > 2", "updates and deletes of earlier rows"},
		{"SELECT COUNT(*) OVER (ORDER BY x) FROM t", "x TIMESTAMP(3)", "x AS y", "would be late"},
	} {
		script := tables + "INSERT INTO o " + c.query
		before, err := a.Prepare(t.Context(), web.Preparation{Kind: web.SQLJob, Text: script})
		if err != nil {
			t.Fatal(err)
		}
		edited := web.Preparation{Kind: web.SQLJob, Text: strings.Replace(script, c.old, c.now, 1), Previous: before.Description}
		if _, err := a.Prepare(t.Context(), edited); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("got %v, want %q", err, c.want)
		}
		edited.Submission.AllowNonRestored = true
		if out, err := a.Prepare(t.Context(), edited); err != nil || !strings.Contains(strings.Join(out.Notes, " "), c.want) {
			t.Errorf("with allowNonRestoredState: %q, %v", out.Notes, err)
		}
	}
}

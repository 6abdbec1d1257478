//go:build linux

package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"testing"
	"time"

	"github.com/weirstream/weir/web"
)

// startQuickNode is startNode with a short checkpoint interval.
func (s *pipelineScene) startQuickNode() (kill func()) {
	node := s.background(s.env, "weir start --slots 3 --data-dir node -D execution.checkpointing.interval=200ms")
	s.until("weir list && echo ready", "ready")
	return func() { node.Process.Kill(); node.Wait() }
}

// writePipeline writes pipeline.yaml for the job bank. The arguments have the keys of its sections, and further sections.
func (s *pipelineScene) writePipeline(source, sink, behavior, more string) {
	file := fmt.Sprintf("source: {%s}\nsink: {%s}\npipeline: {name: bank, schema.change.behavior: %s}\n%s\n", source, sink, behavior, more)
	if err := os.WriteFile(filepath.Join(s.dir, "pipeline.yaml"), []byte(file), 0o600); err != nil {
		s.t.Fatal(err)
	}
}

func (s *pipelineScene) postgresSource() string {
	const keys = `type: postgres, hostname: 127.0.0.1, port: %d, username: weir, tables: postgres.public.\.*, slot.name: lake`
	return fmt.Sprintf(keys, s.db.Port)
}

// postgresSink creates the database copy.
func (s *pipelineScene) postgresSink() string {
	s.sql("CREATE DATABASE copy")
	return fmt.Sprintf("type: jdbc, url: 'jdbc:postgresql://%s/copy', username: weir", s.db.Address)
}

// awaitDelivery waits until the status of the job bank satisfies a condition.
func (s *pipelineScene) awaitDelivery(what string, holds func(web.Delivery) bool) (d web.Delivery) {
	s.t.Helper()
	s.patiently(what, func() error {
		out, _ := s.try("weir pipeline status bank --json")
		var p web.Pipeline
		if json.Unmarshal([]byte(out), &p) != nil || p.Delivery == nil || !holds(*p.Delivery) {
			return fmt.Errorf("the status is %s", out)
		}
		d = *p.Delivery
		return nil
	})
	return d
}

func (s *pipelineScene) jobMetric(name string) float64 {
	s.t.Helper()
	series := regexp.MustCompile(`(?m)^weir_jobmanager_job_` + name + `\{.*"bank".*\} (\S+)$`)
	found := series.FindStringSubmatch(s.rest("GET", "/metrics", nil))
	if found == nil {
		s.t.Fatalf("there is no metric %s", name)
	}
	value, _ := strconv.ParseFloat(found[1], 64)
	return value
}

// The lag counts from a change's commit in the source until its commit in the target, which first refuses and then hangs.
func TestOperatePipelineCommitLag(t *testing.T) {
	s := newPostgresUser(t)
	s.sql("CREATE TABLE items (id integer PRIMARY KEY); INSERT INTO items VALUES (1)")
	s.writePipeline(s.postgresSource(), s.postgresSink(), "evolve", "")
	kill := s.startQuickNode()
	s.shell("weir run pipeline.yaml --detached")
	const rows = "psql copy -Atc \"SELECT count(*) || ' rows' FROM items\""
	s.until(rows, "1 rows")
	idle := func(d web.Delivery) bool { return d.CommitLag == 0 && d.SinkError == "" && d.RetainedLog != nil }
	s.awaitDelivery("an idle source has no lag", idle)

	readOnly := func(value string) {
		s.sql("ALTER DATABASE copy SET default_transaction_read_only = " + value)
		s.sql("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = 'copy'")
	}
	readOnly("on")
	s.sql("INSERT INTO items VALUES (2)")
	inserted := time.Now()
	refuses := func(d web.Delivery) bool { return d.SinkError != "" }
	s.awaitDelivery("the target refuses", refuses)
	s.shows(s.shell("weir pipeline status bank"), "commit lag: ", "the target cannot be written", "read-only", "the slot retains")
	s.shows(s.shell("weir why bank"), "cannot write to its sink", "read-only", "not committed")
	if s.jobMetric("commit_lag") == 0 || s.jobMetric("sink_failing") != 1 || s.jobMetric("retained_log_bytes") == 0 {
		t.Errorf("the metrics hide the target's refusal:\n%s", s.shell("weir pipeline status bank --json"))
	}

	kill()
	s.startQuickNode()
	s.awaitDelivery("the restored job reports the refusal", refuses)
	age := time.Since(inserted).Milliseconds()
	if d := s.awaitDelivery("it has a lag", refuses); d.CommitLag < age {
		t.Errorf("after a restart the lag is %d ms, and the change is at least %d ms old", d.CommitLag, age)
	}
	readOnly("off")
	s.until(rows, "2 rows")
	s.awaitDelivery("the lag is gone", idle)

	// The job reads this change only after it has waited in the log.
	s.shell("weir stop bank")
	s.background(s.env, "psql copy -c 'BEGIN; LOCK items; SELECT pg_sleep(3600)'")
	s.until("psql -Atc \"SELECT 'locked' FROM pg_stat_activity WHERE wait_event = 'PgSleep'\"", "locked")
	s.sql("INSERT INTO items VALUES (3)")
	inserted = time.Now()
	s.shell("weir resume bank --from-savepoint $(weir list --json | grep -m1 '\"id\"' | cut -d'\"' -f4)")
	s.until("psql -Atc \"SELECT 'hangs' FROM pg_stat_activity WHERE datname = 'copy' AND wait_event_type = 'Lock'\"", "hangs")
	age = time.Since(inserted).Milliseconds()
	if d := s.awaitDelivery("a commit is open", func(d web.Delivery) bool { return d.CommitDue != 0 }); d.CommitLag < age {
		t.Errorf("while the target hangs the lag is %d ms, and the change is at least %d ms old", d.CommitLag, age)
	}
	s.sql("CREATE TABLE beside (id integer PRIMARY KEY); INSERT INTO beside VALUES (7)")
	s.until("psql copy -Atc \"SELECT 'has ' || id FROM beside\"", "has 7")
	s.awaitDelivery("the locked table is reported", refuses)
	s.shows(s.shell("weir pipeline status bank"), "public.items", "lock timeout", "the other tables continue")
	s.sql("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE wait_event = 'PgSleep'")
	s.until(rows, "3 rows")
	s.awaitDelivery("the lag is gone again", idle)
}

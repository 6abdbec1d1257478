//go:build linux

package main

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/weirstream/weir/web"
)

// killActor makes an actor of the job bank panic, and waits for the job's next attempt.
func (s *pipelineScene) killActor(kind, name string) {
	s.t.Helper()
	attempt := func() int {
		var job struct{ Attempt int }
		out, _ := s.try("weir info bank --json")
		json.Unmarshal([]byte(out), &job)
		return job.Attempt
	}
	var before int
	s.patiently("an actor is killed: "+kind+" "+name, func() error {
		before = attempt()
		out, _ := s.try("weir actors --json --kind " + kind)
		var all struct{ Actors []web.Actor }
		err := json.Unmarshal([]byte(out), &all)
		for _, a := range all.Actors {
			if before > 0 && strings.Contains(a.Name, name) {
				_, status := s.try(fmt.Sprintf("weir actors kill '%s'", a.PID))
				return unless(status == 0)
			}
		}
		return fmt.Errorf("%v: %.2000s", err, out)
	})
	s.patiently("the job has restarted", func() error { return unless(attempt() > before) })
}

// awaitStatus waits until the status of the job bank has a text, and logs it.
func (s *pipelineScene) awaitStatus(text string) {
	s.t.Helper()
	s.patiently("the status has "+text, func() error {
		out, _ := s.try("weir pipeline status bank")
		if !strings.Contains(out, text) {
			return fmt.Errorf("it is:\n%s", out)
		}
		s.t.Log(out)
		return nil
	})
}

// Three nodes copy a million rows while pgbench writes. Their user makes mistakes, and actors and nodes are killed.
func TestPipelineSurvivesMistakes(t *testing.T) {
	s := newPipelineScene(t)
	s.sql(`INSERT INTO pgbench_accounts SELECT n, 1, 0, '' FROM generate_series(100001, 1000000) n; ANALYZE pgbench_accounts;
		CREATE TABLE invoices (id integer PRIMARY KEY, total integer); INSERT INTO invoices SELECT n, n FROM generate_series(1, 1000) n;
		CREATE TABLE salaries (LIKE invoices INCLUDING ALL); INSERT INTO salaries TABLE invoices;
		CREATE ROLE copier LOGIN REPLICATION; GRANT SELECT ON ALL TABLES IN SCHEMA public TO copier; CREATE PUBLICATION lake FOR ALL TABLES`)
	s.shell(`sed -i 's/username: weir/username: copier\n  debezium.publication.name: lake/' pipeline.yaml`)
	restart := s.startCluster()
	s.shows(s.shell("weir run pipeline.yaml --check"), "lake.invoices (to be created): mirror")
	pgbench := s.pgbench("-n")
	s.shell("weir run pipeline.yaml --detached")
	s.awaitStatus("as of checkpoint")
	s.killActor("subtask", "Iceberg writer")
	s.catchUp()

	t.Log("a migration holds its lock, also while the job restarts")
	migration, err := s.db.DB.Begin()
	if err == nil {
		defer migration.Rollback()
		_, err = migration.Exec("ALTER TABLE invoices ALTER total TYPE numeric(12, 2); DELETE FROM invoices WHERE id < 10")
	}
	if err != nil {
		t.Fatal(err)
	}
	s.catchUp()
	s.killActor("subtask", "Transform and route")
	s.catchUp()
	err = migration.Commit()
	if err != nil {
		t.Fatal(err)
	}

	t.Log("a grant is revoked, and its table must be read again")
	s.sql("REVOKE SELECT ON salaries FROM copier; ALTER TABLE salaries ALTER total TYPE bigint USING total * 100")
	s.awaitStatus("public.salaries is stopped")
	if out, _ := s.try("weir pipeline status bank"); strings.Contains(out, "pipeline reload") {
		t.Errorf("the status advises a needless reload:\n%s", out)
	}
	s.sql("DELETE FROM salaries WHERE id > 900")
	s.catchUp()
	s.sql("GRANT SELECT ON salaries TO copier")

	t.Log("an upgrade has a typo")
	s.refused("sed s/postgres.public/postgres.publik/ pipeline.yaml > next.yaml; weir run next.yaml --replace bank", 1, "cannot work")
	s.shows(s.shell("sed 's/interval: 5/interval: 8/' pipeline.yaml > next.yaml; weir run next.yaml --replace bank"), "runs in its place")

	t.Log("a table is renamed, and the job's actor and two nodes fail")
	s.sql("ALTER TABLE invoices RENAME TO bills; UPDATE bills SET total = 0.5 WHERE id % 7 = 0")
	s.killActor("job", "")
	for node := range 2 { // the job runs on two of the three
		restart(node, s.catchUp)
	}
	s.compare(pgbench)
	t.Log(s.shell("weir pipeline status bank")) // it fails if a table is stopped
}

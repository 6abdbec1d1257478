//go:build linux

package drills

import (
	"os"
	"strings"
)

var jobDrills = []drill{
	{"failed_job", "WeirJobHasFailed", "has failed: .*(?i:division by zero)", "submit the job again", func(s *scene) func() {
		s.failJob()
		return func() { s.submit(strings.Replace(dividing, "/ v", "/ NULLIF(v, 0)", 1)) }
	}},
	{"broken_path", "WeirJobRestartsAgainAndAgain", "keeps failing: .*not a directory", "repair that", func(s *scene) func() {
		s.submit(ticks + `CREATE TEMPORARY TABLE parts (k BIGINT) WITH ('connector' = 'filesystem', 'path' = '$HOME/out/parts',
			'format' = 'csv', 'sink.rolling-policy.rollover-interval' = '1 s'); INSERT INTO parts SELECT k FROM ticks`)
		s.awaitCheckpoints()
		must(s.t, os.Rename(s.home+"/out", s.home+"/moved"))
		write(s.t, s.home+"/out", "")
		return func() {
			must(s.t, os.Remove(s.home+"/out"))
			must(s.t, os.Rename(s.home+"/moved", s.home+"/out"))
		}
	}},
	{"bad_upgrade", "WeirChangeWasRolledBack", "rolled back: .*(?i:division by zero)", "submit it again", func(s *scene) func() {
		script := strings.Replace(ticks, "second' = '1'", "second' = '10'", 1) + "INSERT INTO nowhere SELECT 1 / "
		s.submit(script + "k FROM ticks")
		s.awaitCheckpoints()
		if out, err := s.try(s.submission(script+"(k / 10) FROM ticks", "--upgrade", s.name)...); !strings.Contains(out, "by zero") {
			s.t.Fatal("the new version has not failed:", out, err)
		}
		return func() { s.submit(script+"(k + 10) FROM ticks", "--upgrade", s.name) }
	}},
	{"failed_rollback", "WeirChangeHasFailed", "is down because its upgrade has failed", "weir resume", func(s *scene) func() {
		const password = "made-up-word"
		target := s.postgres()
		script := ticks + strings.Replace(target.slowTable(), password, "${file:$HOME/secret}", 1) + "INSERT INTO slow SELECT k, k FROM ticks"
		write(s.t, s.home+"/secret", password)
		s.submit(script)
		s.awaitCheckpoints()
		lock, err := target.DB.Begin() // it holds the upgrade up while the secret of both versions is lost
		must(s.t, err)
		_, err = lock.Exec("LOCK TABLE slow")
		must(s.t, err)
		s.awaitSeries(s.t, s.either("weir_jobmanager_job_lag", "")+" > 5000")
		s.spawn(s.t, s.name, s.command(s.submission(script+" WHERE k > 1", "--upgrade", s.name)...))
		s.awaitSeries(s.t, s.either("weir_jobmanager_job_problem", `cause="change_stuck"`))
		must(s.t, os.Remove(s.home+"/secret"))
		must(s.t, lock.Rollback())
		return func() {
			write(s.t, s.home+"/secret", password)
			s.resume()
		}
	}},
}

func (s *scene) failJob() {
	s.submit(dividing)
	s.awaitCheckpoints()
	s.feed("1,0")
}

const sums = "CREATE TABLE $NAME_in" + watched +
	"CREATE MATERIALIZED TABLE $NAME_sums" + freshTable + "SELECT k, SUM(v) AS v FROM $NAME_in GROUP BY k;"

var tableDrills = []drill{
	{"failed_table", "WeirTableHasFailed", "^failed_table has failed: .*(?i:division by zero)", "name RESUME", func(s *scene) func() {
		s.sql(sums + "SET 'table.exec.retract-errors' = 'false'; CREATE MATERIALIZED TABLE $NAME" + freshTable +
			"SELECT k, 100 / v AS part FROM $NAME_sums")
		s.awaitHealthyTable()
		s.feed("1,0")
		return func() {
			s.feed("1,4242")
			eventually(s.t, "the correction has arrived", func() error {
				_, err := s.try("sql", "-e", s.expand("SET 'execution.runtime-mode' = 'batch'; SELECT 1 / COALESCE(SUM(v), 0) FROM $NAME_sums"))
				return err
			})
			s.sql("ALTER MATERIALIZED TABLE $NAME RESUME")
		}
	}},
	{"failing_row", "WeirTableHasFailed", "^failing_row has failed: .*(?i:division by zero)", "correct that row", func(s *scene) func() {
		s.sql(sums + "CREATE MATERIALIZED TABLE $NAME" + freshTable + "SELECT k, 100 / v AS part FROM $NAME_sums")
		s.awaitHealthyTable()
		s.feed("1,0")
		return func() { s.feed("1,4242") }
	}},
	{"failed_lone_table", "WeirTableHasFailed", "has failed: .*(?i:division by zero)", "name AS query", func(s *scene) func() {
		s.sql("CREATE TABLE $NAME_in" + watched + "CREATE MATERIALIZED TABLE $NAME" + freshTable + "SELECT k / v AS n FROM $NAME_in")
		s.awaitHealthyTable()
		s.feed("1,0")
		return func() { s.sql("ALTER MATERIALIZED TABLE $NAME AS SELECT k / NULLIF(v, 0) AS n FROM $NAME_in") }
	}},
	{"failing_refresh", "WeirTableIsStale", "cannot be refreshed: .*(?i:division by zero)", "correct its input", func(s *scene) func() {
		s.feed("1,1")
		s.sql("CREATE TABLE $NAME_in" + inFiles + `); CREATE MATERIALIZED TABLE $NAME FRESHNESS = INTERVAL '10' SECOND REFRESH_MODE = FULL
			AS SELECT k / v AS n FROM $NAME_in`)
		s.awaitHealthyTable()
		bad := s.feed("1,0")
		return func() { must(s.t, os.Remove(bad)) }
	}},
	{"suspended_input", "WeirTableIsStale", "is stale: it reads suspended_input_sums", "`RESUME` that other table", func(s *scene) func() {
		s.feed("1,1")
		s.sql(sums + "CREATE TABLE $NAME_ticks" + generated +
			"CREATE MATERIALIZED TABLE $NAME" + freshTable + "SELECT v FROM $NAME_ticks t JOIN $NAME_sums s ON t.k = s.k")
		s.awaitHealthyTable()
		s.sql("ALTER MATERIALIZED TABLE $NAME_sums SUSPEND")
		return func() { s.sql("ALTER MATERIALIZED TABLE $NAME_sums RESUME") }
	}},
}

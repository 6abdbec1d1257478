//go:build linux

package drills

import (
	"database/sql"
	"fmt"

	_ "github.com/jackc/pgx/v5/stdlib" // for servertest.Postgres

	"github.com/weirstream/weir/internal/testing/servertest"
)

var databaseDrills = []drill{
	{"dead_target", "WeirSinkFails", "(cannot write to its sink|keeps failing).*refused", "start the target", func(s *scene) func() {
		target := s.postgres().newTarget()
		s.startPipeline(s.source(), target)
		<-target.ShutDown()
		return target.Start
	}},
	{"read_only_target", "WeirSinkFails", "read-only", "make it writable", func(s *scene) func() {
		_, target := s.pipeline()
		target.exec("ALTER ROLE app IN DATABASE mirror SET default_transaction_read_only = on", disconnect)
		return func() { target.exec("ALTER ROLE app IN DATABASE mirror RESET ALL", disconnect) }
	}},
	{"hanging_target", "WeirSinkIsBlocked", "has waited .* for a commit of its sink", "end the transaction", func(s *scene) func() {
		_, target := s.pipeline()
		target.exec(fmt.Sprintf(delay, 3600), "CREATE TRIGGER delay BEFORE INSERT ON orders FOR EACH ROW EXECUTE FUNCTION delay()")
		return func() { target.exec(fmt.Sprintf(delay, 0), disconnect) }
	}},
	{"locked_target", "WeirSinkFails", "cannot write to public.orders.*lock timeout", "end the transaction", func(s *scene) func() {
		_, target := s.pipeline()
		return target.lock()
	}},
	{"stuck_upgrade", "WeirChangeIsStuck", "for its upgrade: the old version has not stopped", "unblock the sink", func(s *scene) func() {
		_, target := s.pipeline()
		unlock := target.lock()
		s.awaitSeries(s.t, s.either("weir_jobmanager_job_lag", "")+" > 5000")
		s.spawn(s.t, s.name, s.command("run", s.pipelineFile(), "--replace", s.name, "-d"))
		return unlock
	}},
	{"locked_source", "WeirSourceIsBlocked", "cannot read a table: .*orders.* lock", "end the transaction", func(s *scene) func() {
		source, _ := s.pipeline()
		unlock := source.lock()
		s.spawn(s.t, s.name, s.command("pipeline", "reload", s.name, "public.orders"))
		return unlock
	}},
	{"expired_password", "WeirJobHasFailed", "password authentication failed", "weir resume", func(s *scene) func() {
		source, _ := s.pipeline()
		source.exec("ALTER ROLE app VALID UNTIL '2001-01-01'", disconnect)
		return func() {
			source.exec("ALTER ROLE app VALID UNTIL 'infinity'")
			s.resume()
		}
	}},
	{"stopped_table", "WeirPipelineHasStoppedTables", "stopped copying public.orders", "weir pipeline reload", func(s *scene) func() {
		source, target := s.pipeline()
		target.exec("ALTER TABLE orders ALTER v TYPE smallint")
		source.exec("INSERT INTO orders (v) VALUES (100000)")
		return func() {
			source.exec("DELETE FROM orders WHERE v = 100000")
			s.weir("pipeline", "reload", s.name, "public.orders")
		}
	}},
	{"lost_slot", "WeirJobHasFailed", "has failed: .*slot", "--resync", func(s *scene) func() {
		source, _ := s.pipeline()
		eventually(s.t, "the slot is dropped", func() error {
			_, err := source.DB.Exec(disconnect + "; SELECT pg_sleep(0.01); SELECT pg_drop_replication_slot('lost_slot')")
			return err
		})
		return func() { s.weir("run", s.pipelineFile(), "--resync", "-d") }
	}},
	{"abandoned_slot", "WeirSlotRetainsMuchLog", `slot abandoned_slot retains [\d.]+ Mi?B`, "pipeline drop-slot", func(s *scene) func() {
		source, _ := s.pipeline()
		s.weir("cancel", s.name)
		source.growLog()
		return func() { s.weir("pipeline", "drop-slot", s.pipelineFile()) }
	}},
	{"suspended_slot", "WeirSlotRetainsMuchLog", `slot suspended_slot retains [\d.]+ Mi?B`, "drop the job", func(s *scene) func() {
		source := s.capturedTable()
		s.sql("ALTER MATERIALIZED TABLE $NAME SUSPEND")
		source.growLog()
		return func() { s.sql("DROP MATERIALIZED TABLE $NAME") }
	}},
	{"cancelled_capture", "WeirSlotRetainsMuchLog", `retains [\d.]+ Mi?B`, "pg_drop_replication_slot", func(s *scene) func() {
		source := s.source()
		s.submit(source.captured() + nowhere + "INSERT INTO nowhere SELECT v FROM $NAME_in")
		s.awaitSeries(s.t, s.either("weir_jobmanager_job_retained_log_bytes", "")+" > 0")
		s.weir("cancel", s.name)
		source.growLog()
		return func() { source.exec("SELECT pg_drop_replication_slot('cancelled_capture')") }
	}},
	{"refused_login", "WeirSourceCannotCheckTypes", "cannot check whether collations", "limit of connections", func(s *scene) func() {
		source := s.source()
		source.exec("ALTER TABLE orders ADD note text")
		s.sql(fmt.Sprintf(`CREATE CATALOG $NAME WITH ('type' = 'postgres-cdc', 'hostname' = '127.0.0.1', 'port' = '%d', 'username' = 'app',
			'password' = 'made-up-word', 'database-name' = 'postgres');
			CREATE MATERIALIZED TABLE $NAME %s SELECT note, COUNT(*) AS n FROM $NAME.public.orders GROUP BY note`, source.Port, freshTable))
		s.awaitHealthyTable()
		source.exec("ALTER ROLE app NOLOGIN")
		return func() { source.exec("ALTER ROLE app LOGIN") }
	}},
	{"dead_source", "WeirTableIsStale", "^dead_source is stalled: its job .*refused", "follow the link", func(s *scene) func() {
		source := s.capturedTable()
		<-source.ShutDown()
		return source.Start
	}},
}

// delay creates the function of a trigger that sleeps for some seconds.
const delay = "CREATE OR REPLACE FUNCTION delay() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(%v); RETURN NEW; END'"

const disconnect = "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = 'app' AND datname = current_database()"

// database is a PostgreSQL server. Each drill has its own, because a lock or a slot affects the whole server.
type database struct{ *servertest.Database }

// postgres starts a server on which jobs log in as app, with a password.
func (s *scene) postgres() database {
	defer takeTurn()()
	d := database{servertest.Postgres(s.t)}
	write(s.t, d.Dir+"/data/pg_hba.conf", "host all app 127.0.0.1/32 password\nhost all weir 127.0.0.1/32 trust\n")
	d.exec("CREATE ROLE app SUPERUSER LOGIN PASSWORD 'made-up-word'", "SELECT pg_reload_conf()")
	return d
}

func (d database) exec(statements ...string) {
	d.T.Helper()
	for _, statement := range statements {
		if _, err := d.DB.Exec(statement); err != nil {
			d.T.Fatalf("%s: %v", statement, err)
		}
	}
}

// lock locks the table orders, as a migration does.
func (d database) lock() (unlock func()) {
	tx, err := d.DB.BeginTx(d.T.Context(), nil)
	if err == nil {
		_, err = tx.Exec("LOCK TABLE orders")
	}
	if err != nil {
		d.T.Fatal(err)
	}
	return func() { tx.Rollback() }
}

// growLog advances the log by two segments of 16 MB.
func (d database) growLog() {
	for range 3 {
		d.exec("INSERT INTO orders (v) VALUES (1)", "SELECT pg_switch_wal()")
	}
}

// captured declares the table orders as $NAME_in.
func (d database) captured() string {
	return fmt.Sprintf(`CREATE TABLE $NAME_in (id INT, v INT, PRIMARY KEY (id) NOT ENFORCED) WITH ('connector' = 'postgres-cdc',
		'hostname' = '127.0.0.1', 'port' = '%d', 'username' = 'app', 'password' = 'made-up-word', 'database-name' = 'postgres',
		'schema-name' = 'public', 'table-name' = 'orders', 'slot.name' = '$NAME');`, d.Port)
}

// source starts a server whose table orders keeps growing.
func (s *scene) source() database {
	d := s.postgres()
	d.exec("CREATE TABLE orders (id serial PRIMARY KEY, v int)", "ALTER TABLE orders REPLICA IDENTITY FULL")
	s.trickle(func() { d.DB.ExecContext(s.t.Context(), "INSERT INTO orders (v) VALUES (1)") }) // it fails in some incidents
	return d
}

func (s *scene) capturedTable() database {
	d := s.source()
	s.sql(d.captured() + "CREATE MATERIALIZED TABLE $NAME" + freshTable + "SELECT v, COUNT(*) AS n FROM $NAME_in GROUP BY v")
	s.awaitHealthyTable()
	return d
}

func (s *scene) pipelineFile() string { return s.home + "/pipeline.yaml" }

// newTarget creates the database mirror on the same server.
func (d database) newTarget() database {
	d.exec("CREATE DATABASE mirror STRATEGY file_copy")
	db, err := sql.Open("pgx", "postgres://weir@"+d.Address+"/mirror?sslmode=disable")
	if err != nil {
		d.T.Fatal(err)
	}
	d.T.Cleanup(func() { db.Close() })
	target := *d.Database
	target.DB = db
	return database{&target}
}

// pipeline starts one between two databases of a new server.
func (s *scene) pipeline() (source, target database) {
	source = s.source()
	target = source.newTarget()
	s.startPipeline(source, target)
	return source, target
}

// startPipeline waits until the job follows the log.
func (s *scene) startPipeline(source, target database) {
	write(s.t, s.pipelineFile(), s.expand(fmt.Sprintf(`
source: {type: postgres, hostname: 127.0.0.1, port: %d, username: app, password: made-up-word,
  tables: 'postgres.public.\.*', slot.name: $NAME}
sink: {type: jdbc, url: 'jdbc:postgresql://%s/mirror', username: app, password: made-up-word}
pipeline: {name: $NAME, schema.change.behavior: evolve}
`, source.Port, target.Address)))
	s.weir("run", s.pipelineFile(), "-d")
	eventually(s.t, "the target has rows", func() error { return target.DB.QueryRow("SELECT id FROM orders").Scan(new(int)) })
	s.awaitCheckpoints()
}

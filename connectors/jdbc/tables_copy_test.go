package jdbc_test

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/internal/journal"
	jt "github.com/weirstream/weir/connectors/internal/journal/journaltest"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/internal/testing/servertest"
	"github.com/weirstream/weir/sql/storetest"
)

// copied returns the batches of a new copy that the source makes because a table has changed.
func copied(before, after *replica.Table, rows ...string) []replica.Batch {
	return []replica.Batch{
		jt.Event(replica.Reload, before), jt.Event(replica.Schema, after), jt.Rows(after, rows...), jt.Event(replica.SnapshotEnd, after),
	}
}

// hasTypes fails t unless a table has some columns, such as "id int", in any order.
func (x copyTarget) hasTypes(t *testing.T, table string, want ...string) {
	t.Helper()
	var got []string
	for _, row := range x.query(t, "SELECT CONCAT(column_name, ' ', data_type) AS c FROM information_schema.columns "+
		"WHERE table_schema = 'lake' AND table_name = '"+table+"'") {
		got = append(got, row["c"])
	}
	if slices.Sort(got); !slices.Equal(got, slices.Sorted(slices.Values(want))) {
		t.Errorf("%s has the columns %q, and not %q", table, got, want)
	}
}

func TestCopiesInPostgres(t *testing.T) {
	d := servertest.Postgres(t)
	x := newCopyTarget(t, d, "jdbc:postgresql://%s/postgres?user=weir", `"`)
	x.run(t, "CREATE SCHEMA lake")
	t.Run("archives", x.Archives)
	x.copies(t, "integer", "text", "DROP INDEX lake.by_old")
	x.foreignColumns(t)
	x.relations(t)
	t.Run("a step that has lost its work waits longer", x.secondWait)
	t.Run("built-in types", x.builtInTypes)
	t.Run("prepareThreshold=0 prepares no statement", func(t *testing.T) {
		x.run(t, `CREATE TABLE lake.pooled (id int PRIMARY KEY, prepared bigint); CREATE FUNCTION prepared() RETURNS trigger LANGUAGE plpgsql AS
			'BEGIN NEW.prepared = (SELECT count(*) FROM pg_prepared_statements); RETURN NEW; END';
			CREATE TRIGGER prepared BEFORE INSERT ON lake.pooled FOR EACH ROW EXECUTE FUNCTION prepared()`)
		pooled := newCopyTarget(t, d, "jdbc:postgresql://%s/postgres?user=weir&prepareThreshold=0", `"`)
		pooled.Start(t, replica.Evolve).Commit(jt.Rows(jt.Table(1, "pooled", "id:int*"), "+1"))
		x.Has(t, "pooled", "id=1 prepared=0")
		t.Run("types", pooled.Types)
	})
	t.Run("a copy that release 0.5 has filled", func(t *testing.T) {
		const id = "00000000-0000-0000-0000-00000000000a"
		x.run(t, `CREATE TABLE lake.older (id uuid PRIMARY KEY, v int, w int, note text DEFAULT 'kept');
			CREATE TABLE lake._weir_5 (id text PRIMARY KEY, v bigint, w text); INSERT INTO lake.older VALUES (gen_random_uuid(), 1, 1);
			INSERT INTO lake._weir_5 VALUES ('`+id+`', 5000000000, 'x')`)
		swap := &journal.Step{Action: journal.Swap, Reshaped: true, Shape: journal.Shape{Key: []int{0}}} // it has no Was
		swap.Table, swap.From = replica.Name{Database: "lake", Table: "older"}, replica.Name{Database: "lake", Table: "_weir_5"}
		for _, c := range jt.Table(1, "older", "id:text*", "v:bigint", "w:text").Columns {
			swap.Fields = append(swap.Fields, c.Field)
		}
		store, err := x.Server.Open(connectors.WriterContext{})
		if err != nil {
			t.Fatal(err)
		}
		defer store.Close()
		if err := store.Do(t.Context(), "", func(ctx context.Context) error { return store.Apply(ctx, swap) }); err != nil {
			t.Fatal(err)
		}
		x.Has(t, "older", "id="+id+" note=kept v=5000000000 w=x")
		x.hasTypes(t, "older", "id uuid", "v bigint", "w text", "note text")
	})
	t.Run("native types", func(t *testing.T) {
		with := func(natives ...string) *replica.Table {
			table := jt.Table(1, "native", "id:text*", "doc:text", "amounts:text[]")
			for i, native := range natives {
				table.Columns[i].Native = native
			}
			return table
		}
		const row = `+00000000-0000-0000-0000-00000000000a|{"a": 1}|["1.50","NaN"]`
		j, table, other := x.Start(t, replica.Evolve), with("uuid", "json", "numeric[]"), with("uuid", "jsonb", "numeric[]")
		j.Commit(jt.Rows(table, row))
		x.hasTypes(t, "native", "id uuid", "doc json", "amounts ARRAY")
		j.Commit(copied(table, other, row)...)
		j.ReadsBack(jt.Rows(other, row))
		x.hasTypes(t, "native", "id uuid", "doc jsonb", "amounts ARRAY")
		j.Commit(jt.Event(replica.Schema, with()), jt.Rows(with(), `+a|b|["c"]`))
		j.ReadsBack(jt.Rows(with(), row, `+a|b|["c"]`))
		j.Commit(copied(with(), other, row)...) // like the tables of release 0.5, it keeps text
		x.hasTypes(t, "native", "id text", "doc text", "amounts ARRAY")
	})
	t.Run("types, triggers and views stay", func(t *testing.T) {
		x.run(t, `CREATE TABLE lake.typed (id uuid PRIMARY KEY, doc json, amount numeric, v int, w int NOT NULL);
			CREATE VIEW documents AS SELECT id, doc FROM lake.typed; CREATE TABLE lake.audit (op text);
			CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO lake.audit VALUES (TG_OP); RETURN NULL; END'`)
		const a, b = "00000000-0000-0000-0000-00000000000a", "00000000-0000-0000-0000-00000000000b"
		j, table := x.Start(t, replica.Evolve), jt.Table(1, "typed", "id:text*", "doc:text", "amount:money", "v:int", "w:int")
		j.Commit(jt.Rows(table, "+"+a+"|{}|1.50|1|1", "+"+b+"|[]|1.50|1|1"))
		x.run(t, "CREATE TRIGGER audit AFTER INSERT OR UPDATE OR DELETE ON lake.typed FOR EACH ROW EXECUTE FUNCTION audit()")
		wider := jt.Table(1, "typed", "id:text*", "doc:text", "amount:money", "v:bigint", "w:int")
		j.Commit(copied(table, wider, "+"+a+"|{}|1.50|1|1", "+"+b+"|[]|1.50|2|1")...)
		x.Has(t, "audit", "op=UPDATE")
		other := jt.Table(1, "typed", "id:text*", "doc:text", "amount:huge", "v:bigint", "w:date")
		j.Commit(copied(wider, other, "+"+a+"|{}|1.5|1|2024-01-01")...)
		x.hasTypes(t, "typed", "id uuid", "doc json", "amount numeric", "v bigint", "w date")
		j.Stops("not-null", jt.Rows(other, "+"+b+"|{}|1|1|null"))
	})
}

func TestCopiesInMySQL(t *testing.T) {
	x := newCopyTarget(t, servertest.MariaDB(t), "jdbc:mysql://%s/mysql?user=root", "`")
	x.run(t, "CREATE DATABASE lake")
	t.Run("archives", x.Archives)
	x.copies(t, "int", "longtext", "DROP INDEX by_old ON lake.mine")
	x.foreignColumns(t)
	t.Run("AUTO_INCREMENT", x.autoIncrement)
	t.Run("repeated swaps", x.repeatedSwaps)
	t.Run("a trigger is not lost", func(t *testing.T) {
		j, table := x.Start(t, replica.Evolve), jt.Table(1, "fires", "id:int*", "v:int")
		j.Commit(jt.Rows(table, "+1|1"))
		x.run(t, "CREATE TRIGGER lake.doubles BEFORE UPDATE ON lake.fires FOR EACH ROW SET NEW.v = 2 * NEW.v")
		wider := jt.Table(1, "fires", "id:bigint*", "v:int")
		j.Commit(copied(table, wider, "+1|2")...)
		x.Has(t, "fires", "id=1 v=4")
		j.Stops("the trigger doubles would be lost", copied(wider, jt.Table(1, "fires", "id:text*", "v:int"), "+a|3")...)
		x.Has(t, "fires", "id=1 v=4")
	})
}

// copies checks what a new copy does to a table that a user has made. The arguments are in the server's own SQL.
func (x copyTarget) copies(t *testing.T, integer, text, dropIndex string) {
	t.Run("only what the source has changed is altered", func(t *testing.T) {
		x.run(t, `CREATE TABLE lake.mine (id bigint PRIMARY KEY, v int NOT NULL DEFAULT 7, old int, gone int, w int, mail int UNIQUE,
			note text)`)
		j, table := x.Start(t, replica.Evolve), jt.Table(1, "mine", "id:int*", "v:int", "old:int", "gone:int", "w:int", "mail:int")
		j.Commit(jt.Rows(table, "+1|1|1|1|1|1", "+2|2|2|2|2|2", "+3|3|3|3|3|3"))
		x.run(t, "UPDATE lake.mine SET note = 'seen'")
		x.run(t, "CREATE INDEX by_old ON lake.mine (old)")
		wider := jt.Table(1, "mine", "id:int*", "v:bigint", "renamed:int", "", "w:int", "mail:int", "added:text")
		j.Commit(copied(table, wider, "+1|5000000000|1|1|1|a", "+2|2|2|2|2|null", "+4|4|4|4|4|null")...)
		x.Has(t, "mine", "added=a id=1 mail=1 note=seen renamed=1 v=5000000000 w=1", "id=2 mail=2 note=seen renamed=2 v=2 w=2",
			"id=4 mail=4 renamed=4 v=4 w=4")

		other := jt.Table(1, "mine", "id:int*", "v:bigint", "renamed:int", "", "w:text", "mail:int", "added:text")
		j.Commit(copied(wider, other, "+1|1|1|x|1|a", "+2|2|2|y|2|b")...)
		j.Restart()
		x.run(t, "INSERT INTO lake.mine (id) VALUES (9)")
		x.Has(t, "mine", "added=a id=1 mail=1 note=seen renamed=1 v=1 w=x", "added=b id=2 mail=2 note=seen renamed=2 v=2 w=y", "id=9 v=7")
		x.hasTypes(t, "mine", "id bigint", "v bigint", "renamed "+integer, "w "+text, "mail "+integer, "added "+text, "note text")
		x.run(t, dropIndex)

		j.Commit(copied(other, other, "+1|1|1|x|2|a", "+2|2|2|y|1|b")...) // the rows exchange unique values
		x.Has(t, "mine", "added=a id=1 mail=2 note=seen renamed=1 v=1 w=x", "added=b id=2 mail=1 note=seen renamed=2 v=2 w=y")
	})
	t.Run("a widened column keeps its default, and a wider type", func(t *testing.T) {
		x.run(t, "CREATE TABLE lake.roomy (id int PRIMARY KEY, v int DEFAULT 7, price numeric(30,1))")
		j, wider := x.Start(t, replica.Evolve), jt.Table(1, "roomy", "id:int*", "v:bigint", "price:bigint")
		j.Commit(jt.Rows(jt.Table(1, "roomy", "id:int*", "v:int", "price:int")), jt.Event(replica.Schema, wider),
			jt.Rows(wider, "+1|5000000000|1"))
		x.run(t, "INSERT INTO lake.roomy (id) VALUES (2)")
		x.Has(t, "roomy", "id=1 price=1.0 v=5000000000", "id=2 v=7")
	})
	t.Run("a decimal is not rounded when it is read back", func(t *testing.T) {
		x.run(t, "CREATE TABLE lake.finer (v numeric(20,4) PRIMARY KEY)")
		x.run(t, "INSERT INTO lake.finer VALUES (1.5), (1.504)")
		table := jt.Table(1, "finer", "v:money*")
		rows, money := jt.Rows(table, "+1.50", "+0"), table.Columns[0].Type
		rows.Rows.Columns[0].Set(money, 1, replica.Inexact(money))
		x.Start(t, replica.Evolve).ReadsBack(rows)
	})
	t.Run("changes that a stopped table has missed", func(t *testing.T) {
		x.run(t, "CREATE TABLE lake.missed (id int PRIMARY KEY, v int CHECK (v > 0), gone int, w int, note int DEFAULT 7)")
		j, table := x.Start(t, replica.Evolve), jt.Table(1, "missed", "id:int*", "v:int", "gone:int", "w:int")
		next := jt.Table(1, "missed", "id:int*", "v:int", "", "w:bigint")
		j.Stops("src.missed", jt.Rows(table, "+1|0|1|1"), jt.Event(replica.Schema, next))
		j.Commit(jt.Requested(next), jt.Rows(next, "+1|1|5000000000"), jt.Event(replica.SnapshotEnd, next))
		x.run(t, "ALTER TABLE lake.missed ADD gone int")
		x.Has(t, "missed", "id=1 note=7 v=1 w=5000000000")
	})
	t.Run("no foreign key empties another table", func(t *testing.T) {
		j, table := x.Start(t, replica.Evolve), jt.Table(1, "parent", "id:int*")
		j.Commit(jt.Rows(table, "+1"))
		x.run(t, "CREATE TABLE lake.child (id int, CONSTRAINT owner FOREIGN KEY (id) REFERENCES lake.parent (id) ON DELETE CASCADE)")
		x.run(t, "INSERT INTO lake.child VALUES (1)")
		const reason = "the foreign key owner of lake.child"
		j.Stops(reason, jt.Event(replica.Truncate, table))
		j.Stops(reason, jt.Requested(table), jt.Event(replica.SnapshotEnd, table))
		x.Start(t, replica.Evolve).Stops(reason, jt.Rows(table, "-1"))
		if err := j.Sink.CheckTarget(t.Context(), table.Targets[0]); err == nil || !strings.Contains(err.Error(), reason) {
			t.Error(err)
		}
		x.Has(t, "child", "id=1")
	})
}

// secondWait has a step of PostgreSQL that works for three seconds, and then needs the lock of a row.
func (x copyTarget) secondWait(t *testing.T) {
	x.run(t, `CREATE TABLE lake.slow AS SELECT 1 AS id; CREATE TABLE lake.waits (longer boolean);
		CREATE FUNCTION work() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN PERFORM pg_sleep(3) FROM lake.slow;
			INSERT INTO lake.waits VALUES (current_setting('lock_timeout')::interval >= '3s'); RETURN NULL; END$$;
		CREATE TRIGGER work BEFORE DELETE ON lake.slow EXECUTE FUNCTION work()`)
	store, err := x.Server.Open(connectors.WriterContext{})
	storetest.Must(t, err)
	defer store.Close()
	step := &journal.Step{Action: journal.Truncate, Table: replica.Name{Database: "lake", Table: "slow"}}
	try := func() (failure error) {
		storetest.Must(t, store.Do(t.Context(), "", func(ctx context.Context) error {
			failure = store.Apply(ctx, step)
			return nil
		}))
		return failure
	}
	release := x.hold(t, "SELECT FROM lake.slow FOR UPDATE")
	if err := try(); store.Obstacle(err) != journal.Locked {
		t.Fatal(err)
	}
	release()
	storetest.Must(t, try())
	x.Has(t, "waits", "longer=true")
	storetest.Must(t, try())
	x.Has(t, "waits", "longer=true", "longer=false")
}

// hold keeps the locks of a statement until release is called.
func (x copyTarget) hold(t *testing.T, statement string) (release func()) {
	tx, err := x.db.BeginTx(t.Context(), nil)
	storetest.Must(t, err)
	_, err = tx.Exec(statement)
	storetest.Must(t, err)
	return func() { storetest.Must(t, tx.Rollback()) }
}

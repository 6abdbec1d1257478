package jdbc_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors/internal/dbtypes"
	jt "github.com/weirstream/weir/connectors/internal/journal/journaltest"
	"github.com/weirstream/weir/connectors/internal/replica"
)

func (x copyTarget) foreignColumns(t *testing.T) {
	x.ForeignColumns(t, func(t *testing.T, table string) {
		x.run(t, "ALTER TABLE lake."+table+" ADD note int")
		x.run(t, "UPDATE lake."+table+" SET note = 5 WHERE v = 1")
	})
	t.Run("defaults are no obstacle, and values follow another key", func(t *testing.T) {
		j, table := x.Start(t, replica.Evolve), jt.Table(1, "rekeyed", "id:int", "v:int")
		j.Commit(jt.Rows(table, "+1|2", "+2|1"))
		x.run(t, "ALTER TABLE lake.rekeyed ADD mine int NOT NULL DEFAULT 7, ADD twice int GENERATED ALWAYS AS (2 * mine) STORED")
		j.Commit(copied(table, table, "+1|2", "+2|1")...)
		x.run(t, "UPDATE lake.rekeyed SET mine = 8 WHERE id = 1")
		for _, columns := range [][]string{{"id:int*", "v:int"}, {"id:text*", "v:int"}, {"id:text", "v:int*"}, {"id:text", "v:int"}} {
			next := jt.Table(1, "rekeyed", columns...)
			j.Commit(copied(table, next, "+1|2", "+3|3")...)
			x.Has(t, "rekeyed", "id=1 mine=8 twice=16 v=2", "id=3 mine=7 twice=14 v=3")
			table = next
		}
	})
	t.Run("rows that become one", func(t *testing.T) {
		j, table := x.Start(t, replica.Evolve), jt.Table(1, "deduplicated", "id:int", "v:int")
		j.Commit(jt.Rows(table, "+1|1", "+1|2"))
		x.run(t, "ALTER TABLE lake.deduplicated ADD note int")
		x.run(t, "UPDATE lake.deduplicated SET note = 5 WHERE v = 2")
		j.Stops("a new copy would lose", copied(table, jt.Table(1, "deduplicated", "id:int*", "v:int"), "+1|2")...)
	})
	t.Run("columns that are added ahead of the source's", func(t *testing.T) {
		j, table := x.Start(t, replica.Evolve), jt.Table(1, "ahead", "id:int*", "a:text=x", "b:int=2")
		j.Commit(jt.Rows(jt.Table(1, "ahead", "id:int*"), "+1"))
		x.run(t, "ALTER TABLE lake.ahead ADD a varchar(9) DEFAULT 'x', ADD b bigint, ADD c int DEFAULT 3")
		j.Commit(jt.Event(replica.Schema, table))
		x.Has(t, "ahead", "a=x b=2 c=3 id=1")
		j.Commit(copied(table, jt.Table(1, "ahead", "id:int*", "a:text", "b:int", "c:int"), "+1|x|2|3")...)
	})
	t.Run("no update cascades", func(t *testing.T) {
		x.run(t, "CREATE TABLE lake.coded (id int PRIMARY KEY, code int UNIQUE)")
		x.run(t, "CREATE TABLE lake.uses (id int, code int, FOREIGN KEY (id) REFERENCES lake.coded (id) ON UPDATE CASCADE)")
		j, table := x.Start(t, replica.Evolve), jt.Table(1, "coded", "id:int*", "code:int")
		j.Commit(jt.Rows(table, "+1|1"))
		x.run(t, "ALTER TABLE lake.uses ADD CONSTRAINT by_code FOREIGN KEY (code) REFERENCES lake.coded (code) ON UPDATE SET NULL")
		j.Stops("the foreign key by_code", copied(table, table, "+1|2")...)
	})
}

func (x copyTarget) autoIncrement(t *testing.T) {
	x.run(t, "CREATE TABLE lake.counted (id int PRIMARY KEY, v int UNIQUE, n int unsigned NOT NULL AUTO_INCREMENT UNIQUE)")
	j, table, text := x.Start(t, replica.Evolve), jt.Table(1, "counted", "id:int*", "v:int"), jt.Table(1, "counted", "id:text*", "v:int")
	for _, row := range []string{"+6|6", "+5|5", "+9|9", "-9|9"} {
		j.Commit(jt.Rows(table, row))
	}
	j.Commit(copied(table, table, "+4|4", "+5|6", "+6|5")...) // the rows exchange unique values
	x.Has(t, "counted", "id=6 n=1 v=5", "id=5 n=2 v=6", "id=4 n=4 v=4")
	j.Commit(copied(table, text, "+3|3", "+4|4", "+5|5", "+6|6")...)
	j.Commit(jt.Rows(text, "+a|1"))
	x.Has(t, "counted", "id=6 n=1 v=6", "id=5 n=2 v=5", "id=4 n=4 v=4", "id=3 n=5 v=3", "id=a n=6 v=1")

	table, text = jt.Table(2, "counted_late", "id:int*"), jt.Table(2, "counted_late", "id:text*")
	j.Commit(jt.Rows(table, "+2"), jt.Event(replica.Reload, text), jt.Rows(text, "+1", "+2"))
	x.run(t, "ALTER TABLE lake.counted_late ADD n int NOT NULL AUTO_INCREMENT UNIQUE")
	j.Commit(jt.Event(replica.SnapshotEnd, text))
	x.Has(t, "counted_late", "id=2 n=1", "id=1 n=2")
}

// repeatedSwaps has MySQL commit the rows of a Swap, and then fail to drop or to rename the copy. A crash leaves the same state.
func (x copyTarget) repeatedSwaps(t *testing.T) {
	j := x.Start(t, replica.Evolve)
	interrupted := func(next *replica.Table, rows ...string) {
		others := x.Tables(t)
		j.Commit(jt.Event(replica.Reload, next), jt.Rows(next, rows...))
		copies := slices.DeleteFunc(x.Tables(t), func(name string) bool { return slices.Contains(others, name) })
		release := x.hold(t, "SELECT 1 FROM lake."+copies[0])
		j.Postpones("Lock wait", jt.Event(replica.SnapshotEnd, next))
		release()
		j.CatchUp()
		j.Commit()
	}
	j.Commit(jt.Rows(jt.Table(1, "refilled", "id:int"), "+1"), jt.Rows(jt.Table(2, "exchanged", "id:int*"), "+1", "+2"))
	interrupted(jt.Table(1, "refilled", "id:int", "v:int"), "+1|1", "+2|2")
	x.Has(t, "refilled", "id=1 v=1", "id=2 v=2")
	x.run(t, "ALTER TABLE lake.exchanged ADD note int DEFAULT 7")
	x.run(t, "UPDATE lake.exchanged SET note = 5 WHERE id = 1")
	interrupted(jt.Table(2, "exchanged", "id:text*"), "+1", "+a")
	x.Has(t, "exchanged", "id=1 note=5", "id=a note=7")
	if len(x.query(t, "SELECT id FROM weir_pipelines WHERE id LIKE 'refilled/%'")) > 0 {
		t.Error("an entry of a swap is left")
	}
}

// relations writes to tables of PostgreSQL that have children, partitions or identities.
func (x copyTarget) relations(t *testing.T) {
	t.Run("a child keeps its rows", func(t *testing.T) {
		for name, id := range map[string]string{"elder": "id:int*", "keyless_elder": "id:int"} {
			j, table, wider := x.Start(t, replica.Evolve), jt.Table(1, name, id, "v:int"), jt.Table(1, name, id, "", "w:int=5")
			j.Commit(jt.Rows(table, "+1|1"))
			x.run(t, fmt.Sprintf("CREATE TABLE lake.%s_heir () INHERITS (lake.%[1]s); INSERT INTO lake.%[1]s_heir VALUES (1, 1), (2, 2)", name))
			j.Commit(jt.Rows(table, "-1|1"))
			j.Commit(copied(table, table, "+2|3")...)
			x.Has(t, name, "id=1 v=1", "id=2 v=2", "id=2 v=3")
			j.ReadsBack(jt.Rows(table, "+2|3"))
			j.Commit(jt.Event(replica.Schema, wider), jt.Event(replica.Truncate, wider))
			j.Stops("which inherits it", copied(wider, jt.Table(1, name, id, "", "w:date"))...)
			x.Has(t, name+"_heir", "id=1 v=1", "id=2 v=2")
		}
	})
	t.Run("partitions", func(t *testing.T) {
		x.run(t, "CREATE TABLE lake.whole (id int PRIMARY KEY) PARTITION BY LIST (id); CREATE TABLE lake.part PARTITION OF lake.whole DEFAULT")
		j, table := x.Start(t, replica.Evolve), jt.Table(1, "whole", "id:int*")
		j.Commit(jt.Rows(table, "+1", "+2"))
		j.Commit(append(copied(table, table, "+2", "+3"), jt.Rows(table, "-2"))...)
		x.Has(t, "whole", "id=3")
		x.run(t, "CREATE TABLE lake.refers (id int CONSTRAINT to_part REFERENCES lake.part ON DELETE CASCADE)")
		j.Stops("the foreign key to_part", jt.Event(replica.Truncate, table))
	})
	t.Run("identities", func(t *testing.T) {
		x.run(t, "CREATE TABLE lake.numbered (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, v int, n int GENERATED ALWAYS AS IDENTITY UNIQUE)")
		j, table := x.Start(t, replica.Evolve), jt.Table(1, "numbered", "id:int*", "v:int")
		j.Commit(jt.Rows(table, "+5|1"))
		j.Commit(copied(table, table, "+6|3", "+5|2")...)
		j.Commit(copied(table, jt.Table(1, "numbered", "id:int*", "v:int*"), "+7|4", "+6|3", "+5|2")...)
		x.Has(t, "numbered", "id=5 n=1 v=2", "id=6 n=2 v=3", "id=7 n=3 v=4")
	})
}

// builtInTypes writes, copies, reads and deletes values of PostgreSQL's own types. Those with * also serve as keys.
func (x copyTarget) builtInTypes(t *testing.T) {
	j, mapper := x.Start(t, replica.Evolve), dbtypes.Mapper{Pipeline: true}
	for i, line := range []string{
		"inet*=10.0.0.1", "cidr*=10.0.0.0/8", "macaddr*=08:00:2b:01:02:03", "macaddr8=08:00:2b:01:02:03:04:05", "pg_lsn*=16/B374D848",
		"interval day to second(3)*=-1 days +02:03:04.5", "time(3) with time zone*=10:00:00.5+05:30", "bit(3)*=010", "bit varying(9)*=01",
		"xml=<a  b='1'/>c", `jsonpath=$."a"`, "tsvector='a':1A 'b'", "tsquery='a' & !'b'", "point=(0.1,2)", "line={1,2,3}",
		"lseg=[(0,0),(1,1)]", "box=(1,1),(0,0)", "box[]={(1,1),(0,0);(2,2),(0,0)}", "path=[(0,0),(1,1)]", "polygon=((0,0),(1,1),(1,0))",
		"circle=<(0,0),1>", "int4range*=[1,5)", "numrange=(1.50,)", "daterange=empty", `tstzrange*=["2024-01-01 00:00:00+00",infinity)`,
		"int8multirange={[1,2),[5,7)}", `inet[]=["::1",null]`, `interval[]=["-1 years -2 mons +3 days","-00:00:01"]`,
	} {
		declared, value, _ := strings.Cut(line, "=")
		declared, keyed := strings.CutSuffix(declared, "*")
		for n, key := range [][]int{nil, {0}} {
			if key != nil && !keyed {
				continue
			}
			name := fmt.Sprint("built_in_", i, "_", n)
			table := jt.Table(uint64(1+2*i+n), name, "v:text")
			table.Key, table.Columns[0].Type, table.Columns[0].Native = key, mapper.Postgres(declared), mapper.Native(declared)
			j.Commit(append([]replica.Batch{jt.Rows(table, "+"+value)}, copied(table, table, "+"+value)...)...)
			j.ReadsBack(jt.Rows(table, "+"+value))
			if len(x.query(t, "SELECT 1 FROM lake."+name+" WHERE pg_typeof(v) = '"+declared+"'::regtype")) != 1 {
				t.Errorf("the column is no %s", declared)
			}
			j.Commit(jt.Rows(table, "-"+value))
			x.Has(t, name)
		}
	}
	table := jt.Table(100, "styles", "old:text", "v:text")
	table.Columns[0].Native, table.Columns[1].Native = "interval", "interval"
	j.Commit(jt.Rows(jt.Table(100, "styles", "old:text")), jt.Event(replica.Schema, table),
		jt.Rows(table, "+P1D|-1 2:00:00", "+P2D|P-1DT2H", "+P3D|@ 1 day -2 hours ago"))
	x.Has(t, "styles", "old=P1D v=-1 days -02:00:00", "old=P2D v=-1 days +02:00:00", "old=P3D v=-1 days +02:00:00")
}

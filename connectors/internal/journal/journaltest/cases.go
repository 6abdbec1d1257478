package journaltest

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/internal/replica"
)

// Verify runs the tests that all sinks with tables must pass. It must be the first to use the target.
func (x Target) Verify(t *testing.T) {
	if x.Server != nil { // these concern the journal's entries
		t.Run("large checkpoint", x.largeCheckpoint)
		t.Run("failed attempts", x.failedAttempts)
	}
	t.Run("older checkpoint", x.olderCheckpoint)
	t.Run("random", x.Random)
	t.Run("no copy is left", func(t *testing.T) {
		if all := x.Tables(t); slices.ContainsFunc(all, func(name string) bool { return strings.Contains(name, "weir") }) {
			t.Errorf("the tables are %q", all)
		}
	})
	t.Run("behaviors", x.behaviors)
	t.Run("types", x.Types)
	t.Run("widened types", x.widened)
	t.Run("keys", x.keys)
	t.Run("stop and copy again", x.stopAndCopy)
	t.Run("archives", x.Archives)
	t.Run("merged", x.merged)
	t.Run("rows move between merged tables", x.movedRows)
	t.Run("a delete spares one of two targets", x.sparedTarget)
	t.Run("existing table", x.existing)
	t.Run("a new source begins with a Reload", x.reloadOfNewSource)
	t.Run("a start without state", x.startWithoutState)
	t.Run("ignored rename", x.ignoredRename)
	if !x.NeedsKeys {
		t.Run("no snapshot and no key", x.withoutSnapshot)
		t.Run("merged without a key", x.mergedWithoutKey)
	}
}

func (x Target) largeCheckpoint(t *testing.T) {
	j, table := x.Start(t, replica.Evolve), Table(1, "large", "id:int*", "s:text")
	j.Sink.Budget = 1
	j.Restart()
	var rows []string
	for i := range 60 {
		rows = append(rows, fmt.Sprintf("+%d|%s", i, strings.Repeat("x ", 50_000)))
	}
	batches := []replica.Batch{Rows(table, rows[:50]...), Rows(table, rows[50:]...)}
	j.check(j.write(batches))
	j.Restart() // what it has staged is garbage
	j.check(j.write(batches))
	j.check(j.checkpoint())
	if n, size := x.Staged(t), len(j.committables[0]); n != 2 || size > 10_000 || slices.Contains(x.Tables(t), "large") {
		t.Errorf("before the commit, %d steps are staged, the committable has %d bytes, and the tables are %q", n, size, x.Tables(t))
	}
	j.Restart()
	j.ReadsBack(Rows(table, rows...))
	if n := x.Staged(t); n != 0 {
		t.Errorf("%d steps are still staged", n)
	}
}

// failedAttempts stages rows for checkpoints that never complete.
func (x Target) failedAttempts(t *testing.T) {
	j, table := x.Start(t, replica.Evolve), x.appended(1, "attempts")
	j.Commit(Rows(table, "+1"))
	older, olderCommittables := j.states, j.committables
	j.Sink.Budget = -1
	for range 3 {
		j.Restart()
		for range 2 {
			j.check(j.write([]replica.Batch{Rows(table, "+2")}))
			must(j.prepare())
		}
		if n := x.Staged(t); n != 2 {
			t.Fatalf("%d steps are staged, and the attempt has 2", n)
		}
	}
	j.Sink.Budget = 0
	j.Restart()
	j.Commit(Rows(table, "+2"))
	if n := x.Staged(t); n != 0 {
		t.Fatalf("%d steps are staged after a commit", n)
	}

	// A restore of an older checkpoint leaves the rows of the latest one.
	j.Sink.Budget = -1
	j.Restart()
	j.check(j.write([]replica.Batch{Rows(table, "+3")}))
	j.check(j.checkpoint())
	latest, latestCommittables := j.states, j.committables
	j.states, j.committables = older, olderCommittables
	j.Restart()
	if err := j.Try(Rows(table, "+2")); !connectors.IsPermanent(err) || !strings.Contains(err.Error(), "after the restored checkpoint") {
		t.Error(err)
	}
	j.states, j.committables = latest, latestCommittables
	j.Restart()
	x.Has(t, "attempts", "a=1", "a=2", "a=3")
}

// behaviors adds a column with a default, drops one, renames one, widens one, and then truncates, renames and drops the table.
func (x Target) behaviors(t *testing.T) {
	evolved := []string{"added=x id=1 n=1 renamed=b", "added=y id=2 n=2 renamed=c"}
	for behavior, want := range map[replica.Behavior][]string{
		replica.Evolve: evolved, replica.TryEvolve: evolved, replica.Exception: nil,
		replica.Lenient: {"added=x dropped=a id=1 n=1 old=b", "added=y id=2 n=2 renamed=c"},
		replica.Ignore:  {"dropped=a id=1 n=1 old=b", "id=2 n=2 old=c"},
	} {
		t.Run(string(behavior), func(t *testing.T) {
			name, j := "b_"+string(behavior), x.Start(t, behavior)
			if behavior == replica.Lenient { // as package pipeline does
				j = x.Start(t, behavior, replica.TruncateTable, replica.DropTable)
			}
			j.Commit(Rows(Table(1, name, "id:int*", "dropped:text", "old:text", "n:int"), "+1|a|b|1"))
			columns := []string{"id:int*", "", "renamed:text", "n:bigint", "added:text=x"}
			table := Table(1, name, columns...)
			if behavior == replica.Exception {
				if err := j.Try(Event(replica.Schema, table)); !connectors.IsPermanent(err) || !strings.Contains(err.Error(), "column dropped") {
					t.Fatal(err)
				}
				return
			}
			j.Commit(Event(replica.Schema, table), Rows(table, "+2|c|2|y"))
			x.Has(t, name, want...)
			evolves := slices.Equal(want, evolved)
			if evolves {
				want = nil
			}
			table = Table(1, name+"2", columns...)
			if x.KeepsTables {
				j.Stops("was renamed", Event(replica.Truncate, Table(1, name, columns...)), Event(replica.Schema, table))
				j.Commit(Event(replica.Reload, table), Rows(table, "+3"), Event(replica.SnapshotEnd, table))
				x.Has(t, name, want...)
				name += "2"
				x.Has(t, name, "id=3")
				if !evolves {
					want = []string{"id=3"}
				}
			} else if behavior != replica.Ignore {
				name = table.Targets[0].Table
			}
			j.Commit(Event(replica.Schema, table), Event(replica.Truncate, table))
			x.Has(t, name, want...)
			j.Commit(Event(replica.Drop, &replica.Table{ID: 1, Source: table.Source}))
			if all := x.Tables(t); slices.Contains(all, name) == (evolves && !x.KeepsTables) {
				t.Errorf("after the drop, the tables are %q", all)
			}
		})
	}
}

// Types writes a value of each type, and reads it back.
func (x Target) Types(t *testing.T) {
	columns := []string{
		"id:int*", "a:bool", "b:bigint", "c:float", "d:double", "e:money", "f:huge", "g:text", "h:bytes", "i:date", "j:time", "k:timestamp",
		"l:instant", "m:text[]",
	}
	values := []string{
		"true", "-9223372036854775808", "0.1", "0.30000000000000004", "-12345678.90", "1234567890123456789012345678.0123456789",
		`it's "ü😀" \N\ `, "AP8nXA==", "1901-02-03", "23:59:59.000001", "2024-03-31 02:30:00.123456", "2100-01-01 00:00:00.000001",
		`["a,b",null,"\"{}\\",""]`,
	}
	rows := []string{"+1|" + strings.Join(values, "|"), "+2" + strings.Repeat("|null", len(values)), "+3|false|0|0|0|0|0|||1970-01-01"}
	j, table := x.Start(t, replica.Evolve), Table(1, "types", columns...)
	j.Commit(Rows(table, rows...))
	j.ReadsBack(Rows(table, rows...))

	j.Commit(Rows(Table(2, "defaults", "id:int*"), "+1"))
	defaults := slices.Clone(columns)
	for i, v := range values {
		defaults[i+1] += "=" + v
	}
	table = Table(2, "defaults", defaults...)
	j.Commit(Event(replica.Schema, table))
	j.ReadsBack(Rows(table, rows[0]))
	if x.NeedsKeys {
		return
	}
	columns[0] = "id:int"
	table = Table(3, "keyless", columns...)
	j.Commit(Rows(table, slices.Concat(rows, rows)...))
	j.Commit(Rows(table, "-"+rows[0][1:], "-"+rows[1][1:], "-"+rows[2][1:], "-"+rows[2][1:]))
	j.ReadsBack(Rows(table, rows[:2]...))
	absent := Rows(table, "-"+strings.Replace(rows[0][1:], "it's", "IT'S", 1))
	j.Stops("lacks a row", absent)
	j.Restart()
	j.Stops("lacks a row", Rows(table, rows[2]))
	j.ReadsBack(Rows(table, rows[:2]...))
	j.Commit(Requested(table), Rows(table, rows[2]), Event(replica.SnapshotEnd, table))
	j.Restart()
	j.Commit(Rows(table, rows[1]))
	j.ReadsBack(Rows(table, rows[1:]...))
}

func (x Target) widened(t *testing.T) {
	j, wider := x.Start(t, replica.Evolve), Table(1, "widened", "id:huge*", "a:double", "b:huge", "c:huge")
	j.Sink.Options.Recopy = func(replica.Stop) {}
	j.Restart()
	j.Commit(Rows(Table(1, "widened", "id:int*", "a:float", "b:money", "c:int"), "+10|0.1|1.50|7", "+20|null|null|null", "+30|1|1|1"))
	want := []string{"+10|0.10000000149011612|1.5|7", "+20|null|null|null"}
	if x.KeepsScales {
		promoted := Table(1, "widened", "id:bigint*", "a:double", "b:money", "c:bigint")
		j.Commit(Event(replica.Schema, promoted), Rows(promoted, "-30"))
		j.ReadsBack(Rows(promoted, want...))
		j.Stops("the job copies the table again", Event(replica.Schema, wider))
		j.Commit(Event(replica.Reload, wider), Rows(wider, want...), Rows(wider, "+30|1|1|1"), Event(replica.SnapshotEnd, wider))
	}
	j.Commit(Event(replica.Schema, wider), Rows(wider, "-30"))
	j.ReadsBack(Rows(wider, want...))
}

// keys has keys that collations and delimiters confuse, in another order than their columns.
func (x Target) keys(t *testing.T) {
	j, table := x.Start(t, replica.Evolve), Table(1, "keys", "order:text*", "Group By:text*")
	table.Key = []int{1, 0}
	rows := []string{"+a|x", "+A|x", "+a |x", "+ä|x", "+b_c|a", "+c|a_b", "+|", "+" + strings.Repeat("ü", 300) + "|x"}
	j.Commit(Rows(table, rows...), Rows(table, "+gone|x", "-gone|x", "-a|x", "+a|x", "+a|x", "-never|x"))
	j.ReadsBack(Rows(table, rows...))
	j.Commit(Rows(table, "-a|x"))
	j.ReadsBack(Rows(table, rows[1:]...))
	j.Stops("column order is in the key", Rows(table, "+null|x"))
}

func (x Target) stopAndCopy(t *testing.T) {
	j, table, other := x.Start(t, replica.Evolve), Table(1, "stopped", "id:int*", "v:int"), Table(2, "running", "id:int*")
	j.Commit(Rows(table, "+1|1", "+2|2"), Rows(other, "+1"))
	table = Table(1, "stopped", "id:int*", "v:text")
	j.Stops("column v of src.stopped has the type STRING", Event(replica.Schema, table), Rows(table, "+3|c"), Rows(other, "+2"))
	j.Restart()
	j.Stops("src.stopped", Rows(table, "+4|d"), Rows(other, "+3"))
	x.Has(t, "running", "id=1", "id=2", "id=3")
	j.Commit(Event(replica.Reload, table), Rows(table, "+1|a"))
	x.Has(t, "stopped", "id=1 v=1", "id=2 v=2")
	j.Commit(Rows(table, "+3|c"), Event(replica.SnapshotEnd, table))
	x.Has(t, "stopped", "id=1 v=a", "id=3 v=c")

	// Here the committer stops the table, and misses a change of its columns before the job hears of that.
	j, table = x.Start(t, replica.Evolve, replica.AlterColumnType), Table(1, "narrow", "id:int*", "v:int")
	j.Commit(Rows(table, "+1|1"))
	table, wider := Table(1, "narrow", "id:int*", "v:bigint"), Table(1, "narrow", "id:int*", "v:bigint", "w:int")
	j.Stops("4000000000", Event(replica.Schema, table), Rows(table, "+2|4000000000"), Event(replica.Schema, wider))
	j.Restart()
	j.Stops("src.narrow", Rows(wider, "+3|3|3"))
	x.Has(t, "narrow", "id=1 v=1")
	tables := len(x.Tables(t))
	j.Stops("5000000000", Event(replica.Reload, wider), Rows(wider, "+3|5000000000|3"), Event(replica.SnapshotEnd, wider))
	x.Has(t, "narrow", "id=1 v=1")
	if all := x.Tables(t); len(all) != tables {
		t.Errorf("a copy that has failed is left among %q", all)
	}
	j.Commit(Event(replica.Reload, wider), Rows(wider, "+3|3|3"), Event(replica.SnapshotEnd, wider))
	j.Commit(Rows(wider, "+4|4|4"))
	x.Has(t, "narrow", "id=3 v=3 w=3", "id=4 v=4 w=4")
}

func (x Target) merged(t *testing.T) {
	j, a, b := x.Start(t, replica.Evolve), Table(1, "merged", "id:int*", "a:int"), Table(2, "merged", "id:int*", "a:bigint", "b:text")
	b.Source = "shard.merged"
	j.Commit(Rows(a, "+1|1"), Rows(b, "+2|4000000000|x"), Rows(a, "+3|3"))
	j.Stops("cannot be told from those of the other tables", Event(replica.Truncate, a), Rows(b, "+4|4|y"))
	old := []string{"a=1 id=1", "a=4000000000 b=x id=2", "a=3 id=3", "a=4 b=y id=4"}
	x.Has(t, "merged", old...)

	reload := func(group string) {
		j.Commit(replica.Batch{Kind: replica.Reload, Group: group, Table: a}, replica.Batch{Kind: replica.Reload, Group: group, Table: b})
	}
	reload("halted")
	j.Stops("src.merged: ", Rows(a, "+5|5"), Event(replica.SnapshotEnd, a), Event(replica.Halt, b))
	x.Has(t, "merged", old...)
	a, b = Table(1, "merged", "id:int*", "a:text"), Table(2, "merged", "id:int*", "a:text", "b:text")
	b.Source = "shard.merged"
	reload("whole")
	j.Commit(Rows(a, "+6|f"), Event(replica.SnapshotEnd, a))
	j.Restart()
	x.Has(t, "merged", old...)
	j.Commit(Rows(b, "+7|g|z"), Event(replica.SnapshotEnd, b), Rows(a, "+8|h"))
	x.Has(t, "merged", "a=f id=6", "a=g b=z id=7", "a=h id=8")
}

// existing starts pipelines on the tables of earlier ones.
func (x Target) existing(t *testing.T) {
	keyed, keyless := Table(1, "kept", "id:int*", "a:int"), Table(2, "appended", "a:int")
	x.Start(t, replica.Evolve).Commit(Rows(keyed, "+1|1", "+2|2"))
	keyed = Table(1, "kept", "id:int*", "a:int", "b:int")
	x.Start(t, replica.Evolve).Commit(Rows(keyed, "+1|5|5"))
	x.Has(t, "kept", "a=5 b=5 id=1", "a=2 id=2")
	x.Start(t, replica.Evolve, replica.CreateTable).Stops("create.table is excluded", Rows(Table(1, "absent", "id:int*"), "+1"))
	if x.RefusesKeyless {
		j, withKey := x.Start(t, replica.Evolve), Table(2, "appended", "a:int*")
		j.Stops("has no key", Rows(keyless, "+1"))
		j.Commit(Requested(withKey), Rows(withKey, "+1"), Event(replica.SnapshotEnd, withKey))
		x.Has(t, "appended", "a=1")
		return
	}
	x.Start(t, replica.Evolve).Commit(Rows(keyless, "+1"))
	j := x.Start(t, replica.Evolve)
	j.Stops("has rows already", Rows(keyless, "+1"), Rows(keyed, "+3|3"))
	x.Has(t, "kept", "a=5 b=5 id=1", "a=2 id=2", "a=3 id=3")
	j.check(j.Try(Event(replica.Reload, keyless), Rows(keyless, "+2"), Event(replica.SnapshotEnd, keyless)))
	j.Stops("has rows already")
	x.Has(t, "appended", "a=1")
	j.Commit(Requested(keyless), Rows(keyless, "+1", "+1"), Event(replica.SnapshotEnd, keyless))
	x.Has(t, "appended", "a=1", "a=1")
}

// reloadOfNewSource routes a second source to a target while its snapshot begins again. The rows of the first source must stay.
func (x Target) reloadOfNewSource(t *testing.T) {
	j, a, b := x.Start(t, replica.Evolve), Table(1, "joined", "id:int*"), Table(2, "joined", "id:int*")
	b.Source = "shard.joined"
	j.Commit(Rows(a, "+1"), Event(replica.SnapshotEnd, a))
	j.Commit(Event(replica.Reload, b), Rows(b, "+2"), Event(replica.SnapshotEnd, b))
	x.Has(t, "joined", "id=1", "id=2")
}

func (x Target) olderCheckpoint(t *testing.T) {
	j, table := x.Start(t, replica.Evolve), x.appended(1, "older")
	j.Commit(Rows(table, "+1"))
	states, committables := j.states, j.committables
	j.Commit(Rows(table, "+2"))
	j.states, j.committables = states, committables
	j.Restart()
	const reason = "after the restored checkpoint"
	if x.Server == nil { // it commits each table separately, so the others go on
		j.Stops(reason, Rows(table, "+2"))
	} else if err := j.Try(Rows(table, "+2")); !connectors.IsPermanent(err) || !strings.Contains(err.Error(), reason) {
		t.Error(err)
	}
	x.Has(t, "older", "a=1", "a=2")
}

func (x Target) ignoredRename(t *testing.T) {
	j := x.Start(t, replica.Ignore)
	j.Commit(Rows(Table(1, "first_name", "id:int*"), "+1"))
	if x.KeepsTables {
		renamed := Table(1, "second_name", "id:int*")
		j.Stops("was renamed", Event(replica.Schema, renamed), Rows(renamed, "+2"))
		j.Restart()
		j.Commit(Event(replica.Reload, renamed), Rows(renamed, "+1", "+2"), Event(replica.SnapshotEnd, renamed))
		x.Has(t, "first_name", "id=1")
		x.Has(t, "second_name", "id=1", "id=2")
		return
	}
	j.Commit(Rows(Table(1, "second_name", "id:int*"), "+2"), Event(replica.Schema, Table(1, "second_name", "id:int*")))
	wider := Table(1, "second_name", "id:int*", "a:int")
	j.Commit(Event(replica.Schema, wider))
	j.Restart()
	j.Commit(Rows(wider, "+3|3"))
	x.Has(t, "first_name", "id=1", "id=2", "id=3")
}

// withoutSnapshot deletes rows that are older than the pipeline, and inserts equal ones in the same step.
func (x Target) withoutSnapshot(t *testing.T) {
	j, table := x.Start(t, replica.Evolve), Table(1, "refreshed", "a:int")
	j.Sink.Options.Snapshots = false
	j.Restart()
	j.Commit(Rows(table, "-1", "+1", "+2", "-2", "-3", "+4"))
	x.Has(t, "refreshed", "a=1", "a=4")
	j.Commit(Rows(table, "-1", "-1", "+1", "+1", "+4", "-4", "-4"))
	x.Has(t, "refreshed", "a=1", "a=1")
	j.Commit(Rows(table, "+5", "-5"))
	x.Has(t, "refreshed", "a=1", "a=1")
	j.Restart()
	j.Commit(Rows(table, "+6"), Rows(table, "-6", "-6", "+6", "+6"), Rows(table, "-6", "-1", "+1"))
	x.Has(t, "refreshed", "a=1", "a=1", "a=6")
}

func (x Target) movedRows(t *testing.T) {
	j, a, b := x.Start(t, replica.Evolve), Table(1, "movers", "id:int*"), Table(2, "movers", "id:bigint*")
	b.Source = "shard.movers"
	j.Commit(Rows(a, "+1"), Rows(b, "+2"))
	j.Commit(Rows(b, "+3"), Rows(a, "-1"), Rows(b, "+1", "-2"), Rows(a, "+4"), Rows(a, "+2"))
	x.Has(t, "movers", "id=1", "id=2", "id=3", "id=4")
}

// sparedTarget moves a row from a to b, with the insert first. a also has a target of its own.
func (x Target) sparedTarget(t *testing.T) {
	j, a, b := x.Start(t, replica.Evolve), Table(1, "spared", "id:int*", "v:int"), Table(2, "spared", "id:bigint*", "v:int")
	a.Targets, b.Source = append(a.Targets, Table(1, "unshared").Targets...), "shard.spared"
	j.Commit(Rows(a, "+1|0"), Rows(b, "+2|0"))
	deleted := Rows(a, "-1|null")
	deleted.Spared = b.Targets
	j.Commit(Rows(b, "+2|1"), Rows(a, "+1|2"), Rows(b, "+1|3"), Rows(a, "+3|4"), deleted, Rows(a, "+4|5"))
	x.Has(t, "spared", "id=1 v=3", "id=2 v=1", "id=3 v=4", "id=4 v=5")
	x.Has(t, "unshared", "id=3 v=4", "id=4 v=5")
}

// mergedWithoutKey deletes rows that equal those of another source in all the columns that their own has.
func (x Target) mergedWithoutKey(t *testing.T) {
	j, a, b := x.Start(t, replica.Evolve), Table(1, "pooled", "v:int"), Table(2, "pooled", "v:int", "w:int")
	b.Source = "shard.pooled"
	j.Commit(Rows(b, "+1|1", "+2|2"), Rows(a, "+1", "+2", "+3"))
	j.Commit(Rows(a, "-1"), Event(replica.Drop, b))
	j.Restart()
	j.Commit(Rows(a, "-2"))
	x.Has(t, "pooled", "v=1 w=1", "v=2 w=2", "v=3")
}

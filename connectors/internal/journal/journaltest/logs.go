package journaltest

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/internal/replica"
)

// Log is a sink whose targets are logs, with a reader that is not the sink's.
type Log struct {
	// Sink returns the sink for one attempt.
	Sink func(t *testing.T, o replica.Options) connectors.Sink[replica.Batch]
	// Read returns the entries that a reader sees in the log of a table of Database, in order.
	Read func(t *testing.T, table string) []Entry
	// ExactlyOnce says that the entries of a failed attempt are never seen.
	ExactlyOnce bool
}

// Entry is a change in a log. Op is "insert", "update" or "delete". Before and After have the columns that are not NULL.
type Entry struct {
	Op            string
	Before, After map[string]string
}

// target returns the logs as the tables that a reader gets who keeps their rows by the column id.
func (l Log) target() Target {
	return Target{Sink: l.Sink, Read: func(t *testing.T, table string) []map[string]string {
		rows := map[string]map[string]string{}
		for _, e := range l.Read(t, table) {
			if e.Op == "delete" {
				delete(rows, e.Before["id"])
			} else {
				rows[e.After["id"]] = e.After
			}
		}
		return slices.Collect(maps.Values(rows))
	}}
}

// texts returns entries such as "update id=1 v=a -> id=1 v=b".
func (l Log) texts(t *testing.T, table string) (all []string) {
	for _, e := range l.Read(t, table) {
		rows := slices.DeleteFunc([]string{rowText(e.Before), rowText(e.After)}, func(row string) bool { return row == "" })
		all = append(all, e.Op+" "+strings.Join(rows, " -> "))
	}
	return all
}

func (l Log) has(t *testing.T, table string, want ...string) {
	t.Helper()
	if got := l.texts(t, table); !slices.Equal(got, want) {
		t.Fatalf("%s has\n%.2000q, and not\n%.2000q", table, got, want)
	}
}

// Verify runs the tests that all logs must pass. It must be the first to use them.
func (l Log) Verify(t *testing.T) {
	t.Run("sequence", l.sequence)
	t.Run("failed attempt", l.failedAttempt)
	t.Run("behaviors", l.behaviors)
	t.Run("stop and copy again", l.stopAndCopy)
	t.Run("random", l.random)
}

func (l Log) sequence(t *testing.T) {
	j, keyed, keyless := l.target().Start(t, replica.Evolve), Table(1, "keyed", "id:int*", "v:text"), Table(2, "keyless", "n:int")
	keyed.Targets = append(keyed.Targets, Table(1, "second").Targets...)
	j.Commit(Rows(keyed, "+1|a", "<1|a", ">1|b", ">1|null"), Rows(keyless, "+1", "+1", "<1", ">2"), Rows(keyed, "<1|null"))
	j.Commit(Rows(keyed, ">2|c", "-2|c"), Rows(keyless, "-1"), Event(replica.Drop, keyed))
	for _, name := range []string{"keyed", "second"} {
		l.has(t, name, "insert id=1 v=a", "update id=1 v=a -> id=1 v=b", "update id=1", "delete id=1", "insert id=2 v=c", "delete id=2 v=c")
	}
	l.has(t, "keyless", "insert n=1", "insert n=1", "update n=1 -> n=2", "delete n=1")
}

func (l Log) failedAttempt(t *testing.T) {
	j, table := l.target().Start(t, replica.Evolve), Table(1, "attempts", "id:int*")
	j.Commit(Rows(table, "+1"))
	j.check(j.write([]replica.Batch{Rows(table, "+2")}))
	must(j.prepare()) // its checkpoint never completes
	j.Restart()
	j.check(j.write([]replica.Batch{Rows(table, "+2", "+3")}))
	j.check(j.checkpoint())
	j.Restart() // it commits that checkpoint
	j.Restart()
	want := []string{"insert id=1", "insert id=2", "insert id=3"}
	if !l.ExactlyOnce && len(l.Read(t, "attempts")) > len(want) {
		want = slices.Insert(want, 1, "insert id=2")
	}
	l.has(t, "attempts", want...)
}

// behaviors adds a column, drops one, renames one and widens one, and truncates the table.
func (l Log) behaviors(t *testing.T) {
	for behavior, want := range map[replica.Behavior]string{
		replica.TryEvolve: "added=y id=2 n=2 renamed=c", replica.Lenient: "added=y id=2 n=2 renamed=c", replica.Ignore: "id=2 n=2 old=c",
		replica.Exception: "",
	} {
		t.Run(string(behavior), func(t *testing.T) {
			name, j := "b_"+string(behavior), l.target().Start(t, behavior, replica.TruncateTable)
			j.Commit(Rows(Table(1, name, "id:int*", "dropped:text", "old:text", "n:int"), "+1|a|b|1"))
			j.Restart()
			table := Table(1, name, "id:int*", "", "renamed:text", "n:bigint", "added:text")
			if behavior == replica.Exception {
				if err := j.Try(Event(replica.Schema, table)); !connectors.IsPermanent(err) || !strings.Contains(err.Error(), "column dropped") {
					t.Fatal(err)
				}
				return
			}
			j.Commit(Event(replica.Schema, table), Event(replica.Truncate, table), Rows(table, "+2|c|2|y"))
			l.has(t, name, "insert dropped=a id=1 n=1 old=b", "insert "+want)
		})
	}
}

func (l Log) stopAndCopy(t *testing.T) {
	j, table, other := l.target().Start(t, replica.Evolve), Table(1, "stopped", "id:int*"), Table(2, "running", "id:int*")
	j.Stops("src.stopped was truncated", Rows(table, "+1"), Event(replica.Truncate, table), Rows(table, "+2"), Rows(other, "+1"))
	j.Restart()
	j.Stops("src.stopped", Rows(table, "+3"), Rows(other, "+2"))
	j.Commit(Event(replica.Reload, table), Rows(table, "+2", "+3"), Event(replica.SnapshotEnd, table))
	l.has(t, "stopped", "insert id=1", "insert id=2", "insert id=3")
	l.has(t, "running", "insert id=1", "insert id=2")
}

// random follows seeded changes of rows through failed attempts. The logs must add up to the tables after each checkpoint.
func (l Log) random(t *testing.T) {
	for seed := *firstSeed; seed < *firstSeed+*seeds; seed++ {
		h, x := &history{Rand: rand.New(rand.NewPCG(uint64(seed), 0))}, l.target()
		h.tables = []*model{h.create(fmt.Sprintf("random%d_a", seed)), h.create(fmt.Sprintf("random%d_b", seed))}
		j := x.Start(t, replica.Evolve)
		const checkpoints, steps = 4, 12
		for range checkpoints {
			for i := range steps {
				h.changeRow(h.tables[i%len(h.tables)])
			}
			if h.IntN(2) == 0 {
				j.check(j.write(h.batches))
				must(j.prepare())
				j.Restart()
			}
			j.Commit(h.batches...)
			h.batches = nil
			for _, m := range h.tables {
				x.Has(t, m.name, m.texts()...)
			}
		}
	}
}

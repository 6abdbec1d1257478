package journaltest

import (
	"errors"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors/internal/journal"
	"github.com/weirstream/weir/connectors/internal/replica"
)

var errLocked = errors.New("the test has locked it")

func (s fusedStore) Obstacle(err error) journal.Obstacle {
	if errors.Is(err, errLocked) {
		return journal.Locked
	}
	return s.Store.Obstacle(err)
}

// Postpones commits the batches, and fails the test unless a table is then postponed with a message that contains reason.
func (j *Job) Postpones(reason string, batches ...replica.Batch) {
	j.t.Helper()
	j.Commit(batches...)
	if j.rest == nil || !strings.Contains(j.rest.Reason, reason) {
		j.t.Fatalf("the commit has left %v, without %q", j.rest, reason)
	}
}

// CatchUp restarts the job, which ends the pauses of postponed tables, until none is left.
func (j *Job) CatchUp() {
	j.t.Helper()
	const turns = 100
	for n := 0; j.rest != nil; n++ {
		if n == turns {
			j.t.Fatal(j.rest)
		}
		j.Restart()
	}
}

// Blocked checks that a table delays no other while block is in force, and that it has lost nothing after release.
func (x Target) Blocked(t *testing.T, name, reason string, block, release func()) {
	j, table, beside := x.Start(t, replica.Lenient), Table(1, name, "id:int*"), x.appended(2, name+"_beside")
	j.Commit(Rows(table, "+1", "+2"), Rows(beside, "+1"))
	staged := x.Staged(t)
	block()
	j.Sink.Budget = -1
	j.Restart()
	j.Postpones(reason, Rows(beside, "+2"), Rows(table, "-1", "+3"))
	table = Table(1, name, "id:int*", "v:int=7")
	j.Postpones(Database+"."+name, Event(replica.Schema, table), Rows(table, "+4|8"), Rows(beside, "+3"))
	j.Restart()
	x.Has(t, name+"_beside", "a=1", "a=2", "a=3")
	release()
	j.CatchUp()
	j.Commit(Rows(table, "-2|7"))
	x.Has(t, name, "id=3 v=7", "id=4 v=8")
	if n := x.Staged(t) - staged; n != 0 {
		t.Errorf("%d entries with rows are left", n)
	}
}

// Queues checks the limit of the changes that wait for a table, and a refusal among them.
func (x Target) Queues(t *testing.T) {
	j, table, beside := x.Start(t, replica.Ignore), Table(1, "queued", "id:int*", "n:int"), x.appended(2, "queued_beside")
	j.Commit(Rows(table, "+1|1"), Rows(beside, "+1"))
	j.locked, j.Sink.Backlog = map[string]bool{"queued": true}, 2
	j.Restart()
	j.Postpones("the other tables continue", Rows(table, "+2|2"), Rows(beside, "+2"))
	table = Table(1, "queued", "id:int*", "n:money")
	j.Postpones("all other tables wait", Event(replica.Schema, table), Rows(table, "+3|2.50"), Rows(beside, "+3"))
	x.Has(t, "queued_beside", "a=1", "a=2")
	j.Sink.Backlog = 0
	j.Restart()
	j.Postpones("the other tables continue", Rows(table, "+4|4.00"))
	j.locked = nil
	j.CatchUp()
	j.Stops("2.50 does not fit")
	x.Has(t, "queued", "id=1 n=1", "id=2 n=2")
	x.Has(t, "queued_beside", "a=1", "a=2", "a=3")
}

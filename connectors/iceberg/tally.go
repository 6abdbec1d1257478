package iceberg

import (
	"errors"
	"fmt"

	"github.com/weirstream/weir/connectors/internal/replica"
)

// This file stops a pipeline's table without a key when its rows no longer follow from the job's changes. With a key, a repeated change or
// a delete that finds no row does no harm.
//
// There are two such cases, and commits record the evidence in table properties:
//
//   - The job was restored from an older checkpoint, and would apply changes twice. The table then has a higher Round than the state.
//   - A delete has found no row, although the table should have all rows of its source.
//
// A target is the distributor's record of an Iceberg table, and has the table's tally. The tally passes through the
// sink as follows:
//
//  1. The distributor raises its Round in each checkpoint that has rows for the table, and sends it along with them
//     (advanceTally).
//  2. The commit stores it in the table's properties, and notes there if a delete has found no row (recordTally).
//  3. After a restore, the distributor compares the restored tally with those properties (checkTally). While the job
//     runs, it learns of a missing row from tablesSink.lacking instead (EmitDeferred).
//
// For example, a job has committed round 7, and is then restored from the checkpoint of round 5. It would apply the
// changes of rounds 6 and 7 again, so checkTally refuses the table.

const (
	// tallyProperty has the ID and the Round of the last commit.
	tallyProperty = "weir.pipeline.tally"
	// lackingProperty has the ID of a Complete tally, one of whose deletes has found no row.
	lackingProperty = "weir.pipeline.lacks-rows"
)

// tally counts the checkpoints in which a target has received rows. Round is that count.
type tally struct {
	// ID changes with each new copy, so that the properties from an earlier copy no longer apply. The checkpoints of
	// release 0.5 have none.
	ID    string `json:"id,omitempty"`
	Round int64  `json:"round,omitempty"`
	// Complete says that the table has all rows of its source, so a delete must find its row.
	Complete bool `json:"complete,omitempty"`
}

var errLacksRow = replica.Refusal{Err: errors.New(replica.LacksRow)}

// advanceTally must be called before a feed sends rows. For a target without a key, it raises Round once per checkpoint, and puts the
// tally into the layout that travels with the rows.
func (d *distributor) advanceTally(f *feed) {
	t := f.target
	if len(t.Key) > 0 {
		return
	}
	if t.Tally.ID == "" {
		t.Tally.ID = newUUID()
	}
	if !t.tallied {
		t.Tally.Round, t.tallied, d.life.Changed = t.Tally.Round+1, true, true
	}
	if f.layout.Tally != t.Tally {
		f.layout.Tally = t.Tally
		f.route = newRoute(t.UUID, f.layout)
	}
}

// recordTally adds the commit's tally to the table properties that the commit sets. It also sets lackingProperty if the
// table should be complete, and a delete has found no row.
func (c *commit) recordTally(change *propertyChange) {
	indexed := c.committable.Indexed
	if indexed == nil || indexed.Tally.ID == "" {
		return
	}
	change.set = merged(change.set, map[string]string{tallyProperty: fmt.Sprint(indexed.Tally.ID, " ", indexed.Tally.Round)})
	if indexed.Tally.Complete && c.unmatched > 0 {
		change.set[lackingProperty] = indexed.Tally.ID
	}
}

// checkTally returns a refusal if the properties of loaded show that the table lacks a row, or is ahead of the restored
// target. It must be called before the attempt's first batch, b, changes the table. It accepts a Reload, which replaces
// all rows.
func (t *target) checkTally(loaded *table, b *replica.Batch) error {
	var last tally
	switch {
	case t.Tally.ID == "", b.Kind == replica.Reload, len(t.Sources) == 0:
	case loaded.Properties[lackingProperty] == t.Tally.ID:
		return errLacksRow
	case scans(loaded.Properties[tallyProperty], "%s %d", &last.ID, &last.Round) && last.ID == t.Tally.ID && last.Round > t.Tally.Round:
		return refusef("it has changes from after the restored checkpoint, and without a key they would be applied twice")
	}
	return nil
}

// EmitDeferred implements operators.Deferrer. It stops the sources of the tables that have a fault, or in which a commit has missed a row.
func (d *distributor) EmitDeferred() {
	for _, t := range d.life.Targets {
		if err := d.stopAtFault(t); err != nil {
			d.ctx.Fail(err)
		}
		id, found := d.sink.lacking.Load(t.UUID)
		if !found || id != t.Tally.ID {
			continue
		}
		err := d.life.StopSources(t, d.tableOf(t.Name).failure(errLacksRow))
		if err != nil {
			d.ctx.Fail(err)
		}
	}
}

package postgres

import (
	"context"
	"time"

	"github.com/weirstream/weir/connectors/internal/dbserver"
	"github.com/weirstream/weir/internal/backoff"
)

// retainedBytes is the size of the log that a row of pg_replication_slots keeps. It is 0 for a slot that the server has invalidated.
const retainedBytes = "GREATEST(0, " + currentLSN + " - restart_lsn)"

// retainedEvery is how often watchRetained looks. It exceeds the time between two calls of checkSlot.
const retainedEvery = 10 * time.Second

// watchRetained reports the size of the slot while the follower does not, as during a snapshot or a wait for a lock. The slot grows most
// at those times. It connects for each measurement, so that a job that follows the log needs no further connection.
func (f *follower) watchRetained(ctx context.Context, every time.Duration) {
	if f.SnapshotOnly || f.Context.Retained == nil {
		return
	}
	own := &follower{Follower: f.Reader.Inspector()}
	for backoff.Sleep(ctx, every) {
		if f.Measured.Swap(false) {
			continue
		}
		if err := own.measureRetained(ctx); err != nil && ctx.Err() == nil {
			f.Context.Log.Debug("the size of the slot cannot be measured", "slot", f.Slot, "error", err)
		}
	}
}

func (f *follower) measureRetained(ctx context.Context) (err error) {
	if f.db, err = f.connect(ctx, false); err != nil {
		return err
	}
	defer f.db.Close(ctx) // the query has ended, and its error is returned
	rows, err := f.query(ctx, "SELECT "+retainedBytes+" FROM pg_replication_slots WHERE slot_name = $1", f.Slot)
	if err == nil && len(rows) > 0 {
		f.Context.ReportRetained(int64(dbserver.ToNumber(rows[0][0])))
	}
	return err
}

package postgres

import (
	"context"
	"time"

	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/connectors/internal/dbserver"
	"github.com/weirstream/weir/internal/backoff"
	"github.com/weirstream/weir/internal/cdcreport"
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
	for backoff.Sleep(ctx, every) {
		if f.Measured.Swap(false) {
			continue
		}
		if size, err := MeasureSlot(ctx, f.Reader); size != nil {
			f.Context.ReportRetained(size.Bytes)
		} else if err != nil && ctx.Err() == nil {
			f.Context.Log.Debug("the size of the slot cannot be measured", "slot", f.Slot, "error", err)
		}
	}
}

// MeasureSlot implements cdcreport.SlotMeter.
func MeasureSlot(ctx context.Context, r *capture.Reader) (_ *cdcreport.SlotSize, err error) {
	f := &follower{Follower: r.Inspector()}
	if f.db, err = f.connect(ctx, false); err != nil {
		return nil, err
	}
	defer f.db.Close(ctx) // the query has ended, and its error is returned
	rows, err := f.query(ctx, "SELECT "+retainedBytes+", active FROM pg_replication_slots WHERE slot_name = $1", f.Slot)
	if err != nil || len(rows) == 0 {
		return nil, err
	}
	return &cdcreport.SlotSize{Bytes: int64(dbserver.ToNumber(rows[0][0])), Active: isTrue(rows[0][1])}, nil
}

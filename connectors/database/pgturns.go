package database

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/weirstream/weir/timeservice"
)

// The snapshot of a table that joins a running source takes turns with the log, so that the other tables advance. From its first pause
// on, the table's own changes are emitted too. Each turn begins with awaitWriters, so no page is older than a change before it.

// shortestTurn is how long such a snapshot is read without a pause. A pause costs two new sessions.
const shortestTurn = 2 * time.Second

// takeTurns makes a scan end the session when its turn is over. A turn is at least as long as the previous pause, so the snapshot gets
// half of the time however slow the log is.
func (f *pgFollower) takeTurns(scan *tableScan) {
	now := timeservice.Wall{}.Nanos()
	end, check, rows := now+max(int64(shortestTurn), now-cmp.Or(f.pausedAt, now)), scan.check, f.at.Rows
	f.pausedAt = 0
	scan.check = func(ctx context.Context, failure error) error {
		now := timeservice.Wall{}.Nanos()
		if failure != nil || now < end || f.at.Rows == rows {
			return check(ctx, failure)
		}
		until, err := f.logEnd(ctx)
		if err != nil {
			return err
		}
		f.at.Snapshots, f.pausedAt = slices.Clone(f.at.Snapshots), now
		f.at.Snapshots[0].NotBefore, f.at.Snapshots[0].First = until.Offset, false
		return cmp.Or(f.save(ctx), errNewSession)
	}
}

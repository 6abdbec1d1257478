package mongodb

import (
	"context"
	"errors"
	"slices"

	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/weirstream/weir/timeservice"
)

// With Capture.Interleaves, the first pending snapshot takes turns with the change stream. Each turn reads at a time after all that the
// stream has reported, so a change may be left to a snapshot that has not read its document yet.

var errTurnOver = errors.New("the snapshot's turn is over")

// beginTurn makes the following reads include all that the stream has reported (I2).
func (f *captureFollower) beginTurn() {
	if at := reportedTime(f.at.Token); at.After(f.at.Start) {
		f.at.Start = at
	}
	f.turnEnds = timeservice.Wall{}.Nanos() + int64(f.turnLength)
}

// checkTurn returns errTurnOver if the time of the turn is up, and something has been written since the last one.
func (f *captureFollower) checkTurn(ctx context.Context) error {
	if f.turnLength == 0 || (timeservice.Wall{}).Nanos() < f.turnEnds {
		return nil
	}
	now, err := f.client.clusterTime(ctx)
	if err != nil {
		return err
	} else if !now.After(f.resumeAt) {
		f.beginTurn()
		return nil
	}
	f.resumeAt = now
	return errTurnOver
}

// pause records that changes come between the pages of the pending snapshots.
func (f *captureFollower) pause() error {
	f.state.Paused = true
	f.save()
	return f.flush(-1)
}

// snapshotDue reports whether the stream's turn is over. quiet says that its last reply had no change.
func (f *captureFollower) snapshotDue(quiet bool) bool {
	return f.rescheduled || f.nextReadable() >= 0 && (quiet || !tokenTime(f.at.Token).Before(f.resumeAt))
}

// inSnapshot reports whether the stream must drop a change of the document with an _id: a snapshot has seen the change or will see it, or
// the collection is stopped. It serves as follower.copied.
func (f *captureFollower) inSnapshot(ctx context.Context, e *event, id bson.RawValue, at bson.Timestamp) (bool, error) {
	if len(f.state.Stopped) > 0 && f.skips(e.database+"."+e.collection, e) { // this also prevents a look-up, which could fail
		return true, nil
	}
	if len(f.at.Snapshot) == 0 {
		return f.inFirstCopy(ctx, e, id, at)
	}
	name := e.database + "." + e.collection
	_, later := f.state.Later[name]
	switch pending, unread := slices.Contains(f.at.Snapshot, name), f.states().unread(name); {
	case !pending || later:
	case unread.From == nil: // a table may have the document from before this snapshot
		return f.config.Log || e.op != Deleted, nil
	case f.exact:
		order, err := f.client.compare(ctx, e.database, id, bson.Raw(unread.From).Lookup("_id"), f.state.Copies[name].Collation)
		if err != nil || order > 0 || order == 0 && !unread.After {
			return err == nil, err
		}
	}
	return f.inFirstCopy(ctx, e, id, at)
}

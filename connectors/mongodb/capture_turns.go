package mongodb

import (
	"context"
	"errors"
	"slices"

	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/weirstream/weir/timeservice"
)

// This file lets the pending snapshots take turns with the change stream (Capture.Interleaves), so that a long snapshot
// does not hold up the changes of all collections. Both run on the follower's goroutine.
//
//   - The snapshots' turn lasts for turnLength, or longer if nothing has been written to the server meanwhile
//     (checkTurn).
//   - The stream's turn lasts until the stream reaches resumeAt, the cluster time at which the snapshots paused, or
//     until a reply has no change (snapshotDue).
//
// The stream can therefore report a change of a collection that is only partly copied. Each turn of the snapshots reads
// at a time after all that the stream has reported. So if the snapshot has not read the changed document yet, it will
// see the change, and the stream may drop it (inSnapshot).

var errTurnOver = errors.New("the snapshot's turn is over")

// beginTurn starts a turn of the snapshots. Their reads will include all changes that the stream has reported (I2).
func (f *captureFollower) beginTurn() {
	if at := reportedTime(f.at.Token); at.After(f.at.Start) {
		f.at.Start = at
	}
	f.turnEnds = timeservice.Wall{}.Nanos() + int64(f.turnLength)
}

// checkTurn is called after each page of a snapshot. Once the time of the turn is up, it returns errTurnOver if the
// cluster time has advanced since the snapshots last paused. Otherwise the stream has nothing new to read, so it begins
// another turn.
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

// pause ends a turn while snapshots are still pending. It records in the state that changes now come between their
// pages.
func (f *captureFollower) pause() error {
	f.state.Paused = true
	f.save()
	return f.flush(-1)
}

// snapshotDue reports whether the stream's turn is over. That is so at once if the pending snapshots have changed.
// Otherwise a snapshot must be readable, and the stream must have caught up. quiet says that its last reply had no
// change.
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
	// The snapshot has not begun, so it will see the change. It reports no deletes, though, and a table may have the
	// document from before this snapshot.
	case unread.From == nil:
		return f.config.Log || e.op != Deleted, nil
	case f.exact:
		// Drop the change if its document is in the unread part of the collection.
		order, err := f.client.compare(ctx, e.database, id, bson.Raw(unread.From).Lookup("_id"), f.state.Copies[name].Collation)
		if err != nil || order > 0 || order == 0 && !unread.After {
			return err == nil, err
		}
	}
	return f.inFirstCopy(ctx, e, id, at)
}

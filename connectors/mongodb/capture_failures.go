package mongodb

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/kit"
	"github.com/weirstream/weir/internal/backoff"
	"github.com/weirstream/weir/timeservice"
)

// This file keeps the failure of one collection from failing or delaying the others. Such a collection is postponed or
// stopped:
//
//   - A snapshot that is blocked, or has a temporary error, is postponed. It keeps its position, and continues from
//     there. This requires that snapshots take turns with the stream (capture_turns.go).
//   - After a permanent error, the collection is stopped. Its changes are skipped, and it is later copied from scratch.
//     This requires Capture.StopsTables.
//
// A probe is a goroutine that tries to read such a collection until it succeeds. The follower then continues the
// postponed snapshot (nextReadable), or schedules a new copy of the stopped collection (resumeStopped).

const (
	// firstPatience is how long a snapshot may keep the stream waiting for a page. It doubles at each timeout, so slow pages are read too.
	firstPatience = 3 * time.Second
	// probeInterval is the pause before each attempt of a probe.
	probeInterval = 2 * time.Second
)

var errBlocked = errors.New("the server has not answered a read in time; look for a lock with db.currentOp()")

// probe waits until a collection can be read.
type probe struct {
	cancel context.CancelFunc
	passed atomic.Pointer[bson.Timestamp] // the cluster time after its success
}

// copyPatiently continues the first pending snapshot. If snapshots take turns with the change stream, it limits each wait for the server,
// and returns errBlocked when that limit is exceeded.
func (f *captureFollower) copyPatiently(ctx context.Context) error {
	if f.turnLength == 0 {
		return f.copyFirst(ctx, func(bool) {})
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	name := f.at.Snapshot[0]
	patience := firstPatience << f.timeouts[name]
	arm := func() timeservice.Alarm { return timeservice.Wall{}.AfterFunc(patience, func() { cancel(errBlocked) }) }
	timer := arm()
	err := f.copyFirst(ctx, func(reading bool) {
		timer.Stop()
		if reading {
			timer = arm()
		}
	})
	timer.Stop()
	if err != nil && errors.Is(context.Cause(ctx), errBlocked) {
		f.timeouts = with(f.timeouts, name, f.timeouts[name]+1)
		return errBlocked
	}
	return err
}

// snapshotFailed stops a collection, or postpones its snapshot. It returns an error if the failure is that of the whole source.
func (f *captureFollower) snapshotFailed(ctx context.Context, name string, cause error) error {
	failure := f.client.failure("snapshot of "+name, cause)
	now, err := f.client.clusterTime(ctx)
	if err != nil { // the server fails for all collections
		return failure
	}
	f.resumeAt = now
	switch {
	case connectors.IsPermanent(failure):
		return f.stop(ctx, name, failure)
	case f.turnLength == 0:
		return failure
	}
	warning := fmt.Sprintf("the snapshot of %s waits, while the other collections continue: %v", name, cause)
	f.log.Warn(warning)
	f.states().postpone(name, warning)
	f.startProbe(ctx, name)
	return nil
}

// stop skips the changes of a collection from here on. It returns an error if the source must fail instead.
//
// A log or an archive (see capture_gaps.go) loses versions by that. So if its snapshot is complete, and the cause is
// only a missing image or a failed look-up, the stop is Partial: only the changes that lack their document are skipped.
func (f *captureFollower) stop(ctx context.Context, name string, cause error) error {
	if !f.config.StopsTables || f.snapshotOnly {
		return connectors.Permanent(cause)
	}
	s := stoppedCollection{Reason: cause.Error(), Since: int64(timeservice.Wall{}.Now()), NeedsImages: errors.Is(cause, errNoImages)}
	lacksDocument := s.NeedsImages || errors.Is(cause, errLookUpFailed)
	probed := lacksDocument || hasCode(cause, codeUnauthorized) // only another whole copy could tell whether other causes are gone
	if !probed {
		s.Reason += "; it is tried again when you reload it or the job restarts"
	}
	f.log.Error("a collection is stopped, and is copied again once the cause is removed", "collection", name, "reason", s.Reason)
	_, later := f.state.Later[name]
	copied := later || !slices.Contains(f.at.Snapshot, name)
	if f.keepsVersions(name) && (copied || f.states().unread(name).From != nil) {
		f.noteGap(name, cause)
		s.Partial = lacksDocument && copied
	}
	f.unschedule(name)
	f.states().stop(name, s)
	if probed {
		f.startProbe(ctx, name)
	}
	return nil
}

func (f *captureFollower) isStopped(name string) bool {
	_, stopped := f.state.Stopped[name]
	return stopped
}

// skips reports whether a change is dropped because its collection is stopped. Deletes still pass unless the consumer
// is a log, because the next copy does not remove rows from an archive.
func (f *captureFollower) skips(name string, e *event) bool {
	s, stopped := f.state.Stopped[name]
	return stopped && !s.Partial && (f.config.Log || e.op != Deleted)
}

// resumeStopped schedules a new copy of each stopped collection whose probe has succeeded. It waits until the stream
// has reached the time of that success, because earlier changes may lack their images, and would stop the collection
// again.
func (f *captureFollower) resumeStopped() {
	for _, name := range slices.Sorted(maps.Keys(f.probes)) {
		at := f.probes[name].passed.Load()
		if at != nil && f.isStopped(name) && f.state.reached(*at) {
			f.log.Info("a stopped collection is copied again", "collection", name)
			f.hold(database.EventReload, name)
			if f.state.Stopped[name].Partial {
				f.scheduleLater(name, false)
			} else {
				f.schedule(name)
			}
		}
	}
}

// endProbe is called when a collection is no longer stopped or postponed.
func (f *captureFollower) endProbe(name string) {
	if p := f.probes[name]; p != nil {
		p.cancel()
	}
	delete(f.probes, name)
	delete(f.timeouts, name)
}

// startProbe tries to read a stopped or postponed collection until that succeeds, or ctx ends.
func (f *captureFollower) startProbe(ctx context.Context, name string) {
	ctx, cancel := context.WithCancel(ctx)
	p := &probe{cancel: cancel}
	f.probes = with(f.probes, name, p)
	stopped, start := f.isStopped(name), f.at.Start
	db, collection, _ := strings.Cut(name, ".")
	read := f.trialRead(name)
	attempt := func() error {
		err := f.readingAfter(ctx, start, db, collection, read)
		if err != nil && (stopped || !hasCode(err, hopeless...)) { // a postponed snapshot must meet a permanent error itself, to stop
			return err
		}
		now, err := f.client.clusterTime(ctx)
		if err == nil {
			p.passed.Store(&now)
		}
		return err
	}
	f.probing.Go(func() {
		defer cancel()
		for p.passed.Load() == nil && backoff.Sleep(ctx, probeInterval) {
			_ = kit.Guard(attempt) // the status has the first error
		}
	})
}

// trialRead returns the test that a probe repeats: a function that runs each kind of query that the collection's
// snapshot needs. The function reads none of the follower's changing state, so any goroutine may call it.
func (f *captureFollower) trialRead(name string) func(context.Context, *mongo.Collection) error {
	needsImages, readsOptions, rest := f.state.Stopped[name].NeedsImages && f.postImages, f.exact, f.states().unread(name)
	return func(ctx context.Context, c *mongo.Collection) error {
		if needsImages || readsOptions {
			enabled, err := f.client.hasImages(ctx, c.Database().Name(), c.Name())
			if err != nil {
				return err
			} else if needsImages && !enabled {
				return errNoImages
			}
		}
		if _, err := f.chunkRows(ctx, c); err != nil {
			return err
		}
		if _, err := c.EstimatedDocumentCount(ctx); err != nil {
			return err
		}
		_, err := boundAfter(ctx, c, rest.From, 1)
		return err
	}
}

// restartProbes replaces the probes of the previous attempt of run. The first attempt probes all stopped collections of the checkpoint.
func (f *captureFollower) restartProbes(ctx context.Context) {
	names := slices.Collect(maps.Keys(f.probes))
	if f.probes == nil {
		names = slices.Collect(maps.Keys(f.state.Stopped))
	}
	f.probes = map[string]*probe{}
	for _, name := range names {
		f.startProbe(ctx, name)
	}
}

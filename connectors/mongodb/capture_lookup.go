package mongodb

import (
	"context"
	"errors"
	"fmt"

	"github.com/weirstream/weir/timeservice"
)

// A look-up that is blocked or forbidden stops its collection, so that the stream continues. A log or an archive still gets the changes
// that need no look-up, and the next copy brings the documents that the look-ups would have found.

var errLookUpFailed = errors.New("cannot look up an updated document")

// lookUpPatiently runs read, which looks up updated documents of a collection, with a time limit. It returns errLookUpFailed if the
// collection is stopped, if the read is forbidden, or if it times out twice although the server answers. It serves as follower.guardLookUp.
func (f *captureFollower) lookUpPatiently(ctx context.Context, name string, read func(context.Context) error) error {
	if f.isStopped(name) {
		return errLookUpFailed
	}
	err := f.readInTime(ctx, name, read)
	if errors.Is(err, errBlocked) { // the whole server may have paused, as for an election
		if _, err := f.client.clusterTime(ctx); err != nil {
			return err
		}
		err = f.readInTime(ctx, name, read)
	}
	if errors.Is(err, errBlocked) {
		f.blockedLookUps = with(f.blockedLookUps, name, f.blockedLookUps[name]+1)
	} else if !hasCode(err, codeUnauthorized) {
		return err
	}
	return fmt.Errorf("%w of %s: %w", errLookUpFailed, name, err)
}

// readInTime returns errBlocked if a look-up takes too long. The limit doubles with each stop, so a slow collection is not copied forever.
func (f *captureFollower) readInTime(ctx context.Context, name string, read func(context.Context) error) error {
	if f.turnLength == 0 {
		return read(ctx)
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	timer := timeservice.Wall{}.AfterFunc(firstPatience<<f.blockedLookUps[name], func() { cancel(errBlocked) })
	defer timer.Stop()
	err := read(ctx)
	if err != nil && errors.Is(context.Cause(ctx), errBlocked) {
		return errBlocked
	}
	return err
}

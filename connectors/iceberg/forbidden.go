package iceberg

import (
	"errors"
	"io/fs"
	"net/http"
	"time"

	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/internal/partialcommit"
	"github.com/weirstream/weir/timeservice"
)

// This file postpones the commits to a pipeline's table that the job may not change, so that the other tables continue.

const (
	// forbiddenPause is long, because each refused commit leaves its manifests behind.
	forbiddenPause = time.Minute
	// maxPostponed bounds the postponed commits of a table, which are part of every checkpoint. Beyond it the job fails.
	maxPostponed = 10_000
)

func isForbidden(err error) bool {
	var ofStorage interface{ HTTPStatusCode() int }
	if errors.As(err, &ofStorage) {
		return ofStorage.HTTPStatusCode() == http.StatusForbidden
	}
	status, ok := errors.AsType[*statusError](err)
	return ok && status.status == http.StatusForbidden || errors.Is(err, fs.ErrPermission)
}

// restartable reduces a pipeline's permission error to its text, so that the error is no longer permanent. The job then restarts instead
// of failing, since the privilege may be granted again. Other errors are returned unchanged.
func (s *tablesSink) restartable(err error) error {
	if s.isolates && isForbidden(err) {
		return errors.New(err.Error() + "; grant the privilege")
	}
	return err
}

// denial is the last refused commit of a table.
type denial struct {
	err     error
	retryAt int64 // on the monotonic clock
	rest    [][]byte
}

// commitOrPostpone calls commit unless the table was forbidden recently. While it is, it keeps the committables in t.denial.
func (c *tablesCommitter) commitOrPostpone(t *tableCommitter, committables [][]byte, commit func() error) error {
	now := timeservice.Wall{}.Nanos()
	if t.denial == nil || now >= t.denial.retryAt {
		err := commit()
		if !c.postpones || !isForbidden(err) || len(committables) > maxPostponed {
			t.denial = nil
			return err
		}
		c.ctx.Log.Warn("the commits to a table are postponed until the job may change it", "error", err)
		t.denial = &denial{err: err, retryAt: now + int64(forbiddenPause)}
	}
	t.denial.rest = committables
	return nil
}

// postponed returns a partialcommit.Error with the committables that these tables, given by UUID, must retry. It returns nil if none
// waits.
func (c *tablesCommitter) postponed(tables []string) error {
	partial := &partialcommit.Error{Pause: forbiddenPause}
	for _, uuid := range tables {
		if d := c.tables[uuid].denial; d != nil {
			partial.Rest, partial.Reason = append(partial.Rest, d.rest...), d.err.Error()+"; its commits wait, and the other tables continue"
		}
	}
	if partial.Rest == nil {
		return nil
	}
	return partial
}

// isNewBesideOthers reports whether a forbidden source may be stopped: its snapshot is still to come, and the job's login works elsewhere.
func (d *distributor) isNewBesideOthers(source *replica.Table) bool {
	return d.options.Snapshots && len(d.life.Targets) > 0 && d.life.TargetsOf(source.ID) == nil
}

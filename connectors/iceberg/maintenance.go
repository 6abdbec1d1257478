package iceberg

import (
	"context"
	"errors"
	"math"
	"sync"
	"time"
)

// These table properties let a sink maintain its table. Their names are those of Iceberg's Flink integration.
const (
	// RewriteProperty combines small data files, and removes equality deletes, which some engines cannot read.
	RewriteProperty = "flink-maintenance.rewrite.enabled"
	// ExpireProperty removes old snapshots, and the files that only they refer to.
	ExpireProperty = "flink-maintenance.expire-snapshots.enabled"
)

// fileRowsProperty is the number of rows from which a file is not combined with others. A writer with an index of the keys must index the
// rows of a compaction again, and takes no input meanwhile.
const fileRowsProperty = "weir.rewrite.small-file-rows"

// maintenanceSettings are the properties for maintenance that a sink honours.
type maintenanceSettings struct {
	rewrite, expire schedule
	fileSize        int64 // of rewritten files, in bytes
	fileRows        int64 // see fileRowsProperty
	minFiles        int   // that are worth combining
	maxAge          int64 // of a snapshot, in milliseconds
	maxRefAge       int64 // of the head of a branch or tag, in milliseconds
	minSnapshots    int64
}

// schedule says when a task of maintenance is due.
type schedule struct {
	enabled bool
	commits int64
	seconds int64

	pending int64 // commits since the task was last due
	since   int64 // when it was, in the wall clock's nanoseconds
}

func maintenanceSettingsOf(s *settings, fileSize int64) (m maintenanceSettings, err error) {
	const rewrite, expire = "flink-maintenance.rewrite.", "flink-maintenance.expire-snapshots."
	scheduleOf := func(prefix string, interval time.Duration) schedule {
		return schedule{
			enabled: s.flag(prefix+"enabled", false), commits: s.number(prefix+"schedule.commit-count", 10, 1),
			seconds: s.number(prefix+"schedule.interval-second", int64(interval.Seconds()), 0),
		}
	}
	if m.rewrite = scheduleOf(rewrite, 10*time.Minute); m.rewrite.enabled {
		m.fileSize, m.minFiles = s.number(rewrite+"target-file-size-bytes", fileSize, 1), int(s.number(rewrite+"min-input-files", 5, 1))
		m.fileRows = s.number(fileRowsProperty, math.MaxInt64, 1)
	}
	if m.expire = scheduleOf(expire, time.Hour); !m.expire.enabled {
		return m, nil
	}
	m.maxAge = s.number("history.expire.max-snapshot-age-ms", (5 * 24 * time.Hour).Milliseconds(), 0)
	if seconds := s.number(expire+"max-snapshot-age-seconds", math.MaxInt64, 0); seconds != math.MaxInt64 {
		m.maxAge = min(seconds, math.MaxInt64/1000) * 1000
	}
	m.maxRefAge = s.number("history.expire.max-ref-age-ms", math.MaxInt64, 1)
	m.minSnapshots = s.number(expire+"retain-last", s.number("history.expire.min-snapshots-to-keep", 1, 1), 1)
	if !s.flag("gc.enabled", true) {
		return m, permanentf("snapshots cannot be expired: 'gc.enabled' is 'false', so other tables may use the files; unset '%s'",
			ExpireProperty)
	}
	return m, nil
}

// due counts the commits of a checkpoint, and reports whether the task is to follow them. last means that the job ends or stops.
func (s *schedule) due(commits int, last bool, now int64) bool {
	s.pending += int64(commits)
	if !s.enabled || s.pending == 0 || !last && s.pending < s.commits && (now-s.since)/int64(time.Second) < s.seconds {
		return false
	}
	s.pending, s.since = 0, now
	return true
}

// tasks is the maintenance that a writer asks its committer for. It travels as a committable without files, so it follows the commits
// of its checkpoint, and is repeated after a failure.
type tasks struct {
	Rewrite bool `json:"rewrite,omitempty"`
	Expire  bool `json:"expire,omitempty"`
	// Last means that no maintenance may follow for a long time.
	Last bool `json:"last,omitempty"`
}

// maintained has the tables that a committer of this process is maintaining, by UUID. Each channel is closed when it has finished.
var maintained = struct {
	// Guards busy: the committers of all jobs use it.
	sync.Mutex
	busy map[string]chan struct{}
}{busy: map[string]chan struct{}{}}

// awaitTurn waits until nobody else in this process maintains a table. Two rewrites at once are safe, but one would be wasted.
func awaitTurn(ctx context.Context, uuid string) (done func(), err error) {
	for {
		maintained.Lock()
		other, own := maintained.busy[uuid], make(chan struct{})
		if other == nil {
			maintained.busy[uuid] = own
		}
		maintained.Unlock()
		if other == nil {
			return func() {
				maintained.Lock()
				defer maintained.Unlock()
				delete(maintained.busy, uuid)
				close(own)
			}, nil
		}
		select {
		case <-other:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// maintenanceTries bounds the attempts at a task that conflicts with other writers. It is tried again when it is next due.
const maintenanceTries = 4

// maintain runs tasks. A failure leaves the table's rows as they were, so it is only logged. An error means that ctx is done.
func (c *committer) maintain(ctx context.Context, uuid string, due tasks) error {
	done, err := awaitTurn(ctx, uuid)
	if err != nil {
		return err
	}
	defer done()
	run := func(name string, task func(t *table, s writeSettings) error) {
		err := errConflict
		for try := 0; errors.Is(err, errConflict) && try < maintenanceTries && ctx.Err() == nil; try++ {
			var t *table
			var s writeSettings
			if t, err = c.loadOwn(ctx, uuid); err == nil {
				s, err = writeSettingsOf(t.Properties, c.Properties)
			}
			if err == nil {
				err = task(t, s)
			}
		}
		if err != nil && ctx.Err() == nil {
			c.ctx.Log.Warn(name+" has failed; it is tried again after later commits", "table", c.Table.String(), "error", err)
		}
	}
	if due.Rewrite {
		run("compaction", func(t *table, s writeSettings) error { return c.rewrite(ctx, t, s) })
	}
	if due.Expire {
		run("expiry of snapshots", func(t *table, s writeSettings) error { return c.expire(ctx, t, s.maintenance, due.Last) })
	}
	return ctx.Err()
}

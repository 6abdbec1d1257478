package iceberg

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"hash/crc32"
	"slices"
	"sync"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/kit"
)

// turns lets the committers of this process commit to a table one after another, so that they do not conflict with each other. A table
// uses the lock that its UUID selects.
var turns [64]sync.Mutex

// turnOf returns the lock that guards the commits to a table.
func turnOf(uuid string) *sync.Mutex {
	return &turns[crc32.ChecksumIEEE([]byte(uuid))%uint32(len(turns))]
}

type committer struct {
	*destination
	ctx     connectors.WriterContext
	catalog backend
	writer  string
	// untried is the lowest number among the committables of its own writer that it has not been given yet.
	untried int
	// previous is the snapshot of its newest commit, or 0.
	previous int64
	files    storage // of the table as it was last loaded
	lacking  string  // the last value that it has given to lackingProperty
	shared   bool    // the commits of other tables wait for its retries
}

func (c *committer) Close() error {
	c.catalog.close()
	return nil
}

// Recover commits what the checkpoint has. After a rescale that is the work of all old subtasks: the rows of a key must be committed
// before those that its new subtask writes.
func (c *committer) Recover(ctx context.Context, r connectors.Recovery) error {
	_, err := c.commitAll(ctx, r.Committables)
	return err
}

func (c *committer) Commit(ctx context.Context, encoded [][]byte) error {
	request, err := c.commitAll(ctx, encoded)
	if err != nil || request.Tasks == (tasks{}) {
		return err
	}
	return c.maintain(ctx, request.Table, request.Tasks)
}

// commitAll commits the committables that change rows, and returns the others as one.
func (c *committer) commitAll(ctx context.Context, encoded [][]byte) (request committable, err error) {
	all := make([]committable, len(encoded))
	for i, data := range encoded {
		if err := json.Unmarshal(data, &all[i]); err != nil || all[i].ID == "" || !all[i].changesRows() && all[i].Tasks == (tasks{}) {
			return request, permanentf("iceberg: the checkpoint belongs to another sink")
		}
	}
	slices.SortStableFunc(all, func(a, b committable) int {
		return cmp.Or(cmp.Compare(a.Checkpoint, b.Checkpoint), cmp.Compare(a.Number, b.Number))
	})
	for i := range all {
		if due, sum := all[i].Tasks, request.Tasks; !all[i].changesRows() {
			request.Table, request.Tasks = all[i].Table, tasks{sum.Rewrite || due.Rewrite, sum.Expire || due.Expire, sum.Last || due.Last}
			continue
		}
		work := &commit{committer: c, committable: &all[i], branch: cmp.Or(c.Branch, mainBranch), snapshotID: newSnapshotID()}
		if work.first = all[i].Writer == c.writer && all[i].Number >= c.untried; work.first {
			c.untried = all[i].Number + 1
		}
		if err := work.run(ctx); err != nil {
			return request, c.Table.failure(err)
		}
	}
	return request, nil
}

// loadOwn loads the table, unless it was replaced.
func (c *committer) loadOwn(ctx context.Context, uuid string) (*table, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	t, err := c.catalog.load(ctx, c.Table.Database, c.Table.Name)
	if err != nil {
		return nil, err
	}
	c.files = t.files
	return t, sameTable(t, uuid)
}

// commit is the work of committing one committable.
type commit struct {
	*committer
	committable *committable
	branch      string
	first       bool // nobody can have tried it before
	snapshotID  int64
	added       []manifest // of the committable's files; they serve all attempts
	deleteSpec  int        // of the equality deletes in added
	version     int        // the format version of added
	schemaID    int        // in the headers of added
	resolved    []dataFile // the position deletes or deletion vectors that the current attempt adds to the committable's files
	unmatched   int        // the deletes of a table without a key for which the current attempt has found no row
	spent       []string   // the files that nothing needs once the commit is made
	// Once the steps are staged, changes has their schema changes. rewritten means that rows are no longer where their writers put them.
	changes   []*schemaChange
	rewritten bool
	// refused are the files of an attempt that met a conflict. A proxy may have repeated a request that succeeded, so they are deleted only
	// once the table shows that it did not.
	refused []string
}

// unreadableTries bounds the attempts of a shared committer at a file that it cannot read. They help if the file has just expired.
const unreadableTries = 4

func (c *commit) run(ctx context.Context) error {
	retry := kit.Retry{GiveUp: cmp.Or(c.Table.Catalog.RetryTimeout, DefaultRetryTimeout)}
	for try := 1; ; try++ {
		err := c.attempt(ctx)
		if err == nil && c.previous == c.snapshotID {
			c.files.discard(c.spent...)
		}
		if err == nil || errors.Is(err, ErrNotExist) || c.shared && try >= unreadableTries && isUnreadable(err) {
			return err
		}
		if err = retry.Failed(ctx, err); err != nil {
			return err
		}
	}
}

// attempt applies I1.
func (c *commit) attempt(ctx context.Context) error {
	if err := c.prepare(ctx); errors.Is(err, errCommitted) {
		return nil
	} else if err != nil {
		return err
	}
	turn := turnOf(c.committable.Table)
	turn.Lock()
	defer turn.Unlock()
	t, err := c.loadOwn(ctx, c.committable.Table)
	if err != nil {
		return err
	}
	if r, ok := t.Refs[c.branch]; ok && r.Type != "branch" {
		return permanentf("%s is a tag, not a branch", c.branch)
	}
	parent := c.parentIn(t)
	history := t.ancestors(parent)
	c.warnOfRollback(t, history)
	if done, err := c.committed(t, history); done || err != nil {
		return err
	}
	t.files.discard(c.refused...)
	c.refused = nil
	update, err := t.updateBy(c.changes...)
	if err == nil {
		err = c.keepKeysIfUnreadable(t, parent)
	}
	if err != nil {
		return err
	}
	s, written, err := c.snapshot(ctx, t.committing(update), parent)
	if err != nil {
		t.files.discard(written...)
		return err
	}
	change := c.committable.record(t, s.Time)
	c.recordTally(&change)
	if update != nil {
		s.Schema, change.schema = update.schema.ID, update
	}
	if err = c.catalog.commit(ctx, t, c.branch, s, change); errors.Is(err, errConflict) {
		c.refused = written
	} else if err == nil {
		c.previous, c.lacking = s.ID, cmp.Or(change.set[lackingProperty], c.lacking)
		c.noteSpent(t)
	}
	return err
}

// parentIn returns the snapshot that the commit builds on, or nil. A new branch starts from main.
func (c *commit) parentIn(t *table) *snapshot { return cmp.Or(t.head(c.branch), t.head(mainBranch)) }

// noteSpent adds the files of the committable that were only read for a commit to t.
func (c *commit) noteSpent(t *table) {
	for _, f := range c.committable.Keys {
		c.spent = append(c.spent, f.Path)
	}
	for _, f := range c.committable.Files {
		if t.becomesVector(f) {
			c.spent = append(c.spent, f.Path)
		}
	}
}

// warnOfRollback tells the log if the branch no longer has the committer's previous commit. The job does not write those rows again.
func (c *committer) warnOfRollback(t *table, history []*snapshot) {
	own := t.byID[c.previous]
	if own != nil && !slices.Contains(history, own) && (len(history) == 0 || history[len(history)-1].Time <= own.Time) {
		c.ctx.Log.Warn("the table was rolled back, and lacks rows that this job has committed", "table", c.Table.String(), "snapshot", own.ID)
	}
	c.previous = 0
}

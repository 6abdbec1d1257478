package iceberg

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"slices"
	"sync"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/internal/feed"
)

// commitIDKey is the key in a snapshot's summary that has the id of its committable.
const commitIDKey = "weir.commit-id"

// turns lets the committers of this process commit to a table one after another, so that they do not conflict with each other. A table
// uses the lock that its UUID selects.
var turns [64]sync.Mutex

type committer struct {
	*destination
	ctx     connectors.WriterContext
	catalog backend
	writer  string
	// untried is the lowest number among the committables of its own writer that it has not been given yet.
	untried int
}

func (c *committer) Close() error {
	c.catalog.close()
	return nil
}

// Recover commits what the checkpoint has. After a rescale that is the work of all old subtasks: the rows of a key must be committed
// before those that its new subtask writes.
func (c *committer) Recover(ctx context.Context, r connectors.Recovery) error {
	return c.Commit(ctx, r.Committables)
}

func (c *committer) Commit(ctx context.Context, encoded [][]byte) error {
	all := make([]committable, len(encoded))
	for i, data := range encoded {
		if err := json.Unmarshal(data, &all[i]); err != nil || all[i].ID == "" || len(all[i].Files) == 0 {
			return permanentf("iceberg: the checkpoint belongs to another sink")
		}
	}
	slices.SortStableFunc(all, func(a, b committable) int {
		return cmp.Or(cmp.Compare(a.Checkpoint, b.Checkpoint), cmp.Compare(a.Number, b.Number))
	})
	for i := range all {
		work := &commit{committer: c, committable: &all[i], branch: cmp.Or(c.Branch, mainBranch), snapshotID: newSnapshotID()}
		if work.first = all[i].Writer == c.writer && all[i].Number >= c.untried; work.first {
			c.untried = all[i].Number + 1
		}
		if err := work.run(ctx); err != nil {
			return c.Table.failure(err)
		}
	}
	return nil
}

// commit is the work of committing one committable.
type commit struct {
	*committer
	committable *committable
	branch      string
	first       bool // nobody can have tried it before
	snapshotID  int64
	added       []manifest // of the committable's files; they serve all attempts
	// refused are the files of an attempt that met a conflict. A proxy may have repeated a request that succeeded, so they are deleted only
	// once the table shows that it did not.
	refused []string
}

func (c *commit) run(ctx context.Context) error {
	retry := feed.Retry{GiveUp: cmp.Or(c.Table.Catalog.RetryTimeout, DefaultRetryTimeout)}
	for {
		err := c.attempt(ctx)
		if err == nil || errors.Is(err, ErrNotExist) {
			return err
		}
		if err = retry.Failed(ctx, err); err != nil {
			return err
		}
	}
}

// attempt applies I1.
func (c *commit) attempt(ctx context.Context) error {
	turn := &turns[crc32.ChecksumIEEE([]byte(c.committable.Table))%uint32(len(turns))]
	turn.Lock()
	defer turn.Unlock()
	if err := ctx.Err(); err != nil {
		return err
	}
	t, err := c.catalog.load(ctx, c.Table.Database, c.Table.Name)
	if err != nil {
		return err
	}
	if err := cmp.Or(sameTable(t, c.committable.Table), writable(t)); err != nil {
		return err
	}
	if r, ok := t.Refs[c.branch]; ok && r.Type != "branch" {
		return permanentf("%s is a tag, not a branch", c.branch)
	}
	parent := cmp.Or(t.head(c.branch), t.head(mainBranch))
	if done, err := c.committed(t, parent); done || err != nil {
		return err
	}
	t.files.discard(c.refused...)
	c.refused = nil
	s, written, err := c.snapshot(t, parent)
	if err != nil {
		t.files.discard(written...)
		return err
	}
	if err = c.catalog.commit(ctx, t, c.branch, s); errors.Is(err, errConflict) {
		c.refused = written
	}
	return err
}

// committed reports whether the committable is part of parent's history.
func (c *commit) committed(t *table, parent *snapshot) (bool, error) {
	history := t.ancestors(parent)
	if slices.ContainsFunc(history, func(s *snapshot) bool { return s.Summary[commitIDKey] == c.committable.ID }) {
		return true, nil
	}
	if t.byID[c.snapshotID] != nil { // it was committed and rolled back, and now owns these files
		c.snapshotID, c.added, c.refused = newSnapshotID(), nil, nil
	}
	if c.first {
		c.first = false
		return false, nil
	}
	// Its snapshot may have expired. Then the oldest one that is left has its files, unless a compaction has replaced them before.
	if n := len(history); n > 0 && history[n-1].Parent != nil && history[n-1].Time >= c.committable.Since-maxClockSkew {
		if found, err := c.hasFiles(t, history[n-1]); found || err != nil {
			return found, err
		}
	}
	for i := 0; c.added == nil && i < len(c.committable.Files); i++ {
		path := c.committable.Files[i].Path
		if err := t.files.stat(path); errors.Is(err, fs.ErrNotExist) && c.SkipLostCommits {
			c.ctx.Log.Warn("skipping a commit whose files no longer exist", "checkpoint", c.committable.Checkpoint, "file", path)
			return true, nil
		} else if errors.Is(err, fs.ErrNotExist) {
			return false, permanentf("%s of checkpoint %d no longer exists. Either it was committed, compacted and expired since, or it was "+
				"removed as an orphan and its rows are lost. To continue without it, set 'sink.skip-lost-commits' (in Go, SkipLostCommits)",
				path, c.committable.Checkpoint)
		} else if err != nil {
			return false, err
		}
	}
	return false, nil
}

// maxClockSkew is how many milliseconds Iceberg lets a snapshot predate the previous snapshot.
const maxClockSkew = 60_000

func (c *commit) hasFiles(t *table, s *snapshot) (found bool, err error) {
	paths := map[string]bool{}
	for _, f := range c.committable.Files {
		paths[f.Path] = true
	}
	manifests, err := t.manifests(s.ManifestList)
	for i := 0; err == nil && !found && i < len(manifests); i++ {
		err = t.entries(&manifests[i], func(e *entry, _ []transform) error {
			found = found || paths[e.Path]
			return nil
		})
	}
	if err != nil {
		return false, fmt.Errorf("looking for an earlier commit: %w", err)
	}
	return found, nil
}

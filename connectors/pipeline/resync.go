package pipeline

import (
	"errors"
	"fmt"
	"slices"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/connectors/pipeline/target"
	"github.com/weirstream/weir/state"
)

// This file lets a job without state take over the targets of one that has lost its place in the log. The first snapshot of each table
// becomes a requested copy, which replaces the rows of its targets when it is complete.

// The modes of Resync.
const (
	// ResyncMirrors replaces the targets that are meant to equal their sources. Archives get the snapshot over their rows, by key.
	ResyncMirrors = "mirrors"
	// ResyncAll also replaces archives, which lose the rows that only they have.
	ResyncAll = "all"
)

const (
	// resyncAdvice is in the source's errors about a position that cannot be resumed.
	resyncAdvice = "to copy all tables again from a new position, run: weir run PIPELINE.yaml --resync"
	// resyncGroup is the Batch.Group of the copies.
	resyncGroup = "resync"
	// The converter has the mode in this section until the first snapshots are complete.
	resyncSection, resyncFormat = "resync", "pipeline.resync/1"
)

// Resync makes the job that Job returns replace its targets, if it starts without state. It also replaces a slot that PostgreSQL has
// invalidated. warning names the targets that may keep rows which the source has deleted.
func (p *Pipeline) Resync(mode string) (warning string, _ error) {
	d := p.outline()
	switch {
	case mode != ResyncMirrors && mode != ResyncAll:
		return "", fmt.Errorf("the mode is %.50q, and must be %s or %s", mode, ResyncMirrors, ResyncAll)
	case !d.options.Snapshots:
		return "", errors.New("the file skips the snapshot, which would have to replace the targets: set scan.startup.mode to initial")
	}
	p.resync = mode
	const kept = ", so the rows that the source has deleted meanwhile stay; --resync=all would remove all rows that only the targets have"
	switch {
	case d.corrects():
		return "", nil
	case !d.keepsTables():
		return "the sink is a log: it gets all rows again, and no delete for those that the source has deleted meanwhile", nil
	case mode == ResyncAll:
		return "", nil
	case d.archivesAll():
		return "the targets are archives, because truncate.table or drop.table is not applied" + kept, nil
	case d.deletesSoftly():
		return "the targets of soft deletes, and those that several tables may share, count as archives" + kept, nil
	}
	return "", nil
}

// archivesAll reports whether any target may have the rows of a table that was truncated or dropped.
func (d *definition) archivesAll() bool {
	drops, err := d.options.Applies(replica.DropTable, "")
	return !drops && err == nil || d.options.Archives(&replica.Table{})
}

func (d *definition) deletesSoftly() bool {
	return slices.ContainsFunc(d.transforms, func(r transformRule) bool { return r.softDelete })
}

// openResync takes the mode from the checkpoint if there is one, so that a restored job completes a resync, and does not repeat it.
func (c *converter) openResync() error {
	if c.ctx.Restore == nil && (c.keepsTables() || c.corrects()) {
		c.resyncing = c.resync
	}
	return c.ctx.Restore.All(c.ctx.UID, resyncSection, resyncFormat, func(mode []byte) error {
		c.resyncing = string(mode)
		return nil
	})
}

func (c *converter) snapshotResync(s *state.Snapshot) {
	if c.resyncing != "" {
		s.AddBytes(c.ctx.Section(resyncSection, state.Union, resyncFormat), []byte(c.resyncing))
	}
}

// replaces reports whether an event announces a table whose snapshot is to replace the rows of its targets.
func (c *converter) replaces(e *database.Event, t *replica.Table) bool {
	if c.resyncing == "" || c.corrects() || e.Kind != database.EventSchema || e.Previous != nil {
		return false
	}
	return c.resyncing == ResyncAll || c.kindOf(e.Table.TableName, t.Targets) == target.Mirror
}

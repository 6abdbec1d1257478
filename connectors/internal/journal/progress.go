package journal

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/weirstream/weir/connectors"
)

// This file has the progress record, which the committer keeps on the target's server. A commit is the steps of one
// checkpoint, and an attempt is one run of the sink between two restores. The record has three purposes:
//
//   - Commits are repeated after a failure. Each step has a version, and the record says up to which version they are
//     applied.
//   - It reveals a job that was restored from too old a checkpoint, or a server that has lost commits (begin).
//   - It remembers the stopped targets, which are those that have refused a step (admit).

// maxWriters is how many attempts a progress record remembers. A checkpoint has the pending commits of a few at most.
const maxWriters = 100

// progress is a store's record of one pipeline (I2).
type progress struct {
	// N is the last commit that has begun, and Version is that of the last step that is applied or queued.
	N       uint64 `json:"n"`
	Version uint64 `json:"version"`
	// Writers say whose commits were applied: each from its From on, up to the next one's.
	Writers []turn `json:"writers"`
	// Stopped has the targets that have refused a step, by their IDs.
	Stopped map[uint64]*stop `json:"stopped,omitempty"`
	// Prefilled is as in replica.Layout, by the targets' IDs.
	Prefilled map[uint64]bool `json:"prefilled,omitempty"`
	// Queues have the steps of the postponed targets.
	Queues []*queue `json:"queues,omitempty"`
}

// turn says that the attempt Writer has made the commits from the number From on.
type turn struct {
	Writer string `json:"writer"`
	From   uint64 `json:"from"`
}

// stop is the state of a stopped target. Version is that of the step that the target has refused, and Reason says why.
type stop struct {
	Version uint64 `json:"version"`
	Reason  string `json:"reason"`
	// Diverged says that the table has missed a change of its definition. Resumed says that a new copy is under way.
	Diverged bool `json:"diverged,omitempty"`
	Resumed  bool `json:"resumed,omitempty"`
	// Foreign says that the table may be somebody else's, so only a requested copy may replace its rows.
	Foreign bool `json:"foreign,omitempty"`
	// Kept is the shape that a Diverged table still has, or nil if that is not known.
	Kept *Shape `json:"kept,omitempty"`
}

// miss records that a step is not applied to the target. The first missed change of the definition makes the table
// Diverged. After a missed Create or Rename, the table with the target's name may belong to somebody else.
func (p *stop) miss(s *Step) {
	if !p.Diverged && s.changesDefinition() {
		p.Diverged, p.Kept = true, s.kept()
	}
	p.Foreign = p.Foreign || s.Action == Create || s.Action == Rename
}

func (p *progress) load(ctx context.Context, s Store, pipeline string) error {
	*p = progress{Stopped: map[uint64]*stop{}, Prefilled: map[uint64]bool{}}
	encoded, err := s.Load(ctx, "progress/"+pipeline)
	if err != nil || encoded == nil {
		return err
	}
	return json.Unmarshal(encoded, p)
}

func (p *progress) save(ctx context.Context, s Store, pipeline string) error {
	encoded, err := json.Marshal(p)
	if err != nil {
		return err
	}
	return s.Save(ctx, "progress/"+pipeline, encoded)
}

// writerOf returns the attempt that has made a commit, or the last one for a commit that has not begun.
func (p *progress) writerOf(n uint64) (writer string) {
	for _, t := range p.Writers {
		if t.From <= n {
			writer = t.Writer
		}
	}
	return writer
}

var errOlderCheckpoint = connectors.Permanent(errors.New("the target has changes from after the restored checkpoint; resume from the " +
	"pipeline's latest checkpoint, or start it without one"))

// begin checks that a commit is the next one, or repeats one that has begun before, and records it.
//
// A repeated commit must come from the attempt that made it first. For example, attempt A has made the commits 1 to 4,
// and B has made 5 and 6. A restored checkpoint may repeat B's commit 6. But a commit 5 of attempt C shows that C was
// restored from a checkpoint before B's commits, which the target already has.
func (p *progress) begin(c *commit) error {
	switch writer := p.writerOf(c.N); {
	case c.N > p.N+1:
		return connectors.Permanent(fmt.Errorf("the target lacks the changes of earlier checkpoints: %s records %d commits of this "+
			"pipeline, and the job has made %d; it is another server, or it was restored from a backup. Start the pipeline without its "+
			"checkpoint", Table, p.N, c.N-1))
	case c.N <= p.N && writer != c.Writer:
		return errOlderCheckpoint
	case writer != c.Writer:
		p.Writers = append(p.Writers[max(0, len(p.Writers)-maxWriters):], turn{c.Writer, c.N})
	}
	p.N = max(p.N, c.N)
	return nil
}

func (s *Step) changesDefinition() bool { return s.Action != Write && s.Action != Truncate }

// admit reports whether a step is to be applied, and updates the stop of its target (I3). A stopped target skips its
// steps, with these exceptions:
//
//   - A CreateCopy begins a new copy, whose steps are applied, and whose Swap ends the stop. If the table is Foreign, a
//     user must have requested the copy.
//   - A Drop of the table ends the stop. It is applied, as is a Rename, unless the table has Diverged.
//   - A Drop of a copy is always applied.
//
// If the table has Diverged, admit modifies s to start from the shape that the table really has.
func (p *progress) admit(s *Step) bool {
	stop := p.Stopped[s.Target]
	switch {
	case stop == nil:
		return true
	case s.Version <= stop.Version:
		return false
	case s.Action == Drop && !s.Copy:
		delete(p.Stopped, s.Target)
		return !stop.Diverged // if it is, the name may be that of somebody else's table
	case s.Action == Drop, s.Action == Rename && !stop.Diverged:
		return true
	case s.Action == CreateCopy && stop.Foreign && !s.Requested:
		stop.Version, stop.Resumed = s.Version, false // the writer then stops the source again
	case s.Action == CreateCopy:
		stop.Resumed = true
	case s.Action == Swap && stop.Resumed:
		delete(p.Stopped, s.Target)
	}
	if stop.Diverged {
		s.Reshaped, s.Was, s.Renamed = true, stop.Kept, nil
	}
	if !stop.Resumed {
		stop.miss(s)
	}
	return stop.Resumed
}

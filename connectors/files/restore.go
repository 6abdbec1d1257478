package files

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"

	"github.com/weirstream/weir/connectors"
)

// restore takes over what the states have, and then cleans up what no checkpoint knows of.
func (w *writer[T]) restore(states [][]byte) error {
	decoded := make([]writerState, len(states))
	for i, b := range states {
		s, err := decodeWriterState(b)
		if err != nil {
			return fmt.Errorf("files: the state of a writer of %s: %w", w.next.dir, err)
		}
		if w.options.overwrite && s.next.owner != w.next.owner {
			return connectors.Permanent(fmt.Errorf("files: overwriting %s would delete what the run of the checkpoint has written: start without the checkpoint", w.next.dir))
		}
		decoded[i] = s
	}
	for _, s := range decoded {
		for _, p := range s.old {
			w.old = append(w.old, oldPart{part: p, superseded: true})
		}
		for _, p := range s.open {
			alike := p.part.ext == w.next.ext && s.header == string(w.encoder.header) && p.name == w.options.nameOf(p.folder)
			if err := w.takeOver(p, alike); err != nil {
				return err
			}
		}
	}
	w.clean(decoded)
	return nil
}

// takeOver copies the durable bytes of another writer's open part into a new part of our own (I4). That is written on if it is alike:
// if it has the format, the columns and the folder of today.
func (w *writer[T]) takeOver(s partState, alike bool) error {
	from, err := systemOf(s.part.dir)
	if err != nil {
		return err
	}
	in, err := from.Recover(s.part.final(), s.kept)
	if errors.Is(err, fs.ErrNotExist) {
		if info, err := from.Stat(s.part.final()); err == nil && info.Size() >= s.size { // otherwise the restore fails below
			// The checkpoint is not the newest: a later one has made these bytes visible already.
			w.ctx.Log.Warn("a part of the checkpoint is visible already, and output after the checkpoint will be written again", "part",
				s.part.final())
			return nil
		}
		return fmt.Errorf("files: %s is gone, and with it %d bytes of output that the checkpoint depends on; put it back, or start "+
			"from another checkpoint", s.part.temp(), s.size)
	}
	if err != nil {
		return fmt.Errorf("files: %w", err)
	}
	defer in.Close()
	if other := w.open[s.folder]; other != nil { // only the last one of a folder stays open
		if err := w.roll(other); err != nil {
			return err
		}
	}
	p, err := w.start(s, s.part.ext)
	if err != nil {
		return err
	}
	n, err := io.CopyN(p.file, in, s.size)
	if err == io.EOF {
		return fmt.Errorf("files: %s has %d bytes, but the checkpoint expects %d; it was damaged, start from "+
			"another checkpoint", s.part.temp(), n, s.size)
	}
	if err != nil {
		return w.failed(p.part, err)
	}
	if s.part.owner == w.next.owner { // another run's files are not ours to discard
		w.old = append(w.old, oldPart{part: s.part})
	}
	if !alike {
		return w.roll(p)
	}
	return w.giveEncoder(p)
}

// Committed implements connectors.CommitHearer. A committed part of this attempt shows that one of its checkpoints has completed.
// Counting calls of Prepare would not, because their checkpoints may have been aborted.
func (w *writer[T]) Committed(committables [][]byte) {
	own := func(b []byte) bool {
		k, err := decodeCommittable(b)
		return err == nil && k.part.owner == w.next.owner && k.part.attempt == w.next.attempt // the committer reports a bad one
	}
	if len(w.old) > 0 && slices.ContainsFunc(committables, own) {
		for i := range w.old {
			w.old[i].superseded = true
		}
	}
}

// clean removes the parts that dead attempts of this run and step left behind, as far as it is certain that no checkpoint
// and no committable knows of them (I5, I6).
func (w *writer[T]) clean(states []writerState) {
	if !w.ctx.Fresh && len(states) == 0 {
		return
	}
	err := w.fs.Sweep(w.next.dir, w.options.mayHaveParts, func(name string) bool {
		p, ok := parsePart("", path.Base(name))
		return ok && p.owner == w.next.owner && p.attempt < w.ctx.Attempt && w.orphan(p, states)
	})
	if err != nil { // they are invisible, and the output is right with them
		w.ctx.Log.Warn("parts that lost attempts have left behind could not be removed", "directory", w.next.dir, "error", err)
	}
}

// orphan reports whether p, of an earlier attempt, is certain not to be needed.
func (w *writer[T]) orphan(p part, states []writerState) bool {
	if w.ctx.Fresh {
		return p.subtask%w.ctx.Parallelism == w.ctx.Subtask
	}
	for _, s := range states {
		switch {
		case s.next.owner != p.owner:
			if s.next.subtask == 0 {
				return true // the checkpoint is of a run that was before this one
			}
		case p.attempt < s.next.attempt:
		case p.subtask == s.next.subtask:
			if p.attempt > s.next.attempt || p.n >= s.next.n {
				return true
			}
		case s.next.subtask == 0 && p.subtask >= s.parallelism && p.attempt > s.next.attempt:
			return true // a subtask that was there only after the checkpoint
		}
	}
	return false
}

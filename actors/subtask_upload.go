package actors

import (
	"bufio"
	"cmp"
	"errors"
	"io"
	"path"
	"runtime"
	"sync"
	"time"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/timeservice"
)

// Acknowledge implements operators.Host: it uploads the snapshot on another goroutine and then reports it.
func (s *subtask) Acknowledge(b flow.Barrier, snap *state.Snapshot, positions *operators.Positions) {
	ack := checkpoint.Ack{ID: b.Checkpoint, Subtask: s.id, Attempt: s.attempt()}
	ack.Info.Records, _ = s.runner.Records()
	frozen := s.env.Clock.Nanos()
	if s.heldAt != 0 {
		ack.Info.Aligned = flow.Time((frozen - s.heldAt) / int64(time.Millisecond))
	}
	if positions != nil {
		s.given.checkpointed(b.Checkpoint, positions)
		s.reportBacklog()
		ack.Info.Readers = []checkpoint.ReaderAck{readerAck(s.graph.Vertices[s.id.Vertex].Steps[0].UID, positions)}
	}
	unaligned, inFlight := b.Checkpoint == s.outbox.unaligned, s.runner.InFlightBytes()
	var reusable *reusableFile // the upload's own copy; nil if it does not look for an unchanged file
	if s.cold != nil && b.Since != 0 && !s.work.worked {
		reusable = new(s.reusable)
	}
	s.outbox.urgent, s.work.worked = false, false
	var err error
	master, completed, reported := s.job, s.completed, false
	report := func() {
		ack.Info.Wrote = flow.Time((s.env.Clock.Nanos() - frozen) / int64(time.Millisecond))
		s.env.send(master, acknowledgement(ack, unaligned, inFlight, snap.FailedRows))
		reported = true
	}
	s.env.async(s.self, s.life, func() {
		local := s.copies.Begin(b.Checkpoint, completed)
		ack.Info, err = s.upload(b, ack, snap, local, reusable)
		if err := local.End(err == nil, ack.Info.Sum); err != nil {
			s.env.Log.Warn("a checkpoint has no local copy; a recovery will read the store", "job", s.jobID, "subtask", s.id.String(), "error", err)
		}
		if err == nil && unaligned && !snap.Shared() { // it need not wait for the slow record that the subtask may be busy with
			report()
		}
	}, func() {
		if local := new(state.DiskError); errors.As(err, &local) {
			s.Fail(err) // each further checkpoint would meet the same page
		}
		if err != nil {
			s.Decline(b, err.Error())
			return
		}
		if s.cold != nil && snap.Shared() {
			s.cold.Wrote(b.Checkpoint, snap.Lineage(path.Base(ack.Info.File), ack.Info.Size, ack.Info.Sum))
			s.work.catchingUp = true
		}
		if snap.Unsettled() { // otherwise the first change after a burst would wait for a large checkpoint
			s.noteWork()
		}
		if reusable != nil && reusable.checkpoint > s.reusable.checkpoint {
			s.reusable = *reusable
		}
		s.sizes = snap.Sizes(s.cold != nil)
		s.suggestIncremental(b, ack.Info.Size)
		if !reported {
			report()
		}
	})
}

// acknowledgeFailedRows replaces acknowledge if the state counts failed rows. It needs no extension of its own, because a leader starts
// such a job only if no node is of an earlier release.
type acknowledgeFailedRows struct{ checkpoint.FailedRowsAck }

// acknowledgement is the message that reports a snapshot.
func acknowledgement(ack checkpoint.Ack, unaligned bool, inFlight, failedRows int64) any {
	switch extended := (checkpoint.UnalignedAck{Ack: ack, InFlight: inFlight}); {
	case failedRows != 0:
		return acknowledgeFailedRows{checkpoint.FailedRowsAck{UnalignedAck: extended, Unaligned: unaligned, FailedRows: failedRows}}
	case unaligned:
		return acknowledgeUnaligned{extended}
	}
	return acknowledge{ack}
}

// Native reports whether the snapshot for b may be in the backend's own format. The runner asks.
func (s *subtask) Native(b flow.Barrier) bool {
	return b.Elsewhere == checkpoint.Directory(s.deploy.Dir, b.Checkpoint)
}

func readerAck(uid string, p *operators.Positions) checkpoint.ReaderAck {
	r := checkpoint.ReaderAck{UID: uid}
	for _, split := range p.Splits {
		r.Splits = append(r.Splits, splitState(split))
	}
	for _, id := range p.Finished {
		r.Finished = append(r.Finished, checkpoint.SplitID(id))
	}
	return r
}

func splitState(s connectors.Split) checkpoint.SplitState {
	return checkpoint.SplitState{ID: checkpoint.SplitID(s.ID), State: s.State, Watermark: s.Watermark}
}

// Decline implements operators.Host.
func (s *subtask) Decline(b flow.Barrier, reason string) {
	reason = shorten(reason, maxCause)
	s.env.send(s.job, decline{checkpoint.Decline{ID: b.Checkpoint, Subtask: s.id, Attempt: s.attempt(), Reason: reason}})
}

// yielding lets the stream go on where there is no core for the writer alone: Go would do so after 10 ms only.
type yielding struct {
	*bufio.Writer
	clock timeservice.Clock
	since int64 // the end of the last yield, in Clock.Nanos
}

// Yield implements state.Yielder. It is called for each key group, however small that is.
func (y *yielding) Yield() {
	const leastWork = int64(50 * time.Microsecond)
	if y.clock.Nanos()-y.since >= leastWork {
		runtime.Gosched()
		y.since = y.clock.Nanos()
	}
}

// uploadBuffers join the sections of small key groups, each of which would take a system call.
var uploadBuffers = sync.Pool{New: func() any { return bufio.NewWriterSize(nil, 16<<10) }}

// writeSnapshot is Snapshot.WriteFile through a buffer.
func writeSnapshot(snap *state.Snapshot, to io.Writer, clock timeservice.Clock) (size int64, sum uint32, err error) {
	buffer := uploadBuffers.Get().(*bufio.Writer)
	defer uploadBuffers.Put(buffer)
	defer buffer.Reset(nil)
	buffer.Reset(to)
	size, sum, err = snap.WriteFile(&yielding{buffer, clock, clock.Nanos()})
	if err != nil {
		return 0, 0, err
	}
	return size, sum, buffer.Flush()
}

// upload writes a snapshot to the store, and to its local copy. It runs on a helper goroutine. If last is not nil, the store gets no file
// with the same bytes as that one, and last is updated for the next checkpoint.
func (s *subtask) upload(b flow.Barrier, ack checkpoint.Ack, snap *state.Snapshot, local io.Writer, last *reusableFile) (
	info checkpoint.AckInfo, err error) {
	info = ack.Info
	info.File = checkpoint.StateFile(s.id, ack.Attempt)
	if snap.Shared() || last != nil {
		info.File = checkpoint.SharedStateFile(b.Checkpoint, s.id, ack.Attempt)
	}
	snap.Name = checkpoint.Locate(cmp.Or(b.Elsewhere, checkpoint.Directory(s.deploy.Dir, b.Checkpoint)), info.File)
	w := &delayedFile{store: s.env.Store, name: snap.Name}
	defer w.Abort()
	if last == nil {
		if err := w.create(); err != nil {
			snap.Discard()
			return info, err
		}
	}
	snap.Compress = true
	info.Size, info.Sum, err = writeSnapshot(snap, io.MultiWriter(w, local), s.env.Clock)
	if err != nil {
		return info, err
	}
	info.Private, info.Watermark, info.Older = snap.Private(), snap.Watermark, checkpoint.OlderFiles(snap.Older())
	digest, known := w.digest()
	switch {
	case last == nil || !known || snap.HasNewRuns():
	case last.servesFor(b, ack.Attempt) && last.digest == digest:
		info.File, last.checkpoint = last.name, b.Checkpoint
		return info, nil
	default:
		*last = reusableFile{b.Checkpoint, ack.Attempt, info.File, digest}
	}
	return info, w.Commit()
}

// suggestIncremental says once that whole checkpoints of state on disk have become large. A single whole one may be a savepoint.
func (s *subtask) suggestIncremental(b flow.Barrier, size int64) {
	const large, inARow = 256 << 20, 3
	if s.largeSnapshots++; s.cold == nil || b.Since != 0 || size < large {
		s.largeSnapshots = 0
	}
	if s.largeSnapshots == inARow {
		s.env.Log.Info("each checkpoint writes all state: set execution.checkpointing.incremental to true",
			"job", s.jobID, "subtask", s.id.String(), "bytes", size)
	}
}

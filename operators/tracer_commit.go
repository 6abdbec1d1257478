package operators

import (
	"fmt"
	"reflect"

	"github.com/weirstream/weir/flow"
)

// This file ends a trace with a span that shows when the record's effect became visible to readers. There are two ways:
//
//   - A sink with a committer keeps the traces of its records in Sink.followed, and ends them after their commit
//     (written, visible).
//   - Any other operator whose output appears with a checkpoint calls UntilCheckpoint. The tracer then keeps the record
//     as awaited, assigns it to the next barrier (barrierPassed), and ends the trace when that checkpoint or a later
//     one completes (checkpointCompleted).

// awaited is a traced record that waits for a checkpoint.
type awaited struct {
	from    flow.Trace
	step    int
	note    string
	barrier flow.CheckpointID // the first after the record; 0 before that has come
}

// UntilCheckpoint declares that the current record becomes visible with the next completed checkpoint. The tracer then
// adds a span, whose note is the given one followed by "checkpoint" and the number. A record that is filtered or
// rejected gets no such span.
// An empty note withdraws an earlier call.
func (t *Tracer) UntilCheckpoint(note string) { t.current.commit = note }

// barrierPassed is called after the snapshot of the chain. t may be nil.
func (t *Tracer) barrierPassed(id flow.CheckpointID) {
	if t == nil {
		return
	}
	for i := len(t.uncommitted) - 1; i >= 0 && t.uncommitted[i].barrier == 0; i-- {
		t.uncommitted[i].barrier = id
	}
}

// checkpointCompleted ends the traces of the records before a checkpoint, including those of aborted ones. t may be nil.
func (t *Tracer) checkpointCompleted(id flow.CheckpointID) {
	for t != nil && len(t.uncommitted) > 0 {
		a := t.uncommitted[0]
		if a.barrier == 0 || a.barrier > id {
			return
		}
		t.end(a.step, "visible", a.from, "for a checkpoint", flow.Committed, fmt.Sprintf("%s checkpoint %d", a.note, id))
		t.uncommitted = t.uncommitted[1:]
	}
}

// FilteringWriter is a sink's writer that may leave records out.
type FilteringWriter interface {
	// Unwritten is the note for the record of the last Write if that was left out, and otherwise "".
	Unwritten() string
}

// written sets the outcome of the current span after the writer has taken a traced record, and arranges for the span of
// its commit.
func (s *Sink) written() {
	t := s.ctx.Tracer
	if !t.in(s.ctx.step) || t.wasRejected(t.current) {
		return
	}
	w, filters := s.writer.(FilteringWriter)
	switch {
	case filters && w.Unwritten() != "":
		t.Explain(flow.Filtered, w.Unwritten())
	case s.committer != nil && t.key == "" && len(s.followed) < maxLinks:
		t.Explain(flow.Written, "written, not committed yet")
		s.followed = append(s.followed, t.sent())
	case s.committer == nil && s.ctx.CheckpointInterval > 0 && reflect.PointerTo(s.in.Type()).Implements(reflect.TypeFor[ChangeTimed]()):
		t.Explain(flow.Written, "written")
		t.UntilCheckpoint("committed no later than") // the writer of a pipeline may hold its rows until the barrier
	default:
		t.Explain(flow.Written, "written")
	}
}

// visible ends the traces of the records that a sink has committed.
func (s *Sink) visible(p prepared) {
	const waitedFor = "for the sink to finish its file or transaction, and for a checkpoint"
	for _, from := range p.followed {
		s.ctx.Tracer.end(s.ctx.step, "visible", from, waitedFor, flow.Committed, fmt.Sprintf("committed with checkpoint %d", p.id))
	}
}

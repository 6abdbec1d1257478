package operators

import (
	"maps"
	"slices"

	"github.com/weirstream/weir/flow"
)

// ReaderNeeds is what a source's reader waits for from the job's master: see RequestCheckpoint and Await of connectors.ReaderContext.
// The subtask repeats its requests for as long as they stand. None of it is state: a restored reader asks again.
type ReaderNeeds struct {
	checkpoint bool
	coveredBy  flow.CheckpointID // the first barrier after the request; 0 before it
	waiting    map[string]string // the awaited split, by the split that waits
	ended      map[string]bool
	held       bool // see HoldCheckpoint of connectors.ReaderContext
	delayed    bool // a barrier or the end of input waits until held is false
}

// Needs implements SourceHead.
func (s *Source[T]) Needs() *ReaderNeeds { return &s.needs }

// Any reports whether there is something to request.
func (n *ReaderNeeds) Any() bool { return n.checkpoint || len(n.waiting) > 0 }

// Checkpoint reports whether the reader waits for a checkpoint.
func (n *ReaderNeeds) Checkpoint() bool { return n.checkpoint }

// Awaited returns the splits whose end the reader waits for.
func (n *ReaderNeeds) Awaited() []string {
	return slices.Compact(slices.Sorted(maps.Values(n.waiting)))
}

// Ended records that a completed checkpoint has the end of a split.
func (n *ReaderNeeds) Ended(split string) {
	if n.ended == nil {
		n.ended = map[string]bool{}
	}
	n.ended[split] = true
}

func (n *ReaderNeeds) requestCheckpoint() { n.checkpoint, n.coveredBy = true, 0 }

func (n *ReaderNeeds) holdCheckpoint(hold bool) (waiting bool) {
	n.held = hold
	return n.delayed
}

func (n *ReaderNeeds) barrier(id flow.CheckpointID) {
	n.delayed = false
	if n.checkpoint && n.coveredBy == 0 {
		n.coveredBy = id
	}
}

func (n *ReaderNeeds) completed(id flow.CheckpointID) {
	if n.coveredBy != 0 && id >= n.coveredBy {
		n.checkpoint, n.coveredBy = false, 0
	}
}

func (n *ReaderNeeds) await(split, earlier string) bool {
	if n.ended[earlier] {
		delete(n.waiting, split)
		return true
	}
	if n.waiting == nil {
		n.waiting = map[string]string{}
	}
	n.waiting[split] = earlier
	return false
}

// keepWaitingActive keeps a split that awaits another from turning idle, which would make its records late.
func (s *Source[T]) keepWaitingActive(now flow.Time) {
	if len(s.needs.waiting) == 0 || s.strategy.Idleness <= 0 {
		return
	}
	for _, split := range s.splits {
		if s.needs.waiting[split.id] != "" {
			split.marks.Polled(1, now)
		}
	}
}

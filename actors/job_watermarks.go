package actors

import "github.com/weirstream/weir/flow"

// A reader without a split must not stop event time. It must not simply turn idle either: when all readers of a source are idle, a join goes on
// with its other input, and the source's next records are late. So a reader that waits follows the largest watermark of the source's readers. That is
// where a single reader of all splits would stand. Readers that have a split hold event time back themselves.
//
// Splits that are dealt out eagerly, such as partitions, stay with their readers. There a spare reader does turn idle, so that watermarks need not
// wait for a round through the master.

// readerProgress is what the master knows of one attempt of a reader.
type readerProgress struct {
	attempt   flow.Attempt
	hadSplit  bool
	alignment *alignmentReport // nil before the first
}

// reported notes the watermark that came with a request.
func (s *sourceMaster) reported(m requestSplits) {
	if i := m.Subtask.Index; i < len(s.readers) && s.readers[i].attempt == m.Attempt {
		s.watermark = max(s.watermark, m.Watermark)
	}
}

// forget drops what is known of readers that go back to a checkpoint in a new attempt.
func (s *sourceMaster) forget(readers []int, attempt flow.Attempt) {
	for _, i := range readers {
		if s.readers[i].hadSplit {
			s.dealt--
		}
		s.readers[i] = readerProgress{attempt: attempt}
	}
	s.watermark = flow.MinTime // the other readers report again
}

// everybody stands for all subtasks.
const everybody = -1

// tellWaiting tells a reader that waits, or all that do, that there is no split for now, and how far event time has come. A waiting reader
// repeats its request, so it hears of progress, and a lost message does no harm.
func (s *sourceMaster) tellWaiting(subtask int) {
	if !s.looked {
		return
	}
	for _, r := range s.splits.Waiting() {
		if subtask == everybody || subtask == r.Subtask {
			s.assign(assignSplits{
				Attempt: r.Attempt, Subtask: flow.SubtaskID{Vertex: s.vertex.ID, Index: r.Subtask}, Request: r.Request,
				NoneYet: true, Watermark: s.watermark, Spare: s.eager && s.dealt > 0 && !s.readers[r.Subtask].hadSplit,
			})
		}
	}
}

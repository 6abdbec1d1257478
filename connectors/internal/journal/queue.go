package journal

import (
	"fmt"
	"slices"

	"github.com/weirstream/weir/connectors/internal/replica"
)

// queue is the part of the progress record that describes the steps which wait for a locked or forbidden table (I7).
// postpone.go fills and drains it.
//
// The steps themselves are entries of Table, the sink's own table in the store. They are numbered from 0 within the
// queue, and key turns such a number into the entry's key.
type queue struct {
	ID uint64 `json:"id"` // the version of the step that was blocked first
	// Targets and Tables are those of its steps. Any later step that has one of them must wait too, as when a table takes the name of the
	// blocked one.
	Targets []uint64       `json:"targets"`
	Tables  []replica.Name `json:"tables"`
	// The entries from Next up to, but not including, End are still to be applied. Bytes is their total size. Version is
	// that of the last step of the queue that is applied.
	Next    uint64 `json:"next"`
	End     uint64 `json:"end"`
	Bytes   int64  `json:"bytes"`
	Version uint64 `json:"version"`
	Reason  string `json:"reason"`
}

// keys returns the range that has the keys of all the queue's entries. It does not overlap the keys of the rows that
// the pipeline's commits have staged, so discarding those leaves the queue intact.
func (q *queue) keys(pipeline string) (from, to string) {
	id := idOf(pipeline, "queues")
	return stagedKey(id, q.ID), stagedKey(id, q.ID+1)
}

func (q *queue) key(pipeline string, n uint64) string {
	from, _ := q.keys(pipeline)
	return fmt.Sprintf("%s/%016x", from, n)
}

// holdsUp reports whether s must wait in q, because it concerns the target or a table name of one of q's steps (I1).
func (q *queue) holdsUp(s *Step) bool {
	return slices.Contains(q.Targets, s.Target) || slices.Contains(q.Tables, s.Table) || slices.Contains(q.Tables, s.From)
}

// add records that s was saved as the entry q.End, with size bytes. From then on, q also holds up the steps of s's
// target and tables.
func (q *queue) add(s *Step, size int) {
	q.End, q.Bytes = q.End+1, q.Bytes+int64(size)
	if !slices.Contains(q.Targets, s.Target) {
		q.Targets = append(q.Targets, s.Target)
	}
	for _, name := range []replica.Name{s.Table, s.From} {
		if name.Table != "" && !slices.Contains(q.Tables, name) {
			q.Tables = append(q.Tables, name)
		}
	}
}

// queuesOf returns the queues whose steps must precede s.
func (p *progress) queuesOf(s *Step) (all []*queue) {
	for _, q := range p.Queues {
		if q.holdsUp(s) {
			all = append(all, q)
		}
	}
	return all
}

// cursorOf returns the counter that records whether s is applied: the Version of the queue that holds s up, or else the pipeline's.
func (p *progress) cursorOf(s *Step) *uint64 {
	if queues := p.queuesOf(s); queues != nil {
		return &queues[0].Version
	}
	return &p.Version
}

func (p *progress) queuedBytes() (sum int64) {
	for _, q := range p.Queues {
		sum += q.Bytes
	}
	return sum
}

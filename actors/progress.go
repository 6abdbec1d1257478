package actors

import (
	"maps"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
)

// Progress is how far a job with only bounded sources has read its input.
type Progress struct {
	// Done is the share that the slowest source has read, 0 to 1.
	Done float64
	// Left is the estimated time until all is read, at the mean speed since the job last started; negative while there is no estimate.
	Left time.Duration
}

// leastEstimateTime is how long a source reads before its speed is taken for an estimate.
const leastEstimateTime = flow.Time(2000)

// amount is input by two measures. size is 0 for a source that is no connectors.Sizer.
type amount struct{ splits, size int64 }

// backlog is the master's view of the input of one bounded source.
type backlog struct {
	// total is the most that this leader has seen, initial what was left at the time since, unassigned what no reader has yet.
	total, initial, unassigned amount
	since                      flow.Time
}

// countInput measures the input of a bounded source again, after discovery has ended or readers were restarted.
func (s *sourceMaster) countInput() {
	if !s.vertex.Source.Bounded || !s.splits.Done() {
		return
	}
	b := backlog{since: s.job.env.Clock.Now()}
	sizer, _ := s.enumerator.(connectors.Sizer)
	s.unassigned = map[string]int64{}
	count := func() error {
		for split, assigned := range s.splits.All() {
			size := int64(0)
			if sizer != nil {
				size = max(0, sizer.Remaining(split))
			}
			b.initial = amount{b.initial.splits + 1, b.initial.size + size}
			if !assigned {
				s.unassigned[split.ID] = size
				b.unassigned = amount{b.unassigned.splits + 1, b.unassigned.size + size}
			}
		}
		return nil
	}
	if err := guarded(count); err != nil {
		s.job.env.Log.Warn("the progress of a source is not shown", "source", s.name, "error", err)
		return
	}
	s.changeBacklog(func(old *backlog) {
		b.total = amount{max(old.total.splits, b.initial.splits), max(old.total.size, b.initial.size)}
		*old = b
	})
}

// countAssigned notes that a reader was given splits. An answer may be repeated.
func (s *sourceMaster) countAssigned(splits []connectors.Split) {
	var given amount
	for _, split := range splits {
		if size, ok := s.unassigned[split.ID]; ok {
			given = amount{given.splits + 1, given.size + size}
			delete(s.unassigned, split.ID)
		}
	}
	if given.splits > 0 {
		s.changeBacklog(func(b *backlog) {
			b.unassigned = amount{b.unassigned.splits - given.splits, b.unassigned.size - given.size}
		})
	}
}

func (s *sourceMaster) changeBacklog(change func(*backlog)) {
	s.job.env.Jobs.updateIn(s.job.term, s.job.id, func(r *jobRecord) {
		all := map[string]backlog{} // readers keep the old map
		maps.Copy(all, r.backlogs)
		b := all[s.uid]
		change(&b)
		all[s.uid], r.backlogs = b, all
	})
}

// Progress reports false for a job that has an unbounded source, and while a source cannot tell how far it is.
func (e *Env) Progress(job flow.JobID) (Progress, bool) {
	r, ok := e.Jobs.get(job)
	if !ok || len(r.backlogs) == 0 {
		return Progress{}, false
	}
	insights, all, estimated := e.Stats.Insights(job), Progress{Done: 1}, true
	for _, v := range r.spec.Graph.Vertices {
		if v.Source == nil {
			continue
		}
		b, ok := r.backlogs[v.Steps[0].UID]
		left, sized := b.unassigned, b.total.size > 0
		for i := 0; ok && i < v.Parallelism; i++ {
			in := insights[flow.SubtaskID{Vertex: v.ID, Index: i}].Input
			if ok = in != nil; ok {
				left, sized = amount{left.splits + int64(in.Splits), left.size + in.Size}, sized && in.Size >= 0
			}
		}
		p, known := b.progress(left, sized, e.Clock.Now())
		if !ok || !known {
			return Progress{}, false
		}
		all.Done, all.Left, estimated = min(all.Done, p.Done), max(all.Left, p.Left), estimated && p.Left >= 0
	}
	if !estimated {
		all.Left = -1
	}
	return all, true
}

// progress is that of one source with so much left. A single split without a size says nothing until it has ended.
func (b *backlog) progress(left amount, sized bool, now flow.Time) (p Progress, known bool) {
	total, initial, rest := b.total.splits, b.initial.splits, left.splits
	if sized {
		total, initial, rest = b.total.size, b.initial.size, left.size
	}
	switch {
	case left.splits <= 0:
		return Progress{Done: 1}, true
	case !sized && total <= 1:
		return Progress{}, false
	}
	p = Progress{Done: max(0, 1-float64(rest)/float64(total)), Left: -1}
	if took := now - b.since; took >= leastEstimateTime && rest < initial {
		const longest = float64(365 * 24 * time.Hour)
		p.Left = time.Duration(min(longest, float64(took)*float64(time.Millisecond)*float64(rest)/float64(initial-rest)))
	}
	return p, true
}

func (s *sourceMaster) noteAssignment() {
	s.job.env.Jobs.updateIn(s.job.term, s.job.id, func(r *jobRecord) {
		all := map[string]bool{s.uid: s.eager}
		maps.Copy(all, r.eager)
		r.eager = all
	})
}

// AssignsAllSplits reports whether the readers of a source hold all of its splits at once, as they do with partitions.
func (j *Jobs) AssignsAllSplits(id flow.JobID, uid string) bool {
	r, _ := j.get(id)
	return r.eager[uid]
}

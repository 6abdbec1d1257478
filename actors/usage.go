package actors

import (
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/scheduler"
)

// SubtaskUsage is the CPU and memory that a subtask uses. It is part of an Insight.
type SubtaskUsage struct {
	// CPU is the CPU time of its turns, and Waited the time for which they were queued, over all attempts in its process.
	CPU    time.Duration `json:"cpu,omitempty"`
	Waited time.Duration `json:"waited,omitempty"`
	// Cores and Waiting are their rates over the last seconds.
	Cores   float64 `json:"cores,omitempty"`
	Waiting float64 `json:"waiting,omitempty"`
	// Memory is an estimate of the bytes that its operators hold.
	Memory int64 `json:"memory,omitempty"`
}

func (s *SubtaskStats) usage() SubtaskUsage {
	u := SubtaskUsage{CPU: time.Duration(s.turns.CPU.Load()), Waited: time.Duration(s.turns.Waited.Load())}
	if m := s.meter.Load(); m != nil && s.ended.Load() == 0 {
		u.Cores, u.Waiting = s.readTurnRates(m.clock.Nanos())
		u.Memory = s.memory()
	}
	return u
}

// readTurnRates returns the recent CPU time and queueing time per second. It reuses the meter for record rates, with nanoseconds in place
// of records. Both rates are limited to 1, since a long turn or wait is counted only at its end.
func (s *SubtaskStats) readTurnRates(now int64) (cores, waiting float64) {
	_, recent := s.turnRates.read(totals{at: now, in: s.turns.CPU.Load(), out: s.turns.Waited.Load()})
	return min(1, recent.RecordsIn/float64(time.Second)), min(1, recent.RecordsOut/float64(time.Second))
}

// memory returns the larger of two overlapping estimates: the operators' heap, and the memory of their states. The heap estimate misses
// the buffers of a disk backend, and may not have been made.
func (s *SubtaskStats) memory() int64 {
	var heap, states int64
	for _, c := range s.steps {
		heap += c.HeapBytes.Load()
	}
	if d := s.details.Load(); d != nil {
		for _, r := range d.states {
			states += r.Memory
		}
	}
	return max(heap, states)
}

// PlacedUsage is the usage of a subtask's newest attempt.
type PlacedUsage struct {
	SubtaskUsage
	TaskManager scheduler.TaskManagerID
	Ended       bool
}

// Usage returns the usage of the subtasks that Read returns, and costs much less.
func (s *Stats) Usage(job flow.JobID) map[flow.SubtaskID]PlacedUsage {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := map[flow.SubtaskID]PlacedUsage{}
	for id, r := range s.foreign[job] {
		all[id] = PlacedUsage{s.foreignInsights[job][id].Usage, r.Place.TaskManager, r.Ended != 0}
	}
	for id, st := range s.subtasks[job] {
		if at := st.at.Load(); at != nil && flow.Attempt(st.attempt.Load()) >= s.foreign[job][id].Attempt {
			all[id] = PlacedUsage{st.usage(), at.place.TaskManager, st.ended.Load() != 0}
		}
	}
	return all
}

// weighMembers tells the slot pool how busy each TaskManager is. The load of its process would leave out its worker processes.
func (m *jobManager) weighMembers() {
	if len(m.members) < 2 {
		return
	}
	cores := map[scheduler.TaskManagerID]float64{}
	for job := range m.jobs {
		for _, u := range m.env.Stats.Usage(job) {
			cores[u.TaskManager] += u.Cores
		}
	}
	for id, tm := range m.members {
		m.pool.SetLoad(id, cores[id]/float64(max(1, tm.usage.Cores)))
	}
}

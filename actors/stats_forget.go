package actors

import "github.com/weirstream/weir/flow"

// forgetUnreported drops the readings of jobs that a TaskManager has stopped reporting, unless this leader has the job
// and will free them with it. A TaskManager may report a job long after that, and the strings of its last reading
// would keep the whole message in memory.
func (m *jobManager) forgetUnreported(before, now []JobReadings) {
	reported := make(map[flow.JobID]bool, len(now))
	for _, r := range now {
		reported[r.Job] = true
	}
	for _, r := range before {
		if reported[r.Job] {
			continue
		}
		if _, known := m.env.Jobs.get(r.Job); !known {
			m.env.Stats.forgetForeign(r.Job)
		}
	}
}

// forgetForeign drops what other processes have reported of a job.
func (s *Stats) forgetForeign(job flow.JobID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.foreign, job)
	delete(s.foreignInsights, job)
}

package actors

import (
	"github.com/asynkron/protoactor-go/actor"
)

// reportLost tells Env.Lost of the jobs that hold slots and that this leader has not loaded. It repeats a call that fails,
// because the slots are stopped meanwhile, and nothing else would show the job again.
func (m *jobManager) reportLost(c actor.Context, held []heldSlot) {
	if m.env.Lost == nil {
		return
	}
	self := c.Self()
	for _, h := range held {
		if _, known := m.env.Jobs.get(h.Job); known || m.reporting[h.Job] {
			continue
		}
		m.reporting[h.Job] = true
		var report func()
		report = func() {
			var err error
			m.env.async(self, m.life, func() { err = m.env.Lost(m.term, h.Job) }, func() {
				if err != nil {
					m.env.later(self, m.life, saveAgain, report)
					return
				}
				delete(m.reporting, h.Job)
			})
		}
		report()
	}
}

package scheduler

import (
	"slices"

	"github.com/weirstream/weir/flow"
)

// Reservation keeps a number of slots for the versions of a job, while one replaces the other.
type Reservation struct {
	Jobs  []flow.JobID
	Slots int
}

// SetReservations replaces all reservations, and serves the requests that have waited for one to end.
func (p *SlotPool) SetReservations(all []Reservation) []Reply {
	had := len(p.reservations) > 0
	p.reservations = all
	if !had {
		return nil
	}
	return p.serve()
}

// available is how many of the free slots a job may take. It may always take those that are reserved for it, so two
// reservations do not block each other after a TaskManager is lost.
func (p *SlotPool) available(job flow.JobID) int {
	own, others := 0, 0
	for _, r := range p.reservations {
		unused := r.Slots
		for _, version := range r.Jobs {
			unused = max(0, unused-p.Held(version))
		}
		if slices.Contains(r.Jobs, job) {
			own += unused
		} else {
			others += unused
		}
	}
	return max(p.free-others, min(p.free, own))
}

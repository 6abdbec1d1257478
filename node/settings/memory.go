package settings

import "github.com/weirstream/weir/internal/jobconfig"

// Unset says which settings of state nobody has given. Weir chooses them for a job that outgrows the heap.
type Unset struct{ Backend, Incremental, ManagedMemory bool }

func (s *Settings) noteUnset() {
	s.Unset = Unset{!s.isGiven(backendKey), !s.isGiven(jobconfig.Incremental), !s.isGiven(jobconfig.ManagedMemory) && s.ManagedFraction == 0}
}

// MemoryGuard holds weir.memory.guard.*: fractions of the node's memory limit.
type MemoryGuard struct{ Warn, Fail float64 }

func defaultMemoryGuard() MemoryGuard { return MemoryGuard{Warn: 0.7, Fail: 0.9} }

func memoryGuardRows() []row {
	const prefix = "weir.memory.guard."
	return []row{
		{name: prefix + "warn-fraction", doc: "Fraction of the node's memory limit at which the live heap causes a warning that " +
			"names the largest job, and moves a job without state.backend.type to disk.",
			field: fraction(1, func(s *Settings) *float64 { return &s.MemoryGuard.Warn })},
		{name: prefix + "fail-fraction", doc: "Fraction of the node's memory limit at which the job with the most state in memory " +
			"fails; 0 never fails a job.", field: fraction(1, func(s *Settings) *float64 { return &s.MemoryGuard.Fail })},
	}
}

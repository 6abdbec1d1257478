package scratch

import "math"

// Share returns a pool for one query, which draws on the budget and the directory of p, and counts its own use. watch is called by
// any goroutine, about once for each batch and whenever the use has grown. Its error fails the work. unallocated are bytes that are
// counted already, and are about to be allocated.
func (p *Pool) Share(watch func(unallocated int64) error) *Pool {
	s := NewPoolOn(p.dir, math.MaxInt64, p.create)
	s.parent, s.watch = p, watch
	return s
}

// SharedBudget returns the budget that p is a share of; 0 unless p comes from Share. p may be nil.
func (p *Pool) SharedBudget() int64 {
	if p == nil || p.parent == nil {
		return 0
	}
	return p.parent.budget.Load()
}

// OnDisk returns the bytes of the files that exist now.
func (p *Pool) OnDisk() int64 { return p.onDisk.Load() }

// Check returns an error if the query of a share must end. p may be any pool, or nil.
func (p *Pool) Check() error {
	if p == nil || p.watch == nil {
		return nil
	}
	return p.watch(0)
}

// Holder returns a function that accounts for one growing buffer in a pool from Share. Call the function with the buffer's new size before
// allocating it, and allocate only if there is no error. The largest size stays counted until ReleaseBuffers. One goroutine may call the
// function at a time.
func (p *Pool) Holder() func(bytes int64) error {
	var largest int64
	return func(bytes int64) error {
		if p.released.Load() { // nothing would return the memory
			return p.watch(0)
		}
		more := max(bytes-largest, 0)
		p.addUsed(more)
		if err := p.watch(more); err != nil {
			p.addUsed(-more)
			return err
		}
		largest += more
		p.buffers.Add(more)
		return nil
	}
}

// ReleaseBuffers returns the memory of all holders, when their query has ended.
func (p *Pool) ReleaseBuffers() {
	p.released.Store(true)
	p.addUsed(-p.buffers.Swap(0))
}

func (p *Pool) addUsed(bytes int64) {
	for ; p != nil; p = p.parent {
		used := p.used.Add(bytes)
		for peak := p.peak.Load(); used > peak && !p.peak.CompareAndSwap(peak, used); {
			peak = p.peak.Load()
		}
	}
}

func (p *Pool) addOnDisk(bytes int64) {
	for ; p != nil; p = p.parent {
		p.onDisk.Add(bytes)
	}
}

func (p *Pool) addSpaces(n int64) {
	for ; p != nil; p = p.parent {
		p.spaces.Add(n)
	}
}

// checkShare fails if the query of s must end.
func (s *Space) checkShare() {
	if err := s.pool.Check(); err != nil {
		s.fail(err)
	}
}

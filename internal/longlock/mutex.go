package longlock

import "sync"

// Mutex is used like sync.Mutex. The zero value is unlocked.
type Mutex struct {
	once  sync.Once
	token chan struct{} // is full while it is locked
}

// Lock waits until m is free, and takes it.
func (m *Mutex) Lock() {
	m.once.Do(func() { m.token = make(chan struct{}, 1) })
	m.token <- struct{}{}
}

// Unlock frees m, which must be locked.
func (m *Mutex) Unlock() {
	select {
	case <-m.token:
	default:
		panic("longlock: unlock of an unlocked mutex")
	}
}

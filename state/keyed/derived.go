package keyed

import (
	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/timeservice"
)

// Derived describes state that an operator can rebuild by a scan of a table, such as an index. The Store keeps it only in those snapshots
// whose restore does not read the table anyway.
type Derived struct {
	// Table is the name of the table, which must be open. Name and Format are those of the derived state.
	Table, Name, Format string
	// Write returns the state as it is now. It may add DerivedTimers to snap.
	Write func(snap *state.Snapshot) []byte
	// Read is given what Write has returned: in this subtask or, after a rescale, in any of the old ones.
	Read func(body []byte) error
}

// Derive restores derived state, and adds it to later snapshots. The operator must rebuild whatever Read was not given.
func (s *Store) Derive(d Derived) error {
	sec := s.section(d.Name, state.Task, d.Format)
	s.OnSnapshot(func(snap *state.Snapshot) {
		if snap.InRuns(sec.Operator, d.Table) {
			snap.AddBytes(sec, d.Write(snap))
		}
	})
	return s.besideRuns(d.Table, d.Name, func(o state.Section) bool { return o == sec }, d.Read)
}

// besideRuns reads sections of those restored files that have a table as runs. A savepoint that was made of such a file has some of the
// sections too, but its table may have been changed.
func (s *Store) besideRuns(table, name string, want func(state.Section) bool, read func(body []byte) error) error {
	r := s.cfg.Restore
	if r == nil {
		return nil
	}
	for _, f := range r.Files {
		if r.Kept && f != r.Own || !f.InRuns(s.cfg.Operator, table) {
			continue
		}
		if err := f.Each(s.cfg.Operator, name, want, func(_ state.Section, body []byte) error { return read(body) }); err != nil {
			return err
		}
	}
	return nil
}

// DerivedTimers writes and reads timers of NewTimers as a part of Derived state.
func DerivedTimers[K comparable](s *Store, name string, ts *timeservice.Timers[K, struct{}], key codec.Key[K]) state.TimerState[K, struct{}] {
	return timerState(s, name, state.Task, ts, keyTimerCodec(key))
}

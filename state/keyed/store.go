package keyed

import (
	"fmt"
	"math"
	"weak"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/timeservice"
)

// Config says whose state a Store has, and where it is kept.
type Config struct {
	// Operator is the UID by which state is found in snapshots. Name is for errors.
	Operator, Name string
	// Groups are the subtask's key groups, of MaxGroups in all.
	Groups    flow.KeyGroupRange
	MaxGroups int
	// Restore is the state to start from; nil for a fresh start. Watermark is where event time stood then.
	Restore   *state.Restore
	Watermark flow.Time
	// Cold takes what memory has no room for; nil keeps everything in memory.
	Cold *state.Cold
	// Fail fails the subtask, and does not return.
	Fail func(err error)
}

// Store has the keyed containers of one operator in one subtask. Each container needs a name of its own.
type Store struct {
	cfg      Config
	parts    []func(*state.Snapshot) error
	last     weak.Pointer[state.Snapshot] // weak, because a snapshot holds frozen state
	restored int                          // how many entries were read one by one
	stray    bool                         // a restored record has the key of another subtask
}

// NewStore makes a Store without containers.
func NewStore(cfg Config) *Store {
	if cfg.Restore == nil {
		cfg.Watermark = flow.MinTime
	}
	return &Store{cfg: cfg}
}

// Snapshot freezes all containers and adds them to snap, in the order in which they were opened. A second call for snap does nothing.
func (s *Store) Snapshot(snap *state.Snapshot) error {
	if len(s.parts) == 0 || s.last.Value() == snap {
		return nil
	}
	s.last = weak.Make(snap)
	for _, part := range s.parts {
		if err := part(snap); err != nil {
			return err
		}
	}
	return nil
}

// OnSnapshot adds a part to each snapshot, for state that is in none of the containers.
func (s *Store) OnSnapshot(part func(*state.Snapshot)) {
	s.parts = append(s.parts, func(snap *state.Snapshot) error { part(snap); return nil })
}

// Budgeted reports whether state has a memory budget. An operator must then keep no cache that grows with its keys outside its containers.
func (s *Store) Budgeted() bool { return s.cfg.Cold != nil }

// Trim brings the containers of the subtask back within their budget (I3). The subtask does so between calls of operators, so Trim is only for
// a call that visits many keys and cannot return in between.
func (s *Store) Trim() {
	if s.cfg.Cold != nil {
		s.cfg.Cold.MakeRoom()
	}
}

// HugeValue is the size in bytes from which an operator should split a value into several entries, or math.MaxInt.
func (s *Store) HugeValue() int {
	if s.cfg.Cold == nil {
		return math.MaxInt
	}
	return s.cfg.Cold.HugeValue()
}

// NeedsTrim reports whether an operator that has visited so many keys in one call should return, or call Trim.
func (s *Store) NeedsTrim(visited int) bool { return s.cfg.Cold != nil && visited >= 2*BatchKeys }

// BatchKeys is the most keys that are looked up at once: those of one batch of records.
const BatchKeys = 1024

// countRestored is called after each entry that a restore has read. It keeps the restore within the budget.
func (s *Store) countRestored() {
	if s.restored++; s.restored%BatchKeys == 0 {
		s.Trim()
	}
}

// must fails the subtask if err, which is that of a codec, is not nil.
func (s *Store) must(what string, err error) {
	if err != nil {
		s.cfg.Fail(fmt.Errorf("operator %q: %s: %w", s.cfg.Operator, what, state.CodecError(err)))
	}
}

func (s *Store) section(name string, kind state.Kind, format string) state.Section {
	return state.Section{Operator: s.cfg.Operator, Name: name, Kind: kind, Format: format}
}

// newRows makes an empty table that is in no snapshot.
func (s *Store) newRows(name string, keys *state.KeyLayout, value state.ValueLayout) *state.RawTable {
	t := state.NewKeyedRawTable(keys, value, s.cfg.Groups, s.cfg.MaxGroups)
	t.Cool(s.cfg.Cold)
	t.Name(s.cfg.Operator, name)
	return t
}

// addRows makes an empty table that is in each snapshot.
func (s *Store) addRows(name string, keys *state.KeyLayout, value state.ValueLayout) *state.RawTable {
	t := s.newRows(name, keys, value)
	s.OnSnapshot(func(snap *state.Snapshot) { t.Snapshot(snap, s.section(name, state.Keyed, "")) })
	return t
}

// Rows opens a table with one value for each key. Restored values may be decoded as late as their first look-up.
func (s *Store) Rows(name string, keys *state.KeyLayout, value state.ValueLayout) (*state.RawTable, error) {
	t := s.addRows(name, keys, value)
	return t, t.Restore(s.cfg.Restore, s.cfg.Operator, name)
}

// OpenTable is Store.Rows with types.
func OpenTable[K comparable, V any](s *Store, name string, key codec.Key[K], value flow.Codec[V]) (*state.Table[K, V], error) {
	t, err := s.Rows(name, state.KeyLayoutOf(key), state.FormOf(value))
	return &state.Table[K, V]{Rows: t}, err
}

// ConvertTable is OpenTable that decodes every restored value now. It is for a codec that reads an older form only during this call.
func ConvertTable[K comparable, V any](s *Store, name string, key codec.Key[K], value flow.Codec[V]) (*state.Table[K, V], error) {
	t := s.addRows(name, state.KeyLayoutOf(key), state.FormOf(value))
	return &state.Table[K, V]{Rows: t}, t.Convert(s.cfg.Restore, s.cfg.Operator, name)
}

// MayHaveKeys reports whether a table of the Store may have keys. It reads none.
func (s *Store) MayHaveKeys(t *state.RawTable) bool { return s.cfg.Cold != nil || t.Len() > 0 }

// OpenBackend opens the place where a process function declares its states. A Store has one at most.
func OpenBackend[K comparable](s *Store, key codec.Key[K], clock timeservice.Clock) (*state.KeyedBackend[K], error) {
	b := state.NewBackend(key, s.cfg.Groups, s.cfg.MaxGroups, clock)
	b.Cool(s.cfg.Cold)
	if s.cfg.Restore != nil {
		b.AdvanceTo(s.cfg.Watermark)
	}
	s.OnSnapshot(func(snap *state.Snapshot) { b.Snapshot(snap, s.cfg.Operator) })
	return b, b.Restore(s.cfg.Restore, s.cfg.Operator)
}

// NewTimers makes empty timers by key that are in no snapshot. name is for the readings of state.
func NewTimers[K comparable](s *Store, name string, key codec.Key[K]) *timeservice.Timers[K, struct{}] {
	ts := timeservice.NewTimers[K, struct{}](key.Compare, nil)
	state.CoolTimers(s.cfg.Cold, s.cfg.Operator, name, ts, keyTimerCodec(key))
	ts.CountByKeyGroup(s.cfg.MaxGroups)
	return ts
}

// OpenTimers opens timers by key.
func OpenTimers[K comparable](s *Store, name string, key codec.Key[K]) (*timeservice.Timers[K, struct{}], error) {
	st := timerState(s, name, state.Keyed, NewTimers(s, name, key), keyTimerCodec(key))
	s.OnSnapshot(st.Snapshot)
	return st.Timers, st.Restore(s.cfg.Restore)
}

func keyTimerCodec[K comparable](key codec.Key[K]) timeservice.TimerCodec[K, struct{}] {
	return timeservice.TimerCodec[K, struct{}]{Key: key.Codec, Hash: key.Hash}
}

func timerState[K, N comparable](s *Store, name string, kind state.Kind, ts *timeservice.Timers[K, N], c timeservice.TimerCodec[K, N]) state.TimerState[K, N] {
	return state.TimerState[K, N]{Timers: ts, Codec: c, Section: s.section(name, kind, c.Fingerprint()), Groups: s.cfg.Groups, MaxGroups: s.cfg.MaxGroups}
}

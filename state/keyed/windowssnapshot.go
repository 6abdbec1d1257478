package keyed

import (
	"cmp"
	"encoding/binary"
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
)

// A snapshot has each record once, with its last window, and a restore puts it into all its windows again. That does not work beside adopted
// runs: a record may be on the disk for one window and in memory for another. So a snapshot with runs also has the copies that earlier windows
// have in memory. Each section of copies begins with the start of its window. Whoever does not adopt the runs ignores them.
const copiesSuffix = ".copies"

func (c *Windows[K, L, R]) snapshot(snap *state.Snapshot) {
	lastStart, inRuns := c.spec.LastStart, false
	for _, w := range c.Live {
		runs, start, last := c.runs, w.Start, w.Start+c.spec.Slide-1
		mine := func(t flow.Time) bool { return lastStart(t) == start }
		if mine(flow.MaxTime) {
			last = flow.MaxTime
		}
		runs.Head = state.RecordsHead(start, last)
		inRuns = w.index.snapshot(snap, runs, mine) || inRuns
	}
	if !inRuns || c.spec.Size <= c.spec.Slide {
		return
	}
	for _, w := range c.Live {
		start := w.Start
		for i, side := range w.index.sides {
			sec := c.store.section(c.runs.Sections[i].Name+copiesSuffix, state.Task, state.CopiesFormat)
			side.snapshot(snap, &w.index, sec, binary.AppendVarint(nil, int64(start)), func(t flow.Time) bool { return lastStart(t) != start })
		}
	}
}

func (c *Windows[K, L, R]) restore() error {
	cfg, spec := &c.store.cfg, &c.spec
	stored, rest := cfg.Cold.Adoptable(cfg.Restore, c.runs)
	for _, runs := range stored {
		start, _ := runs.RecordTimes()
		if err := c.At(start).index.adopt(runs); err != nil {
			return err
		}
	}
	adopted := func(group int) bool {
		return cfg.Groups.Contains(group) && slices.ContainsFunc(stored, func(t *state.StoredTable) bool { return t.Groups.Contains(group) })
	}
	left := sideRestore[K, L]{c.store, &spec.Left, spec.Left.hasher(spec.Key), spec.LastStart, spec.AddLeft, func(start flow.Time, key K, v *L, t flow.Time) {
		w := c.At(start)
		w.Left.Append(&w.FindOne(spec.Key.Hash(&key), &key).Left, v, t)
	}}
	right := sideRestore[K, R]{c.store, &spec.Right, spec.Right.hasher(spec.Key), spec.LastStart, spec.AddRight, func(start flow.Time, key K, v *R, t flow.Time) {
		w := c.At(start)
		w.Right.Append(&w.FindOne(spec.Key.Hash(&key), &key).Right, v, t)
	}}
	if err := left.read(rest, adopted); err != nil {
		return err
	}
	return cmp.Or(right.read(rest, adopted), c.store.strayError())
}

// sideRestore restores one side of Windows.
type sideRestore[K comparable, T any] struct {
	store     *Store
	model     *Side[K, T]
	hash      func(v *T) uint64
	lastStart func(t flow.Time) flow.Time
	addToAll  func(v *T, t flow.Time)
	addToOne  func(start flow.Time, key K, v *T, t flow.Time)
}

// read reads the records that are not in adopted runs. adopted says which key groups have such runs.
func (r sideRestore[K, T]) read(rest *state.Restore, adopted func(group int) bool) error {
	s, m := r.store, r.model
	err := rest.Keyed(s.cfg.Operator, m.Name, recordFormat(m.Codec), s.cfg.Groups, func(group int, body []byte) error {
		inRuns := adopted(group)
		return decodeRecords(s, body, m.Codec, func(v *T, t flow.Time) {
			switch s.noteRestored(r.hash(v)); {
			case s.stray:
			case inRuns:
				r.addToOne(r.lastStart(t), m.Key(v), v, t)
			default:
				r.addToAll(v, t)
			}
		})
	})
	if err != nil {
		return err
	}
	return s.besideRuns(m.Name, m.Name+copiesSuffix, func(sec state.Section) bool { return adopted(sec.KeyGroup) }, func(body []byte) error {
		start, n := binary.Varint(body)
		if n <= 0 {
			return errRecordsTime
		}
		return decodeRecords(s, body[n:], m.Codec, func(v *T, t flow.Time) { r.addToOne(flow.Time(start), m.Key(v), v, t) })
	})
}

package matview

import (
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/slicepool"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

const (
	// touchedBytes bounds the memory of the keys that a Tracker has noted.
	touchedBytes = 16 << 20
	// loadedKeys end a round early if nearly all are new, as while a table fills. Such keys rarely change again soon, and their rows are
	// still in the processor's cache.
	loadedKeys = 1 << 12
)

// Tracker keeps the change log and the indexes of a table equal to its rows at each checkpoint. It notes the row of a key
// before its first change, and later compares that with the current row. So a hot key costs one change for each round,
// which lasts until the next checkpoint unless many keys change.
//
// With indexes, its methods trim the subtask's state, so the operator must be the head of its chain.
type Tracker struct {
	ctx     *operators.Context
	log     *changeLog // nil for a table that no query reads
	indexes []*index
	current func(key string) storedRow

	readGroup groupReader
	builds    []*indexBuild // of the indexes that are incomplete
	changed   keyFilter     // the keys that were touched during those
	nextStep  flow.Time

	round   uint64
	touched opstate.KeyNumbers
	before  []storedRow // the rows of the touched keys at their first Touch
	size    int64       // of touched
	fresh   int         // the touched keys that had no row
	loads   bool        // a round has ended with loadedKeys since the last checkpoint
}

var spareRows slicepool.Pool[storedRow]

// OpenTracker opens the log and the indexes of a table, and starts to build those that were not restored. rowOf returns the packed
// row of an entry, and its copies.
func OpenTracker[V any](ctx *operators.Context, spec opspec.SinkSpec, table *opstate.Table[V],
	rowOf func(key string, v *V) (string, int64)) (*Tracker, error) {
	t := &Tracker{ctx: ctx, round: 1, readGroup: groupsOf(table, rowOf)}
	t.current = func(key string) storedRow {
		if v := table.Find(key); v != nil {
			return existing(rowOf(key, v))
		}
		return storedRow{}
	}
	return t, t.open(spec)
}

// settled returns the row of a key as the log and the indexes know it.
func (t *Tracker) settled(key string) storedRow {
	if i, seen := t.touched.Find(key); seen {
		return t.before[i]
	}
	return t.current(key)
}

// existing returns the zero storedRow for one without copies.
func existing(row string, copies int64) storedRow {
	if copies == 0 {
		return storedRow{}
	}
	return storedRow{row, copies}
}

func (t *Tracker) open(spec opspec.SinkSpec) (err error) {
	if spec.Serving == nil {
		return nil
	}
	format := StoreFormat(spec.Types, spec.Upserts)
	if t.log, err = openChangeLog(t.ctx, spec.Serving, format); err != nil {
		return err
	}
	for _, by := range spec.Serving.Indexes {
		if slices.ContainsFunc(t.indexes, func(x *index) bool { return slices.Equal(x.by, by) }) {
			continue
		}
		x := &index{indexLayout: indexLayout{by, rowdata.FormOf(spec.Types...)}}
		if x.tree.pages, err = openPages(t.ctx, x.state(), format); err != nil {
			return err
		}
		t.indexes = append(t.indexes, x)
		if header := x.tree.get(headerPage); header != "" {
			cutInts(header, x.tree.fields()...)
		} else {
			x.building, t.builds = true, append(t.builds, &indexBuild{index: x, groups: t.ctx.Groups})
		}
	}
	for len(t.builds) > 0 {
		if !t.step() { // a small table has its indexes in the first checkpoint
			t.ctx.Task.WakeAt(t.ctx.Clock.Now())
			break
		}
	}
	return nil
}

// makeRoom bounds the memory of a pass over many rows of a table with indexes.
func (t *Tracker) makeRoom() {
	for _, x := range t.indexes {
		x.flush(editBytes)
	}
	t.ctx.State().Trim()
}

// Round changes whenever the Tracker forgets its keys. Within one round, only the first Touch of a key has an effect. It is 0
// while none has.
func (t *Tracker) Round() uint64 {
	if t.indexes == nil && (t.log == nil || t.log.gap) {
		return 0
	}
	return t.round
}

// Touch notes the packed row of a key, and its copies, before they may change. It copies both strings.
func (t *Tracker) Touch(key, row string, copies int64) {
	i, added := t.touched.Add(key)
	if !added {
		return
	}
	if len(t.builds) > 0 {
		t.changed.add(key)
	}
	before := existing(row, copies)
	if copies == 0 {
		t.fresh++
	}
	t.before = spareRows.Extend(t.before, 1)
	t.before[i] = storedRow{t.touched.Copy(before.row), before.copies}
	t.size += int64(len(key) + len(before.row) + entryOverhead)
}

// EndBatch must follow each input batch, when the operator no longer refers to entries of its table.
func (t *Tracker) EndBatch() {
	if t.size > 0 && t.size > t.log.limit {
		t.log.gap = true
	}
	loading := t.loading()
	t.loads = t.loads || loading
	if loading || t.size > touchedBytes || t.size > 0 && t.Round() == 0 {
		t.drain()
	}
}

// takesInserts reports whether a batch in which no key has a row yet may skip Touch, and pass its rows to log.add instead.
func (t *Tracker) takesInserts() bool { return t.loads && len(t.before) == 0 }

// loading reports whether the round has loadedKeys. An index prefers long rounds, in which its pages take more keys at once.
func (t *Tracker) loading() bool {
	const oldShare = 8
	return t.indexes == nil && t.fresh >= loadedKeys && len(t.before)-t.fresh <= t.fresh/oldShare
}

// drain passes the changes of the touched keys on, and begins a new round.
func (t *Tracker) drain() {
	for i := 0; i < len(t.before) && t.Round() != 0; i++ {
		key, before := t.touched.Key(i), t.before[i]
		after := t.current(key)
		if after != before {
			t.log.add(before, after)
		}
		for _, x := range t.indexes {
			if after != before || x.building {
				x.replace(key, before.row, after.row)
			}
		}
		if t.indexes != nil && (i+1)%pagesPerTrim == 0 {
			t.makeRoom()
		}
	}
	for _, x := range t.indexes {
		x.flush(0)
	}
	t.touched.Reset()
	clear(t.before)
	spareRows.Put(t.before)
	t.round, t.before, t.size, t.fresh = t.round+1, nil, 0, 0
}

// Seal must precede the snapshot of the operator's keyed state.
func (t *Tracker) Seal(b flow.Barrier) {
	for b.Kind == flow.Final && len(t.builds) > 0 {
		t.step()
	}
	if t.log != nil {
		t.drain()
		t.loads = false
		t.log.seal(b.Checkpoint)
	}
}

package operators

import (
	"unsafe"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
)

// windowAdapter is the part of a window operator that knows types: what is done for each record, and for each result. It is
// compiled for every window step of a job, so it is thin.
type windowAdapter[K comparable, T, A, O any] struct {
	spec WindowSpec[K, T, A, O]
	// One of them is the operator.
	slices *sliceWindow
	panes  *paneWindow[K]

	in       Input[T]
	out      Output[O]
	lateOut  Output[T]
	emitNext Next[O]
	lateNext Next[T]
	firing   Firing[K]

	links Links[K, inWindow]

	key K // of a record that goes alone
	// Scratch of one batch.
	keys   []K
	hashes []uint64
	accs   []*A
}

func (f *windowAdapter[K, T, A, O]) ports() ([]InputPort, []OutputPort) {
	return []InputPort{&f.in}, []OutputPort{&f.out, &f.lateOut}
}

func (f *windowAdapter[K, T, A, O]) open() (rawAggregate, state.ValueLayout, error) {
	if err := f.spec.Check(); err != nil {
		return rawAggregate{}, state.ValueLayout{}, err
	}
	f.lateNext = f.lateOut.Next()
	if f.spec.firesOnce() {
		f.out.Bind(&f.emitNext)
	} else {
		bindOwned[A](&f.out, &f.emitNext)
	}
	if f.slices != nil {
		f.slices.keys = state.KeyLayoutOf(f.spec.KeyType)
		f.in.Record, f.in.Many, f.in.Gather = f.slicedRecord, f.slicedBatch, true
	} else {
		f.openPanes()
	}
	folds := foldsOf(&f.spec.Aggregate)
	if !codec.Exact[A]() { // a NaN would never leave, and a large number would leave its rounding
		folds.retract = nil
	}
	return folds, state.FormOf(f.spec.Aggregate.Codec), nil
}

func (f *windowAdapter[K, T, A, O]) aim(w Window, watermark flow.Time, p Pane) {
	f.firing.Window, f.firing.Watermark, f.firing.Pane = w, watermark, p
}

func (f *windowAdapter[K, T, A, O]) emit(key, acc unsafe.Pointer) {
	f.firing.Key = *(*K)(key)
	if f.links.Has(f.firing.Key) {
		fireTraced(&f.links, &f.firing, func() { f.spec.Emit(&f.firing, (*A)(acc), f.emitNext) })
		return
	}
	f.spec.Emit(&f.firing, (*A)(acc), f.emitNext)
}

// slicedBatch adds records to shared slices, those of one slice together.
func (f *windowAdapter[K, T, A, O]) slicedBatch(values []T, times []flow.Time) {
	p := f.slices
	if s := p.sliceOf(times); s == nil || !s.plain {
		f.addMixed(values, times)
	} else {
		f.keys = grown(f.keys, len(values))
		key, keys := f.spec.Key, f.keys
		for i := range values {
			keys[i] = key(&values[i])
		}
		accs, add := f.upsert(s, keys), f.spec.Aggregate.Add
		for i := range values {
			add(accs[i], &values[i])
		}
	}
	p.endRecords()
}

// upsert finds the accumulators of keys in s.
func (f *windowAdapter[K, T, A, O]) upsert(s *timeSlice, keys []K) []*A {
	n := len(keys)
	f.hashes, f.accs = grown(f.hashes, n), grown(f.accs, n)
	f.spec.KeyType.HashAll(keys, f.hashes)
	fresh := state.UpsertBatch(s.table, f.hashes, keys, f.accs)
	if create := f.spec.Aggregate.Create; create != nil {
		for _, i := range fresh {
			*f.accs[i] = create()
		}
	}
	return f.accs
}

// addMixed adds records that are not all of one slice, or of one that has fired: slice by slice where it can be.
func (f *windowAdapter[K, T, A, O]) addMixed(values []T, times []flow.Time) {
	for _, s := range f.slices.sort(times, func(s *timeSlice, i int) { f.addOne(s, &values[i], times[i]) }) {
		f.keys = f.keys[:0]
		picked := f.slices.pick(s)
		for _, i := range picked {
			f.keys = append(f.keys, f.spec.Key(&values[i]))
		}
		accs, add := f.upsert(s, f.keys), f.spec.Aggregate.Add
		for n, i := range picked {
			add(accs[n], &values[i])
		}
	}
}

// slicedRecord adds one record, for what hands them on one by one.
func (f *windowAdapter[K, T, A, O]) slicedRecord(v *T, t flow.Time) {
	if s, late := f.slices.at(t); s != nil || late {
		f.addOne(s, v, t)
	}
	f.slices.endRecords()
}

// addOne adds one record to s; without s it is too late.
func (f *windowAdapter[K, T, A, O]) addOne(s *timeSlice, v *T, t flow.Time) {
	if s == nil {
		f.lateNext(v, t)
		return
	}
	f.key = f.spec.Key(v)
	f.slices.addOne(s, f.spec.KeyType.Hash(&f.key), unsafe.Pointer(&f.key), unsafe.Pointer(v))
}

package operators

import (
	"cmp"
	"reflect"
	"slices"
	"unsafe"

	"github.com/weirstream/weir/state"
)

// slidingAggregate is the aggregate of each key over a run of slices, kept up to date as slices enter at the young end and leave at
// the old one. enter, leave and scan stop when pause says so and are called again then, to go on where they were; nothing
// else is called in between.
type slidingAggregate interface {
	// enter takes in s, which is younger than all slices that are in.
	enter(s *timeSlice, pause func() bool) (done bool)
	// oldest is the oldest slice that is in, or nil.
	oldest() *timeSlice
	// leave takes out the oldest slice.
	leave(pause func() bool) (done bool)
	// scan visits every key that is in any slice, with its aggregate over all of them.
	scan(pause func() bool, visit func(k, acc unsafe.Pointer)) (done bool)
	// late takes in a record that was added to s after s had entered. fresh: its key was not in s before.
	late(s *timeSlice, fresh bool, hash uint64, k, v unsafe.Pointer)
	// insert takes in an empty slice between the others.
	insert(s *timeSlice)
}

func newRunning(agg *rawAggregate, acc state.ValueLayout, keys *state.KeyLayout) slidingAggregate {
	// The tables of a running aggregate are made anew from the slices after a restore: they are never written.
	if agg.retract != nil {
		return &subtractOnEvict{agg: agg, sums: state.NewRawTable(keys, acc.Behind(reflect.TypeFor[int64]())), lookup: newLookup(keys)}
	}
	return &twoStacks{
		agg: agg, acc: acc, keys: keys, front: state.NewRawTable(keys, acc), back: state.NewRawTable(keys, acc),
		scratch: acc.New(), lookup: newLookup(keys),
	}
}

// sliceQueue is the slices that are in, the oldest first, and how far in one of their tables the current call is.
type sliceQueue struct {
	slices []*timeSlice
	pos    int
}

func (q *sliceQueue) oldest() *timeSlice {
	if len(q.slices) == 0 {
		return nil
	}
	return q.slices[0]
}

func (q *sliceQueue) push(s *timeSlice) {
	s.in = true
	q.slices = append(q.slices, s)
}

func (q *sliceQueue) pop() {
	q.slices[0].in = false
	q.slices = slices.Delete(q.slices, 0, 1)
}

// put puts s in its place by time, and returns that.
func (q *sliceQueue) put(s *timeSlice) int {
	i, _ := slices.BinarySearchFunc(q.slices, s, func(a, b *timeSlice) int { return cmp.Compare(a.Start, b.Start) })
	q.slices = slices.Insert(q.slices, i, s)
	s.in = true
	return i
}

// each visits the rest of a table, until pause.
func each(t *state.RawTable, pos *int, pause func() bool, visit func(k, v unsafe.Pointer)) (done bool) {
	*pos, done = t.Read(*pos, firingBudget, func(k, v unsafe.Pointer) bool {
		visit(k, v)
		return !pause()
	})
	if done {
		*pos = 0
	}
	return done
}

// lookup finds the keys of one table in another, many at once because that is several times as fast.
type lookup struct {
	keys   state.Keys
	hashes []uint64
	from   []unsafe.Pointer // the values of the one table
	to     []unsafe.Pointer // and of the other
	gone   []int
}

// lookupRows is how many keys are looked up at once.
const lookupRows = 256

func newLookup(keys *state.KeyLayout) lookup {
	return lookup{keys: keys.NewKeys(lookupRows), hashes: make([]uint64, lookupRows), to: make([]unsafe.Pointer, lookupRows)}
}

// each calls visit for every entry of t, until pause. The key is made in into if it is not there (fresh), and deleted
// there if visit does not keep it.
func (l *lookup) each(t *state.RawTable, pos *int, into *state.RawTable, pause func() bool, visit func(i int, fresh bool) (keep bool)) (done bool) {
	gather := func(k, v unsafe.Pointer) bool {
		l.keys.Add(k)
		l.from = append(l.from, v)
		return true
	}
	for stop := false; !stop; {
		l.keys.Reset()
		l.from, l.gone = l.from[:0], l.gone[:0]
		*pos, done = t.Read(*pos, lookupRows, gather)
		n := l.keys.Len()
		l.keys.HashAll(l.hashes)
		made := into.UpsertBatch(l.hashes, l.keys.At(0), l.to[:n])
		for i := range n {
			fresh := len(made) > 0 && int(made[0]) == i
			if fresh {
				made = made[1:]
			}
			if !visit(i, fresh) {
				l.gone = append(l.gone, i)
			}
		}
		for _, i := range l.gone {
			into.Delete(l.hashes[i], l.keys.At(i))
		}
		if done {
			*pos = 0
			return true
		}
		for range lookupRows {
			stop = pause() || stop
		}
	}
	return false
}

// subtractOnEvict is for aggregates that can Retract: one sum for each key, to which entering slices are added and from
// which leaving ones are taken away. A key is dropped with the last slice that has it.
type subtractOnEvict struct {
	sliceQueue
	agg    *rawAggregate
	sums   *state.RawTable // the number of slices that went into an accumulator, and the accumulator
	lookup lookup
}

// countSize is room for a number before an accumulator.
const countSize = 8

// counted is an entry of sums.
func counted(at unsafe.Pointer) (n *int64, acc unsafe.Pointer) {
	return (*int64)(at), unsafe.Add(at, countSize)
}

func (r *subtractOnEvict) enter(s *timeSlice, pause func() bool) bool {
	l := &r.lookup
	done := l.each(s.table, &r.pos, r.sums, pause, func(i int, fresh bool) (keep bool) {
		n, acc := counted(l.to[i])
		if fresh {
			r.agg.fresh(acc)
		}
		*n++
		r.agg.merge(acc, l.from[i])
		return true
	})
	if done {
		r.push(s)
	}
	return done
}

func (r *subtractOnEvict) leave(pause func() bool) bool {
	l := &r.lookup
	done := l.each(r.slices[0].table, &r.pos, r.sums, pause, func(i int, _ bool) (keep bool) {
		n, acc := counted(l.to[i])
		if *n--; *n == 0 {
			return false
		}
		r.agg.retract(acc, l.from[i])
		return true
	})
	if done {
		r.pop()
	}
	return done
}

func (r *subtractOnEvict) scan(pause func() bool, visit func(k, acc unsafe.Pointer)) bool {
	return each(r.sums, &r.pos, pause, func(k, c unsafe.Pointer) { visit(k, unsafe.Add(c, countSize)) })
}

func (r *subtractOnEvict) late(_ *timeSlice, fresh bool, hash uint64, k, v unsafe.Pointer) {
	c, none := r.sums.Upsert(hash, k)
	n, acc := counted(c)
	if none {
		r.agg.fresh(acc)
	}
	if fresh {
		*n++
	}
	r.agg.add(acc, v)
}

func (r *subtractOnEvict) insert(s *timeSlice) { r.put(s) }

// twoStacks is the two-stacks algorithm, for aggregates that cannot be subtracted from. Slices enter the back, one table that they are
// merged into. When the oldest has to leave and the front is empty, all of the back moves to the front, the youngest slice
// first. The front is one table, too, but each slice notes what it changes there (undo). So slices leave the front in the
// opposite order, the oldest first, by being undone. The aggregate over all slices is the front's merged with the back's.
// Each slice is merged twice, whatever the number of slices.
//
//	call          front   undo tables            back
//	enter A, B, C –       –                      A+B+C
//	leave (A)     B+C     C: nothing, B: C       –       A was left out; C was laid first, B on top of it
//	enter D       B+C     C: nothing, B: C       D       the aggregate is (B+C)+D
//	leave (B)     C       C: nothing             D       what B noted, C, is put back
type twoStacks struct {
	sliceQueue
	agg         *rawAggregate
	acc         state.ValueLayout
	keys        *state.KeyLayout
	front, back *state.RawTable
	fronts      int  // how many of the slices, the oldest, are in the front
	flip        int  // slices[flip] is the next to be moved to the front, while that is under way; otherwise 0
	backs       bool // scan has come to the back
	scratch     unsafe.Pointer
	free        []*state.RawTable
	lookup      lookup
}

// An undo table has what the front had for a key before a slice: whether there was anything, and the accumulator.
func undone(at unsafe.Pointer) (had *bool, acc unsafe.Pointer) {
	return (*bool)(at), unsafe.Add(at, countSize)
}

// keptUndos bounds the empty undo tables that are kept.
const keptUndos = 64

func (r *twoStacks) enter(s *timeSlice, pause func() bool) bool {
	l := &r.lookup
	done := l.each(s.table, &r.pos, r.back, pause, func(i int, fresh bool) (keep bool) {
		if fresh {
			r.agg.fresh(l.to[i])
		}
		r.agg.merge(l.to[i], l.from[i])
		return true
	})
	if done {
		r.push(s)
	}
	return done
}

func (r *twoStacks) leave(pause func() bool) bool {
	s := r.slices[0]
	if r.fronts == 0 {
		if !r.turn(pause) {
			return false
		}
		r.pop() // it was left out
		return true
	}
	l := &r.lookup
	done := l.each(s.undo, &r.pos, r.front, pause, func(i int, _ bool) (keep bool) {
		had, acc := undone(l.from[i])
		r.acc.Copy(l.to[i], acc)
		return *had
	})
	if done {
		r.recycle(s)
		r.fronts--
		r.pop()
	}
	return done
}

// turn moves all slices from the back to the front, but for the oldest, which is about to leave.
func (r *twoStacks) turn(pause func() bool) bool {
	if r.flip == 0 {
		r.flip = len(r.slices) - 1
	}
	for ; r.flip > 0; r.flip-- {
		s := r.slices[r.flip]
		if s.undo == nil {
			s.undo = r.undoTable()
		}
		done := r.lookup.each(s.table, &r.pos, r.front, pause, func(i int, fresh bool) (keep bool) {
			r.lay(s, i, fresh)
			return true
		})
		if !done {
			return false
		}
	}
	r.fronts = len(r.slices) - 1
	// The oldest is popped next: fronts counts those behind it.
	r.back.Reset()
	return true
}

// lay puts the key i of the lookup, which is one of s, on top of what the front has of it.
func (r *twoStacks) lay(s *timeSlice, i int, fresh bool) {
	l := &r.lookup
	u, _ := s.undo.Upsert(l.hashes[i], l.keys.At(i))
	had, acc := undone(u)
	*had = !fresh
	r.acc.Copy(acc, l.to[i])
	r.agg.fresh(r.scratch)
	r.agg.merge(r.scratch, l.from[i])
	if *had {
		r.agg.merge(r.scratch, acc)
	}
	r.acc.Copy(l.to[i], r.scratch)
}

func (r *twoStacks) scan(pause func() bool, visit func(k, acc unsafe.Pointer)) bool {
	if !r.backs {
		done := each(r.front, &r.pos, pause, func(k, f unsafe.Pointer) {
			b := r.back.Get(r.keys.Hash(k), k)
			if b == nil {
				visit(k, f)
				return
			}
			r.agg.fresh(r.scratch)
			r.agg.merge(r.scratch, f)
			r.agg.merge(r.scratch, b)
			visit(k, r.scratch)
		})
		if !done {
			return false
		}
		r.backs = true
	}
	done := each(r.back, &r.pos, pause, func(k, b unsafe.Pointer) {
		if r.front.Get(r.keys.Hash(k), k) == nil {
			visit(k, b)
		}
	})
	r.backs = !done
	return done
}

func (r *twoStacks) late(s *timeSlice, fresh bool, hash uint64, k, v unsafe.Pointer) {
	j := slices.Index(r.slices, s)
	if j >= r.fronts {
		r.addTo(r.back, hash, k, v)
		return
	}
	// Older slices lie on top of s. Undoing them restores sums that contain s, so the record is added to these sums, too.
	for _, o := range r.slices[:j] {
		if o.undo.Get(hash, k) == nil {
			continue
		}
		u, _ := o.undo.Upsert(hash, k)
		had, acc := undone(u)
		if !*had {
			r.agg.fresh(acc)
			*had = true
		}
		r.agg.add(acc, v)
	}
	if fresh {
		u, _ := s.undo.Upsert(hash, k)
		had, acc := undone(u)
		r.agg.fresh(acc)
		for _, o := range r.slices[j+1 : r.fronts] {
			if a := o.table.Get(hash, k); a != nil {
				r.agg.merge(acc, a)
				*had = true
			}
		}
	}
	r.addTo(r.front, hash, k, v)
}

func (r *twoStacks) addTo(t *state.RawTable, hash uint64, k, v unsafe.Pointer) {
	a, fresh := t.Upsert(hash, k)
	if fresh {
		r.agg.fresh(a)
	}
	r.agg.add(a, v)
}

func (r *twoStacks) insert(s *timeSlice) {
	if r.put(s) < r.fronts {
		r.fronts++
		s.undo = r.undoTable()
	}
}

func (r *twoStacks) undoTable() *state.RawTable {
	if n := len(r.free); n > 0 {
		t := r.free[n-1]
		r.free = r.free[:n-1]
		return t
	}
	return state.NewRawTable(r.keys, r.acc.Behind(reflect.TypeFor[int64]()))
}

func (r *twoStacks) recycle(s *timeSlice) {
	s.undo.Reset()
	if len(r.free) < keptUndos {
		r.free = append(r.free, s.undo)
	}
	s.undo = nil
}

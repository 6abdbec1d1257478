package aggregate

import (
	"cmp"
	"maps"
	"reflect"
	"unsafe"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// Stamps has the time of the last row of each value in one accumulator. It is kept beside the accumulator, whose format
// therefore does not depend on whether there is a time to live.
type Stamps struct {
	Ints    map[int64]flow.Time
	Strings map[string]flow.Time
	// Forgotten counts the rows of MIN or MAX whose value has expired, and that were not retracted since.
	Forgotten int64
}

// Expirer applies a time to live to the single values in accumulators of one Function. It is not safe for concurrent
// use.
type Expirer interface {
	// Stamp is called after Add with each of its rows. While s.Forgotten is positive, it must follow each single row.
	Stamp(acc unsafe.Pointer, s *Stamps, args []*column.Column, row int, now flow.Time)
	// Expire forgets the values whose stamp is at most until, and stamps those that have none with now. It does not change
	// the result: a forgotten value stays counted, and is new when it comes again.
	Expire(acc unsafe.Pointer, s *Stamps, until, now flow.Time)
}

// describeGrowth sets Collects, Bounded and NewExpirer of a built-in function that has no DISTINCT yet.
func (f *Function) describeGrowth(c Call) {
	switch most := c.Name == "MAX"; f.Type {
	case reflect.TypeFor[Best[string]](), reflect.TypeFor[exactSum](), reflect.TypeFor[exactSpread]():
	case reflect.TypeFor[Bests[string]]():
		f.NewExpirer = func() Expirer {
			return bestsExpirer[string]{most, func(in *column.Column, r int) string { return in.Texts[r] }, (*Stamps).strings}
		}
	case reflect.TypeFor[Bests[int64]]():
		value := func(in *column.Column, r int) int64 { return in.Ints[r] }
		if c.Args[0].Physical() == types.Floats {
			value = func(in *column.Column, r int) int64 { return ordered(in.Floats[r]) }
		}
		f.NewExpirer = func() Expirer { return bestsExpirer[int64]{most, value, (*Stamps).ints} }
	default:
		f.Collects = !codec.PointerFreeType(f.Type)
	}
	f.Bounded = !f.Collects && f.NewExpirer == nil
}

// describeDistinct is describeGrowth for what distinct has made of inner.
func (f *Function) describeDistinct(c Call, inner *Function) {
	f.Collects, f.Bounded = inner.Collects, false
	f.NewExpirer = func() Expirer {
		if f.Type.Field(0).Type == reflect.TypeFor[Seen]() {
			return seenExpirer{}
		}
		return &keysExpirer{retracts: c.Retract, keys: newArgumentKeys(c.Args, nil)}
	}
}

func (s *Stamps) ints() map[int64]flow.Time {
	if s.Ints == nil {
		s.Ints = map[int64]flow.Time{}
	}
	return s.Ints
}

func (s *Stamps) strings() map[string]flow.Time {
	if s.Strings == nil {
		s.Strings = map[string]flow.Time{}
	}
	return s.Strings
}

// expired reports whether a value is due. One without a stamp gets now.
func expired[T comparable](stamps map[T]flow.Time, v T, until, now flow.Time) bool {
	at, ok := stamps[v]
	if !ok {
		stamps[v] = now
	}
	return ok && at <= until
}

func dropStamps[T comparable](stamps map[T]flow.Time, until flow.Time) {
	maps.DeleteFunc(stamps, func(_ T, at flow.Time) bool { return at <= until })
}

// seenExpirer is for DISTINCT over integers that are not retracted. Zero and null take no slot, so they stay.
type seenExpirer struct{}

func (seenExpirer) Stamp(_ unsafe.Pointer, s *Stamps, args []*column.Column, row int, now flow.Time) {
	if v := args[0].Ints[row]; v != 0 && !args[0].Null(row) {
		s.ints()[v] = now
	}
}

func (seenExpirer) Expire(acc unsafe.Pointer, s *Stamps, until, now flow.Time) {
	seen, stamps := (*Seen)(acc), s.ints()
	old, left := seen.Slots, 0
	for i, v := range old {
		if v != 0 && expired(stamps, v, until, now) {
			old[i] = 0
		} else if v != 0 {
			left++
		}
	}
	if left == int(seen.Used) {
		return
	}
	dropStamps(stamps, until)
	size := minSlots
	for size/4*3 < left {
		size *= 2
	}
	seen.Slots, seen.Used = make([]int64, size), int32(left)
	for _, v := range old {
		if v != 0 {
			*seen.slot(v) = v
		}
	}
}

// keysExpirer is for every other DISTINCT. Its accumulators are of type Bag if retracts is set, and else of type keySet.
type keysExpirer struct {
	retracts bool
	keys     argumentKeys
	key      []byte
}

func (e *keysExpirer) Stamp(acc unsafe.Pointer, s *Stamps, args []*column.Column, row int, now flow.Time) {
	e.keys.use(args)
	e.key = e.keys.append(e.key[:0], row)
	if e.retracts && (*Bag)(acc).Counts[string(e.key)] == 0 || !e.retracts && !(*keySet)(acc).has(e.key) {
		delete(s.Strings, string(e.key))
	} else if at, ok := s.Strings[string(e.key)]; !ok || at != now { // only the assignment copies the key
		s.strings()[string(e.key)] = now
	}
}

func (e *keysExpirer) Expire(acc unsafe.Pointer, s *Stamps, until, now flow.Time) {
	stamps := s.strings()
	if e.retracts {
		maps.DeleteFunc((*Bag)(acc).Counts, func(v string, _ int64) bool { return expired(stamps, v, until, now) })
	} else {
		(*keySet)(acc).deleteFunc(func(key []byte) bool { return expired(stamps, string(key), until, now) })
	}
	dropStamps(stamps, until)
}

// bestsExpirer is for MIN and MAX under retraction. The current result does not expire, as in Flink.
type bestsExpirer[T int64 | string] struct {
	most   bool
	value  func(in *column.Column, r int) T
	stamps func(*Stamps) map[T]flow.Time
}

func (e bestsExpirer[T]) before(x, y T) bool { return x != y && cmp.Less(x, y) != e.most }

func (e bestsExpirer[T]) Stamp(acc unsafe.Pointer, s *Stamps, args []*column.Column, row int, now flow.Time) {
	if args[0].Null(row) {
		return
	}
	a, v := (*Bests[T])(acc).heap(), e.value(args[0], row)
	if a.Counts[v] < 0 && s.Forgotten > 0 { // the retraction of an expired value would cancel the next row with that value
		a.add(v, 1, e.before)
		s.Forgotten--
	}
	if a.Counts[v] == 0 {
		delete(e.stamps(s), v)
	} else {
		e.stamps(s)[v] = now
	}
}

func (e bestsExpirer[T]) Expire(acc unsafe.Pointer, s *Stamps, until, now flow.Time) {
	a, stamps := (*Bests[T])(acc).heap(), e.stamps(s)
	best, some := a.best(e.before)
	for _, v := range a.Heap {
		if a.Counts[v] != 0 && (!some || v != best) && expired(stamps, v, until, now) {
			s.Forgotten += max(0, a.Counts[v])
			a.Counts[v] = 0
		}
	}
	dropStamps(stamps, until)
	a.compact(e.before)
}

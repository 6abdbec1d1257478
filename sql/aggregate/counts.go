package aggregate

import (
	"bytes"
	"encoding/binary"
	"maps"
	"slices"
	"strings"
	"unsafe"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/column"
)

// Counts moves the entries of an accumulator that counts each value, so that an operator can store most of them elsewhere. An entry is
// a key with a count other than 0. Before the operator adds a row, it must put the entry of that row back. It is not for concurrent use.
type Counts interface {
	// Len returns about how many entries an accumulator has.
	Len(acc unsafe.Pointer) int
	// Missing returns the key of a row, unless the accumulator has its entry or needs none. The key is valid until the next call.
	Missing(acc unsafe.Pointer, args []*column.Column, row int) (key string, missing bool)
	// Put puts an entry back.
	Put(acc unsafe.Pointer, key string, n int64)
	// TakeAll removes the entries that the current result does not need, in the order of their keys. A key is valid during its call.
	TakeAll(acc unsafe.Pointer, store func(key string, n int64))
	// Ranked reports whether the result is the value of the lowest key with a positive count. The accumulator must then have that entry.
	Ranked() bool
	// TakeStamp removes the time of the last row with a key, and returns it if there was one.
	TakeStamp(s *Stamps, key string) (at flow.Time, ok bool)
	SetStamp(s *Stamps, key string, at flow.Time)
}

// Counting says what the entries of a Counts are.
type Counting uint8

const (
	// CountsValues is for MIN, MAX and DISTINCT under retraction. Release 0.5 knows no other entries.
	CountsValues Counting = iota
	// CountsRows is for FIRST_VALUE and LAST_VALUE with an ORDER BY.
	CountsRows
	// CountsOnce is for DISTINCT without retractions. Each count is 1 for ever, so the operator may keep an entry that it puts back.
	CountsOnce
)

// seenCounts is for a DISTINCT whose accumulator begins with a Seen.
type seenCounts struct{ key []byte }

func (*seenCounts) Ranked() bool               { return false }
func (*seenCounts) Len(acc unsafe.Pointer) int { return int((*Seen)(acc).Used) }

func (c *seenCounts) Missing(acc unsafe.Pointer, args []*column.Column, row int) (string, bool) {
	s, v := (*Seen)(acc), args[0].Ints[row]
	if v == 0 || args[0].Null(row) || s.Used > 0 && *s.slot(v) == v {
		return "", false
	}
	c.key = append(c.key[:0], intKey(v)...)
	return view(c.key), true
}

func (*seenCounts) Put(acc unsafe.Pointer, key string, _ int64) {
	(*Seen)(acc).first(&column.Column{Ints: []int64{intAt(key)}}, 0)
}

func (*seenCounts) TakeAll(acc unsafe.Pointer, store func(string, int64)) {
	s := (*Seen)(acc)
	values := slices.DeleteFunc(s.Slots, func(v int64) bool { return v == 0 })
	s.Slots, s.Used = nil, 0
	slices.Sort(values)
	for _, v := range values {
		store(intKey(v), 1)
	}
}

// keySetCounts is for a DISTINCT whose accumulator begins with a keySet.
type keySetCounts struct {
	stringStamps
	keys argumentKeys
	key  []byte
}

func (*keySetCounts) Ranked() bool               { return false }
func (*keySetCounts) Len(acc unsafe.Pointer) int { return (*keySet)(acc).n }

func (c *keySetCounts) Missing(acc unsafe.Pointer, args []*column.Column, row int) (string, bool) {
	c.keys.use(args)
	c.key = c.keys.append(c.key[:0], row)
	return view(c.key), !(*keySet)(acc).has(c.key)
}

func (*keySetCounts) Put(acc unsafe.Pointer, key string, _ int64) {
	packed := []byte(key)
	(*keySet)(acc).add(packed, hashKey(packed))
}

func (*keySetCounts) TakeAll(acc unsafe.Pointer, store func(string, int64)) {
	s := (*keySet)(acc)
	for _, key := range slices.SortedFunc(s.all, bytes.Compare) {
		store(view(key), 1)
	}
	*s = keySet{}
}

// distinctCounts is for DISTINCT under retraction, whose accumulator begins with a Bag.
type distinctCounts struct {
	stringStamps
	keys argumentKeys
	key  []byte
}

func (*distinctCounts) Ranked() bool               { return false }
func (*distinctCounts) Len(acc unsafe.Pointer) int { return len((*Bag)(acc).Counts) }

func (c *distinctCounts) Missing(acc unsafe.Pointer, args []*column.Column, row int) (string, bool) {
	c.keys.use(args)
	c.key = c.keys.append(c.key[:0], row)
	return view(c.key), (*Bag)(acc).Counts[string(c.key)] == 0
}

func (*distinctCounts) Put(acc unsafe.Pointer, key string, n int64) {
	(*Bag)(acc).change(strings.Clone(key), n)
}

func (*distinctCounts) TakeAll(acc unsafe.Pointer, store func(string, int64)) {
	a := (*Bag)(acc)
	for _, key := range slices.Sorted(maps.Keys(a.Counts)) {
		store(key, a.Counts[key])
	}
	a.Counts = nil
}

func view(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) }

// bestsCounts is for MIN and MAX under retraction. Checkpoints have its keys: an integer is big-endian with its sign flipped. A string has
// 1 after each zero byte, and two zero bytes at its end. For MAX, all bits are inverted.
type bestsCounts[T int64 | string] struct {
	most   bool
	before func(a, b T) bool
	value  func(in *column.Column, r int32) T
	key    []byte
}

const signBit = 1 << 63

func (*bestsCounts[T]) Ranked() bool { return true }

func (*bestsCounts[T]) Len(acc unsafe.Pointer) int {
	a := (*Bests[T])(acc)
	return len(a.Heap) + len(a.few)
}

func (c *bestsCounts[T]) Missing(acc unsafe.Pointer, args []*column.Column, row int) (string, bool) {
	if args[0].Null(row) {
		return "", false
	}
	v := c.value(args[0], int32(row))
	return c.encode(v), (*Bests[T])(acc).heap().Counts[v] == 0
}

func (c *bestsCounts[T]) Put(acc unsafe.Pointer, key string, n int64) {
	(*Bests[T])(acc).add(c.decode(key), n, c.before)
}

func (c *bestsCounts[T]) TakeAll(acc unsafe.Pointer, store func(string, int64)) {
	a := (*Bests[T])(acc)
	best, _ := a.best(c.before)
	old := *a.heap()
	*a = Bests[T]{}
	slices.Sort(old.Heap)
	if c.most {
		slices.Reverse(old.Heap)
	}
	for _, v := range old.Heap {
		if n := old.Counts[v]; v == best {
			a.add(v, n, c.before)
		} else if n != 0 {
			store(c.encode(v), n)
		}
	}
}

func (c *bestsCounts[T]) encode(v T) string {
	switch v := any(v).(type) {
	case int64:
		c.key = binary.BigEndian.AppendUint64(c.key[:0], uint64(v)^signBit)
	case string:
		c.key = append(append(c.key[:0], strings.ReplaceAll(v, "\x00", "\x00\x01")...), 0, 0)
	}
	c.orient(c.key)
	return view(c.key)
}

func (c *bestsCounts[T]) decode(key string) (v T) {
	b := []byte(key)
	c.orient(b)
	switch to := any(&v).(type) {
	case *int64:
		*to = int64(binary.BigEndian.Uint64(b) ^ signBit)
	case *string:
		*to = strings.ReplaceAll(string(b[:len(b)-2]), "\x00\x01", "\x00")
	}
	return v
}

func (c *bestsCounts[T]) orient(key []byte) {
	for i := 0; c.most && i < len(key); i++ {
		key[i] = ^key[i]
	}
}

package aggregate

import (
	"encoding/binary"
	"slices"
	"strings"
)

// pageableEnds is the accumulator of FIRST_VALUE and LAST_VALUE under retraction: an Ends that implements Pageable.
//
// The place of a value is its number in the order of arrival. While the accumulator is paged, Links has only the first
// and the last value, and the tree has two keys for each value:
//
//   - The arrival key is arrivalPrefix, the place, and the value. It finds the next first or last value after a
//     retraction.
//   - The value key is valuePrefix, the value's length, the value, and the place. It finds the earliest place of a
//     retracted value.
//
// For example, after x, y and x have arrived, the tree has these keys, in this order:
//
//	a 1 x,  a 2 y,  a 3 x,  v 1 x 1,  v 1 x 3,  v 1 y 2
//
// Retracting x removes both keys of place 1, and y becomes the first value.
type pageableEnds struct {
	Ends
	paged *int64 // the number of values in the tree; nil without one
	tree  *Tree
}

const arrivalPrefix, valuePrefix = "a", "v"

var endsCodec = newPageableCodec(func(a *pageableEnds) (*Ends, **int64) { return &a.Ends, &a.paged })

func arrivalKey(at int64, v string) string { return arrivalPrefix + intKey(at) + v }

func splitArrivalKey(key string) (at int64, v string) {
	key = key[len(arrivalPrefix):]
	return intAt(key), strings.Clone(key[intKeyBytes:])
}

// placesOf returns the prefix of the keys that have the places of a value.
func placesOf(v string) string {
	return string(binary.AppendUvarint([]byte(valuePrefix), uint64(len(v)))) + v
}

// change adds v if n is positive, and retracts it otherwise.
func (a *pageableEnds) change(v string, n int64) {
	switch {
	case a.paged == nil && n > 0:
		a.push(v)
	case a.paged == nil:
		a.take(v)
	case n > 0:
		a.pushTo(*a.tree, v)
	default:
		a.takeFrom(*a.tree, v)
	}
}

// pushTo appends v to a paged accumulator.
func (a *pageableEnds) pushTo(t Tree, v string) {
	a.Next++
	*a.paged++
	t.Set(arrivalKey(a.Next, v), 1)
	t.Set(placesOf(v)+intKey(a.Next), 1)
	if a.First == 0 {
		a.First = a.Next
	} else if a.Last != a.First {
		delete(a.Links, a.Last)
	}
	a.Last, a.Links[a.Next] = a.Next, Link{Value: v}
}

// takeFrom removes the earliest occurrence of v from a paged accumulator. It does nothing if there is none.
func (a *pageableEnds) takeFrom(t Tree, v string) {
	prefix := placesOf(v)
	key, _ := head(t.Ascend(prefix))
	if !strings.HasPrefix(key, prefix) {
		return
	}
	at := intAt(key[len(prefix):])
	*a.paged--
	t.Set(key, 0)
	t.Set(arrivalKey(at, v), 0)
	delete(a.Links, at)
	switch {
	case *a.paged == 0:
		a.First, a.Last = 0, 0
	case at == a.First:
		key, _ = head(t.Ascend(arrivalPrefix))
		a.First, v = splitArrivalKey(key)
		a.Links[a.First] = Link{Value: v}
	case at == a.Last:
		// All arrival keys are below valuePrefix, so this finds the last of them.
		key, _ = head(t.Descend(valuePrefix))
		a.Last, v = splitArrivalKey(key)
		a.Links[a.Last] = Link{Value: v}
	}
}

func (a *pageableEnds) Size() (int, bool) {
	if a.paged != nil {
		return int(*a.paged), true
	}
	return len(a.Links), false
}

func (a *pageableEnds) PageOut(store func(string, int64)) {
	var places []string
	for at := a.First; at != 0; at = a.Links[at].After {
		v := a.Links[at].Value
		store(arrivalKey(at, v), 1)
		places = append(places, placesOf(v)+intKey(at))
	}
	slices.Sort(places)
	for _, key := range places {
		store(key, 1)
	}
	a.paged, a.Places = new(int64(len(places))), nil
	a.Links = map[int64]Link{a.First: a.Links[a.First], a.Last: a.Links[a.Last]}
}

func (a *pageableEnds) PageIn(t Tree) {
	*a = pageableEnds{}
	for key := range t.Ascend(arrivalPrefix) {
		if key >= valuePrefix {
			break
		}
		_, v := splitArrivalKey(key)
		a.push(v)
	}
}

func (a *pageableEnds) Attach(t Tree) { a.tree = &t }
func (a *pageableEnds) Detach()       { a.tree = nil }

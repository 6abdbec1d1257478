package expr

import "github.com/weirstream/weir/sql/types"

// This file has the functions of fn_collection.go that work on the entries of packed maps.

func mapFromArrays(r *row) string {
	count, keys := r.open(0)
	valueCount, values := r.open(1)
	if count != valueCount {
		r.call.fail("", "there are %d keys and %d values", count, valueCount)
	}
	if packed, ok := zipShort(r, count, keys, values); ok {
		return packed
	}
	var room [8]string
	t, pairs := &r.call.T, room[:0]
	if 2*count > len(room) {
		r.parts = sized(r.parts, 2*count)
		pairs = r.parts[:0]
	}
	for range count {
		k, v := elementSize(t.Key, keys), elementSize(t.Elem, values)
		pairs, keys, values = append(pairs, keys[:k], values[:v]), keys[k:], values[v:]
	}
	return r.packMap(t.Key, pairs)
}

// zipShort is the fast path of mapFromArrays, for a few keys that are short strings. Like packMap, it gives a repeated key its first
// place and its last value.
func zipShort(r *row, count int, keys, values string) (string, bool) {
	const few = 8 // keys; each is compared with all earlier ones
	t := &r.call.T
	if count > few || !isString(t.Key) {
		return "", false
	}
	var entries [few]struct{ key, value string }
	kept, size, textValues := 0, 0, isString(t.Elem)
	for range count {
		_, moreKeys, short := types.CutShortText(keys)
		if !short {
			return "", false
		}
		_, moreValues, short := types.CutShortText(values)
		if !short || !textValues {
			moreValues = values[elementSize(t.Elem, values):]
		}
		key, value := keys[:len(keys)-len(moreKeys)], values[:len(values)-len(moreValues)]
		i := 0
		for i < kept && !equalBytes(entries[i].key, key) {
			i++
		}
		e := &entries[i]
		size += len(key) + len(value) - len(e.key) - len(e.value)
		e.key, e.value, kept = key, value, max(kept, i+1)
		keys, values = moreKeys, moreValues
	}
	b := r.collection(kept, size)
	for i := range entries[:kept] {
		b = append(append(b, entries[i].key...), entries[i].value...)
	}
	return frozen(b), true
}

// entrySize returns the lengths of the key and of the whole entry with which s begins.
func entrySize(t *types.Type, s string) (key, entry int) {
	key = elementSize(t.Key, s)
	return key, key + elementSize(t.Elem, s[key:])
}

// halfOfMap is the array of the keys, for 0, or of the values, for 1.
func halfOfMap(r *row, half int) string {
	count, rest := r.open(0)
	b := r.counted(count)
	for t := &r.types[0]; count > 0; count-- {
		key := elementSize(t.Key, rest)
		entry := key + elementSize(t.Elem, rest[key:])
		if half == 0 {
			b = append(b, rest[:key]...)
		} else {
			b = append(b, rest[key:entry]...)
		}
		rest = rest[entry:]
	}
	return r.finish(b)
}

func entriesOfMap(r *row) string {
	count, rest := r.open(0)
	b := r.collection(count, count+len(rest))
	for range count {
		_, n := entrySize(&r.types[0], rest)
		b, rest = append(append(b, present), rest[:n]...), rest[n:]
	}
	return frozen(b)
}

func valueOfKey(r *row, t *types.Type) string {
	count, rest := cutCount(r.text(0))
	wanted := r.element(1)
	for range count {
		key, entry := entrySize(t, rest)
		if equalElements(t.Key, rest[:key], wanted) {
			return rest[key:]
		}
		rest = rest[entry:]
	}
	return nullElement
}

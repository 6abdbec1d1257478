package aggregate

import "unsafe"

// merging names the loop of Merger that does the work of a function's Merge.
type merging uint8

const (
	byCall merging = iota // there is none
	addCounts
	addInts
	addFloats
	keepLeast
	keepGreatest
	mergings
)

// Merger merges the numeric accumulators of two groups without a call for each. The zero value has none.
type Merger struct{ offsets [mergings][]uintptr }

// Include adds the accumulator of f at an offset. It returns false if that needs f.Merge instead.
func (m *Merger) Include(f *Function, at uintptr) bool {
	if f.merging == byCall {
		return false
	}
	m.offsets[f.merging] = append(m.offsets[f.merging], at)
	return true
}

// Merge adds the included accumulators of other to those of group.
func (m *Merger) Merge(group, other unsafe.Pointer) {
	for _, at := range m.offsets[addCounts] {
		*(*int64)(unsafe.Add(group, at)) += *(*int64)(unsafe.Add(other, at))
	}
	for _, at := range m.offsets[addInts] {
		(*Sum[int64])(unsafe.Add(group, at)).merge((*Sum[int64])(unsafe.Add(other, at)))
	}
	for _, at := range m.offsets[addFloats] {
		(*Sum[float64])(unsafe.Add(group, at)).merge((*Sum[float64])(unsafe.Add(other, at)))
	}
	for _, at := range m.offsets[keepLeast] {
		if b := (*Best[int64])(unsafe.Add(other, at)); b.Some {
			keepBest((*Best[int64])(unsafe.Add(group, at)), b.Value, false)
		}
	}
	for _, at := range m.offsets[keepGreatest] {
		if b := (*Best[int64])(unsafe.Add(other, at)); b.Some {
			keepBest((*Best[int64])(unsafe.Add(group, at)), b.Value, true)
		}
	}
}

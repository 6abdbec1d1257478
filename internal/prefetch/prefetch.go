package prefetch

import "unsafe"

// maxBytes bounds one request. The processor detects a longer sequential read by itself.
const maxBytes = 1024

// Bytes prefetches n bytes from p on. p may be nil.
func Bytes(p unsafe.Pointer, n uintptr) {
	if p != nil && n > 0 {
		lines(uintptr(p), min(n, maxBytes))
	}
}

// Value prefetches what p points to.
func Value[T any](p *T) { Bytes(unsafe.Pointer(p), unsafe.Sizeof(*p)) }

// Slice prefetches the elements of s.
func Slice[T any](s []T) {
	Bytes(unsafe.Pointer(unsafe.SliceData(s)), uintptr(len(s))*unsafe.Sizeof(s[0]))
}

// Append prefetches the place of the next element of s, if s has the capacity.
func Append[T any](s []T) { Slice(s[len(s):min(len(s)+1, cap(s))]) }

// String prefetches the bytes of s.
func String(s string) { Bytes(unsafe.Pointer(unsafe.StringData(s)), uintptr(len(s))) }

// Strings prefetches both ends of texts[r] for each r of rows that is in range.
func Strings(texts []string, rows []int32) {
	if len(texts) > 0 && len(rows) > 1 {
		ends(texts, rows)
	}
}

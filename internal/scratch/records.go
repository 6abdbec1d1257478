package scratch

import (
	"encoding/binary"
	"strings"
	"unsafe"
)

// Record is a binary key with a value.
type Record struct {
	high, low uint64 // the first 16 bytes of the key, which settle most comparisons without a cache miss
	data      string // the key, then the value
	keyLen    int
}

// Key returns the key.
func (r Record) Key() string { return r.data[:r.keyLen] }

// Value returns the value.
func (r Record) Value() string { return r.data[r.keyLen:] }

// recordOf returns a record that refers to data.
func recordOf(data []byte, keyLen int) Record {
	var prefix [16]byte
	copy(prefix[:], data[:keyLen])
	text := unsafe.String(unsafe.SliceData(data), len(data))
	return Record{binary.BigEndian.Uint64(prefix[:]), binary.BigEndian.Uint64(prefix[8:]), text, keyLen}
}

var byKey = Order[Record]{
	Compare: func(a, b Record) int {
		switch {
		case a.high < b.high || a.high == b.high && a.low < b.low:
			return -1
		case a.high != b.high || a.low != b.low:
			return 1
		case a.keyLen <= 16 && b.keyLen <= 16:
			return a.keyLen - b.keyLen
		}
		return strings.Compare(a.Key(), b.Key())
	},
	Append: func(buf []byte, r Record) []byte {
		return append(binary.AppendUvarint(binary.AppendUvarint(buf, uint64(r.keyLen)), uint64(len(r.data))), r.data...)
	},
	Read: func(buf []byte) (Record, []byte) {
		keyLen, n := binary.Uvarint(buf)
		size, m := binary.Uvarint(buf[n:])
		buf = buf[n+m:]
		return recordOf(buf[:size], int(keyLen)), buf[size:]
	},
}

// RecordSorter sorts records by the bytes of their keys. Records with equal keys keep their order.
type RecordSorter struct{ sorter *Sorter[Record] }

// NewRecordSorter returns a sorter that delivers only the first limit records, or all if limit is negative.
func NewRecordSorter(s *Space, limit int) RecordSorter {
	return RecordSorter{NewSorter(s, byKey, limit)}
}

// Wants reports whether a record with this key can still be within the limit.
func (s RecordSorter) Wants(key []byte) bool {
	return s.sorter.limit < 0 || s.sorter.Wants(recordOf(key, len(key)))
}

// Add adds a copy of data, whose first keyLen bytes are the key.
func (s RecordSorter) Add(data []byte, keyLen int) {
	r := recordOf(data, keyLen)
	r.data = string(data)
	s.sorter.Add(r, len(data))
}

// Sorted is Sorter.Sorted.
func (s RecordSorter) Sorted() *Cursor[Record] { return s.sorter.Sorted() }

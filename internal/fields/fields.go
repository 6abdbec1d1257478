package fields

import "encoding/binary"

// AppendInts appends numbers that are not negative.
func AppendInts[N ~int | ~int64 | ~uint8 | ~uint32 | ~uint64](b []byte, numbers ...N) []byte {
	for _, n := range numbers {
		b = binary.AppendUvarint(b, uint64(n))
	}
	return b
}

// AppendBytes appends v behind its length.
func AppendBytes[V string | []byte](b []byte, v V) []byte { return append(AppendInts(b, len(v)), v...) }

// Reader reads fields one after the other. After a fault all read as zero, so the caller asks Done once, at the end.
type Reader struct {
	rest []byte
	bad  bool
}

// NewReader reads b.
func NewReader(b []byte) *Reader { return &Reader{rest: b} }

// More reports whether bytes are left.
func (r *Reader) More() bool { return len(r.rest) > 0 }

// Done reports whether all was read, without a fault.
func (r *Reader) Done() bool { return !r.bad && !r.More() }

// Require makes it a fault unless ok, which it returns.
func (r *Reader) Require(ok bool) bool {
	if !ok {
		r.rest, r.bad = nil, true
	}
	return ok
}

// Int reads a number, which must not be above most.
func (r *Reader) Int(most int64) int64 {
	v, n := binary.Uvarint(r.rest)
	if !r.Require(n > 0 && most >= 0 && v <= uint64(most)) {
		return 0
	}
	r.rest = r.rest[n:]
	return int64(v)
}

// Count reads how many things follow, each of a byte at least.
func (r *Reader) Count() int { return int(r.Int(int64(len(r.rest) - 1))) }

// Bytes reads what AppendBytes has written. The result is a part of the Reader's bytes.
func (r *Reader) Bytes() []byte { return r.take(r.Count()) }

// Text is Bytes as a string.
func (r *Reader) Text() string { return string(r.Bytes()) }

// Uint32 reads 4 bytes, little-endian.
func (r *Reader) Uint32() uint32 {
	if b := r.take(4); b != nil {
		return binary.LittleEndian.Uint32(b)
	}
	return 0
}

func (r *Reader) take(n int) (b []byte) {
	if r.Require(n <= len(r.rest)) {
		b, r.rest = r.rest[:n:n], r.rest[n:]
	}
	return b
}

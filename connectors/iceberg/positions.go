package iceberg

import (
	"context"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"math/bits"

	"github.com/weirstream/weir/sql/column"
)

// rowSet is a set of rows of one data file.
type rowSet struct {
	rows  int64 // of the file; other positions are ignored
	words []uint64
}

func (s *rowSet) add(row int64) {
	if row < 0 || row >= s.rows {
		return
	}
	if missing := int(row>>6) + 1 - len(s.words); missing > 0 {
		s.words = append(s.words, make([]uint64, missing)...)
	}
	s.words[row>>6] |= 1 << (row & 63)
}

func (s *rowSet) has(row int64) bool {
	return row>>6 < int64(len(s.words)) && s.words[row>>6]>>(row&63)&1 != 0
}

func (s *rowSet) count() (n int64) {
	for _, w := range s.words {
		n += int64(bits.OnesCount64(w))
	}
	return n
}

// deletedPositions returns the rows of a data file that some position delete files or deletion vectors delete.
func (t *table) deletedPositions(ctx context.Context, path string, rows int64, files []deleteFile) (*rowSet, error) {
	set := &rowSet{rows: rows}
	visit := func(b *column.Batch) error {
		for i, of := range b.Columns[0].Texts[:b.N] {
			if of == path {
				set.add(b.Columns[1].Ints[i])
			}
		}
		return nil
	}
	for _, f := range files {
		var err error
		if f.vector != nil {
			err = t.readVector(f, set)
		} else {
			err = t.readDeletes(ctx, f, positionFields, visit)
		}
		if err != nil {
			return nil, err
		}
	}
	return set, nil
}

// blob is the place of a deletion vector in a Puffin file.
type blob struct{ offset, size int64 }

func (t *table) readVector(f deleteFile, to *rowSet) error {
	file, size, err := t.openData(f.path)
	if err != nil {
		return err
	}
	defer func() { _ = file.Close() }()
	at := f.vector
	if at.offset < 0 || at.size < 0 || at.size > size-at.offset {
		return damagedFile(f.path, permanentf("%s is cut short: it lacks the deletion vector at byte %d", f.path, at.offset))
	}
	data := make([]byte, at.size)
	if _, err := io.ReadFull(io.NewSectionReader(file, at.offset, at.size), data); err != nil {
		return err
	}
	if n, err := decodeVector(data, to.add); err != nil {
		return damagedFile(f.path, permanentf("%s: the deletion vector at byte %d is damaged: %w", f.path, at.offset, err))
	} else if n != f.rows {
		return damagedFile(f.path, permanentf("%s: the deletion vector at byte %d has %d rows, and its manifest says %d",
			f.path, at.offset, n, f.rows))
	}
	return nil
}

const vectorMagic = "\xd1\xd3\x39\x64"

// decodeVector visits the positions in a blob of the type deletion-vector-v1, and counts them. The blob has its length, a magic number,
// a 64-bit Roaring bitmap in the portable format, and a checksum.
func decodeVector(data []byte, visit func(row int64)) (n int64, err error) {
	const word = 4
	if len(data) < 3*word || int64(binary.BigEndian.Uint32(data)) != int64(len(data)-2*word) || string(data[word:2*word]) != vectorMagic {
		return 0, errors.New("its length or its magic number is wrong")
	}
	body := data[word : len(data)-word]
	if crc32.ChecksumIEEE(body) != binary.BigEndian.Uint32(data[len(data)-word:]) {
		return 0, errors.New("its checksum is wrong")
	}
	in := &bitmapReader{rest: body[word:]}
	for bitmaps := in.number(8); bitmaps > 0 && in.err == nil; bitmaps-- {
		high := int64(in.number(4)) << 32
		in.bitmap(func(low int64) {
			n++
			visit(high | low)
		})
	}
	return n, in.err
}

// A Roaring bitmap begins with a cookie. A container with more than maxArrayValues is a bit set of containerWords words.
const (
	cookieWithoutRuns, cookieWithRuns = 12346, 12347
	maxArrayValues, containerWords    = 4096, 1024
)

// bitmapReader reads Roaring bitmaps. After an error it returns zeros.
type bitmapReader struct {
	rest []byte
	err  error
}

func (r *bitmapReader) bytes(n int) []byte {
	if n > len(r.rest) {
		r.rest, r.err = nil, io.ErrUnexpectedEOF
		return make([]byte, n)
	}
	b := r.rest[:n]
	r.rest = r.rest[n:]
	return b
}

// number reads an unsigned integer of size bytes, in little-endian order.
func (r *bitmapReader) number(size int) uint64 {
	var b [8]byte
	copy(b[:], r.bytes(size))
	return binary.LittleEndian.Uint64(b[:])
}

// bitmap reads a 32-bit bitmap. It has a container for each value of the upper 16 bits.
func (r *bitmapReader) bitmap(visit func(int64)) {
	const maxContainers, offsetsFrom = 1 << 16, 4
	var runs []byte // a bit for each container
	cookie, containers := r.number(4), 0
	switch {
	case cookie&0xffff == cookieWithRuns:
		containers = int(cookie>>16) + 1
		runs = r.bytes((containers + 7) / 8)
	case cookie == cookieWithoutRuns:
		containers = int(min(r.number(4), maxContainers))
	case r.err == nil:
		r.err = errors.New("it is not a Roaring bitmap")
	}
	headers := bitmapReader{rest: r.bytes(4 * containers)}
	if runs == nil || containers >= offsetsFrom {
		r.bytes(4 * containers) // their offsets
	}
	for i := 0; i < containers && r.err == nil; i++ {
		high, values := int64(headers.number(2))<<16, int(headers.number(2))+1
		r.container(values, runs != nil && runs[i/8]>>(i%8)&1 != 0, func(low int64) { visit(high | low) })
	}
}

func (r *bitmapReader) container(values int, runs bool, visit func(int64)) {
	switch {
	case runs:
		for n := r.number(2); n > 0 && r.err == nil; n-- {
			first := int64(r.number(2))
			for i := range int64(r.number(2)) + 1 {
				visit(first + i)
			}
		}
	case values <= maxArrayValues:
		for range values {
			visit(int64(r.number(2)))
		}
	default:
		for i := range int64(containerWords) {
			for w := r.number(8); w != 0; w &= w - 1 {
				visit(i<<6 | int64(bits.TrailingZeros64(w)))
			}
		}
	}
}

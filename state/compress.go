package state

import (
	"bufio"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"slices"
	"sync"

	"github.com/golang/snappy"
)

// A compressed section is a sequence of blocks, so it can be written and read without holding all of it in memory. A block is
// the length of its Snappy data (4 bytes), the CRC-32C of that data (4 bytes), and the data.

const (
	// packedBlock is the most uncompressed bytes in a block. Snappy finds no matches across more.
	packedBlock = 64 << 10
	blockHeader = 4 + 4
	// minPacked is the size in bytes below which a section is stored uncompressed.
	minPacked = 512
	// maxExpansion is above Snappy's best ratio. It bounds the memory that a damaged index can claim.
	maxExpansion = 32
	// packedReadAhead is how many bytes of a compressed section are read at once.
	packedReadAhead = 256 << 10
)

// isRuns reports whether e holds runs or sstables. They are read in place, so the file must not compress them.
func (e *entry) isRuns() bool { return e.Kind == Runs && e.Name == runsSection.Name }

// stored is the size of the section in the file.
func (e *entry) stored() int64 { return cmp.Or(e.packed, e.len) }

// packer has the buffers of a SnapshotWriter that compresses.
type packer struct {
	pending []byte // the end of the current section, not written yet
	block   []byte
}

var packers = sync.Pool{New: func() any {
	return &packer{make([]byte, 0, packedBlock), make([]byte, blockHeader+snappy.MaxEncodedLen(packedBlock))}
}}

func (p *packer) release() {
	p.pending = p.pending[:0]
	packers.Put(p)
}

// pack adds bytes to the current section, and writes the blocks that they fill.
func (w *SnapshotWriter) pack(more []byte) error {
	for p := w.packer; len(more) > 0; {
		n := min(len(more), packedBlock-len(p.pending))
		if p.pending, more = append(p.pending, more[:n]...), more[n:]; len(p.pending) == packedBlock {
			if err := w.writeBlock(); err != nil {
				return err
			}
		}
	}
	return nil
}

func (w *SnapshotWriter) writeBlock() error {
	p := w.packer
	data := snappy.Encode(p.block[blockHeader:], p.pending)
	binary.LittleEndian.PutUint32(p.block, uint32(len(data)))
	binary.LittleEndian.PutUint32(p.block[4:], crc32.Checksum(data, castagnoli))
	p.pending = p.pending[:0]
	w.index[len(w.index)-1].packed += int64(blockHeader + len(data))
	return w.raw(p.block[:blockHeader+len(data)])
}

// endSection writes the rest of the current section.
func (w *SnapshotWriter) endSection() error {
	p := w.packer
	if p == nil || len(p.pending) == 0 {
		return nil
	}
	if w.index[len(w.index)-1].len >= minPacked {
		return w.writeBlock()
	}
	rest := p.pending
	p.pending = rest[:0]
	return w.raw(rest)
}

// open returns the uncompressed body of a section. The caller compares its checksum.
func (f *SnapshotFile) open(e entry) io.Reader {
	in := io.NewSectionReader(storeReader{f.r}, e.off, e.stored())
	if e.packed == 0 {
		return in
	}
	return &unpacker{in: bufio.NewReaderSize(in, int(min(e.packed, packedReadAhead)))}
}

// storeReader wraps the errors of a store, so that a broken connection is not mistaken for a section that ends early.
type storeReader struct{ io.ReaderAt }

// ReadAt implements io.ReaderAt.
func (r storeReader) ReadAt(into []byte, offset int64) (int, error) {
	n, err := r.ReaderAt.ReadAt(into, offset)
	if err == io.ErrUnexpectedEOF {
		err = fmt.Errorf("read at byte %d: %w", offset, err)
	}
	return n, err
}

// readFull is io.ReadFull for a section, which is damaged if it ends early.
func readFull(in io.Reader, into []byte) error {
	_, err := io.ReadFull(in, into)
	if err == io.EOF || err == io.ErrUnexpectedEOF {
		return fmt.Errorf("%w: the section ends early", ErrDamaged)
	}
	return err
}

// unpacker reads a compressed section.
type unpacker struct {
	in           io.Reader
	data, memory []byte
	rest         []byte // of the current block, in memory
}

var errBadBlock = fmt.Errorf("%w: checksum does not match in a compressed block", ErrDamaged)

// Read implements io.Reader.
func (u *unpacker) Read(into []byte) (int, error) {
	if len(u.rest) == 0 {
		if err := u.next(); err != nil {
			return 0, err
		}
	}
	n := copy(into, u.rest)
	u.rest = u.rest[n:]
	return n, nil
}

func (u *unpacker) next() (err error) {
	var header [blockHeader]byte
	if err := readFull(u.in, header[:]); err != nil {
		return err
	}
	size := int64(binary.LittleEndian.Uint32(header[:]))
	if size > int64(snappy.MaxEncodedLen(packedBlock)) {
		return errBadBlock
	}
	u.data = slices.Grow(u.data[:0], int(size))[:size]
	if err := readFull(u.in, u.data); err != nil {
		return err
	}
	n, err := snappy.DecodedLen(u.data)
	if err != nil || n > packedBlock || crc32.Checksum(u.data, castagnoli) != binary.LittleEndian.Uint32(header[4:]) {
		return errBadBlock
	}
	u.memory = slices.Grow(u.memory[:0], n)[:n]
	if u.rest, err = snappy.Decode(u.memory, u.data); err != nil {
		return errors.Join(errBadBlock, err)
	}
	return nil
}

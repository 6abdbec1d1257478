package avro

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/twmb/avro/ocf"
)

// magic begins a container file.
const magic = "Obj\x01"

const (
	syncSize = 16
	// maxBlock bounds a block, compressed or not, in bytes: it is in memory.
	maxBlock = 256 << 20
	// searchSize is how much is read at a time in search of a sync marker, in bytes.
	searchSize = 64 << 10
)

// Container reads an object container file, or a byte range of one. A block belongs to the range in which the sync marker before it
// starts, so ranges that cover the file read each block once.
type Container[T any] struct {
	at     io.ReaderAt
	size   int64
	to     int64
	sync   [syncSize]byte
	codec  ocf.Codec
	writer *node
	decode decodeDatum[T]

	pos    int64 // of the block
	next   int64 // of the next block; 0 until this one is read
	count  int64 // records in the block
	done   int64 // records read of the block
	block  []byte
	stored []byte // the block as the file has it; reused for the next block
	start  int64  // of the first block
	taken  int64  // bytes of all blocks that were read, uncompressed
}

// BadDatum is the error of a datum that does not fit T. Reading can continue after it.
type BadDatum struct {
	JSON []byte // the datum, as far as it can be shown
	Err  error
}

func (b *BadDatum) Error() string { return b.Err.Error() }
func (b *BadDatum) Unwrap() error { return b.Err }

// Open reads the header of a file that has size bytes.
func Open[T any](at io.ReaderAt, size int64, opts ...Option) (*Container[T], error) {
	c := &Container[T]{at: at, size: size, to: size}
	header := &counter{r: io.NewSectionReader(at, 0, size)}
	meta, err := readHeader(header, &c.sync)
	if err != nil {
		return nil, err
	}
	c.start = header.n
	c.pos = header.n
	o := optionsOf(opts)
	schema := string(meta["avro.schema"])
	if c.writer, err = parseTree(schema); err != nil {
		return nil, err
	}
	if c.codec, err = codecOf(string(meta["avro.codec"])); err != nil {
		return nil, err
	}
	c.decode, err = decoderOf[T](&o, schema)
	return c, err
}

// counter counts the bytes that are read of r, one by one.
type counter struct {
	r *io.SectionReader
	n int64
}

func (c *counter) ReadByte() (byte, error) {
	b, err := c.take(1)
	if err != nil {
		return 0, err
	}
	return b[0], nil
}

func (c *counter) take(n int64) ([]byte, error) {
	if n < 0 || n > c.r.Size()-c.n {
		return nil, io.ErrUnexpectedEOF
	}
	b := make([]byte, n)
	if got, err := c.r.ReadAt(b, c.n); int64(got) < n {
		return nil, err
	}
	c.n += n
	return b, nil
}

func readHeader(r *counter, sync *[syncSize]byte) (map[string][]byte, error) {
	if b, err := r.take(int64(len(magic))); err != nil || string(b) != magic {
		return nil, errors.New("not an Avro container file")
	}
	meta := map[string][]byte{}
	for {
		n, err := binary.ReadVarint(r)
		if err == nil && n < 0 { // the size of the block follows
			n = -n
			_, err = binary.ReadVarint(r)
		}
		if err != nil {
			return nil, cutShort(err)
		}
		if n == 0 {
			break
		}
		for range n {
			var pair [2][]byte
			for i := range pair {
				size, err := binary.ReadVarint(r)
				if err == nil {
					pair[i], err = r.take(size)
				}
				if err != nil {
					return nil, cutShort(err)
				}
			}
			meta[string(pair[0])] = pair[1]
		}
	}
	b, err := r.take(syncSize)
	copy(sync[:], b)
	return meta, cutShort(err)
}

var errLargeBlock = fmt.Errorf("a block has more than %d MiB, which is the limit: write the file with smaller blocks", maxBlock>>20)

// cutShort blames the file for err, unless that is a limit, which a sound file may exceed too.
func cutShort(err error) error {
	if err == nil || errors.Is(err, errLargeBlock) || errors.Is(err, errTooDeep) {
		return err
	}
	return fmt.Errorf("the Avro file is damaged or cut short: %w", err)
}

// Position identifies a datum in a container file.
type Position struct {
	Block int64 // offset in the file
	Done  int64 // records of the block that precede the datum
}

// Position returns where the next datum is.
func (c *Container[T]) Position() Position {
	if c.next > 0 && c.done == c.count && len(c.block) == 0 {
		return Position{Block: c.next}
	}
	return Position{Block: c.pos, Done: c.done}
}

// BytesRead returns the uncompressed size of the records that were read or skipped.
func (c *Container[T]) BytesRead() int64 { return c.taken - int64(len(c.block)) }

// Part restricts reading to a byte range, and seeks to its first block.
func (c *Container[T]) Part(from, to int64) error {
	c.to = to
	if from <= c.start-syncSize {
		c.pos = c.start
		return nil
	}
	window := make([]byte, searchSize+syncSize)
	for ; from < to; from += searchSize {
		n, err := c.at.ReadAt(window[:min(int64(len(window)), c.size-from)], from)
		if err != nil && !errors.Is(err, io.EOF) {
			return err
		}
		if i := bytes.Index(window[:n], c.sync[:]); i >= 0 {
			c.pos = from + int64(i) + syncSize
			return nil
		}
	}
	c.pos = c.size
	return nil
}

// GoTo resumes from a position in the range that ends at the offset to.
func (c *Container[T]) GoTo(p Position, to int64) error {
	c.pos, c.next, c.to = p.Block, 0, to
	if p.Done == 0 {
		return nil
	}
	if err := c.read(); err != nil {
		return err
	}
	for c.done < p.Done && c.done < c.count {
		rest, err := new(scanner).skip(c.writer, c.block, 0)
		if err != nil {
			return cutShort(err)
		}
		c.block = rest
		c.done++
	}
	return nil
}

// Next reads a record into *v, which must be zero. It returns io.EOF at the end of the range. Reading can continue after a
// [BadDatum], but not after any other error.
func (c *Container[T]) Next(v *T) error {
	for c.next == 0 || c.done == c.count {
		if c.next > 0 {
			if len(c.block) > 0 {
				return cutShort(fmt.Errorf("a block has %d bytes after its last record", len(c.block)))
			}
			c.pos, c.next = c.next, 0
		}
		if c.pos >= c.size || c.pos-syncSize >= c.to {
			return io.EOF
		}
		if err := c.read(); err != nil {
			return err
		}
	}
	rest, err := c.decode(c.block, v)
	if err == nil {
		c.block = rest
		c.done++
		return nil
	}
	rest, skipErr := new(scanner).skip(c.writer, c.block, 0)
	if skipErr != nil {
		return cutShort(skipErr)
	}
	shown, _ := datumJSON(c.writer, c.block) // nil if it cannot be shown
	c.block = rest
	c.done++
	return &BadDatum{JSON: shown, Err: err}
}

// read reads the block at pos.
func (c *Container[T]) read() error {
	head := make([]byte, min(2*binary.MaxVarintLen64, max(0, c.size-c.pos)))
	if n, err := c.at.ReadAt(head, c.pos); n < len(head) {
		return cutShort(err)
	}
	r := bytes.NewReader(head)
	count, err := binary.ReadVarint(r)
	if err != nil {
		return cutShort(err)
	}
	size, err := binary.ReadVarint(r)
	if err == nil && (count < 0 || size < 0) {
		err = fmt.Errorf("a block claims %d records in %d bytes", count, size)
	}
	if err != nil {
		return cutShort(err)
	}
	from := c.pos + int64(len(head)-r.Len())
	if size > c.size-from-syncSize {
		return cutShort(io.ErrUnexpectedEOF)
	}
	if size > maxBlock {
		return errLargeBlock
	}
	c.stored = slices.Grow(c.stored[:0], int(size+syncSize))
	data := c.stored[:size+syncSize]
	if n, err := c.at.ReadAt(data, from); n < len(data) {
		return cutShort(err)
	}
	if !bytes.Equal(data[size:], c.sync[:]) {
		return cutShort(errors.New("a block does not end with the sync marker"))
	}
	if c.block, err = decompress(c.codec, data[:size]); err != nil {
		return cutShort(err)
	}
	c.next, c.count, c.done = from+size+syncSize, count, 0
	c.taken += int64(len(c.block))
	return nil
}

func decompress(codec ocf.Codec, data []byte) ([]byte, error) {
	if codec == nil {
		return data, nil
	}
	if b, ok := codec.(ocf.BoundedDecompressor); ok {
		block, err := b.DecompressBounded(data, maxBlock)
		// The library has no error value for its limit, and its message names an option that users cannot set.
		if err != nil && strings.Contains(err.Error(), "WithMaxDecompressedBlockBytes") {
			return nil, errLargeBlock
		}
		return block, err
	}
	return codec.Decompress(data)
}

// Close frees the decompressor.
func (c *Container[T]) Close() error {
	if c.codec == nil {
		return nil
	}
	return c.codec.Close()
}

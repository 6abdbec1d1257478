package parquet

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"math"
	"math/bits"
	"slices"
	"unsafe"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/compress"
	"github.com/parquet-go/parquet-go/encoding/rle"
	"github.com/parquet-go/parquet-go/encoding/thrift"
	"github.com/parquet-go/parquet-go/format"
)

// This file encodes the pages of an IDWriter straight from vectors. The library's writer takes a struct for each value, and copies it
// three times. Pages have version 1 and the encoding PLAIN, which all readers know.

const (
	// pageBytes is the size before which a page ends. It is then one block of zstd, and the pages of all columns fit the processor's cache.
	pageBytes = 64 << 10
	// indexBoundBytes is the length to which the page index cuts strings.
	indexBoundBytes = 16
	// maxBoundBytes is the longest minimum or maximum of a chunk. Longer ones would bloat the footer.
	maxBoundBytes = 4 << 10
)

// chunkWriter collects the pages of one leaf column in the current row group.
type chunkWriter struct {
	leaf parquet.Type
	path []string
	most levels

	// The open page. A boolean takes a byte of plain until the page ends.
	plain, repetitions, definitions []byte
	values, nulls                   int
	firstRow                        int64
	pageBounds                      valueRange

	chunk
	fileBounds valueRange // of all complete pages
}

// chunk is the complete pages of a column in a row group.
type chunk struct {
	pages     [][]byte
	locations []format.PageLocation // from the start of the chunk
	index     parquet.ColumnIndexer
	meta      format.ColumnMetaData
	bounds    valueRange
	hasNaN    bool // it gets no bounds, because readers disagree on the order of NaN
}

// valueRange has null values while it is empty.
type valueRange struct{ low, high parquet.Value }

func (r *valueRange) extend(t parquet.Type, low, high parquet.Value) {
	if r.low.IsNull() || t.Compare(low, r.low) < 0 {
		r.low = low
	}
	if r.high.IsNull() || t.Compare(high, r.high) > 0 {
		r.high = high
	}
}

// add adds a value, which may be null. Its bytes must not change until the file ends.
func (c *chunkWriter) add(v parquet.Value, at levels) {
	c.values++
	if c.most.repetition > 0 {
		c.repetitions = append(c.repetitions, byte(at.repetition))
	}
	c.definitions = append(c.definitions, byte(at.definition))
	switch {
	case v.IsNull():
		c.nulls++
		return
	case v.Kind() == parquet.Float:
		c.boundFloats(float64(v.Float()), float64(v.Float()))
	case v.Kind() == parquet.Double:
		c.boundFloats(v.Double(), v.Double())
	default:
		c.pageBounds.extend(c.leaf, v, v)
	}
	if v.Kind() == parquet.ByteArray {
		c.plain = binary.LittleEndian.AppendUint32(c.plain, uint32(len(v.ByteArray())))
	}
	c.plain = v.AppendBytes(c.plain)
}

// boundFloats extends the page's bounds. The format wants those to include both zeros or neither.
func (c *chunkWriter) boundFloats(low, high float64) {
	if low == 0 {
		low = math.Copysign(0, -1)
	}
	if high == 0 {
		high = 0 // without its sign
	}
	switch {
	case math.IsNaN(low):
		c.hasNaN = true
	case c.leaf.Kind() == parquet.Float:
		c.pageBounds.extend(c.leaf, parquet.FloatValue(float32(low)), parquet.FloatValue(float32(high)))
	default:
		c.pageBounds.extend(c.leaf, parquet.DoubleValue(low), parquet.DoubleValue(high))
	}
}

// addLevels adds the levels of some rows of a top-level column, and returns the values that are not NULL. all has those of v.
func addLevels[T any](c *chunkWriter, v *Vector, all []T, from, end int, buffer *[]T) []T {
	c.values += end - from
	c.definitions = append(c.definitions, allDefined[:end-from]...)
	if v.Nulls == nil {
		return all[from:end]
	}
	present, defined := (*buffer)[:0], c.definitions[len(c.definitions)-(end-from):]
	for i := from; i < end; i++ {
		if v.null(i) {
			defined[i-from] = 0
		} else {
			present = append(present, all[i])
		}
	}
	c.nulls, *buffer = c.nulls+end-from-len(present), present
	return present
}

var allDefined = slices.Repeat([]byte{1}, stepRows)

// space appends n bytes to the page, and returns them.
func (c *chunkWriter) space(n int) []byte {
	c.plain = slices.Grow(c.plain, n)[:len(c.plain)+n]
	return c.plain[len(c.plain)-n:]
}

// addInts, addDoubles and addTexts add the result of addLevels.
func (c *chunkWriter) addInts(values []int64) {
	if len(values) == 0 {
		return
	}
	switch low, high := values[0], values[0]; c.leaf.Kind() {
	case parquet.Boolean:
		out := c.space(len(values))
		for i, x := range values {
			out[i], low, high = byte(min(uint64(x), 1)), min(low, x), max(high, x)
		}
		c.pageBounds.extend(c.leaf, parquet.BooleanValue(low != 0), parquet.BooleanValue(high != 0))
	case parquet.Int32:
		out := c.space(4 * len(values))
		for i, x := range values {
			binary.LittleEndian.PutUint32(out[4*i:4*i+4], uint32(x))
			low, high = min(low, x), max(high, x)
		}
		c.pageBounds.extend(c.leaf, parquet.Int32Value(int32(low)), parquet.Int32Value(int32(high)))
	default:
		out := c.space(8 * len(values))
		for i, x := range values {
			binary.LittleEndian.PutUint64(out[8*i:8*i+8], uint64(x))
			low, high = min(low, x), max(high, x)
		}
		c.pageBounds.extend(c.leaf, parquet.Int64Value(low), parquet.Int64Value(high))
	}
}

func (c *chunkWriter) addDoubles(values []float64) {
	if len(values) == 0 {
		return
	}
	out, low, high := c.space(8*len(values)), values[0], values[0]
	for i, x := range values {
		binary.LittleEndian.PutUint64(out[8*i:8*i+8], math.Float64bits(x))
		low, high = min(low, x), max(high, x) // a NaN stays
	}
	c.boundFloats(low, high)
}

func (c *chunkWriter) addTexts(values []string) {
	if len(values) == 0 {
		return
	}
	out, low, high := c.plain, values[0], values[0]
	for _, x := range values {
		out = append(binary.LittleEndian.AppendUint32(out, uint32(len(x))), x...)
		if less(x, low) {
			low = x
		} else if less(high, x) {
			high = x
		}
	}
	c.plain = out
	c.pageBounds.extend(c.leaf, parquet.ByteArrayValue(bytesOf(low)), parquet.ByteArrayValue(bytesOf(high)))
}

// less is a < b. It spares a call if the first bytes decide.
func less(a, b string) bool {
	if a != "" && b != "" && a[0] != b[0] {
		return a[0] < b[0]
	}
	return a < b
}

// bytesOf does not copy, so its result is only for reading.
func bytesOf(text string) []byte { return unsafe.Slice(unsafe.StringData(text), len(text)) }

// openBytes estimates the size of the open page.
func (c *chunkWriter) openBytes() int { return len(c.plain) + c.values }

// hasRoom estimates whether the open page, which has rows, can take another step. rows counts those of the row group so far.
func (c *chunkWriter) hasRoom(rows int64) bool {
	size, own := int64(c.openBytes()), rows-c.firstRow
	return size+size*min(own, stepRows)/own <= pageBytes
}

// pageEncoder has the buffers that the columns of a file share.
type pageEncoder struct {
	codec         compress.Codec
	body, scratch []byte
}

func (e *pageEncoder) appendLevels(all []byte, most int) (err error) {
	if most > 0 {
		e.scratch, err = (&rle.Encoding{BitWidth: bits.Len(uint(most))}).EncodeLevels(e.scratch, all)
		e.body = append(binary.LittleEndian.AppendUint32(e.body, uint32(len(e.scratch))), e.scratch...)
	}
	return err
}

// encode returns the open page of c with its header, and its size without compression.
func (e *pageEncoder) encode(c *chunkWriter) (page []byte, size int, err error) {
	e.body = e.body[:0]
	if err := cmp.Or(e.appendLevels(c.repetitions, c.most.repetition), e.appendLevels(c.definitions, c.most.definition)); err != nil {
		return nil, 0, err
	}
	if c.leaf.Kind() == parquet.Boolean {
		e.body = appendBits(e.body, c.plain)
	} else {
		e.body = append(e.body, c.plain...)
	}
	if e.scratch, err = e.codec.Encode(e.scratch[:0], e.body); err != nil {
		return nil, 0, err
	}
	if max(len(e.body), len(e.scratch)) > math.MaxInt32 {
		return nil, 0, fmt.Errorf("%w column %s: %d values take more than the 2 GB of a page", ErrValue, c.path[0], c.values)
	}
	header, err := thrift.Marshal(new(thrift.CompactProtocol), &format.PageHeader{
		Type: format.DataPage, UncompressedPageSize: int32(len(e.body)), CompressedPageSize: int32(len(e.scratch)),
		CRC: int32(crc32.ChecksumIEEE(e.scratch)),
		DataPageHeader: thrift.New(format.DataPageHeader{
			NumValues: int32(c.values), Encoding: format.Plain, DefinitionLevelEncoding: format.RLE, RepetitionLevelEncoding: format.RLE,
			Statistics: format.Statistics{NullCount: int64(c.nulls)},
		}),
	})
	return append(header, e.scratch...), len(header) + len(e.body), err
}

// appendBits packs bytes that are 0 or 1, the first into the lowest bit.
func appendBits(to, flags []byte) []byte {
	for i, flag := range flags {
		if i%8 == 0 {
			to = append(to, 0)
		}
		to[len(to)-1] |= flag << (i % 8)
	}
	return to
}

// endPage completes the open page. rows counts those of the row group so far.
func (c *chunkWriter) endPage(e *pageEncoder, rows int64) error {
	if c.values == 0 {
		return nil
	}
	page, size, err := e.encode(c)
	if err != nil {
		return err
	}
	c.pages = append(c.pages, page)
	c.locations = append(c.locations,
		format.PageLocation{Offset: c.meta.TotalCompressedSize, CompressedPageSize: int32(len(page)), FirstRowIndex: c.firstRow})
	c.meta.NumValues += int64(c.values)
	c.meta.Statistics.NullCount += int64(c.nulls)
	c.meta.TotalUncompressedSize += int64(size)
	c.meta.TotalCompressedSize += int64(len(page))
	if c.index == nil {
		c.index = c.leaf.NewColumnIndexer(indexBoundBytes)
	}
	b := c.pageBounds
	c.index.IndexPage(int64(c.values), int64(c.nulls), b.low, b.high)
	if !b.low.IsNull() {
		c.bounds.extend(c.leaf, b.low, b.high)
		c.fileBounds.extend(c.leaf, b.low, b.high)
	}
	c.plain, c.repetitions, c.definitions = c.plain[:0], c.repetitions[:0], c.definitions[:0]
	c.values, c.nulls, c.firstRow, c.pageBounds = 0, 0, rows, valueRange{}
	return nil
}

// endChunk returns the complete pages for a place in the file, and begins the next row group.
func (c *chunkWriter) endChunk(codec format.CompressionCodec, offset int64) chunk {
	done := c.chunk
	c.chunk, c.firstRow = chunk{}, 0
	m := &done.meta
	m.Type, m.PathInSchema, m.Codec, m.DataPageOffset = *c.leaf.PhysicalType(), c.path, codec, offset
	m.Encoding = []format.Encoding{format.Plain, format.RLE}
	for i := range done.locations {
		done.locations[i].Offset += offset
	}
	low, high := done.bounds.low.AppendBytes([]byte{}), done.bounds.high.AppendBytes([]byte{}) // an empty string is not nil
	if !done.hasNaN && !done.bounds.low.IsNull() && max(len(low), len(high)) <= maxBoundBytes {
		m.Statistics.MinValue, m.Statistics.MaxValue = low, high
	}
	return done
}

package shuffle

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
)

// A file consists of blocks, an index and a footer. Integers are little-endian.
//
//	block    elements of one channel: a kind in 1 byte, a length in 4, and a batch, a watermark or a trace
//	index    for each block: its channel in 4 bytes, its size in 4, its CRC-32C in 4
//	footer   the size of the index in 8 bytes, its CRC-32C in 4
//
// A trace has a block of its own, whose channel has traceFlag. So release 0.5, which takes its kind for damage, skips it.
const (
	kindBatch, kindWatermark, kindTrace = 1, 2, 3

	traceFlag uint32 = 1 << 31

	elementHead = 5
	traceSize   = 32 // the two IDs, and the time
	indexEntry  = 12
	footerSize  = 12
)

// The open blocks of a Writer share bufferBytes, but each may grow to at least minBlock, and is full at maxBlock.
const bufferBytes, minBlock, maxBlock = 8 << 20, 32 << 10, 1 << 20

// maxElement is the most bytes of an encoded batch, so that the size of a block fits in its index entry.
const maxElement = 1 << 30

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Writer writes the channels of one Output to a file. It implements operators.Shipper, and commits the file when all channels
// have ended.
type Writer struct {
	dir       Dir
	name      string
	codec     codec.BatchCodec
	broadcast bool
	fail      func(err error)
	file      checkpoint.Writer // nil before the first block, and after the end
	blocks    [][]byte          // by channel
	spare     []flow.Batch
	open      int // channels that have not ended
	index     []byte
}

// Create returns a Writer. With broadcast set, all channels carry the same, and only the first is stored. fail must not return.
func (d Dir) Create(o Output, channels int, broadcast bool, c codec.BatchCodec, fail func(err error)) *Writer {
	return &Writer{
		dir: d, name: d.file(o), codec: c, broadcast: broadcast, fail: fail,
		blocks: make([][]byte, channels), spare: make([]flow.Batch, channels), open: channels,
	}
}

// Empty implements operators.Shipper.
func (w *Writer) Empty(channel int) flow.Batch {
	b := w.spare[channel]
	if w.spare[channel] = nil; b != nil {
		b.Reset()
	}
	return b
}

// Ship implements operators.Shipper. Barriers and idleness mean nothing to a later reader, and are dropped.
func (w *Writer) Ship(channel int, e flow.Element) {
	block, stored := w.blocks[channel], channel == 0 || !w.broadcast
	switch e := e.(type) {
	case flow.Batch:
		if w.spare[channel] = e; !stored {
			return
		}
		start := len(block) + elementHead
		var err error
		if block, err = w.codec.Append(append(block, kindBatch, 0, 0, 0, 0), e); err == nil && len(block)-start > maxElement {
			err = fmt.Errorf("a batch has more than %d bytes", maxElement)
		}
		if err != nil {
			w.fail(&operators.Failed{Err: fmt.Errorf("records cannot be written to a shuffle file: %w", err)})
		}
		binary.LittleEndian.PutUint32(block[start-4:], uint32(len(block)-start))
	case flow.Watermark:
		if stored {
			block = binary.LittleEndian.AppendUint64(append(block, kindWatermark, 8, 0, 0, 0), uint64(e.Time))
		}
	case flow.Trace:
		if stored {
			w.flush(channel)
			trace := append(append([]byte{kindTrace, traceSize, 0, 0, 0}, e.ID[:]...), e.Span[:]...)
			w.writeBlock(uint32(channel)|traceFlag, binary.LittleEndian.AppendUint64(trace, uint64(e.Sent)))
		}
		return
	case flow.EndOfInput:
		w.flush(channel)
		if w.open--; w.open == 0 {
			w.commit()
		}
		return
	}
	if w.blocks[channel] = block; len(block) >= min(max(bufferBytes/len(w.blocks), minBlock), maxBlock) {
		w.flush(channel)
	}
}

func (w *Writer) flush(channel int) {
	block := w.blocks[channel]
	if len(block) == 0 {
		return
	}
	w.writeBlock(uint32(channel), block)
	w.blocks[channel] = block[:0]
}

func (w *Writer) writeBlock(channel uint32, block []byte) {
	w.write(block)
	for _, v := range []uint32{channel, uint32(len(block)), crc32.Checksum(block, castagnoli)} {
		w.index = binary.LittleEndian.AppendUint32(w.index, v)
	}
}

func (w *Writer) commit() {
	tail := binary.LittleEndian.AppendUint64(w.index, uint64(len(w.index)))
	w.write(binary.LittleEndian.AppendUint32(tail, crc32.Checksum(w.index, castagnoli)))
	w.must(w.file.Commit())
	w.file, w.index = nil, nil
	clear(w.blocks)
	clear(w.spare)
}

func (w *Writer) write(data []byte) {
	if w.file == nil {
		file, err := w.dir.Store.Create(w.name)
		w.must(err)
		w.file = file
	}
	_, err := w.file.Write(data)
	w.must(err)
}

func (w *Writer) must(err error) {
	if err != nil {
		w.fail(fmt.Errorf("cannot write shuffle file %s to execution.checkpointing.dir: %w", w.name, err))
	}
}

// Close discards the file unless it was committed.
func (w *Writer) Close() error {
	if w.file != nil {
		w.file.Abort()
		w.file = nil
	}
	return nil
}

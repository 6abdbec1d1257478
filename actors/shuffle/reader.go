package shuffle

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
)

// Read passes the batches and watermarks of one channel of an Output to deliver, until that returns an error. deliver may keep
// them. The channel of a broadcast is 0. The error for a damaged file wraps checkpoint.ErrDamaged.
// What seems damaged is read again. No block is delivered before its checksum is checked, and none twice.
func (d Dir) Read(o Output, channel int, c codec.BatchCodec, deliver func(e flow.Element) error) error {
	var next int64 // the offset after the last block that was delivered
	var failed error
	err := checkpoint.Reread(d.Sleep, func() error {
		f, err := d.Store.Open(d.file(o))
		if err != nil {
			return err
		}
		defer f.Close()
		return read(f, channel, next, func(block []byte, end int64) bool {
			next, failed = end, decode(block, c, deliver)
			return failed == nil
		})
	})
	if err := cmp.Or(failed, err); err != nil {
		return fmt.Errorf("shuffle file %s: %w", d.file(o), err)
	}
	return nil
}

// read passes the blocks of a channel that begin at offset from or later to take, until that returns false.
func read(f checkpoint.File, channel int, from int64, take func(block []byte, end int64) bool) error {
	footer, err := readAt(f, nil, f.Size()-footerSize, footerSize)
	if err != nil {
		return err
	}
	size := int64(binary.LittleEndian.Uint64(footer))
	index, err := readAt(f, nil, f.Size()-footerSize-size, size)
	if err != nil {
		return err
	}
	if size%indexEntry != 0 || crc32.Checksum(index, castagnoli) != binary.LittleEndian.Uint32(footer[8:]) {
		return fmt.Errorf("%w: its index has a wrong checksum", checkpoint.ErrDamaged)
	}
	var block []byte
	end := int64(0)
	for entry := range slices.Chunk(index, indexEntry) {
		offset := end
		end += int64(binary.LittleEndian.Uint32(entry[4:]))
		if int(binary.LittleEndian.Uint32(entry)&^traceFlag) != channel || offset < from {
			continue
		}
		if block, err = readAt(f, block, offset, end-offset); err != nil {
			return err
		}
		if crc32.Checksum(block, castagnoli) != binary.LittleEndian.Uint32(entry[8:]) {
			return fmt.Errorf("%w: the block at offset %d has a wrong checksum", checkpoint.ErrDamaged, offset)
		}
		if !take(block, end) {
			return nil
		}
	}
	if end != f.Size()-footerSize-size { // a file that is cut off after zeros would otherwise pass for an empty one
		return fmt.Errorf("%w: its index covers %d of %d bytes", checkpoint.ErrDamaged, end, f.Size())
	}
	return nil
}

func readAt(f checkpoint.File, buf []byte, offset, size int64) ([]byte, error) {
	if offset < 0 || size < 0 || size > f.Size()-offset {
		return nil, fmt.Errorf("%w: it is cut off at %d bytes", checkpoint.ErrDamaged, f.Size())
	}
	buf = slices.Grow(buf[:0], int(size))[:size]
	if size == 0 {
		return buf, nil
	}
	if n, err := f.ReadAt(buf, offset); n < len(buf) {
		return nil, err
	}
	return buf, nil
}

func decode(block []byte, c codec.BatchCodec, deliver func(e flow.Element) error) (err error) {
	for len(block) > 0 && err == nil {
		if len(block) < elementHead || int64(binary.LittleEndian.Uint32(block[1:])) > int64(len(block)-elementHead) {
			return fmt.Errorf("%w: an element is cut off", checkpoint.ErrDamaged)
		}
		kind, payload := block[0], block[elementHead:][:binary.LittleEndian.Uint32(block[1:])]
		switch block = block[elementHead+len(payload):]; {
		case kind == kindWatermark && len(payload) == 8:
			err = deliver(flow.Watermark{Time: flow.Time(binary.LittleEndian.Uint64(payload))})
		case kind == kindTrace && len(payload) == traceSize:
			sent := int64(binary.LittleEndian.Uint64(payload[24:]))
			err = deliver(flow.Trace{ID: flow.TraceID(payload), Span: flow.SpanID(payload[16:]), Sent: sent})
		case kind == kindBatch:
			var b flow.Batch
			if b, err = c.Decode(payload, nil); err != nil {
				return &operators.Failed{Err: fmt.Errorf("records cannot be decoded: %w", err)}
			}
			err = deliver(b)
		default:
			return fmt.Errorf("%w: an element of kind %d", checkpoint.ErrDamaged, kind)
		}
	}
	return err
}

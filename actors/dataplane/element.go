package dataplane

import (
	"encoding/binary"
	"fmt"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
)

// elementKind says what the payload of a DATA message is.
type elementKind uint8

const (
	none      elementKind = iota
	batch                 // by the channel's codec
	watermark             // time in 8 bytes, idle in 1
	barrier               // checkpoint in 8 bytes, kind in 1, what it builds on in 8, the name of a directory or nothing
	end                   // nothing
	trace                 // its id, the span and the time
)

// overdraft is added to the kind of an element that may be sent without credit.
const overdraft elementKind = 0x80

// leastCredit is how low an element of this kind may take the credit of its channel.
func (k elementKind) leastCredit() int32 {
	if k&overdraft != 0 {
		return -maxCredit
	}
	return 0
}

// signalBytes is the length of the payload of watermarks, barrierBytes the least of barriers.
const signalBytes, barrierBytes = 9, 17

// traceBytes is that of traces.
const traceBytes = 32

// appendElement writes e behind b.
func appendElement(b []byte, c codec.BatchCodec, e flow.Element) ([]byte, elementKind, error) {
	switch e := e.(type) {
	case flow.Batch:
		b, err := c.Append(b, e)
		return b, batch, err
	case flow.Watermark:
		idle := byte(0)
		if e.Idle {
			idle = 1
		}
		return append(binary.LittleEndian.AppendUint64(b, uint64(e.Time)), idle), watermark, nil
	case flow.Barrier:
		b = append(binary.LittleEndian.AppendUint64(b, uint64(e.Checkpoint)), byte(e.Kind))
		return append(binary.LittleEndian.AppendUint64(b, uint64(e.Since)), e.Elsewhere...), barrier, nil
	case flow.EndOfInput:
		return b, end, nil
	case flow.Trace:
		return binary.LittleEndian.AppendUint64(append(append(b, e.ID[:]...), e.Span[:]...), uint64(e.Sent)), trace, nil
	}
	return b, none, fmt.Errorf("a %T cannot be sent to another process", e)
}

// readElement reads an element other than a batch.
func readElement(kind elementKind, b []byte) (flow.Element, error) {
	want := signalBytes
	switch kind {
	case end:
		want = 0
	case trace:
		want = traceBytes
	case barrier:
		want = barrierBytes
	}
	if len(b) != want && (kind != barrier || len(b) < want) {
		return nil, fmt.Errorf("%w: an element of kind %d has %d bytes", errGarbage, kind, len(b))
	}
	switch kind {
	case watermark:
		if b[8] > 1 {
			return nil, fmt.Errorf("%w: a watermark of kind %d", errGarbage, b[8])
		}
		return flow.Watermark{Time: flow.Time(binary.LittleEndian.Uint64(b)), Idle: b[8] == 1}, nil
	case barrier:
		if flow.BarrierKind(b[8]) > flow.Commit {
			return nil, fmt.Errorf("%w: a barrier of kind %d", errGarbage, b[8])
		}
		return flow.Barrier{
			Checkpoint: flow.CheckpointID(binary.LittleEndian.Uint64(b)), Kind: flow.BarrierKind(b[8]),
			Since: flow.CheckpointID(binary.LittleEndian.Uint64(b[signalBytes:])), Elsewhere: string(b[barrierBytes:]),
		}, nil
	case end:
		return flow.EndOfInput{}, nil
	case trace:
		t := flow.Trace{Sent: int64(binary.LittleEndian.Uint64(b[24:]))}
		copy(t.ID[:], b)
		copy(t.Span[:], b[16:])
		return t, nil
	}
	return nil, fmt.Errorf("%w: an element of kind %d", errGarbage, kind)
}

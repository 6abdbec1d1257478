package jars

import (
	"encoding/binary"
	"errors"
	"io"
)

// A frame is the length of its body in 4 bytes, an operation in 1, and the body. Numbers are big-endian, and strings
// follow their length in 4 bytes. A session has one request in flight. The JVM answers with any number of partial
// replies, and then replyDone or replyFailed. Only replyWake comes unasked. Both sides are of one release, so the
// protocol has no version. Wire.java has the same numbers.
const (
	opMain       = iota + 1 // class, directory, detached, arguments, settings → a call, or nothing when main() has returned
	opAnswer                // to a call: success, bytes → as opMain. Or to replyGet or replyScan, within their request
	opStart                 // of coordinators: fresh, each vertex's parallelism, their states, checkpoint → elements
	opCoordinate            // elements → elements
	opOpen                  // vertex, the subtask's place, each vertex's parallelism, restored operator state → whether it wants opFull
	opInput                 // elements → a byte if the watermark has to wait; also runs the timers that are due
	opEvent                 // from the coordinator
	opPoll                  // most records → outcome, records so far
	opFinish                // the input has ended → a byte if it has to be repeated
	opSnapshot              // checkpoint, last → operator state, checksum of the head's
	opCompleted             // checkpoint
	opClose                 // the job's last checkpoint is complete
	opLookup                // first: query, number, the subtask's place. Then keys → for each, a count and rows
	opFull                  // whether the subtask's outputs are full
	opEndInput              // an input that has ended before the other
)

const (
	replyDone    = iota + 1
	replyFailed  // permanent, outage, message; it ends the session
	replyOutput  // elements
	replyChanges // of keyed state: table, and then key, present, value
	replyGet     // table, keys → present and value, for at least the first key
	replyScan    // table, prefix that begins with a key group → entries visited, keys
	replyEvent   // to the coordinator
	replyMetrics // kind, name, value
	replyBlocked // whether the chain takes no input until an event comes
	replyWake    // a timer is due, a source has records, or a coordinator has elements
)

// The calls of a program. Each begins with the number of a job.
const (
	callSubmit      = iota // a job as JSON → number, ID
	callAwait              // → a byte if the job has ended
	callState              // → its name
	callCancel             // → nothing
	callSavepoint          // directory, stop, drain → location
	callSQL                // a request of a table environment → its reply
	callCoordinator        // request → response
)

// The elements of opCoordinate and of its reply.
const (
	coordinateEvent    = iota // vertex, subtask, event
	coordinateSnapshot        // checkpoint; in a reply also the state of each vertex
	coordinateEnded           // checkpoint, completed
)

// The first byte of an event between a subtask and the coordinator.
const (
	eventHello        = iota // the first in each direction; the coordinator's has its offset
	eventOperator            // step, Flink's OperatorEvent
	eventAccumulators        // final, their values
	eventCollect             // ticket, and a request of executeAndCollect or its response
)

// The elements of opInput and replyOutput.
const (
	elementRecord    = iota // the input, or the output and the key group; time, bytes
	elementWatermark        // time, idle
)

const (
	headerBytes = 5
	// frameBytes is the size from which a request with records or state is sent, and the next one begun.
	frameBytes = 256 << 10
	// maxFrame, in bytes, is the most that a Java array holds.
	maxFrame = 1<<31 - 1
)

var (
	be         = binary.BigEndian
	errDamaged = errors.New("the JVM has sent a damaged frame")
)

// frame is a request that is being written.
type frame []byte

func (f *frame) begin(op byte) *frame { *f = append((*f)[:0], 0, 0, 0, 0, op); return f }
func (f *frame) int8(n int) *frame    { *f = append(*f, byte(n)); return f }
func (f *frame) int16(n int) *frame   { *f = be.AppendUint16(*f, uint16(n)); return f }
func (f *frame) int32(n int) *frame   { *f = be.AppendUint32(*f, uint32(n)); return f }
func (f *frame) int64(n int64) *frame { *f = be.AppendUint64(*f, uint64(n)); return f }

func (f *frame) bytes(b []byte) *frame { *f = append(*f.int32(len(b)), b...); return f }
func (f *frame) text(s string) *frame  { *f = append(*f.int32(len(s)), s...); return f }

func (f *frame) bool(b bool) *frame {
	if b {
		return f.int8(1)
	}
	return f.int8(0)
}

// body is a reply that is being read. After its end all values are zero, and err is set.
type body struct {
	rest []byte
	err  error
}

func (b *body) more() bool { return len(b.rest) > 0 }

func (b *body) take(n int) []byte {
	if n < 0 || n > len(b.rest) {
		b.rest, b.err = nil, errDamaged
		return make([]byte, 8)
	}
	taken := b.rest[:n:n]
	b.rest = b.rest[n:]
	return taken
}

func (b *body) int8() int     { return int(b.take(1)[0]) }
func (b *body) bool() bool    { return b.int8() != 0 }
func (b *body) int16() int    { return int(be.Uint16(b.take(2))) }
func (b *body) int32() int    { return int(int32(be.Uint32(b.take(4)))) }
func (b *body) int64() int64  { return int64(be.Uint64(b.take(8))) }
func (b *body) bytes() []byte { return b.take(b.int32()) }

// reply is a frame from the JVM. Its body is never reused, so records may point into it.
type reply struct {
	op   byte
	body []byte
}

func readReply(r io.Reader) (reply, error) {
	var header [headerBytes]byte
	if _, err := io.ReadFull(r, header[:]); err != nil {
		return reply{}, err
	}
	size, op := be.Uint32(header[:]), header[4]
	if size > maxFrame || op < replyDone || op > replyWake {
		return reply{}, errDamaged
	}
	next := reply{op, make([]byte, size)}
	_, err := io.ReadFull(r, next.body)
	return next, err
}

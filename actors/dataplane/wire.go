package dataplane

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"

	"github.com/weirstream/weir/flow"
)

// protocol is the version of everything in this file. Ends with different ones refuse each other.
const protocol = 5

// Limits of messages, in bytes.
const (
	headerBytes = 24
	// maxName bounds names of clusters, members and jobs.
	maxName = 256
	// maxText bounds what a peer may say in words.
	maxText = 1 << 10
	// maxFingerprint bounds the fingerprint of a codec; codec's are shorter.
	maxFingerprint = 2 << 10
	// maxControl bounds the payload of all messages but DATA.
	maxControl = 4 << 10
)

// maxCredit bounds the frames that a consumer grants for one channel and that are not sent yet: far above any lane, and a
// bound to what a peer that grants and never reads can make this process queue.
const maxCredit = 1 << 10

// messageType is the second byte of a message.
type messageType uint8

const (
	hello messageType = iota + 1
	refuse
	open
	data
	credit
	closing
	ping
	limiting
	lastType = limiting
)

var typeNames = [...]string{"", "HELLO", "REFUSE", "OPEN", "DATA", "CREDIT", "CLOSE", "PING", "LIMIT"}

func (t messageType) String() string {
	if t >= hello && t <= lastType {
		return typeNames[t]
	}
	return fmt.Sprintf("message of type %d", uint8(t))
}

// header is in front of every message:
//
//	'W', type, kind of element, 0, length of the payload in 4 bytes, channel in 4, checksum of the rest in 4, number in 8
//
// all little-endian. Number is the sequence number of DATA, the frames that a CREDIT grants, and the version of a HELLO. Of a LIMIT
// it has the rows of a frame in its upper half, and the frames in flight in its lower half.
type header struct {
	kind    messageType
	element elementKind
	length  int
	channel uint32
	number  uint64
}

const magic = 'W'

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

func sumOf(b []byte) uint32 {
	return crc32.Update(crc32.Checksum(b[:12], castagnoli), castagnoli, b[16:headerBytes])
}

// put writes h to the first headerBytes of b.
func (h header) put(b []byte) {
	b[0], b[1], b[2], b[3] = magic, byte(h.kind), byte(h.element), 0
	binary.LittleEndian.PutUint32(b[4:], uint32(h.length))
	binary.LittleEndian.PutUint32(b[8:], h.channel)
	binary.LittleEndian.PutUint64(b[16:], h.number)
	binary.LittleEndian.PutUint32(b[12:], sumOf(b))
}

// errGarbage is in the chain of errors about bytes that no end of this protocol sends.
var errGarbage = errors.New("garbage")

// parseHeader reads the header in front of b, which has headerBytes at least.
func parseHeader(b []byte) (header, error) {
	h := header{
		kind: messageType(b[1]), element: elementKind(b[2]), length: int(binary.LittleEndian.Uint32(b[4:])),
		channel: binary.LittleEndian.Uint32(b[8:]), number: binary.LittleEndian.Uint64(b[16:]),
	}
	switch {
	case b[0] != magic || binary.LittleEndian.Uint32(b[12:]) != sumOf(b):
		return h, fmt.Errorf("%w: % x is no header%s", errGarbage, b[:headerBytes], guess(b))
	case h.kind < hello || h.kind > lastType || b[3] != 0:
		return h, fmt.Errorf("%w: a %v", errGarbage, h.kind)
	}
	return h, nil
}

// guess says what b might be instead of a header.
func guess(b []byte) string {
	switch {
	case b[0] >= 20 && b[0] <= 23 && b[1] == 3:
		return "; it looks like TLS: is TLS on at one end only?"
	case bytes.HasPrefix(b, []byte("GET ")), bytes.HasPrefix(b, []byte("POST")), bytes.HasPrefix(b, []byte("HTTP")), bytes.HasPrefix(b, []byte("PRI ")):
		return "; it looks like HTTP: is this the address of another port?"
	}
	return ""
}

// greeting is the payload of a HELLO.
type greeting struct{ cluster, member string }

func (g greeting) append(b []byte) []byte { return appendText(appendText(b, g.cluster), g.member) }

func parseGreeting(b []byte) (g greeting, err error) {
	p := parser{b: b}
	g.cluster, g.member = p.text(maxName), p.text(maxName)
	return g, p.end("HELLO")
}

// opening is the payload of an OPEN.
type opening struct {
	Open
	fingerprint string
}

func (o opening) append(b []byte) []byte {
	b = appendText(b, string(o.To.Job))
	b = binary.LittleEndian.AppendUint64(b, uint64(o.To.Attempt))
	for _, n := range []int{int(o.To.Subtask.Vertex), o.To.Subtask.Index, o.Lane} {
		b = binary.LittleEndian.AppendUint32(b, uint32(n))
	}
	return appendText(b, o.fingerprint)
}

func parseOpening(b []byte) (o opening, err error) {
	p := parser{b: b}
	o.To.Job = flow.JobID(p.text(maxName))
	o.To.Attempt = flow.Attempt(p.uint64())
	o.To.Subtask.Vertex, o.To.Subtask.Index = flow.VertexID(p.uint32()), int(p.uint32())
	o.Lane = int(p.uint32())
	o.fingerprint = p.text(maxFingerprint)
	return o, p.end("OPEN")
}

// appendText writes a length of two bytes and s.
func appendText(b []byte, s string) []byte {
	return append(binary.LittleEndian.AppendUint16(b, uint16(len(s))), s...)
}

// parser takes a payload apart. After the first mistake it returns zeroes.
type parser struct {
	b   []byte
	bad bool
}

func (p *parser) take(n int) []byte {
	if p.bad || len(p.b) < n {
		p.bad = true
		return make([]byte, min(n, 8))
	}
	var b []byte
	b, p.b = p.b[:n], p.b[n:]
	return b
}

func (p *parser) uint64() uint64 { return binary.LittleEndian.Uint64(p.take(8)) }
func (p *parser) uint32() uint32 { return binary.LittleEndian.Uint32(p.take(4)) }

func (p *parser) text(limit int) string {
	n := int(binary.LittleEndian.Uint16(p.take(2)))
	if n > limit {
		p.bad = true
	}
	if p.bad || n == 0 {
		return ""
	}
	return string(p.take(n))
}

// end reports whether the payload was what it should be, all of it.
func (p *parser) end(what string) error {
	if p.bad || len(p.b) > 0 {
		return fmt.Errorf("%w: the payload of %s is damaged", errGarbage, what)
	}
	return nil
}

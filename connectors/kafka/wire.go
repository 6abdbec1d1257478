package kafka

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
)

// formatVersion begins everything of this package that a checkpoint keeps.
const formatVersion = 1

// splitWithID is the format of a split whose topic's ID is known: the fields of formatVersion, and then the ID.
const splitWithID = 2

// maxName bounds the names in it, in bytes: topics have at most 249, transactional ids and what else is named a few hundred.
const maxName = 1 << 15

// noEnd is the end of a split without one.
const noEnd = math.MaxInt64

// splitState says which partition a split is, and how far it was read.
type splitState struct {
	part partition
	id   topicID
	next int64 // offset to read next
	end  int64 // offset behind the last one to read; noEnd for none
	skip int   // records of the message at next that were emitted already
}

func (s splitState) encode() []byte {
	b := appendString([]byte{formatVersion}, s.part.topic)
	b = binary.AppendUvarint(b, uint64(s.part.n))
	b = binary.AppendUvarint(b, uint64(s.next))
	b = binary.AppendUvarint(b, uint64(s.end))
	b = binary.AppendUvarint(b, uint64(s.skip))
	if s.id != (topicID{}) {
		b[0] = splitWithID
		b = append(b, s.id[:]...)
	}
	return b
}

func decodeSplit(b []byte) (splitState, error) {
	d := decoder{b: b}
	var id topicID
	if idAt := len(b) - len(id); idAt > 0 && b[0] == splitWithID {
		id, d.b = topicID(b[idAt:]), b[1:idAt]
	} else {
		d.version()
	}
	s := splitState{part: partition{d.string(), int32(d.upTo(math.MaxInt32))}, next: d.upTo(noEnd), end: d.upTo(noEnd), skip: int(d.upTo(math.MaxInt32))}
	s.id = id
	if d.finish(); d.err == nil && s.part.topic == "" {
		d.fail()
	}
	return s, d.err
}

func appendString(b []byte, s string) []byte {
	return append(binary.AppendUvarint(b, uint64(len(s))), s...)
}

var errNotOurs = errors.New("these bytes were not written by this connector: the checkpoint is damaged or belongs to another operator")

// decoder reads what was appended. After a fault err is set and everything reads as zero.
type decoder struct {
	b   []byte
	err error
}

func (d *decoder) fail() {
	d.b = nil
	if d.err == nil {
		d.err = errNotOurs
	}
}

func (d *decoder) version() {
	if len(d.b) == 0 {
		d.fail()
		return
	}
	if d.b[0] != formatVersion {
		d.err = fmt.Errorf("unknown format %d (supported: %d): it was written by another release", d.b[0], formatVersion)
		d.b = nil
		return
	}
	d.b = d.b[1:]
}

func (d *decoder) upTo(most int64) int64 {
	v, n := binary.Uvarint(d.b)
	if n <= 0 || v > uint64(most) {
		d.fail()
		return 0
	}
	d.b = d.b[n:]
	return int64(v)
}

func (d *decoder) string() string {
	n := d.upTo(maxName)
	if n > int64(len(d.b)) {
		d.fail()
		return ""
	}
	s := string(d.b[:n])
	d.b = d.b[n:]
	return s
}

func (d *decoder) finish() {
	if d.err == nil && len(d.b) > 0 {
		d.fail()
	}
}

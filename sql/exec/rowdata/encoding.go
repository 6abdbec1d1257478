package rowdata

import (
	"encoding/binary"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
)

// AppendInt appends v as a signed varint.
func AppendInt(buf []byte, v int64) []byte { return binary.AppendVarint(buf, v) }

// AppendText appends the length of s as a signed varint, and then s.
func AppendText(buf []byte, s string) []byte {
	return append(binary.AppendVarint(buf, int64(len(s))), s...)
}

// Decoder reads what the Append functions of this file have written. On invalid input it sets Damaged and returns zero
// values from then on, so a caller checks only once, at the end.
type Decoder struct {
	Buf     []byte // the unread input
	Damaged bool
}

// Int reads what AppendInt has written.
func (d *Decoder) Int() int64 {
	if b := d.Buf; len(b) > 0 && b[0] < 0x80 { // most have one byte
		d.Buf = b[1:]
		return int64(b[0]>>1) ^ -int64(b[0]&1)
	}
	v, w := binary.Varint(d.Buf)
	if w <= 0 {
		d.Damaged, d.Buf = true, nil
		return 0
	}
	d.Buf = d.Buf[w:]
	return v
}

// Count reads the length of a list whose items take at least one byte each. It rejects a length that exceeds the rest
// of the input.
func (d *Decoder) Count() int {
	n := d.Int()
	if n < 0 || n > int64(len(d.Buf)) {
		d.Damaged, d.Buf = true, nil
		return 0
	}
	return int(n)
}

// Text reads what AppendText has written, as a copy.
func (d *Decoder) Text() string { return string(d.Bytes()) }

// Bytes is Text without the copy.
func (d *Decoder) Bytes() []byte {
	n := d.Count()
	b := d.Buf[:n:n]
	d.Buf = d.Buf[n:]
	return b
}

// Rest returns the unread input, or state.ErrDamaged.
func (d *Decoder) Rest() ([]byte, error) {
	if d.Damaged {
		return nil, state.ErrDamaged
	}
	return d.Buf, nil
}

// AppendKeyGroups appends a range of key groups.
func AppendKeyGroups(buf []byte, r flow.KeyGroupRange) []byte {
	return AppendInt(AppendInt(buf, int64(r.From)), int64(r.To))
}

// KeyGroups reads what AppendKeyGroups has written.
func (d *Decoder) KeyGroups() flow.KeyGroupRange {
	return flow.KeyGroupRange{From: int(d.Int()), To: int(d.Int())}
}

// StampMarker is a byte that precedes an encoded value if that includes access times ("stamps") for a time to live. A
// value without them has no marker, as in older releases. The two cannot be confused: the byte 1 is the signed varint
// -1, and a value without a marker begins with a count, which is never negative.
const StampMarker = 1

// StampMarker consumes a StampMarker, and reports whether there was one.
func (d *Decoder) StampMarker() bool {
	if len(d.Buf) == 0 || d.Buf[0] != StampMarker {
		return false
	}
	d.Buf = d.Buf[1:]
	return true
}

// AppendLastAccess appends a StampMarker and the access time of a key, to precede its value. It appends nothing if that
// time is 0.
func AppendLastAccess(buf []byte, lastAccess flow.Time) []byte {
	if lastAccess == 0 {
		return buf
	}
	return AppendInt(append(buf, StampMarker), int64(lastAccess))
}

// LastAccess reads what AppendLastAccess has written.
func (d *Decoder) LastAccess() flow.Time {
	if !d.StampMarker() {
		return 0
	}
	return flow.Time(d.Int())
}

package rowdata

import (
	"encoding/binary"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
)

// StampMarker precedes an encoded value that has times which older releases did not write. It is the varint -1, and
// values without it begin with a count.
const StampMarker = 1

// StampMarker consumes a StampMarker, if there is one.
func (d *Decoder) StampMarker() bool {
	if len(d.Buf) == 0 || d.Buf[0] != StampMarker {
		return false
	}
	d.Buf = d.Buf[1:]
	return true
}

// AppendLastAccess writes the time of a key's last row in front of its value, unless that time is 0.
func AppendLastAccess(buf []byte, seen flow.Time) []byte {
	if seen == 0 {
		return buf
	}
	return AppendInt(append(buf, StampMarker), int64(seen))
}

// LastAccess reads what AppendLastAccess has written.
func (d *Decoder) LastAccess() flow.Time {
	if !d.StampMarker() {
		return 0
	}
	return flow.Time(d.Int())
}

func AppendKeyGroups(buf []byte, r flow.KeyGroupRange) []byte {
	return AppendInt(AppendInt(buf, int64(r.From)), int64(r.To))
}

func (d *Decoder) KeyGroups() flow.KeyGroupRange {
	return flow.KeyGroupRange{From: int(d.Int()), To: int(d.Int())}
}

// Decoder reads what the append functions below have written. bad is set when something does not parse; what is read then is zero.
type Decoder struct {
	Buf     []byte
	Damaged bool
}

func (d *Decoder) Int() int64 {
	v, w := binary.Varint(d.Buf)
	if w <= 0 {
		d.Damaged, d.Buf = true, nil
		return 0
	}
	d.Buf = d.Buf[w:]
	return v
}

// Count reads the number of things that take a byte at least.
func (d *Decoder) Count() int {
	n := d.Int()
	if n < 0 || n > int64(len(d.Buf)) {
		d.Damaged, d.Buf = true, nil
		return 0
	}
	return int(n)
}

func (d *Decoder) Text() string { return string(d.Bytes()) }

func (d *Decoder) Bytes() []byte {
	n := d.Count()
	b := d.Buf[:n:n]
	d.Buf = d.Buf[n:]
	return b
}

func AppendInt(buf []byte, v int64) []byte { return binary.AppendVarint(buf, v) }

func AppendText(buf []byte, s string) []byte {
	return append(binary.AppendVarint(buf, int64(len(s))), s...)
}

// Rest is what was not read, or an error.
func (d *Decoder) Rest() ([]byte, error) {
	if d.Damaged {
		return nil, state.ErrDamaged
	}
	return d.Buf, nil
}

package accum

import (
	"encoding/binary"
	"slices"
	"unsafe"

	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// This file has two encodings of the accumulators of a group.
//
// Append and Read simply concatenate them, so the reader must have the same aggregates as the writer. OVER,
// MATCH_RECOGNIZE, the GROUP BY that is stored with its materialized table, and the pre-aggregation in exchanges use
// this one.
//
// AppendParts and ReadParts put each accumulator in a "part" that begins with its length, and AppendNames stores once
// which aggregate each part belongs to. A changed query can therefore keep the accumulators that it still has. The
// other GROUP BYs and window aggregation use this one. They have no ordered aggregates, so every Func is set.

// Append encodes the accumulators of a group, one after the other.
func (a *Aggregator) Append(buf []byte, p unsafe.Pointer) []byte {
	for i := range a.Specs {
		buf = a.AppendOne(buf, p, i)
	}
	return buf
}

// AppendOne encodes the accumulator of aggregate i.
func (a *Aggregator) AppendOne(buf []byte, p unsafe.Pointer, i int) []byte {
	if a.isOrdered(i) {
		return (*a.ordered(p, i)).Append(buf)
	}
	buf, err := a.Specs[i].Func.Append(buf, unsafe.Add(p, a.Offsets[i]))
	if err != nil {
		panic(err) // cannot happen: package aggregate guarantees that every accumulator can be encoded
	}
	return buf
}

// Read decodes what Append has written into a new group.
func (a *Aggregator) Read(d *rowdata.Decoder) unsafe.Pointer {
	p := a.NewGroup()
	for i := range a.Specs {
		a.ReadOne(d, p, i)
	}
	return p
}

// ReadOne decodes what AppendOne has written, unless d is damaged.
func (a *Aggregator) ReadOne(d *rowdata.Decoder, p unsafe.Pointer, i int) {
	var err error
	switch {
	case d.Damaged:
		return
	case a.isOrdered(i):
		d.Buf, err = (*a.ordered(p, i)).Read(d.Buf)
	default:
		d.Buf, err = a.Specs[i].Func.Read(d.Buf, unsafe.Add(p, a.Offsets[i]))
	}
	d.Damaged = err != nil
}

// lengthBytes is the size of the length that precedes each accumulator in AppendParts.
const lengthBytes = 4

// AppendParts encodes the accumulators of a group as parts. A part is its length, the accumulator, and the access times
// of its values if those expire one by one. AppendParts only reads, so a snapshot may call it on another goroutine.
func (a *Aggregator) AppendParts(buf []byte, p unsafe.Pointer) []byte {
	for i := range a.Specs {
		from := len(buf) + lengthBytes
		part, err := a.Specs[i].Func.Append(append(buf, make([]byte, lengthBytes)...), unsafe.Add(p, a.Offsets[i]))
		if err == nil {
			part, err = a.appendStamps(part, p, i)
		}
		if err != nil {
			panic(err) // cannot happen: package aggregate guarantees that every accumulator can be encoded
		}
		binary.LittleEndian.PutUint32(part[from-lengthBytes:], uint32(len(part)-from))
		buf = part
	}
	return buf
}

// ReadParts decodes what AppendParts has written into a new group. Stored part k belongs to the aggregate
// Specs[Written[k]]. Aggregates without a stored part stay empty.
func (a *Aggregator) ReadParts(d *rowdata.Decoder) unsafe.Pointer {
	p := a.NewGroup()
	for _, i := range a.Written {
		if len(d.Buf) < lengthBytes || uint64(binary.LittleEndian.Uint32(d.Buf)) > uint64(len(d.Buf)-lengthBytes) {
			d.Damaged = true
			return p
		}
		end := lengthBytes + int(binary.LittleEndian.Uint32(d.Buf))
		part := d.Buf[lengthBytes:end:end]
		d.Buf = d.Buf[end:]
		if i < 0 { // the query no longer has this aggregate
			continue
		}
		rest, err := a.Specs[i].Func.Read(part, unsafe.Add(p, a.Offsets[i]))
		if err == nil {
			rest, err = a.readStamps(rest, p, i)
		}
		if err != nil || len(rest) > 0 {
			d.Damaged = true
			return p
		}
	}
	return p
}

// AppendNames writes the names of the aggregates, in the order in which AppendParts writes their accumulators.
func (a *Aggregator) AppendNames(buf []byte) []byte {
	buf = rowdata.AppendInt(buf, int64(len(a.Specs)))
	for _, s := range a.Specs {
		buf = rowdata.AppendText(buf, s.Name)
	}
	return buf
}

// MatchNames computes Written from the output of AppendNames. For each stored name it returns the index of the
// aggregate in Specs with that name, or -1 if there is none.
func (a *Aggregator) MatchNames(names []byte) ([]int, error) {
	d := rowdata.Decoder{Buf: names}
	taken, to := make([]bool, len(a.Specs)), []int{}
	for range d.Count() {
		name := d.Text()
		at := slices.IndexFunc(a.Specs, func(s opspec.Aggregate) bool { return s.Name == name })
		for at >= 0 && taken[at] { // two aggregates may have the same name: take the first that is still free
			next := slices.IndexFunc(a.Specs[at+1:], func(s opspec.Aggregate) bool { return s.Name == name })
			if next < 0 {
				at = -1
				break
			}
			at += 1 + next
		}
		if at >= 0 {
			taken[at] = true
		}
		to = append(to, at)
	}
	_, err := d.Rest()
	return to, err
}

// Fingerprint identifies the list of aggregates in the name of a state format.
func (a *Aggregator) Fingerprint() (name string) {
	for _, s := range a.Specs {
		name += "," + s.Name
	}
	return rowdata.ShortenFormat(name)
}

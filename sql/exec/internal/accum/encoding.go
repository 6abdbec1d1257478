package accum

import (
	"encoding/binary"
	"slices"
	"unsafe"

	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

func (a *Aggregator) Append(buf []byte, p unsafe.Pointer) []byte {
	for i := range a.Specs {
		if a.Specs[i].Func == nil {
			buf = (*a.ordered(p, i)).Append(buf)
			continue
		}
		var err error
		if buf, err = a.Specs[i].Func.Append(buf, unsafe.Add(p, a.Offsets[i])); err != nil {
			panic(err) // I3 of package aggregate
		}
	}
	return buf
}

// Read makes accumulators of what append has written.
func (a *Aggregator) Read(d *rowdata.Decoder) unsafe.Pointer {
	p := a.NewGroup()
	for i := range a.Specs {
		var err error
		if a.Specs[i].Func == nil {
			d.Buf, err = (*a.ordered(p, i)).Read(d.Buf)
		} else {
			d.Buf, err = a.Specs[i].Func.Read(d.Buf, unsafe.Add(p, a.Offsets[i]))
		}
		if err != nil {
			d.Damaged = true
			return p
		}
	}
	return p
}

// partLength is the bytes of the length in front of an accumulator.
const partLength = 4

// AppendParts is append with the length of each accumulator, so that one can be left out. Two goroutines may call it: see state.Frozen.
func (a *Aggregator) AppendParts(buf []byte, p unsafe.Pointer) []byte {
	for i := range a.Specs {
		from := len(buf) + partLength
		part, err := a.Specs[i].Func.Append(append(buf, make([]byte, partLength)...), unsafe.Add(p, a.Offsets[i]))
		if err == nil {
			part, err = a.appendStamps(part, p, i)
		}
		if err != nil {
			panic(err) // I3 of package aggregate
		}
		binary.LittleEndian.PutUint32(part[from-partLength:], uint32(len(part)-from))
		buf = part
	}
	return buf
}

// ReadParts reads what AppendParts has written. Accumulators that were not written stay as they are made.
func (a *Aggregator) ReadParts(d *rowdata.Decoder) unsafe.Pointer {
	p := a.NewGroup()
	for _, i := range a.Written {
		if len(d.Buf) < partLength || uint64(binary.LittleEndian.Uint32(d.Buf)) > uint64(len(d.Buf)-partLength) {
			d.Damaged = true
			return p
		}
		end := partLength + int(binary.LittleEndian.Uint32(d.Buf))
		part := d.Buf[partLength:end:end]
		d.Buf = d.Buf[end:]
		if i < 0 {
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

// AppendNames writes what AppendParts writes, by name.
func (a *Aggregator) AppendNames(buf []byte) []byte {
	buf = rowdata.AppendInt(buf, int64(len(a.Specs)))
	for _, s := range a.Specs {
		buf = rowdata.AppendText(buf, s.Name)
	}
	return buf
}

// MatchNames are for ReadParts: where the aggregates are now whose names AppendNames has written.
func (a *Aggregator) MatchNames(names []byte) ([]int, error) {
	d := rowdata.Decoder{Buf: names}
	taken, to := make([]bool, len(a.Specs)), []int{}
	for range d.Count() {
		name := d.Text()
		at := slices.IndexFunc(a.Specs, func(s opspec.Aggregate) bool { return s.Name == name })
		for at >= 0 && taken[at] { // two may have the same name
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

// Fingerprint names the functions in snapshots.
func (a *Aggregator) Fingerprint() (name string) {
	for _, s := range a.Specs {
		name += "," + s.Name
	}
	return rowdata.ShortenFormat(name)
}

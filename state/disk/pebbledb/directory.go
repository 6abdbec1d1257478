package pebbledb

import (
	"bytes"
	"encoding/binary"
	"fmt"

	"github.com/weirstream/weir/internal/fields"
	"github.com/weirstream/weir/state"
)

// A checkpoint's file contains sstables, byte for byte and one after the other. The directory of a table lists its
// layout and its slices. Package savepoint documents the format.

// directory describes a table in a checkpoint.
type directory struct {
	layout layout
	slices []storedSlice // the oldest first
}

// storedSlice is a slice of an sstable in a checkpoint.
type storedSlice struct {
	file         int // 0 is the file with the directory; then come the older ones that it names
	offset, size int64
	sum          uint32
	prefix       prefix
	keys         keyRange
}

func (d *directory) encode() []byte {
	b := fields.AppendInts(nil, len(d.layout))
	for _, p := range d.layout {
		b = fields.AppendInts(fields.AppendBytes(b, p.from), p.prefix)
	}
	for _, s := range d.slices {
		b = binary.LittleEndian.AppendUint32(fields.AppendInts(b, int64(s.file), s.offset, s.size), s.sum)
		b = fields.AppendBytes(fields.AppendBytes(fields.AppendInts(b, s.prefix), s.keys.from), s.keys.to)
	}
	return b
}

// parseDirectory keeps references to s.Directory.
func parseDirectory(s state.StoredRuns) (d directory, err error) {
	in := fields.NewReader(s.Directory)
	for i := range in.Count() {
		p := part{in.Bytes(), prefix(in.Int(maxPrefix))}
		if !in.Require(i == 0 && len(p.from) == 0 || i > 0 && bytes.Compare(d.layout[i-1].from, p.from) < 0) {
			break
		}
		d.layout = append(d.layout, p)
	}
	in.Require(len(d.layout) > 0)
	for in.More() {
		e := storedSlice{file: int(in.Int(int64(len(s.Files) - 1)))}
		size := s.Files[e.file].Size
		e.offset = in.Int(size)
		e.size, e.sum, e.prefix = in.Int(size-e.offset), in.Uint32(), prefix(in.Int(maxPrefix))
		if e.keys = (keyRange{in.Bytes(), in.Bytes()}); len(e.keys.to) == 0 {
			e.keys.to = nil
		}
		if in.Require(e.size > 0 && !e.keys.empty()) && len(d.layout) > 0 {
			for p := range d.layout.split(e.keys) {
				in.Require(p == e.prefix)
			}
		}
		d.slices = append(d.slices, e)
	}
	if !in.Done() {
		return d, fmt.Errorf("%s: %w: a directory of sstables does not parse, or names bytes that its files do not have",
			s.Files[0].Name, state.ErrDamaged)
	}
	return d, nil
}

// within lists the slices that have some of keys, clipped to them.
func (d *directory) within(keys keyRange) (some []storedSlice) {
	for _, s := range d.slices {
		if s.keys = s.keys.intersect(keys); !s.keys.empty() {
			some = append(some, s)
		}
	}
	return some
}

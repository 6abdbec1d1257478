package state

import (
	"fmt"
	"hash/crc32"
	"io"
	"slices"

	"github.com/weirstream/weir/flow"
)

// extend adds bytes to the section that was written last.
func (w *SnapshotWriter) extend(more []byte) error {
	w.Row(0)
	e := &w.index[len(w.index)-1]
	e.len, e.sum = e.len+int64(len(more)), crc32.Update(e.sum, castagnoli, more)
	if w.packer == nil || e.isRuns() {
		return w.raw(more)
	}
	return w.pack(more)
}

// Extents visits where each section lies in the file, in bytes, in the order of the file.
func (f *SnapshotFile) Extents(visit func(s Section, offset, size int64)) {
	for _, e := range f.index {
		visit(e.Section, e.off, e.stored())
	}
}

// unchanged reports whether there is something to restore, and no section of a state in another format or in runs.
func (r *Restore) unchanged(operator, name, format string) bool {
	other := func(f *SnapshotFile) bool {
		return slices.ContainsFunc(f.index, func(e entry) bool { return e.Operator == operator && e.Name == name && e.Format != format }) || f.InRuns(operator, name)
	}
	return r != nil && !slices.ContainsFunc(r.Files, func(f *SnapshotFile) bool { return other(f) || slices.ContainsFunc(f.older, other) })
}

// stream is entries for a state that is unchanged and whose sections may be larger than memory. ahead is that of sectionReader.
func (r *Restore) stream(operator, name string, groups flow.KeyGroupRange, ahead int, read func(group int, in *sectionReader, changed Hashes) error) error {
	for _, f := range r.Files {
		if r.Kept && f != r.Own {
			continue
		}
		err := f.layers(operator, name, groups.Contains, func(f *SnapshotFile, changed Hashes) error {
			for _, e := range f.index {
				if e.Operator != operator || e.Name != name || e.Kind != Keyed || !groups.Contains(e.KeyGroup) {
					continue
				}
				if err := read(e.KeyGroup, &sectionReader{from: f.open(e), entry: e, ahead: ahead}, changed); err != nil {
					return fmt.Errorf("%s: %v: %w", f.name, e.Section, err)
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// sectionReader parses a section without having all of it in memory. Its checksum is known only at the end, so what was parsed counts only if end
// returns nil.
type sectionReader struct {
	from   io.Reader
	entry  entry
	ahead  int    // how many bytes a parser gets at least, where the section has them
	buf    []byte // read and not parsed
	memory []byte // that buf is the end of
	reuse  bool   // parsers keep no references to buf
	parsed int64  // bytes
	sum    uint32
	err    error
}

func (r *sectionReader) unread() int64 { return r.entry.len - r.parsed - int64(len(r.buf)) }

// parse has parser take one item from the front of buf. parser is called again with more bytes if it fails or takes all.
func (r *sectionReader) parse(parser func(buf []byte) (rest []byte, err error)) {
	if len(r.buf) < r.ahead {
		r.fill()
	}
	for ; r.err == nil; r.fill() {
		rest, err := parser(r.buf)
		switch {
		case err == nil && (len(rest) > 0 || r.unread() == 0):
			r.buf, r.parsed = rest, r.parsed+int64(len(r.buf)-len(rest))
			return
		case r.unread() == 0:
			r.err = fmt.Errorf("%w: at byte %d: %w", ErrDamaged, r.parsed, err)
		}
	}
}

func (r *sectionReader) fill() {
	had := len(r.buf)
	n := int(min(r.unread(), int64(max(2*r.ahead, had))))
	if n == 0 || r.err != nil {
		return
	}
	if !r.reuse || cap(r.memory) < had+n {
		r.memory = make([]byte, 0, had+n)
	}
	r.buf = append(r.memory, r.buf...)[:had+n]
	r.err = readFull(r.from, r.buf[had:])
	r.sum = crc32.Update(r.sum, castagnoli, r.buf[had:])
	if r.err == nil && r.unread() == 0 && r.sum != r.entry.sum {
		r.err = fmt.Errorf("%w: checksum does not match", ErrDamaged)
	}
}

func (r *sectionReader) end() error {
	switch {
	case r.err != nil:
		return r.err
	case r.parsed != r.entry.len:
		return fmt.Errorf("%w: %d extra bytes after the last entry", ErrDamaged, r.entry.len-r.parsed)
	}
	return nil
}

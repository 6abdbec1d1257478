package state

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"math"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/fields"
)

// ErrDamaged is wrapped by every error that says that bytes of a snapshot are not what was written.
var ErrDamaged = errors.New("damaged snapshot")

// SnapshotFile reads one subtask's snapshot. It is not safe for concurrent use.
type SnapshotFile struct {
	name  string
	r     io.ReaderAt
	index []entry
	older []*SnapshotFile // what it builds on, the newest first

	tables   []*StoredTable
	runFiles []RunFile // that their runs lie in
}

// OpenSnapshot reads the index of a snapshot of size bytes; name is for error messages.
func OpenSnapshot(name string, r io.ReaderAt, size int64) (*SnapshotFile, error) {
	f := &SnapshotFile{name: name, r: r, runFiles: []RunFile{{Name: name, Size: size, Reader: r}}}
	if size < int64(len(snapshotMagic)+footerLen) {
		return nil, f.damaged("%d bytes are too short for a snapshot", size)
	}
	foot := make([]byte, footerLen)
	if _, err := r.ReadAt(foot, size-footerLen); err != nil && err != io.EOF {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	off, n := binary.LittleEndian.Uint64(foot), binary.LittleEndian.Uint64(foot[8:])
	magic := string(foot[20:])
	if err := f.checkMagic(magic); err != nil {
		return nil, err
	}
	if off > uint64(size) || n > uint64(size) || off+n+footerLen != uint64(size) {
		return nil, f.damaged("index at %d+%d of %d bytes", off, n, size)
	}
	b := make([]byte, n)
	if _, err := r.ReadAt(b, int64(off)); err != nil && err != io.EOF {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	if crc32.Checksum(b, castagnoli) != binary.LittleEndian.Uint32(foot[16:]) {
		return nil, f.damaged("checksum of the index does not match")
	}
	if err := f.parse(b, int64(off), magic == packedMagic); err != nil {
		return nil, err
	}
	if err := f.readTables(); err != nil {
		return nil, err
	}
	if magic != packedMagic && magic != f.magic() {
		return nil, f.damaged("its footer does not match its sections")
	}
	return f, nil
}

func (f *SnapshotFile) checkMagic(magic string) error {
	switch {
	case magic == snapshotMagic || magic == runs1Magic || magic == runsMagic || magic == packedMagic:
		return nil
	case magic > packedMagic && strings.HasPrefix(magic, "WEIRSNP"):
		return f.damaged("its format is %q and this release reads up to %q: restore it with the release that wrote it, or upgrade",
			magic, packedMagic)
	}
	return f.damaged("no footer")
}

// magic is the one that fits the sections of f, if none is compressed.
func (f *SnapshotFile) magic() string {
	switch {
	case !f.HasRuns():
		return snapshotMagic
	case f.tables[0].sstables:
		return packedMagic
	case f.tables[0].format1:
		return runs1Magic
	}
	return runsMagic
}

func (f *SnapshotFile) parse(b []byte, end int64, packed bool) error {
	in := fields.NewReader(b)
	for i := range in.Count() {
		if !in.Require(in.More()) {
			break
		}
		e := entry{readSection(in), in.Int(math.MaxInt64), in.Int(math.MaxInt64), in.Uint32(), 0}
		if packed {
			e.packed = in.Int(math.MaxInt64)
		}
		if e.off > end || e.stored() > end-e.off || e.len/maxExpansion > e.stored() {
			return f.damaged("entry %d of the index points outside the file", i)
		}
		f.index = append(f.index, e)
	}
	if !in.Done() {
		return f.damaged("index does not parse")
	}
	return nil
}

func (f *SnapshotFile) damaged(format string, a ...any) error {
	return fmt.Errorf("%s: %w: %s", f.name, ErrDamaged, fmt.Sprintf(format, a...))
}

// Sections lists what the file holds, in the order in which it was written. A table of runs is listed as one section for each of its states.
func (f *SnapshotFile) Sections() []Section {
	s := make([]Section, 0, len(f.index))
	for _, e := range f.index {
		if e.Kind != Runs {
			s = append(s, e.Section)
		}
	}
	for _, t := range f.tables {
		s = append(s, t.Sections...)
	}
	return s
}

// Check compares the checksums of all sections but the runs, whose pages have their own.
func (f *SnapshotFile) Check() error {
	for _, e := range f.index {
		if e.isRuns() {
			continue
		}
		if _, err := f.body(e); err != nil {
			return err
		}
	}
	return nil
}

// Heads calls visit with the size and the first most bytes of every section of one state. A table of runs has to be read for it.
func (f *SnapshotFile) Heads(operator, name string, most int64, visit func(size int64, head []byte)) error {
	for _, e := range f.index {
		if e.Operator != operator || e.Name != name {
			continue
		}
		head := make([]byte, min(most, e.len))
		if err := readFull(f.open(e), head); err != nil {
			return fmt.Errorf("%s: %v: %w", f.name, e.Section, err)
		}
		visit(e.len, head)
	}
	return f.eachOfTables(operator, name, nil, func(_ Section, body []byte) error {
		visit(int64(len(body)), body[:min(most, int64(len(body)))])
		return nil
	}, func(_ Section, l storedList) error {
		size, head, err := l.measure()
		visit(size, head[:min(most, int64(len(head)))])
		return err
	})
}

// Each calls read with the body of every section of one state for which want (nil: all) is true, in file order. body is
// fresh memory that read may keep.
func (f *SnapshotFile) Each(operator, name string, want func(Section) bool, read func(s Section, body []byte) error) error {
	for _, e := range f.index {
		if e.Operator != operator || e.Name != name || (want != nil && !want(e.Section)) {
			continue
		}
		body, err := f.body(e)
		if err != nil {
			return err
		}
		if err := read(e.Section, body); err != nil {
			return fmt.Errorf("%s: %v: %w", f.name, e.Section, err)
		}
	}
	return f.eachOfTables(operator, name, want, read, nil)
}

// body reads a section and checks its checksum.
func (f *SnapshotFile) body(e entry) ([]byte, error) {
	body := make([]byte, e.len)
	if err := readFull(f.open(e), body); err != nil {
		return nil, fmt.Errorf("%s: %v: %w", f.name, e.Section, err)
	}
	if crc32.Checksum(body, castagnoli) != e.sum {
		return nil, f.damaged("%v: checksum does not match", e.Section)
	}
	return body, nil
}

// CopyTo writes the sections of f for which keep is true. keep may rename them. Tables of runs become sections, and what serves only
// them is left out. A file with sections of kind Changed is refused.
func (f *SnapshotFile) CopyTo(w *SnapshotWriter, keep func(*Section) bool) error {
	if len(f.older) > 0 && !f.HasRuns() {
		return fmt.Errorf("%s belongs to an incremental checkpoint, and has only changes: take a savepoint", f.name)
	}
	for _, e := range f.index {
		if e.Kind == Runs || e.Kind == Older || e.onlyBesideRuns() || !keep(&e.Section) {
			continue
		}
		err := w.Write(e.Section, nil)
		if err == nil {
			err = f.copyBody(e, w.extend)
		}
		if err != nil {
			return err
		}
	}
	return f.copyTables(w, keep)
}

// Restore is what a subtask may read at Open: the snapshots of all subtasks that its vertex had. nil means a fresh start.
type Restore struct {
	Files []*SnapshotFile
	// Kept says that the vertex has as many subtasks as it had: each goes on as the one that wrote Own, nil if that had nothing to
	// keep. Of Files that others wrote it reads the Union sections.
	Kept bool
	Own  *SnapshotFile
	// Watermark is the smallest of all old subtasks', if Kept: splits of a source may find other readers. Otherwise it
	// is 0, or UnchainedAt.
	Watermark flow.Time
	// Shared is the checkpoint that Own is of, if the next snapshots may build on it. Cold.Wrote says of which files it consists.
	Shared flow.CheckpointID

	evolved []Evolution
	dryRun  *DryRun // nil for a real restore
}

// UnchainedAt is the Watermark of a Restore that is not Kept, for a vertex whose head was in the middle of a chain with the
// watermark w. Masters of release 0.4 always send 0, so the encoding skips that value.
func UnchainedAt(w flow.Time) flow.Time {
	if w >= 0 && w < flow.MaxTime {
		return w + 1
	}
	return w
}

// ChainWatermark returns the watermark of the chain that the vertex's operators come from; MinTime if that is not known.
func (r *Restore) ChainWatermark() flow.Time {
	switch {
	case r == nil || !r.Kept && r.Watermark == 0:
		return flow.MinTime
	case !r.Kept && r.Watermark > 0 && r.Watermark < flow.MaxTime:
		return r.Watermark - 1
	}
	return r.Watermark
}

// Share says which part of all Split elements that All reads is that of a subtask: part i of n equal ones.
func (r *Restore) Share(subtask, parallelism int) (i, n int) {
	if r != nil && r.Kept {
		return 0, 1 // they are its own
	}
	return subtask, parallelism
}

// Keyed reads the sections of a keyed state that lie in groups. format is what the reader understands; a section
// written with other types is converted, or the error is an ErrOtherType.
func (r *Restore) Keyed(operator, name, format string, groups flow.KeyGroupRange, read func(group int, body []byte) error) error {
	in := func(s Section) bool { return s.Kind == Keyed && groups.Contains(s.KeyGroup) }
	return r.each(operator, name, format, in, func(s Section, b []byte) error { return read(s.KeyGroup, b) })
}

// All reads every section of a state that this subtask has a part in, of every old subtask in order. How they are shared out is the
// caller's business: see Share.
func (r *Restore) All(operator, name, format string, read func(body []byte) error) error {
	return r.each(operator, name, format, nil, func(_ Section, b []byte) error { return read(b) })
}

func (r *Restore) each(operator, name, format string, want func(Section) bool, read func(Section, []byte) error) error {
	for _, f := range r.filesFor(name, format) {
		mine := want
		if r.Kept && f != r.Own {
			mine = func(s Section) bool { return s.Kind == Union && (want == nil || want(s)) }
		}
		err := f.Each(operator, name, mine, func(s Section, b []byte) error {
			b, err := r.inFormat(format, f, s, b)
			if err != nil {
				return err
			}
			return asDamage(read(s, b))
		})
		if err != nil {
			return err
		}
	}
	return nil
}

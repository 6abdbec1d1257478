package state

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"slices"

	"github.com/weirstream/weir/flow"
)

// Kind says how the sections of a state find their readers after the parallelism has changed.
type Kind uint8

const (
	// Keyed sections belong to one key group each; a subtask reads those of its range.
	Keyed Kind = iota + 1
	// Split sections are lists of elements, dealt out evenly over the subtasks.
	Split
	// Union sections are lists of elements; every subtask reads all of them.
	Union
	// Broadcast sections are equal on every subtask; any one of them is read.
	Broadcast
	// Task sections are what a subtask keeps for itself (its watermark); every subtask reads all of them and merges.
	Task
	// Changed sections belong to a Keyed state of the same name, of which the file has only what has changed.
	Changed
	// Older is the list of the files that have the rest.
	Older
)

// Section names one piece of a subtask's snapshot.
type Section struct {
	Operator string // UID of the operator
	Name     string // name of the state within the operator
	Kind     Kind
	Format   string // fingerprint of the codec that wrote it
	KeyGroup int    // for Keyed; 0 otherwise
}

func (s Section) String() string {
	if s.Kind == Keyed || s.Kind == Changed {
		return fmt.Sprintf("state %q of operator %q, key group %d", s.Name, s.Operator, s.KeyGroup)
	}
	return fmt.Sprintf("state %q of operator %q", s.Name, s.Operator)
}

// Snapshot collects what a subtask's operators add in the synchronous part of a checkpoint, and writes it later, on
// another goroutine. What Add is given must read only what was frozen before Add returned.
type Snapshot struct {
	// Watermark is the subtask's. Whoever restores the vertex must know the smallest, and need not open all files for it.
	Watermark flow.Time

	parts   []func(*SnapshotWriter) error
	private bool
	// For later snapshots to build on: see Cold.Share.
	id    flow.CheckpointID // 0: none does
	since flow.CheckpointID // the one that this builds on; 0: it is whole
	older []SharedFile
}

// Add registers one asynchronous piece of work. It is called on the subtask's goroutine.
func (s *Snapshot) Add(write func(w *SnapshotWriter) error) { s.parts = append(s.parts, write) }

// AddBytes adds one section whose bytes are ready. body is not copied and must not change.
func (s *Snapshot) AddBytes(sec Section, body []byte) {
	s.Add(func(w *SnapshotWriter) error { return w.Write(sec, body) })
}

// Empty reports whether nothing was added.
func (s *Snapshot) Empty() bool { return len(s.parts) == 0 }

// Private reports, after WriteFile, whether only this subtask needs what was written, as long as the parallelism stays.
func (s *Snapshot) Private() bool { return s.private }

// errDiscarded is what parts hear that are not written.
var errDiscarded = errors.New("the snapshot is given up")

type discarded struct{}

func (discarded) Write([]byte) (int, error) { return 0, errDiscarded }

// Discard lets go of what was frozen and will not be written. Until then every change of it would be made to a copy.
func (s *Snapshot) Discard() {
	for _, part := range s.parts {
		_ = part(&SnapshotWriter{out: discarded{}}) // it fails at its first byte, and releases
	}
	s.parts = nil
}

// Yielder is implemented by a file that wants to be told, about every 100 µs, that its writer could do without the core for a moment.
type Yielder interface{ Yield() }

// WriteFile writes all sections to out and returns the file's size in bytes and its CRC-32C. It runs on the upload's
// goroutine.
func (s *Snapshot) WriteFile(out io.Writer) (size int64, sum uint32, err error) {
	w := &SnapshotWriter{out: out}
	w.yielder, _ = out.(Yielder)
	if err := w.raw([]byte(snapshotMagic)); err != nil {
		return 0, 0, err
	}
	for i, part := range s.parts {
		if err := part(w); err != nil {
			s.parts = s.parts[i+1:]
			s.Discard()
			return 0, 0, err
		}
	}
	if err := s.writeOlder(w); err != nil {
		return 0, 0, err
	}
	if err := w.writeTypes(); err != nil {
		return 0, 0, err
	}
	if err := w.finish(); err != nil {
		return 0, 0, err
	}
	s.private = !slices.ContainsFunc(w.index, func(e entry) bool { return e.Kind == Union })
	return w.size, w.sum, nil
}

// The file: magic, section bodies, index, footer. The index has for each section its name, offset, length and CRC; the
// footer has the index's offset, length and CRC, and the magic again.
const (
	snapshotMagic  = "WEIRSNP1"
	footerLen      = 8 + 8 + 4 + 8
	maxSectionName = 1 << 12 // bytes of UID, name or format; longer ones mean a damaged index
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

type entry struct {
	Section
	off, len int64
	sum      uint32
}

// SnapshotWriter writes sections one after the other.
type SnapshotWriter struct {
	out   io.Writer
	size  int64
	sum   uint32
	index []entry
	buf   []byte

	yielder Yielder // nil for none
}

// yieldRows is after how many rows the core is offered to others: about 100 µs.
const yieldRows = 1 << 10

// Row is called by parts with the number of each row that they write or look at.
func (w *SnapshotWriter) Row(i int) {
	if i%yieldRows == 0 && w != nil && w.yielder != nil {
		w.yielder.Yield()
	}
}

// writeBytes is how much of a section is written at once: less than 100 µs.
const writeBytes = 64 << 10

// Write writes one section.
func (w *SnapshotWriter) Write(sec Section, body []byte) error {
	e := entry{sec, w.size, int64(len(body)), 0}
	for some := range slices.Chunk(body, writeBytes) {
		w.Row(0)
		e.sum = crc32.Update(e.sum, castagnoli, some)
		if err := w.raw(some); err != nil {
			return err
		}
	}
	w.index = append(w.index, e)
	return nil
}

// Buffer returns an empty scratch slice that a part may build a section in. Give it back with Recycle.
func (w *SnapshotWriter) Buffer() []byte { return w.buf[:0] }

// Recycle keeps the memory of buf for the next Buffer.
func (w *SnapshotWriter) Recycle(buf []byte) { w.buf = buf }

func (w *SnapshotWriter) raw(b []byte) error {
	n, err := w.out.Write(b)
	w.size += int64(n)
	w.sum = crc32.Update(w.sum, castagnoli, b[:n])
	return err
}

func (w *SnapshotWriter) finish() error {
	b := binary.AppendUvarint(nil, uint64(len(w.index)))
	for _, e := range w.index {
		for _, s := range []string{e.Operator, e.Name, e.Format} {
			b = binary.AppendUvarint(b, uint64(len(s)))
			b = append(b, s...)
		}
		b = append(b, byte(e.Kind))
		b = binary.AppendUvarint(b, uint64(e.KeyGroup))
		b = binary.AppendUvarint(b, uint64(e.off))
		b = binary.AppendUvarint(b, uint64(e.len))
		b = binary.LittleEndian.AppendUint32(b, e.sum)
	}
	off := w.size
	if err := w.raw(b); err != nil {
		return err
	}
	f := binary.LittleEndian.AppendUint64(nil, uint64(off))
	f = binary.LittleEndian.AppendUint64(f, uint64(len(b)))
	f = binary.LittleEndian.AppendUint32(f, crc32.Checksum(b, castagnoli))
	f = append(f, snapshotMagic...)
	return w.raw(f)
}

// ErrDamaged is wrapped by every error that says that bytes of a snapshot are not what was written.
var ErrDamaged = errors.New("damaged snapshot")

// SnapshotFile reads one subtask's snapshot. It is not safe for concurrent use.
type SnapshotFile struct {
	name  string
	r     io.ReaderAt
	index []entry
	older []*SnapshotFile // what it builds on, the newest first
}

// OpenSnapshot reads the index of a snapshot of size bytes; name is for error messages.
func OpenSnapshot(name string, r io.ReaderAt, size int64) (*SnapshotFile, error) {
	f := &SnapshotFile{name: name, r: r}
	if size < int64(len(snapshotMagic)+footerLen) {
		return nil, f.damaged("%d bytes are too few for a snapshot", size)
	}
	foot := make([]byte, footerLen)
	if _, err := r.ReadAt(foot, size-footerLen); err != nil && err != io.EOF {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	off, n := binary.LittleEndian.Uint64(foot), binary.LittleEndian.Uint64(foot[8:])
	if string(foot[20:]) != snapshotMagic {
		return nil, f.damaged("no footer")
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
	if err := f.parse(b, int64(off)); err != nil {
		return nil, err
	}
	return f, nil
}

func (f *SnapshotFile) parse(b []byte, end int64) error {
	d := decoder{b: b}
	n := d.uvarint()
	for i := uint64(0); i < n && !d.bad; i++ {
		e := entry{Section: Section{Operator: d.str(), Name: d.str(), Format: d.str()}}
		e.Kind = Kind(d.byte())
		e.KeyGroup = int(d.uvarint())
		e.off, e.len = int64(d.uvarint()), int64(d.uvarint())
		e.sum = d.uint32()
		if e.off < 0 || e.len < 0 || e.off > end || e.len > end-e.off || e.KeyGroup < 0 || e.KeyGroup >= flow.MaxKeyGroups {
			return f.damaged("entry %d of the index points outside the file", i)
		}
		f.index = append(f.index, e)
	}
	if d.bad || len(d.b) != 0 {
		return f.damaged("index does not parse")
	}
	return nil
}

func (f *SnapshotFile) damaged(format string, a ...any) error {
	return fmt.Errorf("%s: %w: %s", f.name, ErrDamaged, fmt.Sprintf(format, a...))
}

// Sections lists what the file holds, in the order in which it was written.
func (f *SnapshotFile) Sections() []Section {
	s := make([]Section, len(f.index))
	for i, e := range f.index {
		s[i] = e.Section
	}
	return s
}

// Heads calls visit with the size and the first most bytes of every section of one state.
func (f *SnapshotFile) Heads(operator, name string, most int64, visit func(size int64, head []byte)) error {
	for _, e := range f.index {
		if e.Operator != operator || e.Name != name {
			continue
		}
		head := make([]byte, min(most, e.len))
		if _, err := f.r.ReadAt(head, e.off); err != nil && err != io.EOF {
			return fmt.Errorf("%s: %v: %w", f.name, e.Section, err)
		}
		visit(e.len, head)
	}
	return nil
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
	return nil
}

// body reads a section and checks its checksum.
func (f *SnapshotFile) body(e entry) ([]byte, error) {
	body := make([]byte, e.len)
	if _, err := f.r.ReadAt(body, e.off); err != nil && err != io.EOF {
		return nil, fmt.Errorf("%s: %v: %w", f.name, e.Section, err)
	}
	if crc32.Checksum(body, castagnoli) != e.sum {
		return nil, f.damaged("%v: checksum does not match", e.Section)
	}
	return body, nil
}

// CopyTo writes the sections of f for which keep is true. keep may rename them. A file that builds on older ones is refused.
func (f *SnapshotFile) CopyTo(w *SnapshotWriter, keep func(*Section) bool) error {
	if len(f.older) > 0 {
		return fmt.Errorf("%s is of an incremental checkpoint, and has only what has changed: take a savepoint", f.name)
	}
	for _, e := range f.index {
		if !keep(&e.Section) {
			continue
		}
		body, err := f.body(e)
		if err == nil {
			err = w.Write(e.Section, body)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Restore is what a subtask may read at Open: the snapshots of all subtasks that its vertex had. nil means a fresh start.
type Restore struct {
	Files []*SnapshotFile
	// Kept says that the vertex has as many subtasks as it had: each goes on as the one that wrote Own, nil if that had nothing to
	// keep. Of Files that others wrote it reads the Union sections.
	Kept bool
	Own  *SnapshotFile
	// Watermark is the smallest of all old subtasks', if Kept: splits of a source may find other readers.
	Watermark flow.Time
	// Shared is the checkpoint that Own is of, if the next snapshots may build on it.
	Shared flow.CheckpointID

	evolved []Evolution
}

func (r *Restore) shared() flow.CheckpointID {
	if r == nil {
		return 0
	}
	return r.Shared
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
	if r == nil {
		return nil
	}
	for _, f := range r.Files {
		mine := want
		if r.Kept && f != r.Own {
			mine = func(s Section) bool { return s.Kind == Union && (want == nil || want(s)) }
		}
		err := f.Each(operator, name, mine, func(s Section, b []byte) error {
			b, err := r.inFormat(format, f, s, b)
			if err != nil {
				return err
			}
			return read(s, b)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// decoder reads the index; after a fault bad is true and everything reads as zero.
type decoder struct {
	b   []byte
	bad bool
}

func (d *decoder) uvarint() uint64 {
	v, n := binary.Uvarint(d.b)
	if n <= 0 {
		d.bad, d.b = true, nil
		return 0
	}
	d.b = d.b[n:]
	return v
}

func (d *decoder) take(n uint64) []byte {
	if d.bad || n > uint64(len(d.b)) {
		d.bad, d.b = true, nil
		return nil
	}
	b := d.b[:n]
	d.b = d.b[n:]
	return b
}

func (d *decoder) str() string {
	n := d.uvarint()
	if n > maxSectionName {
		d.bad = true
	}
	return string(d.take(n))
}

func (d *decoder) byte() byte {
	if b := d.take(1); b != nil {
		return b[0]
	}
	return 0
}

func (d *decoder) uint32() uint32 {
	if b := d.take(4); b != nil {
		return binary.LittleEndian.Uint32(b)
	}
	return 0
}

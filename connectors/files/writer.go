package files

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"sync"
	"syscall"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/format"
	"github.com/weirstream/weir/filesystem"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/confine"
)

// Limits of one writer.
const (
	// writeBuffer is how many bytes are gathered before they are written to the file. It is a power of two, as the kernel's large pages are.
	writeBuffer = 64 << 10
	// maxOpenParts bounds open files and their buffers. When a record needs one more, all are finished.
	maxOpenParts = 1000
	// maxKept is how many bytes of open parts a checkpoint keeps for a bucket, which cannot keep them. Larger parts are finished.
	maxKept = 4 << 20
	// maxSyncs is how many parts are made durable at a time.
	maxSyncs = 16
)

// writer writes one part at a time for each folder.
type writer[T any] struct {
	ctx     connectors.WriterContext
	options sinkOptions
	fs      filesystem.FS
	encoder encoder[T]
	key     func(*T) string // of FolderBy

	next   part // the name of the next part, in the sink's directory (I2)
	open   map[folder]*openPart[T]
	recent *openPart[T]    // of the last record
	spare  *partEncoder[T] // of a finished part

	rolled []committable // finished since the last Prepare
	old    []oldPart

	watermark flow.Watermark
	reported  *flow.Watermark      // the last progress that was prepared; nil for none
	dues      map[string]flow.Time // of folders that end with their first record
	checked   map[string]bool      // the folders that Overwrite may clear
}

// openPart is a part that is being written.
type openPart[T any] struct {
	partState
	partEncoder[T]
	file filesystem.Staged
	buf  []byte
	// finish says that the part takes no more records.
	finish  bool
	receipt []byte
}

// oldPart is a part of an earlier attempt whose bytes were taken over.
type oldPart struct {
	part
	superseded bool // a completed checkpoint does not need it
}

func (w *writer[T]) Write(v *T, t flow.Time) (err error) {
	p := w.recent
	if f := w.folderOf(v, t); p == nil || p.folder != f {
		if p, err = w.partFor(f); err != nil {
			return err
		}
		w.recent = p
	}
	if p.buf, err = p.encode(p.buf, v); err != nil {
		err = fmt.Errorf("files: a record cannot be written to %s: %w: %.500s", p.part.final(), err, fmt.Sprintf("%+v", *v))
		if format.IsUnavailable(err) {
			return err
		}
		return connectors.Permanent(err) // it will be the same record each time
	}
	if p.size+int64(len(p.buf)) >= w.options.rollSize {
		return w.roll(p)
	}
	if len(p.buf) >= writeBuffer {
		return w.failed(p.part, p.writeBlocks())
	}
	return nil
}

// partFor returns the open part of a folder, and begins one if there is none.
func (w *writer[T]) partFor(f folder) (*openPart[T], error) {
	if p := w.open[f]; p != nil {
		return p, nil
	}
	name := w.options.nameOf(f)
	due, err := w.dueOf(f, name)
	if err := cmp.Or(checkFolder(name), err); err != nil {
		return nil, connectors.Permanent(err)
	}
	p, err := w.start(partState{folder: f, name: name, due: due, created: w.ctx.Clock.Now()}, w.next.ext)
	if err != nil {
		return nil, err
	}
	p.buf = append(p.buf, w.encoder.header...)
	return p, w.giveEncoder(p)
}

func (w *writer[T]) giveEncoder(p *openPart[T]) (err error) {
	if w.spare != nil {
		p.partEncoder, w.spare = *w.spare, nil
		return nil
	}
	p.partEncoder, err = w.encoder.start()
	return err
}

// start stages the next part, whose name is ours alone (I4).
func (w *writer[T]) start(s partState, ext string) (*openPart[T], error) {
	if len(w.open) >= maxOpenParts {
		if err := w.roll(w.parts()...); err != nil {
			return nil, err
		}
	}
	s.part = w.next
	s.part.dir, s.part.ext = join(w.next.dir, s.name), ext
	if err := checkAllowed(confine.NewChecker(), s.part.dir); err != nil { // a bucket's directory may be a link
		return nil, fmt.Errorf("files: %w", err)
	}
	if err := w.checkOverwrite(s.part.dir); err != nil {
		return nil, err
	}
	file, err := w.fs.Stage(s.part.final())
	if errors.Is(err, fs.ErrExist) {
		return nil, fmt.Errorf("files: %s already exists: two writers have the same run, operator, subtask and attempt, or it was "+
			"copied here; if no job uses it, remove it", s.part.temp())
	}
	if err != nil {
		return nil, w.failed(s.part, err)
	}
	w.next.n++
	w.open[s.folder] = &openPart[T]{partState: s, file: file}
	return w.open[s.folder], nil
}

// parts are the open parts, the oldest first.
func (w *writer[T]) parts() []*openPart[T] {
	return slices.SortedFunc(maps.Values(w.open), func(a, b *openPart[T]) int { return cmp.Compare(a.part.n, b.part.n) })
}

// Flush does nothing: what was written cannot be seen before it is committed.
func (w *writer[T]) Flush() error { return nil }

func (w *writer[T]) Prepare(id flow.CheckpointID, last bool) ([][]byte, error) {
	now, progress, parts := w.ctx.Clock.Now(), w.progress(), w.parts()
	all := last || w.options.rollOnCheckpoint || w.encoder.whole || progress.Idle
	for _, p := range parts {
		p.finish = all || p.due <= progress.Time || now-p.created >= flow.Duration(w.options.rollAge)
	}
	if err := w.persist(parts); err != nil {
		return nil, err
	}
	maps.DeleteFunc(w.dues, func(_ string, due flow.Time) bool { return due <= progress.Time })
	if w.options.overwrite && w.watermark.Time == flow.MaxTime && !w.options.hasFolders() { // no record replaces the old ones, too
		w.rolled = append(w.rolled, committable{action: replace, part: w.next})
	}
	if w.options.marker != nil && (len(w.rolled) > 0 || w.reported == nil || *w.reported != progress) {
		k := committable{action: advance, part: w.next, time: progress.Time, idle: progress.Idle}
		k.part.n = int64(id)
		w.rolled, w.reported = append(w.rolled, k), &progress
	}
	var out [][]byte
	for _, c := range w.rolled {
		out = append(out, c.encode())
	}
	w.rolled = nil
	// If this checkpoint is damaged, the job goes back to the previous completed one, which must not need a part that this one discards.
	w.old = slices.DeleteFunc(w.old, func(o oldPart) bool {
		if !o.superseded && !last {
			return false
		}
		out = append(out, committable{action: discard, part: o.part}.encode())
		return true
	})
	return out, nil
}

// Snapshot returns one state, also when no part is open: it says which parts came after the checkpoint (I5).
func (w *writer[T]) Snapshot() ([][]byte, error) {
	s := writerState{next: w.next, parallelism: w.ctx.Parallelism, header: string(w.encoder.header)}
	for _, p := range w.parts() {
		s.open = append(s.open, p.partState)
	}
	for _, o := range w.old {
		s.old = append(s.old, o.part)
	}
	return [][]byte{s.encode()}, nil
}

// Close leaves of the open parts what a restore reads.
func (w *writer[T]) Close() (err error) {
	for _, p := range w.parts() {
		if closed := p.file.Close(); !errors.Is(closed, fs.ErrClosed) {
			err = errors.Join(err, w.failed(p.part, closed))
		}
	}
	clear(w.open)
	w.recent = nil
	return err
}

// roll finishes parts.
func (w *writer[T]) roll(parts ...*openPart[T]) error {
	for _, p := range parts {
		p.finish = true
	}
	return w.persist(parts)
}

// persist makes parts durable. Those that are finished become committables.
func (w *writer[T]) persist(parts []*openPart[T]) error {
	for _, p := range parts {
		if err := p.drain(); err != nil {
			return w.failed(p.part, err)
		}
	}
	errs := make([]error, len(parts))
	for from := 0; from < len(parts); from += maxSyncs {
		// Waits below for the goroutines, each of which has one part to itself.
		var syncs sync.WaitGroup
		for i := from + 1; i < min(len(parts), from+maxSyncs); i++ {
			syncs.Go(func() { errs[i] = w.failed(parts[i].part, parts[i].persist(maxKept/len(parts))) })
		}
		errs[from] = w.failed(parts[from].part, parts[from].persist(maxKept/len(parts)))
		syncs.Wait()
		if err := cmp.Or(errs...); err != nil {
			return err
		}
	}
	for _, p := range parts {
		if !p.finish {
			continue
		}
		delete(w.open, p.folder)
		if w.recent = nil; p.encode != nil {
			w.spare = new(p.partEncoder)
		}
		w.rolled = append(w.rolled, committable{action: publish, part: p.part, size: p.size, receipt: string(p.receipt), folder: p.name, time: p.due})
	}
	return nil
}

// drain moves what the encoder holds to the buffer.
func (p *openPart[T]) drain() (err error) {
	if p.flush != nil {
		p.buf, err = p.flush(p.buf)
	}
	return err
}

// write moves the first n bytes of the buffer to the file.
func (p *openPart[T]) write(n int) error {
	if n == 0 {
		return nil
	}
	written, err := p.file.Write(p.buf[:n])
	p.size += int64(written)
	p.buf = p.buf[:copy(p.buf, p.buf[n:])]
	return err
}

// writeBlocks writes up to the last file offset that is a multiple of writeBuffer. Linux caches an aligned block in one large page,
// and an unaligned one in many small ones, which takes 50 % more time.
func (p *openPart[T]) writeBlocks() error {
	return p.write(len(p.buf) - int((p.size+int64(len(p.buf)))%writeBuffer))
}

// persist syncs the part, or finishes it. The checkpoint keeps at most limit bytes of it.
func (p *openPart[T]) persist(limit int) (err error) {
	if err := p.write(len(p.buf)); err != nil {
		return err
	}
	if !p.finish {
		if p.kept, err = p.file.Sync(limit); !errors.Is(err, filesystem.ErrMustFinish) {
			return err
		}
		p.finish = true
	}
	p.receipt, err = p.file.Finish()
	return err
}

// failed says what went wrong with a part, and what to do.
func (w *writer[T]) failed(p part, err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT):
		return fmt.Errorf("files: no space is left for %s: free some, or write elsewhere: %w", p.final(), err)
	case errors.Is(err, fs.ErrPermission):
		return fmt.Errorf("files: %s may not be written: give the process write permission for %s: %w", p.final(), p.dir, err)
	}
	return fmt.Errorf("files: writing %s: %w", p.final(), err)
}

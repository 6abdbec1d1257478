package disk

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/weirstream/weir/internal/prefetch"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/disk/internal/packing"
)

// upload is the tables of an area as they were at a barrier. It implements packing.Tables.
//
// Write buffers and changed rows become runs on the upload's goroutine, in a file of their own. The area ingests the
// runs of the rows when the checkpoint is written, so a change is sorted once and uploaded once.
type upload struct {
	area     *area
	reading  *view // pins all files until the checkpoint is written
	awaiting *view // pins file until its runs are installed
	tables   []*frozenTree
	byNumber map[int]*frozenTree

	// The upload's goroutine owns these until Pack returns.
	file  *segment // nil while there are no new runs
	full  bool     // the checkpoint builds on no other
	fresh []freshRun
}

type frozenTree struct {
	spans   []span
	buffers []buffer       // newer than all runs of spans
	refs    []*packing.Ref // of those runs, from Seal on
}

type freshRun struct {
	*run
	table int
}

// NewUpload implements state.SharingDisk.
func (a *area) NewUpload() state.DiskUpload {
	a.checkpointed, a.credit = a.buffered, min(a.credit, stallPartitions*a.store.layout(true).partition)
	a.flushCheckpointed()
	a.unsaved = 0
	u := &upload{area: a, reading: a.newView(), awaiting: a.newView(), byNumber: map[int]*frozenTree{}}
	return packing.NewUpload(u, a.store.sizes.partition, int64(a.store.sizes.partition))
}

// Freeze implements packing.Tables.
func (u *upload) Freeze(table int) error {
	if u.area.failed != nil {
		return u.area.failed
	}
	t := u.area.tree(table)
	f := &frozenTree{spans: make([]span, len(t.partitions))}
	for i, p := range t.partitions {
		if f.spans[i] = p.span; !p.buffer.Empty() {
			f.buffers = append(f.buffers, p.buffer.Freeze())
		}
	}
	u.tables, u.byNumber[table] = append(u.tables, f), f
	u.reading.pin(u.area.segments...)
	return nil
}

// Flush implements packing.Tables.
func (u *upload) Flush(table int, rows *buffer) error {
	t := u.byNumber[table]
	if err := u.flushBuffers(t); err != nil {
		return err
	}
	runs, err := u.flush(t, rows)
	for _, r := range runs {
		u.fresh = append(u.fresh, freshRun{r, table})
	}
	return err
}

func (u *upload) flushBuffers(t *frozenTree) error {
	for i := range t.buffers {
		if _, err := u.flush(t, &t.buffers[i]); err != nil {
			return err
		}
	}
	t.buffers = nil
	return nil
}

// flush makes the newest runs of t of the entries in b. Each run lies within one span.
func (u *upload) flush(t *frozenTree, b *buffer) (runs []*run, err error) {
	u.reading.use(1)
	defer u.reading.use(-1)
	if u.reading.ended.Load() {
		return nil, errEnded
	}
	st := u.area.store
	w := newRunWriter(st.layout(false))
	defer w.release()
	var at int     // the span of the current run
	var end []byte // of that span
	finish := func() {
		r, data := w.finish()
		if err == nil {
			err = u.place(r, data)
		}
		if runs = append(runs, r); st.beginsPartition(r, t.spans[at].runs) {
			t.spans = slices.Insert(t.spans, at+1, span{r.first, []*run{r}})
		} else {
			t.spans[at].runs = append([]*run{r}, t.spans[at].runs...)
		}
	}
	w.order = b.Sorted(w.order, func(key []byte, v version) {
		if w.run.entries > 0 && !before(key, end) {
			finish()
		}
		if w.run.entries == 0 {
			if at, end = spanOf(t.spans, key), nil; at+1 < len(t.spans) {
				end = t.spans[at+1].from
			}
		}
		w.add(key, v)
	})
	finish()
	return runs, err
}

// beginsPartition reports whether a new run gets a partition of its own, after the one that has runs. This is how the
// first checkpoint of a table partitions it.
func (s *Store) beginsPartition(r *run, runs []*run) bool {
	const smallShare = 32 // of the size that a partition should have
	least := s.sizes.partition / smallShare
	return (r.size() >= least || len(runs) > maxRuns/2) && r.follows(runs) && sizeOf(runs) >= least
}

// place writes the bytes of a new run to the upload's file.
func (u *upload) place(r *run, data []byte) error {
	err := retryWrite(func() (err error) {
		if u.file == nil {
			if u.file, err = u.area.store.newSegment(); err != nil {
				return err
			}
			u.file.sealed = true
			u.reading.pin(u.file)
			u.awaiting.pin(u.file)
		}
		_, err = u.file.file.WriteAt(data, u.file.size)
		return err
	})
	if err != nil {
		return fmt.Errorf("state on disk: write in %s: %w", u.area.store.dir, err)
	}
	r.segment, r.offset = u.file, u.file.size
	u.file.size += int64(len(data))
	return nil
}

// Seal implements packing.Tables.
func (u *upload) Seal() (refs []*packing.Ref, err error) {
	for _, t := range u.tables {
		if err := u.flushBuffers(t); err != nil {
			return nil, err
		}
		refs = slices.Grow(refs, t.runs())
		first := len(refs)
		for _, s := range t.spans {
			for _, r := range s.runs {
				refs = append(refs, r.stored)
			}
		}
		t.refs = refs[first:]
	}
	return refs, nil
}

// Pack implements packing.Tables. It writes the pages of all new runs, and then their indexes.
func (u *upload) Pack(w *packing.Writer) (directories [][]byte, err error) {
	u.reading.use(1)
	defer u.reading.use(-1)
	var buf []byte
	drafts := make([]draft, len(u.tables))
	for i, t := range u.tables {
		drafts[i] = t.draft(w)
	}
	for _, d := range drafts {
		for _, r := range d.added {
			if buf, err = u.readPages(r.run, buf); err != nil {
				return nil, err
			}
			if err := w.Append(&r.place.Data, buf); err != nil {
				return nil, err
			}
		}
	}
	for _, d := range drafts {
		for _, r := range d.added {
			buf = r.appendIndex(buf[:0])
			if err := w.Append(&r.place.Index, buf); err != nil {
				return nil, err
			}
		}
		directories = append(directories, d.complete())
	}
	u.full, u.tables, u.byNumber = w.Full(), nil, nil
	return directories, nil
}

// readPages reads r into buf, and verifies it: damage of the local disk must not get into a checkpoint.
func (u *upload) readPages(r *run, buf []byte) ([]byte, error) {
	if u.reading.ended.Load() {
		return nil, errEnded
	}
	buf = slices.Grow(buf[:0], r.size())[:r.size()]
	err := r.segment.read(buf, r.offset)
	if err == nil {
		err = r.verify(buf)
	}
	if err != nil {
		return nil, &state.DiskError{Err: err}
	}
	return buf, nil
}

// draft is a directory without the extents of the runs that are still to be written.
type draft struct {
	directory []byte
	added     []addedRun
}

type addedRun struct {
	*run
	place *packing.Extent
	at    int // where place belongs in the draft
}

// extentBytes is the usual size of an extent in a directory, rounded up.
const extentBytes = 16

// draft places all runs. A large table has tens of thousands, so it allocates nothing for those that stay where they are.
func (t *frozenTree) draft(w *packing.Writer) (d draft) {
	const spansAhead = 4
	b, refs := make([]byte, 0, extentBytes*(len(t.refs)+len(t.spans))), t.refs
	for i, s := range t.spans {
		prefetch.Slice(t.spans[min(i+spansAhead, len(t.spans)-1)].from)
		b = appendSpan(b, s.from, len(s.runs))
		for k := range s.runs {
			packing.Prefetch(refs[k:])
			if e, isNew := w.Place(refs[k]); isNew {
				d.added = append(d.added, addedRun{s.runs[k], e, len(b)})
			} else {
				b = appendExtent(b, e)
			}
		}
		refs = refs[len(s.runs):]
	}
	d.directory = b
	return d
}

func (t *frozenTree) runs() (n int) {
	for _, s := range t.spans {
		n += len(s.runs)
	}
	return n
}

func (d draft) complete() []byte {
	b, from := make([]byte, 0, len(d.directory)+extentBytes*len(d.added)), 0
	for _, r := range d.added {
		b, from = appendExtent(append(b, d.directory[from:r.at]...), r.place), r.at
	}
	return append(b, d.directory[from:]...)
}

// Release implements packing.Tables.
func (u *upload) Release() { _ = u.reading.Close() } // it cannot fail

// Abandon implements packing.Tables.
func (u *upload) Abandon() {
	u.area.incoming = nil
	_ = u.awaiting.Close() // it cannot fail
}

// InstallSome implements packing.Tables. A run counts as a page, and a step is a partition.
func (u *upload) InstallSome(current state.CurrentKeys) (done bool, err error) {
	a := u.area
	a.incoming = u.file
	z, written := a.store.sizes, a.written
	for runs := 0; len(u.fresh) > 0 && runs*z.page+a.written-written < z.partition; runs++ {
		a.ingest(u.fresh[0].table, u.fresh[0].run, current)
		u.fresh = u.fresh[1:]
	}
	if u.full {
		a.credit = 0
	}
	return len(u.fresh) == 0, a.failed
}

// ingest makes the current entries of r the newest of their keys.
func (a *area) ingest(table int, r *run, current state.CurrentKeys) {
	some, all := current(table, r.first, r.last)
	if !some || a.failed != nil {
		return
	}
	t := a.tree(table)
	i := a.flushed(t, r.first)
	if !all || !before(r.last, t.end(i)) { // or the partition was cut meanwhile
		m := newMerger()
		defer m.release()
		err := m.versions([]*run{r}, nil, nil, func(key []byte, v version) error {
			if ok, _ := current(table, key, key); !ok {
				return nil
			}
			return a.write(table, key, v[0], v.Value())
		})
		a.failed = cmp.Or(a.failed, err)
		return
	}
	a.join(r.segment)
	a.count(t, r)
	if p := t.partitions[i]; a.store.beginsPartition(r, p.runs) {
		t.insertBehind(p, []*run{r})
	} else {
		p.runs = append([]*run{r}, p.runs...)
		if len(p.runs) >= 2*stallRuns {
			a.runAdded(p)
		} else { // all partitions get a run at once: Work looks at them, one after the other
			a.credit += creditPerByte * r.size()
			a.schedule(p)
		}
	}
}

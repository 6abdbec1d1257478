package disk

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/weirstream/weir/state"
)

// upload is some tables of an area as they were at a barrier. It implements state.StepwiseUpload.
//
// Write buffers and the changed rows in memory become runs on the upload's goroutine, in a file of their own. The area takes the runs of the rows over when the
// checkpoint is written. So a change is sorted once and uploaded once.
type upload struct {
	area     *area
	reading  *view // pins all files until the checkpoint is written
	awaiting *view // pins file until its runs are installed
	tables   []*frozenTree
	byNumber map[int]*frozenTree

	// The upload's goroutine has these until Write returns.
	file     *segment // nil while there are no new runs
	rows     buffer   // what Add was given and is in no run yet
	table    int      // of those rows
	whole    bool     // the checkpoint builds on no other
	fresh    []freshRun
	uploaded []uploadedRun
	stored   *storedFile // that they are in; Written fills it in
}

type frozenTree struct {
	spans   []span
	buffers []buffer // newer than all runs of spans
}

type freshRun struct {
	*run
	table int
}

// NewUpload implements state.SharingDisk.
func (a *area) NewUpload() state.DiskUpload {
	a.overdue, a.credit = a.buffered, min(a.credit, stallPartitions*a.store.layout(true).partition)
	a.flushOverdue()
	return &upload{area: a, reading: a.newView(), awaiting: a.newView(), byNumber: map[int]*frozenTree{}, stored: new(storedFile)}
}

// Freeze implements state.DiskUpload.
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

// Add implements state.DiskUpload.
func (u *upload) Add(key, value []byte, deleted bool) error {
	if tableOf(key) != u.table || u.rows.Size() >= u.area.store.sizes.partition {
		if err := u.flushRows(); err != nil {
			return err
		}
	}
	u.table = tableOf(key)
	kind := byte(kindValue)
	if deleted {
		kind = kindTombstone
	}
	u.rows.Add(key[tableBytes:], kind, value)
	return nil
}

func (u *upload) flushRows() error {
	if u.rows.Empty() {
		return nil
	}
	t := u.byNumber[u.table]
	if err := u.flushBuffers(t); err != nil {
		return err
	}
	runs, err := u.flush(t, &u.rows)
	for _, r := range runs {
		u.fresh = append(u.fresh, freshRun{r, u.table})
	}
	u.rows.Reset()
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

// beginsPartition reports whether a new run gets a partition of its own, behind the one that has runs. The first checkpoint of a table cuts it so.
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

// Release implements state.DiskUpload.
func (u *upload) Release() { _ = u.reading.Close() } // it cannot fail

// Abandon implements state.DiskUpload.
func (u *upload) Abandon() {
	u.area.incoming = nil
	_ = u.awaiting.Close() // it cannot fail
}

// Install implements state.DiskUpload.
func (u *upload) Install(file state.SharedFile, current state.CurrentKeys) error {
	defer u.Abandon()
	u.Written(file)
	for {
		if done, err := u.InstallSome(current); done || err != nil {
			return err
		}
	}
}

var _ state.StepwiseUpload = (*upload)(nil)

// Written implements state.StepwiseUpload.
func (u *upload) Written(file state.SharedFile) {
	*u.stored, u.area.incoming = storedFile{file, file.Size}, u.file
	for _, r := range u.uploaded {
		r.stored.Store(r.at)
	}
	u.uploaded, u.tables, u.byNumber = nil, nil, nil
}

// InstallSome implements state.StepwiseUpload. A run counts as a page, and a step is a partition.
func (u *upload) InstallSome(current state.CurrentKeys) (done bool, err error) {
	a := u.area
	z, written := a.store.sizes, a.written
	for runs := 0; len(u.fresh) > 0 && runs*z.page+a.written-written < z.partition; runs++ {
		a.ingest(u.fresh[0].table, u.fresh[0].run, current)
		u.fresh = u.fresh[1:]
	}
	if u.whole {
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
			a.grown(p)
		} else { // all partitions get a run at once: Work looks at them, one after the other
			a.credit += creditPerByte * r.size()
			a.schedule(p)
		}
	}
}

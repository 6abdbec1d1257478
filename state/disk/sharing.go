package disk

import (
	"slices"

	"github.com/weirstream/weir/state"
)

// storedFile is a shared file of checkpoints that has runs of an area.
type storedFile struct {
	state.SharedFile
	// share is how many of its bytes the area answers for. After a rescale the others belong to other subtasks.
	share int64
}

// place is where a checkpoint has a run. The number of the file in its extent means nothing.
type place struct {
	in *storedFile
	extent
}

type uploadedRun struct {
	*run
	at *place
}

// Write implements state.DiskUpload.
func (u *upload) Write(to state.RunTarget) (directories [][]byte, older []state.SharedFile, err error) {
	u.reading.use(1)
	defer u.reading.use(-1)
	err = u.flushRows()
	for _, t := range u.tables {
		if err == nil {
			err = u.flushBuffers(t)
		}
	}
	if u.rows.Release(); err != nil {
		return nil, nil, err
	}
	w := &runUploader{upload: u, to: to, older: u.filesToKeep(to)}
	u.whole = len(w.older) == 0
	for r := range u.runs {
		if err := w.writePages(r); err != nil {
			return nil, nil, err
		}
	}
	if err := w.writeIndexes(); err != nil {
		return nil, nil, err
	}
	return w.directories(), w.older, nil
}

// runs yields the runs of all tables, in the order of their directories.
func (u *upload) runs(yield func(*run) bool) {
	for _, t := range u.tables {
		for _, s := range t.spans {
			for _, r := range s.runs {
				if !yield(r) {
					return
				}
			}
		}
	}
}

// runUploader writes runs into the file of a checkpoint.
type runUploader struct {
	*upload
	to     state.RunTarget
	older  []state.SharedFile
	places []*place // of all runs
	buf    []byte
}

// writePages writes the pages of r, unless one of the older files has them.
func (w *runUploader) writePages(r *run) error {
	if p := r.stored.Load(); p != nil && slices.Contains(w.older, p.in.SharedFile) {
		w.places = append(w.places, p)
		return nil
	}
	if w.reading.ended.Load() {
		return errEnded
	}
	w.buf = slices.Grow(w.buf[:0], r.size())[:r.size()]
	err := r.segment.read(w.buf, r.offset)
	if err == nil {
		err = r.verify(w.buf) // damage of the local disk must not get into a checkpoint
	}
	if err != nil {
		return &state.DiskError{Err: err}
	}
	p := &place{in: w.stored}
	w.places, w.uploaded = append(w.places, p), append(w.uploaded, uploadedRun{r, p})
	p.pages, err = w.write()
	return err
}

func (w *runUploader) writeIndexes() (err error) {
	for _, r := range w.uploaded {
		w.buf = r.appendIndex(w.buf[:0])
		if r.at.index, err = w.write(); err != nil {
			return err
		}
	}
	return nil
}

// write appends buf to the file.
func (w *runUploader) write() (byteRange, error) {
	at := byteRange{w.to.Offset, int64(len(w.buf))}
	w.to.Offset = at.end()
	return at, w.to.Write(w.buf)
}

// directories has one directory for each table.
func (w *runUploader) directories() (all [][]byte) {
	places := w.places
	var runs []extent
	for _, t := range w.tables {
		var directory []byte
		for _, s := range t.spans {
			for _, p := range places[:len(s.runs)] {
				runs = append(runs, extent{1 + slices.Index(w.older, p.in.SharedFile), p.pages, p.index}) // the new file is none of the older ones
			}
			directory, places, runs = appendSpan(directory, storedSpan{s.from, runs}), places[len(s.runs):], runs[:0]
		}
		all = append(all, directory)
	}
	return all
}

// filesToKeep chooses the older files that the checkpoint builds on. The runs in the others are written again.
func (u *upload) filesToKeep(to state.RunTarget) []state.SharedFile {
	live, share := map[state.SharedFile]int64{}, map[state.SharedFile]int64{}
	for r := range u.runs {
		if p := r.stored.Load(); p != nil {
			live[p.in.SharedFile] += p.size()
			share[p.in.SharedFile] = p.in.share
		}
	}
	return to.Keep(live, share, int64(u.area.store.sizes.partition))
}

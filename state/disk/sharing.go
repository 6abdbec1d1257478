package disk

import (
	"cmp"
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
	if u.rows.release(); err != nil {
		return nil, nil, err
	}
	w := &runUploader{upload: u, to: to, older: u.filesToKeep(to)}
	u.whole = len(w.older) == 0
	for _, t := range u.tables {
		var directory []byte
		for _, s := range t.spans {
			stored := storedSpan{s.from, make([]extent, len(s.runs))}
			for i, r := range s.runs {
				if stored.runs[i], err = w.store(r); err != nil {
					return nil, nil, err
				}
			}
			directory = appendSpan(directory, stored)
		}
		directories = append(directories, directory)
	}
	return directories, w.older, nil
}

// runUploader writes runs into the file of a checkpoint.
type runUploader struct {
	*upload
	to    state.RunTarget
	older []state.SharedFile
	buf   []byte
}

// store says where the checkpoint has r. It writes r unless one of the older files has it.
func (w *runUploader) store(r *run) (extent, error) {
	if p := r.stored.Load(); p != nil {
		if i := slices.Index(w.older, p.in.SharedFile); i >= 0 {
			return extent{1 + i, p.offset, p.pages, p.index}, nil
		}
	}
	if w.reading.ended.Load() {
		return extent{}, errEnded
	}
	w.buf = slices.Grow(w.buf[:0], r.size())[:r.size()]
	err := r.segment.read(w.buf, r.offset)
	if err == nil {
		err = r.verify(w.buf) // damage of the local disk must not get into a checkpoint
	}
	if err != nil {
		return extent{}, &state.DiskError{Err: err}
	}
	w.buf = r.appendIndex(w.buf)
	e := extent{0, w.to.Offset, int64(r.size()), int64(len(w.buf) - r.size())}
	w.to.Offset, w.uploaded = e.end(), append(w.uploaded, uploadedRun{r, &place{w.stored, e}})
	return e, w.to.Write(w.buf)
}

// maxSmallFiles is on how many small files a checkpoint builds.
const maxSmallFiles = 4

// filesToKeep chooses the older files that the checkpoint builds on. The runs in the others are written again. So the files are at most about three times as
// large as their runs, and there are few of them.
func (u *upload) filesToKeep(to state.RunTarget) []state.SharedFile {
	live, share := map[state.SharedFile]int64{}, map[state.SharedFile]int64{}
	for _, t := range u.tables {
		for _, s := range t.spans {
			for _, r := range s.runs {
				if p := r.stored.Load(); p != nil {
					live[p.in.SharedFile] += p.pages + p.index
					share[p.in.SharedFile] = p.in.share
				}
			}
		}
	}
	keep := slices.DeleteFunc(slices.Clone(to.Older), func(f state.SharedFile) bool {
		return live[f] == 0 || share[f] > 3*live[f]+max(to.SmallFile, int64(u.area.store.sizes.partition))
	})
	slices.SortStableFunc(keep, func(x, y state.SharedFile) int { return cmp.Compare(live[y], live[x]) })
	if small := slices.IndexFunc(keep, func(f state.SharedFile) bool { return live[f] < to.SmallFile }); small >= 0 && len(keep)-small > maxSmallFiles {
		keep = keep[:small]
	}
	// Files of like size are merged together, so that a byte is written again a logarithmic number of times.
	for n, merged := len(keep), int64(0); n > to.MaxFiles || n > to.MaxFiles/2 && live[keep[n-1]] <= 2*merged; n-- {
		keep, merged = keep[:n-1], merged+live[keep[n-1]]
	}
	return keep
}

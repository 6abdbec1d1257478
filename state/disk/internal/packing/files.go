package packing

import (
	"path"
	"strings"
	"sync/atomic"

	"github.com/weirstream/weir/internal/prefetch"
	"github.com/weirstream/weir/state"
)

// Extent is where a run lies in a checkpoint.
type Extent struct {
	// File is 0 for the file with the directory. The older files that it lists follow from 1.
	File int
	// Index is empty if the index is a part of Data, as in an sstable.
	Data, Index Range
}

// Size is the bytes of the run.
func (e Extent) Size() int64 { return e.Data.Size + e.Index.Size }

// sharedFile is a checkpoint file that later checkpoints may build on.
type sharedFile struct {
	state.SharedFile
	// share is the bytes that this subtask is responsible for. After a rescale the others belong to other subtasks.
	share int64
	// added is the bytes of its runs that no earlier file had. It is 0 after a restore.
	added int64
}

// location is an Extent in a certain file. Its File is not used, because each checkpoint has its own numbering.
type location struct {
	in *sharedFile
	Extent
}

// Ref is a run's reference to its copy in a checkpoint. The zero Ref has no copy. Any goroutine may use it.
type Ref struct{ at atomic.Pointer[location] }

// Uploaded reports whether a checkpoint has the run.
func (r *Ref) Uploaded() bool { return r.at.Load() != nil }

// Prefetch speeds up a pass over many runs, whose Refs lie far apart in memory. Call it for each, with the Refs from that one on.
func Prefetch(rest []*Ref) {
	const ahead = 8
	if len(rest) > 2*ahead {
		prefetch.Value(rest[2*ahead])
		prefetch.Value(rest[ahead].at.Load())
	}
}

// Restored is the files that a subtask was restored from. The zero value is ready for use.
type Restored struct {
	files map[state.SharedFile]*sharedFile
}

// Add notes that a run was adopted from e in f. The next checkpoint then need not upload it, if it may build on f.
func (s *Restored) Add(r *Ref, f state.RunFile, e Extent) {
	if f.Shared == (state.SharedFile{}) {
		return
	}
	if s.files == nil {
		s.files = map[state.SharedFile]*sharedFile{}
	}
	if s.files[f.Shared] == nil {
		s.files[f.Shared] = &sharedFile{SharedFile: f.Shared}
	}
	in := s.files[f.Shared]
	in.share += e.Size()
	r.at.Store(&location{in, e})
}

// Writer appends runs to the file of a checkpoint.
type Writer struct {
	to    state.RunTarget
	plan  rewrite
	own   *sharedFile // gets its name when it has been written
	added map[*Ref]*location
	older Extent // the last result of Place
}

// Full reports whether the checkpoint builds on no older file.
func (w *Writer) Full() bool { return len(w.plan.keep) == 0 }

// Place returns where the checkpoint has a run (I2). If isNew, the caller must append the run and fill in e. An e in an
// older file is valid until the next call.
func (w *Writer) Place(r *Ref) (e *Extent, isNew bool) {
	if at := w.added[r]; at != nil {
		return &at.Extent, false
	}
	if at := r.at.Load(); at != nil {
		if use := w.plan.files[at.in]; use != nil && use.number > 0 && !w.plan.drains(at) {
			w.older = Extent{use.number, at.Data, at.Index}
			return &w.older, false
		}
	}
	w.added[r] = &location{in: w.own}
	return &w.added[r].Extent, true
}

// NameOf is the name in the store of the File of an Extent. It is "" if later checkpoints cannot build on this one.
func (w *Writer) NameOf(file int) string {
	if file == 0 || w.to.Name == "" {
		return w.to.Name
	}
	return strings.TrimSuffix(w.to.Name, path.Base(w.to.Name)) + w.plan.keep[file-1].Name
}

// Append writes b to the file, and extends part by it. Nothing else may be written between the calls for one part.
func (w *Writer) Append(part *Range, b []byte) error {
	w.to.Offset += int64(len(b))
	part.Size += int64(len(b))
	part.Offset = w.to.Offset - part.Size
	return w.to.Write(b)
}

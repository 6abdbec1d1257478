package checkpoint

import (
	"errors"

	"github.com/weirstream/weir/flow"
)

// Link copies the incremental checkpoint in directory at into the directory dir of another job, without reading its files. A job that
// starts from the copy builds its checkpoints on those files, instead of writing all of its state again. Link returns the directory of
// the copy, and may be repeated.
//
// It copies nothing, and returns at, in these cases:
//
//   - The store is not a Copier.
//   - The shared files of the checkpoint have fewer bytes than least.
//   - The checkpoint is from a later term than term, so the job could not delete its files.
func Link(s Store, at, dir string, term flow.Term, least int64) (string, error) {
	m, err := LoadAt(s, at)
	if err != nil {
		return "", err
	}
	files, size := m.allFiles(), int64(0)
	for _, f := range files {
		if IsShared(f.File) {
			size += f.Size
		}
	}
	copier, copies := s.(Copier)
	if !copies || size < least || m.Term > term {
		return at, nil
	}
	to := Directory(dir, m.ID)
	done, _ := LoadAt(s, to) // otherwise it is copied
	if done != nil && done.Run == m.Run {
		return to, nil
	}
	for _, f := range files {
		if err := copier.Copy(Locate(at, f.File), Locate(to, f.File)); err != nil {
			return "", err
		}
	}
	if err := CreateManifest(s, dir, m); err != nil && !errors.Is(err, ErrExists) {
		return "", err
	}
	return to, nil
}

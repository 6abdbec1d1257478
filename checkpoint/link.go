package checkpoint

import "errors"

// Link copies the incremental checkpoint in directory at into the directory dir of another job, without reading its files. A job
// that starts from the copy builds its checkpoints on them, where it would otherwise write all of its state again. Link returns
// the directory of the copy, or at if the checkpoint has less than least bytes of shared files. It may be repeated.
func Link(s Store, at, dir string, least int64) (string, error) {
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
	if !copies || size < least {
		return at, nil
	}
	to := Directory(dir, m.ID)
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

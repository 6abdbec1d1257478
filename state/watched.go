package state

import "io"

// BeforeRead has check called with the size of each later read of the restored files, on the goroutine that reads. An
// error from it fails the read. r may be nil.
func (r *Restore) BeforeRead(check func(bytes int) error) {
	if r == nil {
		return
	}
	for _, f := range r.Files {
		f.r = checkedReader{f.r, check}
		for i := range f.runFiles {
			f.runFiles[i].Reader = checkedReader{f.runFiles[i].Reader, check}
		}
		for _, older := range f.older {
			older.r = checkedReader{older.r, check}
		}
	}
}

type checkedReader struct {
	io.ReaderAt
	check func(bytes int) error
}

func (c checkedReader) ReadAt(p []byte, off int64) (int, error) {
	if err := c.check(len(p)); err != nil {
		return 0, err
	}
	return c.ReaderAt.ReadAt(p, off)
}

package logging

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"
)

// stampLayout is the time, in UTC, in the name of a rotated file. Such names sort by age.
const stampLayout = "2006-01-02T15-04-05.000"

// OpenFile opens a log file for appending, and creates it and its directory if necessary. When the file reaches
// maxBytes, rounded up to whole MiB, it is renamed with the time in its name. The newest keep such files remain, or all
// if keep is 0. Any goroutine may write. A write after Close opens the file again.
func OpenFile(path string, maxBytes int64, keep int) (io.WriteCloser, error) {
	const mib = 1 << 20
	f := &rotatingFile{path: path, limit: (maxBytes + mib - 1) / mib * mib, keep: keep, mode: 0o600}
	f.prune()
	return f, f.open()
}

// rotatingFile has no goroutine of its own, so nothing outlives Close.
type rotatingFile struct {
	path  string
	limit int64
	keep  int

	mu      sync.Mutex // guards what follows
	file    *os.File   // nil while it is closed
	size    int64
	rotated time.Time   // in the name of the last rotated file
	mode    fs.FileMode // of the last file, which the next one gets too
}

func (f *rotatingFile) open() error {
	if err := os.MkdirAll(filepath.Dir(f.path), 0o755); err != nil {
		return err
	}
	file, err := os.OpenFile(f.path, os.O_CREATE|os.O_WRONLY|os.O_APPEND, f.mode)
	if err != nil {
		return err
	}
	info, err := file.Stat()
	if err != nil {
		return errors.Join(err, file.Close())
	}
	f.file, f.size, f.mode = file, info.Size(), info.Mode().Perm()
	return nil
}

// Write implements io.Writer. It never splits b between two files.
func (f *rotatingFile) Write(b []byte) (int, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.file == nil {
		if err := f.open(); err != nil {
			return 0, err
		}
	}
	if f.size > 0 && f.size+int64(len(b)) > f.limit {
		if err := f.rotate(); err != nil {
			return 0, err
		}
	}
	n, err := f.file.Write(b)
	f.size += int64(n)
	return n, err
}

func (f *rotatingFile) rotate() error {
	if err := f.close(); err != nil {
		return err
	}
	at := time.Now().UTC().Truncate(time.Millisecond)
	if !at.After(f.rotated) { // names stay distinct and in order, also if the clock is set back
		at = f.rotated.Add(time.Millisecond)
	}
	f.rotated = at
	if err := os.Rename(f.path, f.rotatedName(at)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	f.prune()
	return f.open()
}

func (f *rotatingFile) rotatedName(at time.Time) string {
	ext := filepath.Ext(f.path)
	return strings.TrimSuffix(f.path, ext) + "-" + at.Format(stampLayout) + ext
}

// prune deletes the oldest rotated files. It must not stop the log, so the next rotation tries again after an error.
func (f *rotatingFile) prune() {
	dir, ext := filepath.Dir(f.path), filepath.Ext(f.path)
	prefix := strings.TrimSuffix(filepath.Base(f.path), ext) + "-"
	files, _ := os.ReadDir(dir) // see above
	files = slices.DeleteFunc(files, func(e fs.DirEntry) bool {
		at, err := time.Parse(stampLayout, strings.TrimSuffix(strings.TrimPrefix(e.Name(), prefix), ext))
		return err != nil || e.IsDir() || e.Name() != filepath.Base(f.rotatedName(at))
	})
	for ; f.keep > 0 && len(files) > f.keep; files = files[1:] {
		_ = os.Remove(filepath.Join(dir, files[0].Name())) // see above
	}
}

// Close implements io.Closer.
func (f *rotatingFile) Close() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.close()
}

func (f *rotatingFile) close() error {
	file := f.file
	if file == nil {
		return nil
	}
	f.file = nil
	return file.Close()
}

package objects

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"strings"

	"github.com/weirstream/weir/filesystem"
)

// PartSize is how many bytes a writer holds before it uploads them. It is a multiple of the 256 KiB that Google requires, and lets a
// blob of Azure's 50,000 blocks have 390 GiB.
const PartSize = 8 << 20

// writer uploads a part before it takes more.
type writer struct {
	fs         *FS
	key, token string
	upload     Upload
	buffer     []byte
	started    bool  // a part was uploaded
	err        error // the first one, or fs.ErrClosed
}

func (f *FS) newWriter(name string, staged bool) *writer {
	w := &writer{fs: f, key: f.key(name), token: rand.Text()}
	w.upload = f.store.Upload(w.key, w.token, staged)
	return w
}

// Create implements filesystem.FS. The server expires the parts of a file that is never committed.
func (f *FS) Create(name string) (filesystem.Writer, error) { return f.newWriter(name, false), nil }

// Stage implements filesystem.Stager.
func (f *FS) Stage(name string) (filesystem.Staged, error) { return f.newWriter(name, true), nil }

func (w *writer) Write(p []byte) (int, error) {
	for rest := p; len(rest) > 0 && w.err == nil; {
		if len(w.buffer) == PartSize {
			w.err = w.fs.do("write", w.key, func(ctx context.Context, _ bool) error { return w.upload.Part(ctx, w.buffer) })
			w.buffer, w.started = w.buffer[:0], true
		}
		n := min(len(rest), PartSize-len(w.buffer))
		if need := len(w.buffer) + n; need > cap(w.buffer) {
			w.buffer = append(make([]byte, 0, min(PartSize, max(need, 2*cap(w.buffer)))), w.buffer...)
		}
		w.buffer, rest = append(w.buffer, rest[:n]...), rest[n:]
	}
	if w.err != nil {
		return 0, w.err
	}
	return len(p), nil
}

func (w *writer) Commit() error {
	if w.started || w.err != nil {
		_, err := w.Finish()
		return err
	}
	defer w.Abort()
	return w.fs.do("write", w.key, func(ctx context.Context, _ bool) error { return w.fs.store.Put(ctx, w.key, w.token, w.buffer, false) })
}

func (w *writer) Finish() (receipt []byte, err error) {
	defer w.Abort()
	if w.err != nil {
		return nil, w.err
	}
	err = w.fs.do("write", w.key, func(ctx context.Context, _ bool) error { receipt, err = w.upload.Finish(ctx, w.buffer); return err })
	return receipt, err
}

func (w *writer) Abort() { w.buffer, w.err = nil, fmt.Errorf("write %s: %w", w.key, fs.ErrClosed) }

func (w *writer) Close() error {
	w.Abort()
	return nil
}

// Sync returns the whole file: the parts of an upload cannot be read back.
func (w *writer) Sync(limit int) ([]byte, error) {
	if w.err == nil && (w.started || len(w.buffer) > limit) {
		return nil, filesystem.ErrMustFinish
	}
	return bytes.Clone(w.buffer), w.err
}

// Recover implements filesystem.Stager.
func (f *FS) Recover(name string, kept []byte) (io.ReadCloser, error) {
	switch _, err := f.object(f.key(name)); {
	case err == nil: // as on a disk, a file that was published is no longer staged
		return nil, fmt.Errorf("the upload of %s: %w", name, fs.ErrNotExist)
	case !errors.Is(err, fs.ErrNotExist):
		return nil, err
	}
	return io.NopCloser(bytes.NewReader(kept)), nil
}

// Publish implements filesystem.Stager.
func (f *FS) Publish(name string, size int64, receipt []byte) error {
	key := f.key(name)
	err := f.do("commit", key, func(ctx context.Context, _ bool) error { return f.store.Publish(ctx, key, receipt) })
	if errors.Is(err, fs.ErrExist) || errors.Is(err, fs.ErrNotExist) {
		err = filesystem.Published(f, name, size)
	}
	if err != nil {
		return err
	}
	return f.Discard(name)
}

// Discard implements filesystem.Stager.
func (f *FS) Discard(name string) error {
	if !f.store.HidesObjects() {
		return nil
	}
	return f.delete(StagedKey(f.key(name)))
}

// Sweep implements filesystem.Stager.
func (f *FS) Sweep(dir string, enter, abandoned func(string) bool) error {
	if !f.store.HidesObjects() {
		return nil
	}
	return f.Walk(dir, enter, func(name string, info fs.FileInfo) error {
		stem, hidden := strings.CutPrefix(info.Name(), ".")
		if stem, staged := strings.CutSuffix(stem, filesystem.InProgress); hidden && staged && abandoned(path.Join(path.Dir(name), stem)) {
			return f.delete(below(f.key(dir)) + name)
		}
		return nil
	})
}

package objects

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"
	"sync"

	"github.com/weirstream/weir/filesystem"
)

// Reader reads and lists the objects of a Source, with retries. Any goroutine may use it.
type Reader struct {
	Source Source
	Retry  Retry
	// An open file fetches at least MinWindow bytes at a time. While it is read in order, that doubles up to MaxWindow.
	MinWindow, MaxWindow int
	// A read of at least MaxWindow bytes bypasses the window, in requests of at most MaxRequest bytes.
	MaxRequest int
}

// Object describes the object c.Key.
func (r *Reader) Object(c Call) (o Object, err error) {
	err = r.Retry.Do(c, func(ctx context.Context, _ bool) error { o, err = r.Source.Stat(ctx, c.Key); return err })
	return o, err
}

// List calls visit for each page of the objects with the prefix c.Key. It returns an error of visit unchanged.
func (r *Reader) List(c Call, shallow bool, visit func(Page) error) error {
	for marker := ""; ; {
		var page Page
		err := r.Retry.Do(c, func(ctx context.Context, _ bool) (err error) {
			if page, err = r.Source.List(ctx, c.Key, shallow, marker); err == nil && page.Next != "" && page.Next == marker {
				return &Refusal{Text: "the server returns the same page again"}
			}
			return err
		})
		if err == nil {
			err = visit(page)
		}
		if marker = page.Next; err != nil || marker == "" {
			return err
		}
	}
}

// File returns a file that reads one version of an object (I1). It makes no request. head has the first bytes of the
// object, if the caller has fetched them, and becomes the file's window.
func (r *Reader) File(name string, o Object, head []byte) filesystem.File {
	return &file{reader: r, name: name, object: o, window: head}
}

type file struct {
	reader *Reader
	name   string
	object Object

	// Guards the fields below: several goroutines may call ReadAt. It is not held during a request.
	mu     sync.Mutex
	window []byte
	start  int64 // of window in the object
	exact  bool  // there is no window
	moving *move // nil unless the window is being fetched
}

// move is the request for a new window. Reads within its range share it, and others make their own at the same time.
type move struct {
	from, to int64
	done     chan struct{}
}

// Open implements filesystem.FS.
func (f *FS) Open(name string) (filesystem.File, error) {
	key := f.key(name)
	o, err := f.object(key)
	switch {
	case err != nil:
		return nil, err
	case o.Directory:
		return nil, fmt.Errorf("%s/%s is a directory", f.root, key)
	case strings.EqualFold(o.Encoding, "gzip") && !strings.HasSuffix(key, ".gz"):
		return nil, fmt.Errorf("%s/%s is stored with Content-Encoding gzip, which is not supported: give it a name that ends in .gz", f.root, key)
	}
	return f.reader.File(name, o, nil), nil
}

func (f *file) Stat() (fs.FileInfo, error) { return f.object, nil }
func (f *file) Close() error               { return nil }

// DisableReadAhead implements filesystem.Buffered.
func (f *file) DisableReadAhead() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.exact, f.window = true, nil
}

func (f *file) ReadAt(p []byte, offset int64) (n int, err error) {
	if offset < 0 {
		return 0, fmt.Errorf("read %s: the offset %d is negative", f.object.Key, offset)
	}
	for n < len(p) && offset+int64(n) < f.object.Bytes {
		got, err := f.some(p[n:], offset+int64(n))
		if n += got; err != nil {
			return n, err
		}
	}
	if n < len(p) {
		return n, io.EOF
	}
	return n, nil
}

// some reads at least one byte.
func (f *file) some(p []byte, offset int64) (int, error) {
	if n, err := f.throughWindow(p, offset); n > 0 || err != nil {
		return n, err
	}
	p = p[:min(int64(len(p)), int64(f.reader.MaxRequest), f.object.Bytes-offset)]
	if err := f.fetch(p, offset); err != nil {
		return 0, err
	}
	return len(p), nil
}

// throughWindow copies from the window, which it moves to offset if necessary. It returns 0 for a read that the
// window does not cover, if the read is large or the window is moving elsewhere.
func (f *file) throughWindow(p []byte, offset int64) (int, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for m := f.moving; m != nil; m = f.moving {
		if offset < m.from || offset >= m.to {
			return 0, nil
		}
		f.unlocked(func() { <-m.done })
	}
	if at := offset - f.start; at >= 0 && at < int64(len(f.window)) {
		return copy(p, f.window[at:]), nil
	}
	if f.exact || len(p) >= f.reader.MaxWindow {
		return 0, nil
	}
	size := max(f.reader.MinWindow, len(p))
	if offset == f.start+int64(len(f.window)) {
		size = max(size, 2*len(f.window))
	}
	size = int(min(int64(size), int64(f.reader.MaxWindow), f.object.Bytes-offset))
	room := f.window[:0]
	if cap(room) < size {
		room = make([]byte, 0, size)
	}
	f.window = room // a failure leaves it empty
	f.moving = &move{offset, offset + int64(size), make(chan struct{})}
	defer func() {
		close(f.moving.done)
		f.moving = nil
	}()
	var err error
	f.unlocked(func() { err = f.fetch(room[:size], offset) })
	if err != nil {
		return 0, err
	}
	f.window, f.start = room[:size], offset
	return copy(p, f.window), nil
}

// unlocked releases mu for the duration of do.
func (f *file) unlocked(do func()) {
	f.mu.Unlock()
	defer f.mu.Lock()
	do()
}

// fetch fills p with one request.
func (f *file) fetch(p []byte, offset int64) error {
	err := f.reader.Retry.Do(Call{Verb: "read", Name: f.name, Key: f.object.Key}, func(ctx context.Context, _ bool) error {
		return f.reader.Source.Read(ctx, f.object, offset, p)
	})
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%w; the object was replaced or deleted while it was read", err)
	}
	return err
}

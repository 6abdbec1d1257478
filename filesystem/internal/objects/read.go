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

// A read fetches at least minWindow bytes. While a file is read in order, that doubles up to PartSize.
const minWindow = 1 << 20

type file struct {
	fs     *FS
	object Object

	// Guards the fields below: several goroutines may call ReadAt. It is held during a request, so that they share its result.
	mu     sync.Mutex
	window []byte
	start  int64 // of window in the object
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
	return &file{fs: f, object: o}, nil
}

func (f *file) Stat() (fs.FileInfo, error) { return f.object, nil }
func (f *file) Close() error               { return nil }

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
	f.mu.Lock()
	defer f.mu.Unlock()
	if at := offset - f.start; at >= 0 && at < int64(len(f.window)) {
		return copy(p, f.window[at:]), nil
	}
	size := max(minWindow, len(p))
	if offset == f.start+int64(len(f.window)) {
		size = max(size, 2*len(f.window))
	}
	size = int(min(int64(size), PartSize, f.object.Bytes-offset))
	room := f.window[:0]
	if cap(room) < size {
		room = make([]byte, 0, size)
	}
	f.window = room // a failure leaves it empty
	err := f.fs.do("read", f.object.Key, func(ctx context.Context, _ bool) error {
		return f.fs.store.Read(ctx, f.object, offset, room[:size])
	})
	if errors.Is(err, fs.ErrNotExist) {
		return 0, fmt.Errorf("%w; the object was replaced or deleted while it was read", err)
	} else if err != nil {
		return 0, err
	}
	f.window, f.start = room[:size], offset
	return copy(p, f.window), nil
}

package s3

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	awss3 "github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/weirstream/weir/filesystem"
)

// file reads one object. What Options.ReadAhead covers is read once, by Open, and does not change any more. Larger ones
// are read in pieces, each only if the object is still the same.
type file struct {
	s        *Bucket
	name     string
	size     int64
	etag     *string // nil: the server gave none
	modified *time.Time

	// Guards window: ReadAt may be called by several goroutines. Held while the window is moved, so that they wait for one
	// request and do not make each its own.
	mu     sync.Mutex
	window []byte
	start  int64 // of window in the object
}

// Open implements filesystem.FS.
func (s *Bucket) Open(name string) (filesystem.File, error) {
	f := &file{s: s, name: name, size: -1}
	err := s.do(call{"open", name}, func(ctx context.Context, _ bool) (err error) {
		f.window, err = f.fetch(ctx, 0, make([]byte, s.options.ReadAhead))
		if status, _ := answer(err); status == http.StatusRequestedRangeNotSatisfiable {
			return f.empty(ctx)
		}
		return err
	})
	switch {
	case err == nil:
		return f, nil
	case missing(err):
		return nil, notFound(name)
	}
	return nil, err
}

// empty makes sure that an object of which not one byte can be read has none.
func (f *file) empty(ctx context.Context) error {
	out, err := f.s.client.HeadObject(ctx, &awss3.HeadObjectInput{Bucket: &f.s.bucket, Key: f.s.key(f.name)})
	if err != nil {
		return err
	}
	if size := aws.ToInt64(out.ContentLength); size != 0 {
		return &contentError{fmt.Sprintf("the server has %d bytes, and cannot read from the first", size)}
	}
	f.size, f.etag, f.modified, f.window = 0, out.ETag, out.LastModified, nil
	return nil
}

// fetch reads into b what the object has from off on, with one request, and returns what it read: all of b, or up to the
// end of the object.
func (f *file) fetch(ctx context.Context, off int64, b []byte) ([]byte, error) {
	in := &awss3.GetObjectInput{
		Bucket: &f.s.bucket, Key: f.s.key(f.name), Range: aws.String(fmt.Sprintf("bytes=%d-%d", off, off+int64(len(b))-1)),
	}
	if f.size >= 0 {
		in.IfMatch = f.etag
	}
	out, err := f.s.client.GetObject(ctx, in)
	if err != nil {
		return nil, err
	}
	defer out.Body.Close()
	start, size, ok := parseRange(aws.ToString(out.ContentRange))
	if !ok && off == 0 { // the server reads all or nothing
		start, size = 0, aws.ToInt64(out.ContentLength)
		ok = out.ContentLength != nil
	}
	switch {
	case !ok || start != off:
		return nil, &contentError{fmt.Sprintf("the server was asked for bytes from %d on and answered with %q", off, aws.ToString(out.ContentRange))}
	case f.size >= 0 && size != f.size:
		return nil, f.changed()
	}
	b = b[:min(int64(len(b)), size-off)]
	if n, err := io.ReadFull(out.Body, b); err != nil {
		if err == io.EOF {
			err = io.ErrUnexpectedEOF
		}
		return nil, fmt.Errorf("after %d of %d bytes: %w", n, len(b), err)
	}
	if f.size < 0 {
		f.size, f.etag, f.modified = size, out.ETag, out.LastModified
	}
	return b, nil
}

func (f *file) changed() error {
	return &contentError{"it was replaced while it was read: an object must not change while a job uses it"}
}

// parseRange reads "bytes 0-99/1234".
func parseRange(s string) (start, size int64, ok bool) {
	s, ok = strings.CutPrefix(s, "bytes ")
	if !ok {
		return 0, 0, false
	}
	span, total, _ := strings.Cut(s, "/")
	from, _, ok := strings.Cut(span, "-")
	start, errStart := strconv.ParseInt(from, 10, 64)
	size, errSize := strconv.ParseInt(total, 10, 64)
	return start, size, ok && errors.Join(errStart, errSize) == nil && start >= 0 && start < size
}

// Stat implements filesystem.File, with what Open has found.
func (f *file) Stat() (fs.FileInfo, error) {
	return objectInfo{name: f.name, size: f.size, changed: f.modified, etag: f.etag}, nil
}

// Close implements filesystem.File.
func (f *file) Close() error { return nil }

// ReadAt implements io.ReaderAt.
func (f *file) ReadAt(b []byte, off int64) (int, error) {
	if off < 0 {
		return 0, fmt.Errorf("store: read %s from %d: it must not be negative", f.name, off)
	}
	read := 0
	for read < len(b) && off < f.size {
		n, err := f.some(b[read:], off)
		if err != nil {
			return read, err
		}
		read += n
		off += int64(n)
	}
	if read < len(b) {
		return read, io.EOF
	}
	return read, nil
}

// some reads at least one byte that there is.
func (f *file) some(b []byte, off int64) (int, error) {
	if n := f.seen(b, off); n > 0 {
		return n, nil
	}
	if len(b) >= f.s.options.ReadAhead { // straight into b, past the window
		got, err := f.read(b[:min(len(b), f.s.options.PartSize)], off)
		return len(got), err
	}
	return f.advance(b, off)
}

// seen copies what the window has.
func (f *file) seen(b []byte, off int64) int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.fromWindow(b, off)
}

// advance moves the window to off, unless another goroutine did so meanwhile.
func (f *file) advance(b []byte, off int64) (int, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if n := f.fromWindow(b, off); n > 0 {
		return n, nil
	}
	room := f.window[:cap(f.window)]
	if len(room) < f.s.options.ReadAhead {
		room = make([]byte, f.s.options.ReadAhead)
	}
	f.window = room[:0] // a read that fails leaves nothing that counts
	got, err := f.read(room[:f.s.options.ReadAhead], off)
	if err != nil {
		return 0, err
	}
	f.window, f.start = got, off
	return f.fromWindow(b, off), nil
}

// fromWindow is called with mu held.
func (f *file) fromWindow(b []byte, off int64) int {
	if i := off - f.start; i >= 0 && i < int64(len(f.window)) {
		return copy(b, f.window[i:])
	}
	return 0
}

// read is fetch with tries.
func (f *file) read(b []byte, off int64) (got []byte, err error) {
	c := call{"read", f.name}
	err = f.s.do(c, func(ctx context.Context, _ bool) error {
		got, err = f.fetch(ctx, off, b)
		if status, _ := answer(err); status == http.StatusPreconditionFailed {
			return f.changed()
		}
		return err
	})
	if err != nil && missing(err) {
		return nil, notFound(f.name)
	}
	return got, err
}

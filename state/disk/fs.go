package disk

import (
	"io"
	"os"
	"sync"
)

// fileSystem has the file operations of a Store. Pebble's vfs is avoided, because its dependencies add 2 MB to lean binaries.
type fileSystem interface {
	// Create makes a new file, for reading and writing.
	Create(name string) (file, error)
	// Link gives an existing file a second name, and opens that for reading.
	Link(existing, name string) (file, error)
	Remove(name string) error
	RemoveAll(dir string) error
	MkdirAll(dir string) error
}

type file interface {
	io.ReaderAt
	io.WriterAt
	io.Closer
	// Prefetch starts to read some bytes into the system's cache, if it can.
	Prefetch(offset, length int64)
}

// system is the file system that Open uses. Tests replace it.
var system fileSystem = osFS{}

type osFS struct{}

func (osFS) Create(name string) (file, error) { return openFile(name, os.O_RDWR|os.O_CREATE|os.O_EXCL) }
func (osFS) Remove(name string) error         { return os.Remove(name) }
func (osFS) RemoveAll(dir string) error       { return os.RemoveAll(dir) }
func (osFS) MkdirAll(dir string) error        { return os.MkdirAll(dir, 0o700) }

func (osFS) Link(existing, name string) (file, error) {
	if err := os.Link(existing, name); err != nil {
		return nil, err
	}
	f, err := openFile(name, os.O_RDONLY)
	if err != nil {
		_ = os.Remove(name) // or it goes with the store's directory
	}
	return f, err
}

type osFile struct {
	*os.File
	fd uintptr
}

func openFile(name string, flags int) (file, error) {
	f, err := os.OpenFile(name, flags, 0o600)
	if err != nil {
		return nil, err
	}
	opened := osFile{f, f.Fd()}
	opened.skipAccessTimes()
	return opened, nil
}

// memoryFS keeps files in memory, for tests. They have no names, so none can be linked.
type memoryFS struct{}

func (memoryFS) Create(string) (file, error)    { return new(memoryFile), nil }
func (memoryFS) Link(_, _ string) (file, error) { return nil, os.ErrNotExist }
func (memoryFS) Remove(string) error            { return nil }
func (memoryFS) RemoveAll(string) error         { return nil }
func (memoryFS) MkdirAll(string) error          { return nil }

type memoryFile struct {
	// mu guards what follows.
	mu     sync.RWMutex
	data   []byte
	closed bool
}

func (f *memoryFile) ReadAt(into []byte, offset int64) (int, error) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	if f.closed {
		return 0, os.ErrClosed
	}
	n := copy(into, f.data[min(offset, int64(len(f.data))):])
	if n < len(into) {
		return n, io.EOF
	}
	return n, nil
}

func (f *memoryFile) WriteAt(data []byte, offset int64) (int, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.closed {
		return 0, os.ErrClosed
	}
	f.data = append(f.data, make([]byte, max(0, int(offset)+len(data)-len(f.data)))...)
	return copy(f.data[offset:], data), nil
}

func (f *memoryFile) Close() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.data, f.closed = nil, true
	return nil
}

func (f *memoryFile) Prefetch(_, _ int64) {}

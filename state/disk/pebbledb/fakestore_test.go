package pebbledb

import (
	"bytes"
	"errors"
	"io/fs"
	"maps"
	"sync"
	"sync/atomic"

	"github.com/weirstream/weir/state"
)

// FakeStore is a checkpoint store in memory. As in a bucket, a file that is deleted is gone for those who have opened it too.
type FakeStore struct {
	// FailEvery makes one read in so many fail, unless it is 0.
	FailEvery int64
	// before is called first in each read, which fails with its error.
	before func() error
	// after may change what a read has found at an offset.
	after func(read []byte, offset int64)

	reads, bytes atomic.Int64
	mu           sync.Mutex
	files        map[string][]byte
}

func (s *FakeStore) Put(name string, data []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.files == nil {
		s.files = map[string][]byte{}
	}
	s.files[name] = data
}

func (s *FakeStore) Get(name string) []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.files[name]
}

func (s *FakeStore) Delete(doomed func(name string) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.files, func(name string, _ []byte) bool { return doomed(name) })
}

func (s *FakeStore) Remote(stopped <-chan struct{}) state.Remote {
	return state.Remote{Stopped: stopped, Open: func(name string) (state.RemoteFile, error) { return &fakeFile{s, name}, nil }}
}

type fakeFile struct {
	store *FakeStore
	name  string
}

func (*fakeFile) Close() error { return nil }

func (f *fakeFile) ReadAt(into []byte, offset int64) (int, error) {
	s := f.store
	if n := s.reads.Add(1); s.FailEvery > 0 && n%s.FailEvery == 0 {
		return 0, errors.New("503 Slow Down")
	}
	if s.before != nil {
		if err := s.before(); err != nil {
			return 0, err
		}
	}
	data := s.Get(f.name)
	if data == nil {
		return 0, fs.ErrNotExist
	}
	s.bytes.Add(int64(len(into)))
	n, err := bytes.NewReader(data).ReadAt(into, offset)
	if s.after != nil {
		s.after(into[:n], offset)
	}
	return n, err
}

package checkpoint_test

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
)

// watchedStore calls onRead before each read.
type watchedStore struct {
	checkpoint.Store
	onRead func(bytes int) error
}

type watchedFile struct {
	checkpoint.File
	onRead func(bytes int) error
}

func (s watchedStore) Open(name string) (checkpoint.File, error) {
	f, err := s.Store.Open(name)
	return watchedFile{f, s.onRead}, err
}

func (f watchedFile) ReadAt(b []byte, offset int64) (int, error) {
	if err := f.onRead(len(b)); err != nil {
		return 0, err
	}
	return f.File.ReadAt(b, offset)
}

// uploadGroups writes the file "state", with size bytes for each of 12 key groups, as checkpoint id.
func uploadGroups(t *testing.T, copies *checkpoint.SubtaskCopies, id, completed flow.CheckpointID, size int) checkpoint.Recovery {
	var s state.Snapshot
	for g := range 12 {
		s.AddBytes(state.Section{Operator: "op", Name: "s", Kind: state.Keyed, KeyGroup: g}, bytes.Repeat([]byte{byte(g)}, size))
	}
	var file bytes.Buffer
	local := copies.Begin(id, completed)
	_, sum, written := s.WriteFile(io.MultiWriter(&file, local))
	store, err := checkpoint.NewDir(t.TempDir())
	if err := errors.Join(written, err, local.End(true, sum), store.CreateIfAbsent("state", file.Bytes())); err != nil {
		t.Fatal(err)
	}
	return checkpoint.Recovery{Store: store, Groups: flow.KeyGroupRange{From: 4, To: 8}, Copies: copies, Checkpoint: id, Sum: checkpoint.Sum(sum)}
}

// readGroups returns how many bytes of sections were restored. Their checksums are compared on the way.
func readGroups(r checkpoint.Recovery, onRead func(bytes int) error) (n int, err error) {
	r.Store = watchedStore{r.Store, onRead}
	f, err := r.Open("state")
	if err != nil {
		return 0, err
	}
	defer f.Close()
	from := state.Restore{Files: []*state.SnapshotFile{f.SnapshotFile}}
	err = from.Keyed("op", "s", "", r.Groups, func(_ int, body []byte) error { n += len(body); return nil })
	return n, err
}

func TestOnlyNeededKeyGroupsAreFetched(t *testing.T) {
	const size = 900_000
	r := uploadGroups(t, nil, 1, 0, size)
	var fetched, large atomic.Int64
	together := make(chan struct{})
	n, err := readGroups(r, func(n int) error {
		if fetched.Add(int64(n)); n < size {
			return nil
		}
		if large.Add(1) == 3 {
			close(together)
		}
		select {
		case <-together:
			return nil
		case <-time.After(time.Minute):
			return errors.New("blocks are not fetched in parallel")
		}
	})
	if err != nil || n != 4*size || fetched.Load() > 4*size+1000 {
		t.Errorf("%d bytes were fetched for %d: %v", fetched.Load(), n, err)
	}
	_, err = readGroups(r, func(n int) error {
		if n >= size {
			return io.ErrClosedPipe
		}
		return nil
	})
	if !errors.Is(err, io.ErrClosedPipe) || checkpoint.IsDamage(err) {
		t.Errorf("with a store that fails: %v", err)
	}
}

func TestLocalCopies(t *testing.T) {
	dir := t.TempDir()
	all := checkpoint.NewLocalCopies(dir)
	copies := all.Of("job", flow.SubtaskID{})
	files := func() []string {
		names, _ := filepath.Glob(filepath.Join(dir, "*", "*"))
		return names
	}
	r := uploadGroups(t, copies, 1, 0, 100)
	for id := flow.CheckpointID(2); id < 8; id++ { // none of them completes
		uploadGroups(t, copies, id, 1, 50)
	}
	if len(files()) != 3 {
		t.Errorf("there are %q; want those of checkpoints 1, 6 and 7", files())
	}
	if n, err := readGroups(r, func(int) error { return errors.New("the store was read") }); err != nil || n != 400 {
		t.Errorf("%d bytes: %v", n, err)
	}
	os.Truncate(files()[0], 700)
	if n, err := readGroups(r, func(int) error { return nil }); err != nil || n != 400 {
		t.Errorf("with a torn copy %d bytes: %v", n, err)
	}

	later := time.Now().Add(time.Hour)
	all.Sweep(later)
	if checkpoint.NewLocalCopies(dir).Sweep(later); len(files()) != 3 {
		t.Error("the copies of a subtask that runs were deleted")
	}
	copies.Release()
	if all.Sweep(later.Add(time.Hour)); len(files()) != 0 {
		t.Errorf("%q outlive their subtask", files())
	}
}

package checkpoint

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"testing"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/disk"
)

const uploadedKeys, uploadedGroups = 60, 2

var errOnce = errors.New("it fails once")

// uploader plays a subtask with state on disk, and its job, which retains one incremental checkpoint.
type uploader struct {
	t      *testing.T
	store  *Memory
	faulty bool // false while the test itself looks at the store
	copies *SubtaskCopies
	spoil  func(id flow.CheckpointID, c *Copy)

	cold       *state.Cold
	table      *state.Table[int, int]
	now, saved [uploadedKeys]int
	last       *Manifest
	lostCopies int
}

func (u *uploader) must(err error) {
	if u.t.Helper(); err != nil {
		u.t.Fatal(err)
	}
}

func (u *uploader) newTable() *state.Table[int, int] {
	key, err := codec.KeyFor[int]()
	u.must(err)
	return state.NewKeyedTable(key, codec.MustFor[int](), flow.KeyGroupRange{To: uploadedGroups}, uploadedGroups)
}

// play changes some keys before each of a few checkpoints. The last complete one must be whole at any time, and no other file may stay in the end.
func (u *uploader) play() {
	u.cold, u.table, u.last = disk.InMemory(state.NewBudget(0)), u.newTable(), &Manifest{}
	defer u.cold.Close()
	u.cold.FileCost = -1 << 20 // no file is too small to build on
	u.table.Rows.Cool(u.cold)
	for id := flow.CheckpointID(1); id <= 4; id++ {
		for k := 0; k < uploadedKeys; k += int(id * id) {
			v, _ := u.table.Upsert(flow.HashUint64(uint64(k)), &k)
			*v, u.now[k] = int(id), int(id)
		}
		u.cold.MakeRoom()
		u.faulty = true
		unwanted := id
		m, err := u.upload(id)
		if err == nil {
			unwanted, u.last, u.saved = u.last.ID, m, u.now
		}
		if unwanted != 0 {
			err = errors.Join(err, Remove(u.store, "job", unwanted, 1))
		}
		if u.faulty = false; !errors.Is(err, errOnce) {
			u.must(err)
		}
		if u.last.ID != 0 {
			u.checkRestore()
		}
	}
	u.checkNothingIsLeft()
}

func (u *uploader) upload(id flow.CheckpointID) (*Manifest, error) {
	s, file := &state.Snapshot{}, SharedStateFile(id, flow.SubtaskID{}, 1)
	u.cold.Share(s, id, u.last.ID)
	u.table.Rows.Snapshot(s, state.Section{Operator: "op", Name: "rows"})
	w, err := u.store.Create("job/" + file)
	if err != nil {
		s.Discard()
		return nil, err
	}
	defer w.Abort()
	local := u.copies.Begin(id, u.last.ID)
	size, sum, err := s.WriteFile(io.MultiWriter(w, local))
	if err == nil {
		err = w.Commit()
	}
	if u.spoil != nil {
		u.spoil(id, local)
	}
	if local.End(err == nil, sum) != nil {
		u.lostCopies++
	}
	if err != nil {
		return nil, err
	}
	u.cold.Wrote(id, s.Lineage(path.Base(file), size, sum))
	m := &Manifest{Job: "job", Run: "run", ID: id, Term: 1, Vertices: []VertexState{{
		Name: "op", UIDs: []string{"op"}, Parallelism: 1, MaxParallelism: uploadedGroups,
		Subtasks: []SubtaskState{{Attempt: 1, File: file, Size: size, Sum: Sum(sum), Older: OlderFiles(s.Older())}},
	}}}
	return m, CreateManifest(u.store, "job", m)
}

func (u *uploader) checkRestore() {
	u.must(Verify(u.store, "job", u.last))
	own, table := u.last.Vertices[0].Subtasks[0], u.newTable()
	f, err := Recovery{Store: u.store, Copies: u.copies, Checkpoint: u.last.ID, Sum: own.Sum}.Open("job/" + own.File)
	u.must(err)
	defer f.Close()
	u.must(table.Rows.Restore(&state.Restore{Files: []*state.SnapshotFile{f.SnapshotFile}}, "op", "rows"))
	for k, want := range u.saved {
		if v := table.Get(flow.HashUint64(uint64(k)), &k); v == nil || *v != want {
			u.t.Fatalf("%v: key %d has not %d", u.last.ID, k, want)
		}
	}
}

// checkNothingIsLeft does what the next master of the job would.
func (u *uploader) checkNothingIsLeft() {
	ids, err := Latest(u.store, "job")
	u.must(err)
	for _, id := range ids {
		if id != u.last.ID {
			u.must(Remove(u.store, "job", id, 2))
		}
	}
	_, err = CleanUp(u.store, "job", 2)
	u.must(err)
	u.checkRestore()
	if all, err := u.store.List("job"); err != nil || len(all) != 1+len(u.last.Vertices[0].Subtasks[0].files()) {
		u.t.Errorf("%v does not need all of %v: %v", u.last.ID, all, err)
	}
}

// Each call to the store fails once, in uploads, manifests and deletions. A commit without effect is a failed sync or rename of the file. One with
// effect is a failed sync of its directory.
func TestEachCallOfTheStoreFailsOnce(t *testing.T) {
	failed := map[OpKind]int{}
	for _, takesEffect := range []bool{false, true} {
		for at, calls := 1, 0; at <= calls+1 && !t.Failed(); at++ { // the last round has no fault
			t.Run(fmt.Sprint(takesEffect, at), func(t *testing.T) {
				u := &uploader{t: t}
				calls, u.store = 0, NewMemory(func(op Op) Fault {
					if !u.faulty {
						return Fault{}
					}
					if calls++; calls != at {
						return Fault{}
					}
					failed[op.Kind]++
					return Fault{Err: errOnce, Done: takesEffect}
				})
				if u.play(); at > calls && len(u.last.Vertices[0].Subtasks[0].Older) == 0 {
					t.Error("the checkpoints share no files")
				}
			})
		}
	}
	for _, kind := range []OpKind{OpCreate, OpWrite, OpCommit, OpCreateIfAbsent, OpList, OpDelete} {
		if failed[kind] == 0 {
			t.Errorf("no %v has failed", kind)
		}
	}
	t.Log("failed calls: ", failed)
}

// A local copy that cannot be written is reported, and the store is read in its place.
func TestEachLocalCopyFailsOnce(t *testing.T) {
	for step, spoil := range map[string]func(c *Copy){
		"write":  func(c *Copy) { c.file.Close(); c.Write([]byte{0}) },
		"close":  func(c *Copy) { c.file.Close() },
		"rename": func(c *Copy) { os.Remove(c.file.Name()) },
	} {
		for at := flow.CheckpointID(1); at <= 4; at++ {
			t.Run(fmt.Sprint(step, at), func(t *testing.T) {
				u := &uploader{t: t, store: NewMemory(nil), copies: NewLocalCopies(t.TempDir()).Of("job", flow.SubtaskID{})}
				u.spoil = func(id flow.CheckpointID, c *Copy) {
					if id == at {
						spoil(c)
					}
				}
				u.play()
				if left, _ := filepath.Glob(filepath.Join(u.copies.dir, "*unfinished*")); u.lostCopies != 1 || u.last.ID != 4 || len(left) > 0 {
					t.Errorf("%d copies have failed, the last checkpoint is %v, and %q are left", u.lostCopies, u.last.ID, left)
				}
			})
		}
	}
}

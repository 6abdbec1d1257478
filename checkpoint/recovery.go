package checkpoint

import (
	"errors"
	"fmt"
	"strings"
	"sync"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
	_ "github.com/weirstream/weir/state/disk" // it reads the runs in state files
)

// StateFiles is a state file with those that it builds on.
type StateFiles struct {
	*state.SnapshotFile
	// Local is how many of the files are local copies.
	Local int
	files []File
	// unencrypted is set for a file that predates the store's encryption.
	unencrypted bool
}

// OpenState opens the state file of that name in the store, and the older ones that it builds on.
func OpenState(s Store, name string) (*StateFiles, error) { return Recovery{Store: s}.Open(name) }

// Recovery says how a subtask that is restored reads a state file.
type Recovery struct {
	Store Store
	// Groups are the key groups that the subtask will read. They are fetched ahead, in parallel.
	Groups flow.KeyGroupRange
	// Copies are read in the place of the store, where they have the file that Checkpoint has written with checksum Sum, or one that it builds on.
	Copies     *SubtaskCopies
	Checkpoint flow.CheckpointID
	Sum        Sum
}

// Open is OpenState.
func (r Recovery) Open(name string) (*StateFiles, error) {
	all := &StateFiles{}
	own, err := all.open(r, name, r.Copies.open(r.Checkpoint, uint32(r.Sum)))
	if err != nil {
		return nil, errors.Join(err, all.Close())
	}
	older, err := own.Older()
	if err != nil {
		return nil, errors.Join(err, all.Close())
	}
	if all.SnapshotFile = own; own.HasRuns() {
		if err := all.followRuns(r, name, older); err != nil {
			return nil, errors.Join(err, all.Close())
		}
		return all, nil
	}
	var follow []*state.SnapshotFile
	for _, o := range older {
		at := beside(name, o.Name)
		f, err := all.open(r, at, r.Copies.open(writer(o.Name), o.Sum))
		if err == nil {
			err = checkSize(at, all.files[len(all.files)-1].Size(), o.Size)
		}
		if err != nil {
			return nil, errors.Join(fmt.Errorf("%s builds on it: %w", name, err), all.Close())
		}
		follow = append(follow, f)
	}
	own.Follow(follow)
	return all, nil
}

// followRuns says where the runs of the state file lie. Files with a local copy are opened in the store only if that copy is of no use.
func (a *StateFiles) followRuns(r Recovery, name string, older []state.SharedFile) error {
	files := []state.RunFile{{Name: name, Size: a.Size()}}
	encrypted := []File{nil} // the encrypted local copy of each file
	if a.Local > 0 {
		files[0].Path = r.Copies.path(r.Checkpoint, uint32(r.Sum), a.Size())
		encrypted[0] = r.Copies.openEncrypted(r.Checkpoint, uint32(r.Sum), a.Size())
	}
	for _, o := range older {
		encrypted = append(encrypted, r.Copies.openEncrypted(writer(o.Name), o.Sum, o.Size))
		files = append(files, state.RunFile{Name: beside(name, o.Name), Size: o.Size, Path: r.Copies.path(writer(o.Name), o.Sum, o.Size)})
	}
	for _, f := range encrypted {
		if f != nil {
			a.files = append(a.files, f)
		}
	}
	stored := make([]*lazyFile, len(files))
	for i := range files {
		stored[i] = &lazyFile{store: r.Store, name: files[i].Name, size: files[i].Size}
		files[i].Reader, a.files = stored[i], append(a.files, stored[i])
	}
	// It counts the goroutines that open a file each. A bucket takes a round trip for that.
	var opening sync.WaitGroup
	for i := range files {
		if files[i].Path == "" {
			opening.Go(func() { _ = stored[i].open() }) // the next call returns the error
		}
	}
	opening.Wait()
	for i := range files {
		f := &files[i]
		if f.Path != "" {
			continue
		}
		if err := stored[i].open(); err != nil {
			return fmt.Errorf("%s builds on it: %w", name, err)
		}
		if f.Path = pathOf(stored[i].file); encrypted[i] != nil {
			f.Reader, f.Copied = copyFirst{encrypted[i], stored[i]}, true
		}
	}
	a.FollowRuns(files)
	return nil
}

// beside is the name of a file in the directory of another.
func beside(other, file string) string { return other[:strings.LastIndexByte(other, '/')+1] + file }

// pathOf is where this machine has a file of a store, or "".
func pathOf(f File) string {
	if d, ok := f.(blobFile); ok {
		if named, ok := d.File.(interface{ Name() string }); ok {
			return named.Name()
		}
	}
	return ""
}

// lazyFile is a File of a known size that is opened when it is first read.
type lazyFile struct {
	store Store
	name  string
	size  int64
	once  sync.Once
	file  File
	err   error
}

func (l *lazyFile) open() error {
	l.once.Do(func() {
		if l.file, l.err = l.store.Open(l.name); l.err == nil {
			l.err = checkSize(l.name, l.file.Size(), l.size)
		}
	})
	return l.err
}

func (l *lazyFile) Size() int64 { return l.size }

func (l *lazyFile) ReadAt(into []byte, offset int64) (int, error) {
	if err := l.open(); err != nil {
		return 0, err
	}
	return l.file.ReadAt(into, offset)
}

func (l *lazyFile) Close() error {
	if l.file == nil {
		return nil
	}
	return l.file.Close()
}

func checkSize(name string, size, written int64) error {
	if size != written {
		return fmt.Errorf("%s: %w: it has %d bytes, but %d were written", name, ErrDamaged, size, written)
	}
	return nil
}

// open takes the local copy, unless that is nil.
func (a *StateFiles) open(r Recovery, name string, local File) (*state.SnapshotFile, error) {
	if local != nil {
		a.files, a.Local = append(a.files, local), a.Local+1
		return state.OpenSnapshot(name, local, local.Size())
	}
	f, err := r.Store.Open(name)
	if err != nil {
		return nil, err
	}
	ahead := &prefetcher{File: f}
	a.files, a.unencrypted = append(a.files, ahead), a.unencrypted || predatesEncryption(r.Store, f)
	snapshot, err := state.OpenSnapshot(name, ahead, f.Size())
	if err != nil {
		return nil, unlessEncrypted(r.Store, name, err)
	}
	ahead.plan(snapshot, r.Groups)
	return snapshot, nil
}

// Size is that of the newest file, in bytes.
func (a *StateFiles) Size() int64 { return a.files[0].Size() }

// Close closes all of them.
func (a *StateFiles) Close() error {
	var errs []error
	for _, f := range a.files {
		errs = append(errs, f.Close())
	}
	return errors.Join(errs...)
}

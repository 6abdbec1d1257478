package checkpoint

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
)

// Incremental checkpoints have their state files in one directory of the job, beside those of the checkpoints:
//
//	<job>/shared/<n>-<vertex>-<subtask>-<attempt>.state
//
// n is the checkpoint that wrote the file. A later one may build on it, and names it in its manifest. Who needs a file is always found out by reading the
// manifests. So whoever dies while deleting leaves files that the next one finds.
const sharedPrefix = "shared/"

// SharedStateFile is the name, relative to the job's directory, of what a subtask writes for checkpoint id and for later ones.
func SharedStateFile(id flow.CheckpointID, s flow.SubtaskID, a flow.Attempt) string {
	return fmt.Sprintf("%s%d-%s", sharedPrefix, int64(id), StateFile(s, a))
}

// Lineage is what the state file name consists of, the newest file first, if it is one of the shared files of the job in directory dir. sum is its checksum.
func Lineage(dir, name string, sum Sum, f *StateFiles) ([]state.SharedFile, error) {
	file, ok := strings.CutPrefix(name, join(dir, sharedPrefix))
	if !ok {
		return nil, nil
	}
	older, err := f.Older()
	return append([]state.SharedFile{{Name: file, Size: f.Size(), Sum: uint32(sum)}}, older...), err
}

// OlderFiles is what a manifest says of the files that a snapshot builds on.
func OlderFiles(shared []state.SharedFile) (files []OlderFile) {
	for _, f := range shared {
		files = append(files, OlderFile{sharedPrefix + f.Name, f.Size, Sum(f.Sum)})
	}
	return files
}

// IsShared reports whether a file lies in a job's directory for shared files.
func IsShared(file string) bool { return strings.HasPrefix(file, sharedPrefix) }

// Locate is the name in the store of a file that the manifest in directory at names.
func Locate(at, file string) string {
	if !IsShared(file) {
		return join(at, file)
	}
	return join(at[:max(strings.LastIndexByte(at, '/'), 0)], file)
}

// files are what t consists of, its own first.
func (t *SubtaskState) files() []OlderFile {
	if t.File == "" {
		return nil
	}
	return append([]OlderFile{{t.File, t.Size, t.Sum}}, t.Older...)
}

// shares reports whether files of m lie in the job's directory for shared ones.
func (m *Manifest) shares() bool {
	for i := range m.Vertices {
		if slices.ContainsFunc(m.Vertices[i].Subtasks, func(t SubtaskState) bool { return IsShared(t.File) }) {
			return true
		}
	}
	return false
}

// writer is the checkpoint that wrote a shared file, or 0.
func writer(file string) flow.CheckpointID {
	n, _, _ := strings.Cut(strings.TrimPrefix(file, sharedPrefix), "-")
	id, err := strconv.ParseInt(n, 10, 64)
	if err != nil {
		return 0
	}
	return flow.CheckpointID(id)
}

// needsShared adds to an error about a file what a checkpoint directory that was moved lacks.
func needsShared(file string, err error) error {
	if IsShared(file) && IsDamage(err) {
		return fmt.Errorf("%w (an incremental checkpoint needs the directory %q beside its own)", err, strings.TrimSuffix(sharedPrefix, "/"))
	}
	return err
}

// maxRelists is how often the manifests are listed anew because one was deleted meanwhile.
const maxRelists = 8

// sweepShared deletes the shared files in a job's directory that no manifest names, of those that checkpoints up to last have written. A later checkpoint may be
// under way: its own files are left alone, and a manifest names those that it builds on. Files of a later term are left alone, too.
func sweepShared(s Store, dir string, term flow.Term, last flow.CheckpointID) error {
	infos, err := s.List(join(dir, strings.TrimSuffix(sharedPrefix, "/")))
	if err != nil || len(infos) == 0 {
		return err
	}
	named, err := sharedByName(s, dir)
	if IsDamage(err) || errors.Is(err, ErrNewer) {
		return nil // it is not known which are needed: all are kept
	}
	if err != nil {
		return err
	}
	for _, f := range infos {
		file := within(dir, f.Name)
		if named[file] || termOf(file) > term || writer(file) > last {
			continue
		}
		if err := s.Delete(f.Name); err != nil {
			return err
		}
	}
	return nil
}

// sharedByName is the shared files that manifests name.
func sharedByName(s Store, dir string) (map[string]bool, error) {
again:
	for range maxRelists {
		complete, _, err := scan(s, dir)
		if err != nil {
			return nil, err
		}
		named := map[string]bool{}
		for _, id := range complete {
			m, err := Load(s, dir, id)
			if errors.Is(err, ErrNotFound) {
				continue again // a newer one may be there, which names the same files
			}
			if err != nil {
				return nil, err
			}
			for i := range m.Vertices {
				for k := range m.Vertices[i].Subtasks {
					for _, f := range m.Vertices[i].Subtasks[k].files() {
						named[f.File] = true
					}
				}
			}
		}
		return named, nil
	}
	return nil, fmt.Errorf("store: the manifests in %s changed %d times while they were read", dir, maxRelists)
}

// StateFiles is a state file with those that it builds on.
type StateFiles struct {
	*state.SnapshotFile
	// Local is how many of the files are local copies.
	Local int
	files []File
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
	var follow []*state.SnapshotFile
	for _, o := range older {
		at := name[:strings.LastIndexByte(name, '/')+1] + o.Name
		f, err := all.open(r, at, r.Copies.open(writer(o.Name), o.Sum))
		if err == nil && all.files[len(all.files)-1].Size() != o.Size {
			err = fmt.Errorf("%s: %w: %d bytes, and %d were written", at, ErrDamaged, all.files[len(all.files)-1].Size(), o.Size)
		}
		if err != nil {
			return nil, errors.Join(fmt.Errorf("%s builds on it: %w", name, err), all.Close())
		}
		follow = append(follow, f)
	}
	own.Follow(follow)
	all.SnapshotFile = own
	return all, nil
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
	a.files = append(a.files, ahead)
	snapshot, err := state.OpenSnapshot(name, ahead, f.Size())
	if err == nil {
		ahead.plan(snapshot, r.Groups)
	}
	return snapshot, err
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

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
// n is the checkpoint that wrote the file. A later one names it in its manifest if it builds on the file, or if the subtask's state is
// still the same. Only the manifests tell who needs a file. So whoever dies while deleting leaves files that the next one finds.
const sharedPrefix = "shared/"

// SharedStateFile is the name, relative to the job's directory, of what a subtask writes for checkpoint id and for later ones.
func SharedStateFile(id flow.CheckpointID, s flow.SubtaskID, a flow.Attempt) string {
	return fmt.Sprintf("%s%d-%s", sharedPrefix, int64(id), StateFile(s, a))
}

// Lineage is what the state file name consists of, the newest file first, if it is one of the shared files of the job in directory dir. sum is its checksum.
func Lineage(dir, name string, sum Sum, f *StateFiles) ([]state.SharedFile, error) {
	file, ok := strings.CutPrefix(name, join(dir, sharedPrefix))
	if !ok || f.unencrypted {
		return nil, nil
	}
	older, err := f.Older()
	return append([]state.SharedFile{{Name: file, Size: f.Size(), Sum: uint32(sum)}}, older...), err
}

// LineageOfAll is Lineage for a subtask that has taken over key groups of others: all shared files of checkpoint id, if the state file name is one of them.
func LineageOfAll(s Store, dir string, id flow.CheckpointID, name string) (files []state.SharedFile, err error) {
	if !strings.HasPrefix(name, join(dir, sharedPrefix)) {
		return nil, nil
	}
	if _, encrypts := s.(*Encrypted); encrypts { // see predatesEncryption
		if encrypted, err := IsEncrypted(s, name); !encrypted {
			return nil, err
		}
	}
	m, err := Load(s, dir, id)
	if err != nil {
		return nil, err
	}
	for _, f := range m.allFiles() {
		if file, ok := strings.CutPrefix(f.File, sharedPrefix); ok {
			files = append(files, state.SharedFile{Name: file, Size: f.Size, Sum: uint32(f.Sum)})
		}
	}
	return files, nil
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

// DirectoryOf is the reverse of Locate: the directory with the manifest of checkpoint id, given the name of one of its files.
func DirectoryOf(name string, id flow.CheckpointID) string {
	dir := beside(name, "")
	if job, shared := strings.CutSuffix("/"+dir, "/"+sharedPrefix); shared {
		return Directory(strings.TrimPrefix(job, "/"), id)
	}
	return strings.TrimSuffix(dir, "/")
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

// HasLongChain reports whether a subtask builds on more files than release 0.3 reads, which would take its state for damaged.
func (m *Manifest) HasLongChain() bool {
	const shortChain = 32
	for i := range m.Vertices {
		if slices.ContainsFunc(m.Vertices[i].Subtasks, func(t SubtaskState) bool { return len(t.Older) > shortChain }) {
			return true
		}
	}
	return false
}

// sharesAcrossSubtasks reports whether several subtasks build on one file, as they do after a rescale.
func (m *Manifest) sharesAcrossSubtasks() bool {
	named := 0
	for i := range m.Vertices {
		for k := range m.Vertices[i].Subtasks {
			named += len(m.Vertices[i].Subtasks[k].files())
		}
	}
	return named > len(m.allFiles())
}

// allFiles lists the files of all subtasks, each once.
func (m *Manifest) allFiles() (all []OlderFile) {
	seen := map[OlderFile]bool{}
	for i := range m.Vertices {
		for k := range m.Vertices[i].Subtasks {
			for _, f := range m.Vertices[i].Subtasks[k].files() {
				if !seen[f] {
					seen[f], all = true, append(all, f)
				}
			}
		}
	}
	return all
}

// writer is the checkpoint that wrote a shared file, or 0.
func writer(file string) flow.CheckpointID {
	n, _, _ := strings.Cut(strings.TrimPrefix(file, sharedPrefix), "-")
	id, err := strconv.ParseInt(n, 10, 64)
	if err != nil { // the name is not that of a shared file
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
func sweepShared(s Store, dir string, term flow.Term, last flow.CheckpointID, keep []flow.CheckpointID) error {
	infos, err := s.List(join(dir, strings.TrimSuffix(sharedPrefix, "/")))
	if err != nil || len(infos) == 0 {
		return err
	}
	named, err := sharedByName(s, dir, keep)
	if IsDamage(err) || errors.Is(err, ErrNewer) || errors.Is(err, ErrNoKey) {
		return nil // it is not known which are needed: all are kept
	}
	if err != nil {
		return err
	}
	for _, f := range infos {
		file := within(dir, f.Name)
		if named[file] || termOf(file) > term || writer(file) > last || strings.Count(file, "/") > 1 { // deeper ones are not ours
			continue
		}
		if err := s.Delete(f.Name); err != nil {
			return err
		}
	}
	return nil
}

// sharedByName is the shared files that manifests name. It fails unless the listing has the newest of keep.
func sharedByName(s Store, dir string, keep []flow.CheckpointID) (map[string]bool, error) {
again:
	for range maxRelists {
		complete, _, err := scan(s, dir)
		if err != nil {
			return nil, err
		}
		if len(keep) > 0 && !slices.Contains(complete, slices.Max(keep)) {
			// It was subsumed meanwhile, or the store does not show all that it has. A later deletion sweeps again.
			return nil, fmt.Errorf("%s %w", Directory(dir, slices.Max(keep)), ErrNotFound)
		}
		named := map[string]bool{}
		for _, id := range complete {
			m, err := loadSummary(s, Directory(dir, id))
			if errors.Is(err, ErrNotFound) {
				continue again // a newer one may be there, which names the same files
			}
			if err != nil {
				return nil, err
			} else if m.id != id {
				return nil, errRenamed(dir, id, m.id)
			}
			for _, f := range m.files {
				named[f.File] = true
			}
		}
		return named, nil
	}
	return nil, fmt.Errorf("store: the manifests in %s changed %d times while they were read", dir, maxRelists)
}

package checkpoint

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/weirstream/weir/flow"
)

// The names of a job's blobs:
//
//	<job>/chk-<n>/<vertex>-<subtask>-<attempt>.state
//	<job>/chk-<n>/manifest.json
//	<job>/chk-<n>/savepoint-location: see NoteSavepoint
//	<job>/shared/…: see shared.go
//
// The attempt keeps a subtask that was given up, and does not know it yet, from writing over its successor's file.
const (
	manifestName = "manifest.json"
	stateSuffix  = ".state"
	chkPrefix    = "chk-"
)

// verifyBuffer, in bytes, is what Verify reads at once.
const verifyBuffer = 256 << 10

// JobDir is the directory of a job. Bytes that names may not have are written as %XX.
func JobDir(job string) (string, error) {
	if job == "" {
		return "", errors.New("the job has no name: give it one, its checkpoints are found by it")
	}
	var b strings.Builder
	for i := range len(job) {
		if nameByte(job[i]) && !(i == 0 && job[i] == '.') {
			b.WriteByte(job[i])
		} else {
			fmt.Fprintf(&b, "%%%02X", job[i])
		}
	}
	if b.Len() > maxSegment {
		return "", fmt.Errorf("job %q: its name has %d bytes when escaped, and %d are allowed: shorten it", job, b.Len(), maxSegment)
	}
	return b.String(), nil
}

// join puts a name into directory dir; "" is the store's root.
func join(dir, name string) string {
	if dir == "" {
		return name
	}
	return dir + "/" + name
}

// Directory is the directory of checkpoint id of the job whose directory is dir.
func Directory(dir string, id flow.CheckpointID) string { return join(dir, id.String()) }

// StateFile is the name, within a checkpoint's directory, of what a subtask writes.
func StateFile(s flow.SubtaskID, a flow.Attempt) string {
	return fmt.Sprintf("%d-%d-%d%s", s.Vertex, s.Index, a, stateSuffix)
}

// FileName is the name in the store of a file of checkpoint id of the job whose directory is dir.
func FileName(dir string, id flow.CheckpointID, file string) string {
	return Directory(dir, id) + "/" + file
}

// checkStateFile says what is wrong with the name and size of a state file.
func checkStateFile(file string, size int64) error {
	if file == "" && size == 0 {
		return nil
	}
	name := strings.TrimPrefix(file, sharedPrefix)
	if size < 0 || !strings.HasSuffix(name, stateSuffix) || strings.Contains(name, "/") || CheckName(name) != nil {
		return fmt.Errorf("a state file named %q of %d bytes", file, size)
	}
	return nil
}

// parseCheckpoint reads "chk-7".
func parseCheckpoint(s string) (flow.CheckpointID, bool) {
	digits, ok := strings.CutPrefix(s, chkPrefix)
	if !ok {
		return 0, false
	}
	n, err := strconv.ParseInt(digits, 10, 64)
	id := flow.CheckpointID(n)
	return id, err == nil && n > 0 && id.String() == s
}

// ConflictError says that a checkpoint's manifest exists and is not the one to be created. It is an ErrExists.
type ConflictError struct {
	Name string
	// Term of the one that exists: 0 when it is damaged, the largest when a later release wrote it.
	Term flow.Term
}

func (e *ConflictError) Error() string {
	return fmt.Sprintf("%s %v, written under term %d: another JobManager coordinates this job", e.Name, ErrExists, e.Term)
}

func (e *ConflictError) Unwrap() error { return ErrExists }

// CreateManifest carries out WriteManifest: nil means ManifestWritten, an error means ManifestFailed with it. It may be
// repeated: a manifest that is there already with the very same bytes was written by an earlier try whose answer was lost.
func CreateManifest(s Store, dir string, m *Manifest) error {
	at := Directory(dir, m.ID)
	if err := checkSizes(s, at, m); err != nil {
		return err
	}
	return createManifest(s, at, m)
}

// checkSizes looks, by one listing, whether all state files are there at full length: one that was torn without a word is
// found here, while the checkpoint before is still the last and nothing was committed.
func checkSizes(s Store, at string, m *Manifest) error {
	infos, err := s.List(at)
	if err != nil {
		return err
	}
	if m.shares() {
		shared, err := s.List(strings.TrimSuffix(Locate(at, sharedPrefix), "/"))
		if err != nil {
			return err
		}
		infos = append(infos, shared...)
	}
	sizes := make(map[string]int64, len(infos))
	for _, f := range infos {
		sizes[f.Name] = f.Size
	}
	for _, f := range m.allFiles() {
		name := Locate(at, f.File)
		size, there := sizes[name]
		if !there {
			return fmt.Errorf("%s: %w: the file is missing", name, ErrDamaged)
		}
		if err := checkSize(name, size, listedSize(s, f.Size)); err != nil {
			return err
		}
	}
	return nil
}

func createManifest(s Store, at string, m *Manifest) error {
	data, err := m.Encode()
	if err != nil {
		return err
	}
	name := join(at, manifestName)
	err = s.CreateIfAbsent(name, data)
	if err == nil {
		summarize(m, data)
		return nil
	}
	there, readErr := ReadAll(s, name, MaxManifest)
	switch {
	case readErr == nil && bytes.Equal(there, data):
		return nil
	case !errors.Is(err, ErrExists):
		return err
	case readErr != nil && !errors.Is(readErr, ErrDamaged):
		return readErr // another's or ours: not known
	}
	conflict := &ConflictError{Name: name}
	other, err := Decode(name, there)
	switch {
	case err == nil:
		conflict.Term = other.Term
	case errors.Is(err, ErrNewer), bytes.HasPrefix(there, []byte(EncryptedMagic)):
		conflict.Term = math.MaxInt64
	}
	return conflict
}

// Remove carries out Delete for the JobManager of a term: the manifest goes first, so that a checkpoint half deleted is
// incomplete and not damaged. What a later term has written is left alone: that JobManager gives out ids again that this
// one has used and not completed.
//
// keep are checkpoints that are known to be complete. Their shared files stay even if a listing does not show them.
func Remove(s Store, dir string, id flow.CheckpointID, term flow.Term, keep ...flow.CheckpointID) error {
	shared, complete, err := removeOwn(s, dir, id, term)
	if err == nil && !complete {
		abortUploadsUpTo(s, dir, term, id)
		pruneDirectory(s, Directory(dir, id))
	}
	if err != nil || !shared {
		return err
	}
	return sweepShared(s, dir, term, id, keep)
}

// removeOwn is Remove but for shared files. It reports whether the checkpoint may have had some, and whether it had a manifest.
func removeOwn(s Store, dir string, id flow.CheckpointID, term flow.Term) (shared, complete bool, err error) {
	at := Directory(dir, id)
	infos, err := s.List(at)
	if err != nil {
		return false, complete, err
	}
	var files []string
	shared = true // without a manifest it is not known
	for _, f := range infos {
		switch file := strings.TrimPrefix(f.Name, at+"/"); {
		case file == manifestName:
			complete = true
			var m *summary
			err := Reread(nil, func() (err error) {
				m, err = loadSummary(s, at)
				return err
			})
			if err == nil && m.term > term || err != nil && !IsDamage(err) {
				return false, complete, err // of a later term, all of it; or it cannot be told
			}
			shared = err != nil || m.shares
			if err := s.Delete(f.Name); err != nil {
				return false, complete, err
			}
		case strings.Contains(file, "/"): // somebody has put a savepoint here
		case termOf(file) <= term:
			files = append(files, f.Name)
		}
	}
	for _, name := range files {
		if err := s.Delete(name); err != nil {
			return false, complete, err
		}
	}
	return shared, complete, nil
}

// termOf is the term of the attempt that wrote a state file; 0 for other files.
func termOf(file string) flow.Term {
	stem, ok := strings.CutSuffix(file, stateSuffix)
	if !ok {
		return 0
	}
	attempt, err := strconv.ParseInt(stem[strings.LastIndexByte(stem, '-')+1:], 10, 64)
	if err != nil || attempt < 1 { // the name is not that of an attempt's file
		return 0
	}
	return flow.Attempt(attempt).Term()
}

// within is the name of a file relative to the job's directory dir, in which it lies.
func within(dir, name string) string { return strings.TrimPrefix(strings.TrimPrefix(name, dir), "/") }

// scan lists the checkpoints of a job, ascending: those with a manifest and those without.
func scan(s Store, dir string) (complete, incomplete []flow.CheckpointID, err error) {
	infos, err := s.List(dir)
	if err != nil {
		return nil, nil, err
	}
	has := make(map[flow.CheckpointID]bool)
	for _, f := range infos {
		chk, file, _ := strings.Cut(within(dir, f.Name), "/")
		if id, ok := parseCheckpoint(chk); ok && file != "" {
			has[id] = has[id] || file == manifestName
		}
	}
	for id, manifest := range has {
		if manifest {
			complete = append(complete, id)
		} else {
			incomplete = append(incomplete, id)
		}
	}
	slices.Sort(complete)
	slices.Sort(incomplete)
	return complete, incomplete, nil
}

// Latest lists the completed checkpoints of the job whose directory is dir, newest first. It opens none of them.
func Latest(s Store, dir string) ([]flow.CheckpointID, error) {
	complete, _, err := scan(s, dir)
	slices.Reverse(complete)
	return complete, err
}

// NextID is an id above all that the store has of a job, complete or not; for Start.
func NextID(s Store, dir string) (flow.CheckpointID, error) {
	infos, err := s.List(dir)
	next := flow.CheckpointID(1)
	for _, f := range infos {
		name := within(dir, f.Name)
		chk, file, _ := strings.Cut(name, "/")
		switch id, ok := parseCheckpoint(chk); {
		case ok && file != "":
			next = max(next, id+1)
		case IsShared(name): // all that there may be of one that was given up
			next = max(next, writer(name)+1)
		}
	}
	return next, err
}

// Clean deletes what is left of incomplete checkpoints older than the newest complete one, but for those in keep. Files
// come to lie there when a subtask is still writing while its checkpoint is aborted. It returns what it deleted.
func Clean(s Store, dir string, keep ...flow.CheckpointID) ([]flow.CheckpointID, error) {
	complete, incomplete, err := scan(s, dir)
	if err != nil || len(complete) == 0 {
		return nil, err
	}
	var gone []flow.CheckpointID
	for _, id := range incomplete {
		if id > complete[len(complete)-1] || slices.Contains(keep, id) {
			continue
		}
		if err := s.DeleteAll(Directory(dir, id)); err != nil {
			return gone, err
		}
		gone = append(gone, id)
	}
	return gone, nil
}

// CleanUp deletes what processes have left behind in dir that ended in the middle of a checkpoint. Nobody may be writing there but masters
// of terms before, whose work counts no more. It returns the checkpoints that were deleted. keep is as in Remove.
func CleanUp(s Store, dir string, term flow.Term, keep ...flow.CheckpointID) ([]flow.CheckpointID, error) {
	_, incomplete, err := scan(s, dir)
	if err != nil {
		return nil, err
	}
	var errs []error
	var gone []flow.CheckpointID
	for _, id := range incomplete {
		if slices.Contains(keep, id) || hasManifest(s, dir, id) {
			continue
		}
		if _, _, err := removeOwn(s, dir, id, term); err != nil {
			errs = append(errs, err)
			continue
		}
		gone = append(gone, id)
	}
	errs = append(errs, sweepShared(s, dir, term, math.MaxInt64, keep))
	errs = append(errs, abortUploads(s, dir, term))
	return gone, errors.Join(errs...)
}

// hasManifest reports false only if the store says by name that a checkpoint has no manifest. A listing may be stale.
func hasManifest(s Store, dir string, id flow.CheckpointID) bool {
	_, err := Load(s, dir, id)
	return !errors.Is(err, ErrNotFound)
}

// Load reads the manifest of checkpoint id.
func Load(s Store, dir string, id flow.CheckpointID) (*Manifest, error) {
	m, err := LoadAt(s, Directory(dir, id))
	if err == nil && m.ID != id {
		return nil, errRenamed(dir, id, m.ID)
	}
	return m, err
}

func errRenamed(dir string, id, found flow.CheckpointID) error {
	return fmt.Errorf("%s: %w: it is the manifest of %v: give the directory its old name", FileName(dir, id, manifestName), ErrDamaged, found)
}

// LoadAt reads the manifest in directory at, which may have any name: of a savepoint, or of a checkpoint that was moved.
func LoadAt(s Store, at string) (*Manifest, error) {
	name, data, err := readManifest(s, at)
	if err != nil {
		return nil, err
	}
	return Decode(name, data)
}

func readManifest(s Store, at string) (name string, data []byte, err error) {
	name = join(at, manifestName)
	data, err = ReadAll(s, name, MaxManifest)
	if err == nil && bytes.HasPrefix(data, []byte(EncryptedMagic)) {
		err = keyNotSet(name)
	}
	return name, data, err
}

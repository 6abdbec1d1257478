package checkpoint

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
)

// ErrNoCheckpoint is wrapped by FindRestore's error when there is no completed checkpoint at all.
var ErrNoCheckpoint = errors.New("no completed checkpoint")

// ErrOtherJob is wrapped by FindRestore's error when a checkpoint is of another job or of another job graph.
var ErrOtherJob = errors.New("the checkpoint belongs to another job")

// ErrNoState is in the chain of errors about a checkpoint that only its own job can end with.
var ErrNoState = errors.New("the checkpoint has no state")

// Expect says what a checkpoint must be of.
type Expect struct {
	// Job is the name of the job that is to be restored.
	Job string
	// Fingerprint of its graph; "" allows any: state is then matched by operator UID alone.
	Fingerprint string
	// NewestOnly refuses to go back to an older checkpoint when the newest is damaged: what it had committed would be there
	// twice. execution.checkpointing.on-damage: fail
	NewestOnly bool
	// Dir is where "latest" and ids are looked for; "" is JobDir(Job).
	Dir string
	// Newest is known to have completed in the directory that is searched; 0 if nothing is known. If it is gone, that is damage.
	// The same holds for the one that MarkCompleted has noted there.
	Newest flow.CheckpointID
	// Trusted spares reading the state files of a checkpoint in a job's directory. As in a restart, the subtasks then find any damage.
	Trusted bool
	// Sleep is that of Reread.
	Sleep func(time.Duration)
}

// Damage is a checkpoint that was passed over.
type Damage struct {
	ID     flow.CheckpointID
	Reason string
}

// Found is the checkpoint to restore from.
type Found struct {
	// Dir is the job's directory in the store; for a savepoint, and a checkpoint that was moved, it is At.
	Dir string
	// At is the directory in which the manifest and the state files lie.
	At       string
	Manifest *Manifest
	// Damaged are the newer ones that were passed over, newest first.
	Damaged []Damage
}

// Notes says in words, for the log, what was passed over, and what else people should know of the checkpoint.
func (f *Found) Notes() []string {
	notes := make([]string, len(f.Damaged))
	for i, d := range f.Damaged {
		use := f.Manifest.ID
		if i+1 < len(f.Damaged) {
			use = f.Damaged[i+1].ID
		}
		notes[i] = fmt.Sprintf("%v: %s; using %v", d.ID, d.Reason, use)
		if i+1 < len(f.Damaged) {
			notes[i] = fmt.Sprintf("%v: %s; trying %v", d.ID, d.Reason, use)
		}
	}
	if len(notes) > 0 {
		notes = append(notes, fmt.Sprintf("output that was committed after %v may be duplicated", f.Manifest.ID))
	}
	if f.Ended() != "" {
		notes = append(notes, f.Ended())
	}
	return notes
}

// Ended says in one line that the checkpoint was taken after the end of the input, or is "" if it was not.
func (f *Found) Ended() string {
	if !f.Manifest.ended() {
		return ""
	}
	return fmt.Sprintf("%v was taken after the input had ended, naturally or by a stop with drain: all windows had fired, and event "+
		"time starts over", f.Manifest.ID)
}

// Fallback says in one line what was passed over, or is "" if nothing was.
func (f *Found) Fallback() string {
	if len(f.Damaged) == 0 {
		return ""
	}
	var text strings.Builder
	for _, d := range f.Damaged {
		fmt.Fprintf(&text, "%v is damaged: %s; ", d.ID, d.Reason)
	}
	return text.String() + FallbackText(f.Damaged[0].ID, f.Manifest.ID)
}

// FindRestore finds the checkpoint that ref names and reads all of it (Load, Verify). ref is "latest"; an id, "7" or
// "chk-7"; or a path in the store: of a job's directory ("." is the store's root), of one checkpoint in it, or of a
// directory that has a manifest in it, whatever its name: a savepoint. With Places it may be a path outside the store.
//
// Where ref leaves the choice, the newest undamaged one is taken. A checkpoint that was named and is damaged is an error:
// going further back is then the user's decision.
func FindRestore(s Store, ref string, want Expect) (*Found, error) {
	dir, id, err := parseRef(ref, want)
	if err != nil {
		return nil, err
	}
	if _, ok := withoutEncryption(s).(*Places); !ok && Outside(dir) {
		return nil, fmt.Errorf("restore %q: it is neither latest, nor an id, nor a path in the store: %w", ref, CheckName(dir))
	}
	if id == 0 && ref != "latest" {
		if f, err := findAt(s, dir, want); !errors.Is(err, ErrNotFound) {
			if err != nil {
				return nil, fmt.Errorf("restore %q: %w", ref, err)
			}
			return f, nil
		}
	}
	ids := []flow.CheckpointID{id}
	if id == 0 {
		if ids, err = Latest(s, dir); err != nil {
			return nil, err
		}
		if len(ids) == 0 {
			where := fmt.Sprintf("directory %q of the store", dir)
			if Outside(dir) {
				where = dir + ", as this node sees it"
			}
			return nil, fmt.Errorf("restore %q: %w in %s: check the path, or start without restoring", ref, ErrNoCheckpoint, where)
		}
		marked, err := LastCompletion(s, dir)
		if err != nil {
			return nil, err
		}
		want.Newest = max(want.Newest, marked.ID)
		if want.Newest > ids[0] {
			ids = slices.Insert(ids, 0, want.Newest)
		}
	}
	found := &Found{Dir: dir}
	for _, id := range ids {
		m, err := try(s, dir, id, want)
		if errors.Is(err, ErrNoCheckpoint) && id == want.Newest && len(ids) > 1 {
			err = fmt.Errorf("%s: %w: the file is missing", FileName(dir, id, manifestName), ErrDamaged)
		}
		switch {
		case err == nil:
			found.Manifest, found.At = m, Directory(dir, id)
			return found, nil
		case !errors.Is(err, ErrDamaged):
			return nil, fmt.Errorf("restore %q: %w", ref, err)
		}
		found.Damaged = append(found.Damaged, Damage{ID: id, Reason: err.Error()})
		if want.NewestOnly {
			return nil, fmt.Errorf("restore %q: %s: %w: if you restore that one, output committed since "+
				"may be duplicated", ref, err, olderThan(s, dir, id))
		}
	}
	if id != 0 {
		return nil, fmt.Errorf("restore %q: %s: %w", ref, found.Damaged[0].Reason, olderThan(s, dir, id))
	}
	reasons := make([]string, len(found.Damaged))
	for i, d := range found.Damaged {
		reasons[i] = fmt.Sprintf("%v: %s", d.ID, d.Reason)
	}
	return nil, fmt.Errorf("restore %q: %w: checkpoints tried: %s", ref, ErrDamaged, strings.Join(reasons, "; "))
}

// findAt finds a savepoint by its directory. Without a manifest there the error is ErrNotFound.
func findAt(s Store, at string, want Expect) (*Found, error) {
	m, err := LoadAt(s, at)
	if errors.Is(err, ErrDamaged) || errors.Is(err, ErrNotFound) && isListed(s, at) {
		m, err = reload(s, at, want.Sleep)
	}
	if err != nil {
		return nil, err
	}
	if err := want.check(at, m); err != nil {
		return nil, err
	}
	return &Found{Dir: at, At: at, Manifest: m}, noFileMissing(verifyAt(s, at, m, want.Sleep))
}

// isListed reports whether a listing of directory at shows a manifest there.
func isListed(s Store, at string) bool {
	infos, err := s.List(at)
	return err == nil && slices.ContainsFunc(infos, func(f Info) bool { return f.Name == join(at, manifestName) })
}

// noFileMissing keeps a missing state file from being taken for a missing manifest.
func noFileMissing(err error) error {
	if errors.Is(err, ErrNotFound) {
		return fmt.Errorf("%w: %v", ErrDamaged, err)
	}
	return err
}

// IsDamage tells bytes that are lost or wrong from a store that cannot be read just now. The first is answered by another
// checkpoint, or by people; the second by trying the same one again: going back for it would commit output twice.
func IsDamage(err error) bool {
	return errors.Is(err, ErrDamaged) || errors.Is(err, state.ErrDamaged) || errors.Is(err, ErrNotFound)
}

// try loads and verifies one checkpoint. Its job is checked first: of another job's checkpoint nothing more is read.
func try(s Store, dir string, id flow.CheckpointID, want Expect) (*Manifest, error) {
	var m *Manifest
	err := Reread(want.Sleep, func() (err error) {
		m, err = Load(s, dir, id)
		return err
	})
	if errors.Is(err, ErrNotFound) {
		return nil, fmt.Errorf("%w: %w", ErrNoCheckpoint, err)
	}
	if err != nil {
		return nil, err
	}
	if err := want.check(Directory(dir, id), m); err != nil {
		return nil, err
	}
	if want.Trusted {
		return m, nil
	}
	return m, verifyAt(s, Directory(dir, id), m, want.Sleep)
}

// check compares the manifest in directory at with what it must be of.
func (want Expect) check(at string, m *Manifest) error {
	if m.Job != want.Job {
		return fmt.Errorf("%s: %w: it was written by job %q, and job %q is to be restored: give the directory of that job",
			at, ErrOtherJob, m.Job, want.Job)
	}
	if m.Kind == flow.Commit {
		return fmt.Errorf("%s: %w: the job had finished and its checkpoints were not to be retained, so this one holds only its final "+
			"commits: start without restoring, or set execution.checkpointing.externalized-checkpoint-retention to "+
			"RETAIN_ON_CANCELLATION to be able to resume such a job",
			at, ErrNoState)
	}
	if want.Fingerprint != "" && m.Fingerprint != want.Fingerprint {
		return fmt.Errorf("%s: %w: the graph of job %q was %s and is %s now: run the code that wrote it, or allow another graph",
			at, ErrOtherJob, m.Job, m.Fingerprint, want.Fingerprint)
	}
	return nil
}

// olderThan is the advice for a damaged checkpoint that was asked for by name.
func olderThan(s Store, dir string, id flow.CheckpointID) error {
	ids, err := Latest(s, dir)
	if k := slices.IndexFunc(ids, func(x flow.CheckpointID) bool { return x < id }); err == nil && k >= 0 {
		return fmt.Errorf("%w: the previous checkpoint is %v", ErrDamaged, ids[k])
	}
	return fmt.Errorf("%w: there is no earlier checkpoint", ErrDamaged)
}

// parseRef splits a reference into the job's directory and the id; 0 is the newest.
func parseRef(ref string, want Expect) (dir string, id flow.CheckpointID, err error) {
	dir = want.Dir
	if dir == "" {
		if dir, err = JobDir(want.Job); err != nil {
			return "", 0, err
		}
	}
	if ref == "latest" {
		return dir, 0, nil
	}
	if id, ok := parseCheckpoint(ref); ok {
		return dir, id, nil
	}
	if n, err := strconv.ParseInt(ref, 10, 64); err == nil && n > 0 { // otherwise it is a path
		return dir, flow.CheckpointID(n), nil
	}
	path := strings.TrimSuffix(ref, "/")
	if path == "." {
		return "", 0, nil
	}
	if !strings.HasPrefix(path, ".//") { // the rest would be an absolute path; checkPlace refuses the whole
		path = strings.TrimPrefix(path, "./")
	}
	if err := checkPlace(path); err != nil {
		return "", 0, fmt.Errorf("restore %q: it is neither latest, nor an id, nor a path in the store: %w", ref, err)
	}
	parent, last := "", path
	if k := strings.LastIndexByte(path, '/'); k == 0 {
		return path, 0, nil // in the root of the file system
	} else if k > 0 {
		parent, last = path[:k], path[k+1:]
	}
	if id, ok := parseCheckpoint(last); ok {
		return parent, id, nil
	}
	return path, 0, nil
}

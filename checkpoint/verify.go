package checkpoint

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/suspicion"
)

const (
	// DamageReads is how often something is read before it counts as damaged. A network, a cache or a replica may give one bad answer.
	DamageReads = suspicion.Repeats
	// RereadPause is the wait between two of those reads.
	RereadPause = 500 * time.Millisecond
)

// Reread calls read until its error is not damage, or until DamageReads reads have found the same damage. It calls sleep
// in between, unless that is nil.
func Reread(sleep func(time.Duration), read func() error) error {
	var findings suspicion.Findings
	err := read()
	for IsDamage(err) && !findings.Add(err.Error()) {
		if sleep != nil {
			sleep(RereadPause)
		}
		err = read()
	}
	return err
}

// reload is LoadAt with Reread.
func reload(s Store, at string, sleep func(time.Duration)) (m *Manifest, err error) {
	err = Reread(sleep, func() error {
		m, err = LoadAt(s, at)
		return err
	})
	return m, err
}

// Verifier reads checkpoints whole, and finds all files that are damaged or missing. A file's checksum covers all that is in it,
// so it needs no knowledge of the state backend.
type Verifier struct {
	Store Store
	// Sleep is that of Reread.
	Sleep func(time.Duration)
	// Progress, if not nil, is told often how many bytes of the state files are done.
	Progress func(done, total int64)
}

// Verified is the outcome of Verifier.Verify.
type Verified struct {
	// Places are the directories of the checkpoints.
	Places []string
	// Files counts manifests and state files, and Bytes is the size of the latter. A shared file counts once.
	Files int
	Bytes int64
	Bad   []BadFile
}

// BadFile is a file that is damaged or missing.
type BadFile struct {
	Name string
	Err  error
	// Places are the checkpoints that need it.
	Places []string
}

// Find lists the checkpoints that a directory stands for, the newest first: itself, or those of the job that it belongs to.
func (v Verifier) Find(dir string) ([]string, error) {
	infos, err := v.Store.List(dir)
	if err != nil {
		return nil, err
	}
	if len(infos) == 0 {
		return nil, fmt.Errorf("%s %w", dir, ErrNotFound)
	}
	ids, err := Latest(v.Store, dir)
	if err != nil {
		return nil, err
	}
	var places []string
	for _, id := range ids {
		places = append(places, Directory(dir, id))
	}
	own := func(f Info) bool { return f.Name == join(dir, manifestName) }
	if len(places) == 0 || slices.ContainsFunc(infos, own) {
		return []string{dir}, nil // Verify reports a manifest that is missing
	}
	return places, nil
}

// neededFile is a state file, and the checkpoints that name it.
type neededFile struct {
	OlderFile
	places []string
}

// Verify reads the checkpoints or savepoints in some directories. An error means that it cannot tell: the store fails, a key is
// missing, or ctx has ended.
func (v Verifier) Verify(ctx context.Context, places ...string) (Verified, error) {
	out := Verified{Places: places, Files: len(places)}
	files, err := v.readManifests(&out)
	if err != nil {
		return out, err
	}
	buf, done := make([]byte, verifyBuffer), int64(0)
	for _, f := range files {
		err := Reread(v.sleepFor(&out), func() error {
			read := done
			return readFile(v.Store, f.File, f.OlderFile, buf, func(b []byte) error {
				read += int64(len(b))
				if v.Progress != nil {
					v.Progress(read, out.Bytes)
				}
				return ctx.Err()
			})
		})
		if err := out.note(f.File, err, f.places); err != nil {
			return out, err
		}
		done += f.Size
	}
	return out, ctx.Err()
}

// sleepFor spares the pauses once several files are bad: a directory may have lost thousands.
func (v Verifier) sleepFor(out *Verified) func(time.Duration) {
	const patientFiles = 4
	if len(out.Bad) >= patientFiles {
		return nil
	}
	return v.Sleep
}

// readManifests returns the state files of out.Places, by their names in the store.
func (v Verifier) readManifests(out *Verified) (files []neededFile, _ error) {
	index := map[OlderFile]int{}
	for _, at := range out.Places {
		m, failure := reload(v.Store, at, v.sleepFor(out))
		if err := out.note(join(at, manifestName), failure, []string{at}); err != nil {
			return nil, err
		}
		if failure != nil { // note has recorded it
			continue
		}
		for _, f := range m.allFiles() {
			f.File = Locate(at, f.File)
			if _, seen := index[f]; !seen {
				index[f], files = len(files), append(files, neededFile{OlderFile: f})
				out.Files, out.Bytes = out.Files+1, out.Bytes+f.Size
			}
			files[index[f]].places = append(files[index[f]].places, at)
		}
	}
	return files, nil
}

// note adds a file whose error is damage, and returns other errors.
func (out *Verified) note(name string, err error, places []string) error {
	switch {
	case errors.Is(err, ErrNotFound):
		err = fmt.Errorf("%s: %w: the file is missing", name, ErrDamaged)
	case !IsDamage(err) && !errors.Is(err, ErrUnencrypted):
		return err
	}
	out.Bad = append(out.Bad, BadFile{name, err, places})
	return nil
}

// Verify reads every state file of m, which lies in directory dir of its job, and compares size and checksum. The error
// wraps ErrDamaged unless the store itself failed.
func Verify(s Store, dir string, m *Manifest) error { return VerifyAt(s, Directory(dir, m.ID), m) }

// VerifyAt is Verify for a manifest that lies in directory at, beside its files.
func VerifyAt(s Store, at string, m *Manifest) error { return verifyAt(s, at, m, nil) }

// verifyAt takes the sleep of Reread.
func verifyAt(s Store, at string, m *Manifest, sleep func(time.Duration)) error {
	buf := make([]byte, verifyBuffer)
	for _, f := range m.allFiles() {
		read := func() error { return readFile(s, Locate(at, f.File), f, buf, func([]byte) error { return nil }) }
		if err := Reread(sleep, read); err != nil {
			return needsShared(f.File, err)
		}
	}
	return nil
}

// FallbackText says that a job gives up the checkpoint from for the older one to.
func FallbackText(from, to flow.CheckpointID) string {
	return fmt.Sprintf("going back to %v: output that %v had committed may be there twice", to, from)
}

package chaos

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

// This file has lasting damage to the checkpoint store, and the rule that judges a round with such damage (I6).

// harm is a way to damage a file.
type harm string

const (
	flipped   harm = "flipped"
	truncated harm = "truncated"
	missing   harm = "missing"
)

func (s *strike) harm() harm { return []harm{flipped, truncated, missing}[s.rng.IntN(3)] }

// inflict damages a file at the given fraction of its length, and returns what it held before.
func (h harm) inflict(file string, fraction float64) (before []byte, err error) {
	if before, err = os.ReadFile(file); err != nil {
		return nil, err
	}
	at := int64(fraction * float64(len(before)))
	switch {
	case h == missing || len(before) == 0:
		return before, os.Remove(file)
	case h == truncated:
		return before, os.Truncate(file, at)
	}
	f, err := os.OpenFile(file, os.O_WRONLY, 0)
	if err != nil {
		return nil, err
	}
	_, err = f.WriteAt([]byte{before[at] ^ 4}, at)
	return before, errors.Join(err, f.Close())
}

// filesBelow lists the regular files below dir that are not hidden or empty. Nodes may delete some meanwhile.
func filesBelow(dir string) (files []string) {
	_ = filepath.WalkDir(dir, func(name string, e fs.DirEntry, err error) error { // the function returns no error
		if err == nil && e.Type().IsRegular() && !strings.HasPrefix(e.Name(), ".") {
			if info, err := e.Info(); err == nil && info.Size() > 0 {
				files = append(files, name)
			}
		}
		return nil
	})
	return files
}

// storedFiles returns the files that a restore of a job may read, by kind.
func (r *Run) storedFiles(job string) map[string][]string {
	store := filepath.Join(r.options.Dir, "checkpoints")
	kinds := map[string][]string{"shared file": filesBelow(filepath.Join(store, job, "shared"))}
	if r.byProgram() {
		kinds["program"] = filesBelow(filepath.Join(store, "programs"))
	}
	manifests, _ := filepath.Glob(filepath.Join(store, job, "chk-*", "manifest.json")) // the pattern is valid
	if len(manifests) > 0 {
		newest := slices.MaxFunc(manifests, func(a, b string) int { return 2*(len(a)-len(b)) + strings.Compare(a, b) })
		kinds["manifest"] = []string{newest}
		kinds["state file"], _ = filepath.Glob(filepath.Join(filepath.Dir(newest), "*.state")) // so is this one
	}
	return kinds
}

// damageStore damages a file of the newest checkpoint. It kills the leader first, so that no newer checkpoint replaces
// that one. The next leader restores the job, if the killed node had one of its slots.
func damageStore(ctx context.Context, s *strike) error {
	var failure error // withJob takes errors for a job that could not be reached
	err := s.withJob(ctx, func(_ context.Context, _ *client.Client, id string) error {
		nodes, err := s.claim(ctx, leads, 1, true)
		if err != nil {
			return err
		}
		s.run.cluster.end(nodes[0], syscall.SIGKILL, 0)
		repair, err := s.damageOneOf(s.run.storedFiles(id))
		failure = s.restartNodes(ctx, nodes...)
		if err != nil {
			return err
		}
		pause(ctx, s.upTo(2*time.Second, maxBad))
		failure = errors.Join(failure, repair())
		return nil
	})
	return errors.Join(err, failure)
}

// damageOneOf draws a kind, and then a file. A job waits for a missing file and for a sound program, as it does for a
// store that is not mounted yet. So repair puts those back, as an operator would.
func (s *strike) damageOneOf(kinds map[string][]string) (repair func() error, err error) {
	var present []string
	for _, kind := range []string{"manifest", "state file", "shared file", "program"} {
		if len(kinds[kind]) > 0 {
			present = append(present, kind)
		}
	}
	if len(present) == 0 {
		return nil, passed("the job has stored nothing yet")
	}
	kind, h := present[s.rng.IntN(len(present))], s.harm()
	file := kinds[kind][s.rng.IntN(len(kinds[kind]))]
	s.run.damage.add(mention(kind, file))
	before, err := h.inflict(file, s.rng.Float64())
	if err != nil {
		return nil, passed("%v", err)
	}
	s.said("%s %s %s", h, kind, file)
	s.run.report.damaged(string(h), kind)
	return func() error {
		if h != missing && kind != "program" {
			return nil
		}
		hidden := filepath.Join(s.run.options.Dir, "repaired")
		if err := os.WriteFile(hidden, before, 0o644); err != nil {
			return err
		}
		if err := os.Rename(hidden, file); !errors.Is(err, fs.ErrNotExist) { // else its checkpoint has been deleted
			return err
		}
		return nil
	}, nil
}

// mention returns the text that identifies a file in a message. A base name does not: that of a program's piece is a digit.
func mention(kind, file string) string {
	const shortDigest = 12
	dir := filepath.Base(filepath.Dir(file))
	if kind == "program" {
		return dir[:min(len(dir), shortDigest)]
	}
	return dir + "/" + filepath.Base(file)
}

// roundDamage has the names of the files that were damaged in the current round, and what the job has said about them.
type roundDamage struct {
	mu       sync.Mutex // guards the rest
	names    []string
	fallback string // the job's report that it went back past a damaged file
}

func (d *roundDamage) reset() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.names, d.fallback = nil, ""
}

func (d *roundDamage) add(name string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.names = append(d.names, name)
}

// named reports whether a message names a damaged file.
func (d *roundDamage) named(message string) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.ContainsFunc(d.names, func(name string) bool { return strings.Contains(message, name) })
}

// see looks for a fallback among the failures of a job.
func (d *roundDamage) see(j web.Job) {
	for _, f := range j.Failures {
		if strings.Contains(f.Cause, "going back to") && d.named(f.Cause) {
			d.mu.Lock()
			d.fallback = f.Cause
			d.mu.Unlock()
		}
	}
}

// reported returns the job's report of a fallback, or "".
func (d *roundDamage) reported() string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.fallback
}

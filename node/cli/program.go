package cli

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/internal/units"
	"github.com/weirstream/weir/node/programs"
	"github.com/weirstream/weir/node/registry"
	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

// isProgram reports whether somebody means a file with the first argument of node run: an executable to hand to the cluster.
func isProgram(jobs []registry.Job, name string) bool {
	if programs.IsDigest(name) {
		return true
	}
	if strings.ContainsRune(name, filepath.Separator) {
		return true
	}
	if slices.ContainsFunc(jobs, func(j registry.Job) bool { return j.Name == name }) {
		return false
	}
	info, err := os.Stat(name)
	return err == nil && info.Mode().IsRegular()
}

// checkProgram finds out what can be seen of a file before it is sent anywhere.
func checkProgram(path string) error {
	info, err := os.Stat(path)
	if err != nil {
		return usageError{fmt.Errorf("there is no program to run: %w", err)}
	}
	if !info.Mode().IsRegular() {
		return usageError{fmt.Errorf("%s is not a file: build the package first (go build -o orders %[1]s), and "+
			"run the executable", path)}
	}
	if info.Size() > programs.MaxSize {
		return usageError{fmt.Errorf("%s has %d bytes: the limit for programs is %d", path, info.Size(), int64(programs.MaxSize))}
	}
	f, err := os.Open(path)
	if err != nil {
		return usageError{err}
	}
	defer func() { _ = f.Close() }() // it was only read
	if _, err := programs.Look(path, f); err != nil {
		return usageError{err}
	}
	return nil
}

// runProgram hands a program to the cluster, and runs a job of it there.
func (f *runFlags) runProgram(s *session, path, job string, parallelism bool) error {
	stored := programs.IsDigest(path) // it is on the cluster since somebody ran it
	if !stored {
		for _, file := range append([]string{path}, f.also...) {
			if err := checkProgram(file); err != nil {
				return err
			}
		}
	} else if len(f.also) > 0 {
		return usageError{errors.New("--also needs the file of the program, not its digest")}
	}
	if stored && f.verify {
		return usageError{errors.New("--verify needs the file of the program, not its digest")}
	}
	if f.replace != "" {
		if stored || f.fromSavepoint != "" || f.upgrading.timeout <= 0 {
			return usageError{errors.New("--replace needs the file of the new version and a --replace-timeout above 0; it takes its " +
				"own savepoint, so omit --from-savepoint")}
		}
		return f.replaceJob(s, path, job, parallelism)
	}
	sub, _, err := f.submission(nil, job, parallelism)
	if err != nil {
		return err
	}
	var own *registry.Job
	if f.verify {
		own = &registry.Job{Name: job, Verify: func(params map[string]string) (string, error) { return programs.Verify(s.ctx, path, job, params) }}
	}
	if err := f.checkCluster(own); err != nil {
		return err
	}
	sub.Key = client.NewKey()
	return f.submitAndFollow(s, own, func() (string, web.Submission, error) {
		if sub.Executable = path; stored {
			s.warnOfDrops(sub)
			id, err := s.Submit(s.ctx, sub)
			return id, sub, err
		}
		for again := false; ; again = true {
			begun := time.Now()
			e, err := s.UploadAll(s.ctx, path, f.also, false)
			if err != nil {
				return "", sub, err
			}
			if took := time.Since(begun); !f.detached && !s.flags.json {
				fmt.Fprintf(s.errOut, "%s is on the cluster (%s, %s)\n", path, units.Size(e.Size), units.Span(took))
			}
			sub.Executable = e.Digest
			s.warnOfDrops(sub)
			id, err := s.Submit(s.ctx, sub)
			// The job before may have taken it along, as its last one, after it was found to be there.
			if client.StatusOf(err) != 404 || again {
				return id, sub, err
			}
		}
	})
}

//go:build linux

package matrix

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// keys is the modulus by which the jobs in testdata, and Numbered.java, count their integers.
const keys = 5

// numbers is the input of a job: the integers from 1 to added. Between feed and pause, added belongs to the feeder.
type numbers struct {
	added  int
	wanted []versionRange // for each integer
	stop   func() error
}

// versionRange has the versions that may process an integer. They differ for one that was added during an upgrade.
type versionRange struct{ oldest, newest int }

// add adds an integer of each key.
func (j *job) add() error {
	j.added += keys
	return j.input(j, j.added-keys+1, j.added)
}

func addFile(j *job, first, last int) error {
	var text []byte
	for n := first; n <= last; n++ {
		text = fmt.Appendln(text, n)
	}
	return errors.Join(os.WriteFile(j.dir+"/next", text, 0o644), os.Rename(j.dir+"/next", fmt.Sprintf("%s/in/%08d.csv", j.dir, first)))
}

// feed adds input until pause.
func (j *job) feed() {
	if j.input == nil {
		return
	}
	quit, result, oldest := make(chan struct{}), make(chan error, 1), j.version
	j.stop = func() error {
		close(quit)
		err := <-result
		j.expect(versionRange{oldest, j.version})
		return err
	}
	// Ended by pause.
	go func() {
		var err error
		for {
			err = errors.Join(err, j.add())
			select {
			case <-quit:
				result <- err
				return
			case <-time.After(250 * time.Millisecond):
			}
		}
	}()
}

func (j *job) pause() {
	if stop := j.stop; stop != nil {
		j.stop = nil
		must(j.t, stop())
	}
}

func (s *numbers) expect(r versionRange) {
	for len(s.wanted) < s.added {
		s.wanted = append(s.wanted, r)
	}
}

// settle adds input that only the current version may process, and waits until the output is right.
func (j *job) settle(check func() error) {
	j.pause()
	must(j.t, j.add())
	j.expect(versionRange{j.version, j.version})
	eventually(j.t, "the output is exact", check)
	// Without its first file, a table that has lost its state cannot get the same rows by reading its input again.
	must(j.t, os.RemoveAll(j.dir+"/in/00000001.csv"))
}

// compare checks lines that begin with an integer and a version.
func (s *numbers) compare(lines []string) error {
	var got, want []int
	for _, line := range lines {
		var n, version int
		if _, err := fmt.Sscanf(line, "%d,%d", &n, &version); err != nil || n < 1 || n > s.added {
			return fmt.Errorf("%q is not from the input", line)
		}
		if r := s.wanted[n-1]; version < r.oldest || version > r.newest {
			return fmt.Errorf("version %d has processed %d, want a version from %d to %d", version, n, r.oldest, r.newest)
		}
		got = append(got, n)
	}
	for n := range s.added {
		want = append(want, n+1)
	}
	return difference("integers", got, want)
}

// compareCounted also checks the third field, which counts the integers of a key in the order of their arrival.
func (s *numbers) compareCounted(lines []string) error {
	type counted struct{ key, count int }
	var got, want []counted
	for _, line := range lines {
		var n, version, count int
		if _, err := fmt.Sscanf(line, "%d,%d,%d", &n, &version, &count); err != nil {
			return fmt.Errorf("%q: %w", line, err)
		}
		got, want = append(got, counted{n % keys, count}), append(want, counted{n % keys, (n-1)/keys + 1})
	}
	return errors.Join(s.compare(lines), difference("counts by key", got, want))
}

// difference compares two multisets.
func difference[T comparable](what string, got, want []T) error {
	missing, surplus := without(want, got), without(got, want)
	if len(missing)+len(surplus) == 0 {
		return nil
	}
	return fmt.Errorf("of %d %s, %d are missing, such as %v, and %d are surplus, such as %v",
		len(want), what, len(missing), missing[:min(5, len(missing))], len(surplus), surplus[:min(5, len(surplus))])
}

func without[T comparable](all, others []T) []T {
	counts := map[T]int{}
	for _, v := range others {
		counts[v]++
	}
	return slices.DeleteFunc(slices.Clone(all), func(v T) bool {
		counts[v]--
		return counts[v] >= 0
	})
}

// committed returns the lines of the visible files in the folders that match a pattern.
func committed(t *testing.T, folders string) (lines []string) {
	names, err := filepath.Glob(folders + "/part-*")
	must(t, err)
	for _, name := range names {
		text, err := os.ReadFile(name)
		must(t, err)
		lines = append(lines, strings.FieldsFunc(string(text), func(r rune) bool { return r == '\n' })...)
	}
	return lines
}

func TestWrongOutputIsFound(t *testing.T) {
	input := numbers{added: 6, wanted: []versionRange{{1, 1}, {1, 1}, {1, 1}, {1, 2}, {1, 2}, {2, 2}}}
	const first = "1,1,1 2,1,1 3,1,1 4,2,1 5,1,1 "
	must(t, input.compareCounted(strings.Fields(first+"6,2,2")))
	for fault, last := range map[string]string{"a gap": "", "a duplicate": "6,2,2 6,2,2", "lost state": "6,2,1", "the old version": "6,1,2"} {
		if input.compareCounted(strings.Fields(first+last)) == nil {
			t.Errorf("%s is not found", fault)
		}
	}
}

package jars_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/internal/testing/servertest"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/web"
)

// Files keep arriving while leaders are killed. The job restarts only when its JVM dies, and copies each file once.
func TestNewLeaderKeepsAJarRunning(t *testing.T) { eachSDK(t, newLeaderKeepsAJarRunning) }

func newLeaderKeepsAJarRunning(s suite) {
	manager := []string{"--roles", "jobmanager", "--bootstrap-expect", "3"}
	worker := []string{"--roles", "taskmanager", "--slots", "1"}
	nodes, c := startEach(s, manager, manager, manager, worker, worker)
	in, out := s.TempDir(), s.TempDir()
	id := strings.TrimSpace(s.run("-d", "-p", "2", "-c", "Watched", s.jar, in, out))

	stop, written := make(chan struct{}), make(chan []string, 1)
	go func() { written <- writeFiles(s, in, stop) }()
	progresses := func(restarts int) {
		for range 3 {
			before := len(committedLines(s, out))
			wait.Until(s, "more output", func() bool { return len(committedLines(s, out)) > before })
		}
		job, err := c.Job(s.Context(), id)
		if err != nil || int(job.Restarts) != restarts {
			s.Fatalf("%d restarts, want %d: %v", job.Restarts, restarts, err)
		}
	}
	progresses(0)
	for range 3 {
		var leader int
		wait.Until(s, "a leader", func() bool {
			members, _ := c.Members(s.Context())
			leader = slices.IndexFunc(nodes, func(n *servertest.Server) bool {
				return slices.ContainsFunc(members, func(m web.Member) bool { return m.Leader && strings.HasSuffix(m.HTTP, n.Address) })
			})
			return leader >= 0
		})
		nodes[leader].Kill()
		nodes[leader].Start()
		progresses(0)
	}
	killJVM(s, nodes[3])
	progresses(1)
	close(stop)
	want := <-written
	wait.Until(s, "all lines", func() bool { return len(committedLines(s, out)) >= len(want) })
	s.sameLines(strings.Join(committedLines(s, out), "\n")+"\n", strings.Join(want, "\n")+"\n")
}

// writeFiles adds files of one line each to a folder until it is stopped, and returns the lines.
func writeFiles(s suite, dir string, stop <-chan struct{}) (lines []string) {
	for {
		wait.Elapse(50 * time.Millisecond) // the rate of the input
		select {
		case <-stop:
			return lines
		case <-s.Context().Done():
			return lines
		default:
		}
		line, hidden := fmt.Sprint(len(lines)), filepath.Join(dir, ".next")
		if os.WriteFile(hidden, []byte(line+"\n"), 0o600) == nil && os.Rename(hidden, filepath.Join(dir, line)) == nil {
			lines = append(lines, line)
		}
	}
}

func committedLines(s suite, dir string) (lines []string) {
	parts, err := filepath.Glob(filepath.Join(dir, "*", "part-*"))
	s.must(err)
	for _, part := range parts {
		text, err := os.ReadFile(part)
		s.must(err)
		lines = append(lines, strings.Fields(string(text))...)
	}
	return lines
}

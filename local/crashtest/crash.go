package crashtest

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/launch"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/stream"
)

const (
	pointVariable, dirVariable, argsVariable = "WEIR_CRASH_POINT", "WEIR_CRASH_CHECKPOINTS", "WEIR_CRASH_ARGS"

	beforeCommit, beforeCheckpoint = "before the commit", "before the checkpoint"
	duringCommit, afterCommit      = "during the commit", "after the commit"
)

var points = []string{beforeCommit, beforeCheckpoint, duringCommit, afterCommit, "never"}

// Rounds is the number of children. All but the last are killed by Sink.
const Rounds = 5

// Run starts the children, with args. It calls feed before each, which must add input. The last one runs until done.
func Run(t *testing.T, checkpoints string, args []string, feed func(round int), done func() bool) {
	t.Helper()
	launcher := launch.New()
	defer launcher.Close()
	for round, point := range points {
		feed(round)
		child, err := launcher.Start(point, launch.Command{
			Args: []string{os.Args[0], "-test.run=^" + strings.ReplaceAll(t.Name(), "/", "$/^") + "$"},
			Env:  []string{pointVariable + "=" + point, dirVariable + "=" + checkpoints, argsVariable + "=" + strings.Join(args, "\n")},
		}, filepath.Join(t.TempDir(), "log"))
		if err != nil {
			t.Fatal(err)
		}
		defer child.Kill()
		last := round == Rounds-1
		wait.For(t, "the child is killed "+point, func() error {
			if last && done() {
				return nil
			}
			how, ended := child.Ended()
			if ended && (last || !strings.Contains(how, "killed")) {
				t.Fatalf("the child that is killed %s: %s\n%s", point, how, child.Tail())
			}
			if !ended {
				return fmt.Errorf("it still runs:\n%s", child.Tail())
			}
			return nil
		})
	}
}

// InChild reports whether this process is a child, and returns the args of Run.
func InChild() (args []string, ok bool) {
	return strings.Split(os.Getenv(argsVariable), "\n"), os.Getenv(pointVariable) != ""
}

// RunChild runs the job of a child, which must have a Sink.
func RunChild(t *testing.T, job *stream.Job) {
	config := local.Config{Parallelism: 2, CheckpointDir: os.Getenv(dirVariable), CheckpointInterval: 200 * time.Millisecond,
		Log: slog.Default()}
	if os.Getenv(pointVariable) != points[0] {
		config.Restore = "latest"
	}
	_, err := local.Run(t.Context(), job, config)
	t.Fatalf("the job has ended: %v", err)
}

// Sink kills the process at the point of this round, once inner has prepared something to commit.
func Sink[T any](inner connectors.Sink[T]) connectors.Sink[T] { return &sink[T]{Sink: inner} }

type sink[T any] struct {
	connectors.Sink[T]
	prepared atomic.Bool
}

func (s *sink[T]) dieAt(point string) {
	if s.prepared.Load() && os.Getenv(pointVariable) == point {
		self, _ := os.FindProcess(os.Getpid()) // it cannot fail for this process
		_ = self.Kill()
		select {}
	}
}

func (s *sink[T]) Writer(ctx connectors.WriterContext, states [][]byte) (connectors.Writer[T], error) {
	w, err := s.Sink.Writer(ctx, states)
	return &writer[T]{WrappedWriter: connectors.WrappedWriter[T]{Writer: w}, sink: s}, err
}

func (s *sink[T]) Committer(ctx connectors.WriterContext) (connectors.Committer, error) {
	c, err := s.Sink.Committer(ctx)
	return committer[T]{c, s}, err
}

type writer[T any] struct {
	connectors.WrappedWriter[T]
	sink *sink[T]
}

func (w *writer[T]) Prepare(id flow.CheckpointID, last bool) ([][]byte, error) {
	out, err := w.Writer.Prepare(id, last)
	if len(out) > 0 {
		w.sink.prepared.Store(true)
		w.sink.dieAt(beforeCheckpoint)
	}
	return out, err
}

type committer[T any] struct {
	connectors.Committer
	sink *sink[T]
}

func (c committer[T]) Commit(ctx context.Context, committables [][]byte) error {
	c.sink.dieAt(beforeCommit)
	if err := c.Committer.Commit(ctx, committables[:min(1, len(committables))]); err != nil {
		return err
	}
	c.sink.dieAt(duringCommit)
	defer c.sink.dieAt(afterCommit)
	return c.Committer.Commit(ctx, committables)
}

// Lines returns the lines of the committed files in a local directory.
func Lines(t testing.TB, dir string) (lines []string) {
	t.Helper()
	names, _ := filepath.Glob(filepath.Join(dir, "part-*"))
	for _, name := range names {
		data, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		lines = append(lines, strings.Fields(string(data))...)
	}
	return lines
}

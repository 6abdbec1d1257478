package chaos

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/files"
	"github.com/weirstream/weir/connectors/format"
	"github.com/weirstream/weir/connectors/kafka"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/node"
	"github.com/weirstream/weir/stream"
)

// relayNode makes the test binary a real node, with the job of TestSinks.
const relayNode = "relay"

// relayKeys is over how many keys the numbers are counted.
const relayKeys = 10

// counted is a number of the input, and how many numbers of its key have come, itself included.
type counted struct{ N, Count int }

func relayMain() {
	for _, v := range os.Environ() { // a node refuses such variables unless they are settings
		if name, _, _ := strings.Cut(v, "="); strings.HasPrefix(name, "WEIR_") {
			_ = os.Unsetenv(name)
		}
	}
	node.Main(node.Job{Name: "relay", Params: []node.Param{{Name: "broker"}, {Name: "bucket"}, {Name: "traps"}}, Build: func(p map[string]string) (*stream.Job, error) {
		job, cluster := stream.NewJob("relay"), kafka.Cluster{Brokers: []string{p["broker"]}}
		in := stream.From(job, kafka.Source(kafka.SourceConfig[counted]{Cluster: cluster, Topics: []string{"in"}, Format: format.JSON[counted]()}),
			stream.NoWatermarks[counted](), stream.UID("in"))
		out := stream.KeyBy(in, func(v *counted) int { return v.N % relayKeys }).Reduce(func(sum, v *counted) { *sum = counted{v.N, sum.Count + v.Count} }, stream.UID("count"))
		topic := kafka.Sink(kafka.SinkConfig[counted]{Cluster: cluster, Topic: "out", Format: format.JSON[counted](), ExactlyOnce: true})
		out.To(trapped{Sink: topic, prefix: filepath.Join(p["traps"], "kafka")}, stream.UID("kafka"))
		out.To(trapped{Sink: files.JSONSink[counted](p["bucket"], files.RollOnCheckpoint()), prefix: filepath.Join(p["traps"], "s3")}, stream.UID("s3"))
		return job, nil
	}})
}

// moment is a point of a two-phase commit.
type moment string

const (
	precommitted moment = "between pre-commit and complete"
	completed    moment = "between complete and commit"
	committing   moment = "during commit" // the server has done it, and the subtask has not heard so
)

// catch is what a trap tells of the work that it holds.
type catch struct {
	pid        int
	checkpoint flow.CheckpointID
	witness    int // one of its numbers
}

// trapped is a real sink that stops at a moment, until its process is killed. A file that is named after the moment sets the trap.
type trapped struct {
	connectors.Sink[counted]
	prefix  string // of those files
	attempt flow.Attempt
}

// catches has a catch for each committable that this process has prepared. Only the same attempt finds it: a trap holds a first commit.
var catches sync.Map

func (s trapped) pass(m moment, committables [][]byte) {
	if len(committables) == 0 {
		return
	}
	known, _ := catches.Load(fmt.Sprint(s.attempt, committables[0]))
	trap := s.prefix + " " + string(m)
	if c, ok := known.(catch); ok && os.Remove(trap) == nil {
		if err := os.WriteFile(trap+" caught", fmt.Appendf(nil, "%d %d %d.", c.pid, c.checkpoint, c.witness), 0o600); err != nil {
			panic(err)
		}
		select {}
	}
}

func (s trapped) CleanUp() connectors.CleanUp { return connectors.CleanUpOf(s.Sink) }

func (s trapped) Writer(ctx connectors.WriterContext, states [][]byte) (connectors.Writer[counted], error) {
	s.attempt = ctx.Attempt
	w, err := s.Sink.Writer(ctx, states)
	return &trappedWriter{WrappedWriter: connectors.WrappedWriter[counted]{Writer: w}, sink: s}, err
}

func (s trapped) Committer(ctx connectors.WriterContext) (connectors.Committer, error) {
	s.attempt = ctx.Attempt
	c, err := s.Sink.Committer(ctx)
	if err != nil {
		return nil, err
	}
	return trappedCommitter{c, s}, nil
}

type trappedWriter struct {
	connectors.WrappedWriter[counted]
	sink     trapped
	last     int
	prepared [][]byte
}

func (w *trappedWriter) Write(v *counted, t flow.Time) error {
	w.last = v.N
	return w.Writer.Write(v, t)
}

func (w *trappedWriter) Prepare(id flow.CheckpointID, last bool) (_ [][]byte, err error) {
	if w.prepared, err = w.Writer.Prepare(id, last); len(w.prepared) > 0 {
		catches.Store(fmt.Sprint(w.sink.attempt, w.prepared[0]), catch{os.Getpid(), id, w.last})
	}
	return w.prepared, err
}

func (w *trappedWriter) Settle() func() error {
	wait, prepared := w.WrappedWriter.Settle(), w.prepared
	return func() error {
		if wait != nil {
			if err := wait(); err != nil {
				return err
			}
		}
		w.sink.pass(precommitted, prepared)
		return nil
	}
}

type trappedCommitter struct {
	connectors.Committer
	sink trapped
}

func (c trappedCommitter) Recover(ctx context.Context, r connectors.Recovery) error {
	if inner, ok := c.Committer.(connectors.Recoverer); ok {
		return inner.Recover(ctx, r)
	}
	return nil
}

func (c trappedCommitter) Commit(ctx context.Context, committables [][]byte) error {
	c.sink.pass(completed, committables)
	if err := c.Committer.Commit(ctx, committables); err != nil {
		return err
	}
	c.sink.pass(committing, committables)
	return nil
}

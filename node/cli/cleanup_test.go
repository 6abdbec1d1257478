package cli

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/checkpoint/inspect"
	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/format"
	"github.com/weirstream/weir/connectors/kafka"
	"github.com/weirstream/weir/connectors/kafka/embedded"
	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/stream"
	"github.com/weirstream/weir/timeservice"
	"github.com/weirstream/weir/web"
)

// uncommitted leaves behind what a process does that is killed before its commit.
type uncommitted struct{ connectors.Sink[string] }

func (uncommitted) Committer(connectors.WriterContext) (connectors.Committer, error) {
	return noCommit{}, nil
}

type noCommit struct{}

func (noCommit) Commit(context.Context, [][]byte) error { return nil }
func (noCommit) Close() error                           { return nil }

// leaveOpen prepares a transaction that no checkpoint has.
func leaveOpen(t *testing.T, sink connectors.Sink[string], run string) {
	w, err := sink.Writer(connectors.WriterContext{Run: run, UID: "out", Attempt: 99, Clock: timeservice.Wall{}}, nil)
	if err != nil {
		t.Fatal(err)
	}
	if err := w.Write(new("lost"), flow.MinTime); err != nil {
		t.Fatal(err)
	}
	_, err = w.Prepare(1, true)
	if err := errors.Join(err, w.(connectors.Settler).Settle()(), w.Close()); err != nil {
		t.Fatal(err)
	}
}

// clusterWith returns the address of a cluster that knows the job "dead" in a state.
func clusterWith(t *testing.T, state web.JobState) string {
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"checkpoints": [{"job": "other", "state": "RUNNING"}, {"job": "dead", "state": %q}]}`, state)
	}))
	t.Cleanup(s.Close)
	return s.URL
}

func TestCleanup(t *testing.T) {
	broker, err := embedded.Start(embedded.Config{Partitions: 1})
	if err != nil {
		t.Fatal(err)
	}
	defer broker.Close()
	sink := kafka.Sink(kafka.SinkConfig[string]{Cluster: kafka.Cluster{Brokers: []string{broker.Address()}}, Topic: "results", Format: format.Text(), ExactlyOnce: true})
	job, dir := stream.NewJob("dead"), t.TempDir()
	stream.From(job, memory.Source([]string{"kept"}, nil), stream.NoWatermarks[string]()).To(uncommitted{sink}, stream.UID("out"))
	x, err := local.Start(job, local.Config{CheckpointDir: dir})
	if err != nil {
		t.Fatal(err)
	}
	defer x.Close()
	select {
	case <-x.Done():
	case <-time.After(time.Minute):
		t.Fatal(x.Status())
	}
	dir = filepath.Join(dir, "dead")
	last, err := inspect.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	leaveOpen(t, sink, last.Run)
	leaveOpen(t, sink, "other")
	if code, out, errOut := node(t, nil, "checkpoints", "verify", dir, "--secret-file", "unused"); code != 0 {
		t.Errorf("verify with a flag for clusters: status %d: %s%s", code, out, errOut)
	}
	t.Setenv(nodeEnv, "")
	store, err := checkpoint.NewDir(filepath.Dir(dir))
	if err == nil {
		err = checkpoint.MarkCompleted(store, "dead", checkpoint.Completion{Submitted: 1, ID: last.ID + 1})
	}
	if code, _, errOut := node(t, nil, "cleanup", dir, "--min-age", "0"); err != nil || code != 1 || !strings.Contains(errOut, "is missing") {
		t.Errorf("without the newest manifest: status %d, %v: %s", code, err, errOut)
	}
	if err := os.RemoveAll(filepath.Join(dir, "completed")); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		args []string
		code int
		want string
	}{
		{[]string{"kafka", "transactions"}, 0, "results"},
		{[]string{"cleanup", dir}, 2, "give a --min-age"},
		{[]string{"kafka", "transactions", "--abort", "other"}, 2, "give a --min-age"},
		{[]string{"cleanup", dir, "--min-age", "1h"}, 1, "may still run"},
		{[]string{"cleanup", filepath.Join(dir, last.ID.String())}, 2, "a single checkpoint"},
		{[]string{"cleanup", dir, "--dry-run"}, 0, "/99/0: would be aborted"},
		{[]string{"cleanup", dir, "--min-age", "0", "--node", clusterWith(t, "RESTARTING")}, 1, "job dead is RESTARTING"},
		{[]string{"cleanup", dir, "--min-age", "0", "--data-dir", t.TempDir()}, ExitUnreachable, "cannot ask whether the job still runs"},
		{[]string{"cleanup", dir, "--min-age", "0", "--node", clusterWith(t, "FAILED")}, 0, "/0: committed"},
		{[]string{"cleanup", dir, "--min-age", "0"}, 0, "nothing is open"},
		{[]string{"kafka", "transactions", "--abort", "other", "--min-age", "1h"}, 1, "may still run"},
		{[]string{"kafka", "transactions", "--abort", "other", "--min-age", "0"}, 0, "other/0/99/0: aborted"},
		{[]string{"kafka", "transactions"}, 0, "no job has an open transaction"},
	} {
		if code, out, errOut := node(t, nil, append(c.args, "--brokers", broker.Address())...); code != c.code || !strings.Contains(out+errOut, c.want) {
			t.Errorf("%q: status %d: %s%s", c.args, code, out, errOut)
		}
	}
}

func TestParseProperties(t *testing.T) {
	got := parseProperties("# a = 1\nsecurity.protocol = SSL\r\n\nsasl.jaas.config=Module required \\\n   password=\"a=b\";\nempty=\nurl: http\\://x\n")
	want := map[string]string{"security.protocol": "SSL", "sasl.jaas.config": `Module required password="a=b";`, "empty": "", "url": "http://x"}
	if !maps.Equal(got, want) {
		t.Errorf("%q", got)
	}
}

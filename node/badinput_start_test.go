package node

import (
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/node/internal/proc"
	"github.com/weirstream/weir/node/nodetest"
)

// refusedToStart runs node start, which must end with status 1 and one error that has all of words.
func refusedToStart(t *testing.T, define []string, words ...string) {
	t.Helper()
	args := []string{"start"}
	for _, d := range append(freePorts(), define...) {
		args = append(args, "-D", d)
	}
	code, _, errOut := node(t, nil, args...)
	at := strings.LastIndex(errOut, "error: ")
	if code != 1 || at < 0 {
		t.Fatalf("status %d\n%s", code, errOut)
	}
	for _, w := range words {
		if !strings.Contains(errOut[at:], w) {
			t.Errorf("it says %swithout %q", errOut[at:], w)
		}
	}
}

// TestPortTaken: which port, which setting, what to do; and nothing is left behind: the next start works.
func TestPortTaken(t *testing.T) {
	t.Parallel()
	port := takenPort(t)
	dir := filepath.Join(t.TempDir(), "data")
	for what, key := range proc.PortKeys {
		refusedToStart(t, []string{"weir.node.data-dir=" + dir, key + "=" + port},
			what+" cannot listen on 127.0.0.1:"+port+": the port is taken: another node, or another program, listens there",
			"stop that one, or choose another port", "change "+key)
	}
	refusedToStart(t, []string{"weir.node.data-dir=" + dir, "weir.bind-host=192.0.2.7"},
		"192.0.2.7 is not an address of this machine: use one of its own")
	udp, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer udp.Close()
	_, port, _ = net.SplitHostPort(udp.LocalAddr().String())
	refusedToStart(t, []string{"weir.node.data-dir=" + dir, "weir.gossip.port=" + port}, "gossip cannot listen on 127.0.0.1:"+port+": the port is taken")
	startNode(t, []Job{crossedJob()}, "weir.node.data-dir="+dir).leads(1).lives(1)
}

// TestDataDirs: one that another process has open, one of a newer release, one that is none, and one of another cluster.
func TestDataDirs(t *testing.T) { bubble.Test(t, testDataDirs) }

func testDataDirs(t *testing.T) {
	n := startNode(t, []Job{crossedJob()}).leads(1)
	refusedToStart(t, []string{"weir.node.data-dir=" + n.dir}, "data directory "+n.dir+": it is in use by another process",
		"stop that process, or use another data directory")
	n.lives(1)

	dir := t.TempDir()
	mine := []string{"weir.node.data-dir=" + dir}
	nodetest.Put(t, filepath.Join(dir, "VERSION"), "weir 99 v7.1.0\n")
	refusedToStart(t, mine, "data directory "+dir, "its format is 99, this release reads up to 1", "written by a newer release (release v7.1.0)", "start that release, or give another path")
	nodetest.Put(t, filepath.Join(dir, "VERSION"), "<html>")
	refusedToStart(t, mine, `VERSION holds "<html>": this is not a node's data directory; give another path`)
	if err := os.Remove(filepath.Join(dir, "VERSION")); err != nil {
		t.Fatal(err)
	}
	nodetest.Put(t, filepath.Join(dir, "CLUSTER_ID"), "theirs\n")
	refusedToStart(t, append(mine, "weir.cluster.id=ours"), "belongs to cluster theirs, and weir.cluster.id is ours")
	file := nodetest.Put(t, filepath.Join(dir, "file"), "")
	refusedToStart(t, []string{"weir.node.data-dir=" + file}, "data directory "+file+" cannot be created",
		"use a path that this user can write to")
}

// TestUnreachableStore: an S3 server that is not there is said at the start, with its address and the setting.
func TestUnreachableStore(t *testing.T) {
	port := freePort(t)
	t.Setenv("AWS_ACCESS_KEY_ID", "a")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "b")
	refusedToStart(t, []string{"weir.node.data-dir=" + t.TempDir(), "execution.checkpointing.dir=s3://bucket/weir", "s3.endpoint=http://127.0.0.1:" + port,
		"s3.request-timeout=2s", "s3.retry-timeout=2s"},
		"execution.checkpointing.dir", "s3://bucket/weir at http://127.0.0.1:"+port, "cannot reach the server", "connection refused: check s3.endpoint, and that the server runs")
}

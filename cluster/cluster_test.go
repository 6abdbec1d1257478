package cluster

import (
	"bytes"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/weirstream/weir/flow"
	_ "github.com/weirstream/weir/internal/testing/seedtest"
	"github.com/weirstream/weir/timeservice"
)

func TestDataDir(t *testing.T) {
	path := filepath.Join(t.TempDir(), "a", "b")
	d, err := OpenDataDir(path, "0.1")
	if err != nil {
		t.Fatal(err)
	}
	id := d.NodeID()
	if CheckID(id) != nil || d.ClusterID() != "" {
		t.Errorf("node %q of cluster %q", id, d.ClusterID())
	}
	if runtime.GOOS != "windows" {
		if _, err := OpenDataDir(path, "0.1"); !errors.Is(err, ErrInUse) || !strings.Contains(err.Error(), path) {
			t.Errorf("opened twice: %v", err)
		}
	}
	if err := d.SetClusterID("c1"); err != nil {
		t.Fatal(err)
	}
	if err := d.SetClusterID("c2"); err == nil || !strings.Contains(err.Error(), "belongs to cluster c1, not to c2") {
		t.Errorf("moved to another cluster: %v", err)
	}
	keys := [][]byte{bytes.Repeat([]byte{1}, 32), bytes.Repeat([]byte{0xff}, 16)}
	if none, err := d.GossipKeys(); err != nil || none != nil {
		t.Errorf("keys %v, %v before any were saved", none, err)
	}
	if err := d.SaveGossipKeys(keys); err != nil {
		t.Fatal(err)
	}
	if sub, err := d.Sub("raft"); err != nil || sub != filepath.Join(path, "raft") {
		t.Errorf("sub directory %q, %v", sub, err)
	}
	if err := d.Close(); err != nil {
		t.Fatal(err)
	}
	again, err := OpenDataDir(path, "0.2")
	if err != nil {
		t.Fatal(err)
	}
	defer again.Close()
	got, err := again.GossipKeys()
	if err != nil || !slices.EqualFunc(got, keys, bytes.Equal) || again.NodeID() != id || again.ClusterID() != "c1" {
		t.Errorf("after reopening: node %s, cluster %s, keys %v, %v", again.NodeID(), again.ClusterID(), got, err)
	}
	left, err := filepath.Glob(filepath.Join(path, "*.tmp-*"))
	if err != nil || len(left) > 0 {
		t.Errorf("left behind: %q, %v", left, err)
	}
}

// The node would otherwise take its own cluster for another one, and wait for ever.
func TestATruncatedClusterIDIsRefused(t *testing.T) {
	path := t.TempDir()
	open := func(clusterID string) error {
		if err := os.WriteFile(filepath.Join(path, clusterFile), []byte(clusterID), 0o600); err != nil {
			t.Fatal(err)
		}
		d, err := OpenDataDir(path, "0.1")
		if err != nil {
			return err
		}
		return errors.Join(d.ReplaceClusterID("fedcba987654"), d.Close())
	}
	if err := errors.Join(open("0123456789ab\n"), open("fedcba987654\n")); err != nil { // the first is as release 0.4 has left it
		t.Fatal(err)
	}
	if err := open("fedcba"); err == nil || !strings.Contains(err.Error(), "CLUSTER_ID does not match CLUSTER_ID.sum") {
		t.Error(err)
	}
}

func TestDataDirsThatCannotBeOpened(t *testing.T) {
	for _, c := range []struct{ file, holds, want string }{
		{versionFile, "weir 99 7.0\n", "release 7.0"},
		{versionFile, "something else\n", "not a node's data directory"},
		{versionFile, "", "not a node's data directory"},
		{nodeFile, "../../etc\n", "NODE_ID is damaged"},
		{clusterFile, strings.Repeat("x", 70000), "it is damaged"},
	} {
		path := t.TempDir()
		d, err := OpenDataDir(path, "0.1")
		if err != nil {
			t.Fatal(err)
		}
		d.Close()
		os.WriteFile(filepath.Join(path, c.file), []byte(c.holds), 0o600)
		_, err = OpenDataDir(path, "0.1")
		if err == nil || !strings.Contains(err.Error(), c.want) || !strings.Contains(err.Error(), path) {
			t.Errorf("%s with %.20q: %v", c.file, c.holds, err)
		}
		if strings.Contains(c.holds, "99") && !errors.Is(err, ErrNewer) {
			t.Errorf("a newer format: %v", err)
		}
		os.WriteFile(filepath.Join(path, versionFile), []byte("weir 1 0.1\n"), 0o600)
		os.Remove(filepath.Join(path, nodeFile))
		os.Remove(filepath.Join(path, clusterFile))
		if d, err = OpenDataDir(path, "0.1"); err != nil {
			t.Errorf("the lock was kept: %v", err)
		} else {
			d.Close()
		}
	}
	file := filepath.Join(t.TempDir(), "file")
	os.WriteFile(file, nil, 0o600)
	if _, err := OpenDataDir(file, "0.1"); err == nil || !strings.Contains(err.Error(), "cannot be created") {
		t.Errorf("a file for a directory: %v", err)
	}
}

func TestMetaIsReadAsWritten(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		text := rapid.StringN(0, 20, 60)
		m := Meta{
			NodeID: "n" + text.Draw(t, "node"), ClusterID: text.Draw(t, "cluster"), Roles: Roles(rapid.IntRange(0, 3).Draw(t, "roles")),
			Slots: rapid.IntRange(0, 1000).Draw(t, "slots"), Started: flow.Time(rapid.Int64Range(0, 1<<50).Draw(t, "started")),
			Bootstrapped: rapid.Bool().Draw(t, "bootstrapped"), Control: text.Draw(t, "control"), Data: text.Draw(t, "data"),
			HTTP: text.Draw(t, "http"), Raft: text.Draw(t, "raft"), Version: text.Draw(t, "version"), Jobs: text.Draw(t, "jobs"),
		}
		b, err := m.Append(nil)
		if err != nil {
			if len(b) != 0 {
				t.Fatalf("an error and %d bytes", len(b))
			}
			return
		}
		got, err := ReadMeta(b)
		if err != nil || got != m {
			t.Fatalf("read %+v, %v; wrote %+v", got, err, m)
		}
		if len(b) < MaxMeta { // a later release adds fields
			if got, err := ReadMeta(append(b, 7)); err != nil || got != m {
				t.Fatalf("with a field more: %+v, %v", got, err)
			}
		}
	})
	long := Meta{NodeID: "n", HTTP: strings.Repeat("h", MaxMeta)}
	if _, err := long.Append(nil); err == nil || !strings.Contains(err.Error(), "shorter addresses") {
		t.Errorf("too long: %v", err)
	}
	if _, err := ReadMeta([]byte{2}); !errors.Is(err, ErrNewer) {
		t.Errorf("another format: %v", err)
	}
}

func FuzzReadMeta(f *testing.F) {
	b, _ := (&Meta{NodeID: "n", Control: "host:1", Roles: JobManager, Slots: 3}).Append(nil)
	f.Add(b)
	f.Fuzz(func(t *testing.T, b []byte) {
		m, err := ReadMeta(b)
		if err != nil {
			return
		}
		out, err := m.Append(nil)
		if err != nil {
			t.Fatalf("%x was read, and cannot be written: %v", b, err)
		}
		if again, err := ReadMeta(out); err != nil || again != m {
			t.Errorf("%x: %+v, then %+v, %v", b, m, again, err)
		}
	})
}

func TestNames(t *testing.T) {
	for _, c := range []struct {
		roles Roles
		want  string
	}{{JobManager, "jobmanager-0123abcd-x"}, {TaskManager, "taskmanager-0123abcd-x"}, {JobManager | TaskManager, "node-0123abcd-x"}} {
		if got := MemberName(c.roles, "0123abcd4567", "x"); got != c.want {
			t.Errorf("%v: %s, want %s", c.roles, got, c.want)
		}
	}
	if one, two := NewID(), NewID(); one == two || CheckID(NewID()) != nil || NewIncarnation() == "" {
		t.Error("ids")
	}
	for _, bad := range []string{"", "a b", "ä", strings.Repeat("x", 65), "a/b"} {
		if CheckID(bad) == nil {
			t.Errorf("id %q was accepted", bad)
		}
	}
}

func TestQuiet(t *testing.T) {
	clock := timeservice.NewManual(0)
	var b bytes.Buffer
	log := Quiet(slog.New(slog.NewTextHandler(&b, nil)), clock).With("part", "x")
	for range 3 {
		log.Warn("unreachable", "peer", "one")
		log.Warn("unreachable", "peer", "two")
		log.Debug("not wanted")
	}
	if n := strings.Count(b.String(), "\n"); n != 2 {
		t.Errorf("%d lines:\n%s", n, &b)
	}
	clock.Set(10_000)
	log.Warn("unreachable", "peer", "one")
	if n := strings.Count(b.String(), "\n"); n != 3 || !strings.Contains(b.String(), "part=x") {
		t.Errorf("%d lines after ten seconds:\n%s", n, &b)
	}
	for i := range 10 * maxQuiet {
		log.Warn("unreachable", "peer", i)
	}
	if n := strings.Count(b.String(), "\n"); n != 3+10*maxQuiet {
		t.Errorf("%d lines of different peers", n)
	}
}

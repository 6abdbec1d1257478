package cluster

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestKnownMembers(t *testing.T) {
	d, err := OpenDataDir(t.TempDir(), "test")
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	member := func(id, gossip string, roles Roles) Member {
		return Member{Gossip: gossip, Meta: Meta{NodeID: id, Roles: roles}}
	}
	expect := func(err error, want string) {
		t.Helper()
		known, unread := d.KnownMembers()
		var got []string
		for _, m := range known {
			got = append(got, m.Gossip)
		}
		if err != nil || unread != nil || strings.Join(got, " ") != want {
			t.Fatalf("%q, want %q: %v %v", got, want, err, unread)
		}
	}
	self, retiring := member(d.NodeID(), "self:1", TaskManager), member("b", "b:1", JobManager)
	expect(d.RememberMembers([]Member{member("t", "t:1", TaskManager), member("a", "a:1", JobManager), retiring, self}), "self:1 a:1 b:1 t:1")
	expect(d.RememberMembers([]Member{self}), "self:1 a:1 b:1")
	retiring.Retiring = true
	expect(d.RememberMembers([]Member{self, retiring, member("a", "moved:1", JobManager)}), "self:1 moved:1")
	expect(os.WriteFile(filepath.Join(d.Path(), membersFile), []byte("\x00\x00\na 1 no-port\nb 1 b:1\n"), 0o600), "b:1")
	expect(d.ReplaceClusterID("other"), "")
}

func TestLimitOfKnownMembers(t *testing.T) {
	d, err := OpenDataDir(t.TempDir(), "test")
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	for _, count := range []int{16, 17} {
		live := make([]Member, count)
		for i := range live {
			live[i] = Member{Gossip: fmt.Sprint("host:", i), Meta: Meta{NodeID: fmt.Sprint("n", i), Roles: TaskManager}}
		}
		live[count-1].Roles = JobManager
		if err := d.RememberMembers(live); err != nil {
			t.Fatal(err)
		}
		if known, err := d.KnownMembers(); err != nil || len(known) != 16 || known[0].Gossip != live[count-1].Gossip {
			t.Errorf("of %d members, these are known: %v, %v", count, known, err)
		}
	}
}

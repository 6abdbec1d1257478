package node

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/internal/portblock"
	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/node/nodetest"
	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

// The comments name reports about other systems, whose cases these tests try.

const (
	deletesOnCancel = "execution.checkpointing.externalized-checkpoint-retention=DELETE_ON_CANCELLATION"
	copiedOnce      = "SELECT COUNT(*) FROM copied HAVING MAX(n) = COUNT(*)"
)

var changeReports = map[string]func(t *testing.T){
	// apache/flink-kubernetes-operator 590
	"a rollback needs no checkpoint of the old version": func(t *testing.T) {
		r := newChangeRig(t, 1, deletesOnCancel)
		r.cli(1, "the old one is running again", "sql", "-e", copyScript(r.startCopy(), 0), "--upgrade", "copy")
		r.advances(copiedOnce)
	},
	// apache/flink 19198: a restart from an older state repeats what has been committed.
	"a version that commits during its rollback stays": func(t *testing.T) {
		r := newChangeRig(t, 1, deletesOnCancel)
		out := r.startCopy()
		var late sync.WaitGroup
		decided, committed := make(chan struct{}), make(chan struct{})
		r.at(3, func(propose func() (any, error)) (any, error) { close(decided); <-committed; return propose() })
		late.Go(func() {
			r.cli(0, "the new version stays", "sql", "-e", copyScript(out, 2), "--upgrade", "copy", "--replace-timeout", "1ms")
		})
		<-decided
		r.advances(copiedOnce)
		close(committed)
		late.Wait()
		r.advances(copiedOnce)
		r.session().expect("TABLE version", "2")
	},
	// spotify/flink-on-k8s-operator 1051, GoogleCloudPlatform/flink-on-k8s-operator 392
	"a repeated request stops the job once": func(t *testing.T) {
		r := newChangeRig(t, 1)
		r.startCopy()
		old, _ := r.settled()
		j, err := r.last().Job(t.Context(), string(old.ID))
		request := web.ChangeRequest{Key: client.NewKey(), Job: j.ID, Next: &web.Submission{Program: "sql", Params: maps.Clone(j.Config.Params)}}
		request.Directory = "upgrades"
		var clients sync.WaitGroup
		for range 3 {
			clients.Go(func() {
				if _, err := r.last().BeginChange(t.Context(), request); err != nil {
					t.Error(err)
				}
			})
		}
		clients.Wait()
		r.settled()
		again, repeated := r.last().BeginChange(t.Context(), request)
		request.Key = client.NewKey()
		_, outdated := r.last().BeginChange(t.Context(), request)
		if errors.Join(err, repeated) != nil || again.Version != 2 || !strings.HasPrefix(again.From, "upgrades/") ||
			!strings.Contains(fmt.Sprint(outdated), "has ended") {
			t.Errorf("%+v: %v, %v, %v", again, err, repeated, outdated)
		}
	},
	// apache/flink-kubernetes-operator 871 and 365
	"a job that cannot take a savepoint runs on": func(t *testing.T) {
		dir := filepath.Join(t.TempDir(), "savepoints")
		r := newChangeRig(t, 1, "execution.checkpointing.savepoint-dir="+dir)
		out := r.startCopy()
		if err := errors.Join(os.RemoveAll(dir), os.WriteFile(dir, nil, 0o600)); err != nil {
			t.Fatal(err)
		}
		r.cli(1, "keeps running unchanged: savepoint directory", "sql", "-e", copyScript(out, 2), "--upgrade", "copy")
		r.advances(copiedOnce)
	},
	// apache/flink-kubernetes-operator 212
	"a version that finishes at once is not rolled back": func(t *testing.T) {
		r := newChangeRig(t, 1)
		r.startCopy()
		r.cli(0, "runs in its place", "sql", "-e", "INSERT INTO nowhere VALUES (1, 1)", "--upgrade", "copy", "--allow-non-restored-state")
	},
	// risingwavelabs/risingwave 12203, 6651, 17503 and 26104
	"tables whose job cannot start can be changed and dropped": func(t *testing.T) {
		r := newChangeRig(t, 1)
		s := r.session()
		s.expect("SET 'parallelism.default' = '2'; CREATE MATERIALIZED TABLE bag"+eachSecond+"TABLE feed", "")
		s.expect("CREATE MATERIALIZED TABLE more AS TABLE bag; DROP MATERIALIZED TABLE more", "")
		s.expect("SET 'parallelism.default' = '1'; CREATE OR ALTER MATERIALIZED TABLE bag AS TABLE feed", "")
		r.advances("SELECT COUNT(*) FROM bag")
	},
	// apache/flink-kubernetes-operator 245, risingwavelabs/risingwave 17578
	"actors fail after each step": func(t *testing.T) {
		r := newChangeRig(t, 1)
		out := r.startCopy()
		for i, victim := range []string{"jobmanager", "taskmanager-0", "service/job-changes"} {
			for step := 1; step <= 3; step++ {
				r.at(step, func(propose func() (any, error)) (any, error) {
					defer r.cli(0, "", "actors", "kill", victim)
					return propose()
				})
				r.cli(0, "runs in its place", "sql", "-e", copyScript(out, 10*i+step), "--upgrade", "copy")
				r.advances(copiedOnce)
			}
		}
	},
}

func TestChangesAsReported(t *testing.T) {
	for name, test := range changeReports {
		bubble.Run(t, name, test)
	}
}

// An administrator's statement leaves a job with its owner, and the leader can still take a failed table out of it.
func TestChangesKeepTheOwner(t *testing.T) { bubble.Test(t, testChangesKeepTheOwner) }

func testChangesKeepTheOwner(t *testing.T) {
	access := nodetest.Put(t, filepath.Join(t.TempDir(), "access.yaml"), "roles: {admin: {users: [root]}, operator: {users: [ann, bob]}}\n")
	port, logins := portblock.For(t), map[string]string{}
	for _, user := range []string{"ann", "bob", "root"} {
		_, out, _ := node(t, nil, "token", "new", user, "--access-file", access)
		logins[user] = "sslmode=require user=" + user + " password=" + strings.TrimSpace(out)
	}
	n := startNode(t, nil, newSecret(t).setting(), "weir.access.file="+access, fmt.Sprint("weir.postgres.port=", port)).leads(1)
	ann, bob, root := pgConnect(t, port, logins["ann"]), pgConnect(t, port, logins["bob"]), pgConnect(t, port, logins["root"])
	addInput(t, createFeed(ann), "1", "a,1\n")
	ann.expect("SET 'parallelism.default' = '1'; CREATE MATERIALIZED TABLE bag"+eachSecond+"TABLE feed", "")
	ann.await("TABLE bag", "a|1")
	root.expect("CREATE MATERIALIZED TABLE ratio AS SELECT 1 / (n - 1) AS r FROM bag", "")
	awaitState(ann, "ratio", "FAILED")
	awaitState(ann, "bag", "RUNNING")
	bob.expect("CREATE INDEX ON bag (n)", "!may not")
	ann.expect("ALTER MATERIALIZED TABLE bag SUSPEND", "")
	bob.expect("ALTER MATERIALIZED TABLE bag RESUME", "!may not")
	for _, c := range n.p.Metadata.Records.Changes() {
		if c.User == "bob" || c.Phase != metadata.PhaseDone {
			t.Errorf("%+v", c)
		}
	}
}

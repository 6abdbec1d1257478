package node

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/internal/testing/bubble"
	"github.com/weirstream/weir/node/clustersecret"
	"github.com/weirstream/weir/node/nodetest"
	"github.com/weirstream/weir/web"
)

func TestRestoreNeedsTheRightToTheState(t *testing.T) {
	bubble.Test(t, testRestoreNeedsTheRightToTheState)
}

func testRestoreNeedsTheRightToTheState(t *testing.T) {
	roles := "roles: {operator: {users: ['*']}, admin: {users: [root]}}"
	define := []string{newSecret(t).setting(), "weir.access.file=" + nodetest.Put(t, filepath.Join(t.TempDir(), "access.yaml"), roles)}
	jobs := []Job{crossedJob()}
	n := startNode(t, jobs, define...).leads(1)
	from := func(path string) web.Submission {
		params := map[string]string{"output": t.TempDir(), "count": endless}
		return web.Submission{Program: "crossed", Parallelism: 1, Params: params, FromSavepoint: path}
	}
	id, err := n.Submit(userContext(n, "alice"), from(""))
	if err != nil {
		t.Fatal(err)
	}
	n.await("it runs", func() bool { return n.state(id) == "RUNNING" })
	savepoint, err := n.Stop(n.ctx, id, web.Stop{Directory: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	copied, link := filepath.Join(t.TempDir(), "mine"), filepath.Join(t.TempDir(), "link")
	if err := errors.Join(os.CopyFS(copied, os.DirFS(savepoint)), os.Symlink(savepoint, link)); err != nil {
		t.Fatal(err)
	}
	refused := func(n *testNode, path string, err error) {
		t.Helper()
		if !errors.As(err, new(*web.Forbidden)) {
			t.Errorf("%s on %s: %v", path, n.p.Name, err)
		}
		expectText(t, fmt.Sprint(err), "user bob may not read the state of job "+id)
	}
	for _, path := range []string{id, filepath.Join(n.p.Set.CheckpointDir, id), savepoint, "file://" + savepoint + "/", copied, link} {
		_, err := n.Submit(userContext(n, "bob"), from(path))
		refused(n, path, err)
	}
	_, err = n.Graph(userContext(n, "bob"), from(savepoint))
	refused(n, "the plan", err)
	if _, err := n.Graph(userContext(n, "root"), from(savepoint)); err != nil {
		t.Errorf("an admin: %v", err)
	}

	other := startNode(t, jobs, define...).leads(1) // it has no record of the job
	_, err = other.Submit(userContext(other, "bob"), from(savepoint))
	refused(other, savepoint, err)
	if _, err := other.Submit(userContext(other, "alice"), from(savepoint)); err != nil {
		t.Errorf("the owner: %v", err)
	}
	err = other.Access.AuthorizeRestore(userContext(other, "alice"), &checkpoint.Manifest{Run: id + "-0123abcd"})
	expectText(t, fmt.Sprint(err), "needs the role admin")
}

func TestOverwriteSparesTheKeyOfANodeWithoutUsers(t *testing.T) {
	bubble.Test(t, testOverwriteSparesTheKeyOfANodeWithoutUsers)
}

func testOverwriteSparesTheKeyOfANodeWithoutUsers(t *testing.T) {
	file, key := keyFile(t, clustersecret.Generate())
	n := startNode(t, nil, key).leads(1)
	id := n.submit("sql", 1, map[string]string{"script": "SET 'execution.runtime-mode' = 'batch';" +
		"CREATE TEMPORARY TABLE f (line STRING) WITH ('connector' = 'filesystem', 'format' = 'csv', 'path' = '" + filepath.Dir(file) + "');" +
		"INSERT OVERWRITE f VALUES ('x')"})
	n.await("it has ended", func() bool { return n.state(id).Terminal() })
	j, _ := n.Job(n.ctx, id)
	expectText(t, j.Reason, "access is denied")
	if _, err := os.Stat(file); err != nil {
		t.Error(err)
	}
}

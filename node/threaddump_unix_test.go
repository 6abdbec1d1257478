//go:build unix && (!weir_lean || weir_sql)

package node

import (
	"fmt"
	"net/http"
	"os"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/weirstream/weir/web/client"
)

func TestAThreadDumpHasTheWorkerProcesses(t *testing.T) {
	if testing.Short() {
		t.Skip("uploads a program")
	}
	t.Parallel()
	a := startNode(t, nil).leads(1)
	id := a.command(0, "", "run", os.Args[0], "numbers", "--param", "output="+t.TempDir(), "--param", "count="+endless, "--param", "rate=10",
		"-d")
	a.await("it runs", func() bool { return a.state(strings.TrimSpace(id)) == "RUNNING" })
	members, err := a.Members(a.ctx)
	if err != nil {
		t.Fatal(err)
	}
	request := client.Request{Method: http.MethodGet, Path: "/taskmanagers/" + members[0].Name + "/thread-dump"}
	dump, err := client.Call[[]byte](a.ctx, newClient(t, a.Access.Address), request)
	found := regexp.MustCompile(`"worker process (\d+), goroutine 1 `).FindSubmatch(dump)
	if err != nil || found == nil {
		t.Fatalf("%v: %.2000s", err, dump)
	}

	pid, err := strconv.Atoi(string(found[1]))
	if err == nil {
		err = syscall.Kill(pid, syscall.SIGSTOP)
	}
	if err != nil {
		t.Fatal(err)
	}
	defer syscall.Kill(pid, syscall.SIGCONT)
	a.await("the dump names the process that hangs", func() bool {
		dump, err := client.Call[[]byte](a.ctx, newClient(t, a.Access.Address), request)
		return err == nil && strings.Contains(string(dump), fmt.Sprintf("worker process %d, no stacks", pid))
	})
}

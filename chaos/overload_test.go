package chaos

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/examples/ledger"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

var (
	overloadNode = flag.String("overload.node", "", "the node binary for TestOverload, which is skipped without it")
	overloadFor  = flag.Duration("overload.duration", 5*time.Minute, "how long TestOverload keeps the machine busy")
)

// With the default timeouts, a load average of 50 restarts no job.
func TestOverload(t *testing.T) {
	if *overloadNode == "" {
		t.Skip("make test-suite NAME=overload runs this")
	}
	const busy = 50
	o := Options{Node: *overloadNode, Dir: t.TempDir(), Nodes: 3, Slots: 2, defaultHeartbeats: true}
	calm, err := StartCalm(t.Context(), o, t.Errorf)
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := calm.Close(); err != nil {
			t.Error(err)
		}
	}()
	c, id := calm.cluster, ""
	config := ledger.Config{Seed: 1, Count: 1 << 30, Rate: 300, Keys: 200, Output: filepath.Join(o.Dir, "output")}
	if err := c.ask(0, func(cl *client.Client) (err error) {
		id, err = cl.Submit(t.Context(), web.Submission{Program: "ledger", Params: params(config), Parallelism: 6, Detached: true})
		return err
	}); err != nil {
		t.Fatal(err)
	}
	running := func() (job web.Job) {
		t.Helper()
		wait.For(t, "the job runs", func() error {
			err := c.ask(0, func(cl *client.Client) (err error) {
				job, err = cl.Job(t.Context(), id)
				return err
			})
			if err == nil && job.State != "RUNNING" {
				return fmt.Errorf("the job is %s: %s", job.State, job.Reason)
			}
			return err
		})
		return job
	}
	before := running()
	for range busy {
		p, err := start(c.starter, "busy", []string{"sh", "-c", "while :; do :; done"}, filepath.Join(o.Dir, "busy.log"))
		if err != nil {
			t.Fatal(err)
		}
		defer p.Kill()
	}
	pause(t.Context(), *overloadFor)
	if load, err := os.ReadFile("/proc/loadavg"); err == nil {
		t.Log("load average:", strings.Fields(string(load))[0])
	}
	if after := running(); after.Restarts != 0 || after.Changed != before.Changed {
		t.Errorf("%d restarts; the state last changed at %v, and before the load at %v", after.Restarts, after.Changed, before.Changed)
	}
}

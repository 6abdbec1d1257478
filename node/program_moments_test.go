package node

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

// trio is a cluster of three processes, in which one that was killed is started again.
type trio struct {
	t     *testing.T
	set   []string
	store string
	nodes []*nodeProcess
	c     *client.Client
}

func startTrio(t *testing.T) *trio {
	q := &trio{t: t, store: t.TempDir()}
	q.set = []string{
		"execution.checkpointing.dir=" + q.store, "execution.checkpointing.interval=100ms", "taskmanager.numberOfTaskSlots=2", "weir.bootstrap-expect=3",
		"weir.gossip.rejoin-interval=200ms", "restart-strategy.type=fixed-delay", "restart-strategy.fixed-delay.attempts=50", "restart-strategy.fixed-delay.delay=10ms",
	}
	q.nodes = []*nodeProcess{startNodeProcess(t, nil, q.set...)}
	for range 2 {
		q.nodes = append(q.nodes, startNodeProcess(t, nil, append(q.set, "weir.join="+q.nodes[0].at.Gossip)...))
	}
	q.connect()
	wait.Until(t, "all are there", func() bool {
		tms, err := q.c.TaskManagers(t.Context())
		return err == nil && len(tms) == 3
	})
	return q
}

// connect makes a client that knows all that live, the first one first.
func (q *trio) connect() {
	var at []string
	for _, n := range q.nodes {
		at = append(at, n.at.HTTP)
	}
	c := newClient(q.t, at...)
	q.c = c
}

// kill ends a node with -9 and starts it again.
func (q *trio) kill(i int) {
	q.t.Helper()
	q.nodes[i].kill()
	q.nodes[i].again(q.t)
	q.connect()
}

// killLeader does so with the one that leads.
func (q *trio) killLeader() {
	leader := -1
	wait.Until(q.t, "somebody leads", func() bool {
		members, err := q.c.Members(q.t.Context())
		for _, m := range members {
			for i, n := range q.nodes {
				if err == nil && m.Leader && m.Name == n.at.Name {
					leader = i
				}
			}
		}
		return leader >= 0
	})
	q.kill(leader)
}

// TestProgramKilledAtEachMoment: nodes are killed while a program is uploaded, fetched and started, while its next version takes its place,
// and when it has ended. It comes to run each time, and each number is there once.
func TestProgramKilledAtEachMoment(t *testing.T) {
	if testing.Short() {
		t.Skip("takes half a minute")
	}
	t.Parallel()
	q := startTrio(t)
	ctx := t.Context()

	uploaded := make(chan error, 1)
	var e web.Executable
	first := q.c
	go func() { // ends with the upload
		var err error
		e, err = first.Upload(ctx, os.Args[0], false)
		uploaded <- err
	}()
	wait.Until(t, "a piece is there", func() bool {
		found, err := filepath.Glob(filepath.Join(q.store, "programs", "*", "*"))
		return err == nil && len(found) > 0
	})
	q.kill(0) // which was taking it
	if err := <-uploaded; err != nil {
		t.Fatalf("upload: %v", err)
	}

	out := t.TempDir()
	params := map[string]string{"output": out, "count": "1000000000", "rate": "1000"}
	id, err := q.c.Submit(ctx, web.Submission{Program: "numbers", Executable: e.Digest, Params: params, Parallelism: 2, Key: client.NewKey()})
	if err != nil {
		t.Fatal(err)
	}
	q.killLeader() // while the others fetch and start it
	runs := func(what string) {
		t.Helper()
		wait.Until(t, what, func() bool {
			k, err := q.c.Checkpoints(ctx, id)
			j, err2 := q.c.Job(ctx, id)
			return err == nil && err2 == nil && j.State == "RUNNING" && k.Completed != nil
		})
	}
	runs("it runs though the leader died")

	for _, moment := range []web.JobState{"STOPPING", "STOPPED", "CREATED"} {
		id = q.replace(id, moment)
		runs(fmt.Sprintf("it runs though the leader died when the old one was %s", moment))
	}

	if _, err := q.c.Stop(ctx, id, web.Stop{Drain: true}); err != nil {
		t.Fatal(err)
	}
	q.killLeader() // which was to clean up
	eachOnce(t, out)
	wait.Until(t, "no worker process is left", func() bool { return len(living(workersOf(q.nodes...))) == 0 })
}

// replace puts the next version of a program in the place of a job, and kills the leader at a moment of it: when the old job has a state, or
// with CREATED when there is a new one. It returns the job that runs then.
func (q *trio) replace(id string, moment web.JobState) string {
	q.t.Helper()
	type result struct {
		code        int
		out, errOut string
	}
	ended := make(chan result, 1)
	next := marked(q.t, "\nversion "+id+string(moment))
	at := q.nodes[0].at.HTTP
	for _, n := range q.nodes[1:] {
		at += "," + n.at.HTTP
	}
	go func() { // ends with the command
		code, out, errOut := node(q.t, nil, "run", next, "--replace", id, "--node", at)
		ended <- result{code, out, errOut}
	}()
	wait.Until(q.t, "the moment has come", func() bool {
		select {
		case r := <-ended:
			if r.code != 0 {
				q.t.Fatalf("before the old job was %s: status %d: %s%s", moment, r.code, r.out, r.errOut)
			}
			ended <- r
		default:
		}
		jobs, err := q.c.Jobs(q.t.Context())
		return err == nil && slices.ContainsFunc(jobs, func(j web.Job) bool {
			return moment == "CREATED" && j.ID != id && !j.State.Terminal() || j.ID == id && (j.State == moment || j.State.Terminal())
		})
	})
	q.killLeader()
	r := <-ended
	q.t.Logf("%s: status %d: %s%s", moment, r.code, r.out, r.errOut)
	jobs, err := q.c.Jobs(q.t.Context())
	if err != nil {
		q.t.Fatal(err)
	}
	var live []string
	for _, j := range jobs {
		if !j.State.Terminal() {
			live = append(live, j.ID)
		}
	}
	if len(live) != 1 || r.code == 0 && !strings.Contains(r.out, live[0]) {
		q.t.Fatalf("these jobs run: %v; status %d\n%s%s", live, r.code, r.out, r.errOut)
	}
	return live[0]
}

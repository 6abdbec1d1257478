package chaos

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors/connectortest"
	"github.com/weirstream/weir/connectors/files"
	"github.com/weirstream/weir/filesystem/s3"
	"github.com/weirstream/weir/filesystem/s3/s3test"
	"github.com/weirstream/weir/internal/testing/servertest"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

const (
	// patience is for what must happen. It is far below the time-out of transactions, so one that stays open fails the test.
	patience = 3 * time.Minute
	// A busy machine may restart the job by itself while a trap holds it. The moment is then given up after proofLimit, and tried again.
	proofLimit, momentTries = 15 * time.Second, 8
)

// TestSinks runs a job from Apache Kafka to Apache Kafka and S3 on three processes, and kills one at each moment of a commit of each
// sink. A kill counts only if the leader and the servers have shown that it is that moment. kcat writes the input and reads the output.
func TestSinks(t *testing.T) {
	s := newScene(t)
	for i, sink := range []string{"kafka", "s3"} {
		for _, m := range []moment{precommitted, completed, committing} {
			for try := 1; ; try++ {
				c := s.hold(sink, m)
				err := wait.Within(proofLimit, func() error { return s.prove(sink, m, c) })
				name := s.kill(c.pid)
				if err == nil {
					t.Logf("%s: %s killed %s of %v", sink, name, m, c.checkpoint)
					break
				}
				if try == momentTries {
					t.Fatalf("%s: no kill %s: %v", sink, m, err)
				}
			}
		}
		s.call("rescale", func(cl *client.Client) error {
			ctx, cancel := context.WithTimeout(t.Context(), patience/3)
			defer cancel()
			return cl.Rescale(ctx, s.job, 3-i)
		})
	}
	for _, sink := range []string{"kafka", "s3"} {
		s.await(sink+" has every result once", func() error { return s.compare(sink) })
	}
	t.Logf("%d results are in the topic and in the bucket, each once", s.fed)

	// The job is cancelled in the middle of a checkpoint, and a process with prepared work dies.
	c := s.hold("kafka", precommitted)
	cancel := func(cl *client.Client) error { return cl.Cancel(t.Context(), s.job) }
	s.call("cancel", cancel)
	s.kill(c.pid)
	s.call("the job ends", func(cl *client.Client) error {
		j, err := cl.Job(t.Context(), s.job)
		if err == nil && !j.State.Terminal() { // the leader may have died before it recorded the request
			err = errors.Join(fmt.Errorf("it is %s", j.State), cancel(cl))
		}
		return err
	})
	s.await("nothing is left open", s.clean)
}

// scene is the cluster and the servers of TestSinks.
type scene struct {
	t                          *testing.T
	cluster                    *Cluster
	broker, bucket, traps, job string
	fed                        int
}

func newScene(t *testing.T) *scene {
	s := &scene{t: t, bucket: s3test.Dir(t), traps: t.TempDir()}
	broker, _ := servertest.Kafka(t, 2)
	s.broker = broker.Address
	s.feed()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv(helperEnv, relayNode)
	o := &Options{Node: self, Dir: t.TempDir(), Nodes: 3, Slots: 2, Settings: []string{
		"execution.checkpointing.interval=300ms", "execution.checkpointing.timeout=1min", "heartbeat.timeout=10s",
		"s3.endpoint=" + s3test.Endpoint(t), "s3.path.style.access=true",
	}}
	net, err := newPlain(o.Nodes + 1)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = net.Close() })
	s.cluster = newCluster(o, net, t.Errorf, t.Logf)
	t.Cleanup(func() {
		s.cluster.close()
		for _, n := range s.cluster.regular() {
			if t.Failed() && n.proc != nil {
				log := n.proc.Tail()
				t.Logf("%s:\n%s", n.Name, log[max(0, len(log)-4<<10):])
			}
		}
	})
	s.start(s.cluster.regular()...)
	s.cluster.begin()
	s.call("submit", func(cl *client.Client) error {
		jobs, err := cl.Jobs(t.Context())
		if len(jobs) > 0 { // the answer to the last try was lost
			s.job = jobs[0].ID
		} else if err == nil {
			params := map[string]string{"broker": s.broker, "bucket": s.bucket, "traps": s.traps}
			s.job, err = cl.Submit(t.Context(), web.Submission{Program: "relay", Params: params, Parallelism: 2, Detached: true})
		}
		return err
	})
	return s
}

func (s *scene) await(what string, f func() error) {
	s.t.Helper()
	if err := wait.Within(patience, f); err != nil {
		s.t.Fatalf("%s: %v", what, err)
	}
}

func (s *scene) call(what string, f func(*client.Client) error) {
	s.t.Helper()
	s.await(what, func() error { return s.cluster.ask(0, f) })
}

func (s *scene) start(nodes ...*Node) {
	for _, n := range nodes {
		if err := s.cluster.start(n, ""); err != nil {
			s.t.Fatal(err)
		}
	}
	if err := s.cluster.ready(s.t.Context(), patience, nodes...); err != nil {
		s.t.Fatal(err)
	}
}

// kill kills a node's process, starts another one, and returns the node's name.
func (s *scene) kill(pid int) string {
	s.cluster.mu.Lock()
	i := slices.IndexFunc(s.cluster.regular(), func(n *Node) bool { return n.proc.PID == pid })
	s.cluster.mu.Unlock()
	if i < 0 {
		return "a process that had ended by itself"
	}
	n := s.cluster.nodes[i]
	s.cluster.end(n, syscall.SIGKILL, 0)
	s.start(n)
	return n.Name
}

func (s *scene) kcat(input []byte, args ...string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(s.t.Context(), patience)
	defer cancel()
	cmd := exec.CommandContext(ctx, "kcat", append(args, "-b", s.broker, "-q", "-m", "120")...)
	cmd.Stdin = bytes.NewReader(input)
	out, err := cmd.Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		err = fmt.Errorf("kcat: %w: %s", err, exit.Stderr)
	}
	return out, err
}

// feed writes more input. A try that fails may have written some of it, so compare reads the input back.
func (s *scene) feed() {
	s.await("input", func() error {
		var lines []byte
		for range 10 * relayKeys {
			s.fed++
			lines = fmt.Appendf(lines, `{"N":%d,"Count":1}`+"\n", s.fed)
		}
		_, err := s.kcat(lines, "-P", "-t", "in")
		return err
	})
}

// topic reads committed messages.
func (s *scene) topic(name string) (all []counted, err error) {
	out, err := s.kcat(nil, "-C", "-t", name, "-e", "-X", "isolation.level=read_committed", "-X", "fetch.wait.max.ms=10")
	for line := range bytes.Lines(out) {
		var v counted
		err = cmp.Or(err, json.Unmarshal(line, &v))
		all = append(all, v)
	}
	return all, err
}

func (s *scene) visible(sink string) ([]counted, error) {
	if sink == "kafka" {
		return s.topic("out")
	}
	r, err := connectortest.ReadAll(files.JSON[counted](s.bucket, files.AllowEmpty()))
	if err != nil {
		return nil, err
	}
	return r.Values(), nil
}

// hold sets a trap, and feeds the job until a subtask is in it.
func (s *scene) hold(sink string, m moment) (c catch) {
	trap := filepath.Join(s.traps, sink+" "+string(m))
	if err := errors.Join(os.RemoveAll(trap+" caught"), os.WriteFile(trap, nil, 0o600)); err != nil {
		s.t.Fatal(err)
	}
	s.await("a subtask "+string(m), func() error {
		s.feed()
		note, err := os.ReadFile(trap + " caught")
		if err == nil {
			_, err = fmt.Sscanf(string(note), "%d %d %d.", &c.pid, &c.checkpoint, &c.witness)
		}
		return err
	})
	return c
}

// prove asks the leader whether the checkpoint is complete, and the server whether the work is visible.
func (s *scene) prove(sink string, m moment, c catch) error {
	all, err := s.visible(sink)
	if err != nil {
		return err
	}
	visible := slices.ContainsFunc(all, func(v counted) bool { return v.N == c.witness })
	return s.cluster.ask(0, func(cl *client.Client) error {
		known, err := cl.Checkpoints(s.t.Context(), s.job)
		complete := known.Completed != nil && known.Completed.ID >= int64(c.checkpoint)
		if err == nil && (complete != (m != precommitted) || visible != (m == committing)) {
			err = fmt.Errorf("%v: complete is %v, and visible is %v", c.checkpoint, complete, visible)
		}
		return err
	})
}

// compare wants the numbers of the input, and for each key the counts from 1 on.
func (s *scene) compare(sink string) error {
	in, err := s.topic("in")
	out, err2 := s.visible(sink)
	if err := cmp.Or(err, err2); err != nil || len(in) == 0 || len(in) != len(out) {
		return errors.Join(err, fmt.Errorf("%d results of %d numbers", len(out), len(in)))
	}
	numbers, counts := map[int]int{}, map[int]int{}
	for _, v := range in {
		numbers[v.N]++
	}
	slices.SortFunc(out, func(a, b counted) int { return a.Count - b.Count })
	for _, v := range out {
		numbers[v.N]--
		if counts[v.N%relayKeys]++; numbers[v.N] < 0 || counts[v.N%relayKeys] != v.Count {
			return fmt.Errorf("%+v is there twice, or has a wrong count", v)
		}
	}
	return nil
}

// clean wants no upload in the bucket, and no transaction that holds up a reader of either partition.
func (s *scene) clean() error {
	for _, partition := range []string{"0", "1"} {
		s.fed++
		_, err := s.kcat(fmt.Appendf(nil, `{"N":%d}`, s.fed), "-P", "-t", "out", "-p", partition)
		if all, err2 := s.topic("out"); !slices.Contains(all, counted{N: s.fed}) {
			return errors.Join(err, err2, fmt.Errorf("a reader does not get to the end of partition %s", partition))
		}
	}
	bucket, err := s3.For(s.bucket)
	if err != nil {
		return err
	}
	var open []error
	err = bucket.Sweep(s.bucket, nil, func(name string) bool {
		open = append(open, fmt.Errorf("the upload of %s is open", name))
		return false
	})
	return errors.Join(append(open, err)...)
}

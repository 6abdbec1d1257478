package main

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/weirstream/weir/bench/versus"
	"github.com/weirstream/weir/internal/portblock"
	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

// pollEvery is how often an engine is asked for something that is waited for.
const pollEvery = 50 * time.Millisecond

// engine is a cluster of one process, which prints results.
type engine struct {
	dir, address, job string
	ports             portblock.Block
	cmd               *exec.Cmd
	client            *client.Client // nil for Flink
	read              chan struct{}  // closed when the process has ended

	mu      sync.Mutex // guards what follows
	arrived map[int64]time.Time
	newest  int64
	wrong   error
}

// startEngine runs the command that args makes of a port and a directory.
func startEngine(args func(port int, dir string) []string) (e *engine, err error) {
	e = &engine{arrived: map[int64]time.Time{}, read: make(chan struct{})}
	if e.ports, err = portblock.Reserve(); err != nil {
		return nil, err
	}
	if e.dir, err = os.MkdirTemp("", "weir-rescale-"); err != nil {
		return nil, err
	}
	log, err := os.Create(filepath.Join(e.dir, "log"))
	if err != nil {
		return nil, err
	}
	defer func() { _ = log.Close() }() // the process has its own
	argv := args(e.ports.First, e.dir)
	e.address, e.cmd = portblock.Address(e.ports.First), exec.Command(argv[0], argv[1:]...)
	e.cmd.Stderr = log
	out, err := e.cmd.StdoutPipe()
	if err == nil {
		err = e.cmd.Start()
	}
	if err != nil {
		return nil, err
	}
	go e.listen(out) // ends with the process
	return e, nil
}

func (e *engine) listen(out io.Reader) {
	defer close(e.read)
	for lines := bufio.NewScanner(out); lines.Scan(); {
		_, text, _ := strings.Cut(lines.Text(), "result ")
		var n, count int64
		if _, err := fmt.Sscan(text, &n, &count); err != nil {
			continue
		}
		e.mu.Lock()
		if _, again := e.arrived[n]; !again {
			e.arrived[n], e.newest = time.Now(), max(e.newest, n)
		}
		if count != 1 {
			e.wrong = fmt.Errorf("event %d was counted %d times", n, count)
		}
		e.mu.Unlock()
	}
}

func (e *engine) latest() int64 {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.newest
}

// close ends the process. It adds the end of the log to an error.
func (e *engine) close(err *error) {
	_ = e.cmd.Process.Kill() // it may have ended
	<-e.read
	_ = e.cmd.Wait()
	if *err = errors.Join(*err, e.wrong); *err != nil {
		log, _ := os.ReadFile(filepath.Join(e.dir, "log"))
		*err = fmt.Errorf("%w\n%s", *err, log[max(0, len(log)-2000):])
	}
	if e.client != nil {
		e.client.Close()
	}
	e.ports.Release()
	*err = errors.Join(*err, os.RemoveAll(e.dir))
}

// until asks again and again.
func (e *engine) until(ctx context.Context, what string, done func() bool) error {
	for !done() {
		select {
		case <-time.After(pollEvery):
		case <-e.read:
			return fmt.Errorf("waiting for %s: the process has ended", what)
		case <-ctx.Done():
			return fmt.Errorf("waiting for %s: %w", what, ctx.Err())
		}
	}
	return nil
}

// call uses the REST API that both engines have.
func (e *engine) call(ctx context.Context, method, path string, body, answer any) error {
	var content []byte
	if body != nil {
		content, _ = json.Marshal(body) // maps of integers
	}
	req, err := http.NewRequestWithContext(ctx, method, "http://"+e.address+path, bytes.NewReader(content))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/json")
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer func() { _ = res.Body.Close() }() // it was read
	text, err := io.ReadAll(res.Body)
	if err == nil && res.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s %s: %s: %.300s", method, path, res.Status, text)
	}
	if err != nil || answer == nil {
		return err
	}
	return json.Unmarshal(text, answer)
}

type vertex struct {
	ID, Status  string
	Parallelism int
}

// vertices are those of the job, the source first; none unless all of them run.
func (e *engine) vertices(ctx context.Context) []vertex {
	if e.job == "" {
		var all struct{ Jobs []struct{ ID string } }
		if e.call(ctx, "GET", "/jobs", nil, &all) != nil || len(all.Jobs) == 0 {
			return nil
		}
		e.job = all.Jobs[0].ID
	}
	var job struct{ Vertices []vertex }
	if e.call(ctx, "GET", "/jobs/"+e.job, nil, &job) != nil {
		return nil
	}
	for _, v := range job.Vertices {
		if v.Status != "RUNNING" {
			return nil
		}
	}
	return job.Vertices
}

// startWeir starts this binary as a node, and submits a job when that is ready.
func startWeir(ctx context.Context, slots int, job func() web.Submission) (*engine, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	e, err := startEngine(func(port int, dir string) []string {
		return []string{self, "start", "--data-dir", filepath.Join(dir, "data"), "--slots", strconv.Itoa(slots),
			"-D", fmt.Sprint("rest.port=", port), "-D", "weir.gossip.port=0", "-D", "weir.control.port=0", "-D", "weir.raft.port=0",
			"-D", "taskmanager.data.port=0"}
	})
	if err != nil {
		return nil, err
	}
	if e.client, err = client.New(client.Config{Addresses: []string{e.address}}); err == nil {
		err = e.until(ctx, "the node", func() bool { h, err := e.client.Health(ctx); return err == nil && h.Ready })
	}
	if err == nil {
		s := job()
		s.Detached = true
		e.job, err = e.client.Submit(ctx, s)
	}
	if err != nil {
		e.close(&err)
		return nil, err
	}
	return e, nil
}

// flinkCommand builds Flink's job.
func flinkCommand(ctx context.Context) ([]string, error) {
	root, err := versus.FindRoot(".")
	if err != nil {
		return nil, err
	}
	c := exec.CommandContext(ctx, "sh", filepath.Join(root, "bench", "load", "rescale", "flink", "command.sh"))
	c.Stderr = os.Stderr
	out, err := c.Output()
	if err != nil {
		return nil, fmt.Errorf("building the job for Flink: %w; -flink=false leaves it out", err)
	}
	return strings.Split(strings.TrimSpace(string(out)), "\n"), nil
}

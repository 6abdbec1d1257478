package main

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/weirstream/weir/internal/launch"
	"github.com/weirstream/weir/internal/portblock"
)

// pollEvery is how often an engine is asked for its checkpoints.
const pollEvery = 500 * time.Millisecond

// engine is a running cluster of one process.
type engine struct {
	process *launch.Process
	port    int
	acked   map[int64]time.Duration // results of untilLastAck, by checkpoint
}

func (e *engine) get(ctx context.Context, path string, answer any) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+portblock.Address(e.port)+path, nil)
	if err != nil {
		return err
	}
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer func() { _ = res.Body.Close() }() // it was only read
	if res.StatusCode != http.StatusOK {
		return fmt.Errorf("GET %s: %s", path, res.Status)
	}
	return json.NewDecoder(res.Body).Decode(answer)
}

// until polls done.
func (e *engine) until(ctx context.Context, what string, done func() bool) error {
	for !done() {
		select {
		case <-time.After(pollEvery):
		case <-e.process.Done():
			return fmt.Errorf("waiting for %s: the process has ended:\n%s", what, e.process.Tail())
		case <-ctx.Done():
			return fmt.Errorf("waiting for %s: %w", what, ctx.Err())
		}
	}
	return nil
}

// stopTime bounds the wait for a JVM to end.
const stopTime = 20 * time.Second

// stop ends the engine. Flink's JVM is a child of the process, and ends by itself soon after it.
func (e *engine) stop() {
	e.process.Kill()
	for end := time.Now().Add(stopTime); time.Now().Before(end); time.Sleep(pollEvery) {
		conn, err := net.DialTimeout("tcp", portblock.Address(e.port), stopTime)
		if err != nil {
			return
		}
		_ = conn.Close() // nothing was sent
	}
}

// measured are the completed checkpoints of one case.
type measured struct {
	// Both are ascending. durations end with the last acknowledgement, as Flink defines it. reported has the engine's own figures: in Weir
	// they include the time to make the checkpoint durable.
	durations, reported []time.Duration
	inFlight            int64 // the most bytes of in-flight data in one
}

func (m *measured) median() time.Duration  { return m.durations[len(m.durations)/2] }
func (m *measured) longest() time.Duration { return m.durations[len(m.durations)-1] }

// checkpoints reads the completed checkpoints of the only job, except its first. ok is false unless the job is running.
func (e *engine) checkpoints(ctx context.Context) (m measured, ok bool) {
	var all struct{ Jobs []struct{ ID, Status string } }
	if e.get(ctx, "/jobs", &all) != nil || len(all.Jobs) == 0 || all.Jobs[0].Status != "RUNNING" {
		return m, false
	}
	var stats struct {
		History []struct {
			ID       int64
			Status   string
			Millis   int64 `json:"end_to_end_duration"`
			InFlight int64 `json:"persisted_data"`
		}
	}
	if e.get(ctx, "/jobs/"+all.Jobs[0].ID+"/checkpoints", &stats) != nil {
		return m, false
	}
	for _, c := range stats.History {
		if c.Status != "COMPLETED" || c.ID == 1 {
			continue
		}
		took, err := e.untilLastAck(ctx, all.Jobs[0].ID, c.ID)
		if err != nil {
			return m, false
		}
		m.durations, m.reported = append(m.durations, took), append(m.reported, time.Duration(c.Millis)*time.Millisecond)
		m.inFlight = max(m.inFlight, c.InFlight)
	}
	slices.Sort(m.durations)
	slices.Sort(m.reported)
	return m, true
}

// untilLastAck is the time from the trigger of a completed checkpoint to the acknowledgement of its slowest vertex.
func (e *engine) untilLastAck(ctx context.Context, job string, id int64) (time.Duration, error) {
	if took, ok := e.acked[id]; ok {
		return took, nil
	}
	var details struct {
		Tasks map[string]struct {
			Millis int64 `json:"end_to_end_duration"`
		}
	}
	if err := e.get(ctx, fmt.Sprintf("/jobs/%s/checkpoints/details/%d", job, id), &details); err != nil {
		return 0, err
	}
	if len(details.Tasks) == 0 {
		return 0, fmt.Errorf("checkpoint %d lists no vertices", id)
	}
	for _, t := range details.Tasks {
		e.acked[id] = max(e.acked[id], time.Duration(t.Millis)*time.Millisecond)
	}
	return e.acked[id], nil
}

// measure runs one case until it has enough checkpoints or its time is up.
func measure(ctx context.Context, l *launch.Launcher, o *options, s setup, script, dir string) (m measured, err error) {
	ports, err := portblock.Reserve()
	if err != nil {
		return m, err
	}
	defer ports.Release()
	if err := os.Mkdir(dir, 0o755); err != nil {
		return m, err
	}
	e := &engine{port: ports.First, acked: map[int64]time.Duration{}}
	if e.process, err = l.Start(s.name, s.command(o, script, dir, e.port), filepath.Join(dir, "log")); err != nil {
		return m, err
	}
	defer e.stop()
	limited, cancel := context.WithTimeout(ctx, o.limit)
	defer cancel()
	if !s.flink {
		if err := e.submit(limited, o, script); err != nil {
			return m, err
		}
	}
	err = e.until(limited, "checkpoints", func() bool {
		if now, ok := e.checkpoints(limited); ok {
			m = now
		}
		return len(m.durations) >= o.count
	})
	if len(m.durations) > 0 && ctx.Err() == nil && limited.Err() != nil { // a slow engine has fewer
		return m, nil
	}
	return m, err
}

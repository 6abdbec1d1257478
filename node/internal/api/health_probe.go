package api

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/backoff"
	"github.com/weirstream/weir/internal/cdcprogress"
	"github.com/weirstream/weir/internal/cdcreport"
	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/node/registry"
	"github.com/weirstream/weir/scheduler"
	"github.com/weirstream/weir/web"
)

// This file collects, in the background, the facts about sources that are too slow to fetch during a request. For a running job, it reads
// the error of an unreachable source from the last checkpoint. For a job that does not run, it measures the replication slots, for which
// PostgreSQL keeps retaining its log.

const (
	// probeEvery is the pause between two rounds, and probePatience the time for one measurement.
	probeEvery, probePatience = 5 * time.Second, 5 * time.Second
	// measureEvery is the pause between two measurements of a slot. Each failure doubles it, up to maxDoublings times.
	measureEvery, maxDoublings = 15 * time.Second, 6
	// warnAfter is the number of failures in a row that is logged.
	warnAfter = 4
	// takenOverAfter is how often in a row the slot of an ended job has a reader before it counts as another job's. The server takes a
	// minute to notice a dead reader.
	takenOverAfter = 8
)

type probeResult struct {
	sourceError string
	slot        *web.SlotReading
}

// slotProbe measures the replication slot of one source of a job that does not run. size is the last result, and is nil
// if the slot does not exist or has not been measured. due is the time of the next measurement. failures counts the
// consecutive errors, and actives the consecutive results in which the slot had a reader.
type slotProbe struct {
	cdcreport.SlotMeter
	size              *cdcreport.SlotSize
	due               time.Time
	failures, actives int  // in a row
	released          bool // it was dropped, or another job has it
}

// prober is the state of the background service that calls round. It outlives the restarts of that service.
type prober struct {
	*health
	down  map[flow.JobID]bool // the jobs that did not run in the last round
	slots map[flow.JobID][]*slotProbe
}

func (p *prober) run(ctx context.Context) {
	for backoff.Sleep(ctx, probeEvery) {
		p.round(ctx)
	}
}

// round probes all jobs once, and publishes the results in health.probed.
//
// Finding the slots of a job requires planning it, so that is done once, and only when the job has been down for two
// rounds. Several jobs may name the same slot, as the versions of one job do, and it then counts only for the newest of
// those that are down. A job's result is the largest of its slots that have no reader.
func (p *prober) round(ctx context.Context) {
	results, down := map[flow.JobID]probeResult{}, map[flow.JobID]bool{}
	taken, tables := map[[2]string]bool{}, p.tableJobs(ctx)
	for _, j := range slices.Backward(p.jobsIf(func(*metadata.Job) bool { return true })) {
		if j.Ended == 0 && p.api.jobs.env.Jobs.Status(j.ID).State == scheduler.Running {
			results[j.ID] = probeResult{sourceError: p.sourceError(j)}
			continue
		}
		down[j.ID] = true
		if _, planned := p.slots[j.ID]; !planned && p.down[j.ID] { // most jobs are down for less than a round
			p.slots[j.ID] = nil // a plan that panics is not repeated
			p.slots[j.ID] = p.slotsOf(j.ID, tables)
		}
		for _, s := range p.slots[j.ID] {
			server, name := s.Slot()
			if taken[[2]string{server, name}] { // by a newer job
				continue
			}
			taken[[2]string{server, name}] = true
			p.measure(ctx, s, j)
			if most := results[j.ID].slot; s.size != nil && !s.size.Active && (most == nil || s.size.Bytes > most.Bytes) {
				results[j.ID] = probeResult{slot: &web.SlotReading{Name: name, Bytes: s.size.Bytes}}
			}
		}
	}
	maps.DeleteFunc(p.slots, func(id flow.JobID, _ []*slotProbe) bool { return !down[id] })
	p.mu.Lock()
	defer p.mu.Unlock()
	p.probed, p.down = results, down
}

// measure updates s, if a measurement is due. After a failure the last size stays, unless the user has dismissed the
// job. The slot of an ended job is not measured again once it has been dropped, or another job has taken it over.
func (p *prober) measure(ctx context.Context, s *slotProbe, j metadata.Job) {
	if s.failures > 0 && p.api.jobs.meta.IsDismissed(j.ID) { // otherwise the last size stays, and with it the alert
		s.size = nil
	}
	if s.released || time.Now().Before(s.due) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, probePatience)
	defer cancel()
	size, err := s.MeasureSlot(ctx)
	switch {
	case err != nil:
		s.failures++
	case size != nil && size.Active:
		s.size, s.failures, s.actives = size, 0, s.actives+1
	default:
		s.size, s.failures, s.actives = size, 0, 0
	}
	s.released = j.Ended != 0 && err == nil && (size == nil || s.actives >= takenOverAfter)
	if s.failures == warnAfter {
		server, name := s.Slot()
		p.api.Log.Warn("the replication slot of a job that does not run cannot be measured", "server", server, "slot", name,
			"error", secret.Scrub(err.Error()))
	}
	s.due = time.Now().Add(measureEvery << min(s.failures, maxDoublings))
}

// slotsOf plans a job to find its slots. It considers only pipelines, and SQL jobs that mention postgres-cdc, because
// planning a user's program would run its code. It also skips a job of materialized tables that is not in tables, the
// result of TableJobs.
func (p *prober) slotsOf(id flow.JobID, tables func() map[string]string) (all []*slotProbe) {
	a := p.api.jobs
	j, _ := a.meta.Records.Job(id)
	args, _ := a.meta.ArgsOf(j) // the key of a job that has ended may be gone
	captures := j.Name == registry.SQL && j.Program == "" &&
		slices.ContainsFunc(args, func(arg string) bool { return strings.Contains(arg, "postgres-cdc") })
	if !captures && !isPipeline(&j) || strings.HasPrefix(registry.ShownName(j), web.TableJobPrefix) && tables()[string(id)] == "" {
		return nil
	}
	graph, err := a.dispatcher.GraphOf(j)
	if err != nil {
		a.Log.Warn("the replication slot of a job that does not run cannot be found", "job", id, "error", secret.Scrub(err.Error()))
		return nil
	}
	for _, v := range graph.Vertices {
		if v.Source == nil {
			continue
		}
		e, err := v.Source.Enumerator()
		if err != nil { // that of a capture cannot fail
			continue
		}
		_ = e.Close() // it has not been used
		if meter, ok := e.(cdcreport.SlotMeter); ok {
			all = append(all, &slotProbe{SlotMeter: meter})
		}
	}
	return all
}

// sourceError returns the error that an unreachable source has put into the last checkpoint, or "".
func (p *prober) sourceError(j metadata.Job) (text string) {
	p.mu.Lock()
	in, last := p.inputs[j.ID], p.probed[j.ID].sourceError
	unreadable := in != nil && in.unreadable != 0
	p.mu.Unlock()
	if !unreadable || len(j.Checkpoints) == 0 {
		return ""
	}
	m, err := checkpoint.LoadAt(p.api.Storage.Store, j.Checkpoints[0].Path)
	if err != nil { // a newer checkpoint may have replaced it
		return last
	}
	for _, s := range m.Sources {
		for _, r := range s.Readers {
			for _, split := range r.Splits {
				progress, _ := cdcprogress.Of(split.State)
				text = cmp.Or(text, progress.Stalled)
			}
		}
	}
	return secret.Scrub(text)
}

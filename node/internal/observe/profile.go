package observe

import (
	"bytes"
	"context"
	"runtime/pprof"
	"slices"
	"strings"
	"time"

	"github.com/google/pprof/profile"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/node/internal/host"
	"github.com/weirstream/weir/web"
)

// leastShare of the whole is shown of a profile: less is no pixel wide.
const leastShare = 1e-3

// profiling is held while a profile is taken. A process has one profiler, so requests take turns.
var profiling = make(chan struct{}, 1)

// Profile implements web.Watching. The node and its worker processes are measured at the same time, and added up.
func (m *Monitor) Profile(ctx context.Context, q web.ProfileQuery) (web.Profile, error) {
	workers := make(chan []web.Profile, 1)
	go func() { // ends by its limit
		workers <- host.AskWorkersFor[web.Profile](ctx, m.workers, host.CallProfile, q, q.For+2*host.WorkerTime)
	}()
	out, err := ownProfile(ctx, q)
	if err != nil {
		return out, err
	}
	for _, w := range <-workers {
		out.Total += w.Total
		addFrames(&out.Root, &w.Root)
	}
	out.Root.Value = out.Total
	return out, nil
}

func addFrames(to, from *web.Frame) {
	for _, c := range from.Children {
		addFrames(child(to, c.Name, c.Value), c)
	}
}

// ownProfile measures this process, or one vertex in it.
func ownProfile(ctx context.Context, q web.ProfileQuery) (web.Profile, error) {
	select {
	case profiling <- struct{}{}:
		defer func() { <-profiling }()
	case <-ctx.Done():
		return web.Profile{}, ctx.Err()
	}
	var taken bytes.Buffer
	if err := pprof.StartCPUProfile(&taken); err != nil {
		return web.Profile{}, web.Conflictf("this process is already being profiled: retry in a few seconds")
	}
	select {
	case <-time.After(q.For):
	case <-ctx.Done():
	}
	pprof.StopCPUProfile()
	if ctx.Err() != nil {
		return web.Profile{}, ctx.Err()
	}
	read, err := profile.Parse(&taken)
	if err != nil {
		return web.Profile{}, err
	}
	return flameOf(read, q), nil
}

// flameOf puts the samples that q asks for together, from the outermost function on.
func flameOf(read *profile.Profile, q web.ProfileQuery) web.Profile {
	out := web.Profile{Seconds: int(q.For / time.Second), Root: web.Frame{Name: "all"}}
	for _, s := range read.Sample {
		if q.Vertex != "" && !(slices.Contains(s.Label[actors.VertexLabel], q.Vertex) && slices.Contains(s.Label[actors.JobLabel], q.Job)) {
			continue
		}
		ms := float64(s.Value[len(s.Value)-1]) / 1e6
		out.Root.Value += ms
		at := &out.Root
		for _, l := range slices.Backward(s.Location) {
			for _, line := range slices.Backward(l.Line) {
				if line.Function != nil {
					at = child(at, line.Function.Name, ms)
				}
			}
		}
	}
	out.Total = out.Root.Value
	prune(&out.Root, out.Total*leastShare)
	return out
}

func child(f *web.Frame, name string, ms float64) *web.Frame {
	i, found := slices.BinarySearchFunc(f.Children, name, func(c *web.Frame, name string) int { return strings.Compare(c.Name, name) })
	if !found {
		f.Children = slices.Insert(f.Children, i, &web.Frame{Name: name})
	}
	f.Children[i].Value += ms
	return f.Children[i]
}

func prune(f *web.Frame, least float64) {
	f.Children = slices.DeleteFunc(f.Children, func(c *web.Frame) bool { return c.Value < least })
	for _, c := range f.Children {
		prune(c, least)
	}
}

package main

import (
	"fmt"
	"time"

	"github.com/weirstream/weir/connectors/blackhole"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/node"
	"github.com/weirstream/weir/stream"
)

// sampleEvery is how many events there are for each printed result.
const sampleEvery = 100

// group is COUNT, SUM and MAX of a key.
type group struct{ Count, Sum, Max int64 }

// groupsJob is a GROUP BY in which each event has a new key. So many events as the parameter keys says are there at the start.
func groupsJob() node.Job {
	return node.Job{
		Name: "groups", Params: []node.Param{{Name: "schedule", Doc: "start, keys and rate"}},
		Build: func(p map[string]string) (*stream.Job, error) {
			var start, keys, rate int64
			if _, err := fmt.Sscan(p["schedule"], &start, &keys, &rate); err != nil {
				return nil, err
			}
			job := stream.NewJob("groups")
			source := queue{func(now flow.Time) int64 { return keys + max(0, int64(now)-start)*rate/1000 }}
			events := stream.From(job, source, stream.NoWatermarks[int64](), stream.Name("events"))
			add := stream.Aggregate[int64, group]{Add: func(g *group, n *int64) { *g = group{g.Count + 1, g.Sum + *n, max(g.Max, *n)} }}
			byKey := stream.KeyBy(events, func(n *int64) uint64 { return uint64(*n) * 0x9e3779b97f4a7c15 })
			stream.Fold(byKey, add, func(_ uint64, g *group) group { return *g }, stream.Name("groups")).Filter(func(g *group) bool {
				if g.Max >= keys && g.Max%sampleEvery == 0 {
					fmt.Println("result", g.Max, g.Count)
				}
				return false
			}, stream.Name("print")).To(blackhole.Sink[group]())
			return job, nil
		},
	}
}

// The load of stepJob, in events a second, is stepFactor times higher from stepUp to stepDown.
const (
	baseLoad, stepFactor = 250, 4
	stepUp, stepDown     = 15 * time.Second, 50 * time.Second
	// callTime is how long an event takes. It is spent waiting, so that a machine with few processors can scale.
	callTime = 4 * time.Millisecond
)

// arrived is the number of events of stepJob after a time.
func arrived(after time.Duration) int64 {
	high := min(max(after, stepUp), stepDown) - stepUp
	return int64(baseLoad * (max(0, after) + (stepFactor-1)*high).Seconds())
}

func stepJob() node.Job {
	return node.Job{
		Name: "step", Params: []node.Param{{Name: "start", Doc: "milliseconds since 1970"}},
		Build: func(p map[string]string) (*stream.Job, error) {
			var start flow.Time
			if _, err := fmt.Sscan(p["start"], &start); err != nil {
				return nil, err
			}
			job := stream.NewJob("step")
			source := queue{func(now flow.Time) int64 { return arrived(time.Duration(now-start) * time.Millisecond) }}
			stream.From(job, source, stream.NoWatermarks[int64](), stream.Name("orders")).Rebalance().Filter(func(n *int64) bool {
				if time.Sleep(callTime); *n%10 == 0 {
					fmt.Println("result", *n, 1)
				}
				return true
			}, stream.Name("score")).To(blackhole.Sink[int64](), stream.Name("store"))
			return job, nil
		},
	}
}

package sqlapi

import (
	"context"
	"strings"
	"time"

	"github.com/weirstream/weir/web"
)

// latencyPatience is how long a request for a job waits for the checkpoint store. Users need that answer most when the store is down.
const latencyPatience = time.Second

// latencyRead is the latency of one checkpoint. It is set before done is closed, and is nil if the store has failed.
type latencyRead struct {
	location string
	done     chan struct{}
	latency  *web.Latency
}

// Job implements web.Jobs. Queries read the tables of a job from its checkpoints, so that is where its latency ends.
func (a *Cluster) Job(ctx context.Context, id string) (web.Job, error) {
	j, err := a.API.Job(ctx, id)
	if err != nil || j.Latency == nil || j.State != "RUNNING" || !strings.HasPrefix(j.Name, web.TableJobPrefix) {
		return j, err
	}
	location, _, _ := a.LatestCheckpoint(j.ID) // without a checkpoint the read fails
	read := a.readLatency(j.ID, location)
	select {
	case <-read.done:
		if read.latency != nil {
			j.Latency = read.latency
		}
	case <-time.After(latencyPatience):
	}
	return j, nil
}

// readLatency reads each checkpoint once, however many ask for it.
func (a *Cluster) readLatency(job, location string) *latencyRead {
	if last, ok := a.keeper.latencies.Load(job); ok && last.(*latencyRead).location == location {
		return last.(*latencyRead)
	}
	read := &latencyRead{location: location, done: make(chan struct{})}
	a.keeper.latencies.Store(job, read)
	a.GoGuarded("reading the latency of "+job, func() { // ends when the store has answered
		defer close(read.done)
		read.latency, _ = a.tables.Latency(location) // the job then keeps that of its barriers
	})
	return read
}

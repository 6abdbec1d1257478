package sim

import (
	"strings"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/flow"
)

// unaligned is how a run uses unaligned checkpoints.
type unaligned struct {
	enabled   bool
	timeout   flow.Time // before a checkpoint becomes unaligned
	rebalance bool      // the job has a round-robin exchange before the keyed one
}

// unalignedOf gives two thirds of the seeds unaligned checkpoints. Half of these switch while barriers are under way.
func unalignedOf(seed uint64) unaligned {
	switch seed % 3 {
	case 1:
		return unaligned{enabled: true, rebalance: seed%7 < 3}
	case 2:
		return unaligned{enabled: true, timeout: flow.Time(1 + seed%11), rebalance: seed%7 < 3}
	}
	return unaligned{}
}

// replays counts the failures after which a checkpoint with in-flight data is restored, to show that runs get there.
type replays struct {
	inFlight bool // in the last completed checkpoint
	count    int
}

func (r *replays) see(e actors.Event) {
	switch {
	case e.Kind == actors.CheckpointEnded && strings.Contains(e.Text, " completed after "):
		r.inFlight = strings.Contains(e.Text, "unaligned") && !strings.Contains(e.Text, "with 0 bytes in flight")
	case e.Kind == actors.RegionFailed && r.inFlight:
		r.count++
	}
}

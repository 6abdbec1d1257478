package actors

import (
	"slices"
	"strings"

	"github.com/weirstream/weir/scheduler"
)

// This file has what state in the checkpoint store needs of a job's master: early checkpoints, and a memory of damage.

// askForCheckpoint asks for a checkpoint if the disk needs one to stay within its limit. now is a reading of Clock.Nanos.
func (s *subtask) askForCheckpoint(now int64) {
	if s.cold != nil && now-s.askedAt >= int64(needEvery) && s.cold.WantsCheckpoint(s.deploy.CheckpointInterval > 0) {
		s.askedAt = now
		s.env.send(s.job, requestSplits{Subtask: s.id, UID: needPrefix, Attempt: s.attempt(), Request: checkpointRequest})
	}
}

const (
	// suspectsExtension has the message suspectRuns.
	suspectsExtension extension = "suspect-runs"
	// suspectSite begins the slotFailed.Site of a state.SuspectError. The run follows.
	suspectSite = "state: "
	// maxSuspects is how many runs a master remembers. One that is damaged in the store settles the matter.
	maxSuspects = 16
)

// suspectRuns comes before a deploy, and has its state.Remote.Suspects. If it is lost, the damage is found again.
type suspectRuns struct{ Runs []string }

func (j *job) noteSuspect(site string) {
	if run, ok := strings.CutPrefix(site, suspectSite); ok && !slices.Contains(j.suspects, run) {
		j.suspects = append([]string{run}, j.suspects[:min(len(j.suspects), maxSuspects-1)]...)
	}
}

func (j *job) sendSuspects(e scheduler.Deploy) {
	if len(j.suspects) > 0 && j.slotSupports(e.Slot, e.Place, suspectsExtension) {
		j.env.send(j.slotAt(e.Place, e.Slot), suspectRuns{j.suspects})
	}
}

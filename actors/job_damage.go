package actors

import (
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/scheduler"
)

// This file has what a master does about damaged checkpoints. history.go finds damaged manifests, and subtasks find damaged state.

// Fallback says that a job has gone back past a damaged checkpoint, so that output may be duplicated.
type Fallback struct {
	Time  flow.Time `json:"Time"`
	Cause string    `json:"Cause"`
}

// noteFallback reports a fallback. The journal has it before the job runs again, because it records the attempt first.
func (j *job) noteFallback(cause string) {
	j.fellBack = true
	j.publish(func(s *Status) { s.Fallback = Fallback{j.env.Clock.Now(), cause} })
	j.event(CheckpointDamaged, cause, "")
}

// restoreFailed passes a failure on if it is due to a damaged checkpoint, and reports whether it is.
func (j *job) restoreFailed(m slotFailed) bool {
	if m.Unreadable && j.fellBack && strings.Contains(m.Cause, notInStore) {
		m.Damaged = j.restored // the store has just shown a newer checkpoint, so no mount will bring this one back
	}
	if m.Damaged != 0 {
		j.post(scheduler.RestoreFailed{Slot: m.Slot, Attempt: m.Attempt, Checkpoint: m.Damaged, Cause: m.Cause})
	}
	return m.Damaged != 0
}

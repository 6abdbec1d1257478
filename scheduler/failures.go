package scheduler

import (
	"fmt"
	"slices"

	"github.com/weirstream/weir/flow"
)

func (j *Job) onSlotFailed(ev SlotFailed) {
	s := j.slot(ev.Slot)
	if s == nil || s.region.attempt != ev.Attempt || !s.state.deployed() {
		return
	}
	j.set(s, slotStopping)
	f := failure{slot: s.ID, at: s.share.place.TaskManager, cause: ev.Cause}
	if ev.Unreadable && j.state.live() {
		f.cause = "waiting for the checkpoint store: " + f.cause
		j.restartRegions([]*region{s.region}, f, CheckpointRetry)
		return
	}
	failed := []*region{s.region}
	if ev.Site == DiskSite {
		ev.Site, failed = "", j.diskFailed(s)
	}
	if ev.Site != "" {
		ev.Site += fmt.Sprint(" in region ", s.region.id) // many regions that fail once each are no repetition
	}
	why := j.hopeless(ev.Cause, ev.Site, ev.Permanent)
	if why != "" && j.state.live() {
		j.do(s.region.failed(j.now, f, s.region.attempt, 0))
		j.giveUp(why)
		return
	}
	j.fail(failed, f)
}

// DiskSite is the SlotFailed.Site of a TaskManager's disk that is full or broken. Such failures are never hopeless: another TaskManager may do.
const DiskSite = "local disk"

// diskFailed returns the regions to restart. After the first failure the share keeps its place, which a waiting job might take. After the
// second it asks for another one, with all its regions.
func (j *Job) diskFailed(s *slot) []*region {
	sh, failed := s.share, []*region{s.region}
	if sh.badDisk != sh.place.TaskManager || !j.state.live() || j.state == Committing {
		sh.badDisk = sh.place.TaskManager
		return failed
	}
	sh.vacate = true
	for _, other := range sh.slots {
		if !slices.Contains(failed, other.region) {
			failed = append(failed, other.region)
		}
	}
	return failed
}

// hopeless says why a failure would come again at every attempt; "" if it may be over then.
func (j *Job) hopeless(cause, site string, permanent bool) string {
	if permanent {
		return cause
	}
	if site == "" || j.cfg.Restart.SameFailures == 0 {
		return ""
	}
	if j.repeated == nil {
		j.repeated = map[string]int{}
	}
	j.repeated[site]++
	if j.repeated[site] < j.cfg.Restart.SameFailures {
		return ""
	}
	return fmt.Sprintf("%s; this happened %d times in a row without progress: fix the function, or set "+
		"restart-strategy.type to keep trying", cause, j.repeated[site])
}

// onRestoreFailed restores the same checkpoint again, because the store may have given one bad answer. If the damage stays, it takes
// the whole job back to the previous checkpoint (I4). The restart strategy is not asked: there are only so many checkpoints. What
// the damaged one had committed cannot be retracted (DamagePolicy).
func (j *Job) onRestoreFailed(ev RestoreFailed) {
	s := j.slot(ev.Slot)
	if s == nil || s.region.attempt != ev.Attempt || !s.state.deployed() {
		return
	}
	j.set(s, slotStopping)
	f := failure{slot: s.ID, at: s.share.place.TaskManager}
	if confirmed := s.region.badReads.Add(ev.Cause); !confirmed {
		f.cause = fmt.Sprintf("%v seems damaged, and is read again: %s", ev.Checkpoint, ev.Cause)
		j.restartRegions([]*region{s.region}, f, CheckpointRetry)
		return
	}
	f.cause = fmt.Sprintf("%v is damaged: %s; ", ev.Checkpoint, ev.Cause)
	j.retained = slices.DeleteFunc(j.retained, func(c flow.CheckpointID) bool { return c >= ev.Checkpoint })
	if why := j.whyNoFallback(); why != "" {
		f.cause += why
		j.do(s.region.failed(j.now, f, s.region.attempt, 0))
		j.giveUp(f.cause)
		return
	}
	for _, r := range j.regions {
		r.badReads = nil
	}
	j.rewind = true
	f.cause += fmt.Sprintf("going back to %v: output that %v had committed may be there twice", j.newest(), ev.Checkpoint)
	j.do(FellBack{To: j.newest(), Cause: f.cause})
	j.restartRegions(j.regions, f, 0)
}

// whyNoFallback says why the job may not go back to the newest checkpoint that is left; "" if it may.
func (j *Job) whyNoFallback() string {
	switch {
	case j.finalKind != flow.Periodic:
		return "it was the last one and parts of the job may have committed it already: restore the file, then start the job from it"
	case len(j.retained) == 0:
		return "there is no older checkpoint: restore the file or start from a savepoint"
	case j.cfg.OnDamage == FailOnDamage:
		return fmt.Sprintf("the previous checkpoint is %v: restore the file, or start the job from %[1]v if you accept that output "+
			"committed since then may be duplicated (execution.checkpointing.on-damage)", j.newest())
	}
	return ""
}

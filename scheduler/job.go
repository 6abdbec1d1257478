package scheduler

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/weirstream/weir/flow"
)

const (
	// RepeatInterval is how long a request to a TaskManager may go unanswered before it is sent again, in milliseconds: a
	// few network round trips and a short stop.
	RepeatInterval flow.Time = 1000
	// CheckpointRetry is the pause before a final or stop checkpoint is asked for again, and before the store is that could not be
	// read, in milliseconds.
	CheckpointRetry flow.Time = 1000
	// DefaultSlotTimeout is slot.request.timeout in milliseconds: long enough for a machine to be started.
	DefaultSlotTimeout flow.Time = 5 * 60 * 1000
	// WaitForever as SlotTimeout lets a job wait for slots for as long as it takes.
	WaitForever flow.Time = flow.MaxTime
	// DefaultCancelTimeout is task.cancellation.timeout in milliseconds, as in Flink: far longer than any honest stop.
	DefaultCancelTimeout flow.Time = 3 * 60 * 1000
	// DefaultLeaveTimeout is how long a TaskManager that leaves is kept for a checkpoint, in milliseconds. With what else its process has
	// to do it ends within 15 s.
	DefaultLeaveTimeout flow.Time = 8 * 1000
)

// Config is how a job wants to be run.
type Config struct {
	// Restart says what happens after a failure: restart-strategy.*.
	Restart RestartConfig
	// Rand gives numbers in [0,1) for the jitter of restarts.
	Rand func() float64
	// SlotTimeout is how long the job waits for slots before it fails: slot.request.timeout, in milliseconds. 0 is
	// DefaultSlotTimeout, WaitForever is no end.
	SlotTimeout flow.Time
	// CancelTimeout is how long a slot may take to stop before its process is ended: task.cancellation.timeout, in
	// milliseconds. 0 is DefaultCancelTimeout.
	CancelTimeout flow.Time
	// LeaveTimeout is how long regions on a TaskManager that leaves wait for a checkpoint before they move, in
	// milliseconds. 0 is DefaultLeaveTimeout.
	LeaveTimeout flow.Time
	// OnDamage says what happens when the checkpoint to restore turns out to be damaged.
	OnDamage DamagePolicy
	// TolerableCheckpointFailures is how many checkpoints may fail in a row before the job restarts:
	// execution.checkpointing.tolerable-failed-checkpoints.
	TolerableCheckpointFailures int
}

// DamagePolicy says what happens when a completed checkpoint is found to be damaged: execution.checkpointing.on-damage.
//
// A completed checkpoint's output may have been committed, and what comes after an older one is made once more then, so
// that output which cannot be recognised as the same is there twice. Flink does not go back for that reason.
type DamagePolicy uint8

const (
	// FallBack goes on from the checkpoint before and says so, and says that output may be there twice.
	FallBack DamagePolicy = iota
	// FailOnDamage ends the job: people decide. Nothing is there twice.
	FailOnDamage
)

// Job is the state machine of one job. It is not safe for concurrent use.
type Job struct {
	id      flow.JobID
	cfg     Config
	restart RestartStrategy

	state    State
	reason   string       // why a region restarts, or why the job has failed
	attempt  flow.Attempt // the highest given out (I2)
	regions  []*region
	slots    []*slot
	shares   []*share
	slotOf   map[flow.SubtaskID]*slot
	shareOf  map[Share]*share
	retained []flow.CheckpointID
	// finalKind is the kind of the newest checkpoint when it was the job's last; Periodic before.
	finalKind flow.BarrierKind
	// rewind says that the next deployment takes all regions and makes the enumerators anew.
	rewind bool
	// rewindLater says that an enumerator has failed. The new ones wait for the delay of the restart, since they may fail again at once.
	rewindLater bool
	// asked says that the Final or Stop checkpoint was asked for; askAt is when it may be asked for (again).
	asked             bool
	askAt             flow.Time
	failedCheckpoints int // in a row
	// repeated counts the failures of each site (SlotFailed.Site) since a checkpoint last had new input.
	repeated map[string]int
	// ending is how the job was told to stop, as long as it is on its way there; drain is set while sources are to end.
	ending StopRequested
	drain  bool
	// leaving are the TaskManagers that want to go; moveBy is when their regions move at the latest, 0 for no hurry.
	leaving   map[TaskManagerID]bool
	moveBy    flow.Time
	yielding  bool     // all slots are being stopped for a successor
	staging   *staging // nil unless the job is staged
	census    census
	requested []Want
	lacking   *SlotsLacking // nil until it is told
	slotsBy   flow.Time     // when the wait for wanted ends
	alarms    [timers]flow.Time
	reported  JobStatus
	now       flow.Time
	out       []Effect
}

// share is one place and the slots in it.
type share struct {
	Share
	slots []*slot
	place Place  // TaskManager is "" when there is none
	had   string // the address of the place before: a new TaskManager there has its files
	order int    // among all shares
	// busy slots have an actor; the regions of open ones are not closed.
	busy, open int
	touched    bool
	// vacate says that the place is to be given back, and another one asked for.
	vacate bool
	// badDisk is the last TaskManager whose disk has failed a slot of the share.
	badDisk TaskManagerID
}

// slot is one slot actor as the master knows it.
type slot struct {
	Slot
	share       *share
	region      *region
	state       slotState
	incarnation int64 // the newest that has pulled
	stops       int   // how often it was told to stop
}

// region is a set of slots that are stopped and deployed together.
type region struct {
	id         RegionID
	slots      []*slot
	subtasks   []flow.SubtaskID
	state      regionState
	attempt    flow.Attempt // deployed, or to be deployed next
	settled    flow.Attempt // I4: for which no older checkpoint is open
	checkpoint flow.CheckpointID
	last       bool // Deployment.Last
	notBefore  flow.Time
	failures   int
	drained    map[flow.SubtaskID]bool
	closed     map[flow.SubtaskID]bool
	count      [slotStates]int // of its slots
	peers      []Peer          // of the deployment; all its slots get the same
	touched    bool
}

// NewJob makes a job that waits for Submitted or Recovered.
func NewJob(id flow.JobID, p *Plan, cfg Config) (*Job, error) {
	strategy, err := cfg.Restart.Strategy(cfg.Rand)
	if err != nil {
		return nil, fmt.Errorf("job %s: %w", id, err)
	}
	if min(cfg.SlotTimeout, cfg.CancelTimeout, cfg.LeaveTimeout) < 0 || cfg.TolerableCheckpointFailures < 0 {
		return nil, fmt.Errorf("job %s: slot.request.timeout, task.cancellation.timeout, the time to leave and execution.checkpointing.tolerable-failed-checkpoints must not be negative", id)
	}
	cfg.SlotTimeout = cmp.Or(cfg.SlotTimeout, DefaultSlotTimeout)
	cfg.CancelTimeout = cmp.Or(cfg.CancelTimeout, DefaultCancelTimeout)
	cfg.LeaveTimeout = cmp.Or(cfg.LeaveTimeout, DefaultLeaveTimeout)
	j := &Job{id: id, cfg: cfg, restart: strategy, slotOf: map[flow.SubtaskID]*slot{}, shareOf: map[Share]*share{}, leaving: map[TaskManagerID]bool{}}
	for i := range p.Regions {
		j.regions = append(j.regions, &region{id: RegionID(i), drained: map[flow.SubtaskID]bool{}, closed: map[flow.SubtaskID]bool{}})
	}
	for i, sh := range p.Shares() {
		j.shares = append(j.shares, &share{Share: sh, order: i})
		j.shareOf[sh] = j.shares[i]
	}
	for _, ps := range p.Slots {
		s := &slot{Slot: ps, region: j.regions[ps.Region]}
		s.share = j.shareOf[ps.Share]
		s.share.open++
		s.share.slots = append(s.share.slots, s)
		s.region.slots = append(s.region.slots, s)
		s.region.subtasks = append(s.region.subtasks, ps.Subtasks...)
		for _, t := range ps.Subtasks {
			j.slotOf[t] = s
		}
		j.slots = append(j.slots, s)
		s.region.count[slotAbsent]++
		j.census.subtasks += len(ps.Subtasks)
	}
	j.census.slots[slotAbsent], j.census.regions[regionIdle] = len(j.slots), len(j.regions)
	if p.Stages != nil {
		j.newStaging(p)
	}
	return j, nil
}

// State is where the job stands.
func (j *Job) State() State { return j.state }

// Attempt is the highest attempt given out: what a successor must pass in Recovered.AttemptFloor.
func (j *Job) Attempt() flow.Attempt { return j.attempt }

// Handle takes one event at the processing time now and returns what is to be done, in order.
func (j *Job) Handle(now flow.Time, ev Event) []Effect {
	j.now, j.out = now, nil
	if j.yielding && !j.heedsWhileYielding(ev) {
		return j.out
	}
	switch ev := ev.(type) {
	case Yield:
		j.onYield(ev)
	case Submitted:
		j.onSubmitted(ev)
	case Recovered:
		j.onRecovered(ev)
	case SlotsGranted:
		j.onSlotsGranted(ev)
	case SlotsLacking:
		j.lacking = &ev
	case SlotsElsewhere:
		j.onSlotsElsewhere()
	case TaskManagerLost:
		j.onTaskManagerLost(ev)
	case PullDeployment:
		j.onPullDeployment(ev)
	case SlotReady:
		j.onSlotReady(ev)
	case SlotFailed:
		j.onSlotFailed(ev)
	case RestoreFailed:
		j.onRestoreFailed(ev)
	case SlotStopped:
		j.onSlotStopped(ev)
	case SubtaskDrained:
		j.onSubtaskDrained(ev)
	case StageSealed:
		j.onStageSealed(ev)
	case SubtaskClosed:
		j.onSubtaskClosed(ev)
	case CheckpointCompleted:
		j.onCheckpointCompleted(ev)
	case CheckpointFailed:
		j.onCheckpointFailed(ev)
	case CheckpointsSettled:
		j.onCheckpointsSettled(ev)
	case MasterFailed:
		j.onMasterFailed(ev)
	case TaskManagerLeaving:
		j.onTaskManagerLeaving(ev)
	case StopRequested:
		j.onStopRequested(ev)
	case CancelRequested:
		j.onCancelRequested()
	case TimerFired:
		j.onTimerFired(ev)
	default:
		panic(fmt.Sprintf("scheduler: job %s: unknown event %T", j.id, ev))
	}
	j.advance()
	return j.out
}

func (j *Job) do(e Effect) { j.out = append(j.out, e) }

// mustBe panics when the owner of the job has called it out of turn. Messages from elsewhere may come in any state: their
// handlers pass over what does not fit.
func (j *Job) mustBe(s State, ev Event) {
	if j.state != s {
		panic(fmt.Sprintf("scheduler: job %s: %v in state %v, expected in %v", j.id, ev, j.state, s))
	}
}

func (j *Job) onSubmitted(ev Submitted) {
	j.mustBe(Created, ev)
	j.retained = slices.Clone(ev.Retained)
	j.start()
}

func (j *Job) onRecovered(ev Recovered) {
	j.mustBe(Created, ev)
	j.retained, j.attempt = slices.Clone(ev.Retained), ev.AttemptFloor
	j.start()
	if j.finalKind = ev.Last; j.finalKind != flow.Periodic {
		j.become(Committing)
	}
	for _, r := range j.regions {
		j.setFailures(r, 1) // it has run before: this is a restart
		j.delay(r, j.now.Add(ev.Fence))
	}
	j.place(ev.Placed)
	ran := map[RegionID]int{}
	held := slices.Clone(ev.Held)
	// Of two actors of one slot the one that runs an attempt is kept: the other can be let go without waiting (I1).
	slices.SortStableFunc(held, func(a, b HeldSlot) int { return cmp.Compare(b.Attempt, a.Attempt) })
	for _, h := range held {
		if s := j.hold(h); s != nil && h.Attempt != 0 {
			if ran[s.Region]++; ran[s.Region] == len(s.region.slots) {
				j.delay(s.region, j.now)
			}
		}
	}
	j.freeUnheld(ev.Held)
	if j.staging != nil {
		j.recoverStages(ev.Sealed)
	}
	for _, sh := range j.shares {
		j.startSlots(sh)
	}
}

// freeUnheld gives back the places of slot actors that were not taken over: the pool counts them as this job's.
func (j *Job) freeUnheld(held []HeldSlot) {
	kept := map[Place]bool{}
	for _, sh := range j.shares {
		kept[sh.place] = true
	}
	var free []Place
	for _, h := range held {
		if !kept[h.Place] {
			kept[h.Place] = true
			free = append(free, h.Place)
		}
	}
	if len(free) > 0 {
		j.do(FreeSlots{free})
	}
}

// start gives every region its first attempt under this master.
func (j *Job) start() {
	j.become(WaitingForSlots)
	j.rewind, j.census.recheckSlots = true, true
	for _, r := range j.regions {
		j.attempt++
		r.attempt, r.settled = j.attempt, j.attempt
		j.setRegion(r, regionRestoring)
	}
}

// hold takes over a slot actor of the master before; nil if it cannot be used.
func (j *Job) hold(h HeldSlot) *slot {
	s := j.slot(h.Slot)
	if s == nil || s.state != slotAbsent || (s.share.place != Place{} && s.share.place != h.Place) {
		j.do(ReleaseSlot{h.Slot, h.Place})
		return nil
	}
	s.share.had = h.Place.Address
	j.setPlace(s.share, h.Place)
	s.incarnation = h.Incarnation
	j.set(s, slotStopping)
	j.do(RestartSlot{s.ID, h.Place, h.Incarnation})
	return s
}

func (j *Job) onSlotsGranted(ev SlotsGranted) {
	var surplus []Place
	for _, g := range ev.Grants {
		if j.staging != nil {
			j.staging.places = append(j.staging.places, g.Place)
			continue
		}
		sh := j.shareOf[g.Share]
		if sh == nil || sh.place != (Place{}) || !j.needs(sh) || j.leaving[g.Place.TaskManager] {
			surplus = append(surplus, g.Place)
			continue
		}
		sh.had = g.Place.Address
		j.setPlace(sh, g.Place)
		j.startSlots(sh)
	}
	j.requested, j.census.recheckSlots = nil, true // advance asks again for what is still missing
	if len(surplus) > 0 {
		j.do(FreeSlots{surplus})
	}
}

// startSlots spawns the slot actors of a share that has a place.
func (j *Job) startSlots(sh *share) {
	if sh.place == (Place{}) {
		return
	}
	for _, s := range sh.slots {
		if s.state == slotAbsent && s.region.state != regionClosed {
			s.incarnation = 0
			j.set(s, slotStarting)
			j.do(StartSlot{s.ID, sh.place})
		}
	}
}

func (j *Job) onTaskManagerLost(ev TaskManagerLost) {
	var failed []*region
	var first *slot
	seen := map[*region]bool{}
	delete(j.leaving, ev.TaskManager)
	if g := j.staging; g != nil {
		g.places = slices.DeleteFunc(g.places, func(p Place) bool { return p.TaskManager == ev.TaskManager })
	}
	for _, sh := range j.shares {
		if sh.place.TaskManager != ev.TaskManager {
			continue
		}
		j.setPlace(sh, Place{})
		for _, s := range sh.slots {
			if s.state.deployed() && !seen[s.region] {
				seen[s.region] = true
				failed = append(failed, s.region)
				if first == nil {
					first = s
				}
			}
			j.set(s, slotAbsent)
		}
	}
	if len(failed) > 0 && j.state.live() {
		slices.SortFunc(failed, func(a, b *region) int { return int(a.id - b.id) })
		j.fail(failed, failure{slot: first.ID, at: ev.TaskManager, cause: fmt.Sprintf("TaskManager %s is lost: %s", ev.TaskManager, ev.Cause)})
	}
}

func (j *Job) onPullDeployment(ev PullDeployment) {
	s := j.slot(ev.Slot)
	if s == nil || s.share.place != ev.Place || s.state == slotAbsent || s.state == slotReleasing {
		j.do(ReleaseSlot{ev.Slot, ev.Place})
		return
	}
	if ev.Incarnation < s.incarnation {
		return // overtaken by a newer one
	}
	fresh := ev.Incarnation > s.incarnation
	switch {
	case s.state == slotStopping && !fresh:
		return // asked before it was told to restart: a newer incarnation will
	case s.state == slotDeployed && !fresh:
		j.do(s.deploy())
		return
	case s.state.deployed() && !fresh:
		return // the answer has come meanwhile
	case s.state.deployed():
		cause := ev.Cause
		if cause == "" {
			cause = "the slot restarted without a report"
		}
		s.incarnation = ev.Incarnation
		j.set(s, slotWaiting)
		j.fail([]*region{s.region}, failure{slot: s.ID, at: ev.Place.TaskManager, cause: cause})
		return
	}
	s.incarnation = ev.Incarnation
	j.set(s, slotWaiting)
}

func (j *Job) onSlotReady(ev SlotReady) {
	s := j.slot(ev.Slot)
	if s == nil || s.region.attempt != ev.Attempt {
		return
	}
	switch s.state {
	case slotDeployed:
		j.set(s, slotReady)
		j.tryStart(s.region)
	case slotRunning:
		j.do(Start{s.ID, s.share.place, ev.Attempt}) // the first was lost
	}
}

func (j *Job) onSlotStopped(ev SlotStopped) {
	s := j.slot(ev.Slot)
	switch {
	case s == nil || s.share.place != ev.Place:
	case s.state == slotReleasing:
		j.set(s, slotAbsent)
	case s.state == slotStopping && s.incarnation == ev.Incarnation: // older news say nothing of this one
		j.set(s, slotAbsent)
		j.startSlots(s.share)
	}
}

func (j *Job) onSubtaskDrained(ev SubtaskDrained) {
	if r := j.running(ev.Subtask, ev.Attempt); r != nil && !r.drained[ev.Subtask] {
		r.drained[ev.Subtask] = true
		if j.census.drained++; j.staging != nil {
			j.stageDrained(r)
		}
	}
}

func (j *Job) onSubtaskClosed(ev SubtaskClosed) {
	if r := j.running(ev.Subtask, ev.Attempt); r != nil && j.state == Committing {
		r.closed[ev.Subtask] = true
		j.touch(r)
	}
}

func (j *Job) onCheckpointCompleted(ev CheckpointCompleted) {
	if !j.state.live() {
		return
	}
	j.retained, j.failedCheckpoints = slices.Clone(ev.Retained), 0
	if !ev.Stalled {
		j.repeated = nil
	}
	if ev.Kind != flow.Periodic && j.state != Committing {
		j.become(Committing)
		j.finalKind, j.asked = ev.Kind, false
		for _, s := range j.slots {
			j.closeSlot(s)
		}
	}
	j.move()
}

func (j *Job) onCheckpointFailed(ev CheckpointFailed) {
	if !j.state.live() || j.state == Committing {
		return
	}
	if ev.Kind != flow.Periodic {
		if !j.asked {
			return // given up since
		}
		j.asked, j.askAt = false, j.now.Add(CheckpointRetry)
	}
	j.move()
	j.failedCheckpoints++
	if j.failedCheckpoints <= j.cfg.TolerableCheckpointFailures {
		return
	}
	cause := fmt.Sprintf("%v (%v) failed: %s; %d failed in a row, and execution.checkpointing.tolerable-failed-checkpoints is %d",
		ev.ID, ev.Kind, ev.Cause, j.failedCheckpoints, j.cfg.TolerableCheckpointFailures)
	j.failedCheckpoints = 0
	if j.state == Stopping {
		// The sources have ended at the barrier: going on takes a restart, and whoever asked may ask again.
		j.become(Restarting)
		cause = "not stopped: " + cause
	}
	if ev.Kind != flow.Periodic {
		j.ending, j.drain = StopRequested{}, false
	}
	j.failAll(cause)
}

func (j *Job) onCheckpointsSettled(ev CheckpointsSettled) {
	for _, r := range j.regions {
		if r.attempt <= ev.Attempt && r.settled != r.attempt {
			r.settled = r.attempt
			j.touch(r)
		}
	}
}

func (j *Job) onMasterFailed(ev MasterFailed) {
	if !j.state.live() || j.state == Committing {
		return // in Committing all splits are read
	}
	if why := j.hopeless(ev.Cause, ev.Site, ev.Permanent); why != "" {
		j.giveUp(why)
		return
	}
	if j.rewindLater { // the enumerator belongs to attempts that have failed already
		return
	}
	if j.rewind, j.rewindLater = true, true; j.staging != nil {
		j.reopenStages()
	}
	j.failAll(ev.Cause)
}

func (j *Job) onCancelRequested() {
	if j.state >= Cancelling {
		return
	}
	j.become(Cancelling)
	j.yielding = false
	j.refuseStop("the job was cancelled")
	j.releaseAll()
}

func (j *Job) onTimerFired(ev TimerFired) {
	if ev.Timer >= timers {
		return
	}
	j.alarms[ev.Timer] = 0
	switch ev.Timer {
	case RepeatTimer:
		j.repeat()
	case MoveTimer:
		if j.moveBy != 0 && j.now >= j.moveBy {
			j.move()
		}
	}
}

func (j *Job) slot(id SlotID) *slot {
	if id < 0 || int(id) >= len(j.slots) {
		return nil
	}
	return j.slots[id]
}

// running is the region of a subtask if attempt is live there.
func (j *Job) running(t flow.SubtaskID, attempt flow.Attempt) *region {
	s := j.slotOf[t]
	if s == nil || s.region.attempt != attempt || s.region.state != regionRunning {
		return nil
	}
	return s.region
}

// newest is the checkpoint to restore; 0 for none.
func (j *Job) newest() flow.CheckpointID {
	if len(j.retained) == 0 {
		return 0
	}
	return j.retained[len(j.retained)-1]
}

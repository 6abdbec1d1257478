package scheduler

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/suspicion"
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
	// hasRun says that the job has had its slots before. It then waits for new ones without a limit.
	hasRun bool
	// finalKind is the kind of the newest checkpoint when it was the job's last; Periodic before.
	finalKind flow.BarrierKind
	// rewind says that the next deployment takes all regions and makes the enumerators anew.
	rewind bool
	// rewindLater says that an enumerator has failed. The new ones wait for the delay of the restart, since they may fail again at once.
	rewindLater bool
	// asked says that the Final or Stop checkpoint was asked for; askAt is when it may be asked for (again).
	asked bool
	askAt flow.Time
	// repeated counts the failures of each site (SlotFailed.Site) since a checkpoint last had new input.
	repeated map[string]int
	// ending is how the job was told to stop, as long as it is on its way there; drain is set while sources are to end.
	ending StopRequested
	drain  bool
	// forwarded says that the coordinator has the request in ending, and so answers it.
	forwarded bool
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
	incarnation int64       // the newest that has pulled
	stops       int         // how often it was told to stop
	stopped     SlotStopped // the last report that named an incarnation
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
	badReads   suspicion.Findings // of the restores in a row that have found the checkpoint damaged
	drained    map[flow.SubtaskID]bool
	closed     map[flow.SubtaskID]bool
	count      [slotStates]int // of its slots
	peers      []Peer          // of the deployment; all its slots get the same
	touched    bool
}

// NewJob makes a job that waits for Submitted, Recovered or Adopted.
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

// EndsInput reports whether the job is ending its sources, because it was told to drain.
func (j *Job) EndsInput() bool { return j.drain }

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
	case Adopted:
		j.onAdopted(ev)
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
	case CheckpointDeleted:
		j.retained = slices.DeleteFunc(j.retained, func(id flow.CheckpointID) bool { return id == ev.ID })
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

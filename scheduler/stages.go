package scheduler

import (
	"fmt"
	"slices"

	"github.com/weirstream/weir/flow"
)

// This file schedules a job whose exchanges are files (jobgraph.Graph.Staged). Each vertex is a stage, and each subtask a
// region with a share of its own. A subtask starts when the stages before it are sealed and a place is idle, so one place is
// enough. It is released when it has drained, since its output is then in the checkpoint store. Subtasks with sinks stay for the
// final checkpoint instead, and lend their place to the next subtask.
//
// An event takes time in proportion to the number of subtasks here, which is an exception to I9.

// Stage is a vertex of a staged job.
type Stage struct {
	Inputs []flow.VertexID
	// Commits says that the stage has a sink.
	Commits bool
}

// SealStage asks to record durably which attempt of each subtask has written the output of a stage. StageSealed answers it.
type SealStage struct {
	Vertex   flow.VertexID
	Attempts []flow.Attempt
}

func (SealStage) effect() {}

func (e SealStage) String() string {
	return fmt.Sprintf("seal stage %d, attempts %d", e.Vertex, e.Attempts)
}

// StageSealed says that the output of a stage can be read, also after a change of the master.
type StageSealed struct{ Vertex flow.VertexID }

func (StageSealed) event() {}

func (e StageSealed) String() string { return fmt.Sprintf("stage %d is sealed", e.Vertex) }

type stage struct {
	Stage
	regions         []*region // by subtask
	read            bool      // by another stage
	sealing, sealed bool
}

// staging is the state of a staged job.
type staging struct {
	stages     []*stage
	places     []Place // all that the job has
	committing int     // subtasks of the stages that commit
	begun      bool    // a subtask has run
}

func (j *Job) newStaging(p *Plan) {
	j.staging = &staging{}
	for _, s := range p.Stages {
		j.staging.stages = append(j.staging.stages, &stage{Stage: s})
		for _, in := range s.Inputs {
			j.staging.stages[in].read = true
		}
	}
	j.shares = nil
	clear(j.shareOf)
	for i, s := range j.slots {
		s.share = &share{Share: s.Share, slots: []*slot{s}, order: i, open: 1}
		j.shares = append(j.shares, s.share)
		st := j.stageOf(s.region)
		if st.regions = append(st.regions, s.region); st.Commits {
			j.staging.committing++
		}
	}
}

func (j *Job) stageOf(r *region) *stage { return j.staging.stages[r.subtasks[0].Vertex] }

// recoverStages skips the work that an earlier master has recorded. Stages with sinks run again unless only their commits are left.
func (j *Job) recoverStages(sealed []flow.VertexID) {
	for v, st := range j.staging.stages {
		st.sealed = j.finalKind != flow.Periodic || slices.Contains(sealed, flow.VertexID(v))
		for _, r := range st.regions {
			if j.setFailures(r, 0); st.sealed && !st.Commits {
				j.setRegion(r, regionClosed)
				j.release(r.slots[0])
			}
		}
	}
}

// reopenStages runs the finished subtasks of unfinished stages again, because the record of their splits is lost.
func (j *Job) reopenStages() {
	for _, st := range j.staging.stages {
		for _, r := range st.regions {
			if r.state == regionClosed && !st.sealed && !st.sealing {
				r.slots[0].share.open++
				j.setRegion(r, regionRestoring)
			}
		}
	}
}

// stageDrained handles the end of a subtask's input.
func (j *Job) stageDrained(r *region) {
	st := j.stageOf(r)
	if !st.Commits {
		j.forgetDrained(r)
		j.setRegion(r, regionClosed)
		j.release(r.slots[0])
	}
	unfinished := func(r *region) bool { return r.state != regionClosed && len(r.drained) == 0 }
	if !st.read || st.sealed || st.sealing || slices.ContainsFunc(st.regions, unfinished) {
		return
	}
	seal := SealStage{Vertex: r.subtasks[0].Vertex}
	for _, r := range st.regions {
		seal.Attempts = append(seal.Attempts, r.attempt)
	}
	st.sealing = true
	j.do(seal)
}

func (j *Job) onStageSealed(ev StageSealed) {
	st := j.staging.stages[ev.Vertex]
	st.sealing, st.sealed = false, true
}

// runnable reports whether the input of a region is complete.
func (j *Job) runnable(r *region) bool {
	return !slices.ContainsFunc(j.stageOf(r).Inputs, func(v flow.VertexID) bool { return !j.staging.stages[v].sealed })
}

// allocateStages gives idle places to the subtasks that can run, and returns the other idle ones. It asks for one more place at
// a time, because the pool grants a request only as a whole.
func (j *Job) allocateStages() {
	g := j.staging
	starved := len(g.places) == 0 && len(j.requested) > 0
	used, active := map[Place]bool{}, map[Place]bool{}
	var waiting []*share
	for _, sh := range j.shares {
		r := sh.slots[0].region
		switch {
		case sh.place == (Place{}):
		case !used[sh.place] && !slices.Contains(g.places, sh.place): // taken over from an earlier master
			g.places = append(g.places, sh.place)
			fallthrough
		default:
			if sh.busy > 0 {
				used[sh.place], active[sh.place] = true, active[sh.place] || len(r.drained) == 0
				continue
			}
			j.setPlace(sh, Place{})
		}
		if j.needs(sh) && j.runnable(r) {
			waiting = append(waiting, sh)
		}
	}
	sealing := j.state.live() && slices.ContainsFunc(g.stages, func(st *stage) bool { return st.sealing })
	var free []Place
	g.places = slices.DeleteFunc(g.places, func(p Place) bool {
		switch leaves := j.leaving[p.TaskManager]; {
		case !active[p] && !leaves && len(waiting) > 0:
			j.setPlace(waiting[0], p)
			j.startSlots(waiting[0])
			waiting = waiting[1:]
		case !used[p] && (leaves || !sealing):
			free = append(free, p)
			return true
		}
		return false
	})
	if len(free) > 0 {
		j.do(FreeSlots{free})
	}
	j.askForStage(waiting, starved)
}

// askForStage keeps one request open while subtasks wait. starved says that the job was without any place before this event.
func (j *Job) askForStage(waiting []*share, starved bool) {
	switch {
	case len(waiting) > 0 && len(j.requested) == 0:
		j.requested, j.lacking = []Want{{Share: waiting[0].Share}}, nil
		j.do(AllocateSlots{j.requested})
	case len(waiting) == 0 && len(j.requested) > 0:
		j.requested = nil
		j.do(AllocateSlots{})
	}
	switch j.census.recheckSlots = false; {
	case len(j.staging.places) > 0 || len(waiting) == 0:
		j.slotsBy = WaitForever
	case !starved || j.slotsBy == WaitForever:
		j.slotsBy = j.now.Add(j.cfg.SlotTimeout)
	case j.now >= j.slotsBy:
		j.giveUp(fmt.Sprintf("%s for %g s: start a TaskManager, or raise slot.request.timeout", j.waiting(), float64(j.cfg.SlotTimeout)/1000))
		j.allocateStages()
	}
}

// starved reports whether the job cannot go on without the places that it has asked for.
func (j *Job) starved() bool {
	return len(j.requested) > 0 && (j.staging == nil || len(j.staging.places) == 0)
}

// stagedState is the state of a staged job that has a place.
func (j *Job) stagedState() State {
	g := j.staging
	g.begun = g.begun || j.census.regions[regionRunning] > 0
	switch {
	case j.census.drained == g.committing:
		return Draining
	case j.census.regions[regionRunning] == 0 && j.reason != "":
		return Restarting
	case !g.begun:
		return Deploying
	}
	return Running
}

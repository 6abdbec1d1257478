package actors

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/timeservice"
)

// RestoreCheck finds out whether a job can read the state that it is to start from. It has names and types of states, and no entries.
// It goes as JSON to the process that has the job's code.
type RestoreCheck struct {
	Job              flow.JobID
	Run              string
	Checkpoint       flow.CheckpointID
	At               string
	AllowNonRestored bool
	Operators        []StoredOperator
}

// StoredOperator is what one subtask of an operator finds in a checkpoint. It stands for all subtasks that find no other states.
type StoredOperator struct {
	UID     string
	Subtask int
	States  []state.Section
}

// NewRestoreCheck reads the indexes of the files of spec.Restore.
func NewRestoreCheck(store checkpoint.Store, spec *JobSpec) (*RestoreCheck, error) {
	c := &RestoreCheck{Job: spec.ID, Run: spec.Run, Checkpoint: spec.Restore.Manifest.ID, At: spec.Restore.At, AllowNonRestored: spec.AllowNonRestored}
	for _, v := range spec.Graph.Vertices {
		for i := range v.Parallelism {
			part := spec.Assigned.Part(flow.SubtaskID{Vertex: v.ID, Index: i})
			var states []state.Section
			err := checkpoint.Reread(time.Sleep, func() (err error) {
				states, err = statesOf(store, part)
				return err
			})
			if err != nil {
				return nil, err
			}
			for _, uid := range v.UIDs() {
				c.add(StoredOperator{uid, i, slices.DeleteFunc(slices.Clone(states), func(s state.Section) bool { return s.Operator != uid })})
			}
			if !part.Kept {
				break // all subtasks open the same files
			}
		}
	}
	return c, nil
}

func (c *RestoreCheck) add(o StoredOperator) {
	for _, s := range o.States {
		if !slices.ContainsFunc(c.Operators, func(known StoredOperator) bool { return slices.Contains(known.States, s) }) {
			c.Operators = append(c.Operators, o)
			return
		}
	}
}

func statesOf(store checkpoint.Store, part checkpoint.Part) (all []state.Section, err error) {
	for _, name := range part.Files {
		if part.Kept && name != part.Own {
			continue
		}
		f, err := checkpoint.OpenState(store, name)
		if err != nil {
			return nil, err
		}
		states, err := f.States()
		if err := errors.Join(err, f.Close()); err != nil {
			return nil, err
		}
		for _, s := range states {
			if s.Kind != state.Changed && !slices.Contains(all, s) {
				all = append(all, s)
			}
		}
	}
	return all, nil
}

// dryRunLimit is how long a submission waits for the Open functions of a job. They may wait for servers that only taskmanagers reach.
const dryRunLimit = 10 * time.Second

// Against opens the operators of g that have state, one after the other: see operators.CheckState. The error is a checkpoint.ErrIncompatible with
// all that cannot work. What is not known after dryRunLimit is left to the subtasks.
func (c *RestoreCheck) Against(g *jobgraph.JobGraph) error {
	_, err := c.Compare(g)
	return err
}

// RestoreReport says what a restore that is possible does to the stored state.
type RestoreReport struct {
	// Changed are the states that are converted or dropped.
	Changed []state.Evolution
	// Unchecked are the UIDs of operators whose types could not be compared.
	Unchecked []string
}

// Warnings has a line for each state that loses data.
func (r RestoreReport) Warnings() (lines []string) {
	for _, e := range r.Changed {
		if len(e.Dropped) > 0 {
			lines = append(lines, fmt.Sprintf("state %q of operator %q loses %s", e.Name, e.Operator, strings.Join(e.Dropped, ", ")))
		}
	}
	return lines
}

// dryResult is the outcome of opening one operator.
type dryResult struct {
	changed  []state.Evolution
	complete bool
	refusal  error
}

func (r *RestoreReport) add(uid string, result dryResult) {
	for _, e := range result.changed {
		if !slices.ContainsFunc(r.Changed, func(known state.Evolution) bool { return known.Operator == e.Operator && known.Name == e.Name }) {
			r.Changed = append(r.Changed, e)
		}
	}
	if !result.complete && !slices.Contains(r.Unchecked, uid) {
		r.Unchecked = append(r.Unchecked, uid)
	}
}

// Compare is Against that also reports what the restore would convert or drop.
func (c *RestoreCheck) Compare(g *jobgraph.JobGraph) (report RestoreReport, err error) {
	limit := time.NewTimer(dryRunLimit)
	defer limit.Stop()
	var refusals []error
	late := false
	for _, o := range c.Operators {
		var result dryResult
		if !late {
			done := make(chan dryResult, 1)
			go func() { // ends with the operator's Close
				defer close(done) // also after a runtime.Goexit
				done <- c.dryRun(g, o)
			}()
			select {
			case result = <-done:
			case <-limit.C:
				late = true
			}
		}
		report.add(o.UID, result)
		refusals = append(refusals, result.refusal)
	}
	if err := errors.Join(refusals...); err != nil {
		return report, fmt.Errorf("%v in %q: %w: %w", c.Checkpoint, c.At, checkpoint.ErrIncompatible, err)
	}
	return report, nil
}

func (c *RestoreCheck) dryRun(g *jobgraph.JobGraph, o StoredOperator) (r dryResult) {
	for _, v := range g.Vertices {
		if i := slices.Index(v.UIDs(), o.UID); i >= 0 {
			r.changed, r.complete, r.refusal = operators.CompareState(v.Steps[i], operators.Context{
				Job: c.Job, Run: c.Run, Vertex: v.Name, Subtask: o.Subtask, Parallelism: v.Parallelism, MaxParallelism: v.MaxParallelism,
				Groups: flow.Range(o.Subtask, v.Parallelism, v.MaxParallelism), Clock: timeservice.Wall{},
				RestoredCheckpoint: c.Checkpoint, AllowNonRestoredState: c.AllowNonRestored,
			}, o.States)
			if r.refusal != nil && v.Steps[i].Name != o.UID {
				r.refusal = fmt.Errorf("%s: %w", v.Steps[i].Name, r.refusal)
			}
			return r
		}
	}
	return dryResult{complete: true}
}

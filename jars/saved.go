package jars

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/checkpoint/inspect"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/scheduler"
	"github.com/weirstream/weir/state"
)

// flinkOperator identifies an operator on Flink, where the planner has changed its chain. FlinkChains.java writes it.
type flinkOperator struct {
	ID string `json:"id"`
	// Head is the ID on Weir of the operator that begins its chain on Flink.
	Head            string `json:"head"`
	GlobalCommitter bool   `json:"globalCommitter,omitempty"`
}

// savedJob says which operators of a plan have what in a savepoint of Weir.
type savedJob struct {
	plan *plan
	// flinkID is Flink's ID of the checkpoint. stopped says that the job has ended with it, and so has committed all output.
	flinkID int64
	stopped bool
	// operators has all those of the plan, by ID.
	operators map[string]*savedOperator
}

type savedOperator struct {
	vertex      *checkpoint.VertexState // nil if the savepoint does not name the operator
	ended       bool                    // the input of all its subtasks
	hasEntries  bool                    // of operator state
	coordinator [][]byte                // one at most
}

// stateTaker gets the states of subtasks while a savepoint is read.
type stateTaker interface {
	table(t exportedTable, f *state.SnapshotFile, s state.Section) error
	entry(subtask int, entry []byte) error
}

// readSaved refuses all state that it does not know, or that no operator of the plan has.
func readSaved(from *inspect.Checkpoint, p *plan, to stateTaker) (*savedJob, error) {
	if from.Job != JobName {
		return nil, fmt.Errorf("it is of the job %q, and Flink resumes only the DataStream job of a jar", from.Job)
	}
	if from.InFlight() > 0 {
		return nil, errors.New("it is an unaligned checkpoint, whose in-flight records would be lost: resume the job, and take a savepoint")
	}
	j := &savedJob{plan: p, flinkID: int64(from.ID), stopped: from.Kind != flow.Periodic, operators: map[string]*savedOperator{}}
	for _, v := range p.Vertices {
		for _, id := range v.Operators {
			j.operators[id] = new(savedOperator)
		}
	}
	for i := range from.Vertices {
		if err := j.readVertex(from, &from.Vertices[i], to); err != nil {
			return nil, fmt.Errorf("%q: %w", from.Vertices[i].Name, err)
		}
	}
	for _, source := range from.Sources {
		if err := j.readCoordinators(source.Enumerator); err != nil {
			return nil, fmt.Errorf("the coordinator of %s: %w", source.UID, err)
		}
	}
	return j, nil
}

// claim returns an operator that has state in a vertex, which may be nil.
func (j *savedJob) claim(id string, in *checkpoint.VertexState) (*savedOperator, error) {
	o := j.operators[id]
	if o == nil {
		return nil, fmt.Errorf("the program has no operator %s: give the jar, arguments, parallelism and settings that the job ran with", id)
	}
	o.vertex = cmp.Or(in, o.vertex)
	return o, nil
}

func (j *savedJob) readVertex(from *inspect.Checkpoint, v *checkpoint.VertexState, to stateTaker) error {
	ended := map[int]bool{}
	err := from.Files(v, func(subtask int, f *state.SnapshotFile) error {
		sections, err := f.States()
		for _, s := range f.Sections() {
			if s.Kind == state.Task && s.Name == operatorSection { // the end of an operator without state
				sections = append(sections, s)
			}
		}
		for i := 0; i < len(sections) && err == nil; i++ {
			s := sections[i]
			switch id, isTable := strings.CutPrefix(s.Name, tablePrefix); {
			case isTable:
				if _, err = j.claim(id, v); err == nil {
					err = to.table(exportedTable{id, subtask, v.Parallelism, v.MaxParallelism}, f, s)
				}
			case s.Name == operatorSection && s.Format == operatorFormat:
				err = f.Each(s.Operator, s.Name, nil, func(_ state.Section, section []byte) error {
					return j.readSection(&body{rest: section}, v, ended, to)
				})
			default:
				err = fmt.Errorf("%v has no counterpart on Flink", s)
			}
		}
		return err
	})
	if err == nil && len(ended) == v.Parallelism { // that a source has ended is state too
		_, err = j.claim(v.UIDs[0], v)
	}
	for id, o := range j.operators {
		if o.vertex == v || slices.Contains(v.UIDs, id) {
			o.vertex, o.ended = v, len(ended) == v.Parallelism
		}
	}
	return err
}

// readSection adds the subtask to ended if its input had ended.
func (j *savedJob) readSection(b *body, v *checkpoint.VertexState, ended map[int]bool, to stateTaker) error {
	j.flinkID = max(j.flinkID, b.int64())
	subtask, _, ending := b.int32(), b.int32(), b.int8()
	if ending != endingNone && ending != endingDrained {
		ended[subtask] = true
	}
	for b.more() {
		id, entry := nextEntry(b)
		if b.err != nil {
			break
		}
		o, err := j.claim(id, v)
		if err != nil {
			return err
		}
		o.hasEntries = true
		if err := to.entry(subtask, entry); err != nil {
			return err
		}
	}
	if b.err != nil {
		return fmt.Errorf("%w: cannot parse the operator state", state.ErrDamaged)
	}
	return nil
}

// readCoordinators takes a source's part of a manifest.
func (j *savedJob) readCoordinators(encoded []byte) error {
	var part scheduler.SourcePart
	if err := scheduler.DecodeSourcePart(encoded, &part); err != nil {
		return err
	}
	b := body{rest: part.Enumerator}
	j.flinkID = max(j.flinkID, b.int64())
	for b.more() {
		o, err := j.claim(string(b.bytes()), nil)
		if err != nil {
			return err
		}
		o.coordinator = [][]byte{b.bytes()}
	}
	if b.err != nil {
		return fmt.Errorf("%w: cannot parse its state", state.ErrDamaged)
	}
	return nil
}

// forFlink gives an operator without keys the maximum parallelism of its chain on Flink, which accepts only one for a chain.
func (j *savedJob) forFlink() exportedJob {
	job, finished := exportedJob{Checkpoint: j.flinkID}, j.finished()
	for i, v := range j.plan.Vertices {
		planned := &checkpoint.VertexState{Parallelism: 1, MaxParallelism: v.MaxParallelism}
		for _, id := range v.Operators {
			o, onFlink := j.operators[id], j.plan.OnFlink[id]
			own := cmp.Or(o.vertex, j.operators[v.UID].vertex, planned)
			groups := own.MaxParallelism
			if head := j.operators[onFlink.Head]; head != nil && head.vertex != nil && !slices.Contains(v.Keyed, id) {
				groups = head.vertex.MaxParallelism
			}
			job.Operators = append(job.Operators,
				exportedOperator{id, cmp.Or(onFlink.ID, id), own.Parallelism, groups, finished[i], o.coordinator})
		}
	}
	return job
}

// finished reports for each vertex of the plan whether Flink is not to run it again. Flink demands that of whole chains,
// and of everything upstream of them.
func (j *savedJob) finished() []bool {
	vertices := j.plan.Vertices
	finished := make([]bool, len(vertices))
	for i, v := range vertices {
		head := j.operators[v.UID]
		finished[i] = head.ended
		for _, id := range v.Operators {
			o := j.operators[id]
			// A finished operator has no state, so a sink that may still have to commit runs again, unless its source would start over.
			mayCommit := v.Sink && o.hasEntries && !j.stopped && (!v.Source || head.hasEntries)
			finished[i] = finished[i] && !mayCommit && (o.ended || o.vertex == nil)
		}
	}
	headOnFlink := func(i int) string { return cmp.Or(j.plan.OnFlink[vertices[i].UID].Head, vertices[i].UID) }
	for changed := true; changed; {
		changed = false
		for _, e := range j.plan.Edges {
			if finished[e.From] != finished[e.To] && (headOnFlink(e.From) == headOnFlink(e.To) || finished[e.To]) {
				finished[e.From], finished[e.To], changed = false, false, true
			}
		}
	}
	return finished
}

package actors

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/scheduler"
)

// discoveryInterval is the pause between two looks for new splits of a source that may get more.
const discoveryInterval = time.Second

// rewindAgain is after how long a source that cannot be restored fails the job, which is then restarted as its strategy says.
const rewindAgain = time.Second

// sourceMaster is the master's part of one source: the enumerator, which finds splits on a helper goroutine, and the
// assigner, which deals them out.
type sourceMaster struct {
	job        *job
	vertex     *jobgraph.Vertex
	uid, name  string
	splits     *scheduler.Splits
	enumerator connectors.Enumerator
	cancel     context.CancelFunc // of the newest look for splits
	use        atomic.Int32
	looked     bool // at least once, so that there is nothing for readers that wait
	eager      bool // readers have several splits
	dead       bool
	readers    []readerProgress // by subtask
	watermark  flow.Time        // the largest that a reader has reported
	dealt      int              // readers that were given a split
	group      string           // in which its readers are aligned; "" for none
	unassigned map[string]int64 // sizes of the splits of a bounded source that no reader has
}

// filesUser is an enumerator that needs the files that were uploaded with its job. fetch is Env.Fetch.
type filesUser interface {
	UseFiles(job flow.JobID, fetch func(digest string, size int64, to io.Writer) error)
}

// rewind makes all enumerators and assigners anew, from a checkpoint or from the beginning.
func (j *job) rewind(id flow.CheckpointID) {
	j.closeSources()
	j.restored = id
	for _, v := range j.graph.Vertices {
		if v.Source == nil || j.graph.Coordination.Covers(v.Steps[0].UID) {
			continue
		}
		if err := j.openSource(v, j.manifests[id].Manifest); err != nil {
			// Later: the state machine rewinds at once when it hears of a failure, and would do so for ever.
			attempt := j.machine.Attempt()
			j.env.later(j.self, j.life, rewindAgain, func() {
				if j.machine.Attempt() == attempt {
					j.post(masterFailed(err))
				}
			})
		}
	}
}

// openSource makes the enumerator and assigner of a source, from a checkpoint or, if m is nil, from the beginning.
func (j *job) openSource(v *jobgraph.Vertex, m *checkpoint.Manifest) error {
	s := &sourceMaster{job: j, vertex: v, uid: v.Steps[0].UID, name: v.Steps[0].Name}
	if err := guarded(func() error { return s.open(m) }); err != nil {
		return err
	}
	j.sources[s.uid] = s
	s.noteAssignment()
	s.countInput()
	return nil
}

// masterFailed is the event for an error of an enumerator.
func masterFailed(err error) scheduler.MasterFailed {
	ev := scheduler.MasterFailed{Cause: err.Error(), Permanent: connectors.IsPermanent(err)}
	if f, ok := errors.AsType[*Failure](err); ok {
		ev.Site = f.site()
	}
	return ev
}

// readSoFar is a checksum of the positions of all open splits, whichever readers have them.
func readSoFar(m *checkpoint.Manifest) (sum uint64) {
	for _, source := range m.Sources {
		for _, r := range source.Readers {
			for _, split := range r.Splits {
				sum += flow.HashString(source.UID + string(split.ID) + string(split.State))
			}
			for _, id := range r.Finished {
				sum += flow.HashString(source.UID + string(id))
			}
		}
	}
	return sum
}

func (j *job) closeSources() {
	for _, uid := range slices.Sorted(maps.Keys(j.sources)) {
		j.sources[uid].close()
	}
	clear(j.sources)
	j.stopCoordination()
}

func (s *sourceMaster) open(m *checkpoint.Manifest) (err error) {
	if s.enumerator, err = s.vertex.Source.Enumerator(); err != nil {
		return fmt.Errorf("source %s: %w", s.name, err)
	}
	if e, ok := s.enumerator.(connectors.LogSetter); ok {
		e.SetLog(s.job.env.Log.With("job", s.job.spec.ID, "source", s.vertex.Name))
	}
	if e, ok := s.enumerator.(filesUser); ok {
		e.UseFiles(s.job.spec.ID, s.job.env.Fetch)
	}
	assignment, p := s.enumerator.Assignment(), s.vertex.Parallelism
	s.readers, s.watermark = make([]readerProgress, p), flow.MinTime
	s.eager = assignment == connectors.Eager
	s.splits = scheduler.NewSplits(s.uid, assignment, p)
	if m != nil {
		if src := m.Source(s.uid); src != nil {
			var part scheduler.SourcePart
			if err := scheduler.DecodeSourcePart(src.Enumerator, &part); err != nil {
				return fmt.Errorf("source %s: %v: enumerator state: %w", s.name, m.ID, err)
			}
			if s.splits, err = scheduler.RestoreSplits(s.uid, assignment, p, part, readerParts(*src)); err != nil {
				return err
			}
			if part.Enumerator != nil { // the first look was not over when the checkpoint was taken
				if err := s.enumerator.Restore(part.Enumerator); err != nil {
					return fmt.Errorf("source %s: %v: %w", s.name, m.ID, err)
				}
			}
		}
	}
	if !s.splits.Done() {
		s.discover()
	}
	return nil
}

func readerParts(src checkpoint.SourceState) []scheduler.ReaderPart {
	var parts []scheduler.ReaderPart
	for _, r := range src.Readers {
		p := scheduler.ReaderPart{Subtask: r.Index}
		for _, sp := range r.Splits {
			p.Open = append(p.Open, connectors.Split{ID: string(sp.ID), State: sp.State, Watermark: sp.Watermark})
		}
		for _, id := range r.Finished {
			p.Finished = append(p.Finished, string(id))
		}
		parts = append(parts, p)
	}
	return parts
}

// discover looks for splits once, on a helper goroutine that close cancels, and again later if there may be more.
func (s *sourceMaster) discover() {
	ctx, cancel := context.WithCancel(context.Background())
	s.cancel = cancel
	var fresh []connectors.Split
	var state []byte
	var done bool
	var err error
	s.use.Store(looking)
	s.job.env.async(s.job.self, s.job.life, func() {
		err = guarded(func() (err error) {
			if fresh, done, err = s.enumerator.Discover(ctx); err == nil {
				state, err = s.enumerator.Snapshot()
			}
			return err
		})
		if !s.use.CompareAndSwap(looking, unused) { // close came meanwhile
			s.closeEnumerator()
		}
	}, func() {
		cancel()
		if s.dead {
			return
		}
		var answers []scheduler.SplitAnswer
		if err == nil {
			answers, err = s.splits.Discovered(fresh, done, state)
		}
		if err != nil {
			s.job.post(masterFailed(fmt.Errorf("source %s: %w", s.name, err)))
			return
		}
		s.countInput()
		s.answer(answers)
		if !s.looked {
			s.looked = true
			s.tellWaiting(everybody)
			s.job.advanceAdoption()
		}
		if !done {
			s.job.env.laterCoarse(s.job.self, s.job.life, discoveryInterval, func() {
				if !s.dead {
					s.discover()
				}
			})
		}
	})
}

// close ends the enumerator. While that is looking for splits it is told to leave off, and discover closes it.
func (s *sourceMaster) close() {
	s.dead = true
	if s.cancel != nil {
		s.cancel()
	}
	if !s.use.CompareAndSwap(looking, closing) {
		s.closeEnumerator()
	}
}

// What an enumerator is being used for: on another goroutine, or not.
const (
	unused int32 = iota
	looking
	closing // as soon as the look is over
)

func (s *sourceMaster) closeEnumerator() {
	if err := guarded(s.enumerator.Close); err != nil {
		s.job.env.Log.Warn("closing an enumerator", "source", s.name, "error", err)
	}
}

// saveSources returns the parts of the sources that have enumerators.
func (j *job) saveSources(id flow.CheckpointID) checkpoint.EnumeratorsSaved {
	saved := checkpoint.EnumeratorsSaved{ID: id}
	for _, v := range j.checkpointedVertices() {
		if s := j.sources[v.Steps[0].UID]; s != nil {
			saved.Sources = append(saved.Sources, s.save())
		}
	}
	return saved
}

// save is the source's part of a checkpoint.
func (s *sourceMaster) save() checkpoint.EnumeratorState {
	part, err := scheduler.EncodeSourcePart(s.splits.Snapshot())
	if err != nil {
		panic(&Failure{Cause: fmt.Errorf("source %s: %w", s.name, err)}) // plain data: cannot fail
	}
	return checkpoint.EnumeratorState{UID: s.uid, State: part}
}

func (s *sourceMaster) completed(src checkpoint.SourceState) error {
	return s.splits.Completed(readerParts(src))
}

// rewindReaders takes back the splits of a region's readers that are being deployed anew.
func (j *job) rewindReaders(e scheduler.RegionRestored) {
	readers := map[string][]int{}
	for _, t := range e.Subtasks {
		if v := j.graph.Vertices[t.Vertex]; v.Source != nil {
			readers[v.Steps[0].UID] = append(readers[v.Steps[0].UID], t.Index)
		}
	}
	for _, v := range j.graph.Vertices {
		uid := v.Steps[0].UID
		if s := j.sources[uid]; s != nil && len(readers[uid]) > 0 {
			s.forget(readers[uid], e.Attempt)
			answers := s.splits.Rewind(readers[uid], e.Attempt)
			s.countInput()
			s.answer(answers)
		}
	}
}

func (j *job) requestSplits(m requestSplits) {
	if m.Request == announceRequest {
		j.announced(m)
		return
	}
	if j.machine == nil { // readers repeat their requests
		return
	}
	if m.Request == moveRequest {
		j.moveToDisk(m.UID)
		return
	}
	if m.Request == workRequest && j.coord != nil && j.coord.State() == checkpoint.Running {
		j.post(checkpoint.Worked{})
		return
	}
	if m.Request == behindRequest || m.Request == caughtUpRequest {
		j.noteBacklog(m)
		return
	}
	if m.Request == alignRequest {
		j.align(m)
		return
	}
	if m.Request == awaitRequest || m.Request == checkpointRequest {
		j.serveNeed(m)
		return
	}
	s := j.sources[m.UID]
	if s == nil {
		return
	}
	if m.Request != 0 {
		s.answer(s.splits.Requested(scheduler.SplitRequest{Subtask: m.Subtask.Index, Attempt: m.Attempt, Request: m.Request}))
	}
	s.reported(m)
	s.tellWaiting(m.Subtask.Index)
}

func (s *sourceMaster) answer(answers []scheduler.SplitAnswer) {
	more := s.eager && !s.splits.Done()
	for _, a := range answers {
		id := flow.SubtaskID{Vertex: s.vertex.ID, Index: a.Subtask}
		s.assign(assignSplits{Attempt: a.Attempt, Subtask: id, Request: a.Request, Splits: a.Splits, NoMore: a.NoMore, More: more && !a.NoMore, Report: !s.eager && !s.splits.Done()})
		s.countAssigned(a.Splits)
		if r := &s.readers[a.Subtask]; len(a.Splits) > 0 && !r.hadSplit {
			r.hadSplit = true
			s.dealt++
		}
	}
}

func (s *sourceMaster) assign(m assignSplits) { s.job.env.send(s.job.slotActorOf(m.Subtask), m) }

func (j *job) slotActorOf(id flow.SubtaskID) Ref {
	j.slotPlan()
	slot := j.slotOf[id]
	return j.slotAt(j.slots[slot], slot)
}

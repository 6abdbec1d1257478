package checkpoint

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/flow"
)

// phase is how far a pending checkpoint has come.
type phase uint8

const (
	// collecting waits for acknowledgements and the enumerators; it may be aborted.
	collecting phase = iota
	// exporting waits for a savepoint of the job's last checkpoint; it may be aborted.
	exporting
	// writing waits to hear of the manifest; it can no longer be aborted, only be told (I3).
	writing
)

// verdict is what became of an acknowledgement.
type verdict uint8

const (
	ackTaken verdict = iota
	ackDuplicate
	ackUnknownSubtask
	ackOldAttempt
	ackBad
)

// request is a Trigger that waits for its Answer.
type request struct {
	kind      flow.BarrierKind
	requester string
	target    string
	// notBefore holds back a Stop or Final that failed; MaxTime one that has to be asked for again.
	notBefore flow.Time
}

// savepoint reports whether it is for a savepoint beside the checkpoints.
func (r request) savepoint() bool { return r.target != "" && r.kind < flow.Stop }

// overtaken holds the fields that an UnalignedAck adds to an Ack.
type overtaken struct {
	unaligned bool
	inFlight  int64
}

// pending is the one checkpoint under way.
type pending struct {
	id       flow.CheckpointID
	kind     flow.BarrierKind
	phase    phase
	started  flow.Time
	plan     *Plan
	requests []request
	target   string // where a savepoint goes; "" for none
	// dir is the savepoint's directory and by its deadline, once it is being written; file is what completes afterwards.
	dir string
	by  flow.Time
	// elsewhere is that directory from the start for a savepoint outside the store of the checkpoints: subtasks write to it themselves.
	elsewhere string
	file      *Manifest
	since     flow.CheckpointID // see SendTrigger

	acks        [][]*AckInfo // by index of vertex and of subtask; nil: not yet
	ackedAt     [][]flow.Time
	overtaken   map[flow.SubtaskID]overtaken
	failedRows  map[flow.SubtaskID]int64
	missing     int
	bytes       int64
	shared      int64             // bytes of older files
	older       map[string]bool   // their names: several subtasks may build on one
	splits      int               // bytes of what readers have acknowledged
	enumerators []EnumeratorState // in the order of plan.Sources, once saved
	saved       bool
}

func newPending(id flow.CheckpointID, kind flow.BarrierKind, now flow.Time, plan *Plan, requests []request) *pending {
	p := &pending{id: id, kind: kind, started: now, plan: plan, requests: requests, saved: len(plan.Sources) == 0}
	p.overtaken, p.failedRows = map[flow.SubtaskID]overtaken{}, map[flow.SubtaskID]int64{}
	for _, r := range requests {
		if r.target != "" {
			p.target = r.target
		}
	}
	p.acks, p.ackedAt = make([][]*AckInfo, len(plan.Vertices)), make([][]flow.Time, len(plan.Vertices))
	for i := range plan.Vertices {
		p.acks[i], p.ackedAt[i] = make([]*AckInfo, len(plan.Vertices[i].Attempts)), make([]flow.Time, len(plan.Vertices[i].Attempts))
		p.missing += len(plan.Vertices[i].Attempts)
	}
	return p
}

// savepoint reports whether it is one beside the checkpoints.
func (p *pending) savepoint() bool { return p.target != "" && p.kind < flow.Stop }

// known says whether s of attempt a is one of those asked.
func (p *pending) known(s flow.SubtaskID, a flow.Attempt) (vertex int, v verdict) {
	vertex, ok := p.plan.find(s)
	switch {
	case !ok:
		return 0, ackUnknownSubtask
	case p.plan.Vertices[vertex].Attempts[s.Index] != a:
		return 0, ackOldAttempt
	}
	return vertex, ackTaken
}

func (p *pending) ack(e Ack, now flow.Time) (verdict, error) {
	vertex, v := p.known(e.Subtask, e.Attempt)
	if v != ackTaken {
		return v, nil
	}
	if p.acks[vertex][e.Subtask.Index] != nil {
		return ackDuplicate, nil
	}
	if err := checkStateFile(e.Info.File, e.Info.Size); err != nil {
		return ackBad, fmt.Errorf("subtask %v acknowledged %w", e.Subtask, err)
	}
	for _, r := range e.Info.Readers {
		if !slices.Contains(p.plan.Sources, r.UID) {
			return ackBad, fmt.Errorf("subtask %v acknowledged splits of %q, which is not a source of this job", e.Subtask, r.UID)
		}
	}
	for _, r := range e.Info.Readers {
		for _, x := range r.Splits {
			p.splits += len(x.ID) + len(x.State)
		}
		for _, x := range r.Finished {
			p.splits += len(x)
		}
	}
	if p.splits > MaxManifest {
		return ackBad, fmt.Errorf("subtask %v acknowledged splits that bring the manifest above %d bytes: make fewer or larger splits", e.Subtask, MaxManifest)
	}
	p.acks[vertex][e.Subtask.Index], p.ackedAt[vertex][e.Subtask.Index] = &e.Info, now
	p.missing--
	uploaded := p.uploaded(&e.Info)
	p.bytes, p.shared = p.bytes+uploaded, p.shared+e.Info.Size-uploaded
	for _, f := range e.Info.Older {
		if p.older == nil {
			p.older = map[string]bool{}
		}
		if !p.older[f.File] {
			p.older[f.File], p.shared = true, p.shared+f.Size
		}
	}
	return ackTaken, nil
}

// uploaded is the size of a subtask's file, or 0 if it has not changed since an earlier checkpoint wrote it.
func (p *pending) uploaded(a *AckInfo) int64 {
	if IsShared(a.File) && writer(a.File) < p.id {
		return 0
	}
	return a.Size
}

// countedEnumerator is the size in bytes from which an enumerator's state, such as a list of files, counts in the size of a checkpoint.
// A smaller one is part of the manifest's overhead, which is not reported.
const countedEnumerator = 1 << 10

// enumerated takes the enumerators' part, which must be of exactly the plan's sources.
func (p *pending) enumerated(sources []EnumeratorState) error {
	byUID := make([]EnumeratorState, len(p.plan.Sources))
	for i, uid := range p.plan.Sources {
		k := slices.IndexFunc(sources, func(s EnumeratorState) bool { return s.UID == uid })
		if k < 0 || len(sources) != len(p.plan.Sources) {
			return fmt.Errorf("the enumerators saved are not those of the job's sources %q", p.plan.Sources)
		}
		byUID[i] = sources[k]
	}
	for _, s := range byUID {
		if len(s.State) >= countedEnumerator {
			p.bytes += int64(base64.StdEncoding.EncodedLen(len(s.State))) // as the manifest stores it
		}
	}
	p.enumerators, p.saved = byUID, true
	return nil
}

func (p *pending) full() bool { return p.missing == 0 && p.saved }

// maxNamed bounds the subtasks that an error message names.
const maxNamed = 5

// waitingFor says in words what has not come yet.
func (p *pending) waitingFor() string {
	var names []string
	if !p.saved {
		names = append(names, "the enumerators")
	}
	left := p.missing
	for _, s := range p.missed(maxNamed) {
		names = append(names, "subtask "+s.String())
		left--
	}
	if left > 0 {
		names = append(names, fmt.Sprintf("%d subtasks more", left))
	}
	return strings.Join(names, ", ")
}

// missed lists the first n subtasks that have not acknowledged; n < 0: all.
func (p *pending) missed(n int) (s []flow.SubtaskID) {
	for i, acks := range p.acks {
		for k, a := range acks {
			if a == nil && len(s) != n {
				s = append(s, flow.SubtaskID{Vertex: p.plan.Vertices[i].ID, Index: k})
			}
		}
	}
	return s
}

// manifest puts the parts together. An error means that the parts contradict each other.
func (p *pending) manifest(job Job, now flow.Time) (*Manifest, error) {
	m := &Manifest{
		Job: job.Name, Run: job.Run, Term: job.Term, Fingerprint: p.plan.Fingerprint,
		ID: p.id, Kind: p.kind, Started: p.started, Completed: now,
	}
	for i := range p.plan.Vertices {
		v := &p.plan.Vertices[i]
		vs := VertexState{
			ID: v.ID, Name: v.storedName(), UIDs: slices.Clone(v.UIDs), Parallelism: len(v.Attempts), MaxParallelism: v.MaxParallelism,
			Subtasks: make([]SubtaskState, len(v.Attempts)), Watermark: flow.MaxTime,
		}
		for k, a := range p.acks[i] {
			vs.Subtasks[k] = SubtaskState{Index: k, Attempt: v.Attempts[k], File: a.File, Size: a.Size, Sum: Sum(a.Sum), Records: a.Records, Private: a.Private, Older: a.Older}
			id := flow.SubtaskID{Vertex: v.ID, Index: k}
			vs.Subtasks[k].InFlight, vs.Subtasks[k].FailedRows = p.overtaken[id].inFlight, p.failedRows[id]
			vs.Watermark = min(vs.Watermark, a.Watermark)
		}
		m.Vertices = append(m.Vertices, vs)
	}
	for _, e := range p.enumerators {
		m.Sources = append(m.Sources, p.source(e))
	}
	return m, m.Validate()
}

// source joins what the enumerator and the readers of one source know. The enumerator was asked first, so a split it
// lists as pending may have reached a reader before the barrier did: what the reader says of it is newer (I5).
func (p *pending) source(e EnumeratorState) SourceState {
	s := SourceState{UID: e.UID, Enumerator: e.State}
	taken := make(map[SplitID]bool)
	for i, acks := range p.acks {
		for k, a := range acks {
			for _, r := range a.Readers {
				if r.UID != e.UID {
					continue
				}
				s.Readers = append(s.Readers, ReaderState{Vertex: p.plan.Vertices[i].ID, Index: k, Splits: r.Splits, Finished: r.Finished})
				for _, x := range r.Splits {
					taken[x.ID] = true
				}
				for _, x := range r.Finished {
					taken[x] = true
				}
			}
		}
	}
	for _, x := range e.Pending {
		if !taken[x.ID] {
			s.Pending = append(s.Pending, x)
		}
	}
	return s
}

// vertices says how far each vertex has come.
func (p *pending) vertices() []VertexStats {
	all := make([]VertexStats, len(p.acks))
	for i, acks := range p.acks {
		v := VertexStats{ID: p.plan.Vertices[i].ID, Subtasks: len(acks)}
		for k, a := range acks {
			if a == nil {
				continue
			}
			at := p.ackedAt[i][k]
			v.Acked++
			v.Bytes += p.uploaded(a)
			v.LastAck = max(v.LastAck, at)
			o := p.overtaken[flow.SubtaskID{Vertex: v.ID, Index: k}]
			v.InFlight += o.inFlight
			v.Parts = append(v.Parts, SubtaskStats{
				Index: k, Bytes: p.uploaded(a), Acked: at, Aligned: a.Aligned, Wrote: a.Wrote, Unaligned: o.unaligned, InFlight: o.inFlight,
			})
		}
		if len(v.Parts) > MaxParts {
			slices.SortStableFunc(v.Parts, func(a, b SubtaskStats) int { return cmp.Compare(b.Acked, a.Acked) })
			v.Parts = slices.Clone(v.Parts[:MaxParts])
			slices.SortFunc(v.Parts, func(a, b SubtaskStats) int { return cmp.Compare(a.Index, b.Index) })
		}
		all[i] = v
	}
	return all
}

// inFlight is the size of the in-flight data that was acknowledged.
func (p *pending) inFlight() (bytes int64) {
	for _, o := range p.overtaken {
		bytes += o.inFlight
	}
	return bytes
}

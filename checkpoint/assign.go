package checkpoint

import (
	"errors"
	"fmt"
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/state"
)

// Held says what an operator has in a checkpoint: state by key group, or other state.
type Held struct{ Keyed, Other bool }

// Assignment says who reads what of a checkpoint. State is found by the UID of its operator and by key group, whatever
// the vertices were called, in whatever order they stood and however they were chained.
type Assignment struct {
	Checkpoint flow.CheckpointID
	// Files are the names in the store of the files that have state of a vertex, in the order of the old vertices and
	// subtasks. Part says which of them a subtask opens; of their sections it reads those of its operators and its key groups.
	Files map[flow.VertexID][]string
	kept  map[flow.VertexID]*keptFiles
	// unchained has state.UnchainedAt for each vertex whose head was in the middle of a chain.
	unchained map[flow.VertexID]flow.Time
	// Added are the operators that the checkpoint does not know: they begin empty. Dropped are those whose state nobody
	// takes any more. Both are UIDs, in order of the new and the old graph.
	Added, Dropped []string
}

// Part is what one subtask opens of a checkpoint.
type Part struct {
	Files []string
	// Kept, Own and Watermark are those of state.Restore; Own is "" or one of Files. Released programs fix the set of fields.
	Kept      bool
	Own       string
	Watermark flow.Time
	Sum       Sum // of Own
}

// keptFiles are those of a vertex that is as it was.
type keptFiles struct {
	own    []string // by subtask, "" for none
	sums   []Sum
	shared []string // those that all subtasks need
	mark   flow.Time
}

// Part says what a subtask opens. In a vertex that has its old parallelism that is its own file, and those that have more than
// their writers need: a vertex that restarts as a whole costs as many openings as it has subtasks, not their square.
func (a *Assignment) Part(id flow.SubtaskID) Part {
	k := a.kept[id.Vertex]
	if k == nil {
		return Part{Files: a.Files[id.Vertex], Watermark: a.unchained[id.Vertex]}
	}
	p := Part{Files: k.shared, Kept: true, Own: k.own[id.Index], Watermark: k.mark, Sum: k.sums[id.Index]}
	if p.Own != "" && !slices.Contains(p.Files, p.Own) {
		p.Files = append(slices.Clip(p.Files), p.Own)
	}
	return p
}

// keep is what Part knows of v, whose state is that of the old vertices from; nil when it has to be shared out anew.
func keep(v *jobgraph.Vertex, from []*VertexState, at string) *keptFiles {
	if len(from) != 1 || from[0].Parallelism != v.Parallelism || from[0].MaxParallelism != v.MaxParallelism {
		return nil
	}
	k := &keptFiles{own: make([]string, v.Parallelism), sums: make([]Sum, v.Parallelism), mark: from[0].Watermark}
	for _, t := range from[0].Subtasks {
		if t.File == "" {
			continue
		}
		k.own[t.Index], k.sums[t.Index] = Locate(at, t.File), t.Sum
		if !t.Private {
			k.shared = append(k.shared, k.own[t.Index])
		}
	}
	return k
}

// ErrIncompatible is wrapped by Assign's errors: the job cannot go on from this checkpoint as it is.
var ErrIncompatible = errors.New("the checkpoint does not match the job")

// Assign gives the state of checkpoint m, which lies in directory at of the store, to the vertices of g. g may have another
// parallelism, other chains, and more or fewer operators than the job that took the checkpoint. It refuses a number of
// key groups that has changed, and the loss of state unless allowNonRestored.
//
// held has what operators hold, for those that Doubtful lists; one that is not in it, as in a nil map, is taken to hold all
// kinds of state.
func Assign(m *Manifest, at string, g *jobgraph.JobGraph, held map[string]Held, allowNonRestored bool) (*Assignment, error) {
	a := &Assignment{Checkpoint: m.ID, Files: map[flow.VertexID][]string{}, kept: map[flow.VertexID]*keptFiles{}}
	a.unchained = map[flow.VertexID]flow.Time{}
	from := map[flow.VertexID][]*VertexState{}
	now := vertexOf(g)
	var errs []error
	for i := range m.Vertices {
		old := &m.Vertices[i]
		takers := map[flow.VertexID]bool{}
		for k, uid := range old.UIDs {
			h, known := held[uid]
			if !known {
				h = Held{true, true}
			}
			h.Other = h.Other || k == 0 && old.inFlight() > 0
			v, stays := now[uid]
			switch {
			case !stays && (h.Keyed || h.Other || m.Source(uid) != nil):
				a.Dropped = append(a.Dropped, uid)
			case stays && h.Keyed && v.MaxParallelism != old.MaxParallelism:
				errs = append(errs, fmt.Errorf("operator %s has %d key groups and its state was written with %d: set MaxParallelism back to %d",
					titled(uid, old.Title(uid)), v.MaxParallelism, old.MaxParallelism, old.MaxParallelism))
			}
			if stays && k > 0 && v.UIDs()[0] == uid {
				a.unchained[v.ID] = state.UnchainedAt(old.Watermark)
			}
			if stays && !takers[v.ID] {
				takers[v.ID] = true
				a.Files[v.ID] = append(a.Files[v.ID], filesOf(old, at)...)
				from[v.ID] = append(from[v.ID], old)
			}
		}
	}
	for _, v := range g.Vertices {
		added := slices.DeleteFunc(v.StateUIDs(), func(uid string) bool { return m.Operator(uid) != nil })
		a.Added = append(a.Added, added...)
		if len(added) > 0 && g.Coordination != nil {
			// Earlier releases did not list the inner operators of a jar's chains, so any file may have their state.
			a.Files[v.ID] = allFiles(m, at)
		} else if k := keep(v, from[v.ID], at); k != nil {
			a.kept[v.ID] = k
		}
	}
	if len(a.Dropped) > 0 && !allowNonRestored {
		errs = append(errs, fmt.Errorf("it has state of %s, which the job does not have%s: give the operators their old UIDs, or allow non-restored state to drop it",
			listStored(m, a.Dropped), perhaps(listPlanned(now, a.Added))))
	}
	if len(errs) > 0 {
		return nil, fmt.Errorf("%v in %q: %w: %w", m.ID, at, ErrIncompatible, errors.Join(errs...))
	}
	return a, nil
}

func vertexOf(g *jobgraph.JobGraph) map[string]*jobgraph.Vertex {
	of := map[string]*jobgraph.Vertex{}
	for _, v := range g.Vertices {
		for _, uid := range v.StateUIDs() {
			of[uid] = v
		}
	}
	return of
}

func filesOf(v *VertexState, at string) (files []string) {
	for _, t := range v.Subtasks {
		if t.File != "" {
			files = append(files, Locate(at, t.File))
		}
	}
	return files
}

func allFiles(m *Manifest, at string) (files []string) {
	for i := range m.Vertices {
		files = append(files, filesOf(&m.Vertices[i], at)...)
	}
	return files
}

// perhaps hints at operators that may have been renamed.
func perhaps(added string) string {
	if added == "" {
		return ""
	}
	return fmt.Sprintf(" (new in the job: %s)", added)
}

// Doubtful lists the operators of m for which it matters what they hold: those that g does not have, and those that have
// another number of key groups there.
func Doubtful(m *Manifest, g *jobgraph.JobGraph) (uids []string) {
	now := vertexOf(g)
	for i := range m.Vertices {
		for _, uid := range m.Vertices[i].UIDs {
			if v, stays := now[uid]; !stays || v.MaxParallelism != m.Vertices[i].MaxParallelism {
				uids = append(uids, uid)
			}
		}
	}
	return uids
}

// Inspect looks into the state files of m, which lie in directory at, for what the operators with these UIDs hold. It reads
// the indexes of the files of their vertices and no state.
func Inspect(s Store, at string, m *Manifest, uids []string) (map[string]Held, error) {
	held := map[string]Held{}
	for _, uid := range uids {
		held[uid] = Held{}
	}
	for i := range m.Vertices {
		v := &m.Vertices[i]
		if !slices.ContainsFunc(v.UIDs, func(u string) bool { _, asked := held[u]; return asked }) {
			continue
		}
		for _, name := range filesOf(v, at) {
			if err := inspect(s, name, held); err != nil {
				return nil, err
			}
		}
	}
	return held, nil
}

func inspect(s Store, name string, held map[string]Held) error {
	snap, err := OpenState(s, name)
	if err != nil {
		return err
	}
	defer snap.Close() // it was only read
	for _, sec := range snap.Sections() {
		h, asked := held[sec.Operator]
		if !asked || sec.Kind == state.Task {
			continue // Task sections are the subtask's own
		}
		keyed := sec.Kind == state.Keyed || sec.Kind == state.Changed
		h.Keyed, h.Other = h.Keyed || keyed, h.Other || !keyed
		held[sec.Operator] = h
	}
	return nil
}

// Assign is the function Assign for a checkpoint that was found. It looks into the files only where it matters.
func (f *Found) Assign(s Store, g *jobgraph.JobGraph, allowNonRestored bool) (*Assignment, error) {
	var held map[string]Held
	if uids := Doubtful(f.Manifest, g); len(uids) > 0 {
		var err error
		if held, err = Inspect(s, f.At, f.Manifest, uids); err != nil {
			return nil, err
		}
	}
	return Assign(f.Manifest, f.At, g, held, allowNonRestored)
}

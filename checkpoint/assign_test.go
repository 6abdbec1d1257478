package checkpoint

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/state"
)

const assignGroups = 16

// graph makes a JobGraph of vertices "uid,uid/parallelism", numbered in the order given.
func graph(vertices ...string) *jobgraph.JobGraph {
	g := &jobgraph.JobGraph{Name: "words"}
	for i, text := range vertices {
		chain, p, _ := strings.Cut(text, "/")
		v := &jobgraph.Vertex{ID: flow.VertexID(i), MaxParallelism: assignGroups}
		fmt.Sscan(p, &v.Parallelism)
		for uid := range strings.SplitSeq(chain, ",") {
			v.Steps = append(v.Steps, operators.Step{UID: uid})
		}
		g.Vertices = append(g.Vertices, v)
	}
	return g
}

// checkpointOf writes a checkpoint of g. Operators called count… have keyed state, list… a list, map… nothing; every
// subtask has its own section. src is a source.
func checkpointOf(t *testing.T, s Store, g *jobgraph.JobGraph) *Found {
	t.Helper()
	m := &Manifest{Job: "words", Run: "r", ID: 7, Sources: []SourceState{{UID: "src"}}}
	for _, v := range g.Vertices {
		vs := VertexState{ID: v.ID, UIDs: v.UIDs(), Parallelism: v.Parallelism, MaxParallelism: v.MaxParallelism}
		for i := range v.Parallelism {
			snap := &state.Snapshot{}
			snap.AddBytes(state.Section{Operator: v.UIDs()[0], Name: "watermark", Kind: state.Task, Format: "f"}, []byte("w"))
			for _, uid := range v.UIDs() {
				groups := flow.Range(i, v.Parallelism, v.MaxParallelism)
				for k := groups.From; k < groups.To && strings.HasPrefix(uid, "count"); k++ {
					snap.AddBytes(state.Section{Operator: uid, Name: "n", Kind: state.Keyed, Format: "f", KeyGroup: k}, fmt.Appendf(nil, "%s %d", uid, k))
				}
				if strings.HasPrefix(uid, "list") {
					snap.AddBytes(state.Section{Operator: uid, Name: "l", Kind: state.Split, Format: "f"}, fmt.Appendf(nil, "%s of %d", uid, i))
				}
			}
			id := flow.SubtaskID{Vertex: v.ID, Index: i}
			file := StateFile(id, 1)
			w, err := s.Create(FileName("words", m.ID, file))
			if err != nil {
				t.Fatal(err)
			}
			size, sum, err := snap.WriteFile(w)
			if err := errors.Join(err, w.Commit()); err != nil {
				t.Fatal(err)
			}
			vs.Subtasks = append(vs.Subtasks, SubtaskState{Index: i, Attempt: 1, File: file, Size: size, Sum: Sum(sum), Private: snap.Private()})
		}
		m.Vertices = append(m.Vertices, vs)
	}
	if err := CreateManifest(s, "words", m); err != nil {
		t.Fatal(err)
	}
	return &Found{Dir: "words", At: Directory("words", m.ID), Manifest: m}
}

// restored reads what all subtasks of g are given, as subtasks do.
func restored(t *testing.T, s Store, a *Assignment, g *jobgraph.JobGraph) (all []string) {
	t.Helper()
	for _, v := range g.Vertices {
		for i := range v.Parallelism {
			part := a.Part(flow.SubtaskID{Vertex: v.ID, Index: i})
			r := &state.Restore{Kept: part.Kept}
			for _, name := range part.Files {
				f, err := s.Open(name)
				if err != nil {
					t.Fatal(err)
				}
				file, err := state.OpenSnapshot(name, f, f.Size())
				if err != nil {
					t.Fatal(err)
				}
				r.Files = append(r.Files, file)
				if name == part.Own {
					r.Own = file
				}
			}
			for _, uid := range v.UIDs() {
				err := r.Keyed(uid, "n", "f", flow.Range(i, v.Parallelism, v.MaxParallelism), func(_ int, b []byte) error {
					all = append(all, string(b))
					return nil
				})
				if err != nil {
					t.Fatal(err)
				}
				if i == 0 || part.Kept {
					if err := r.All(uid, "l", "f", func(b []byte) error { all = append(all, string(b)); return nil }); err != nil {
						t.Fatal(err)
					}
				}
			}
		}
	}
	slices.Sort(all)
	return all
}

// Whatever becomes of chains, order and parallelism, every key group and every list arrives once.
func TestAssignFindsStateByOperator(t *testing.T) {
	old := graph("src,map/2", "count,list/3", "count2/2")
	s := NewMemory(nil)
	f := checkpointOf(t, s, old)
	same, err := f.Assign(s, old, false)
	if err != nil {
		t.Fatal(err)
	}
	want := restored(t, s, same, old)
	if len(want) != 2*assignGroups+3 {
		t.Fatalf("%d sections: %q", len(want), want)
	}
	for name, g := range map[string]*jobgraph.JobGraph{
		"rescaled up":         graph("src,map/2", "count,list/8", "count2/5"),
		"rescaled down":       graph("src,map/2", "count,list/1", "count2/1"),
		"other order":         graph("count2/2", "count,list/3", "src,map/2"),
		"not chained":         graph("src/2", "map/2", "count/3", "list/3", "count2/2"),
		"chained":             graph("src,map/2", "count,list,count2/4"),
		"chained across":      graph("src/1", "list,count2/3", "count,map/2"),
		"operators added":     graph("new/1", "src,new2,map/2", "count,new3,list/3", "new4,count2/2"),
		"a stateless removed": graph("src/2", "count,list/3", "count2/2"),
	} {
		a, err := f.Assign(s, g, false)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if got := restored(t, s, a, g); !slices.Equal(got, want) {
			t.Errorf("%s: %q, want %q", name, got, want)
		}
		if len(a.Dropped) != 0 || strings.HasPrefix(name, "operators added") != (len(a.Added) == 4) {
			t.Errorf("%s: added %q, dropped %q", name, a.Added, a.Dropped)
		}
	}
}

// TestPart: a subtask that goes on as it was opens its own file, and those that have more than their writers need.
// A manifest lists inner operators, unless an earlier release has written it.
func TestAssignFollowsInnerOperators(t *testing.T) {
	s := NewMemory(nil)
	listed, unlisted := checkpointOf(t, s, graph("src,list/1", "count/1")), checkpointOf(t, NewMemory(nil), graph("src/1", "count/1"))
	g := graph("src/1", "count/1")
	g.Coordination = new(jobgraph.Coordination)
	if _, err := listed.Assign(s, g, false); err == nil || !strings.Contains(err.Error(), `state of "list"`) {
		t.Errorf("without the operator: %v", err)
	}
	g.Vertices[1].Inner = []string{"list"}
	for _, f := range []*Found{listed, unlisted} {
		a, err := Assign(f.Manifest, f.At, g, nil, false)
		if err != nil {
			t.Fatal(err)
		}
		if stayed, moved := a.Part(flow.SubtaskID{}), a.Part(flow.SubtaskID{Vertex: 1}); !stayed.Kept || moved.Kept || len(moved.Files) != 2 {
			t.Errorf("from %v: %+v and %+v", f.Manifest.Vertices[0].UIDs, stayed, moved)
		}
	}
}

func TestPart(t *testing.T) {
	old := graph("count,list/3")
	f := checkpointOf(t, NewMemory(nil), old)
	subtasks := f.Manifest.Vertices[0].Subtasks
	subtasks[1].Private = false
	f.Manifest.Vertices[0].Watermark = 5
	opened := func(g *jobgraph.JobGraph, index int) (files string, p Part) {
		t.Helper()
		a, err := Assign(f.Manifest, "", g, nil, false)
		if err != nil {
			t.Fatal(err)
		}
		p = a.Part(flow.SubtaskID{Vertex: g.Vertices[0].ID, Index: index})
		for i := range subtasks {
			if slices.Contains(p.Files, subtasks[i].File) {
				files += strconv.Itoa(i)
			}
		}
		return files, p
	}
	for index, want := range []string{"01", "1", "12"} {
		if files, p := opened(old, index); files != want || !p.Kept || p.Own != subtasks[index].File || p.Watermark != 5 || len(p.Files) != len(want) {
			t.Errorf("subtask %d opens %s: %+v", index, files, p)
		}
	}
	if files, p := opened(graph("count,list/2"), 0); files != "012" || p.Kept || p.Own != "" {
		t.Errorf("rescaled, it opens %s: %+v", files, p)
	}
}

// TestSmallestWatermark: a manifest has the one that all subtasks of a vertex had passed.
func TestSmallestWatermark(t *testing.T) {
	p := newPending(1, flow.Periodic, 0, &Plan{Vertices: []PlanVertex{{ID: 1, MaxParallelism: assignGroups, Attempts: []flow.Attempt{1, 1, 1}}}}, nil)
	p.acks[0] = []*AckInfo{{Watermark: 7}, {Watermark: -3}, {Watermark: 9}}
	m, err := p.manifest(Job{Name: "words", Run: "r"}, 1)
	if err != nil || m.Vertices[0].Watermark != -3 {
		t.Errorf("%+v, %v", m, err)
	}
}

func TestAssignRefuses(t *testing.T) {
	s := NewMemory(nil)
	f := checkpointOf(t, s, graph("src,map/2", "count,list/3", "count2/2"))
	more := func(g *jobgraph.JobGraph, vertex int) *jobgraph.JobGraph {
		g.Vertices[vertex].MaxParallelism = 32
		return g
	}
	for name, c := range map[string]struct {
		g     *jobgraph.JobGraph
		says  string
		allow bool
	}{
		"keyed state removed":  {graph("src,map/2", "list/3", "count2/2"), `it has state of "count", which the job does not have: give`, false},
		"list renamed":         {graph("src,map/2", "count,lists/3", "count2/2"), `it has state of "list", which the job does not have (new in the job: "lists")`, false},
		"source removed":       {graph("map/2", "count,list/3", "count2/2"), `it has state of "src"`, false},
		"removed and allowed":  {graph("map/2", "count2/3"), "", true},
		"key groups":           {more(graph("src,map/2", "count,list/3", "count2/2"), 1), `operator "count" has 32 key groups and its state was written with 16: set MaxParallelism back to 16`, true},
		"key groups of no use": {more(graph("src,map/2", "count,list/3", "count2/2"), 0), "", false},
	} {
		a, err := f.Assign(s, c.g, c.allow)
		switch {
		case c.says == "" && err != nil, c.says != "" && (!errors.Is(err, ErrIncompatible) || !strings.Contains(err.Error(), c.says)):
			t.Errorf("%s: %v", name, err)
		case name == "removed and allowed" && !slices.Equal(a.Dropped, []string{"src", "count", "list"}):
			t.Errorf("%s: dropped %q", name, a.Dropped)
		}
	}
	// Nothing known: all may be state.
	if _, err := Assign(f.Manifest, f.At, graph("src/2", "count,list/3", "count2/2"), nil, false); !errors.Is(err, ErrIncompatible) {
		t.Error(err)
	}
	// A file that cannot be read is no reason to say that there is no state.
	s.Delete("words/chk-7/1-2-1.state")
	if _, err := f.Assign(s, graph("src,map/2", "list/3", "count2/2"), true); !IsDamage(err) {
		t.Error(err)
	}
}

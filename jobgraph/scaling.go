package jobgraph

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/weirstream/weir/internal/nearest"
	"github.com/weirstream/weir/operators"
)

// Scaling is the parallelism that single operators were given while the job ran. The zero value changes nothing.
type Scaling struct {
	// Operators maps UIDs to parallelism. It takes precedence over Options.Parallelism and Node.Parallelism.
	Operators map[string]int `json:"operators,omitempty"`
	// Apart lists Auto edges, as pairs of UIDs, that keep redistributing although both ends have the same parallelism.
	Apart [][2]string `json:"apart,omitempty"`
}

// IsZero reports whether s changes nothing.
func (s Scaling) IsZero() bool { return len(s.Operators) == 0 && len(s.Apart) == 0 }

func (s Scaling) apart(from, to *Node) bool {
	return slices.Contains(s.Apart, [2]string{from.UID, to.UID})
}

// Options are those that j was made with.
func (j *JobGraph) Options() Options { return j.options }

// With is the same job made with other options.
func (j *JobGraph) With(o Options) (*JobGraph, error) { return j.graph.Job(o) }

// SameLayout reports whether j and k, two graphs of one job, have the same vertices, parallelism and exchanges.
func (j *JobGraph) SameLayout(k *JobGraph) bool {
	return slices.EqualFunc(j.Vertices, k.Vertices, func(a, b *Vertex) bool {
		return a.Parallelism == b.Parallelism && slices.Equal(a.UIDs(), b.UIDs())
	}) && slices.EqualFunc(j.Edges, k.Edges, func(a, b *JobEdge) bool { return a.Strategy == b.Strategy })
}

// CanScaleOperators reports whether the code that runs the job understands Options.Scaling.
func (j *JobGraph) CanScaleOperators() bool { return !j.graph.uniform }

// resolved is the running graph of a JobGraph, with the parallelism and strategies filled in.
type resolved struct {
	nodes   []Node
	edges   []Edge
	changes []bool
	byUID   map[string]int
}

func (j *JobGraph) resolved() *resolved {
	g := j.graph.running()
	nodes, edges, _ := g.resolve(j.options) // j was made of the same
	r := &resolved{nodes: nodes, edges: edges, changes: g.changes(), byUID: map[string]int{}}
	for i := range nodes {
		r.byUID[nodes[i].UID] = i
	}
	return r
}

// tied reports whether both ends of edge i must keep the same parallelism: it is Forward by the job's own choice, or
// redistributing it would reorder a changelog or undo a partitioning that later operators rely on.
func (r *resolved) tied(i int) bool {
	e := &r.edges[i]
	if e.Strategy != operators.Forward {
		return false
	}
	return !e.Auto || e.Tied || r.changes[i] && !r.nodes[e.From].Fixed && !r.nodes[e.To].Fixed
}

// groups numbers the sets of nodes that are connected by the edges for which joined is true.
func (r *resolved) groups(joined func(edge int) bool) []int {
	group := make([]int, len(r.nodes))
	for i := range group {
		group[i] = i
	}
	find := func(i int) int {
		for group[i] != i {
			group[i] = group[group[i]]
			i = group[i]
		}
		return i
	}
	for i := range r.edges {
		if joined(i) {
			a, b := find(r.edges[i].From), find(r.edges[i].To)
			group[max(a, b)] = min(a, b)
		}
	}
	for i := range group {
		group[i] = find(i)
	}
	return group
}

// RescaleOperators is the same job with another parallelism for the operators with these UIDs. Operators that are tied
// to one of them change with it. Like Rescale, it keeps the fingerprint, the UIDs and the key groups.
//
// A chain is split where the parallelism differs. Two vertices that get the same parallelism are chained if they can be,
// unless keepVertices is set: then an exchange stays an exchange, and the vertices keep their numbers.
func (j *JobGraph) RescaleOperators(want map[string]int, keepVertices bool) (*JobGraph, error) {
	r := j.resolved()
	group := r.groups(r.tied)
	asked := map[int]*Node{} // by group
	for _, uid := range slices.Sorted(maps.Keys(want)) {
		i, known := r.byUID[uid]
		if !known {
			return nil, fmt.Errorf("job %s has no operator with the UID %q", j.Name, uid)
		}
		n := &r.nodes[i]
		if want[uid] < 1 {
			return nil, fmt.Errorf("%s: parallelism %d: it must be at least 1", n.Title(), want[uid])
		}
		if other := asked[group[i]]; other != nil && want[other.UID] != want[uid] {
			return nil, fmt.Errorf("%s and %s must have the same parallelism, not %d and %d: the records between them must keep their "+
				"partitioning and order", other.Title(), n.Title(), want[other.UID], want[uid])
		}
		asked[group[i]] = n
	}
	o := j.options
	o.Scaling = Scaling{Operators: map[string]int{}}
	maps.Copy(o.Scaling.Operators, j.options.Scaling.Operators)
	for i := range r.nodes {
		n, by := &r.nodes[i], asked[group[i]]
		switch {
		case by == nil || want[by.UID] == n.Parallelism:
		case n.Fixed && n == by:
			return nil, fmt.Errorf("%s must run with parallelism %d", n.Title(), n.Parallelism)
		case n.Fixed:
			return nil, fmt.Errorf("%s must keep the parallelism of %s, which must run with parallelism %d", by.Title(), n.Title(),
				n.Parallelism)
		default:
			n.Parallelism = want[by.UID]
			o.Scaling.Operators[n.UID] = n.Parallelism
		}
	}
	for _, e := range r.edges {
		from, to := &r.nodes[e.From], &r.nodes[e.To]
		untouched := asked[group[e.From]] == nil && asked[group[e.To]] == nil
		if e.Auto && e.Strategy != operators.Forward && from.Parallelism == to.Parallelism && (keepVertices || untouched) {
			o.Scaling.Apart = append(o.Scaling.Apart, [2]string{from.UID, to.UID})
		}
	}
	for _, n := range j.graph.Nodes {
		if o.Scaling.Operators[n.UID] == n.parallelism(o) {
			delete(o.Scaling.Operators, n.UID)
		}
	}
	if !o.Scaling.IsZero() && !j.CanScaleOperators() {
		return nil, fmt.Errorf("the program of job %s was built with an earlier release of Weir, which cannot change the parallelism of "+
			"single operators: build it again with this release, or rescale the whole job", j.Name)
	}
	return j.graph.Job(o)
}

// Select returns the UIDs of the operators that a user means by a name. It tries an operator's UID, an operator's name,
// a vertex's name, a vertex's number, and then the beginning of an operator's name in any case. A vertex stands for
// its operators that are not Fixed. At each stage, plan names are tried first.
func (j *JobGraph) Select(name string) ([]string, error) {
	r := j.resolved()
	if _, ok := r.byUID[name]; ok {
		return []string{name}, nil
	}
	shown := map[string]string{} // by UID
	for _, v := range j.Vertices {
		for _, s := range v.Steps {
			shown[s.UID] = s.Name
		}
	}
	named := func(is func(string) bool) (uids []string) {
		var titled []string
		for i := range r.nodes {
			if n := &r.nodes[i]; is(n.Name) {
				uids = append(uids, n.UID)
			} else if is(shown[n.UID]) {
				titled = append(titled, n.UID)
			}
		}
		if len(uids) == 0 {
			return titled
		}
		return uids
	}
	uids := named(func(n string) bool { return n == name })
	if len(uids) == 0 {
		for _, v := range j.Vertices {
			if v.Name == name || v.PlanName == name || strconv.Itoa(int(v.ID)) == name {
				return r.ofVertex(v), nil
			}
		}
		uids = named(func(n string) bool { return name != "" && strings.HasPrefix(strings.ToLower(n), strings.ToLower(name)) })
	}
	if len(uids) == 1 {
		return uids, nil
	}
	var names []string
	for _, uid := range uids {
		names = append(names, fmt.Sprintf("%s (UID %s)", shown[uid], uid))
	}
	if len(names) > 0 {
		return nil, fmt.Errorf("%q matches several operators of job %s: %s; give the UID", name, j.Name, listed(names))
	}
	for i := range r.nodes {
		names = append(names, shown[r.nodes[i].UID])
	}
	return nil, fmt.Errorf("job %s has no operator %.80q, only %s%s", j.Name, name, listed(names), nearest.Hint(name, names, ""))
}

// maxListed is how many operators an error names.
const maxListed = 20

func listed(names []string) string {
	if n := len(names); n > maxListed {
		names = append(names[:maxListed:maxListed], fmt.Sprintf("%d more", n-maxListed))
	}
	return strings.Join(names, ", ")
}

// ofVertex lists the operators of v that are not Fixed, or all of them if there is none.
func (r *resolved) ofVertex(v *Vertex) []string {
	uids := slices.DeleteFunc(v.UIDs(), func(uid string) bool { return r.nodes[r.byUID[uid]].Fixed })
	if len(uids) == 0 {
		return v.UIDs()
	}
	return uids
}

// Unit is a set of operators that are connected by Forward edges. Changing their parallelism together leaves the order
// of records between them as it is.
type Unit struct {
	// UIDs are its operators, and Vertices the vertices that begin with one of them, in topological order.
	UIDs     []string
	Vertices []*Vertex
	// MaxParallelism is the smallest of its operators'.
	MaxParallelism int
	// Fixed says that its parallelism cannot change.
	Fixed bool
}

// Units divides the vertices into units, upstream first.
func (j *JobGraph) Units() []*Unit {
	r := j.resolved()
	group := r.groups(func(i int) bool {
		e := &r.edges[i]
		return r.tied(i) || e.Strategy == operators.Forward && r.nodes[e.From].Fixed == r.nodes[e.To].Fixed
	})
	var units []*Unit
	of := map[int]*Unit{}
	for _, v := range j.Vertices {
		g := group[r.byUID[v.Steps[0].UID]]
		if of[g] == nil {
			of[g] = &Unit{}
			units = append(units, of[g])
		}
		of[g].Vertices = append(of[g].Vertices, v)
	}
	for i := range r.nodes {
		if n, u := &r.nodes[i], of[group[i]]; u != nil {
			u.UIDs, u.Fixed = append(u.UIDs, n.UID), u.Fixed || n.Fixed
			u.MaxParallelism = min(cmp.Or(u.MaxParallelism, MaxParallelism), n.MaxParallelism)
		}
	}
	return units
}

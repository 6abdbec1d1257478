package web

import (
	"cmp"
	"slices"
)

// topology indexes the edges of a job, which has thousands of vertices if it refreshes many tables. Its maps are by vertex ID.
type topology struct {
	position        map[string]int       // in Job.Vertices
	inputs, outputs map[string][]*Vertex // one for each edge
}

func topologyOf(j *Job) *topology {
	g := &topology{position: map[string]int{}, inputs: map[string][]*Vertex{}, outputs: map[string][]*Vertex{}}
	for i := range j.Vertices {
		g.position[j.Vertices[i].ID] = i
	}
	for _, e := range j.Edges {
		from, hasFrom := g.position[e.From]
		if to, hasTo := g.position[e.To]; hasFrom && hasTo {
			g.inputs[e.To], g.outputs[e.From] = append(g.inputs[e.To], &j.Vertices[from]), append(g.outputs[e.From], &j.Vertices[to])
		}
	}
	return g
}

// upstream returns v and the vertices whose records reach it, in the job's order.
func (g *topology) upstream(v *Vertex) []*Vertex {
	all, seen := []*Vertex{v}, map[string]bool{v.ID: true}
	for i := 0; i < len(all); i++ {
		for _, from := range g.inputs[all[i].ID] {
			if !seen[from.ID] {
				all, seen[from.ID] = append(all, from), true
			}
		}
	}
	return g.ordered(all)
}

// ordered returns some vertices in the job's order, each once.
func (g *topology) ordered(some []*Vertex) []*Vertex {
	byPosition := func(a, b *Vertex) int { return cmp.Compare(g.position[a.ID], g.position[b.ID]) }
	return slices.Compact(slices.SortedFunc(slices.Values(some), byPosition))
}

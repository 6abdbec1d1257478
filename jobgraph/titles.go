package jobgraph

// This file is the one source of the names of running operators and vertices. Each has two. Its Name is for people, and
// is in logs, errors, traces and tools. Its PlanName is for programs, and must not change between releases. They differ
// only for nodes with an About.Title.

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode"
)

// maxVertexName keeps the names of long chains readable, in bytes.
const maxVertexName = 80

// Title is what people call the node, before equal titles are numbered.
func (n *Node) Title() string { return cmp.Or(oneLine(n.About.Title), n.Name) }

// StepNames returns what people call the operators of v, in the order of UIDs.
func (v *Vertex) StepNames() []string {
	names := make([]string, len(v.Steps))
	for i := range v.Steps {
		names[i] = v.Steps[i].Name
	}
	return names
}

// titlesOf returns the title of each node. Equal titles of one part get numbers.
func titlesOf(nodes []Node) []string {
	titles, seen := make([]string, len(nodes)), map[[2]string]int{}
	for i := range nodes {
		n := &nodes[i]
		titles[i] = n.Title()
		key := [2]string{n.About.Part, titles[i]}
		seen[key]++
		if seen[key] > 1 && n.About.Title != "" {
			titles[i] += fmt.Sprintf(" #%d", seen[key])
		}
	}
	return titles
}

// name names the vertices of j and their steps.
func (c *chainer) name(j *JobGraph) {
	titles := titlesOf(c.nodes)
	chains := make([][]int, len(j.Vertices))
	for i, v := range c.vertex {
		chains[v] = append(chains[v], i)
	}
	for id, v := range j.Vertices {
		var planned, major []string
		chain := chains[id]
		for k, i := range chain {
			n := &c.nodes[i]
			v.Steps[k].Name, v.Steps[k].PlanName = titles[i]+c.partSuffix(i), n.Name
			planned = append(planned, n.Name)
			if !n.About.Minor {
				major = append(major, titles[i])
			}
		}
		v.Name, v.PlanName = cmp.Or(chainName(major), titles[chain[0]])+c.partSuffix(chain...), chainName(planned)
	}
}

// partSuffix names the table that some chained nodes compute, unless one of them writes it, and so names it already.
func (c *chainer) partSuffix(chain ...int) string {
	head := c.nodes[chain[0]].About
	if head.Part == "" || head.Title == "" || slices.ContainsFunc(chain, func(i int) bool { return c.nodes[i].About.Writes != "" }) {
		return ""
	}
	return " [" + oneLine(head.Part) + "]"
}

func chainName(names []string) string {
	name := strings.Join(names, " → ")
	if len(name) > maxVertexName && len(names) > 2 {
		name = names[0] + " → … → " + names[len(names)-1]
	}
	return name
}

// oneLine replaces control characters and invalid UTF-8, which a quoted identifier may have.
func oneLine(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return ' '
		}
		return r
	}, text)
}

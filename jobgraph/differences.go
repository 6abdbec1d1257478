package jobgraph

import (
	"errors"
	"fmt"
)

// maxDifferences is how many lines Differences returns at most: a person reads no more, and a message has a limit.
const maxDifferences = 50

// Differences says in what two graphs differ, a line each, with a's value first; none for graphs that are the same in all
// that a person can see, parallelism included. aName and bName say whose graphs they are: the names of two nodes.
func Differences(aName string, a *Description, bName string, b *Description) []string {
	if err := errors.Join(a.check(aName), b.check(bName)); err != nil {
		return []string{err.Error()}
	}
	d := differ{a: a, b: b, aName: aName, bName: bName}
	d.value("job", "name", a.Job, b.Job)
	d.pair()
	d.nodes()
	d.edges()
	if n := len(d.lines); n > maxDifferences {
		d.lines = append(d.lines[:maxDifferences], fmt.Sprintf("and %d more", n-maxDifferences))
	}
	return d.lines
}

// check refuses a description whose edges lead nowhere: it may have come from another process.
func (d *Description) check(name string) error {
	if d == nil {
		return fmt.Errorf("%s gave no description of its graph", name)
	}
	for _, e := range d.Edges {
		if e == nil || min(e.From, e.To) < 0 || max(e.From, e.To) >= len(d.Nodes) {
			return fmt.Errorf("the description of %s's graph is damaged: an edge leads to an operator that it does not have", name)
		}
	}
	return nil
}

type differ struct {
	a, b         *Description
	aName, bName string
	ofA, ofB     []int // the other graph's node that is the same step; -1 for none
	lines        []string
}

func (d *differ) add(format string, args ...any) {
	d.lines = append(d.lines, fmt.Sprintf(format, args...))
}

func (d *differ) value(where, what string, a, b any) {
	if a != b {
		d.add("%s: %s %v vs %v", where, what, a, b)
	}
}

// pair finds which steps are the same: those with the same UID, and of the others those with the same name and kind, whose
// UIDs were made anew when something before them changed.
func (d *differ) pair() {
	d.ofA, d.ofB = nobody(len(d.a.Nodes)), nobody(len(d.b.Nodes))
	d.match(func(n *NodeDescription) string { return n.UID })
	d.match(func(n *NodeDescription) string { return n.Kind + " " + n.Name })
}

func nobody(n int) []int {
	of := make([]int, n)
	for i := range of {
		of[i] = -1
	}
	return of
}

func (d *differ) match(key func(n *NodeDescription) string) {
	free := map[string]int{}
	for k := range d.b.Nodes {
		if d.ofB[k] < 0 {
			free[key(&d.b.Nodes[k])] = k
		}
	}
	for i := range d.a.Nodes {
		k, found := free[key(&d.a.Nodes[i])]
		if d.ofA[i] < 0 && found && d.ofB[k] < 0 {
			d.ofA[i], d.ofB[k] = k, i
		}
	}
}

func (d *differ) nodes() {
	for i, k := range d.ofA {
		n := &d.a.Nodes[i]
		where := "operator " + n.Name
		if k < 0 {
			d.add("%s (%s, UID %s): only on %s", where, n.Kind, n.UID, d.aName)
			continue
		}
		m := &d.b.Nodes[k]
		d.value(where, "name", n.Name, m.Name)
		d.value(where, "kind", n.Kind, m.Kind)
		d.value(where, "UID", n.UID, m.UID)
		d.value(where, "state", quoted(n.State), quoted(m.State))
		d.value(where, "parallelism", n.Parallelism, m.Parallelism)
		d.value(where, "maximum parallelism", n.MaxParallelism, m.MaxParallelism)
		d.value(where, "slot sharing group", n.Group, m.Group)
	}
	for k, i := range d.ofB {
		if n := &d.b.Nodes[k]; i < 0 {
			d.add("operator %s (%s, UID %s): only on %s", n.Name, n.Kind, n.UID, d.bName)
		}
	}
	d.order()
}

// order says so when steps that both have come in another order: they are numbered by it.
func (d *differ) order() {
	last := -1
	for _, k := range d.ofA {
		if k < 0 {
			continue
		}
		if k < last {
			d.add("operator %s: it is wired before %s on %s and after it on %s", d.b.Nodes[k].Name, d.b.Nodes[last].Name, d.bName, d.aName)
			return
		}
		last = k
	}
}

// edges compares edges between steps that both have; those of a step that only one has go without saying.
func (d *differ) edges() {
	taken := make([]bool, len(d.b.Edges))
	for _, e := range d.a.Edges {
		from, to := d.ofA[e.From], d.ofA[e.To]
		if from < 0 || to < 0 {
			continue
		}
		where := d.a.edge(e)
		f := d.b.find(taken, from, to, e)
		if f == nil {
			d.add("%s: only on %s", where, d.aName)
			continue
		}
		d.value(where, "strategy", e.Strategy, f.Strategy)
		d.value(where, "output", e.Output, f.Output)
		d.value(where, "input", e.Input, f.Input)
		changes := e.Record.differences(f.Record)
		for _, c := range changes {
			d.add("%s: record type differs: %s", where, c)
		}
		if len(changes) == 0 {
			d.value(where, "codec", quoted(e.Codec), quoted(f.Codec))
		}
	}
	for k, f := range d.b.Edges {
		if !taken[k] && d.ofB[f.From] >= 0 && d.ofB[f.To] >= 0 {
			d.add("%s: only on %s", d.b.edge(f), d.bName)
		}
	}
}

func (d *Description) edge(e *EdgeDescription) string {
	return fmt.Sprintf("edge %s → %s", d.Nodes[e.From].Name, d.Nodes[e.To].Name)
}

// find takes the edge between two nodes that is most like e.
func (d *Description) find(taken []bool, from, to int, e *EdgeDescription) *EdgeDescription {
	best := -1
	for k, f := range d.Edges {
		if taken[k] || f.From != from || f.To != to {
			continue
		}
		if f.Output == e.Output && f.Input == e.Input {
			best = k
			break
		}
		if best < 0 {
			best = k
		}
	}
	if best < 0 {
		return nil
	}
	taken[best] = true
	return d.Edges[best]
}

package physical

import (
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/exec/matview"
	"github.com/weirstream/weir/sql/internal/logical"
)

// State is found by what it is about, so that a changed query takes it over. A node's UID is made of its kind, the
// tables below it and what its keys are made of. Of a node that keeps whole rows the columns belong to it, as rows of
// other columns cannot be read.
// Several nodes of a job may be alike in all that: then their expressions and their sinks tell them apart.

// keepsRows says whether the state is rows as they came.
func keepsRows(n *logical.Node) bool {
	return n.Meaning != "" && !n.IsSource() && n.Kind != "Sink" && !logical.RestoresParts(n.Kind)
}

// identity is what a node's state is found by.
func (p *Plan) identity(n *logical.Node) string {
	if n.IsSource() || n.Kind == "Sink" || n.Meaning == "" {
		return n.Kind + "\n" + n.Meaning
	}
	id := n.Kind + "\n" + strings.Join(n.Tables(), ", ") + "\n" + p.how(n)
	for i, keys := range n.Keys {
		id += "\n" + logical.Origins(n.Inputs[i], keys)
	}
	if keepsRows(n) {
		id += "\n" + strings.Join(storedColumns(n), "\n")
	}
	return id
}

// storedColumns describes the columns of all inputs of n.
func storedColumns(n *logical.Node) (all []string) {
	for _, in := range n.Inputs {
		for _, c := range in.Columns {
			name := c.Name
			if strings.HasPrefix(name, "$") {
				name = c.Origin()
			}
			all = append(all, name+" "+c.Type.Nullable().String())
		}
	}
	return all
}

// naming gives the nodes of a job their UIDs.
type naming struct {
	*Plan
	serves map[*logical.Node][]string // that each node is for
	alike  map[string][]*logical.Node // by identity
}

func newNaming(p *Plan) *naming {
	g := &naming{Plan: p, serves: map[*logical.Node][]string{}, alike: map[string][]*logical.Node{}}
	for _, s := range p.sinks {
		for _, n := range logical.InputsFirst(s) {
			if _, known := g.serves[n]; !known {
				g.alike[g.identity(n)] = append(g.alike[g.identity(n)], n)
			}
			if !slices.Contains(g.serves[n], s.Text) {
				g.serves[n] = append(g.serves[n], s.Text)
			}
		}
	}
	return g
}

// uid is that of a node. Where several are alike it has a second part.
func (g *naming) uid(n *logical.Node) string {
	if op := logical.OpOf[logical.SinkOp](n); op != nil && op.Stored {
		return matview.StoreUID(n.Text)
	}
	id := g.identity(n)
	if n.Meaning == "" {
		id += n.Text
	}
	uid := n.Kind + "-" + logical.Digest(id)
	if len(g.alike[g.identity(n)]) > 1 && n.Meaning != "" {
		uid += "-" + logical.Digest(strings.Join(g.serves[n], "\n")+"\n"+subplanText(n))
	}
	return uid
}

// format describes the state of a node: what it is about, what it is for, and its parts, a line each. See Changes.
func (g *naming) format(n *logical.Node) string {
	if n.Meaning == "" {
		return ""
	}
	parts := n.Parts
	if keepsRows(n) {
		parts = storedColumns(n)
	}
	return strings.Join(append([]string{n.Meaning, "for " + strings.Join(g.serves[n], ", ")}, parts...), "\n")
}

// how is State.How with the operator's choice. A batch operator restores no state, so it gets a UID of its own.
func (p *Plan) how(n *logical.Node) string {
	how := n.How
	if p.of(n).batch {
		how += ", batch"
	}
	if n.Revised {
		how += ", revised"
	}
	return how
}

// subplanText renders the plan upstream of top, to tell apart nodes of equal identity. UIDs hash this text, so it must
// never change. EXPLAIN has a rendering of its own.
func subplanText(top *logical.Node) string {
	var text strings.Builder
	readers, numbers := countReaders(top), map[*logical.Node]int{}
	var write func(n *logical.Node, depth int)
	write = func(n *logical.Node, depth int) {
		n = n.SkipNames()
		if depth > 0 {
			text.WriteString(strings.Repeat("   ", depth-1) + "+- ")
		}
		if k, known := numbers[n]; known {
			fmt.Fprintf(&text, "Reused(step=[%d])\n", k)
			return
		}
		fmt.Fprintf(&text, "%s(%s)", n.Kind, n.Text)
		if readers[n] > 1 {
			numbers[n] = len(numbers) + 1
			fmt.Fprintf(&text, " step=[%d]", numbers[n])
		}
		text.WriteByte('\n')
		for _, in := range n.Inputs {
			write(in, depth+1)
		}
	}
	write(top, 0)
	return text.String()
}

// countReaders counts the readers of each node upstream of top. It looks through renamings.
func countReaders(top *logical.Node) map[*logical.Node]int {
	readers := map[*logical.Node]int{}
	for _, n := range logical.InputsFirst(top) {
		for _, in := range n.Inputs {
			if n.SkipNames() == n {
				readers[in.SkipNames()]++
			}
		}
	}
	return readers
}

package plan

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Explain is the plan as a tree of steps, the last first. A step that several read is written once, and named by its number elsewhere.
// With changelog it says which steps take rows away again.
func (n *Node) Explain(changelog bool) string { return n.explain(changelog, true) }

// explain leaves out, without lives, for how long state is kept and what sources have taken over: steps are told apart by the rest.
func (n *Node) explain(changelog, lives bool) string {
	e := explainer{changelog: changelog, lives: lives, readers: map[*Node]int{}, numbers: map[*Node]int{}}
	e.count(n)
	e.write(n, 0)
	return e.String()
}

type explainer struct {
	strings.Builder
	changelog bool
	lives     bool
	readers   map[*Node]int
	numbers   map[*Node]int
}

// real leaves out steps that only name columns.
func (n *Node) real() *Node {
	for n.Kind == "Names" {
		n = n.Inputs[0]
	}
	return n
}

func (e *explainer) count(n *Node) {
	n = n.real()
	if e.readers[n]++; e.readers[n] == 1 {
		for _, in := range n.Inputs {
			e.count(in)
		}
	}
}

func (e *explainer) write(n *Node, depth int) {
	n = n.real()
	if depth > 0 {
		e.WriteString(strings.Repeat("   ", depth-1) + "+- ")
	}
	if k, known := e.numbers[n]; known {
		fmt.Fprintf(e, "Reused(step=[%d])\n", k)
		return
	}
	e.WriteString(n.Kind)
	text := n.Text
	if e.lives {
		text = strings.Join(append([]string{text}, n.pushed...), ", ")
	}
	if e.changelog {
		mode := "changelogMode=[I]"
		if n.changes {
			mode = "changelogMode=[I,UB,UA,D]"
		}
		if text != "" {
			text += ", "
		}
		text += mode
	}
	if e.lives && slices.Max(append(n.lives, 0)) > 0 {
		if text != "" {
			text += ", "
		}
		text += "stateTTL=["
		for i, ttl := range n.lives {
			if i > 0 {
				text += ", "
			}
			text += (time.Duration(ttl) * time.Millisecond).String()
		}
		text += "]"
	}
	fmt.Fprintf(e, "(%s)", text)
	if e.readers[n] > 1 {
		e.numbers[n] = len(e.numbers) + 1
		fmt.Fprintf(e, " step=[%d]", e.numbers[n])
	}
	e.WriteByte('\n')
	for _, in := range n.Inputs {
		e.write(in, depth+1)
	}
}

package jobgraph

import (
	"fmt"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/operators"
)

// Wiring is a Graph without its code, as data: what the master of a job needs that runs in another process than the program. The
// graph made of it has the fingerprint, regions, slots and channels of the program's own.
type Wiring struct {
	Name  string       `json:"name"`
	Nodes []WiringNode `json:"nodes"`
	Edges []WiringEdge `json:"edges"`
	// Scaling says that the program understands Options.Scaling, and reports which edges are tied.
	Scaling bool `json:"scaling,omitempty"`
	Staged  bool `json:"staged,omitempty"`
}

// WiringNode is a Node.
type WiringNode struct {
	Kind           string        `json:"kind"`
	Name           string        `json:"name"`
	UID            string        `json:"uid"`
	Parallelism    int           `json:"parallelism,omitempty"`
	Fixed          bool          `json:"fixed,omitempty"`
	MaxParallelism int           `json:"maxParallelism,omitempty"`
	Group          string        `json:"group,omitempty"`
	NoChainBefore  bool          `json:"noChainBefore,omitempty"`
	NoChainAfter   bool          `json:"noChainAfter,omitempty"`
	Format         string        `json:"format,omitempty"`
	Place          string        `json:"place,omitempty"`
	CleansUp       bool          `json:"cleansUp,omitempty"`
	Source         *WiringSource `json:"source,omitempty"`
	Revision       Revision      `json:"revision,omitempty"`
	Collects       []int         `json:"collects,omitempty"`
	// FeedbackInput is Feedback.Input, which is never 0; 0 for no feedback.
	FeedbackInput     int    `json:"feedbackInput,omitempty"`
	FeedbackStreaming bool   `json:"feedbackStreaming,omitempty"`
	Unbounded         string `json:"unbounded,omitempty"`
	// Title and Minor are those of About.
	Title string `json:"title,omitempty"`
	Minor bool   `json:"minor,omitempty"`
}

// WiringSource is a Source, and how its enumerator deals out splits.
type WiringSource struct {
	Bounded    bool                  `json:"bounded"`
	Assignment connectors.Assignment `json:"assignment"`
}

// WiringEdge is an Edge.
type WiringEdge struct {
	From     int                `json:"from"`
	Output   int                `json:"output,omitempty"`
	To       int                `json:"to"`
	Input    int                `json:"input,omitempty"`
	Strategy operators.Strategy `json:"strategy"`
	Auto     bool               `json:"auto,omitempty"`
	Tied     bool               `json:"tied,omitempty"`
	Changes  bool               `json:"changes,omitempty"`
	Layout   Layout             `json:"layout,omitempty"`
	Format   string             `json:"format,omitempty"`
	Revision Revision           `json:"revision,omitempty"`
}

// Wiring takes the code off g. It asks each source for an enumerator, and closes it again.
func (g *Graph) Wiring() (*Wiring, error) {
	w := &Wiring{Name: g.Name, Scaling: true, Staged: g.Staged}
	for _, n := range g.Nodes {
		wn := WiringNode{
			Kind: n.Kind, Name: n.Name, UID: n.UID, Parallelism: n.Parallelism, Fixed: n.Fixed, MaxParallelism: n.MaxParallelism,
			Group: n.Group, NoChainBefore: n.NoChainBefore, NoChainAfter: n.NoChainAfter, Format: n.Format, Place: n.Place, CleansUp: n.CleanUp != nil,
			Revision: n.Revision, Collects: n.Collects, Unbounded: n.Unbounded, Title: n.About.Title, Minor: n.About.Minor,
		}
		if n.Feedback != nil {
			wn.FeedbackInput, wn.FeedbackStreaming = n.Feedback.Input, n.Feedback.Streaming
		}
		if n.Source != nil {
			e, err := n.Source.Enumerator()
			if err != nil {
				return nil, fmt.Errorf("source %s: %w", n.Name, err)
			}
			wn.Source = &WiringSource{Bounded: n.Source.Bounded, Assignment: e.Assignment()}
			if err := e.Close(); err != nil {
				return nil, fmt.Errorf("source %s: %w", n.Name, err)
			}
		}
		w.Nodes = append(w.Nodes, wn)
	}
	for _, e := range g.Edges {
		w.Edges = append(w.Edges, WiringEdge{
			From: e.From, Output: e.Output, To: e.To, Input: e.Input, Strategy: e.Strategy, Auto: e.Auto, Layout: e.Record.Layout, Format: e.Record.Format,
			Revision: e.Revision, Tied: e.Tied, Changes: e.Record.Changes,
		})
	}
	return w, nil
}

// Graph is the graph of w. enumerator makes that of the source with this UID. Operators cannot be made: New is nil, and so is CleanUp.
func (w *Wiring) Graph(enumerator func(uid string, a connectors.Assignment) (connectors.Enumerator, error)) (*Graph, error) {
	g := &Graph{Name: w.Name, Staged: w.Staged, uniform: !w.Scaling}
	for _, n := range w.Nodes {
		node := &Node{
			Kind: n.Kind, Name: n.Name, UID: n.UID, Parallelism: n.Parallelism, Fixed: n.Fixed, MaxParallelism: n.MaxParallelism,
			Group: n.Group, NoChainBefore: n.NoChainBefore, NoChainAfter: n.NoChainAfter, Format: n.Format, Place: n.Place,
			Revision: n.Revision, Collects: n.Collects, Unbounded: n.Unbounded, About: About{Title: n.Title, Minor: n.Minor},
		}
		if n.FeedbackInput > 0 {
			node.Feedback = &Feedback{Input: n.FeedbackInput, Streaming: n.FeedbackStreaming}
		}
		if s := n.Source; s != nil {
			node.Source = &Source{Bounded: s.Bounded, Enumerator: func() (connectors.Enumerator, error) { return enumerator(n.UID, s.Assignment) }}
		}
		g.AddNode(node)
	}
	for i, e := range w.Edges {
		if min(e.From, e.To) < 0 || max(e.From, e.To) >= len(w.Nodes) || e.From >= e.To {
			return nil, fmt.Errorf("job %s: edge %d leads from operator %d to operator %d of %d: its wiring is damaged", w.Name, i, e.From, e.To,
				len(w.Nodes))
		}
		g.AddEdge(&Edge{
			From: e.From, Output: e.Output, To: e.To, Input: e.Input, Strategy: e.Strategy, Auto: e.Auto, Tied: e.Tied,
			Record: Record{Layout: e.Layout, Format: e.Format, Changes: e.Changes}, Revision: e.Revision,
		})
	}
	return g, nil
}

package jars

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/stream"
)

// inQuery is the From or To of an edge between a chain and a Query.
const inQuery = -1

// Query is a part of a job that Weir's SQL operators run. In Flink's graph it is one node: see SqlNode.java.
type Query struct {
	Script string `json:"script,omitempty"`
	// Length is that of Script, in bytes, where that follows the JSON of a plan.
	Length int `json:"length,omitempty"`
	// Files are those of its functions.
	Files []File `json:"files,omitempty"`
	// Tables is the planner's description of the tables that the JVM reads and writes.
	Tables json.RawMessage `json:"tables"`
	// Own marks the query of the statement that has started the job.
	Own bool `json:"own,omitempty"`
}

// PlannedQuery has the operators of a Query.
type PlannedQuery struct {
	Graph   *jobgraph.Graph
	Ports   []Port
	Lookups []*Lookup
}

// Port is an operator of a query that takes Records from a chain, or emits them to one.
type Port struct {
	Node *jobgraph.Node
	// Output says that it emits them, and Changes that their order matters.
	Output, Changes bool
	// Bounded says that the sources of the records that it takes end, even if they are functions, which do not tell.
	Bounded bool
}

// Record is a serialized element that passes between a port and a chain.
type Record = record

// PlanQuery plans a query of the plan planText. Package tablebridge sets it.
var PlanQuery = func(_ Query, _ string) (PlannedQuery, error) {
	return PlannedQuery{}, errors.New("the job has SQL, and this binary has none: build it with -tags weir_lean,weir_sql, or without tags")
}

// BuildWith is Build in the process that has planned the job's own query.
func (j Job) BuildWith(own PlannedQuery) (*stream.Job, error) {
	job := j.plan.javaPart()
	return job, j.plan.addQueries(job.Graph(), j.Plan, &own)
}

// encode returns a line of JSON, and then the scripts as they are. Escapes would hide their secrets from the masking
// and the authorization of a job's parameters.
func (p *plan) encode() ([]byte, error) {
	bare, scripts := *p, ""
	bare.Queries = nil
	for _, q := range p.Queries {
		scripts += "\n" + q.Script
		q.Script, q.Length = "", len(q.Script)
		bare.Queries = append(bare.Queries, q)
	}
	text, err := json.Marshal(&bare)
	return append(text, scripts...), err
}

func (p *plan) decode(text string) error {
	in := json.NewDecoder(strings.NewReader(text))
	if err := in.Decode(p); err != nil {
		return err
	}
	text = text[in.InputOffset():]
	for i, q := range p.Queries {
		if q.Length < 0 || q.Length >= len(text) {
			return errors.New("a script is cut short")
		}
		p.Queries[i].Script, text = text[1:1+q.Length], text[1+q.Length:]
	}
	if strings.TrimSpace(text) != "" {
		return errors.New("there is text after its end")
	}
	return nil
}

// hasQueries also reads a plan from the API, whose scripts have other lengths because their secrets are masked.
func hasQueries(planText string) bool {
	var p plan
	return json.NewDecoder(strings.NewReader(planText)).Decode(&p) == nil && len(p.Queries) > 0
}

// files returns each file that the nodes need once.
func (p *plan) files() []File {
	all := append([]File{p.Jar, p.Graph}, p.Libraries...)
	for _, q := range p.Queries {
		for _, f := range q.Files {
			if !slices.ContainsFunc(all, func(known File) bool { return known.Digest == f.Digest }) {
				all = append(all, f)
			}
		}
	}
	return all
}

// countQueryEdge reports whether e is a valid edge of a query, and then adds it to the counts of parsePlan.
func (p *plan) countQueryEdge(e edge, outputs []int, fed []bool) bool {
	switch vertices := uint(len(p.Vertices)); {
	case uint(e.Query) >= uint(len(p.Queries)):
		return false
	case e.From == inQuery && uint(e.To) < vertices && e.Input == 0:
		fed[e.To] = true
	case e.To == inQuery && uint(e.From) < vertices && e.Output == outputs[e.From]:
		outputs[e.From]++
	default:
		return false
	}
	return true
}

// addQueries completes the graph of javaPart. own may be nil.
func (p *plan) addQueries(g *jobgraph.Graph, planText string, own *PlannedQuery) (err error) {
	for i, q := range p.Queries {
		var planned PlannedQuery
		if q.Own && own != nil {
			planned = *own
		} else if planned, err = PlanQuery(q, planText); err != nil {
			return err
		}
		if planned.Graph.Staged {
			return errors.New("a job with the operators of a jar cannot have blocking shuffles: RESET 'execution.batch-shuffle-mode'")
		}
		for number, l := range planned.Lookups {
			*l = Lookup{p, i, number}
		}
		merge(g, planned.Graph)
		if err := p.connect(g, i, planned.Ports); err != nil {
			return err
		}
	}
	return sortNodes(g)
}

// merge moves the operators of part into g. A UID that is taken gets a number.
func merge(g, part *jobgraph.Graph) {
	first := len(g.Nodes)
	for _, n := range part.Nodes {
		for uid, i := n.UID, 2; slices.ContainsFunc(g.Nodes, func(other *jobgraph.Node) bool { return other.UID == n.UID }); i++ {
			n.UID = fmt.Sprintf("%s-%d", uid, i)
		}
		g.AddNode(n)
	}
	for _, e := range part.Edges {
		e.From, e.To = e.From+first, e.To+first
		g.AddEdge(e)
	}
	g.Warnings = append(g.Warnings, part.Warnings...)
}

var errQueryEdges = errors.New("the plan of the jar does not fit its SQL: submit the job again, with the executable of the nodes")

// connect adds the edge of each port of a query.
func (p *plan) connect(g *jobgraph.Graph, query int, ports []Port) error {
	edges := slices.DeleteFunc(slices.Clone(p.Edges), func(e edge) bool { return e.Query != query || e.From != inQuery && e.To != inQuery })
	slices.SortFunc(edges, func(a, b edge) int { return a.Port - b.Port })
	if len(edges) != len(ports) {
		return errQueryEdges
	}
	for i, e := range edges {
		port := ports[i]
		added := &jobgraph.Edge{From: e.From, Output: e.Output, To: port.Node.ID, Auto: true, Record: edgeRecord()}
		if e.Port != i || port.Output != (e.From == inQuery) {
			return errQueryEdges
		} else if port.Output {
			added.From, added.Output, added.To = port.Node.ID, 0, e.To
		}
		added.Record.Changes, added.Tied = port.Changes, port.Changes && !port.Node.Fixed
		if g.AddEdge(added); port.Bounded {
			markBounded(g, e.From)
		}
	}
	return nil
}

// markBounded applies to the sources upstream of a chain.
func markBounded(g *jobgraph.Graph, chain int) {
	upstream := map[int]bool{chain: true}
	for id := chain; id >= 0; id-- {
		if source := g.Nodes[id].Source; upstream[id] && source != nil {
			source.Bounded = true
		}
		for _, e := range g.Edges {
			upstream[e.From] = upstream[e.From] || e.To == id && upstream[id]
		}
	}
}

// sortNodes numbers the nodes in topological order. It keeps their order if they have one.
func sortNodes(g *jobgraph.Graph) error {
	nodes, visited := g.Nodes, make([]bool, len(g.Nodes))
	var visit func(id int)
	visit = func(id int) {
		if visited[id] {
			return
		}
		visited[id] = true
		for _, e := range g.Edges {
			if e.To == id {
				visit(e.From)
			}
		}
		g.AddNode(nodes[id])
	}
	g.Nodes = nil
	for id := range nodes {
		visit(id)
	}
	for _, e := range g.Edges {
		if e.From, e.To = nodes[e.From].ID, nodes[e.To].ID; e.From >= e.To {
			return errQueryEdges
		}
	}
	return nil
}

package jobgraph

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
)

// Description is what a job's graph is made of, as data: for people, for Differences, and to be sent to another process
// that asks why its own graph has another fingerprint.
type Description struct {
	Job   string             `json:"job"`
	Nodes []NodeDescription  `json:"nodes"`
	Edges []*EdgeDescription `json:"edges"`
}

// NodeDescription is one operator.
type NodeDescription struct {
	UID            string `json:"uid"`
	Name           string `json:"name"`
	Kind           string `json:"kind"`
	State          string `json:"state,omitempty"` // its parameters, and the types of its state
	Parallelism    int    `json:"parallelism"`
	MaxParallelism int    `json:"maxParallelism"`
	Group          string `json:"group"`
	StoredInputs   string `json:"storedInputs,omitempty"` // the rows that an edited join can take over
}

// EdgeDescription is one edge: output Output of node From, an index into Nodes, to input Input of node To.
type EdgeDescription struct {
	From     int    `json:"from"`
	Output   int    `json:"output"`
	To       int    `json:"to"`
	Input    int    `json:"input"`
	Strategy string `json:"strategy"`
	Record   Layout `json:"record,omitempty"`
	Codec    string `json:"codec,omitempty"` // the fingerprint of the codec
}

// Describe describes the job as it is to run.
func (j *JobGraph) Describe() (*Description, error) {
	nodes, edges, err := j.graph.running().resolve(j.options)
	if err != nil {
		return nil, err
	}
	return describe(j.Name, nodes, edges), nil
}

func describe(name string, nodes []Node, edges []Edge) *Description {
	d := &Description{Job: name}
	for i := range nodes {
		n := &nodes[i]
		d.Nodes = append(d.Nodes, NodeDescription{
			UID: n.UID, Name: n.Name, Kind: n.Kind, State: n.Format, StoredInputs: n.StoredInputs,
			Parallelism: n.Parallelism, MaxParallelism: n.MaxParallelism, Group: n.Group,
		})
	}
	for i := range edges {
		e := &edges[i]
		strategy := e.Strategy.String()
		if e.Auto { // what it comes to depends on the parallelism
			strategy = "AUTO"
		}
		d.Edges = append(d.Edges, &EdgeDescription{
			From: e.From, Output: e.Output, To: e.To, Input: e.Input, Strategy: strategy,
			Record: e.Record.Layout, Codec: cmp.Or(e.Record.Released, e.Record.Format),
		})
	}
	return d
}

// Fingerprint names what two nodes must agree on to run a job together, and a checkpoint to be restored without a second
// thought: operators, their state, how they are joined, and the records that travel between them. Names and parallelism
// are not in it (I3). JobGraph.Fingerprint differs from it if the graph has a Revision.
func (d *Description) Fingerprint() string {
	h := sha256.New()
	d.writeTo(h)
	return hex.EncodeToString(h.Sum(nil)[:8])
}

// String is what the fingerprint is made of.
func (d *Description) String() string {
	var b writer
	d.writeTo(&b)
	return string(b)
}

func (d *Description) writeTo(w io.Writer) {
	fmt.Fprintf(w, "job %q\n", d.Job)
	for i, n := range d.Nodes {
		fmt.Fprintf(w, "node %d %q %q %q max %d\n", i, n.UID, n.Kind, n.State, n.MaxParallelism)
	}
	for _, e := range d.Edges {
		fmt.Fprintf(w, "edge %d.%d %d.%d %s record %q codec %q\n", e.From, e.Output, e.To, e.Input, e.Strategy, e.Record, e.Codec)
	}
}

type writer []byte

func (w *writer) Write(p []byte) (int, error) {
	*w = append(*w, p...)
	return len(p), nil
}

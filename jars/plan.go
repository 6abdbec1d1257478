package jars

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"reflect"
	"slices"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/stream"
)

// JobName is the name of the graph of every jar's job. It is in savepoints, which a job of another name must be able to take.
const JobName = "flink-jar"

// planVersion covers the plan, and the serialized Graph of Graph.java. A cluster stores both with a job.
// Version 3 has added the encryption of the Graph, and master hooks.
const planVersion, oldestPlanVersion = 3, 2

// plan lets a node schedule a job without Java. Planner.java writes the vertices and edges.
type plan struct {
	Version int  `json:"version"`
	Jar     File `json:"jar"`
	// Release is that of the SDK.
	Release string `json:"flink"`
	// FlinkSavepoint is the initial state of the job until it has a checkpoint, and FlinkCheckpoint is its ID.
	FlinkSavepoint  string `json:"flinkSavepoint,omitempty"`
	FlinkCheckpoint int64  `json:"flinkCheckpoint,omitempty"`
	// Graph is a zip file with the serialized operators and the cached files. It is encrypted, because they have passwords.
	Graph File `json:"graph"`
	// Java has the settings of the workers' JVMs.
	Java map[string]string `json:"java,omitempty"`
	// Batch says that the job is in the BATCH mode, and so takes only its last checkpoint.
	Batch bool `json:"batch,omitempty"`
	// BufferTimeout is the shortest of any edge, in milliseconds. No chain holds its input for longer.
	BufferTimeout int64 `json:"bufferTimeout,omitempty"`
	// Vertices are in topological order.
	Vertices []vertex `json:"vertices"`
	Edges    []edge   `json:"edges"`
	// OnFlink has the operators that differ on Flink, by ID.
	OnFlink map[string]flinkOperator `json:"onFlink,omitempty"`
	// Libraries are those of the Program, and the jars of ADD JAR.
	Libraries []File `json:"libraries,omitempty"`
	// Queries are the parts of the job that Weir's SQL operators run.
	Queries []Query `json:"queries,omitempty"`
}

// vertex is a chain of Flink's operators.
type vertex struct {
	// UID is Flink's ID of the first operator: the hash of its uid, or of its place in the graph.
	UID  string `json:"uid"`
	Name string `json:"name"`
	// Parallelism is 0 for that of the job.
	Parallelism    int    `json:"parallelism"`
	Fixed          bool   `json:"fixed,omitempty"`
	MaxParallelism int    `json:"maxParallelism"`
	Group          string `json:"group"`
	Sink           bool   `json:"sink,omitempty"`
	Source         bool   `json:"source,omitempty"`
	Bounded        bool   `json:"bounded,omitempty"`
	// Coordinated says that an operator has an OperatorCoordinator or a master hook.
	Coordinated bool `json:"coordinated,omitempty"`
	// Keyed are the IDs of the operators with keyed state, in the order of their tables.
	Keyed []string `json:"keyed,omitempty"`
	// Operators are the IDs of all operators, beginning with UID, and Coordinators of those that have one. Plans of
	// earlier releases have neither.
	Operators    []string `json:"operators,omitempty"`
	Coordinators []string `json:"coordinators,omitempty"`
}

// owner returns the UID under which an operator's state is stored: its own, so that the state follows it into another
// chain, or that of the chain if the plan does not list it.
func (v *vertex) owner(operator string) string {
	if slices.Contains(v.Operators, operator) {
		return operator
	}
	return v.UID
}

// coordinatedUIDs returns those under which the job's coordinator stores state for the vertex.
func (v *vertex) coordinatedUIDs() []string {
	if (v.Source || v.Coordinated && v.Operators == nil) && !slices.Contains(v.Coordinators, v.UID) {
		return append([]string{v.UID}, v.Coordinators...)
	}
	return v.Coordinators
}

// edge has an output of its own. The outputs of a vertex are numbered in the order of its edges.
type edge struct {
	From     int    `json:"from"`
	Output   int    `json:"output"`
	To       int    `json:"to"`
	Input    int    `json:"input"`
	Strategy string `json:"strategy"`
	// Query and Port are the other end of an edge whose From or To is inQuery.
	Query int `json:"query,omitempty"`
	Port  int `json:"port,omitempty"`
}

// maxInputs is that of Flink's MultipleInputStreamOperator.
const maxInputs = 64

// record is what Flink's serializer has made of a value. Group is its key group on an edge with keys (I2), and its
// channel after partitionCustom.
type record struct {
	Group uint16
	Data  []byte
}

func init() { codec.FixName[record]("jars.record") }

var strategies = map[string]operators.Strategy{
	"FORWARD": operators.Forward, "HASH": operators.Hash, "REBALANCE": operators.Rebalance, "RESCALE": operators.Rescale,
	"SHUFFLE": operators.Shuffle, "BROADCAST": operators.Broadcast, "GLOBAL": operators.First, "CUSTOM": operators.Custom,
}

// groupHash returns a hash that flow.KeyGroup maps to group, and that has as much of rest as that allows.
func groupHash(group, groups int, rest uint64) uint64 {
	n := uint64(groups)
	first, width := (uint64(group)<<32+n-1)/n, 1<<32/n
	return (first+rest>>32%width)<<32 | rest&(1<<32-1)
}

// groupRoute returns the hash function of an edge with keys. It aims at the middle of the group's range, which spares
// groupHash's divisions: up to 32,768 groups, the rounding error stays below half a range.
func groupRoute(groups int) func(*record) uint64 {
	width := 1 << 32 / uint64(groups)
	return func(r *record) uint64 { return (uint64(r.Group)*width + width/2) << 32 }
}

func parsePlan(text string) (*plan, error) {
	p := new(plan)
	if err := p.decode(text); err != nil {
		return nil, fmt.Errorf("cannot parse the plan of a jar: %w; submit the jar with the command run FILE.jar", err)
	}
	if p.Version < oldestPlanVersion || p.Version > planVersion {
		return nil, fmt.Errorf("the plan of the jar has version %d, and this release runs version %d: submit the jar with the "+
			"executable of the nodes", p.Version, planVersion)
	}
	if slices.ContainsFunc(p.files(), func(f File) bool { return !f.valid() }) {
		return nil, errors.New("the plan of the jar lacks the digest or the size of a file")
	}
	if releases[major(p.Release)] != p.Release || p.Release == "" {
		return nil, fmt.Errorf("the plan of the jar needs the SDK of Flink %q, which this release does not have", p.Release)
	}
	outputs, fed := make([]int, len(p.Vertices)), make([]bool, len(p.Vertices))
	for _, e := range p.Edges {
		if p.countQueryEdge(e, outputs, fed) {
			continue
		}
		_, known := strategies[e.Strategy]
		if !known || e.From < 0 || e.From >= e.To || e.To >= len(p.Vertices) || e.Output != outputs[e.From] || uint(e.Input) >= maxInputs {
			return nil, fmt.Errorf("the plan of the jar has the invalid edge %+v", e)
		}
		outputs[e.From]++
		fed[e.To] = true
	}
	for i, v := range p.Vertices {
		if v.Source == fed[i] || v.MaxParallelism < 1 {
			return nil, fmt.Errorf("the plan of the jar has the invalid vertex %q", v.Name)
		}
	}
	return p, nil
}

// Digests returns those of the files that a plan refers to, or nothing if it is invalid.
func Digests(planText string) []string {
	p, err := parsePlan(planText)
	if err != nil { // building the job reports an invalid plan
		return nil
	}
	var all []string
	for _, f := range p.files() {
		all = append(all, f.Digest)
	}
	return all
}

// Identity returns the part of a plan that is the same each time a program is planned. The serialized operators are
// not: they contain random IDs.
func Identity(planText string) string {
	p, err := parsePlan(planText)
	if err != nil { // building the job reports an invalid plan
		return planText
	}
	p.Graph, p.Jar.Path = File{}, "" // a node plans a copy of the jar in a temporary directory
	for i := range p.Vertices {      // the plans of earlier releases lack them
		p.Vertices[i].Operators, p.Vertices[i].Coordinators = nil, nil
	}
	p.Version, p.OnFlink, p.BufferTimeout = oldestPlanVersion, nil, 0
	identity, _ := json.Marshal(p) // it was parsed from JSON
	return string(identity)
}

// FlinkSavepoint returns the savepoint of Flink that a plan restores, as it was given; "" for none.
func FlinkSavepoint(planText string) string {
	p, err := parsePlan(planText)
	if err != nil { // building the job reports an invalid plan
		return ""
	}
	return p.FlinkSavepoint
}

// Build returns the job of a Job.Plan. It needs neither Java nor the job's files.
func Build(planText string) (*stream.Job, error) {
	p, err := parsePlan(planText)
	if err != nil {
		return nil, err
	}
	job := p.javaPart()
	return job, p.addQueries(job.Graph(), planText, nil)
}

// javaPart returns the job without its queries.
func (p *plan) javaPart() *stream.Job {
	job := stream.NewJob(JobName)
	coordination := &jobgraph.Coordination{Start: p.startCoordinator, Results: p.newResults, IsResult: isResult}
	job.Graph().Coordination = coordination
	for i, v := range p.Vertices {
		job.Graph().AddNode(p.node(i))
		coordination.UIDs = append(coordination.UIDs, v.coordinatedUIDs()...)
	}
	for _, e := range p.Edges {
		if e.From == inQuery || e.To == inQuery {
			continue
		}
		added := &jobgraph.Edge{
			From: e.From, Output: e.Output, To: e.To, Input: e.Input, Strategy: strategies[e.Strategy],
			Record: edgeRecord(),
		}
		switch groups := p.Vertices[e.To].MaxParallelism; added.Strategy {
		case operators.Hash:
			added.Route = groupRoute(groups)
		case operators.Custom:
			added.Route = func(r *record, _ int) int { return int(r.Group) }
		case operators.Forward: // as in Flink, it rebalances if only one end has the job's parallelism, and that changes
			added.Auto, added.Tied = true, true
		}
		job.Graph().AddEdge(added)
	}
	return job
}

func edgeRecord() jobgraph.Record {
	records := codec.MustFor[record]()
	return jobgraph.Record{
		Layout: jobgraph.LayoutOf(reflect.TypeFor[record]()), Batches: codec.BatchOf(records), Format: records.Fingerprint(),
	}
}

func (p *plan) node(index int) *jobgraph.Node {
	v := &p.Vertices[index]
	n := &jobgraph.Node{
		Kind: "chain", Name: v.Name, UID: v.UID, Parallelism: v.Parallelism, Fixed: v.Fixed, MaxParallelism: v.MaxParallelism,
		Group: v.Group, NoChainBefore: true, NoChainAfter: true, Check: func() error { return nil },
		New:  func() operators.Operator { return newChain(p, index) },
		Text: recordText,
	}
	if len(v.Operators) > 1 {
		n.Inner = v.Operators[1:]
	}
	if v.Source {
		n.Kind = "source"
		n.New = func() operators.Operator { return newSource(p, index) }
		n.Source = &jobgraph.Source{Bounded: v.Bounded, Enumerator: func() (connectors.Enumerator, error) { return nil, errCoordinated }}
	}
	if p.Batch {
		for input := range max(2, p.inputsOf(index)) {
			n.Collects = append(n.Collects, input)
		}
	}
	if v.Sink {
		n.Kind = "sink"
	}
	return n
}

func (p *plan) inputsOf(vertex int) (inputs int) {
	for _, e := range p.Edges {
		if e.To == vertex {
			inputs = max(inputs, e.Input+1)
		}
	}
	return inputs
}

func (p *plan) parallelisms(of func(uid string) int) (all []int) {
	for _, v := range p.Vertices {
		all = append(all, of(v.UID))
	}
	return all
}

// firstID is Flink's ID of the checkpoint that an attempt starts from, unless its state has another.
func (p *plan) firstID(restored flow.CheckpointID) int64 {
	return cmp.Or(int64(restored), p.FlinkCheckpoint)
}

func (p *plan) launch(job flow.JobID, fetch fetcher, log *slog.Logger) *launch {
	l := &launch{job: job, release: p.Release, jar: p.Jar, graph: p.Graph, libraries: p.Libraries, settings: p.Java, fetch: fetch, log: log}
	if l.stdout, l.stderr = os.Stdout, os.Stderr; fetch != nil {
		l.stderr = &logWriter{log: log}
	}
	return l
}

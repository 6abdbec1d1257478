package stream

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"reflect"
	"strings"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/operators"
)

// Job is a graph of operators under construction. It is not safe for concurrent use.
type Job struct {
	graph jobgraph.Graph
	names map[string]bool
	kinds map[string]int
	uids  map[string]int // number of operators per generated UID
	errs  []error
	sides map[*jobgraph.Node][]operators.SideOutput // outputs 1, 2, … of the operators that have any
	stray bool                                      // holds operators downstream of a zero Stream; never built

	timeless []*jobgraph.Node // the sources with NoWatermarks

	batchMode  bool
	batchForms map[*jobgraph.Node]batchForm // of the operators that batch mode replaces
}

// NewJob returns an empty job. The name distinguishes its checkpoints from those of other jobs.
func NewJob(name string) *Job {
	return &Job{
		graph: jobgraph.Graph{Name: name}, names: map[string]bool{}, kinds: map[string]int{}, uids: map[string]int{},
		sides: map[*jobgraph.Node][]operators.SideOutput{}, batchForms: map[*jobgraph.Node]batchForm{},
	}
}

// strayJob collects the operators downstream of a stream that belongs to no job.
func strayJob() *Job {
	j := NewJob("stray")
	j.stray = true
	return j
}

// Name returns the job's name.
func (j *Job) Name() string { return j.graph.Name }

// Graph returns the job's graph, for packages that add untyped operators, such as sql/plan. Each node needs a Name, a
// UID and a Check, and each edge must lead to a node that was added after its origin.
func (j *Job) Graph() *jobgraph.Graph { return &j.graph }

// Build validates the job and returns its graph, which can run at any parallelism. The error lists every problem, each
// with the name of its operator.
//
// Operators downstream of a zero Stream belong to no job. Build reports them only if they are connected to a stream of
// this job.
func (j *Job) Build() (*jobgraph.Graph, error) {
	var errs []error
	if j.graph.Name == "" || strings.ContainsAny(j.graph.Name, "/\\ \t\n") {
		errs = append(errs, fmt.Errorf("NewJob: the name %q must not be empty or contain spaces or slashes: it is used as "+
			"a directory name", j.graph.Name))
	}
	errs = append(errs, j.errs...)
	sinks := false
	for i, n := range j.graph.Nodes {
		used := n.Kind == kindSink
		sinks = sinks || used
		for _, e := range j.graph.Edges {
			used = used || e.From == i
		}
		if !used && len(j.errs) == 0 {
			errs = append(errs, fmt.Errorf("%s: its output is not used: end the stream with To", n.Name))
		}
		if err := n.Check(); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", n.Name, err))
		}
	}
	if err := j.graph.Check(); err != nil {
		errs = append(errs, err)
	}
	if !sinks && len(errs) == 0 {
		errs = append(errs, errors.New("the job has no sink: end a stream with To"))
	}
	g := j.graph
	if j.batchMode && len(errs) == 0 {
		var err error
		if g.Nodes, err = j.inBatchMode(); err != nil {
			errs = append(errs, err)
		}
	}
	if len(errs) > 0 {
		return nil, fmt.Errorf("job %s: %w", j.graph.Name, errors.Join(errs...))
	}
	return &g, nil
}

// BuildFor calls Build and prepares the graph for execution with the options o, such as the parallelism. UIDs, key
// groups and the fingerprint do not depend on the parallelism, so a job that is rebuilt with a different one can
// restore its state.
func (j *Job) BuildFor(o jobgraph.Options) (*jobgraph.JobGraph, error) {
	g, err := j.Build()
	if err != nil {
		return nil, err
	}
	jg, err := g.Job(o)
	if err != nil {
		return nil, fmt.Errorf("job %s: %w", j.graph.Name, err)
	}
	return jg, nil
}

func (j *Job) fail(step string, err error) {
	j.errs = append(j.errs, fmt.Errorf("%s: %w", step, err))
}

// step is a node about to be added, and where its inputs come from.
type step struct {
	kind   string
	make   func() operators.Operator
	source *jobgraph.Source
	// check reports errors, both those already known and those that only Build should look for. It may be nil.
	check   func() error
	format  string
	cleanUp connectors.CleanUp
	place   string // of a sink that is to be the only one there
	inputs  []feed
}

// feed connects an upstream to one input of an operator.
type feed struct {
	input int
	from  upstream
}

// upstream is one or more outputs of the same type, with their partitioning.
type upstream struct {
	job      *Job
	outputs  []output
	record   jobgraph.Record
	strategy operators.Strategy
	auto     bool
	route    any
	err      error // reported by the step that takes the records
}

type output struct {
	node *jobgraph.Node
	port int
}

const (
	kindSource = "source"
	kindSink   = "sink"
)

// errZero is the error for a stream that belongs to no job.
var errZero = errors.New("one of its inputs is the zero Stream: streams begin with From")

// ownerOf returns the job of an operator with these inputs: that of the first input that has a real one.
func ownerOf(inputs ...feed) *Job {
	for _, f := range inputs {
		if f.from.job != nil && !f.from.job.stray {
			return f.from.job
		}
	}
	for _, f := range inputs {
		if f.from.job != nil {
			return f.from.job
		}
	}
	return strayJob()
}

// add makes the node and its edges, in the job of its inputs.
func add(s step, opts []Option) (*Job, *jobgraph.Node) {
	j := ownerOf(s.inputs...)
	return j, j.add(s, opts)
}

func (j *Job) add(s step, opts []Option) *jobgraph.Node {
	n := &jobgraph.Node{Kind: s.kind, New: s.make, Source: s.source, Check: s.check, Format: s.format, Place: s.place, CleanUp: s.cleanUp}
	if n.Check == nil {
		n.Check = check(nil)
	}
	for _, o := range opts {
		if o != nil {
			o(n)
		}
	}
	j.name(n)
	for i, o := range opts {
		if o == nil {
			j.fail(n.Name, fmt.Errorf("option %d is nil", i+1))
		}
	}
	if n.UID == "" {
		n.UID = j.uid(s)
	}
	if n.Group == "" && len(s.inputs) > 0 && len(s.inputs[0].from.outputs) > 0 {
		n.Group = s.inputs[0].from.outputs[0].node.Group
	}
	j.graph.AddNode(n)
	for _, f := range s.inputs {
		j.join(f, n)
	}
	return n
}

// name generates a name for n if it has none, and ensures that names are unique.
func (j *Job) name(n *jobgraph.Node) {
	if j.names == nil { // not by NewJob; Build says so, as it has no name
		*j = *NewJob("")
	}
	if n.Name != "" {
		if j.names[n.Name] {
			j.fail(n.Name, errors.New("another operator has this name: names identify operators in the live view, in logs and in "+
				"errors, and must be unique"))
		}
		j.names[n.Name] = true
		return
	}
	for n.Name == "" || j.names[n.Name] {
		j.kinds[n.Kind]++
		n.Name = n.Kind
		if j.kinds[n.Kind] > 1 {
			n.Name = fmt.Sprintf("%s-%d", n.Kind, j.kinds[n.Kind])
		}
	}
	j.names[n.Name] = true
}

// uid derives a UID from the operator's kind and inputs (I2). Operators that agree in both are numbered.
func (j *Job) uid(s step) string {
	h := sha256.New()
	fmt.Fprintf(h, "%s\n", s.kind)
	if s.kind == kindSource || s.kind == kindSink {
		fmt.Fprintf(h, "%s\n", s.format) // the connector
	}
	for _, f := range s.inputs {
		for _, o := range f.from.outputs {
			fmt.Fprintf(h, "%d from %q %d\n", f.input, o.node.UID, o.port)
		}
	}
	uid := s.kind + "-" + hex.EncodeToString(h.Sum(nil)[:uidBytes])
	j.uids[uid]++
	if n := j.uids[uid]; n > 1 {
		uid = fmt.Sprintf("%s-%d", uid, n)
	}
	return uid
}

// uidBytes is enough bytes of a hash to avoid collisions among jobgraph.MaxNodes operators.
const uidBytes = 6

// join makes the edges of one input of n.
func (j *Job) join(f feed, n *jobgraph.Node) {
	up := &f.from
	switch {
	case up.err != nil:
		j.fail(n.Name, up.err)
	case up.job == nil || up.job.stray:
		j.fail(n.Name, errZero)
	case up.job != j:
		j.elsewhere(n.Name, up.job)
	}
	if up.job != j {
		return
	}
	for _, o := range up.outputs {
		j.graph.AddEdge(&jobgraph.Edge{
			From: o.node.ID, Output: o.port, To: n.ID, Input: f.input,
			Strategy: up.strategy, Auto: up.auto, Route: up.route, Record: up.record,
		})
	}
}

// elsewhere reports that streams of two jobs were connected. It tells both jobs, since perhaps only one of them is
// built.
func (j *Job) elsewhere(step string, other *Job) {
	err := fmt.Errorf("its inputs belong to different jobs, %q and %q: a stream cannot leave its job", j.graph.Name, other.graph.Name)
	j.fail(step, err)
	other.fail(step, err)
}

// recordOf describes records of type T. Between processes they are encoded by a registered codec, or else by the
// compiled one, or else by MessagePack.
func recordOf[T any]() jobgraph.Record {
	c, err := codec.Default[T]()
	if err != nil {
		c = codec.Msgpack[T]()
	}
	return recordBy(c)
}

func recordBy[T any](c flow.Codec[T]) jobgraph.Record {
	return jobgraph.Record{Layout: jobgraph.LayoutOf(reflect.TypeFor[T]()), Batches: codec.BatchOf(c), Format: c.Fingerprint(), Changes: operators.IsChange[T]()}
}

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

// Job is a graph of steps under construction. It is not safe for concurrent use.
type Job struct {
	graph jobgraph.Graph
	names map[string]bool
	kinds map[string]int
	uids  map[string]int // how many steps have an UID made of the same shape
	errs  []error
	sides map[*jobgraph.Node][]operators.SideOutput // outputs 1, 2, … of the steps that have any
	stray bool                                      // holds steps behind a zero Stream; nobody builds it

	timeless []*jobgraph.Node // the sources with NoWatermarks
}

// NewJob starts a job. The name tells its checkpoints from those of other jobs.
func NewJob(name string) *Job {
	return &Job{
		graph: jobgraph.Graph{Name: name}, names: map[string]bool{}, kinds: map[string]int{}, uids: map[string]int{},
		sides: map[*jobgraph.Node][]operators.SideOutput{},
	}
}

// strayJob takes the steps behind a stream that belongs to no job.
func strayJob() *Job {
	j := NewJob("stray")
	j.stray = true
	return j
}

// Name is the job's name.
func (j *Job) Name() string { return j.graph.Name }

// Graph is the job's graph, for packages that add steps without types, as package sql/plan does. Nodes need a Name, a UID and a Check, and
// edges lead to nodes that were added later than where they come from.
func (j *Job) Graph() *jobgraph.Graph { return &j.graph }

// Build checks the job and returns its graph, which can be run at any parallelism. The error lists all mistakes, each with
// the name of its step.
//
// Steps that follow a zero Stream belong to no job. Build reports them only if they are connected to a stream of this job.
func (j *Job) Build() (*jobgraph.Graph, error) {
	var errs []error
	if j.graph.Name == "" || strings.ContainsAny(j.graph.Name, "/\\ \t\n") {
		errs = append(errs, fmt.Errorf("NewJob: the name %q must not be empty and must have no blanks and slashes: it becomes a directory", j.graph.Name))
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
			errs = append(errs, fmt.Errorf("%s: nothing is done with its records: end the stream with To", n.Name))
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
	if len(errs) > 0 {
		return nil, fmt.Errorf("job %s: %w", j.graph.Name, errors.Join(errs...))
	}
	g := j.graph
	return &g, nil
}

// BuildFor is Build, and the graph made ready to run: at o's parallelism, for one. A job that is built again at another
// parallelism takes over its state: UIDs, key groups and fingerprint stay as they are.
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
	// check reports mistakes that are known already, and those that only Build should look for; nil for none.
	check   func() error
	format  string
	cleanUp connectors.CleanUp
	place   string // of a sink that is to be the only one there
	inputs  []feed
}

// feed joins an upstream to one input of a step.
type feed struct {
	input int
	from  upstream
}

// upstream is one or more outputs of the same type, and how their records are to be spread.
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

// errZero is what is wrong with a stream that belongs to no job.
var errZero = errors.New("one of its inputs is the zero Stream: streams begin with From")

// ownerOf is the job that a step with these inputs belongs to: the first that is one.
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

// name gives n a name if it has none, and sees to it that no two steps have one.
func (j *Job) name(n *jobgraph.Node) {
	if j.names == nil { // not by NewJob; Build says so, as it has no name
		*j = *NewJob("")
	}
	if n.Name != "" {
		if j.names[n.Name] {
			j.fail(n.Name, errors.New("another step has this name: names tell steps apart in the live view, in logs and in errors, and must differ"))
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

// uid makes a UID of what the step is and where its records come from (I2). Steps that are alike in that are numbered.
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

// uidBytes of a hash are enough that no two of jobgraph.MaxNodes steps have the same.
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

// elsewhere reports, in both jobs, that their streams were joined: only one of them may be built.
func (j *Job) elsewhere(step string, other *Job) {
	err := fmt.Errorf("its inputs belong to different jobs, %q and %q: a stream cannot leave its job", j.graph.Name, other.graph.Name)
	j.fail(step, err)
	other.fail(step, err)
}

// recordOf is what is known of records of T. A registered codec writes them between processes, else the compiled one, and
// MessagePack those that it refuses.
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

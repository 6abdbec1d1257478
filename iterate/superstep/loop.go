package superstep

import (
	"errors"
	"fmt"
	"strings"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/scratch"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/metrics"
	"github.com/weirstream/weir/operators"
)

// Loop is one subtask of an iteration. A setup function declares its inputs, output, mails and values, and sets its functions.
type Loop struct {
	operators.Stateless

	// Step runs a superstep for one partition.
	Step func(partition int)
	// Decide runs on subtask 0 after each superstep, and reports whether the iteration ends. active says that a partition has sent a
	// message or called Continue. Decide may read the Sum and change the shared value.
	Decide func(active bool) (end bool)
	// Results emits the results of one partition. It may read the messages of the last Step, and must not send any.
	Results func(partition int)

	inputs   []operators.InputPort
	feedback operators.Input[packet]
	output   operators.OutputPort
	opens    []func()
	mails    []*mailbox
	states   *partitionStates // nil for none
	shared   *sharedValue     // nil for none
	sum      *sumValue        // nil for none
	formats  []string
	mistake  error

	ctx        *operators.Context
	gauge      *metrics.Gauge
	partitions []partition // of this subtask
	current    int         // the partition that is running
	rounds
	buffers   bufferPool
	readBuf   []byte
	inboxes   [2]store // by the parity of the superstep that reads them
	kept      store
	outgoing  store
	queues    [][]block // by subtask: waiting for credit
	unsent    int       // blocks in queues
	snapshots []chan *scratch.Space
}

// partition holds the messages of one key group.
type partition struct {
	done  int // newest superstep that it has run
	inbox [2][]block
	kept  []block
}

// Define returns a function that makes a node an iteration. setup is called for each subtask, and once to check the definition.
func Define(setup func(l *Loop)) func(n *jobgraph.Node) {
	build := func() *Loop {
		l := &Loop{}
		setup(l)
		return l
	}
	return func(n *jobgraph.Node) {
		l := build()
		mistake := l.mistake
		n.New, n.Check, n.Format = func() operators.Operator { return build() }, func() error { return mistake }, l.format()
		n.Feedback = &jobgraph.Feedback{Input: len(l.inputs), Record: jobgraph.Record{Batches: packetCodec{}, Format: packetFormat}}
	}
}

// Require makes the job fail to build with a message, unless ok.
func (l *Loop) Require(ok bool, message string) {
	if !ok {
		l.Refuse(errors.New(message))
	}
}

// Refuse makes the job fail to build with err, unless that is nil. Only the first error is kept.
func (l *Loop) Refuse(err error) {
	if l.mistake == nil {
		l.mistake = err
	}
}

// Identify adds text to the format of the state, so that only a job with the same text can restore it.
func (l *Loop) Identify(text string) { l.formats = append(l.formats, text) }

func (l *Loop) format() string {
	return codec.Shorten("supersteps1(" + strings.Join(l.formats, ";") + ")")
}

// Input declares the next input. take gets borrowed records, and should send them to partitions of this subtask for superstep 1.
func Input[T any](l *Loop, take func(records []T)) {
	many := func(records []T, _ []flow.Time) {
		if l.resumed > 0 && len(records) > 0 {
			l.Fail(fmt.Errorf("new input has arrived, but the restored iteration is at superstep %d: start the job from scratch", l.resumed))
		}
		take(records)
	}
	l.inputs = append(l.inputs, &operators.Input[T]{Many: many, Record: func(v *T, _ flow.Time) { many([]T{*v}, nil) }})
}

// Output declares the output, and returns a function that emits a record without a timestamp.
func Output[O any](l *Loop) func(v *O) {
	out := new(operators.Output[O])
	l.output, l.opens = out, append(l.opens, func() { out.Next() })
	return func(v *O) { out.Emit(v, flow.MinTime) }
}

// Superstep is the number of the running superstep, from 1. In Decide it is that of the one that has just ended.
func (l *Loop) Superstep() int { return l.step }

// Partitions is the number of partitions of all subtasks.
func (l *Loop) Partitions() int { return l.ctx.MaxParallelism }

// Own returns the partitions of this subtask.
func (l *Loop) Own() flow.KeyGroupRange { return l.ctx.Groups }

// PartitionOf returns the partition of a key's hash.
func (l *Loop) PartitionOf(hash uint64) int { return flow.KeyGroup(hash, l.ctx.MaxParallelism) }

// Continue tells Decide that there is work left, even if no message is sent.
func (l *Loop) Continue() { l.active = true }

// Until decides on an iteration that has run so many supersteps, and should run out of work within a limit. It logs a warning
// if the limit ends it.
func (l *Loop) Until(supersteps, limit int, active bool) (end bool) {
	if active && supersteps >= limit {
		l.ctx.Log.Warn("the iteration has not converged: it ends at its limit of supersteps", "operator", l.ctx.Name, "supersteps", limit)
	}
	return !active || supersteps >= limit
}

// Fail fails the job, without restarts. It does not return.
func (l *Loop) Fail(err error) {
	l.ctx.Fail(connectors.Permanent(fmt.Errorf("%s: %w", l.ctx.Name, err)))
}

// CheckStopped ends the subtask if it is being stopped. Long loops call it now and then.
func (l *Loop) CheckStopped() { l.kept.space.Check() }

func (l *Loop) must(err error) {
	if err != nil {
		l.Fail(err)
	}
}

func (l *Loop) partition(p int) *partition { return &l.partitions[p-l.ctx.Groups.From] }

// Ports implements operators.Operator.
func (l *Loop) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return append(l.inputs[:len(l.inputs):len(l.inputs)], &l.feedback), []operators.OutputPort{l.output}
}

// Open implements operators.Operator.
func (l *Loop) Open(ctx *operators.Context) error {
	l.ctx, l.gauge = ctx, ctx.Counters.User.Gauge("superstep")
	l.partitions, l.queues = make([]partition, ctx.Groups.Len()), make([][]block, ctx.Parallelism)
	l.reports = make([][]byte, ctx.Parallelism)
	l.next = ctx.Groups.To // superstep 0 runs no partition
	l.feedback.Record = func(p *packet, _ flow.Time) { l.receive(*p) }
	for _, s := range l.stores() {
		s.space = ctx.OpenScratch()
	}
	for _, m := range l.mails {
		m.open = make([]staged, ctx.MaxParallelism)
	}
	for _, open := range l.opens {
		open()
	}
	return l.restore()
}

func (l *Loop) stores() []*store { return []*store{&l.inboxes[0], &l.inboxes[1], &l.kept, &l.outgoing} }

// Close implements operators.Operator.
func (l *Loop) Close() error {
	var errs []error
	for _, s := range l.stores() {
		errs = append(errs, s.space.Close())
	}
	for _, unwritten := range l.snapshots {
		errs = append(errs, claim(unwritten).Close())
	}
	return errors.Join(errs...)
}

// Account implements operators.Accountable.
func (*Loop) Account() (flow.Outcome, string) {
	return flow.Stored, "stored as input of the iteration; the trace does not continue with the result"
}

package operators

import (
	"strings"
	"testing"

	"github.com/weirstream/weir/flow"
)

// tracedSteps is a tracer on a chain of one operator, which does nothing.
func tracedSteps(out *Output[int64]) (*Tracer, *[]flow.Span) {
	spans, id := new([]flow.Span), uint64(0)
	t := &Tracer{Wall: func() int64 { return 1 }, Random: func() uint64 { id++; return id }}
	t.Report = func(s flow.Span) { *spans = append(*spans, s) }
	t.attach(&Chain{steps: []Step{{}}, ops: []Operator{nil}, outs: [][]OutputPort{{out}}}, []*Counters{{}})
	out.Next()
	return t, spans
}

// What a watermark fires meanwhile is no result of the traced record, and silence is not taken for a drop.
func TestSilentOperatorIsUntracked(t *testing.T) {
	var out Output[int64]
	tr, spans := tracedSteps(&out)
	tr.enter(0, flow.Trace{}, "")
	tr.aside(func() { out.Emit(new(int64), 0) })
	tr.leave()
	if s := (*spans)[0]; s.Outcome != flow.Untracked || s.Out != "" {
		t.Errorf("%+v", s)
	}
}

func TestTraceNamesTheCheckpointThatShowsIt(t *testing.T) {
	tr, spans := tracedSteps(new(Output[int64]))
	tr.barrierPassed(1)
	tr.enter(0, flow.Trace{}, "")
	tr.UntilCheckpoint("in")
	tr.leave()
	tr.barrierPassed(2) // is aborted
	tr.checkpointCompleted(1)
	tr.barrierPassed(3)
	tr.checkpointCompleted(3)
	tr.checkpointCompleted(3)
	if all := *spans; len(all) != 2 || all[0].Children != 1 || all[1].Parent != all[0].ID || all[1].Note != "in checkpoint 3" {
		t.Errorf("%+v", all)
	}
}

func TestProxySampler(t *testing.T) {
	var out Output[int64]
	var p ProxySampler[int64]
	var found flow.TraceID
	tr, spans := tracedSteps(&out)
	p.sampler.want = Sampling{Every: 10, PerSecond: 1, Search: &Search{Key: "3", Taken: func(id flow.TraceID) { found = id }}}
	for i := range int64(40) {
		p.Emit(&Context{Tracer: tr}, &out, &i, 0)
	}
	if all := *spans; len(all) != 2 || all[0].Out != "3" || all[0].Trace != found || all[1].Out != "9" {
		t.Errorf("%+v", all)
	}
}

// Beyond the limit a step gets no span, so the records that it holds cannot merge into the current trace.
func TestLimitOfSpansInAChain(t *testing.T) {
	var out Output[int64]
	var held Links[int, struct{}]
	tr, spans := tracedSteps(&out)
	tr.chain.steps, tr.chain.ops, tr.counters = make([]Step, 2), make([]Operator, 2), []*Counters{{}, {}}
	tr.Wanted = func() Sampling { return Sampling{Exported: true} }
	tr.enter(1, flow.Trace{}, "")
	held.Keep(tr, 0, struct{}{}, "")
	tr.leave()

	tr.enter(0, flow.Trace{}, "")
	for i := range maxVisits + 1 {
		entered := tr.descend(0, inputID{step: 1}, new(int64), 0)
		if entered != (i < maxVisits) || held.InExportedSpan() != entered {
			t.Fatalf("result %d: entered is %v, and InExportedSpan is %v", i, entered, held.InExportedSpan())
		}
		if entered {
			tr.depart()
		}
	}
	tr.leave()
	if s := (*spans)[len(*spans)-1]; !strings.Contains(s.Note, "further results are not traced") {
		t.Errorf("%+v", s)
	}
}

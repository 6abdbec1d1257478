package sqlsuite

import (
	"fmt"
	"slices"
	"sync"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/operators"
)

// tracesPerSecond keeps the few large inputs cheap.
const tracesPerSecond = 100

// spanLog traces every row, up to that limit.
type spanLog struct {
	mu    sync.Mutex // guards spans
	spans []flow.Span
}

func (*spanLog) Sampling(flow.JobID) operators.Sampling {
	return operators.Sampling{Every: 1, PerSecond: tracesPerSecond, Exported: true}
}

func (*spanLog) Wall() int64 { return 1 }

func (l *spanLog) Report(s flow.Span) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.spans = append(l.spans, s)
}

// withTraces checks that traces change no answer, and that none breaks off.
func withTraces(r *run) (*result, error) {
	log := &spanLog{}
	j := &localJob{config: local.Config{Parallelism: 2, Tracing: log}}
	if r.config.mode == batch && len(r.query)%2 == 0 {
		j.config.SpillDir, j.settings = r.t.TempDir(), []string{set("execution.batch-shuffle-mode", "ALL_EXCHANGES_BLOCKING")}
	}
	got, err := r.answer(j)
	if err != nil {
		return got, err
	}
	children, outcomes := map[flow.SpanID]int{}, map[flow.Outcome]int{}
	passedOn := map[string]int{} // of a row's results in one operator, only the first on each channel is traced further
	place := func(s flow.Span) string { return fmt.Sprint(s.Trace, s.Name, s.Subtask) }
	for _, s := range log.spans {
		children[s.Parent]++
		passedOn[place(s)] += s.Children
		outcomes[s.Outcome]++
	}
	for _, s := range log.spans {
		continues := s.Outcome == flow.Emitted || s.Outcome == flow.Waiting
		switch {
		case s.Outcome == "" || s.Outcome == flow.Untracked || s.Outcome != flow.Emitted && s.Note == "":
			r.fatalf("%s does not account for %s: implement operators.Accountable or Traceable", s.Name, s.In)
		case children[s.ID] < s.Children || continues && passedOn[place(s)] == 0:
			r.fatalf("the trace breaks off after %s, with %d of %d children: %s %s → %s", s.Name, children[s.ID], s.Children, s.Outcome, s.In, s.Out)
		}
	}
	// An aggregate has a result even if all its rows are filtered.
	roots := children[flow.SpanID{}]
	if got.changes > 1 && roots > 0 && roots < tracesPerSecond && outcomes[flow.Written] == 0 {
		r.fatalf("all rows were traced, and no result: %v", outcomes)
	}
	r.observe("a trace reached the sink", outcomes[flow.Written] > 0)
	return got, nil
}

// alwaysEmitting are the operators that emit each row at once, and so have nothing to explain.
var alwaysEmitting = []string{"*exec.expand", "*exec.retired", "*exec.watermarkAssigner", "*exec.watermarkDelay"}

// checkTraceable runs for every query, so it finds a new operator that the sample of traced runs misses.
func (r *run) checkTraceable(g *jobgraph.Graph) {
	for _, n := range g.Nodes {
		switch op := n.New().(type) {
		case operators.Traceable, operators.Accountable, operators.SourceHead, *operators.Sink:
		default:
			if !slices.Contains(alwaysEmitting, fmt.Sprintf("%T", op)) {
				r.fatalf("%T does not account for traced rows: implement operators.Accountable or Traceable", op)
			}
		}
	}
}

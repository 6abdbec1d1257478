package operators

import (
	"strings"
	"sync"

	"github.com/weirstream/weir/internal/heapsize"
)

const module = "github.com/weirstream/weir/"

// heapRules say what belongs to an operator. Containers, indexes and buffers do. Connectors and users' functions may
// have goroutines of their own, and so are not looked into.
var heapRules = heapsize.Rules{
	Own: func(pkg string) bool {
		dir, ours := strings.CutPrefix(pkg, module)
		return ours && (heapPackages[dir] || strings.HasPrefix(dir, "sql/exec/"))
	},
	Skip: func(pkg, name string) bool {
		return pkg == "sync" || pkg == "sync/atomic" || heapSkipped[strings.TrimPrefix(pkg, module)+"."+name]
	},
}

var heapPackages = map[string]bool{
	"operators": true, "stream": true, "state": true, "state/keyed": true, "timeservice": true, "flow": true,
	"cep": true, "internal/nfa": true, "sql/exec": true, "sql/aggregate": true, "sql/column": true,
	"iterate/superstep": true, "iterate": true, "graph": true,
}

var heapSkipped = map[string]bool{
	// These lead to the rest of the subtask or the process.
	"operators.Context": true, "operators.Counters": true, "operators.Output": true, "operators.Tracer": true,
	"operators.TaskRunner": true, "operators.operatorTask": true, "operators.Chain": true, "operators.debloater": true,
	"state.Restore": true, "state.Snapshot": true, "state.Cold": true, "state.Space": true, "state.coldRows": true,
	// These are written by other goroutines. Their size is bounded by their settings.
	"operators.Source": true, "operators.Sink": true, "operators.Async": true,
}

// heapMeters are shared, because learning the types takes longer than measuring a small state.
var heapMeters = sync.Pool{New: func() any { return heapsize.NewMeter(heapRules) }}

// MeasureHeap estimates the memory that each operator holds, and stores it in the operator's Counters. It takes about a
// millisecond for each operator with large state. No operator may be in a call.
func (r *TaskRunner) MeasureHeap() {
	meter := heapMeters.Get().(*heapsize.Meter)
	defer heapMeters.Put(meter)
	defer meter.Reset()
	for i, op := range r.chain.ops {
		if c := r.chain.ctxs[i]; c != nil && c.Counters != nil {
			c.Counters.HeapBytes.Store(meter.Of(op))
		}
	}
}

// HeapBytes estimates the memory of a part of an operator, by the rules of MeasureHeap.
func HeapBytes(part any) int64 {
	meter := heapMeters.Get().(*heapsize.Meter)
	defer heapMeters.Put(meter)
	defer meter.Reset()
	return meter.Of(part)
}

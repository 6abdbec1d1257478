package logical

import (
	"fmt"
	"slices"

	"github.com/weirstream/weir/sql/aggregate"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/types"
)

// Async describes the queue of an operator that does not wait for its calls of a worker. See remote.CalcSpec.
type Async struct {
	Input      []types.Type
	Columns    string
	Keys       []int
	Vectorized bool
}

// Offload makes n asynchronous if the filters and projections that it computes call a worker.
func (n *Node) Offload(steps ...*Node) {
	var calls []*expr.Remote
	for _, step := range steps {
		for _, x := range step.Expressions {
			calls = append(calls, expr.Remotes(x)...)
		}
	}
	if calls == nil {
		return
	}
	n.Queue()
	n.Async.Vectorized = slices.ContainsFunc(calls, func(r *expr.Remote) bool { return r.Vectorized })
}

// Queue makes n asynchronous.
func (n *Node) Queue() {
	n.Async = &Async{Input: n.Inputs[0].Types(), Columns: n.queuedColumns(), Keys: n.keepOrder()}
	n.Distributions = nil
}

// queuedColumns is remote.CalcSpec.Columns.
func (n *Node) queuedColumns() string {
	return fmt.Sprintf(queuedColumnsText, Origins(n.Inputs[0], UpTo(len(n.Inputs[0].Columns))))
}

// keepOrder partitions the updating input of an operator whose checkpoints have rows. After a rescale, those rows are then in the
// subtask that gets their retractions. It returns the key, or nil for none.
func (n *Node) keepOrder() []int {
	in := n.Inputs[0]
	if !in.Updating {
		return nil
	}
	n.KeyBy(slices.Concat(in.Distributions, in.UniqueKeys, [][]int{nil})[0])
	if n.Singleton {
		return nil
	}
	return n.PartitionKeys[0]
}

// offloadsGroups reports whether a GROUP BY with these aggregates gets an operator that does not wait for a worker.
func (p *Planner) offloadsGroups(calls []Call) bool {
	return !p.Settings.Batch && slices.ContainsFunc(calls, func(c Call) bool { return c.Signature.Remote != nil })
}

// offloadedGroups gives a GROUP BY that operator. Windows emit their accumulators, and a projection asks the worker for
// the results.
func (p *Planner) offloadedGroups(n *Node, spec *GroupOp) *Node {
	n.Async = &Async{Columns: n.queuedColumns()}
	if spec.DueColumn < 0 {
		return n
	}
	fields, columns := slices.Clone(n.Columns), ColumnsAt(n.Columns, 0)
	for i, c := range n.Calls {
		if r, at := c.Signature.Remote, len(spec.Keys)+i; r != nil {
			c.Signature.Remote = r.Unfinished()
			f, _ := aggregate.Bind(c.Signature) // the call was bound before
			spec.Aggregates[i].Func, spec.Aggregates[i].Type, n.Columns[at].Type = f, f.Result, f.Result
			columns[at] = expr.CallRemote(&expr.Remote{
				Name: c.Signature.Name, Params: []types.Field{{Type: f.Result}}, Result: r.Result, Open: r.Finish,
			}, n.Column(at))
		}
	}
	return p.Project(n, boundOver(n.Columns, columns...), fields)
}

// ProcessNode calls a function of a whole table, which keys partition.
func ProcessNode(name string, in *Node, keys []int, f *contract.Process) *Node {
	n := &Node{
		Kind: KindProcess, Text: name, Inputs: []*Node{in}, Digest: name + fmt.Sprint(keys),
		State: State{Parameters: name},
	}
	for _, c := range f.Columns {
		n.Columns = append(n.Columns, Field{Name: c.Name, Type: c.Type})
		if c.Name == f.Rowtime {
			n.Columns[len(n.Columns)-1].Time = Rowtime
		}
	}
	spec := f.Spec
	spec.Input, spec.Output, spec.Keys, spec.Keyed = in.Types(), n.Types(), keys, keys != nil
	if spec.Keyed {
		n.KeyBy(keys)
		n.State.Description = fmt.Sprintf(processState, name)
	} else {
		spec.Keys = n.keepOrder()
	}
	op := &ProcessOp{ProcessSpec: spec}
	n.Singleton = n.Singleton || f.Parallelism == 1
	if !n.Singleton {
		op.Parallelism = f.Parallelism
	}
	n.Op = op
	return n
}

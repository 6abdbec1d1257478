package exec

import (
	"errors"
	"slices"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/state"
)

// SingleSpec describes a query in place of a value: it has one row at most for each key.
type SingleSpec struct {
	Types []types.Type
	Key   []int
}

type single struct {
	spec  SingleSpec
	in    operators.Input[column.Batch]
	out   Out
	ctx   *operators.Context
	key   Form
	all   []int
	table *table[[]string]
}

// NewSingle returns an operator as spec says: it fails the job when there are two rows.
func NewSingle(spec SingleSpec) operators.Operator {
	return &single{spec: spec, out: Out{Form: FormOf(spec.Types...)}}
}

// Ports implements operators.Operator.
func (o *single) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&o.in}, []operators.OutputPort{&o.out}
}

var errSeveralRows = connectors.Permanent(errors.New("a query in place of a value has returned several rows: have it return one, with an aggregate such as MAX or with LIMIT 1"))

// Open implements operators.Operator.
func (o *single) Open(ctx *operators.Context) (err error) {
	o.ctx, o.all, o.key = ctx, upTo(len(o.spec.Types)), pick(o.out.Form, o.spec.Key)
	o.table, err = openTable(ctx, "single", textsCoding("single1:"+o.out.Form.fingerprint()))
	next := o.out.Next()
	o.in.Record = func(b *column.Batch, t flow.Time) {
		var buf []byte
		for _, i := range rowsOf(b) {
			buf = o.key.Append(buf[:0], b, o.spec.Key, int(i))
			v, _ := o.table.at(string(buf))
			buf = o.out.Form.Append(buf[:0], b, o.all, int(i))
			if b.Ops != nil && b.Ops[i].Retracts() {
				if at := slices.Index(*v, string(buf)); at >= 0 {
					*v = slices.Delete(*v, at, at+1)
				}
				continue
			}
			if *v = append(*v, string(buf)); len(*v) > 1 {
				ctx.Fail(errSeveralRows)
			}
		}
		next(b, t)
	}
	return err
}

// Watermark implements operators.Operator.
func (o *single) Watermark(flow.Watermark) bool { return true }

// ProcessingTime implements operators.Operator.
func (o *single) ProcessingTime(flow.Time) bool { return true }

// Finish implements operators.Operator.
func (o *single) Finish() bool { return true }

// Snapshot implements operators.Operator.
func (o *single) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	return o.table.snapshot(s, o.ctx, &o.out)
}

// Close implements operators.Operator.
func (o *single) Close() error { return nil }

package sql

import (
	"errors"
	"reflect"
	"slices"
	"unsafe"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/records"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/stream"
)

// given is a stream that is registered as a table.
type given struct {
	record    *records.Record
	rowtime   string // column of the event time; empty for none
	time      int    // its place; -1 for none
	changelog plan.Changelog
	bounded   bool
	feed      func(step *jobgraph.Node)
	make      func(g *given, columns []int) operators.Operator
}

func (g *given) describe(t reflect.Type) (err error) {
	g.time = -1
	if g.record, err = records.Of(t); err == nil && g.rowtime != "" {
		g.time, err = g.record.EventTime(g.rowtime)
	}
	return err
}

// Scan implements plan.Connector.
func (g *given) Scan() (*plan.Scan, error) {
	return &plan.Scan{Changelog: g.changelog, Step: func(columns []plan.Column) (*plan.Step, error) {
		from := make([]int, len(columns))
		for i, c := range columns {
			from[i] = slices.IndexFunc(g.record.Columns, func(f types.Field) bool { return f.Name == c.Name })
		}
		return &plan.Step{
			Make: func() operators.Operator { return g.make(g, from) }, Feed: g.feed, Rowtime: slices.Index(from, g.time), Bounded: g.bounded,
		}, nil
	}}, nil
}

// Write implements plan.Connector.
func (g *given) Write(plan.Write) (*plan.Sink, error) {
	return nil, errors.New("it is a stream of the job, which is only read: use sql.Query for a stream of the rows")
}

// gather converts records of type R, each of which contains a T, to column batches.
type gather[R, T any] struct {
	operators.Stateless
	in      operators.Input[R]
	out     exec.Out
	record  *records.Record
	columns []int
	types   []types.Type
	time    int
	op      func(r *R) stream.Op // nil: all are inserted
	offset  uintptr              // of the T
}

func newGather[R, T any](g *given, columns []int, op func(r *R) stream.Op, offset uintptr) operators.Operator {
	o := &gather[R, T]{record: g.record, columns: columns, time: g.time, op: op, offset: offset}
	for _, c := range columns {
		o.types = append(o.types, g.record.Columns[c].Type)
	}
	o.out.Form = rowdata.FormOf(o.types...)
	return o
}

// offsetOf returns the offset of part within whole.
func offsetOf[R, T any](whole *R, part *T) uintptr {
	return uintptr(unsafe.Pointer(part)) - uintptr(unsafe.Pointer(whole))
}

// Ports implements operators.Operator.
func (o *gather[R, T]) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&o.in}, []operators.OutputPort{&o.out}
}

var errNoTime = errors.New("a record has no event time, and the table has a Rowtime: give the stream a watermark strategy with timestamps")

// Open implements operators.Operator.
func (o *gather[R, T]) Open(ctx *operators.Context) error {
	next, size := o.out.Next(), unsafe.Sizeof(*new(R))
	b := column.Batch{Columns: make([]column.Column, len(o.columns))}
	o.in.Gather = true
	o.in.Many = func(values []R, times []flow.Time) {
		for len(values) > 0 {
			n := min(len(values), column.BatchRows)
			b.N = n
			first := unsafe.Add(unsafe.Pointer(unsafe.SliceData(values)), o.offset)
			for i, k := range o.columns {
				c := &b.Columns[i]
				c.Nulls = c.Nulls[:0]
				c.Grow(o.types[i].Physical(), n)
				if k != o.time {
					o.record.Put(k, c, 0, first, size, n)
				} else if !putTimes(c, times[:n]) {
					ctx.Fail(connectors.Permanent(errNoTime))
				}
			}
			if o.op != nil {
				b.Ops = b.Ops[:0]
				for i := range values[:n] {
					b.Ops = append(b.Ops, o.op(&values[i]))
				}
			}
			next(&b, flow.MinTime)
			values, times = values[n:], times[n:]
		}
	}
	one := make([]flow.Time, 1)
	o.in.Record = func(v *R, t flow.Time) {
		one[0] = t
		o.in.Many(unsafe.Slice(v, 1), one)
	}
	return nil
}

// putTimes writes event times; ok is false if a record has none.
func putTimes(c *column.Column, times []flow.Time) (ok bool) {
	for i, t := range times {
		if c.Ints[i], ok = records.Millis(t); !ok {
			return false
		}
	}
	return true
}

// scatter converts rows to records of type R, each of which contains a T.
type scatter[R, T any] struct {
	operators.Stateless
	in     operators.Input[column.Batch]
	out    operators.Output[R]
	record *records.Record
	time   plan.EventTime
	within func(r *R, op stream.Op) *T // nil if R is T
}

// Ports implements operators.Operator.
func (o *scatter[R, T]) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&o.in}, []operators.OutputPort{&o.out}
}

// Open implements operators.Operator.
func (o *scatter[R, T]) Open(ctx *operators.Context) error {
	next := o.out.Next()
	var v R
	o.in.Record = func(b *column.Batch, _ flow.Time) {
		for _, row := range b.Selected() {
			i, at := int(row), unsafe.Pointer(&v)
			if o.within != nil {
				at = unsafe.Pointer(o.within(&v, b.Op(i)))
			}
			for k := range o.record.Columns {
				if err := o.record.Get(k, &b.Columns[k], i, at); err != nil {
					ctx.Fail(connectors.Permanent(err))
				}
			}
			t := flow.MinTime
			if o.time != nil {
				t = o.time(b, i)
			}
			next(&v, t)
		}
	}
	return nil
}

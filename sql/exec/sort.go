package exec

import (
	"slices"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/state"
)

// SortSpec describes an ORDER BY of all rows, at a parallelism of 1.
type SortSpec struct {
	Types []types.Type
	By    []Order
	// Rowtime is the column of event time that the order begins with: rows are emitted as the watermark passes them, and those that are older
	// than one that was emitted are dropped. -1 is for input that ends: all are emitted then, what was taken away is not among them.
	Rowtime int
	// Skip rows are left out, and Limit are emitted at most; -1 is for all.
	Skip, Limit int
}

// sorting is the state of a sorter.
type sorting struct {
	last flow.Time
	rows []rankedRow
}

var sortingCoding = coding[sorting]{
	append: func(buf []byte, v *sorting) []byte { return appendRanked(appendInt(buf, int64(v.last)), v.rows) },
	read:   func(d *decoder, v *sorting) { *v = sorting{flow.Time(d.int()), readRanked(d)} },
}

type sorter struct {
	spec  SortSpec
	in    operators.Input[column.Batch]
	out   Out
	ctx   *operators.Context
	all   []int
	order orderKey
	table *table[sorting]
	emit  *Builder
	rows  []rankedRow       // all that wait; the table has them at checkpoints only
	gone  map[rankedRow]int // how many of them were taken away
	unit  int64
	last  flow.Time // time of the last row that was emitted: what is older is late
}

// NewSort returns an operator as spec says.
func NewSort(spec SortSpec) operators.Operator {
	return &sorter{spec: spec, out: Out{Form: FormOf(spec.Types...)}}
}

// Ports implements operators.Operator.
func (o *sorter) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&o.in}, []operators.OutputPort{&o.out}
}

// Open implements operators.Operator.
func (o *sorter) Open(ctx *operators.Context) (err error) {
	o.ctx, o.last, o.all = ctx, flow.MinTime, upTo(len(o.spec.Types))
	o.gone = map[rankedRow]int{}
	o.order = newOrderKey(o.spec.By, o.spec.Types)
	next := o.out.Next()
	o.emit = NewBuilder(o.spec.Types, func(b *column.Batch) { next(b, flow.MinTime) })
	if o.spec.Rowtime >= 0 {
		o.unit = MillisUnit(o.spec.Types[o.spec.Rowtime])
	}
	c := sortingCoding
	c.name = "sort2:" + o.out.Form.fingerprint()
	if o.table, err = openTable(ctx, "rows", c); err != nil {
		return err
	}
	o.table.each(func(_ string, v *sorting) { o.rows, o.last = append(o.rows, v.rows...), v.last })
	o.in.Record = o.batch
	return nil
}

func (o *sorter) batch(b *column.Batch, _ flow.Time) {
	var buf []byte
	for _, i := range rowsOf(b) {
		if o.spec.Rowtime >= 0 && flow.Time(FloorDiv(b.Columns[o.spec.Rowtime].Ints[i], o.unit)) <= o.last {
			o.ctx.Counters.LateDropped.Add(1)
			continue
		}
		buf = o.order.append(buf[:0], b, int(i))
		r := rankedRow{order: string(buf)}
		buf = o.out.Form.Append(buf[:0], b, o.all, int(i))
		r.row = string(buf)
		if b.Ops == nil || !b.Ops[i].Retracts() {
			o.rows = append(o.rows, r)
			continue
		}
		o.gone[r]++
	}
}

// Watermark implements operators.Operator.
func (o *sorter) Watermark(w flow.Watermark) bool {
	if o.spec.Rowtime < 0 && w.Time != flow.MaxTime || len(o.rows) == 0 {
		return true
	}
	slices.SortStableFunc(o.rows, func(a, b rankedRow) int { return strings.Compare(a.order, b.order) })
	o.settle()
	n := len(o.rows)
	if o.spec.Rowtime >= 0 {
		n = 0
		for n < len(o.rows) && flow.Time(FloorDiv(o.out.Form.integer(o.rows[n].row, o.spec.Rowtime), o.unit)) <= w.Time {
			n++
		}
	}
	due := o.rows[:n]
	if o.spec.Skip > 0 {
		due = due[min(o.spec.Skip, n):]
	}
	if o.spec.Limit >= 0 {
		due = due[:min(o.spec.Limit, len(due))]
	}
	if n > 0 && o.spec.Rowtime >= 0 {
		o.last = flow.Time(FloorDiv(o.out.Form.integer(o.rows[n-1].row, o.spec.Rowtime), o.unit))
	}
	for _, r := range due {
		o.emit.Packed(operators.Insert, r.row)
	}
	o.emit.Flush()
	o.rows = slices.Clone(o.rows[n:])
	return true
}

// settle removes the rows that were taken away.
func (o *sorter) settle() {
	if len(o.gone) == 0 {
		return
	}
	o.rows = slices.DeleteFunc(o.rows, func(r rankedRow) bool {
		n := o.gone[r]
		if n > 0 {
			o.gone[r] = n - 1
		}
		return n > 0
	})
	clear(o.gone)
}

// ProcessingTime implements operators.Operator.
func (o *sorter) ProcessingTime(flow.Time) bool { return true }

// Finish implements operators.Operator.
func (o *sorter) Finish() bool { return true }

// Snapshot implements operators.Operator.
func (o *sorter) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	o.settle()
	v, _ := o.table.at("")
	v.rows, v.last = slices.Clone(o.rows), o.last
	return o.table.snapshot(s, o.ctx, &o.out)
}

// Close implements operators.Operator.
func (o *sorter) Close() error { return nil }

package exectest

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

func BatchOf(ts []types.Type, changes ...Change) *column.Batch {
	b := &column.Batch{Columns: make([]column.Column, len(ts))}
	for _, c := range changes {
		c.Add(b, ts)
	}
	return b
}

// Once are rows that are there once each.
func Once(rows string) map[string]int {
	all := map[string]int{}
	for row := range strings.SplitSeq(rows, "; ") {
		all[row] = 1
	}
	return all
}

var (
	Integer  = types.Type{Kind: types.BigInt}
	Text     = types.Type{Kind: types.Varchar, Length: types.MaxLength}
	Datetime = types.Type{Kind: types.Timestamp, Precision: 3}
)

// Change is one row of a batch, its values joined by blanks; - is null. Times are in milliseconds.
type Change struct {
	Op  operators.Op
	Row string
}

func Inserted(r string) Change { return Change{Row: r} }

func Deleted(r string) Change { return Change{Op: operators.Delete, Row: r} }

func (c Change) String() string { return c.Op.String() + " " + c.Row }

// Add appends the row to b.
func (c Change) Add(b *column.Batch, ts []types.Type) {
	for i, v := range strings.Fields(c.Row) {
		p, col := ts[i].Physical(), &b.Columns[i]
		switch {
		case v == "-":
			rowdata.AppendNull(col, p, b.N)
		case p == types.Texts:
			col.Texts = append(col.Texts, v)
		default:
			n, err := strconv.ParseInt(v, 10, 64)
			if err != nil {
				panic(err)
			}
			if ts[i].Kind == types.Timestamp {
				n *= 1000
			}
			col.Ints = append(col.Ints, n)
		}
	}
	b.Ops = append(b.Ops, c.Op)
	b.N++
}

func ChangesOf(b *column.Batch, ts []types.Type) (all []Change) {
	for _, i := range rowdata.RowsOf(b) {
		var row []string
		for k, t := range ts {
			c := &b.Columns[k]
			switch {
			case c.Null(int(i)):
				row = append(row, "-")
			case t.Physical() == types.Texts:
				row = append(row, c.Texts[i])
			case t.Kind == types.Timestamp:
				row = append(row, fmt.Sprint(c.Ints[i]/1000))
			default:
				row = append(row, fmt.Sprint(c.Ints[i]))
			}
		}
		c := Change{Row: strings.Join(row, " ")}
		if b.Ops != nil {
			c.Op = b.Ops[i]
		}
		all = append(all, c)
	}
	return all
}

// rowwise is an operator over batches that takes and gives rows one by one, so that Verify can compare them.
type rowwise struct {
	operators.Operator
	in  []*operators.Input[Change]
	out operators.Output[Change]
}

func ByRow(op operators.Operator, result []types.Type, inputs ...[]types.Type) operators.Operator {
	return NewRowwise(op, false, result, inputs)
}

func NewRowwise(op operators.Operator, single bool, result []types.Type, inputs [][]types.Type) operators.Operator {
	w := &rowwise{Operator: op}
	ins, outs := op.Ports()
	for i, p := range ins {
		to, ts := p.(*operators.Input[column.Batch]), inputs[i]
		many := func(values []Change, times []flow.Time) {
			b := column.Batch{Columns: make([]column.Column, len(ts))}
			for _, c := range values {
				c.Add(&b, ts)
			}
			to.Record(&b, times[0])
			for k := range b.Columns { // nobody may have kept them
				clear(b.Columns[k].Ints)
				clear(b.Columns[k].Texts)
			}
		}
		in := &operators.Input[Change]{Many: many}
		if single {
			in.Many = nil
		}
		in.Record = func(v *Change, t flow.Time) { many([]Change{*v}, []flow.Time{t}) }
		w.in = append(w.in, in)
	}
	err := outs[0].Attach(&operators.Input[column.Batch]{Record: func(b *column.Batch, _ flow.Time) {
		for _, c := range ChangesOf(b, result) {
			w.out.Emit(&c, 0)
		}
	}})
	if err != nil {
		panic(err)
	}
	return w
}

func (w *rowwise) Open(ctx *operators.Context) error {
	w.out.Next()
	return w.Operator.Open(ctx)
}

func (w *rowwise) Ports() (in []operators.InputPort, out []operators.OutputPort) {
	for _, i := range w.in {
		in = append(in, i)
	}
	return in, []operators.OutputPort{&w.out}
}

// RouteBy hashes a row by some of its columns, as the exchange in front of the operator does.
func RouteBy(ts []types.Type, columns ...int) func(c *Change) uint64 {
	key := rowdata.Project(rowdata.FormOf(ts...), columns)
	return func(c *Change) uint64 {
		b := column.Batch{Columns: make([]column.Column, len(ts))}
		c.Add(&b, ts)
		return flow.HashBytes(key.Append(nil, &b, columns, 0))
	}
}

// folded are the rows that changes leave, with how often each is there. It fails for a row that goes and was never there.
func folded(lines []string) (map[string]int, error) {
	rows := map[string]int{}
	for _, l := range lines {
		l, ok := strings.CutSuffix(l, " at 1970-01-01T00:00:00.000Z")
		if !ok {
			continue
		}
		op, row, _ := strings.Cut(l, " ")
		if op == "+I" || op == "+U" {
			rows[row]++
			continue
		}
		rows[row]--
		if rows[row] < 0 {
			return nil, fmt.Errorf("%s, which is not there", l)
		}
		if rows[row] == 0 {
			delete(rows, row)
		}
	}
	return rows, nil
}

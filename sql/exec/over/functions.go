package over

import (
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// The functions below need the order of rows: they are for OVER alone, over all rows since the partition began.

// rowNumber is ROW_NUMBER.
type rowNumber struct {
	n int64
}

// NewRowNumber makes the accumulator of ROW_NUMBER.
func NewRowNumber() opspec.Accumulator { return &rowNumber{} }

func (a *rowNumber) Add([]*column.Column, int) { a.n++ }

func (a *rowNumber) Result(out *column.Column, _ int) { out.Ints = append(out.Ints, a.n) }

func (a *rowNumber) Append(buf []byte) []byte { return rowdata.AppendInt(buf, a.n) }

func (a *rowNumber) Read(buf []byte) ([]byte, error) {
	d := rowdata.Decoder{Buf: buf}
	a.n = d.Int()
	return d.Rest()
}

// ranking is RANK and DENSE_RANK. Its arguments are the columns of the order.
type ranking struct {
	form  rowdata.Form
	dense bool
	n     int64
	rank  int64
	last  string
}

// NewRanking makes the accumulator of RANK, or of DENSE_RANK, over columns of these types.
func NewRanking(by []types.Type, dense bool) func() opspec.Accumulator {
	return func() opspec.Accumulator { return &ranking{form: rowdata.FormOf(by...), dense: dense} }
}

func (a *ranking) Add(args []*column.Column, i int) {
	b := column.Batch{Columns: make([]column.Column, len(args))}
	for k, c := range args {
		b.Columns[k] = *c
	}
	key := string(a.form.Append(nil, &b, rowdata.UpTo(len(args)), i))
	first := a.n == 0
	a.n++
	if a.dense { // it needs no count, and without one a replay of OVER sees where ranks are unchanged
		a.n = 1
	}
	if key != a.last || first {
		a.last = key
		if a.dense {
			a.rank++
		} else {
			a.rank = a.n
		}
	}
}

func (a *ranking) Result(out *column.Column, _ int) { out.Ints = append(out.Ints, a.rank) }

func (a *ranking) Append(buf []byte) []byte {
	return rowdata.AppendText(rowdata.AppendInt(rowdata.AppendInt(buf, a.n), a.rank), a.last)
}

func (a *ranking) Read(buf []byte) ([]byte, error) {
	d := rowdata.Decoder{Buf: buf}
	a.n, a.rank, a.last = d.Int(), d.Int(), d.Text()
	return d.Rest()
}

// lag is LAG: the value so many rows before, or that of a second argument where there is none.
type lag struct {
	form   rowdata.Form
	back   int
	values []string // of the last rows, this one too
	null   string   // what stands for a null among values; empty for null itself
	other  string   // the default of this one
}

// NewLag makes the accumulator of LAG over values of type t; the second argument is the default, if there is one.
func NewLag(t types.Type, back int) func() opspec.Accumulator {
	return func() opspec.Accumulator { return &lag{form: rowdata.FormOf(t), back: back} }
}

// NewRequiredLag is NewLag for a default that is NOT NULL. Flink takes the result for NOT NULL then, and gives -1, FALSE or an empty text
// where the earlier row has null. So does this.
func NewRequiredLag(t types.Type, back int) func() opspec.Accumulator {
	b := column.Builder{Types: []types.Type{t}}
	switch {
	case t.IsWhole():
		b.Row(operators.Insert, int64(-1))
	case t.IsFloating():
		b.Row(operators.Insert, -1.0)
	case t.IsText():
		b.Row(operators.Insert, "")
	case t.Kind == types.Boolean:
		b.Row(operators.Insert, false)
	default:
		return NewLag(t, back)
	}
	null := string(rowdata.FormOf(t).Append(nil, &b.Batch, []int{0}, 0))
	return func() opspec.Accumulator { return &lag{form: rowdata.FormOf(t), back: back, null: null} }
}

func (a *lag) Add(args []*column.Column, i int) {
	pack := func(c *column.Column) string {
		return string(a.form.Append(make([]byte, 0, 64), &column.Batch{Columns: []column.Column{*c}}, []int{0}, i))
	}
	const shiftedValues = 16 // up to which shifting is cheaper than allocating
	if full := len(a.values) > a.back; full && a.back <= shiftedValues {
		a.values = a.values[:copy(a.values, a.values[1:])]
	} else if full {
		a.values = a.values[1:]
	}
	a.values = append(a.values, pack(args[0]))
	a.other = ""
	if len(args) > 1 {
		a.other = pack(args[1])
	}
}

func (a *lag) Result(out *column.Column, n int) {
	one := []column.Column{*out}
	switch {
	case len(a.values) > a.back && a.null != "" && a.form.IsNull(a.values[0], 0):
		a.form.Unpack(a.null, one, n)
	case len(a.values) > a.back:
		a.form.Unpack(a.values[0], one, n)
	case a.other != "":
		a.form.Unpack(a.other, one, n)
	default:
		rowdata.AppendNull(&one[0], a.form[0], n)
	}
	*out = one[0]
}

func (a *lag) Append(buf []byte) []byte {
	buf = rowdata.AppendInt(rowdata.AppendText(buf, a.other), int64(len(a.values)))
	for _, v := range a.values {
		buf = rowdata.AppendText(buf, v)
	}
	return buf
}

func (a *lag) Read(buf []byte) ([]byte, error) {
	d := rowdata.Decoder{Buf: buf}
	a.other = d.Text()
	for range d.Count() {
		a.values = append(a.values, d.Text())
	}
	return d.Rest()
}

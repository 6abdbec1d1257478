package over

import (
	"math"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// These functions depend on the order of rows, so they exist only in OVER. Each sees all rows since the start of the
// partition, and implements opspec.Accumulator: Add takes row i of the argument columns, Result appends the value for
// that row to a column of n rows, and Append and Read encode and decode the state.

// rowNumber is ROW_NUMBER.
type rowNumber struct {
	n int64
}

// NewRowNumber returns an accumulator for ROW_NUMBER.
func NewRowNumber() opspec.Accumulator { return &rowNumber{} }

func (a *rowNumber) Add([]*column.Column, int) { a.n++ }

func (a *rowNumber) Result(out *column.Column, _ int) { out.Ints = append(out.Ints, a.n) }

func (a *rowNumber) Append(buf []byte) []byte { return rowdata.AppendInt(buf, a.n) }

func (a *rowNumber) Read(buf []byte) ([]byte, error) {
	d := rowdata.Decoder{Buf: buf}
	a.n = d.Int()
	return d.Rest()
}

// ranking is RANK and DENSE_RANK. Its arguments are the ORDER BY columns.
type ranking struct {
	form  rowdata.Form
	dense bool
	n     int64  // rows so far; at most 1 if dense
	rank  int64  // of the last row
	last  string // the packed arguments of the last row
}

// NewRanking returns a constructor of accumulators for RANK, or DENSE_RANK, over ORDER BY columns of the given types.
func NewRanking(by []types.Type, dense bool) func() opspec.Accumulator {
	return func() opspec.Accumulator { return &ranking{form: rowdata.FormOf(by...), dense: dense} }
}

func (a *ranking) Add(args []*column.Column, i int) {
	b := column.Batch{Columns: make([]column.Column, len(args))}
	for k, c := range args {
		b.Columns[k] = *c
		if a.form[k] == types.Floats && c.Floats[i] == 0 && math.Signbit(c.Floats[i]) { // -0 is a peer of 0
			b.Columns[k].Floats = make([]float64, i+1)
		}
	}
	key := string(a.form.Append(nil, &b, rowdata.UpTo(len(args)), i))
	first := a.n == 0
	a.n++
	// DENSE_RANK needs no count of rows. Leaving it out keeps the state equal wherever the ranks are, so that a
	// recomputation after a change can stop early.
	if a.dense {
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

// lag is LAG: the value that is offset rows before the current one, or the default if there is no such row.
type lag struct {
	form     rowdata.Form
	offset   int
	values   []string // the packed values of the last offset+1 rows, oldest first
	null     string   // the packed replacement for a NULL in values; empty for none
	fallback string   // the packed default for the current row; empty for NULL
}

// NewLag returns a constructor of accumulators for LAG over values of type t. The function's second argument, if it has
// one, is the default.
func NewLag(t types.Type, offset int) func() opspec.Accumulator {
	return func() opspec.Accumulator { return &lag{form: rowdata.FormOf(t), offset: offset} }
}

// NewRequiredLag is NewLag for a default that is NOT NULL. Flink then treats the result as NOT NULL, and returns -1,
// FALSE or an empty string where the earlier row has NULL. This does the same.
func NewRequiredLag(t types.Type, offset int) func() opspec.Accumulator {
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
		return NewLag(t, offset)
	}
	null := string(rowdata.FormOf(t).Append(nil, &b.Batch, []int{0}, 0))
	return func() opspec.Accumulator { return &lag{form: rowdata.FormOf(t), offset: offset, null: null} }
}

func (a *lag) Add(args []*column.Column, i int) {
	pack := func(c *column.Column) string {
		return string(a.form.Append(make([]byte, 0, 64), &column.Batch{Columns: []column.Column{*c}}, []int{0}, i))
	}
	const shiftedValues = 16 // up to this offset, shifting is cheaper than reallocating
	full := len(a.values) > a.offset
	if full && a.offset <= shiftedValues {
		a.values = a.values[:copy(a.values, a.values[1:])]
	} else if full {
		a.values = a.values[1:]
	}
	a.values = append(a.values, pack(args[0]))
	a.fallback = ""
	if len(args) > 1 {
		a.fallback = pack(args[1])
	}
}

func (a *lag) Result(out *column.Column, n int) {
	cols := []column.Column{*out}
	switch {
	case len(a.values) > a.offset && a.null != "" && a.form.IsNull(a.values[0], 0):
		a.form.Unpack(a.null, cols, n)
	case len(a.values) > a.offset:
		a.form.Unpack(a.values[0], cols, n)
	case a.fallback != "":
		a.form.Unpack(a.fallback, cols, n)
	default:
		rowdata.AppendNull(&cols[0], a.form[0], n)
	}
	*out = cols[0]
}

func (a *lag) Append(buf []byte) []byte {
	buf = rowdata.AppendInt(rowdata.AppendText(buf, a.fallback), int64(len(a.values)))
	for _, v := range a.values {
		buf = rowdata.AppendText(buf, v)
	}
	return buf
}

func (a *lag) Read(buf []byte) ([]byte, error) {
	d := rowdata.Decoder{Buf: buf}
	a.fallback = d.Text()
	for range d.Count() {
		a.values = append(a.values, d.Text())
	}
	a.values = a.values[max(len(a.values)-1-a.offset, 0):] // the query that wrote them may have had a larger offset
	return d.Rest()
}

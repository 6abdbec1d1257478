package exectest

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// The column types that a Change can have.
var (
	Integer  = types.Type{Kind: types.BigInt}
	Double   = types.Type{Kind: types.Double}
	Text     = types.Type{Kind: types.Varchar, Length: types.MaxLength}
	Datetime = types.Type{Kind: types.Timestamp, Precision: 3}
)

// Change is one row of a changelog, written as text. Its values are separated by spaces, "-" is null, and times are in
// milliseconds.
type Change struct {
	Op  operators.Op
	Row string
}

// Inserted returns the insertion of a row.
func Inserted(r string) Change { return Change{Row: r} }

// Deleted returns the deletion of a row.
func Deleted(r string) Change { return Change{Op: operators.Delete, Row: r} }

// String returns the op and the row, as in "+I a 1".
func (c Change) String() string { return c.Op.String() + " " + c.Row }

// Add appends the row to b, whose columns have the types ts.
func (c Change) Add(b *column.Batch, ts []types.Type) {
	for i, v := range strings.Fields(c.Row) {
		p, col := ts[i].Physical(), &b.Columns[i]
		switch {
		case v == "-":
			rowdata.AppendNull(col, p, b.N)
		case p == types.Texts:
			col.Texts = append(col.Texts, v)
		case p == types.Floats:
			f, err := strconv.ParseFloat(v, 64)
			if err != nil {
				panic(err)
			}
			col.Floats = append(col.Floats, f)
		default:
			n, err := strconv.ParseInt(v, 10, 64)
			if err != nil {
				panic(err)
			}
			if ts[i].Kind == types.Timestamp {
				n *= 1000 // timestamps are stored in microseconds
			}
			col.Ints = append(col.Ints, n)
		}
	}
	b.Ops = append(b.Ops, c.Op)
	b.N++
}

// BatchOf returns a batch of changes with columns of the types ts.
func BatchOf(ts []types.Type, changes ...Change) *column.Batch {
	b := &column.Batch{Columns: make([]column.Column, len(ts))}
	for _, c := range changes {
		c.Add(b, ts)
	}
	return b
}

// ChangesOf returns the selected rows of b as changes.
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
			case t.Physical() == types.Floats:
				row = append(row, fmt.Sprint(c.Floats[i]))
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

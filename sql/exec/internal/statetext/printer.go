package statetext

import (
	"fmt"
	"unsafe"

	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/internal/accum"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/internal/rowstore"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/jsontext"
	"github.com/weirstream/weir/sql/parser"
	"github.com/weirstream/weir/sql/results"
	"github.com/weirstream/weir/sql/types"
)

// Package statedump prints the state in a checkpoint without the query. It fills a Printer with the columns and
// aggregates that the operator has described in its snapshot. The operator's package then builds a ValuePrinter from
// the helpers in this file. The rows of a key, for example, are printed as {"rows": [{"id": 1, "name": "a"}]}.

// Object is a JSON object, in the form that jsontext.Append takes.
type Object = map[string]any

// Printer has what is needed to print the state of one operator. It is built from an exec.Description.
type Printer struct {
	Key  *RowPrinter
	Rows [2]*RowPrinter // for each input
	Aggs accum.Aggregator

	// Suffix is for a join that stores the rows of a key in several entries, called pages. It is the number after the join
	// key in the current entry's key, and says among other things which side the page belongs to.
	Suffix uint64
}

// WithResults adds the result of each aggregate to an object, under the aggregate's name, and returns the object. accs
// points to the accumulators of a group, and may be nil. Functions that depend on the order of rows, such as RANK, have
// no Func and are left out.
func (p *Printer) WithResults(to Object, accs unsafe.Pointer) Object {
	for i, s := range p.Aggs.Specs {
		if s.Func != nil && accs != nil {
			var c column.Column
			c.Grow(s.Type.Physical(), 1)
			s.Func.Value([]unsafe.Pointer{accs}, p.Aggs.Offsets[i], &c)
			to[s.Name] = jsonOf(s.Type, c.Value(s.Type, 0))
		}
	}
	return to
}

// KeyRows returns the ValuePrinter for a state that is a list of rows for each key (opstate.KeyRows).
func (p *Printer) KeyRows() ValuePrinter {
	return Show(opstate.KeyRowsCodec(""), func(v *opstate.KeyRows) Object { return Object{"rows": ListOf(v.Rows, p.Rows[0].Packed)} })
}

// ValuePrinter decodes the next value of a section of state, and converts it to JSON.
type ValuePrinter = func(d *rowdata.Decoder) Object

// Show returns a ValuePrinter that decodes a value with c, and converts it with show.
func Show[V any](c opstate.Codec[V], show func(v *V) Object) ValuePrinter {
	return func(d *rowdata.Decoder) Object {
		var v V
		c.Decode(d, &v)
		return show(&v)
	}
}

// RowPrinter converts rows to JSON objects with a field for each column.
type RowPrinter struct {
	row   types.Type
	Types []types.Type
	Form  rowdata.Form
}

// NewRowPrinter returns a printer for rows with these columns.
func NewRowPrinter(columns []exec.Named) (*RowPrinter, error) {
	ts, err := TypesOfNamed(columns)
	p := &RowPrinter{row: types.Type{Kind: types.Row}, Types: ts, Form: rowdata.FormOf(ts...)}
	for i, t := range ts {
		p.row.Fields = append(p.row.Fields, types.Field{Name: columns[i].Name, Type: t})
	}
	return p, err
}

func (p *RowPrinter) unpack(row string) []types.Value {
	b := column.Batch{Columns: make([]column.Column, len(p.Form))}
	p.Form.Unpack(row, b.Columns, 0)
	return b.Values(p.Types, 0)
}

// Packed converts a packed row.
func (p *RowPrinter) Packed(row string) any { return jsonOf(p.row, p.unpack(row)) }

// SortedRows converts rows with sort keys to a JSON array.
func (p *RowPrinter) SortedRows(rows []rowdata.SortedRow) any {
	return ListOf(rows, func(r rowdata.SortedRow) any { return p.Packed(r.Row) })
}

// Stored converts the rows of a rowstore.List to a JSON array.
func (p *RowPrinter) Stored(l *rowstore.Layout, rows rowstore.List) any {
	return ListOf(rowdata.UpTo(rows.Len()), func(i int) any {
		b := column.Batch{Columns: l.ColumnsOf(l.Row(&rows, i))}
		return jsonOf(p.row, b.Values(p.Types, 0))
	})
}

// Matches reports whether a packed key is the one that a user has asked for. wanted is the text of the first column, or
// the whole key as JSON.
func (p *RowPrinter) Matches(key, wanted string) bool {
	values := p.unpack(key)
	if len(values) > 0 && types.Text(p.Types[0], values[0], nil) == wanted {
		return true
	}
	// Variant normalizes JSON, so that spaces and the order of fields do not matter.
	want, err := jsontext.Variant(wanted, true)
	have, _ := jsontext.Variant(string(jsonOf(p.row, values)), true) // jsonOf writes valid JSON
	return err == nil && want == have
}

func jsonOf(t types.Type, v types.Value) jsontext.Raw {
	return jsontext.Raw(results.AppendJSON(nil, t, v))
}

// TimeJSON converts milliseconds to a timestamp in JSON. The value of a TIMESTAMP(3) is in microseconds.
func TimeJSON(ms int64) any { return jsonOf(types.Type{Kind: types.Timestamp, Precision: 3}, ms*1000) }

// CountJSON converts an integer to JSON.
func CountJSON(n int64) any { return jsonOf(types.Of(types.BigInt), n) }

// ListOf converts each element by f, and returns a JSON array.
func ListOf[T any](all []T, f func(T) any) any {
	list := make([]any, len(all))
	for i, x := range all {
		list[i] = f(x)
	}
	return list
}

// TypesOfNamed parses the types of columns.
func TypesOfNamed(columns []exec.Named) ([]types.Type, error) {
	ts := make([]types.Type, len(columns))
	for i, c := range columns {
		var err error
		if ts[i], err = parser.Type(c.Type); err != nil {
			return nil, fmt.Errorf("column %s: %w", c.Name, err)
		}
	}
	return ts, nil
}

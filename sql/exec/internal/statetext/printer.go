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

// Object is one for jsontext.Append.
type Object = map[string]any

// rowPrinter writes rows of some columns as JSON.
type rowPrinter struct {
	row   types.Type
	Types []types.Type
	Form  rowdata.Form
}

func NewRowPrinter(columns []exec.Named) (*rowPrinter, error) {
	ts, err := TypesOfNamed(columns)
	p := &rowPrinter{row: types.Type{Kind: types.Row}, Types: ts, Form: rowdata.FormOf(ts...)}
	for i, t := range ts {
		p.row.Fields = append(p.row.Fields, types.Field{Name: columns[i].Name, Type: t})
	}
	return p, err
}

func (p *rowPrinter) unpack(row string) []types.Value {
	b := column.Batch{Columns: make([]column.Column, len(p.Form))}
	p.Form.Unpack(row, b.Columns, 0)
	return b.Values(p.Types, 0)
}

func (p *rowPrinter) Packed(row string) any { return jsonOf(p.row, p.unpack(row)) }

func (p *rowPrinter) Ranked(rows []rowdata.SortedRow) any {
	return ListOf(rows, func(r rowdata.SortedRow) any { return p.Packed(r.Row) })
}

func (p *rowPrinter) Stored(l *rowstore.Layout, rows rowstore.List) any {
	return ListOf(rowdata.UpTo(rows.Len()), func(i int) any {
		b := column.Batch{Columns: l.ColumnsOf(l.Row(&rows, i))}
		return jsonOf(p.row, b.Values(p.Types, 0))
	})
}

// Matches says whether a packed key is the one that somebody has asked for.
func (p *rowPrinter) Matches(key, asked string) bool {
	values := p.unpack(key)
	if len(values) > 0 && types.Text(p.Types[0], values[0], nil) == asked {
		return true
	}
	want, err := jsontext.Variant(asked, true)
	have, _ := jsontext.Variant(string(jsonOf(p.row, values)), true) // jsonOf writes valid JSON
	return err == nil && want == have
}

func jsonOf(t types.Type, v types.Value) jsontext.Raw {
	return jsontext.Raw(results.AppendJSON(nil, t, v))
}

func TimeJSON(ms int64) any { return jsonOf(types.Type{Kind: types.Timestamp, Precision: 3}, ms*1000) }

func CountJSON(n int64) any { return jsonOf(types.Of(types.BigInt), n) }

func ListOf[T any](all []T, f func(T) any) any {
	list := make([]any, len(all))
	for i, x := range all {
		list[i] = f(x)
	}
	return list
}

// Printer writes the state of one step.
type Printer struct {
	Key  *rowPrinter
	Rows [2]*rowPrinter
	Aggs accum.Aggregator

	Suffix uint64 // of the key of the current entry, if that belongs to the pages of a join
}

// WithResults adds to an object what the aggregates give for some accumulators, which may be nil.
func (p *Printer) WithResults(to Object, memo unsafe.Pointer) Object {
	for i, s := range p.Aggs.Specs {
		if s.Func != nil && memo != nil {
			var c column.Column
			c.Grow(s.Type.Physical(), 1)
			s.Func.Value([]unsafe.Pointer{memo}, p.Aggs.Offsets[i], &c)
			to[s.Name] = jsonOf(s.Type, c.Value(s.Type, 0))
		}
	}
	return to
}

// Show reads a value, and shows it.
func Show[V any](c opstate.Codec[V], show func(v *V) Object) ValuePrinter {
	return func(d *rowdata.Decoder) Object {
		var v V
		c.Decode(d, &v)
		return show(&v)
	}
}

// ValuePrinter decodes the next value of a section of state.
type ValuePrinter = func(d *rowdata.Decoder) Object

// KeyRows returns the printer of rivals.
func (p *Printer) KeyRows() ValuePrinter {
	return Show(opstate.KeyRowsCodec(""), func(v *opstate.KeyRows) Object { return Object{"rows": ListOf(v.Rows, p.Rows[0].Packed)} })
}

// TypesOfNamed reads the types of columns.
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

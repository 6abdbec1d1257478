package exec

import (
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/packed"
	"github.com/weirstream/weir/sql/types"
)

// unnest emits a row for each element of an array, map or multiset. Two common kinds of arrays have fast paths, and all
// other collections are boxed by elementRows.
type unnest struct {
	operators.Stateless
	spec opspec.UnnestSpec
	in   operators.Input[column.Batch]
	out  Out
}

// NewUnnest returns the operator of UNNEST. Its result has the columns of the input, followed by spec.Added.
func NewUnnest(spec opspec.UnnestSpec) operators.Operator {
	return &unnest{spec: spec, out: Out{Form: rowdata.FormOf(append(slices.Clone(spec.Types), spec.Added...)...)}}
}

// Ports implements operators.Operator.
func (o *unnest) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&o.in}, []operators.OutputPort{&o.out}
}

// Open implements operators.Operator.
func (o *unnest) Open(*operators.Context) error {
	next, n := o.out.Next(), len(o.spec.Types)
	emit := rowdata.NewBuilder(append(slices.Clone(o.spec.Types), o.spec.Added...), func(b *column.Batch) { next(b, flow.MinTime) })
	if packed.Flat(o.spec.Of) && !o.spec.Ordinality {
		o.in.Record = func(b *column.Batch, _ flow.Time) { o.unnestFlatRows(b, emit) }
		return nil
	}
	if of := o.spec.Of; of.Kind == types.Array && of.Elem.Kind != types.Row {
		o.in.Record = func(b *column.Batch, _ flow.Time) { o.unnestScalars(b, emit) }
		return nil
	}
	o.in.Record = func(b *column.Batch, _ flow.Time) {
		for _, i := range rowdata.RowsOf(b) {
			elementRows := o.elementRows(b.Columns[o.spec.Column].Value(o.spec.Of, int(i)))
			if len(elementRows) == 0 && o.spec.Outer {
				elementRows = [][]types.Value{make([]types.Value, len(o.spec.Added))}
			}
			for _, e := range elementRows {
				emit.AddRow(0, b, int(i))
				for k, v := range e {
					emit.Batch.Columns[n+k].Append(o.spec.Added[k], emit.Batch.N, v)
				}
				emit.EndRow(b.Op(int(i)))
			}
		}
		emit.Flush()
	}
	return nil
}

// unnestFlatRows unnests arrays of rows with simple fields, which table functions return, without boxing their values.
func (o *unnest) unnestFlatRows(b *column.Batch, emit *rowdata.Builder) {
	n, arrays := len(o.spec.Types), &b.Columns[o.spec.Column]
	var r packed.Reader
	for _, row := range rowdata.RowsOf(b) {
		i, count := int(row), 0
		if !arrays.Null(i) {
			count = r.Open(arrays.Texts[i])
		}
		if count == 0 {
			o.emitUnmatched(b, i, emit)
		}
		for range count {
			emit.AddRow(0, b, i)
			r.Row(o.spec.Of.Elem.Fields, emit.Form[n:], emit.Batch.Columns[n:], emit.Batch.N)
			emit.EndRow(b.Op(i))
		}
	}
	emit.Flush()
}

// unnestScalars unnests arrays whose elements fill one column, without boxing them.
func (o *unnest) unnestScalars(b *column.Batch, emit *rowdata.Builder) {
	n, arrays, t := len(o.spec.Types), &b.Columns[o.spec.Column], o.spec.Of.Elem
	for _, row := range rowdata.RowsOf(b) {
		i, count := int(row), 0
		u := types.NewUnpacker(arrays.Texts[i])
		if !arrays.Null(i) {
			count = u.Count()
		}
		if count == 0 {
			o.emitUnmatched(b, i, emit)
		}
		for position := range count {
			emit.AddRow(0, b, i)
			switch c := &emit.Batch.Columns[n]; {
			case u.Null():
				emit.AddNulls(n, 1)
			case emit.Form[n] == types.Ints:
				c.Ints = append(c.Ints, u.Int(t))
			case emit.Form[n] == types.Floats:
				c.Floats = append(c.Floats, u.Float())
			default:
				c.Texts = append(c.Texts, u.Text(t))
			}
			if o.spec.Ordinality {
				emit.AddInt(n+1, int64(position+1))
			}
			emit.EndRow(b.Op(i))
		}
	}
	emit.Flush()
}

// emitUnmatched emits row i, whose collection is empty, padded with nulls if the join is an outer one.
func (o *unnest) emitUnmatched(b *column.Batch, i int, emit *rowdata.Builder) {
	if o.spec.Outer {
		emit.AddRow(0, b, i)
		emit.AddNulls(len(o.spec.Types), len(o.spec.Added))
		emit.EndRow(b.Op(i))
	}
}

// elementRows returns the values of the added columns for each element of the collection v.
func (o *unnest) elementRows(v types.Value) (all [][]types.Value) {
	add := func(row []types.Value) {
		if o.spec.Ordinality {
			row = append(slices.Clone(row), int64(len(all)+1))
		}
		all = append(all, row)
	}
	addElement := func(e types.Value) {
		if o.spec.Of.Elem.Kind != types.Row {
			add([]types.Value{e})
		} else if row, ok := e.([]types.Value); ok {
			add(row)
		} else {
			add(make([]types.Value, len(o.spec.Of.Elem.Fields)))
		}
	}
	switch v := v.(type) {
	case []types.Value:
		for _, e := range v {
			addElement(e)
		}
	case []types.Entry:
		for _, e := range v {
			if o.spec.Of.Kind == types.Map {
				add([]types.Value{e.Key, e.Value})
				continue
			}
			for range e.Value.(int64) { // a multiset maps each element to its count
				addElement(e.Key)
			}
		}
	}
	return all
}

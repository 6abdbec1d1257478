package exec

import (
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// unnest emits a row for each element of an array, map or multiset. It boxes no value.
type unnest struct {
	operators.Stateless
	spec   opspec.UnnestSpec
	in     operators.Input[column.Batch]
	out    Out
	parts  []*types.Type // of the columns that an element fills
	ofRows bool          // those are the fields of a ROW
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
	next := o.out.Next()
	emit := rowdata.NewBuilder(append(slices.Clone(o.spec.Types), o.spec.Added...), func(b *column.Batch) { next(b, flow.MinTime) })
	of := &o.spec.Of
	switch {
	case of.Kind == types.Map:
		o.parts = []*types.Type{of.Key, of.Elem}
	case of.Elem.Kind == types.Row:
		o.ofRows = true
		for i := range of.Elem.Fields {
			o.parts = append(o.parts, &of.Elem.Fields[i].Type)
		}
	default:
		o.parts = []*types.Type{of.Elem}
	}
	o.in.Record = func(b *column.Batch, _ flow.Time) {
		for _, i := range rowdata.RowsOf(b) {
			o.unnestRow(b, int(i), emit)
		}
		emit.Flush()
	}
	return nil
}

// unnestRow emits the results for row i.
func (o *unnest) unnestRow(b *column.Batch, i int, emit *rowdata.Builder) {
	var u types.Unpacker
	if collections := &b.Columns[o.spec.Column]; !collections.Null(i) {
		u = types.NewUnpacker(collections.Texts[i])
	}
	var position int64
	emitElement := func(u *types.Unpacker) {
		position++
		emit.AddRow(0, b, i)
		o.addElement(u, emit)
		if o.spec.Ordinality {
			emit.AddInt(len(emit.Form)-1, position)
		}
		emit.EndRow(b.Op(i))
	}
	for range u.Count() {
		if o.spec.Of.Kind != types.Multiset {
			emitElement(&u)
			continue
		}
		element := u.Element(o.spec.Of.Elem)
		for range u.Int(&types.Type{Kind: types.BigInt}) { // its count
			emitElement(new(types.NewUnpacker(element)))
		}
	}
	if position == 0 {
		o.emitUnmatched(b, i, emit)
	}
}

// addElement reads an element, or an entry of a map, into its columns.
func (o *unnest) addElement(u *types.Unpacker, emit *rowdata.Builder) {
	first := len(o.spec.Types)
	if o.ofRows && u.Null() {
		emit.AddNulls(first, len(o.parts))
		return
	}
	for k, t := range o.parts {
		switch c, form := &emit.Batch.Columns[first+k], emit.Form[first+k]; {
		case u.Null():
			emit.AddNulls(first+k, 1)
		case form == types.Ints:
			c.Ints = append(c.Ints, u.Int(t))
		case form == types.Floats:
			c.Floats = append(c.Floats, u.Float())
		default:
			c.Texts = append(c.Texts, u.Text(t))
		}
	}
}

// emitUnmatched emits row i, whose collection is empty, padded with nulls if the join is an outer one.
func (o *unnest) emitUnmatched(b *column.Batch, i int, emit *rowdata.Builder) {
	if o.spec.Outer {
		emit.AddRow(0, b, i)
		emit.AddNulls(len(o.spec.Types), len(o.spec.Added))
		emit.EndRow(b.Op(i))
	}
}

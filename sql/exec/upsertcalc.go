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

// UpsertCalcSpec describes the filters and projections between an upsert source and a sink with the same key.
//
// A Delete of the input may carry only its key, so Steps, which could drop it or fail on its nulls, do not see it. Key computes the
// sink's key for it, and its other columns are null. An UpdateAfter becomes such a Delete if Steps drop it.
type UpsertCalcSpec struct {
	// Steps are applied to whole rows, one after the other.
	Steps []*opspec.CalcSpec
	// Types are those of the sink.
	Types []types.Type
	// Key has the conditions that read only the source's key, and computes the columns KeyColumns of the sink.
	Key        opspec.CalcSpec
	KeyColumns []int
	// RetractByKey treats UpdateBefore like Delete. A non-deterministic filter could drop the retraction of a row that it once passed.
	RetractByKey bool
	// Tested is set if the input is a changelog of whole rows, and lists the columns outside the key that Steps filter on. Only a Delete in
	// which all of them are null, zero or empty then goes by key: Debezium writes these for values that the database has not logged.
	Tested  []int
	OnError opspec.ErrorPolicy
	// DeleteSkipped replaces every row that OnError skips by a Delete, because no retraction of the key's previous row
	// may come. Without it such a row is like one that Steps drop.
	DeleteSkipped bool
}

// upsertCalc applies Steps to whole rows, and Key to the rows that delete by key. It then merges both results in the
// order of the input.
type upsertCalc struct {
	calc
	upserts     UpsertCalcSpec
	steps       []func(*column.Batch) *column.Batch
	key         func(*column.Batch) *column.Batch
	emit        *rowdata.Builder
	whole, keys []int32 // the rows of the current batch that Steps and Key get

	// The current batch, and the results of Steps and Key. These are nil if they have no rows.
	input, passed, deleted *column.Batch
}

// NewUpsertCalc returns the operator that filters and projects upserts. It keeps the order of rows.
func NewUpsertCalc(spec UpsertCalcSpec) operators.Operator {
	return &upsertCalc{calc: calc{out: Out{Form: rowdata.FormOf(spec.Types...)}}, upserts: spec}
}

// Open implements operators.Operator.
func (o *upsertCalc) Open(ctx *operators.Context) error {
	o.run = opspec.NewRuntime(ctx)
	o.run.SetWatermark(ctx.RestoredWatermark)
	o.compile(o.out.Emitter())
	o.in.Record = func(b *column.Batch, _ flow.Time) { o.guard.Run(b) }
	return nil
}

// compile creates the Guard, and compiles Steps and Key.
func (o *upsertCalc) compile(emit func(b *column.Batch)) {
	o.guard = NewGuard(o.upserts.OnError, o.run)
	o.guard.Compute, o.guard.emit, o.guard.skipped = o.compute, o.emitComputed, o.skipped
	for _, s := range o.upserts.Steps {
		o.steps = append(o.steps, compileCalc(s, o.run))
	}
	o.key = compileCalc(&o.upserts.Key, o.run)
	o.emit = rowdata.NewBuilder(o.upserts.Types, emit)
}

// GuardUpsertCalc is GuardCalc for upserts. No row of the result has a later position than it had.
func GuardUpsertCalc(s *UpsertCalcSpec, run *opspec.Runtime, emit func(b *column.Batch)) *Guard {
	o := &upsertCalc{calc: calc{run: run}, upserts: *s}
	o.compile(emit)
	return o.guard
}

// skipped deletes the key of the only row of b. The sink has no row of a key for which Key fails.
func (o *upsertCalc) skipped(b *column.Batch) {
	row := int(rowdata.RowsOf(b)[0])
	if !o.upserts.DeleteSkipped && (b.Op(row) != operators.UpdateAfter || o.upserts.Tested != nil) {
		return
	}
	var key *column.Batch
	o.guard.budget.Begin(1)
	if try(func(b *column.Batch) { key = o.key(b) }, b) == nil && key != nil {
		o.emit.AddKeyOnly(o.upserts.KeyColumns, key, row)
		o.emit.EndRow(operators.Delete)
		o.emit.Flush()
	}
}

// compute is Guard.Compute. It sets input, passed and deleted.
func (o *upsertCalc) compute(b *column.Batch) {
	o.whole, o.keys = o.whole[:0], o.keys[:0]
	byKey := func(i int) bool {
		op := b.Op(i)
		if o.upserts.Tested != nil {
			return op == operators.Delete && isBlank(b, o.upserts.Tested, i)
		}
		return op == operators.Delete || op == operators.UpdateBefore && o.upserts.RetractByKey
	}
	for _, i := range rowdata.RowsOf(b) {
		if !byKey(int(i)) {
			o.whole = append(o.whole, i)
		}
	}
	o.input, o.passed = b, applyTo(b, o.whole, o.steps...)
	passed := selected(o.passed)
	for _, i := range rowdata.RowsOf(b) {
		op := b.Op(int(i))
		if len(passed) > 0 && passed[0] == i {
			passed = passed[1:]
		} else if byKey(int(i)) || op == operators.UpdateAfter && o.upserts.Tested == nil {
			o.keys = append(o.keys, i)
		}
	}
	o.deleted = applyTo(b, o.keys, o.key)
}

// selected returns the rows of a result of applyTo, which may be nil.
func selected(b *column.Batch) []int32 {
	if b == nil {
		return nil
	}
	return b.Rows
}

// emitComputed is Guard.emit. It emits the rows of passed and deleted in the order of the input.
func (o *upsertCalc) emitComputed() {
	b, whole, keys := o.input, o.passed, o.deleted
	wholeRows, keyRows := selected(whole), selected(keys)
	if len(keyRows) == 0 {
		if len(wholeRows) > 0 {
			o.emit.Emit(whole)
		}
		return
	}
	for _, i := range rowdata.RowsOf(b) {
		op := b.Op(int(i))
		switch {
		case len(wholeRows) > 0 && wholeRows[0] == i:
			wholeRows = wholeRows[1:]
			o.emit.AddRow(0, whole, int(i))
		case len(keyRows) > 0 && keyRows[0] == i:
			keyRows = keyRows[1:]
			o.emit.AddKeyOnly(o.upserts.KeyColumns, keys, int(i))
			if op == operators.UpdateAfter {
				op = operators.Delete
			}
		default:
			continue
		}
		o.emit.EndRow(op)
	}
	o.emit.Flush()
}

// isBlank reports whether row i is null, zero or empty in all these columns.
func isBlank(b *column.Batch, columns []int, i int) bool {
	return !slices.ContainsFunc(columns, func(at int) bool {
		c := &b.Columns[at]
		return !c.Null(i) && (i < len(c.Ints) && c.Ints[i] != 0 || i < len(c.Floats) && c.Floats[i] != 0 || i < len(c.Texts) && c.Texts[i] != "")
	})
}

// applyTo runs steps over some rows of b. The rows that pass keep their positions. It returns nil if none does.
func applyTo(b *column.Batch, rows []int32, steps ...func(*column.Batch) *column.Batch) *column.Batch {
	if len(rows) == 0 {
		return nil
	}
	part := *b
	part.Rows, b = rows, &part
	for _, step := range steps {
		b = step(b)
		if b == nil {
			return nil
		}
	}
	return b
}

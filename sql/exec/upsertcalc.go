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

// UpsertCalcSpec describes the filters and projections between an upsert source and a sink with the same key, as in
//
//	INSERT INTO sink SELECT id, price * 2 FROM upserts WHERE price > 10
//
// Each row takes one of two paths. A whole row goes through Steps. A Delete goes "by key" instead: it may carry only
// its key, so Steps could drop it or fail on its nulls. Key computes the sink's key for it, and its other columns
// become null.
//
// An UpdateAfter that Steps drop also becomes a Delete by key, because the sink may have an earlier version that
// passed.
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
	// FilteredColumns is nil if the input is upserts. It is set if the input is a changelog whose retractions are whole
	// rows, and lists the columns outside the key that Steps filter on. A Delete then goes by key only if all these
	// columns are null, zero or empty: Debezium writes such values for columns that the database has not logged.
	FilteredColumns []int
	OnError         opspec.ErrorPolicy
	// DeleteSkipped replaces every row that OnError skips by a Delete, because the key's previous row may never be
	// retracted otherwise. Without it, a skipped row is treated like a row that Steps drop.
	DeleteSkipped bool
}

// upsertCalc applies Steps to whole rows, and Key to the rows that delete by key. It then merges both results in the
// order of the input.
type upsertCalc struct {
	calc                 // for its ports, runtime and guard
	upserts              UpsertCalcSpec
	steps                []func(*column.Batch) *column.Batch
	computeKey           func(*column.Batch) *column.Batch
	builder              *rowdata.Builder
	wholeRows, byKeyRows []int32 // the rows of the current batch that Steps and Key get

	// The current batch, and the results of Steps and Key. A result is nil if it has no rows.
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

// compile compiles Steps and Key, and creates the Guard that runs them. For each batch the Guard calls compute and then
// emitComputed. For a row that fails and is skipped, it calls skipped instead.
func (o *upsertCalc) compile(emit func(b *column.Batch)) {
	o.guard = NewGuard(o.upserts.OnError, o.run)
	o.guard.Compute, o.guard.emit, o.guard.skipped = o.compute, o.emitComputed, o.skipped
	for _, s := range o.upserts.Steps {
		o.steps = append(o.steps, compileCalc(s, o.run))
	}
	o.computeKey = compileCalc(&o.upserts.Key, o.run)
	o.builder = rowdata.NewBuilder(o.upserts.Types, emit)
}

// GuardUpsertCalc returns a Guard whose Run applies s to a batch and passes the result to emit, for use inside another
// operator. A row's index in the result is never greater than its index in the input.
func GuardUpsertCalc(s *UpsertCalcSpec, run *opspec.Runtime, emit func(b *column.Batch)) *Guard {
	o := &upsertCalc{calc: calc{run: run}, upserts: *s}
	o.compile(emit)
	return o.guard
}

// inputIsChangelog reports whether the input retracts each old row in full, as opposed to being upserts.
func (o *upsertCalc) inputIsChangelog() bool { return o.upserts.FilteredColumns != nil }

// deletesIfDropped reports whether a row with this op becomes a Delete by key if Steps drop it. In a changelog none does,
// because the old row has its own retraction.
func (o *upsertCalc) deletesIfDropped(op operators.Op) bool {
	return op == operators.UpdateAfter && !o.inputIsChangelog()
}

// skipped handles the only row of b, for which an expression has failed. It emits a Delete for the row's key if the
// sink could otherwise keep an outdated row. If Key fails too, the sink cannot have a row with that key, so nothing is
// emitted.
func (o *upsertCalc) skipped(b *column.Batch) {
	row := int(rowdata.RowsOf(b)[0])
	if !o.upserts.DeleteSkipped && !o.deletesIfDropped(b.Op(row)) {
		return
	}
	var key *column.Batch
	o.guard.budget.Begin(1) // reset the memory budget of expressions, for one row
	failure := try(func(b *column.Batch) { key = o.computeKey(b) }, b)
	if failure == nil && key != nil {
		o.builder.AddKeyOnly(o.upserts.KeyColumns, key, row)
		o.builder.EndRow(operators.Delete)
		o.builder.Flush()
	}
}

// compute runs Steps over the whole rows of b, and Key over the rows that delete by key. It stores the results in
// o.passed and o.deleted, and emits nothing, so the Guard can repeat it.
func (o *upsertCalc) compute(b *column.Batch) {
	o.wholeRows, o.byKeyRows = o.wholeRows[:0], o.byKeyRows[:0]
	byKey := func(i int) bool {
		op := b.Op(i)
		if o.inputIsChangelog() {
			return op == operators.Delete && isBlank(b, o.upserts.FilteredColumns, i)
		}
		return op == operators.Delete || op == operators.UpdateBefore && o.upserts.RetractByKey
	}
	for _, i := range rowdata.RowsOf(b) {
		if !byKey(int(i)) {
			o.wholeRows = append(o.wholeRows, i)
		}
	}
	o.input, o.passed = b, applyTo(b, o.wholeRows, o.steps...)
	passed := selected(o.passed) // ascending, and consumed as the loop meets its rows
	for _, i := range rowdata.RowsOf(b) {
		op := b.Op(int(i))
		if len(passed) > 0 && passed[0] == i {
			passed = passed[1:]
		} else if byKey(int(i)) || o.deletesIfDropped(op) {
			o.byKeyRows = append(o.byKeyRows, i)
		}
	}
	o.deleted = applyTo(b, o.byKeyRows, o.computeKey)
}

// selected returns the rows of a result of applyTo, which may be nil.
func selected(b *column.Batch) []int32 {
	if b == nil {
		return nil
	}
	return b.Rows
}

// emitComputed emits the results of compute. Rows keep their indexes in o.passed and o.deleted, so both can be merged
// in the order of the input.
func (o *upsertCalc) emitComputed() {
	b, whole, keys := o.input, o.passed, o.deleted
	wholeRows, keyRows := selected(whole), selected(keys)
	if len(keyRows) == 0 {
		if len(wholeRows) > 0 {
			o.builder.Emit(whole)
		}
		return
	}
	for _, i := range rowdata.RowsOf(b) {
		op := b.Op(int(i))
		switch {
		case len(wholeRows) > 0 && wholeRows[0] == i:
			wholeRows = wholeRows[1:]
			o.builder.AddRow(0, whole, int(i))
		case len(keyRows) > 0 && keyRows[0] == i:
			keyRows = keyRows[1:]
			o.builder.AddKeyOnly(o.upserts.KeyColumns, keys, int(i))
			if op == operators.UpdateAfter {
				op = operators.Delete
			}
		default:
			continue
		}
		o.builder.EndRow(op)
	}
	o.builder.Flush()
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

package match

import (
	"math"
	"slices"
	"unsafe"

	"github.com/weirstream/weir/internal/nfa"
	"github.com/weirstream/weir/internal/prefetch"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/internal/accum"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// evaluator evaluates DEFINE and MEASURES.  A measure reads the rows of a complete match. A condition must not, or a
// long match would take quadratic time. It reads the memory of the NFA's run instead: a string with one length-prefixed
// part for each register.
//
// Either expression is evaluated over a batch of one row, with a column for each of its reads. For B.price <
// LAST(B.price, 1), test fills in the price of the current row and that of the previous B, and then runs the compiled
// filter.
type evaluator struct {
	rows      rowdata.Form // the form of input rows
	defines   []*boundExpr // by variable; nil for one that matches every row
	measures  []*boundExpr
	registers []*boundRead // the reads in conditions that need earlier rows

	row    column.Batch // the input row that was loaded last
	loaded string       // that row, packed
	parts  []string     // the registers of the memory that was split last
	buf    []byte       // scratch memory of remember, as is part
	part   []byte

	guard *exec.Guard // calls compute, and on an error skips the row or fails the job
	// The inputs and results of compute. They are fields because its signature, as a callback of guard, is fixed.
	condition *boundExpr   // nil for the measures
	fits      bool         // whether the condition holds
	matched   []matchRow   // the rows of the match
	variables []int32      // the variable of each of those rows
	values    column.Batch // the measures
}

// boundExpr is an opspec.MatchExpr instantiated for one subtask.
type boundExpr struct {
	reads  []boundRead
	batch  column.Batch  // one row, with a column for each read
	filter opspec.Filter // of a condition
	kernel opspec.Kernel // of a measure
}

// boundRead is a read instantiated for one subtask. It considers the rows that are mapped to the variables in the bit
// set Vars, which Covers tests. It is an Aggregate over them, or else the Column of the row at Offset from the first
// (if First is set) or the last of them.
//
// In a condition it may have a register: the accumulator of the aggregate, or a list of the first or last values of the
// column, each packed and length-prefixed.
type boundRead struct {
	opspec.MatchRead
	form      rowdata.Form      // of one value
	aggs      *accum.Aggregator // nil unless the read is an aggregate
	register  int               // index in evaluator.registers; -1 if the current row is enough
	maxValues int               // the maximum number of values in the register
}

// newEvaluator compiles the measures and conditions, and assigns a register to each read of a condition that needs
// earlier rows.
func newEvaluator(spec *opspec.MatchSpec, rows rowdata.Form, run *opspec.Runtime) *evaluator {
	x := &evaluator{rows: rows, defines: make([]*boundExpr, len(spec.Defines))}
	x.row.Columns = make([]column.Column, len(rows))
	x.values.Columns = make([]column.Column, len(spec.Measures))
	x.guard = exec.NewGuard(spec.OnError, run)
	x.guard.Compute = x.compute
	for i := range spec.Measures {
		e := bindMatchExpr(&spec.Measures[i])
		e.kernel = spec.Measures[i].Kernel(run)
		x.measures = append(x.measures, e)
	}
	for variable, d := range spec.Defines {
		if d == nil {
			continue
		}
		e := bindMatchExpr(d)
		e.filter = d.Filter(run)
		x.defines[variable] = e
		for i := range e.reads {
			r := &e.reads[i]
			r.Offset = min(r.Offset, math.MaxInt32) // no match is longer
			r.maxValues = r.Offset + 1
			if !r.First && r.Covers(variable) {
				r.maxValues-- // the current row is the last
			}
			if r.aggs != nil || r.maxValues > 0 {
				r.register = len(x.registers)
				x.registers = append(x.registers, r)
			}
		}
	}
	x.parts = make([]string, len(x.registers))
	return x
}

func bindMatchExpr(e *opspec.MatchExpr) *boundExpr {
	b := &boundExpr{batch: column.Batch{Columns: make([]column.Column, len(e.Reads))}}
	for _, r := range e.Reads {
		bound := boundRead{MatchRead: r, form: rowdata.FormOf(r.Type), register: -1}
		if r.Aggregate != nil {
			aggs := accum.New([]opspec.Aggregate{*r.Aggregate})
			bound.aggs = &aggs
		}
		b.reads = append(b.reads, bound)
	}
	return b
}

// conditions returns the NFA's callbacks: the condition of each variable, and the function that updates a run's memory.
// A simple condition depends only on the row, and an iterative one also on the memory. remember is nil if all are
// simple.
func (x *evaluator) conditions() (conditions []nfa.RowCondition[matchRow], remember func(string, int, *matchRow) string) {
	conditions = make([]nfa.RowCondition[matchRow], len(x.defines))
	for variable, e := range x.defines {
		switch {
		case e == nil:
		case slices.ContainsFunc(e.reads, func(r boundRead) bool { return r.register >= 0 }):
			conditions[variable].Iterative = func(r *matchRow, memory string) bool {
				x.splitMemory(memory)
				return x.test(variable, r)
			}
			remember = x.remember
		default:
			conditions[variable].Simple = func(r *matchRow) bool { return x.testOnce(variable, r) }
		}
	}
	return conditions, remember
}

// load unpacks a row into x.row, unless it is there already.
func (x *evaluator) load(row string) {
	if x.row.N == 0 || row != x.loaded {
		rowdata.Reset(&x.row)
		x.rows.Unpack(row, x.row.Columns, 0)
		x.row.N = 1
		x.loaded = row
	}
}

// testOnce is test for a condition without registers. The NFA may test a row again when it looks for the next match, so
// the row caches the result.
func (x *evaluator) testOnce(variable int, row *matchRow) bool {
	bit := uint16(1) << variable // 0 beyond the first 16 variables, which are not cached
	if row.tested&bit != 0 {
		return row.fits&bit != 0
	}
	fits := x.test(variable, row)
	row.tested |= bit
	if fits {
		row.fits |= bit
	}
	return fits
}

// test reports whether a row may be mapped to a variable. If the condition has registers, the caller must have called
// splitMemory.
func (x *evaluator) test(variable int, row *matchRow) bool {
	e := x.defines[variable]
	x.load(row.Row)
	rowdata.Reset(&e.batch)
	for i := range e.reads {
		r, out, part := &e.reads[i], e.batch.Columns[i:i+1], ""
		if r.register >= 0 {
			part = x.parts[r.register]
		}
		if r.aggs != nil {
			withCurrentRow := r.Covers(variable)
			r.aggs.Results([]unsafe.Pointer{x.accumulated(r, part, withCurrentRow)}, out)
			continue
		}
		n := countParts(part)
		switch {
		case r.Offset < 0: // refers to no row
			rowdata.AppendNull(&out[0], r.form[0], 0)
		case r.register < 0 || r.First && n == r.Offset && r.Covers(variable): // the current row
			rowdata.AppendValue(&out[0], r.form[0], 0, &x.row.Columns[r.Column], 0)
		case n < r.maxValues: // too few rows were mapped so far
			rowdata.AppendNull(&out[0], r.form[0], 0)
		default: // the list is full: LAST wants its oldest value, and FIRST its newest
			value, rest := cutPart(part)
			for r.First && rest != "" {
				value, rest = cutPart(rest)
			}
			r.form.Unpack(value, out, 0)
		}
	}
	e.batch.N = 1
	x.condition = e
	failure := x.guard.Try(&x.row)
	if failure != nil {
		x.guard.Reject(&x.row, failure)
		return false
	}
	return x.fits
}

// compute evaluates the current condition, or else all measures.
func (x *evaluator) compute(*column.Batch) {
	e := x.condition
	if e != nil {
		x.fits = len(e.filter(&e.batch, rowdata.Identity[:1:1])) > 0 // Identity[:1] selects row 0
		return
	}
	for k := range x.measures {
		x.values.Columns[k] = *x.measure(k, x.matched, x.variables)
	}
}

// measureAll returns the measures of a match as one row. If the error policy skips the match, it reports the match's
// last row and returns nil.
func (x *evaluator) measureAll(rows []matchRow, variables []int32) *column.Batch {
	for i := range variables {
		prefetch.String(rows[i].Row)
	}
	x.condition = nil
	x.matched = rows
	x.variables = variables
	x.values.N = 1
	failure := x.guard.Try(&x.values)
	if failure == nil {
		return &x.values
	}
	x.load(rows[len(variables)-1].Row)
	x.guard.Reject(&x.row, failure)
	return nil
}

// measure computes measure k of a match. variables has the variable of each row.
func (x *evaluator) measure(k int, rows []matchRow, variables []int32) *column.Column {
	e := x.measures[k]
	rowdata.Reset(&e.batch)
	for i := range e.reads {
		r, out := &e.reads[i], e.batch.Columns[i:i+1]
		if r.aggs != nil {
			accs := r.aggs.NewGroup()
			for at, variable := range variables {
				if r.Covers(int(variable)) {
					x.load(rows[at].Row)
					r.aggs.SetInput(&x.row)
					r.aggs.AddRow(accs, &x.row, 0)
				}
			}
			r.aggs.Results([]unsafe.Pointer{accs}, out)
			continue
		}
		at := nthOf(variables, r.Vars, r.First, r.Offset)
		if at >= 0 {
			x.load(rows[at].Row)
			rowdata.AppendValue(&out[0], r.form[0], 0, &x.row.Columns[r.Column], 0)
		} else {
			rowdata.AppendNull(&out[0], r.form[0], 0)
		}
	}
	e.batch.N = 1
	return e.kernel(&e.batch, rowdata.Identity[:1:1])
}

// nthOf considers the rows that are mapped to a variable in the bit set vars. It returns the index of the one at an
// offset from the first or the last of them, or -1.
func nthOf(variables []int32, vars uint64, first bool, offset int) int {
	for i := range variables {
		if !first {
			i = len(variables) - 1 - i
		}
		if vars>>variables[i]&1 != 0 {
			if offset == 0 {
				return i
			}
			offset--
		}
	}
	return -1
}

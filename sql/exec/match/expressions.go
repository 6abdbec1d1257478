package match

import (
	"encoding/binary"
	"math"
	"slices"
	"unsafe"

	"github.com/weirstream/weir/internal/nfa"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/internal/accum"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// evaluator evaluates DEFINE and MEASURES.
//
// A measure reads the rows of a complete match. A condition must not, or a long match would be quadratic. It reads the
// run's memory instead, which has one length-prefixed part for each register.
type evaluator struct {
	rows      rowdata.Form
	defines   []*boundExpr // by variable; nil for one that every row fits
	measures  []*boundExpr
	registers []*boundRead

	row    column.Batch // the input row that was loaded last
	loaded string
	parts  []string // of the memory that was split last
	buf    []byte
	part   []byte

	guard *exec.Guard
	// The arguments and results of compute.
	condition *boundExpr // nil for the measures
	fits      bool
	matched   []matchRow
	variables []int32
	values    column.Batch
}

// boundExpr is a MatchExpr in one subtask.
type boundExpr struct {
	reads  []boundRead
	batch  column.Batch
	filter opspec.Filter
	kernel opspec.Kernel
}

// boundRead is a MatchRead in one subtask. In a condition it may have a register: the accumulator of an aggregate, or a
// list of the first or last values of a column, each packed and length-prefixed.
type boundRead struct {
	opspec.MatchRead
	form     rowdata.Form // of one value
	aggs     *accum.Aggregator
	register int // -1 if the current row is enough
	keep     int // the most values in the register
}

func newEvaluator(spec *opspec.MatchSpec, rows rowdata.Form, run *opspec.Runtime) *evaluator {
	x := &evaluator{rows: rows, defines: make([]*boundExpr, len(spec.Defines))}
	x.row.Columns, x.values.Columns = make([]column.Column, len(rows)), make([]column.Column, len(spec.Measures))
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
		e.filter, x.defines[variable] = d.Filter(run), e
		for i := range e.reads {
			r := &e.reads[i]
			r.Offset = min(r.Offset, math.MaxInt32) // no match is longer
			r.keep = r.Offset + 1
			if !r.First && r.Covers(variable) {
				r.keep-- // the current row is the last
			}
			if r.aggs != nil || r.keep > 0 {
				r.register, x.registers = len(x.registers), append(x.registers, r)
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

// conditions returns the definitions of the variables and the function that updates memories, as in nfa.RowRules.
func (x *evaluator) conditions() (conditions []nfa.RowCondition[matchRow], remember func(string, int, *matchRow) string) {
	conditions = make([]nfa.RowCondition[matchRow], len(x.defines))
	for variable, e := range x.defines {
		switch {
		case e == nil:
		case slices.ContainsFunc(e.reads, func(r boundRead) bool { return r.register >= 0 }):
			conditions[variable].Iterative = func(r *matchRow, memory string) bool {
				x.split(memory)
				return x.test(variable, r)
			}
			remember = x.remember
		default:
			conditions[variable].Simple = func(r *matchRow) bool { return x.testOnce(variable, r) }
		}
	}
	return conditions, remember
}

func (x *evaluator) load(row string) {
	if x.row.N == 0 || row != x.loaded {
		rowdata.Reset(&x.row)
		x.rows.Unpack(row, x.row.Columns, 0)
		x.row.N, x.loaded = 1, row
	}
}

// cutPart splits off the first length-prefixed part. An empty list has only empty parts.
func cutPart(list string) (part, rest string) {
	if list == "" {
		return "", ""
	}
	size, w := rowdata.Uvarint(list)
	return list[w : w+size], list[w+size:]
}

func countParts(list string) (n int) {
	for ; list != ""; n++ {
		_, list = cutPart(list)
	}
	return n
}

func (x *evaluator) split(memory string) {
	for i := range x.parts {
		x.parts[i], memory = cutPart(memory)
	}
}

// remember returns a memory after a row has been mapped to a variable.
func (x *evaluator) remember(memory string, variable int, row *matchRow) string {
	x.load(row.Row)
	x.split(memory)
	x.buf = x.buf[:0]
	for i, r := range x.registers {
		part, added := x.parts[i], x.part[:0]
		switch {
		case !r.Covers(variable):
		case r.aggs != nil:
			part, added = "", r.aggs.Append(added, x.accumulated(r, part, true))
		case r.First && countParts(part) == r.keep:
		default:
			if countParts(part) == r.keep {
				_, part = cutPart(part)
			}
			added = r.form.Append(added, &x.row, []int{r.Column}, 0)
			size := len(added)
			added = append(binary.AppendUvarint(added, uint64(size)), added[:size]...)
			x.part, added = added, added[size:]
		}
		x.buf = append(append(binary.AppendUvarint(x.buf, uint64(len(part)+len(added))), part...), added...)
	}
	if string(x.buf) == memory {
		return memory
	}
	return string(x.buf)
}

// accumulated returns the accumulator of a register, to which the loaded row is added if asked.
func (x *evaluator) accumulated(r *boundRead, part string, add bool) (accs unsafe.Pointer) {
	if part == "" {
		accs = r.aggs.NewGroup()
	} else {
		accs = r.aggs.Read(&rowdata.Decoder{Buf: []byte(part)})
	}
	if add {
		r.aggs.SetInput(&x.row)
		r.aggs.AddOne(accs, &x.row, 0, false)
	}
	return accs
}

// testOnce is test for a condition without registers. Each attempt reads the rows again, so a row keeps the result.
func (x *evaluator) testOnce(variable int, row *matchRow) bool {
	bit := uint16(1) << variable // 0 for a variable that is not remembered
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

// test reports whether a row may be mapped to a variable. If the condition has registers, the memory has been split.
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
			r.aggs.Results([]unsafe.Pointer{x.accumulated(r, part, r.Covers(variable))}, out)
			continue
		}
		switch n := countParts(part); {
		case r.Offset < 0:
			rowdata.AppendNull(&out[0], r.form[0], 0)
		case r.register < 0 || r.First && n == r.Offset && r.Covers(variable):
			rowdata.AppendValue(&out[0], r.form[0], 0, &x.row.Columns[r.Column], 0)
		case n < r.keep:
			rowdata.AppendNull(&out[0], r.form[0], 0)
		default:
			value, rest := cutPart(part)
			for r.First && rest != "" {
				value, rest = cutPart(rest)
			}
			r.form.Unpack(value, out, 0)
		}
	}
	e.batch.N = 1
	x.condition = e
	if f := x.guard.Try(&x.row); f != nil {
		x.guard.Reject(&x.row, f)
		return false
	}
	return x.fits
}

// compute evaluates the current condition, or else all measures.
func (x *evaluator) compute(*column.Batch) {
	if e := x.condition; e != nil {
		x.fits = len(e.filter(&e.batch, rowdata.Identity[:1:1])) > 0
		return
	}
	for k := range x.measures {
		x.values.Columns[k] = *x.measure(k, x.matched, x.variables)
	}
}

// measureAll returns the measures of a match as a row; nil if the match is skipped, which is reported with its last row.
func (x *evaluator) measureAll(rows []matchRow, variables []int32) *column.Batch {
	x.condition, x.matched, x.variables = nil, rows, variables
	x.values.N = 1
	f := x.guard.Try(&x.values)
	if f == nil {
		return &x.values
	}
	x.load(rows[len(variables)-1].Row)
	x.guard.Reject(&x.row, f)
	return nil
}

// measure computes a measure of a match. variables has the variable of each row.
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
					r.aggs.AddOne(accs, &x.row, 0, false)
				}
			}
			r.aggs.Results([]unsafe.Pointer{accs}, out)
		} else if at := nthOf(variables, r.Vars, r.First, r.Offset); at >= 0 {
			x.load(rows[at].Row)
			rowdata.AppendValue(&out[0], r.form[0], 0, &x.row.Columns[r.Column], 0)
		} else {
			rowdata.AppendNull(&out[0], r.form[0], 0)
		}
	}
	e.batch.N = 1
	return e.kernel(&e.batch, rowdata.Identity[:1:1])
}

// nthOf returns the row at an offset from the first or the last of those that are mapped to one of vars, or -1.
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

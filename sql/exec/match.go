package exec

import (
	"errors"
	"slices"
	"strings"
	"unsafe"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/timeservice"
)

// MatchSpec describes MATCH_RECOGNIZE. Its result has the columns of the partition, then the measures.
type MatchSpec struct {
	Types     []types.Type
	Partition []int
	// By begins with the column of event time; Clock says that rows are taken as they come instead.
	By    []Order
	Clock bool
	// Pattern's variables have the numbers of Defines; a nil one is true of every row.
	Pattern Pattern
	Defines []*MatchExpr
	// Measures are computed of a match.
	Measures []MatchExpr
	// Within is how many milliseconds behind the first row the last may be, less than that; 0 for no limit.
	Within int64
	// Skip says where to look for the next match, and SkipTo the variables of the last two.
	Skip   Skip
	SkipTo uint64
}

// Skip says where to go on behind a match.
type Skip uint8

// The ways to go on.
const (
	PastLastRow Skip = iota
	ToNextRow
	ToFirst
	ToLast
)

// MatchExpr is an expression over the rows of a match: a kernel over a batch of one row that has what Reads say.
type MatchExpr struct {
	Reads  []MatchRead
	Type   types.Type
	Filter func(*Runtime) Filter // of a condition
	Kernel func(*Runtime) Kernel // of a measure
}

// MatchRead is a value of the rows that a variable stands for: a column of the first or last but so many, or an aggregate over all.
type MatchRead struct {
	// Vars has a bit for each variable; all bits for the rows of the whole match.
	Vars      uint64
	Column    int
	First     bool
	Offset    int
	Aggregate *Aggregate
	Type      types.Type
}

type pending struct{ waiting, rows []rankedRow }

var pendingCoding = coding[pending]{
	append: func(buf []byte, v *pending) []byte { return appendRanked(appendRanked(buf, v.waiting), v.rows) },
	read:   func(d *decoder, v *pending) { *v = pending{readRanked(d), readRanked(d)} },
}

type match struct {
	spec  MatchSpec
	in    operators.Input[column.Batch]
	out   Out
	ctx   *operators.Context
	rows  Form
	key   Form
	all   []int
	order orderKey
	table *table[pending]
	emit  *Builder
	dues  *timeservice.Timers[string, struct{}]
	unit  int64
	wm    flow.Time
	tests []Filter
	calcs []Kernel
	one   column.Batch // a row of the input
}

// NewMatch returns an operator as spec says.
func NewMatch(spec MatchSpec) operators.Operator {
	m := &match{spec: spec}
	m.out.Form = FormOf(m.result()...)
	return m
}

func (m *match) result() []types.Type {
	var ts []types.Type
	for _, k := range m.spec.Partition {
		ts = append(ts, m.spec.Types[k])
	}
	for _, x := range m.spec.Measures {
		ts = append(ts, x.Type)
	}
	return ts
}

// Ports implements operators.Operator.
func (m *match) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&m.in}, []operators.OutputPort{&m.out}
}

// Open implements operators.Operator.
func (m *match) Open(ctx *operators.Context) (err error) {
	m.ctx, m.wm = ctx, ctx.RestoredWatermark
	m.rows, m.all = FormOf(m.spec.Types...), upTo(len(m.spec.Types))
	m.key = pick(m.rows, m.spec.Partition)
	m.order = newOrderKey(m.spec.By, m.spec.Types)
	m.one.Columns = make([]column.Column, len(m.rows))
	m.unit = MillisUnit(m.spec.Types[m.spec.By[0].Column])
	run := newRuntime(ctx.Clock)
	m.tests = make([]Filter, len(m.spec.Defines))
	for i, d := range m.spec.Defines {
		if d != nil {
			m.tests[i] = d.Filter(run)
		}
	}
	for _, x := range m.spec.Measures {
		m.calcs = append(m.calcs, x.Kernel(run))
	}
	next := m.out.Next()
	m.emit = NewBuilder(m.result(), func(b *column.Batch) { next(b, flow.MinTime) })
	c := pendingCoding
	c.name = "match1:" + m.rows.fingerprint()
	if m.table, err = openTable(ctx, "rows", c); err != nil {
		return err
	}
	m.dues = operators.NewKeyTimers(ctx, "timers", textKey)
	err = m.table.openIndexes(ctx, m.spec.Within, func(key string, v *pending) {
		m.timeOut(key, v)
		for _, r := range v.waiting {
			m.register(key, r.row)
		}
	}, timerIndex(m.dues))
	if err != nil {
		return err
	}
	m.in.Record = m.batch
	return nil
}

func (m *match) timeOf(row string) int64 {
	return FloorDiv(m.rows.integer(row, m.spec.By[0].Column), m.unit)
}

func (m *match) register(key, row string) {
	m.dues.Register(flow.Time(m.timeOf(row)), flow.HashString(key), key, struct{}{})
}

// timeOut has a partition looked at when WITHIN is over for the match that it has begun, so that a key without more rows is forgotten.
func (m *match) timeOut(key string, v *pending) {
	if m.spec.Within > 0 && !m.spec.Clock && len(v.rows) > 0 {
		m.dues.Register(flow.Time(m.timeOf(v.rows[0].row)+m.spec.Within), flow.HashString(key), key, struct{}{})
	}
}

func (m *match) batch(b *column.Batch, _ flow.Time) {
	var buf []byte
	for _, i := range rowsOf(b) {
		if b.Columns[m.spec.By[0].Column].Null(int(i)) {
			continue
		}
		buf = m.rows.Append(buf[:0], b, m.all, int(i))
		r := rankedRow{row: string(buf)}
		if !m.spec.Clock && flow.Time(m.timeOf(r.row)) <= m.wm {
			m.ctx.Counters.LateDropped.Add(1)
			continue
		}
		buf = m.order.append(buf[:0], b, int(i))
		r.order = string(buf)
		buf = m.key.Append(buf[:0], b, m.spec.Partition, int(i))
		key := string(buf)
		v, _ := m.table.at(key)
		switch {
		case m.spec.Clock:
			v.rows = append(v.rows, r)
			m.find(key, v)
		case b.Op(int(i)).Retracts():
			if at := slices.Index(v.waiting, r); at >= 0 {
				v.waiting = slices.Delete(v.waiting, at, at+1)
			}
		default:
			v.waiting = append(v.waiting, r)
			m.register(key, r.row)
		}
		if len(v.waiting)+len(v.rows) == 0 {
			m.table.drop(key)
		}
	}
	m.emit.Flush()
}

// Watermark implements operators.Operator.
func (m *match) Watermark(w flow.Watermark) bool {
	m.wm = max(m.wm, w.Time)
	done := eachDue(m.ctx, m.dues, w.Time, func(key string) {
		v, _ := m.table.at(key)
		slices.SortStableFunc(v.waiting, func(a, b rankedRow) int { return strings.Compare(a.order, b.order) })
		ready := 0
		for ready < len(v.waiting) && m.timeOf(v.waiting[ready].row) <= int64(w.Time) {
			ready++
		}
		v.rows = append(v.rows, v.waiting[:ready]...)
		v.waiting = slices.Delete(v.waiting, 0, ready)
		if m.find(key, v); len(v.waiting)+len(v.rows) == 0 {
			m.table.drop(key)
		}
	})
	m.emit.Flush()
	return done
}

var errSkip = connectors.Permanent(errors.New("AFTER MATCH SKIP TO leads to the first row of the match, so that the same match is found for ever: " +
	"skip to another variable, or PAST LAST ROW"))

// find emits the matches among the rows of a partition, and forgets the rows that can begin none any more.
func (m *match) find(key string, v *pending) {
	start := 0
	for start < len(v.rows) {
		rows := v.rows[start:]
		s := search{rows: len(rows), test: func(so []mapped, variable, row int) bool { return m.test(rows, so, variable, row) }}
		over := false // no row that comes can be within the limit
		if m.spec.Within > 0 {
			first := m.timeOf(rows[0].row)
			for k, r := range rows {
				if over = m.timeOf(r.row)-first >= m.spec.Within; over {
					s.rows = k
					break
				}
			}
			over = over || !m.spec.Clock && flow.Time(first+m.spec.Within) <= m.wm
		}
		end := 0
		switch s.run(&m.spec.Pattern, 0, func(at int) outcome { end = at; return matched }) {
		case unsure:
			if over {
				start++
				continue
			}
			v.rows = slices.Delete(v.rows, 0, start)
			m.timeOut(key, v)
			return
		case failed:
			start++
			continue
		}
		if end == 0 { // an empty match is none
			start++
			continue
		}
		m.matched(key, rows, s.so)
		start += m.after(s.so, end)
	}
	v.rows = slices.Delete(v.rows, 0, start)
}

// after is how many rows to go on.
func (m *match) after(so []mapped, end int) int {
	to := -1
	switch m.spec.Skip {
	case PastLastRow:
		return end
	case ToNextRow:
		return 1
	default:
		for _, x := range so {
			if m.spec.SkipTo>>x.variable&1 != 0 && (to < 0 || m.spec.Skip == ToLast) {
				to = x.row
			}
		}
	}
	if to == 0 {
		m.ctx.Fail(errSkip)
	}
	if to < 0 {
		return end
	}
	return to
}

// test says whether a row may stand for a variable.
func (m *match) test(rows []rankedRow, so []mapped, variable, row int) bool {
	d := m.spec.Defines[variable]
	if d == nil {
		return true
	}
	b := m.read(d.Reads, rows, append(so[:len(so):len(so)], mapped{variable, row}))
	return len(m.tests[variable](b, identity[:1:1])) > 0
}

// read makes a batch of one row of what an expression reads.
func (m *match) read(reads []MatchRead, rows []rankedRow, so []mapped) *column.Batch {
	b := &column.Batch{Columns: make([]column.Column, len(reads)), N: 1}
	for k, r := range reads {
		c, p := &b.Columns[k], r.Type.Physical()
		if r.Aggregate != nil {
			m.aggregate(c, r, rows, so)
			continue
		}
		at, left := -1, r.Offset
		for i := range so {
			x := so[i]
			if !r.First {
				x = so[len(so)-1-i]
			}
			if r.Vars>>x.variable&1 != 0 {
				if left == 0 {
					at = x.row
					break
				}
				left--
			}
		}
		if at < 0 {
			appendNull(c, p, 0)
			continue
		}
		m.load(rows[at].row)
		appendValue(c, p, 0, &m.one.Columns[r.Column], 0)
	}
	return b
}

func (m *match) load(row string) {
	reset(&m.one)
	m.rows.appendTo(row, m.one.Columns, 0)
	m.one.N = 1
}

func (m *match) aggregate(c *column.Column, r MatchRead, rows []rankedRow, so []mapped) {
	aggs := newAggregator([]Aggregate{*r.Aggregate})
	accs := aggs.make()
	for _, x := range so {
		if r.Vars>>x.variable&1 != 0 {
			m.load(rows[x.row].row)
			aggs.use(&m.one)
			aggs.single(accs, &m.one, 0, false)
		}
	}
	out := []column.Column{{}}
	aggs.results([]unsafe.Pointer{accs}, out)
	*c = out[0]
}

// matched emits a match.
func (m *match) matched(key string, rows []rankedRow, so []mapped) {
	m.emit.part(0, m.key, key)
	for k, x := range m.spec.Measures {
		b := m.read(x.Reads, rows, so)
		m.emit.value(len(m.key)+k, m.calcs[k](b, identity[:1:1]), 0)
	}
	m.emit.end(operators.Insert)
}

// ProcessingTime implements operators.Operator.
func (m *match) ProcessingTime(flow.Time) bool { return true }

// Finish implements operators.Operator.
func (m *match) Finish() bool { return true }

// Snapshot implements operators.Operator.
func (m *match) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	return m.table.snapshot(s, m.ctx, &m.out)
}

// Close implements operators.Operator.
func (m *match) Close() error { return nil }

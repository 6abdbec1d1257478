package match

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/nfa"
	"github.com/weirstream/weir/internal/prefetch"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/internal/rowstore"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/state"
)

// matchOperator implements MATCH_RECOGNIZE. It sorts each partition's rows by event time, and feeds them to the NFA as
// the watermark passes them. In processing time it feeds them on arrival.
//
// A partition's state v has the rows that wait for the watermark in v.waiting, each with a timer. Those that the NFA
// has seen, and that may still be part of a match, are in v.open. spec.By[0] is the time column, and spec.Within the
// WITHIN interval, or 0.
type matchOperator struct {
	spec   opspec.MatchSpec
	in     operators.Input[column.Batch]
	out    exec.Out
	ctx    *operators.Context
	rows   rowdata.Form // the form of input rows
	key    rowdata.Form
	all    []int // the indexes of all input columns
	order  rowdata.SortKeyEncoder
	table  *opstate.Table[matchState]
	emit   *rowdata.Builder
	timers *opstate.Timers
	unit   int64     // units of the time column per millisecond
	wm     flow.Time // the current watermark
	exprs  *evaluator
	// idle implements WITHIN in processing time: it ends the partial matches of a partition that has had no row for that
	// long. It counts from the arrival of a row. The time column lags the clock under backpressure, so counting from that
	// could end a match whose next row is already on its way.
	idle opstate.TTL

	matcher   *nfa.RowMatcher[matchRow]
	partition string // the key that the matcher is working on
	ending    bool   // the input has ended, and every partition has its final timer
	// rounds avoids a visit for each timer: the first visit of a partition takes all its rows up to rounds.Horizon. That is
	// the watermark, or with spec.EmitInTimeOrder one of several steps towards it.
	rounds opstate.VisitRounds

	// Scratch memory for the current batch.
	batchKeys rowdata.BatchKeys
	onTime    []int32
	packed    []byte
}

// New returns a MATCH_RECOGNIZE operator. Its result has the partition columns, then the measures.
func New(spec opspec.MatchSpec) operators.Operator {
	m := &matchOperator{spec: spec}
	m.out.Form = rowdata.FormOf(m.resultTypes()...)
	return m
}

func (m *matchOperator) resultTypes() []types.Type {
	var result []types.Type
	for _, k := range m.spec.Partition {
		result = append(result, m.spec.Types[k])
	}
	for _, x := range m.spec.Measures {
		result = append(result, x.Type)
	}
	return result
}

// Ports implements operators.Operator.
func (m *matchOperator) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&m.in}, []operators.OutputPort{&m.out}
}

// Open implements operators.Operator. It builds the NFA from the pattern and the compiled conditions, and restores the
// partitions.
func (m *matchOperator) Open(ctx *operators.Context) (err error) {
	m.ctx = ctx
	m.wm = ctx.RestoredWatermark
	m.rows = rowdata.FormOf(m.spec.Types...)
	m.all = rowdata.UpTo(len(m.spec.Types))
	m.key = rowdata.Project(m.rows, m.spec.Partition)
	m.order = rowdata.NewSortKeyEncoder(m.spec.By, m.spec.Types)
	m.unit = rowdata.MillisUnit(m.spec.Types[m.spec.By[0].Column])
	m.exprs = newEvaluator(&m.spec, m.rows, opspec.NewRuntime(ctx))
	rules := nfa.RowRules[matchRow]{
		Pattern: m.spec.Pattern, Window: flow.Time(m.spec.Within), Match: m.emitMatch, Time: m.timeOf,
	}
	rules.Conditions, rules.Remember = m.exprs.conditions()
	m.matcher = nfa.NewRowMatcher(rules)
	next := m.out.Next()
	m.emit = rowdata.NewBuilder(m.resultTypes(), func(b *column.Batch) { next(b, flow.MinTime) })
	c := stateCodec
	c.Name = "match1:" + m.rows.Fingerprint()
	if m.table, err = opstate.OpenTable(ctx, "rows", c); err != nil {
		return err
	}
	m.timers = opstate.NewPerKeyTimers(ctx)
	m.table.Prefetch, m.table.PrefetchMore = (*matchState).prefetchLists, (*matchState).prefetchRows
	var timeout flow.Time
	if m.spec.ProcessingTime {
		timeout = flow.Time(m.spec.Within)
	}
	m.idle.Open(ctx, timeout)
	// Stored timers are used only if WITHIN is unchanged. Otherwise the function registers them again for each partition.
	err = m.table.RestoreTimers(ctx, m.spec.Within, func(key string, v *matchState) {
		m.idle.Restored(key, v.lastAccess)
		t, ok := m.deadline(v)
		if ok {
			m.timers.Add(t, key)
		}
		for _, r := range v.waiting.All() {
			m.timers.Add(m.timeOf(&r), key)
		}
	}, m.timers, m.idle.Timers)
	if err != nil {
		return err
	}
	m.idle.ScheduleWakeUp()
	m.in.Record = m.processBatch
	return nil
}

// timeOf returns the time of a row, and caches it in the row.
func (m *matchOperator) timeOf(r *matchRow) flow.Time {
	if !r.timed {
		r.time = flow.Time(rowdata.FloorDiv(m.rows.Int(r.Row, m.spec.By[0].Column), m.unit))
		r.timed = true
	}
	return r.time
}

// deadline returns when WITHIN ends for the oldest partial match of a partition. The partition is visited then, so that
// a key without further rows is removed.
func (m *matchOperator) deadline(v *matchState) (t flow.Time, ok bool) {
	if m.spec.Within <= 0 || m.spec.ProcessingTime || len(v.open.Rows) == 0 {
		return 0, false
	}
	first := v.open.Rows[0] // a copy, because timeOf writes to it and a restore must only read
	return m.timeOf(&first).Add(flow.Time(m.spec.Within)), true
}

// dropLate returns the rows of b whose time is not NULL and has not been passed by the watermark.
func (m *matchOperator) dropLate(b *column.Batch) []int32 {
	times := &b.Columns[m.spec.By[0].Column]
	m.onTime = m.onTime[:0]
	for _, i := range rowdata.RowsOf(b) {
		switch {
		case times.Null(int(i)):
		case !m.spec.ProcessingTime && flow.Time(rowdata.FloorDiv(times.Ints[i], m.unit)) <= m.wm:
			m.ctx.Counters.LateDropped.Add(1)
		default:
			m.onTime = append(m.onTime, i)
		}
	}
	return m.onTime
}

func (m *matchOperator) processBatch(b *column.Batch, _ flow.Time) {
	rows := m.dropLate(b)
	if len(rows) == 0 {
		return
	}
	m.batchKeys.Find(m.key, b, m.spec.Partition, rows)
	values := m.table.GetOrCreateAll(m.batchKeys.Keys, m.batchKeys.Hashes)
	for _, v := range values {
		prefetch.Append(v.waiting.Recent)
	}
	rowdata.PrefetchTexts(b, rows)
	now := m.idle.Now()
	for i, k := range m.batchKeys.KeyOfRow {
		m.processRow(m.batchKeys.Keys[k], values[k], b, int(rows[i]))
	}
	for k, v := range values {
		if !v.empty() {
			m.idle.Renew(m.batchKeys.Keys[k], &v.lastAccess, now)
		}
	}
	m.table.RemoveEmpty((*matchState).empty)
	m.emit.Flush()
}

// processRow applies row i of b to its partition.
func (m *matchOperator) processRow(key string, v *matchState, b *column.Batch, i int) {
	sortKey := m.order.Append(m.packed[:0], b, i)
	m.packed = m.rows.Append(sortKey, b, m.all, i)
	r := matchRow{SortedRow: rowdata.SplitSortedRow(m.packed, len(sortKey))}
	switch {
	case m.spec.ProcessingTime:
		v.open.Rows = append(v.open.Rows, r)
		m.advance(key, v, flow.MinTime) // no time has passed for WITHIN: idle takes care of that
	case b.Op(i).Retracts(): // only a row that still waits can be retracted
		all := v.waiting.All()
		at := slices.IndexFunc(all, func(w matchRow) bool { return w.SortedRow == r.SortedRow })
		if at >= 0 {
			v.waiting = rowstore.SortBuffer[matchRow]{Recent: slices.Delete(all, at, at+1)}
		}
	default:
		m.timers.Add(m.timeOf(&r), key)
		v.waiting.Add(r)
	}
}

// Watermark implements operators.Operator. It feeds the rows that the watermark has passed to the NFA, and sets the
// timer for WITHIN.
func (m *matchOperator) Watermark(w flow.Watermark) bool {
	m.wm = max(m.wm, w.Time)
	if w.Time == flow.MaxTime && !m.ending {
		// No row can extend an open match any more, so the matches that waited for one are decided.
		m.ending = true
		m.table.ForEach(func(key string, v *matchState) {
			if v.waiting.Len() == 0 { // other partitions have the timers of their rows
				m.timers.Add(flow.MaxTime, key)
			}
		})
	}
	m.rounds.Begin(m.wm, m.spec.EmitInTimeOrder)
	done := m.table.FireTimers(m.ctx, m.timers, w.Time, (*matchState).empty, func(at flow.Time, key string, v *matchState) {
		if !m.rounds.IsFirstVisit(&v.round, at) {
			return
		}
		ready := v.waiting.TakeDue(compareRows, func(r matchRow) bool { return m.timeOf(&r) <= m.rounds.Horizon })
		v.open.Rows = append(v.open.Rows, ready...)
		v.waiting.Reuse(ready) // recycles the memory
		m.advance(key, v, m.rounds.Horizon)
		t, ok := m.deadline(v)
		if ok {
			v.within.Set(m.timers, t, m.rounds.Horizon, key)
		}
	})
	m.emit.Flush()
	return done
}

var errSkip = connectors.Permanent(errors.New("AFTER MATCH SKIP TO leads to the first row of the match, " +
	"so that the same match is found for ever: skip to another variable, or PAST LAST ROW"))

// advance runs the NFA over a partition. It emits the matches that are decided at now, and drops the rows that can no
// longer start one.
func (m *matchOperator) advance(key string, v *matchState, now flow.Time) {
	m.partition = key
	if err := m.matcher.Advance(&v.open, now); err != nil {
		m.ctx.Fail(connectors.Permanent(fmt.Errorf("MATCH_RECOGNIZE: %w: define the variables so that a row fits fewer of them, "+
			"or limit the match with WITHIN", err)))
	}
}

// emitMatch emits a match, and returns the number of rows that AFTER MATCH SKIP drops. variables has the variable of
// each row.
func (m *matchOperator) emitMatch(rows []matchRow, variables []int32) (skip int) {
	values := m.exprs.measureAll(rows, variables)
	if values != nil {
		m.emit.AddPacked(0, m.key, strings.Clone(m.partition))
		for k := range m.spec.Measures {
			m.emit.AddValue(len(m.key)+k, &values.Columns[k], 0)
		}
		m.emit.EndRow(operators.Insert)
	}
	switch m.spec.Skip {
	case opspec.PastLastRow:
		return len(rows)
	case opspec.ToNextRow:
		return 1
	}
	// SKIP TO FIRST or LAST of a variable: the search resumes at that row.
	to := nthOf(variables, m.spec.SkipTo, m.spec.Skip == opspec.ToFirst, 0)
	if to == 0 {
		m.ctx.Fail(errSkip)
	}
	if to < 0 { // no row is mapped to the variable
		return len(rows)
	}
	return to
}

// ProcessingTime implements operators.Operator. No later row can extend a match of an idle partition, so all are
// decided.
func (m *matchOperator) ProcessingTime(now flow.Time) bool {
	m.idle.Expire(now, func(key string) flow.Time {
		v := m.table.Find(key)
		if v != nil {
			return v.lastAccess
		}
		return flow.MinTime
	}, func(key string) {
		v, _ := m.table.GetOrCreate(key)
		m.advance(key, v, flow.MaxTime)
		m.table.Remove(key)
	})
	m.emit.Flush()
	return true
}

// Finish implements operators.Operator.
func (m *matchOperator) Finish() bool { return true }

// Snapshot implements operators.Operator.
func (m *matchOperator) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	return m.table.AddToSnapshot(s, m.ctx, &m.out)
}

// Close implements operators.Operator.
func (m *matchOperator) Close() error { return nil }

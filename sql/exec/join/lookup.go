package join

import (
	"fmt"
	"slices"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/state"
)

// lookupJoin joins each input row with the rows that an external table has for its key. It makes one request for each
// batch, and waits for it. spec.Types are the input's columns, and spec.Found the external table's. A packed row is a
// row encoded as a string.
type lookupJoin struct {
	operators.Stateless
	spec       opspec.LookupSpec
	in         operators.Input[column.Batch]
	out        exec.Out
	ctx        *operators.Context
	conn       opspec.LookupConn
	skips      skipper // nil unless conn implements it
	emit       *rowdata.Builder
	test       opspec.Filter    // nil for no condition
	pairs      *rowdata.Builder // feeds the current row, paired with each row found, to filterPairs
	passed     []string         // the packed results for the current row
	allColumns []int            // the indexes of all result columns
	buf        []byte
	input      *column.Batch // the current batch
	inputRows  []int32       // for each row that joinAll has added to emit, its row in input
	// results lets a retraction repeat what was emitted for its row. Its key is the columns that identify an input row,
	// spec.StoreResultsBy, and it is nil if those are not set. Its value lists the packed result rows, followed by an empty
	// string. A duplicate input row appends another such list.
	results *opstate.Table[opstate.KeyRows]
	ttl     opstate.TTL
	now     flow.Time // processing time of the current batch
}

// skipper is a LookupConn that may give up on keys instead of failing.
type skipper interface {
	// Skipped returns the reason for each key skipped since the last call.
	Skipped() []error
}

// NewLookup returns a synchronous lookup join. Its result has the columns of the input, then those of the external
// table.
func NewLookup(spec opspec.LookupSpec) operators.Operator {
	return &lookupJoin{spec: spec, out: exec.Out{Form: rowdata.FormOf(append(slices.Clone(spec.Types), spec.Found...)...)}}
}

// Ports implements operators.Operator.
func (o *lookupJoin) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&o.in}, []operators.OutputPort{&o.out}
}

// Open implements operators.Operator. It connects to the external table, and builds the path of a row: through pairs to
// the condition, from there to passed, and then to emit.
func (o *lookupJoin) Open(ctx *operators.Context) (err error) {
	if o.conn, err = o.spec.Open(); err != nil {
		return err
	}
	if c, ok := o.conn.(interface{ UseContext(*operators.Context) }); ok {
		c.UseContext(ctx)
	}
	o.skips, _ = o.conn.(skipper)
	if o.spec.Retry.Attempts > 0 {
		c := retryingConn{LookupConn: o.conn, retry: o.spec.Retry, rowForm: column.Forms(o.spec.Found)}
		for _, k := range o.spec.Keys {
			c.keyForm = append(c.keyForm, o.out.Form[k])
		}
		o.conn = c
	}
	both := slices.Concat(o.spec.Types, o.spec.Found)
	next := o.out.Emitter()
	o.ctx = ctx
	o.allColumns = rowdata.UpTo(len(both))
	o.pairs = rowdata.NewBuilder(both, o.filterPairs)
	o.emit = rowdata.NewBuilder(both, func(b *column.Batch) { next(o.addInputColumns(b)) })
	if o.spec.Condition != nil {
		o.test = o.spec.Condition(opspec.NewRuntime(ctx))
	}
	if o.spec.StoreResultsBy != nil {
		o.results, err = opstate.OpenKeyRows(ctx, "found", "found1:"+o.out.Form.Fingerprint(), &o.ttl, o.spec.TTL)
	}
	o.in.Record = o.processBatch
	return err
}

func (o *lookupJoin) processBatch(b *column.Batch, _ flow.Time) {
	rows := rowdata.RowsOf(b)
	o.now = o.ttl.Now()
	join := o.join
	o.input = b
	if o.test == nil && o.results == nil {
		join = o.joinAll
	}
	o.report(o.conn.Find(o.keysOf(b), func(i int, found *column.Batch) { join(b, int(rows[i]), found) }))
	o.emit.Flush()
}

// keysOf returns a batch of the lookup keys of b, one for each row.
func (o *lookupJoin) keysOf(b *column.Batch) *column.Batch {
	rows := rowdata.RowsOf(b)
	keys := &column.Batch{Columns: make([]column.Column, len(o.spec.Keys)), N: len(rows)}
	for k, c := range o.spec.Keys {
		rowdata.Gather(&keys.Columns[k], &b.Columns[c], o.out.Form[c], rows)
	}
	return keys
}

// report fails the job if Find returned an error. It counts skipped responses, and logs the 1st, 2nd, 4th and so on.
func (o *lookupJoin) report(err error) {
	if err != nil {
		o.ctx.Fail(fmt.Errorf("%s: %w", o.ctx.Name, err))
	}
	if o.skips == nil {
		return
	}
	for _, why := range o.skips.Skipped() {
		if n := o.ctx.Counters.Rejected.Add(1); n&(n-1) == 0 { // n is a power of two
			o.ctx.Counters.FirstReject.CompareAndSwap(nil, &connectors.Reject{Reason: why.Error()})
			o.ctx.Log.Warn("responses are skipped", "operator", o.ctx.Name, "count", n, "last", why)
		}
	}
}

// joinAll is the fast path of join, for no condition and no state. It writes only the columns found, and leaves the
// others to addInputColumns.
func (o *lookupJoin) joinAll(b *column.Batch, i int, found *column.Batch) {
	n := len(o.spec.Types)
	for _, f := range rowdata.RowsOf(found) {
		o.inputRows = append(o.inputRows, int32(i))
		o.emit.AddRow(n, found, int(f))
		o.emit.EndRow(b.Op(i))
	}
	if o.spec.Outer && found.RowCount() == 0 {
		o.inputRows = append(o.inputRows, int32(i))
		o.emit.AddNulls(n, len(o.spec.Found))
		o.emit.EndRow(b.Op(i))
	}
}

// addInputColumns fills in the input columns of the rows that joinAll wrote, column by column.
func (o *lookupJoin) addInputColumns(out *column.Batch) *column.Batch {
	for k := 0; k < len(o.spec.Types) && len(o.inputRows) > 0; k++ {
		rowdata.Gather(&out.Columns[k], &o.input.Columns[k], o.out.Form[k], o.inputRows)
	}
	o.inputRows = o.inputRows[:0]
	return out
}

// join emits row i of b with the rows that were found for it.
func (o *lookupJoin) join(b *column.Batch, i int, found *column.Batch) {
	n := len(o.spec.Types)
	o.passed = o.passed[:0]
	for _, f := range rowdata.RowsOf(found) {
		o.pairs.AddRow(0, b, i)
		o.pairs.AddRow(n, found, int(f))
		o.pairs.EndRow(operators.Insert)
	}
	o.pairs.Flush() // filterPairs fills o.passed
	if len(o.passed) == 0 && o.spec.Outer {
		// The row padded with NULLs must bypass the condition, so pairs only builds it, and is not flushed.
		o.pairs.AddRow(0, b, i)
		o.pairs.AddNulls(n, len(o.spec.Found))
		o.addPassed(&o.pairs.Batch, 0)
		rowdata.Reset(&o.pairs.Batch)
	}
	if o.results != nil {
		o.rememberResult(b, i)
	}
	for _, row := range o.passed {
		o.emit.Packed(b.Op(i), row)
	}
}

// filterPairs adds the pairs that satisfy the condition to passed.
func (o *lookupJoin) filterPairs(pairs *column.Batch) {
	rows := rowdata.RowsOf(pairs)
	if o.test != nil {
		rows = o.test(pairs, rows)
	}
	for _, i := range rows {
		o.addPassed(pairs, int(i))
	}
}

func (o *lookupJoin) addPassed(pairs *column.Batch, i int) {
	o.buf = o.out.Form.Append(o.buf[:0], pairs, o.allColumns, i)
	o.passed = append(o.passed, string(o.buf))
}

// rememberResult stores o.passed as the result of an inserted row. For a retracted row it replaces o.passed with the
// stored result, because the external table may have changed since. If that result has expired, the new lookup stands.
func (o *lookupJoin) rememberResult(b *column.Batch, i int) {
	key := string(rowdata.Project(o.out.Form, o.spec.StoreResultsBy).Append(nil, b, o.spec.StoreResultsBy, i))
	v, _ := o.results.GetOrCreate(key)
	if !b.Op(i).Retracts() {
		v.Rows = append(append(v.Rows, o.passed...), "")
	} else {
		end := slices.Index(v.Rows, "")
		if end >= 0 {
			o.passed = append(o.passed[:0], v.Rows[:end]...)
			v.Rows = v.Rows[end+1:]
		}
	}
	if len(v.Rows) == 0 {
		o.results.Remove(key)
	} else {
		o.ttl.Renew(key, &v.LastAccess, o.now)
	}
}

// ProcessingTime implements operators.Operator.
func (o *lookupJoin) ProcessingTime(now flow.Time) bool {
	if o.results != nil {
		opstate.ExpireKeys(&o.ttl, now, o.results, (*opstate.KeyRows).AccessTime)
	}
	return true
}

// Snapshot implements operators.Operator.
func (o *lookupJoin) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	if o.results != nil {
		return o.results.AddToSnapshot(s, o.ctx, &o.out)
	}
	return nil
}

// Close implements operators.Operator.
func (o *lookupJoin) Close() error {
	if o.conn == nil {
		return nil
	}
	return o.conn.Close()
}

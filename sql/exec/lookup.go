package exec

import (
	"fmt"
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/state"
)

// LookupConn finds rows in a table outside.
type LookupConn interface {
	// Find calls found with a batch of the rows that match for each row i of keys, in order; with an empty one for none.
	Find(keys *column.Batch, found func(i int, rows *column.Batch)) error
	Close() error
}

// LookupSpec describes a join with a table that is asked for the rows of each key.
type LookupSpec struct {
	Types []types.Type
	Keys  []int
	// Found are the types of the rows that are found.
	Found []types.Type
	// Outer emits rows for which nothing was found as well.
	Outer     bool
	Condition func(*Runtime) Filter
	Open      func() (LookupConn, error)
	Retry     LookupRetry
	// Remember are the columns that tell rows of the input apart, if what was found for a row is to be kept until the row goes. It is
	// taken back as it was then, though the table has changed. nil keeps no state.
	Remember []int
	// TTL is for how many milliseconds that is kept at most; 0 is for ever. A row is then retracted with what is found at
	// that time.
	TTL flow.Time
}

type lookup struct {
	operators.Stateless
	spec   LookupSpec
	in     operators.Input[column.Batch]
	out    Out
	ctx    *operators.Context
	conn   LookupConn
	skips  skipper // nil if conn is none
	emit   *Builder
	test   Filter   // nil for no condition
	pairs  *Builder // the current row with what was found for it
	passed []string // those of pairs that are emitted, packed
	all    []int
	buf    []byte
	input  *column.Batch
	joined []int32 // the row of input for each row that joinAll has added to emit
	// given has for each row what was emitted for it, and then an empty text. A row that is there twice has that twice.
	given *table[rivals]
	ttl   expiry
	now   flow.Time // of the current batch
}

// NewLookup returns an operator as spec says. Its result has the columns of the input, then those that were found.
func NewLookup(spec LookupSpec) operators.Operator {
	return &lookup{spec: spec, out: Out{Form: FormOf(append(slices.Clone(spec.Types), spec.Found...)...)}}
}

// Ports implements operators.Operator.
func (o *lookup) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&o.in}, []operators.OutputPort{&o.out}
}

// Open implements operators.Operator.
func (o *lookup) Open(ctx *operators.Context) (err error) {
	if o.conn, err = o.spec.Open(); err != nil {
		return err
	}
	if c, ok := o.conn.(interface{ UseContext(*operators.Context) }); ok {
		c.UseContext(ctx)
	}
	o.skips, _ = o.conn.(skipper)
	if o.spec.Retry.Attempts > 0 {
		c := retryingConn{LookupConn: o.conn, retry: o.spec.Retry, found: column.Forms(o.spec.Found)}
		for _, k := range o.spec.Keys {
			c.keys = append(c.keys, o.out.Form[k])
		}
		o.conn = c
	}
	both, next := slices.Concat(o.spec.Types, o.spec.Found), o.out.emitter()
	o.ctx, o.all, o.pairs = ctx, upTo(len(both)), NewBuilder(both, o.check)
	o.emit = NewBuilder(both, func(b *column.Batch) { next(o.complete(b)) })
	if o.spec.Condition != nil {
		o.test = o.spec.Condition(runtimeOf(ctx))
	}
	if o.spec.Remember != nil {
		o.given, err = openRivals(ctx, "found", "found1:"+o.out.Form.fingerprint(), &o.ttl, o.spec.TTL)
	}
	o.in.Record = o.batch
	return err
}

func (o *lookup) batch(b *column.Batch, _ flow.Time) {
	rows := rowsOf(b)
	o.now = o.ttl.now()
	join := o.join
	if o.input = b; o.test == nil && o.given == nil {
		join = o.joinAll
	}
	o.report(o.conn.Find(o.keysOf(b), func(i int, found *column.Batch) { join(b, int(rows[i]), found) }))
	o.emit.Flush()
}

func (o *lookup) keysOf(b *column.Batch) *column.Batch {
	rows := rowsOf(b)
	keys := &column.Batch{Columns: make([]column.Column, len(o.spec.Keys)), N: len(rows)}
	for k, c := range o.spec.Keys {
		gather(&keys.Columns[k], &b.Columns[c], o.out.Form[c], rows)
	}
	return keys
}

// report fails the job with the error of Find. It counts what was skipped, and logs the 1st, 2nd, 4th and so on.
func (o *lookup) report(err error) {
	if err != nil {
		o.ctx.Fail(fmt.Errorf("%s: %w", o.ctx.Name, err))
	}
	if o.skips == nil {
		return
	}
	for _, why := range o.skips.Skipped() {
		if n := o.ctx.Counters.Rejected.Add(1); n&(n-1) == 0 {
			o.ctx.Log.Warn("responses are skipped", "operator", o.ctx.Name, "count", n, "last", why)
		}
	}
}

// joinAll is join without a condition or state. It leaves the columns of the input to complete.
func (o *lookup) joinAll(b *column.Batch, i int, found *column.Batch) {
	n := len(o.spec.Types)
	for _, f := range rowsOf(found) {
		o.joined = append(o.joined, int32(i))
		o.emit.row(n, found, int(f))
		o.emit.end(b.Op(i))
	}
	if o.spec.Outer && found.RowCount() == 0 {
		o.joined = append(o.joined, int32(i))
		o.emit.nulls(n, len(o.spec.Found))
		o.emit.end(b.Op(i))
	}
}

// complete adds the columns of the input to the rows of joinAll.
func (o *lookup) complete(out *column.Batch) *column.Batch {
	for k := 0; k < len(o.spec.Types) && len(o.joined) > 0; k++ {
		gather(&out.Columns[k], &o.input.Columns[k], o.out.Form[k], o.joined)
	}
	o.joined = o.joined[:0]
	return out
}

// join emits row i of b with the rows that were found for it.
func (o *lookup) join(b *column.Batch, i int, found *column.Batch) {
	n := len(o.spec.Types)
	o.passed = o.passed[:0]
	for _, f := range rowsOf(found) {
		o.pairs.row(0, b, i)
		o.pairs.row(n, found, int(f))
		o.pairs.end(operators.Insert)
	}
	if o.pairs.Flush(); len(o.passed) == 0 && o.spec.Outer {
		o.pairs.row(0, b, i)
		o.pairs.nulls(n, len(o.spec.Found))
		o.pass(&o.pairs.batch, 0)
		reset(&o.pairs.batch)
	}
	if o.given != nil {
		o.remember(b, i)
	}
	for _, row := range o.passed {
		o.emit.Packed(b.Op(i), row)
	}
}

// check notes the pairs for which the condition is true.
func (o *lookup) check(pairs *column.Batch) {
	rows := rowsOf(pairs)
	if o.test != nil {
		rows = o.test(pairs, rows)
	}
	for _, i := range rows {
		o.pass(pairs, int(i))
	}
}

func (o *lookup) pass(pairs *column.Batch, i int) {
	o.buf = o.out.Form.Append(o.buf[:0], pairs, o.all, i)
	o.passed = append(o.passed, string(o.buf))
}

// remember keeps what has passed for a row that comes. For a row that goes it has that pass which was kept.
func (o *lookup) remember(b *column.Batch, i int) {
	key := string(pick(o.out.Form, o.spec.Remember).Append(nil, b, o.spec.Remember, i))
	v, _ := o.given.at(key)
	if !b.Op(i).Retracts() {
		v.rows = append(append(v.rows, o.passed...), "")
	} else if end := slices.Index(v.rows, ""); end >= 0 {
		o.passed, v.rows = append(o.passed[:0], v.rows[:end]...), v.rows[end+1:]
	}
	if len(v.rows) == 0 {
		o.given.drop(key)
	} else {
		o.ttl.renew(key, &v.seen, o.now)
	}
}

// ProcessingTime implements operators.Operator.
func (o *lookup) ProcessingTime(now flow.Time) bool {
	if o.given != nil {
		expireKeys(&o.ttl, now, o.given, (*rivals).lastSeen)
	}
	return true
}

// Snapshot implements operators.Operator.
func (o *lookup) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	if o.given != nil {
		return o.given.snapshot(s, o.ctx, &o.out)
	}
	return nil
}

// Close implements operators.Operator.
func (o *lookup) Close() error {
	if o.conn == nil {
		return nil
	}
	return o.conn.Close()
}

package exec

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/state"
)

// Conflict says which row of a key is seen when the key has several: the choices of ON CONFLICT DO.
type Conflict uint8

// The choices.
const (
	KeepNewest Conflict = iota // DEDUPLICATE
	KeepOldest                 // NOTHING
	// Refuse fails the job. Where rows change, the new row of a key may overtake the retraction of the old one. So such a conflict counts
	// if it is still there at a checkpoint or at the end of the input. Until then the oldest row is seen.
	Refuse
)

// conflictPatience is for how many milliseconds a conflict may last in a job that has taken no checkpoint.
const conflictPatience flow.Time = 60_000

// LastSpec describes a changelog of which only one row of each key is to be seen.
type LastSpec struct {
	Types      []types.Type
	Key        []int
	OnConflict Conflict
	// InsertsOnly says that no row is taken away.
	InsertsOnly bool
	TTL         flow.Time
	// Volatile marks the columns whose value a retraction may not repeat; nil for none.
	Volatile []bool
	// Upserts says that the result is applied by key. A retraction for a key without rows is then passed on: the state may have expired.
	Upserts bool
	// Deletes adds a second input, whose columns are those of Key. Each of its keys is deleted unless it has a row.
	Deletes bool
}

type last struct {
	spec  LastSpec
	in    operators.Input[column.Batch]
	gone  operators.Input[column.Batch]
	out   Out
	ctx   *operators.Context
	table *table[rivals]
	emit  *Builder
	ttl   expiry
	key   Form
	all   []int
	buf   []byte

	conflicts    map[string]flow.Time // for Refuse: since when keys have several rows
	checkpointed bool
}

// NewLast returns an operator as spec says. When the row that is seen is taken away, the next one of its key is seen.
func NewLast(spec LastSpec) operators.Operator {
	return &last{spec: spec, out: Out{Form: FormOf(spec.Types...)}}
}

// Ports implements operators.Operator.
func (o *last) Ports() ([]operators.InputPort, []operators.OutputPort) {
	if o.spec.Deletes {
		return []operators.InputPort{&o.in, &o.gone}, []operators.OutputPort{&o.out}
	}
	return []operators.InputPort{&o.in}, []operators.OutputPort{&o.out}
}

// Open implements operators.Operator.
func (o *last) Open(ctx *operators.Context) (err error) {
	o.ctx, o.conflicts = ctx, map[string]flow.Time{}
	o.emit = NewBuilder(o.spec.Types, o.out.emitter())
	o.key, o.all = pick(o.out.Form, o.spec.Key), upTo(len(o.spec.Types))
	o.table, err = openRivals(ctx, "rows", "all1:"+o.out.Form.fingerprint(), &o.ttl, o.spec.TTL)
	o.in.Record, o.gone.Record = o.batch, o.deleteUnknown
	return err
}

func (o *last) pack(f Form, b *column.Batch, columns []int, i int32) string {
	o.buf = f.Append(o.buf[:0], b, columns, int(i))
	return string(o.buf)
}

func (o *last) batch(b *column.Batch, _ flow.Time) {
	now := o.ttl.now()
	o.table.readAhead(b, o.key, o.spec.Key)
	for rows := rowsOf(b); len(rows) > 0; rows = rows[1:] {
		op, key, row := b.Op(int(rows[0])), o.pack(o.key, b, o.spec.Key, rows[0]), o.pack(o.out.Form, b, o.all, rows[0])
		v, _ := o.table.at(key)
		before, at := o.shown(v), -1
		if op.Retracts() {
			at = o.retracted(v, row)
		}
		switch {
		case !op.Retracts():
			if len(v.rows) == 0 || !o.spec.InsertsOnly || o.spec.OnConflict != KeepOldest {
				v.add(row, now)
			}
		case at < 0:
			if o.spec.Upserts && len(v.rows) == 0 && !o.updates(b, rows, key) {
				o.emit.Packed(operators.Delete, row)
			}
		case !o.updates(b, rows, key):
			v.remove(at)
		case o.spec.OnConflict == KeepNewest:
			rows = rows[1:]
			v.remove(at)
			v.add(o.pack(o.out.Form, b, o.all, rows[0]), now)
		default: // the row keeps its age
			rows = rows[1:]
			v.set(at, o.pack(o.out.Form, b, o.all, rows[0]), now)
		}
		o.replace(before, o.shown(v))
		if o.spec.OnConflict == Refuse {
			o.noteConflict(key, len(v.rows) > 1)
		}
		o.keep(key, v, now)
	}
	if o.emit.Flush(); o.spec.InsertsOnly {
		o.refuse(flow.MaxTime)
	}
}

// keep drops a key that has no rows, and renews the time to live of any other. Its rows expire one by one, but for the
// one that is seen.
func (o *last) keep(key string, v *rivals, now flow.Time) {
	if len(v.rows) == 0 {
		o.table.drop(key)
	} else if o.ttl.renew(key, &v.seen, now) {
		shown := 0
		if o.spec.OnConflict == KeepNewest {
			shown = len(v.rows) - 1
		}
		v.expire(o.ttl.until(now), shown)
	}
}

// retracted finds the row that a retraction is for: the newest equal one, or else the oldest that differs only in volatile columns. It
// returns -1 for none.
func (o *last) retracted(v *rivals, row string) int {
	for at, stored := range slices.Backward(v.rows) {
		if stored == row {
			return at
		}
	}
	if o.spec.Volatile == nil {
		return -1
	}
	return slices.IndexFunc(v.rows, func(stored string) bool { return o.out.Form.equalExcept(stored, row, o.spec.Volatile) })
}

// deleteUnknown takes the keys of the second input.
func (o *last) deleteUnknown(b *column.Batch, _ flow.Time) {
	for _, i := range rowsOf(b) {
		if o.table.find(o.pack(o.key, b, o.all[:len(o.key)], i)) == nil {
			o.emit.keyOnly(o.spec.Key, b, int(i))
			o.emit.end(operators.Delete)
		}
	}
	o.emit.Flush()
}

// updates says whether the first two of rows are an update that leaves the key as it is.
func (o *last) updates(b *column.Batch, rows []int32, key string) bool {
	return len(rows) > 1 && b.Ops[rows[0]] == operators.UpdateBefore && b.Ops[rows[1]] == operators.UpdateAfter && o.pack(o.key, b, o.spec.Key, rows[1]) == key
}

// shown is the row of a key that is seen; empty for none.
func (o *last) shown(v *rivals) string {
	switch {
	case len(v.rows) == 0:
		return ""
	case o.spec.OnConflict == KeepNewest:
		return v.rows[len(v.rows)-1]
	}
	return v.rows[0]
}

func (o *last) replace(old, now string) {
	switch {
	case old == now:
	case old == "":
		o.emit.Packed(operators.Insert, now)
	case now == "":
		o.emit.Packed(operators.Delete, old)
	default:
		o.emit.Packed(operators.UpdateBefore, old)
		o.emit.Packed(operators.UpdateAfter, now)
	}
}

func (o *last) noteConflict(key string, is bool) {
	if !is {
		delete(o.conflicts, key)
	} else if _, known := o.conflicts[key]; !known {
		if o.conflicts[key] = o.ctx.Clock.Now(); len(o.conflicts) == 1 && !o.checkpointed {
			o.ctx.Task.WakeAt(o.conflicts[key].Add(conflictPatience))
		}
	}
}

// refuse fails the job if a conflict has begun by a time.
func (o *last) refuse(by flow.Time) {
	for _, key := range slices.Sorted(maps.Keys(o.conflicts)) {
		if o.conflicts[key] > by {
			continue
		}
		columns, values := make([]column.Column, len(o.key)), make([]string, len(o.key))
		o.key.appendTo(key, columns, 0)
		for k, c := range o.spec.Key {
			values[k] = types.Text(o.spec.Types[c], columns[k].Value(o.spec.Types[c], 0), nil)
		}
		panic(&operators.Failed{Err: connectors.Permanent(fmt.Errorf("several rows have the primary key (%s), and the INSERT says ON CONFLICT DO ERROR: "+
			"DO NOTHING keeps the first row, and DO DEDUPLICATE the newest", strings.Join(values, ", ")))})
	}
}

// Watermark implements operators.Operator.
func (o *last) Watermark(flow.Watermark) bool { return true }

// ProcessingTime implements operators.Operator.
func (o *last) ProcessingTime(now flow.Time) bool {
	expireKeys(&o.ttl, now, o.table, (*rivals).lastSeen)
	if !o.checkpointed && len(o.conflicts) > 0 {
		o.refuse(now.Add(-conflictPatience))
		o.ctx.Task.WakeAt(now.Add(conflictPatience))
	}
	return true
}

// Finish implements operators.Operator.
func (o *last) Finish() bool {
	o.refuse(flow.MaxTime)
	return true
}

// Snapshot implements operators.Operator.
func (o *last) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	o.refuse(flow.MaxTime)
	o.checkpointed = true
	return o.table.snapshot(s, o.ctx, &o.out)
}

// Close implements operators.Operator.
func (o *last) Close() error { return nil }

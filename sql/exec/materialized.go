package exec

import (
	"crypto/sha256"
	"errors"
	"fmt"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/state"
)

// StoreState is the name of the keyed state that holds the rows of a materialized table.
const StoreState = "rows"

// StoreUID is the UID of the operator that keeps a materialized table, by its full name. Whoever may read a table
// may read the state of that UID, so the digest is too long for another name to have it.
func StoreUID(table string) string {
	sum := sha256.Sum256([]byte(table))
	return fmt.Sprintf("MaterializedTable-%x", sum[:16])
}

// StoreFormat ends the format of StoreState for rows of these types and this key.
func StoreFormat(ts []types.Type, key []int) string {
	return bounded(fmt.Sprintf("store1:%s:%x", FormOf(ts...).fingerprint(), fmt.Sprint(key)))
}

// keptRow is the value of a key. In a table without a key, the key is the whole row, and row is empty.
type keptRow struct {
	row    string
	copies int64
}

func appendKeptRow(buf []byte, v *keptRow) []byte {
	return appendInt(appendText(buf, v.row), v.copies)
}

type store struct {
	operators.Stateless
	spec   SinkSpec
	in     operators.Input[column.Batch]
	ctx    *operators.Context
	table  *table[keptRow]
	checks *checkedWriter

	form, keyForm Form
	all, key      []int
	buf           []byte
	found         distincts
	last          []int32 // for each key of a batch, its last row
}

// NewStore returns the sink of a materialized table. The rows are its keyed state, which queries read
// from checkpoints. Its input is partitioned by spec.Upserts, or without that by all columns.
func NewStore(spec SinkSpec) operators.Operator {
	o := &store{spec: spec, form: FormOf(spec.Types...), all: upTo(len(spec.Types)), key: spec.Upserts}
	if o.key == nil {
		o.key = o.all
	}
	o.keyForm, o.checks = pick(o.form, o.key), newCheckedWriter(nil, &o.spec)
	return o
}

// Ports implements operators.Operator.
func (o *store) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&o.in}, nil
}

// Open implements operators.Operator.
func (o *store) Open(ctx *operators.Context) (err error) {
	o.ctx, o.in.Record = ctx, o.batch
	o.table, err = openTable(ctx, StoreState, coding[keptRow]{
		name: StoreFormat(o.spec.Types, o.spec.Upserts), append: appendKeptRow,
		read: func(d *decoder, v *keptRow) { *v = keptRow{d.text(), d.int()} },
	})
	return err
}

var errUnknownRow = errors.New("the query retracts a row that the materialized table does not have: a column is not deterministic, " +
	"or the changelog began after the row was inserted. Declare a PRIMARY KEY")

func (o *store) batch(b *column.Batch, _ flow.Time) {
	b, err := o.checks.accepted(b)
	if err != nil {
		o.ctx.Fail(err)
	}
	if b == nil {
		return
	}
	rows := rowsOf(b)
	o.found.of(o.keyForm, b, o.key, rows)
	values := o.table.all(o.found.keys, o.found.hashes)
	if o.spec.Upserts != nil {
		o.upsert(b, rows, values)
	} else {
		o.count(b, rows, values)
	}
	o.table.sweep(func(v *keptRow) bool { return v.copies == 0 })
}

func (o *store) upsert(b *column.Batch, rows []int32, values []*keptRow) {
	o.last = sized(o.last, len(values))
	for i, k := range o.found.place {
		o.last[k] = rows[i]
	}
	for k, i := range o.last {
		if *values[k] = (keptRow{}); !b.Op(int(i)).Retracts() {
			o.buf = o.form.Append(o.buf[:0], b, o.all, int(i))
			*values[k] = keptRow{string(o.buf), 1}
		}
	}
}

func (o *store) count(b *column.Batch, rows []int32, values []*keptRow) {
	for i, k := range o.found.place {
		switch v := values[k]; {
		case !b.Op(int(rows[i])).Retracts():
			v.copies++
		case v.copies > 0:
			v.copies--
		default:
			o.ctx.Fail(connectors.Permanent(errUnknownRow))
			return
		}
	}
}

// Snapshot implements operators.Operator.
func (o *store) Snapshot(s *state.Snapshot, _ flow.Barrier) error { return o.ctx.State().Snapshot(s) }

package matview

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/state"
)

// StoreState is the name of the keyed state that holds the rows of a materialized table.
const StoreState = "rows"

// StoreUID returns the UID of the operator that stores a materialized table, given the table's full name. Whoever may
// read a table may read the state of that UID, so the digest is long enough to rule out a collision with another name.
func StoreUID(table string) string {
	sum := sha256.Sum256([]byte(table))
	return fmt.Sprintf("MaterializedTable-%x", sum[:16])
}

// CopyUID is StoreUID for the copy of a captured table. No materialized table has it, so no query can read the copy.
func CopyUID(table string) string { return StoreUID(table) + "-copy" }

// StoreFormat returns the name of the encoding of a table with these column types and this primary key. A restore or a
// reader compares it with the end of the stored name, and so detects a table of another shape.
func StoreFormat(ts []types.Type, key []int) string {
	return rowdata.ShortenFormat(fmt.Sprintf("store1:%s:%x", rowdata.FormOf(ts...).Fingerprint(), fmt.Sprint(key)))
}

// storedRow is a packed row with the number of its copies, and the value of StoreState. In the state of a table without
// a primary key, the whole row is the key, and row is empty.
type storedRow struct {
	row    string
	copies int64
}

func appendRowEntry(buf []byte, v *storedRow) []byte {
	return rowdata.AppendInt(rowdata.AppendText(buf, v.row), v.copies)
}

func readStoredRow(d *rowdata.Decoder) storedRow { return storedRow{d.Text(), d.Int()} }

func rowCodec(name string) opstate.Codec[storedRow] {
	decode := func(d *rowdata.Decoder, v *storedRow) { *v = readStoredRow(d) }
	return opstate.Codec[storedRow]{Name: name, Encode: appendRowEntry, Decode: decode}
}

// store is the sink of a materialized table.
type store struct {
	operators.Stateless
	spec    opspec.SinkSpec
	in      operators.Input[column.Batch]
	ctx     *operators.Context
	table   *opstate.Table[storedRow]
	enforce func(*column.Batch) (*column.Batch, error) // applies the table's constraints
	changes *Publisher
	tracker *Tracker

	form, keyForm rowdata.Form
	all, key      []int // the indexes of all columns, and of the key's columns
	buf           []byte
	batchKeys     rowdata.BatchKeys
	last          []int32 // for each key of a batch, its last row
}

// NewStore returns the sink of a materialized table. The rows are its keyed state, which queries read from checkpoints.
// spec.Upserts is the primary key, or nil. The input must be partitioned by that key, or else by all columns.
func NewStore(spec opspec.SinkSpec) operators.Operator {
	o := &store{spec: spec, form: rowdata.FormOf(spec.Types...), all: rowdata.UpTo(len(spec.Types)), key: spec.Upserts}
	if o.key == nil {
		o.key = o.all
	}
	o.keyForm, o.enforce = rowdata.Project(o.form, o.key), exec.SinkCheck(spec)
	o.changes = NewPublisher(spec)
	return o
}

// Ports implements operators.Operator.
func (o *store) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&o.in}, o.changes.Ports()
}

// Open implements operators.Operator.
func (o *store) Open(ctx *operators.Context) (err error) {
	o.ctx = ctx
	o.in.Record = o.processBatch
	if o.spec.Truncates {
		o.in.Record = o.processTruncating
	}
	if o.table, err = opstate.OpenTable(ctx, StoreState, rowCodec(StoreFormat(o.spec.Types, o.spec.Upserts))); err != nil {
		return err
	}
	rowOf := func(key string, v *storedRow) (string, int64) { return cmp.Or(v.row, key), v.copies }
	if o.tracker, err = OpenTracker(ctx, o.spec, o.table, rowOf); err != nil {
		return err
	}
	return OpenPublisher(o.changes, ctx, o.table, rowOf)
}

// Watermark implements operators.Operator.
func (o *store) Watermark(w flow.Watermark) bool { return o.changes.Watermark(w) }

// EmitDeferred implements operators.Deferrer.
func (o *store) EmitDeferred() { o.changes.EmitDeferred() }

// Blocked implements operators.Blocker.
func (o *store) Blocked() bool { return o.changes.Blocked() }

// ProcessingTime implements operators.Operator.
func (o *store) ProcessingTime(flow.Time) bool {
	done := o.changes.Backfill()
	if done {
		o.tracker.Build()
	}
	return done
}

var errUnknownRow = errors.New("the query retracts a row that the materialized table does not have: a column is not deterministic, " +
	"or the changelog began after the row was inserted. Declare a PRIMARY KEY")

var errUncopiedRow = errors.New("a source table without a key has deleted a row that its copy lacks, so its log has missed a change, " +
	"such as that of a cascading foreign key of MySQL: copy the table again")

// processBatch enforces the constraints, and applies the changes of b to the table.
func (o *store) processBatch(b *column.Batch, _ flow.Time) {
	b, err := o.enforce(b)
	if err != nil {
		o.ctx.Fail(err)
	}
	if b == nil { // no row is left
		o.ctx.Explain(flow.Filtered, exec.DroppedForNull)
		return
	}
	rows := rowdata.RowsOf(b)
	o.batchKeys.Find(o.keyForm, b, o.key, rows)
	values := o.table.GetOrCreateAll(o.batchKeys.Keys, o.batchKeys.Hashes)
	inserts := o.tracker.takesInserts() && !slices.ContainsFunc(values, func(v *storedRow) bool { return v.copies != 0 })
	if !inserts && o.tracker.Round() != 0 {
		for k, key := range o.batchKeys.Keys {
			o.tracker.Touch(key, cmp.Or(values[k].row, key), values[k].copies)
		}
	}
	if o.spec.Upserts != nil {
		o.upsert(b, rows, values)
	} else {
		o.countCopies(b, rows, values)
	}
	if inserts {
		o.logInserts(values)
	}
	o.table.RemoveEmpty(func(v *storedRow) bool { return v.copies == 0 })
	o.changes.Flush()
	o.tracker.EndBatch()
}

// logInserts writes the entries of batchKeys, which were all empty before the batch, to the change log.
func (o *store) logInserts(values []*storedRow) {
	for k, v := range values {
		if v.copies > 0 {
			o.tracker.log.add(storedRow{}, storedRow{cmp.Or(v.row, o.batchKeys.Keys[k]), v.copies})
		}
	}
}

// upsert applies the last row of each key, in a table with a primary key. values are the entries of batchKeys.
func (o *store) upsert(b *column.Batch, rows []int32, values []*storedRow) {
	o.last = rowdata.Resize(o.last, len(values))
	for i, k := range o.batchKeys.KeyOfRow {
		o.last[k] = rows[i]
	}
	for k, i := range o.last {
		before := values[k].row
		*values[k] = storedRow{} // without copies, the key is removed
		if !b.Op(int(i)).Retracts() {
			o.buf = o.form.Append(o.buf[:0], b, o.all, int(i))
			*values[k] = storedRow{row: string(o.buf), copies: 1}
		}
		if o.changes.HasReaders() {
			o.changes.Replace(o.batchKeys.Keys[k], before, values[k].row)
		}
	}
}

// countCopies counts the copies of each row, in a table without a primary key. values are the entries of batchKeys.
func (o *store) countCopies(b *column.Batch, rows []int32, values []*storedRow) {
	for i, k := range o.batchKeys.KeyOfRow {
		switch v := values[k]; {
		case !b.Op(int(rows[i])).Retracts():
			v.copies++
		case v.copies > 0:
			v.copies--
		case o.spec.Truncates:
			o.ctx.Fail(connectors.Permanent(fmt.Errorf("%s: %w", o.spec.Copy, errUncopiedRow)))
			return
		default:
			o.ctx.Fail(connectors.Permanent(errUnknownRow))
			return
		}
		if o.changes.HasReaders() {
			o.changes.count(strings.Clone(o.batchKeys.Keys[k]), !b.Op(int(rows[i])).Retracts(), values[k].copies)
		}
	}
}

// Snapshot implements operators.Operator.
func (o *store) Snapshot(s *state.Snapshot, b flow.Barrier) error {
	o.tracker.Seal(b)
	o.changes.Snapshot(s)
	return o.ctx.State().Snapshot(s)
}

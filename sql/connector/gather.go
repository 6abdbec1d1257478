package connector

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/format"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/formats"
	"github.com/weirstream/weir/sql/internal/prefilter"
	"github.com/weirstream/weir/sql/jsontext"
	"github.com/weirstream/weir/sql/types"
)

// Gather describes a source of rows that is made of a source of single records. The rows are gathered into batches.
type Gather[T any] struct {
	// Types are those of the columns that Start's rows have.
	Types []types.Type
	// Names is optional. With the names of the columns, a row that has NULL in a NOT NULL column is rejected, if the
	// table has a policy for bad records.
	Names []string
	// Start makes the source of one reader, and add, which appends the rows of a record to rows. An error of add rejects
	// the record, and must leave rows as they were. add is nil if the source appends to rows by itself.
	// Start is also called once with an empty context, for the source that finds the splits.
	Start func(ctx connectors.ReaderContext, rows *formats.Rows) (src connectors.Source[T], add func(v *T) error, err error)
	// Open is optional. It makes a function, or nil, that changes each batch of a split before it is emitted.
	Open func(split connectors.SplitReader[T]) (finish func(b *column.Batch), err error)
	// Batches is optional. It returns a faster way to read a split, or nil.
	Batches func(split connectors.SplitReader[T]) BatchReader
	// LentBatches is optional. It replaces Batches where nothing keeps a batch, so its reader may overwrite the previous one.
	LentBatches func(split connectors.SplitReader[T]) BatchReader
	// TraceParent is optional. It returns the W3C trace context that a record brings, or "".
	TraceParent func(v *T) string
	// Letter is optional. It copies a rejected record into a dead letter. The default is the record as JSON.
	Letter func(v *T) connectors.DeadLetter
	// Prefiltered lets formats skip columns of the rows that the query drops. Set it if Types are all columns of the
	// source, and nothing reads or changes a row that a format's decoder has appended.
	Prefiltered bool
}

// BatchReader reads at most limit rows of a split as columns, and advances the split's position past them. first is the offset of the
// first row; those of the others follow it. If the batch has no rows, the split is polled for records instead.
type BatchReader func(limit int) (b column.Batch, first int64)

// Source makes the source of batches. Its error is that of Start, so mistakes in a table are found before the job runs.
func (g Gather[T]) Source() (connectors.Source[column.Batch], error) {
	src, _, err := g.Start(connectors.ReaderContext{}, formats.NewRows(g.Types))
	if err != nil {
		return nil, err
	}
	return &gathered[T]{src, g}, nil
}

type gathered[T any] struct {
	connectors.Source[T] // finds the splits
	spec                 Gather[T]
}

func (g *gathered[T]) Reader(ctx connectors.ReaderContext) (connectors.Reader[column.Batch], error) {
	rows := formats.NewRows(g.spec.Types)
	if ctx.RejectNulls {
		rows.Require(g.spec.Names)
	}
	src, add, err := g.spec.Start(ctx, rows)
	if err != nil {
		return nil, err
	}
	r := &gatheredReader[T]{of: &g.spec, ctx: ctx, add: add, rows: rows}
	ctx.Describe = func(_ string, info connectors.SplitInfo) { r.opened = info }
	if r.Reader, err = src.Reader(ctx); err != nil {
		return nil, err
	}
	return r, nil
}

type gatheredReader[T any] struct {
	connectors.Reader[T]
	of    *Gather[T]
	ctx   connectors.ReaderContext
	add   func(v *T) error
	rows  *formats.Rows // empty between two Polls
	lends bool          // see LendBatches
	rowParents
	opened  connectors.SplitInfo // of the split that is being opened
	offsets []int64              // of rows, if their split tells
	// The last batch of a BatchReader has count rows from the offset first. offsets is filled only on demand.
	first, count int64
}

// LendBatches lets the reader reuse the columns of a batch after emit has returned, which the contract of Poll forbids otherwise.
func (r *gatheredReader[T]) LendBatches() { r.lends = true }

// Prefilter implements prefilter.Reader.
func (r *gatheredReader[T]) Prefilter(f *prefilter.Filter) {
	if r.of.Prefiltered {
		r.rows.Prefilter(f)
	}
}

func (r *gatheredReader[T]) rowOffsets() []int64 {
	for int64(len(r.offsets)) < r.count {
		r.offsets = append(r.offsets, r.first+int64(len(r.offsets)))
	}
	return r.offsets
}

func (r *gatheredReader[T]) Open(s connectors.Split) (connectors.SplitReader[column.Batch], error) {
	r.opened = connectors.SplitInfo{}
	inner, err := r.Reader.Open(s)
	if err != nil {
		return nil, err
	}
	split := &gatheredSplit[T]{SplitReader: inner, of: r, id: s.ID, name: r.opened.Name, offset: r.opened.Offset}
	if split.offset != nil {
		r.opened.RowOffsets = r.rowOffsets
	}
	r.ctx.DescribeSplit(s.ID, r.opened)
	if r.of.Open != nil {
		if split.finish, err = r.of.Open(inner); err != nil {
			return nil, errors.Join(err, inner.Close())
		}
	}
	if r.lends && r.of.LentBatches != nil {
		split.batches = r.of.LentBatches(inner)
	} else if r.of.Batches != nil {
		split.batches = r.of.Batches(inner)
	}
	return split, nil
}

type gatheredSplit[T any] struct {
	connectors.SplitReader[T]
	of       *gatheredReader[T]
	id, name string
	finish   func(b *column.Batch)
	offset   func() int64 // nil for none
	batches  BatchReader  // nil for none
	width    int          // bytes of text in a row of the previous batch
}

// batchBytes is about the most text in a batch.
const batchBytes = 8 << 20

// Poll emits what one Poll of the records gives as one batch, so that the position is that after it.
func (s *gatheredSplit[T]) Poll(_ int, emit func(*column.Batch, flow.Time)) (connectors.Status, flow.Time, error) {
	r := s.of
	var failed error
	r.reset()
	r.offsets, r.count = r.offsets[:0], 0
	rows := min(r.ctx.BatchRows(column.BatchRows), max(1, batchBytes/max(1, s.width)))
	if s.batches != nil {
		if b, first := s.batches(rows); b.N > 0 {
			r.first, r.count = first, int64(b.N)
			return connectors.More, flow.MinTime, s.emit(&b, emit)
		}
	}
	status, next, err := s.SplitReader.Poll(rows, func(v *T, _ flow.Time) {
		if r.of.TraceParent != nil {
			r.note(r.of.TraceParent(v), r.rows.Len())
		}
		if r.add != nil && failed == nil {
			if err := r.rows.Checked(func() error { return r.add(v) }); err != nil {
				failed = s.reject(v, err)
			}
		}
		for s.offset != nil && len(r.offsets) < r.rows.Len() {
			r.offsets = append(r.offsets, s.offset())
		}
	})
	if err = cmp.Or(failed, err); err != nil || r.rows.Len() == 0 {
		return status, next, err
	}
	take := r.rows.Take
	if r.lends {
		take = r.rows.Lend
	}
	b := take()
	return status, next, s.emit(&b, emit)
}

func (s *gatheredSplit[T]) emit(b *column.Batch, to func(*column.Batch, flow.Time)) error {
	s.width = b.TextBytesPerRow()
	if s.of.rows.MayMiss(b) {
		if err := s.rejectNulls(b); err != nil {
			return err
		}
	}
	if s.finish != nil {
		s.finish(b)
	}
	to(b, flow.MinTime)
	return nil
}

// rejectNulls deselects the rows that have NULL in a NOT NULL column. Their input is gone, so they are reported as JSON.
func (s *gatheredSplit[T]) rejectNulls(b *column.Batch) error {
	r, kept := s.of, make([]int32, 0, b.N)
	fields := make([]types.Field, len(r.of.Names))
	for k, name := range r.of.Names {
		fields[k] = types.Field{Name: name, Type: r.of.Types[k]}
	}
	for _, i := range b.Selected() {
		missing := r.rows.Missing(b, int(i))
		if missing == nil {
			kept = append(kept, i)
			continue
		}
		reject := connectors.Reject{Source: cmp.Or(s.name, s.id), Reason: missing.Error()}
		if offsets := r.rowOffsets(); int(i) < len(offsets) {
			reject.Offset = offsets[i]
		}
		row := jsontext.Record(fields, func(k int) types.Value { return b.Columns[k].Value(fields[k].Type, int(i)) })
		if err := r.ctx.RejectWhole(reject, row); err != nil {
			return err
		}
	}
	b.Rows = kept
	return nil
}

// reject reports a record that is not a row. A server that is away, such as a schema registry, is not the record's
// fault: the job fails and reads it again.
func (s *gatheredSplit[T]) reject(v *T, cause error) error {
	r := s.of
	if format.IsUnavailable(cause) {
		return cause
	}
	if r.of.Letter == nil {
		return r.ctx.RejectWhole(connectors.Reject{Source: s.id, Reason: cause.Error()}, shown(v))
	}
	l := r.of.Letter(v)
	l.Source, l.Reason = cmp.Or(l.Source, s.id), cause.Error()
	data := string(l.Value[:min(len(l.Value), connectors.MaxRejectData)])
	if r.ctx.DeadLetter != nil {
		r.ctx.DeadLetter(l)
	}
	return r.ctx.Reject(connectors.Reject{Source: l.Source, Offset: l.Offset, Reason: l.Reason, Data: data})
}

// shown is a record as JSON, as far as it can be shown.
func shown(record any) []byte {
	if v, ok := record.(*reflect.Value); ok {
		record = v.Interface()
	}
	data, err := json.Marshal(record)
	if err != nil { // as for a NaN
		return fmt.Appendf(nil, "%+v", record)
	}
	return data
}

// ColumnTypes returns the type of each column.
func ColumnTypes(columns []Column) []types.Type {
	ts := make([]types.Type, len(columns))
	for i, c := range columns {
		ts[i] = c.Type
	}
	return ts
}

// ColumnNames returns the name of each column.
func ColumnNames(columns []Column) []string {
	names := make([]string, len(columns))
	for i, c := range columns {
		names[i] = c.Name
	}
	return names
}

package table

import (
	"cmp"
	"encoding/json"
	"errors"
	"reflect"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/formats"
	"github.com/weirstream/weir/sql/types"
)

// gathered is a source of single records whose rows are gathered into batches.
type gathered[T any] struct {
	connectors.Source[T] // finds the splits
	types                []types.Type
	// start makes the source of one reader. Its decoder appends to rows by itself, or else add does so for each record.
	start func(ctx connectors.ReaderContext, rows *formats.Rows) (src connectors.Source[T], add func(v *T) error, err error)
	// open makes the function that changes the batches of a split before they go out; nil for none.
	open func(split connectors.SplitReader[T]) (finish func(b *column.Batch), err error)
	// traceParent is the W3C trace context that a record brings, or ""; nil where none does.
	traceParent func(v *T) string
}

// checked makes one source, which finds the mistakes of the table, and its splits.
func (g *gathered[T]) checked() (_ connectors.Source[column.Batch], err error) {
	g.Source, _, err = g.start(connectors.ReaderContext{}, formats.NewRows(g.types))
	return g, err
}

func (g *gathered[T]) Reader(ctx connectors.ReaderContext) (connectors.Reader[column.Batch], error) {
	rows := formats.NewRows(g.types)
	src, add, err := g.start(ctx, rows)
	if err != nil {
		return nil, err
	}
	inner, err := src.Reader(ctx)
	if err != nil {
		return nil, err
	}
	return &gatheredReader[T]{Reader: inner, of: g, ctx: ctx, add: add, rows: rows}, nil
}

type gatheredReader[T any] struct {
	connectors.Reader[T]
	of   *gathered[T]
	ctx  connectors.ReaderContext
	add  func(v *T) error
	rows *formats.Rows // empty between two Polls
	rowParents
}

func (r *gatheredReader[T]) Open(s connectors.Split) (connectors.SplitReader[column.Batch], error) {
	inner, err := r.Reader.Open(s)
	if err != nil {
		return nil, err
	}
	split := &gatheredSplit[T]{SplitReader: inner, of: r, id: s.ID}
	if r.of.open != nil {
		if split.finish, err = r.of.open(inner); err != nil {
			return nil, errors.Join(err, inner.Close())
		}
	}
	return split, nil
}

type gatheredSplit[T any] struct {
	connectors.SplitReader[T]
	of     *gatheredReader[T]
	id     string
	finish func(b *column.Batch)
}

// Poll emits what one Poll of the records gives as one batch, so that the position fits behind it.
func (s *gatheredSplit[T]) Poll(_ int, emit func(*column.Batch, flow.Time)) (connectors.Status, flow.Time, error) {
	r := s.of
	var failed error
	r.reset()
	status, next, err := s.SplitReader.Poll(column.BatchRows, func(v *T, _ flow.Time) {
		if r.of.traceParent != nil {
			r.note(r.of.traceParent(v), r.rows.Len())
		}
		if r.add == nil || failed != nil {
			return
		}
		if err := r.add(v); err != nil {
			failed = r.ctx.RejectWhole(connectors.Reject{Source: s.id, Reason: err.Error()}, shown(v))
		}
	})
	if err = cmp.Or(failed, err); err != nil || r.rows.Len() == 0 {
		return status, next, err
	}
	b := r.rows.Take()
	if s.finish != nil {
		s.finish(&b)
	}
	emit(&b, flow.MinTime)
	return status, next, nil
}

// shown is a record as JSON, as far as it can be shown.
func shown(record any) []byte {
	if v, ok := record.(*reflect.Value); ok {
		record = v.Interface()
	}
	data, _ := json.Marshal(record)
	return data
}

func typesOf(fields []types.Field) []types.Type {
	ts := make([]types.Type, len(fields))
	for i, f := range fields {
		ts[i] = f.Type
	}
	return ts
}

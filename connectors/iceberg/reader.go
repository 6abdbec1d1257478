package iceberg

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/kit"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/timeservice"
)

// reloadAfter is how long a subtask uses a loaded table. The storage credentials that a catalog hands out expire.
const reloadAfter = 5 * time.Minute

// tableCache keeps a table loaded.
type tableCache struct {
	name    Table
	catalog backend
	table   *table
	loaded  int64 // in the wall clock's nanoseconds
}

func (c *tableCache) get(ctx context.Context) (*table, error) {
	if c.table == nil || time.Duration(timeservice.Wall{}.Nanos()-c.loaded) > reloadAfter {
		return c.reload(ctx)
	}
	return c.table, nil
}

func (c *tableCache) reload(ctx context.Context) (*table, error) {
	t, err := c.name.load(ctx, c.catalog)
	if err == nil {
		c.table, c.loaded = t, timeservice.Wall{}.Nanos()
	}
	return t, err
}

// reader is the common part of the readers of rows and of Go values.
type reader struct {
	*scan
	ctx connectors.ReaderContext
	// Guards the note on unused credentials, which the goroutine of any split may log.
	reported sync.Once

	// Guards the fields below: each open split has a goroutine that uses them.
	mu      sync.Mutex
	tables  tableCache
	deletes deleteCache
}

func newReader(s *scan, ctx connectors.ReaderContext) *reader {
	return &reader{scan: s, ctx: ctx, tables: tableCache{name: s.Table, catalog: s.Table.Catalog.connect()}}
}

func (r *reader) Close() error {
	r.tables.catalog.close()
	r.deletes.close()
	return nil
}

// prepare loads the table, and the deletes that may apply to a split. The caller closes the scan's filter.
func (r *reader) prepare(ctx context.Context, s *splitState) (_ *fileScan, err error) {
	var t *table
	var spec []transform
	r.mu.Lock()
	defer r.mu.Unlock()
	if t := r.tables.table; t != nil && (t.schema(s.types()) == nil || t.spec(s.Spec) == nil) {
		r.tables.table = nil
	}
	if t, err = r.tables.get(ctx); err == nil {
		err = sameTable(t, s.Table)
	}
	if err == nil {
		r.reported.Do(func() { t.files.report(r.ctx.Log, r.Table) })
		spec, err = t.transforms(s.Spec)
	}
	if err == nil && len(spec) != len(s.Partition) {
		err = permanentf("the partition of %s does not match the table's spec %d", s.Path, s.Spec)
	}
	if err != nil {
		return nil, err
	}
	filter, err := r.deletes.filter(ctx, t, s, spec)
	return &fileScan{table: t, split: s, spec: spec, filter: filter}, err
}

// chunk is one message from a split's goroutine to the reader.
type chunk struct {
	column.Batch
	first int64 // position of the batch in its file
	err   error // io.EOF at the end
}

// split reads one split. A goroutine reads ahead.
type split struct {
	reader *reader
	state  splitState
	chunks chan chunk
	chunk  chunk
	rows   []int32 // of chunk, not yet emitted
	read   int64
	stop   context.CancelFunc
	// running has the goroutine, which Close ends.
	running sync.WaitGroup
}

func (r *reader) open(s connectors.Split) (*split, error) {
	const readAhead = 4 // batches
	out := &split{reader: r, chunks: make(chan chunk, readAhead)}
	if err := json.Unmarshal(s.State, &out.state); err != nil {
		return nil, fmt.Errorf("iceberg: the checkpoint belongs to another source: %w", err)
	}
	if limit := flow.MaxTime; r.ctx.HoldWatermark != nil {
		if out.state.Hold != nil {
			limit = *out.state.Hold
		}
		r.ctx.HoldWatermark(limit)
	}
	r.ctx.DescribeSplit(s.ID, connectors.SplitInfo{Remaining: out.state.remaining, Name: out.state.Path})
	if r.ctx.Measure != nil {
		r.ctx.Measure(s.ID, func() connectors.Progress {
			return connectors.Progress{Records: out.read, Pending: out.state.remaining()}
		})
	}
	return out, nil
}

func (s *split) start() {
	ctx, stop := context.WithCancel(context.Background())
	r, state := s.reader, s.state
	send := func(c chunk) bool {
		select {
		case s.chunks <- c:
			r.ctx.Wake()
			return true
		case <-ctx.Done():
			return false
		}
	}
	s.stop = stop
	s.running.Go(func() {
		if err := kit.Guard(func() error { return r.read(ctx, &state, send) }); err != nil {
			send(chunk{err: r.Table.failure(err)})
		} else {
			send(chunk{err: io.EOF})
		}
	})
}

// read reads a split until its end, or until send fails.
func (r *reader) read(ctx context.Context, s *splitState, send func(chunk) bool) error {
	file, err := r.prepare(ctx, s)
	if err != nil {
		return err
	}
	defer file.filter.close()
	b, err := r.bindSplit(file.table, s)
	if err != nil {
		return err
	}
	return file.each(b.fields, func(stored *column.Batch, first int64) error {
		batch, err := b.conversion.apply(stored)
		if err == nil && !r.typed {
			err = r.checkNulls(&batch)
		}
		if err != nil {
			return permanentf("%s: %w", s.Path, err)
		}
		if r.typed && len(r.filters) > 0 {
			batch.Rows = slices.DeleteFunc(slices.Clone(batch.Selected()), func(i int32) bool { return !r.passes(&batch, int(i)) })
		}
		if !send(chunk{Batch: batch, first: first}) {
			return ctx.Err()
		}
		return nil
	})
}

// checkNulls fails on a null in a column that the job takes for NOT NULL. The table's column may have become optional.
func (s *scan) checkNulls(b *column.Batch) error {
	for k := range s.columns {
		c := &b.Columns[k]
		if s.columns[k].Type.NotNull && c.Nulls != nil && slices.ContainsFunc(b.Selected(), func(i int32) bool { return c.Null(int(i)) }) {
			return fmt.Errorf("column %s has a null, and is NOT NULL in the job", s.columns[k].Name)
		}
	}
	return nil
}

func (s *scan) passes(b *column.Batch, row int) bool {
	for _, f := range s.filters {
		if v := b.Columns[f.Column].Value(s.columns[f.Column].Type, row); v == nil || !f.MayHold(v, v) {
			return false
		}
	}
	return true
}

// next returns up to limit rows of s.chunk, and moves the position past them.
func (s *split) next(limit int) ([]int32, connectors.Status, error) {
	if s.stop == nil {
		s.start()
	}
	for len(s.rows) == 0 {
		if s.chunk.err == io.EOF { // a wrapped one is a failure
			return nil, connectors.SplitDone, nil
		} else if s.chunk.err != nil {
			return nil, connectors.Idle, s.chunk.err
		}
		select {
		case s.chunk = <-s.chunks:
			s.rows = s.chunk.Selected()
		default:
			return nil, connectors.Idle, nil
		}
	}
	n := min(limit, len(s.rows))
	rows := s.rows[:n:n]
	s.rows, s.state.Row, s.read = s.rows[n:], s.chunk.first+int64(rows[n-1])+1, s.read+int64(n)
	return rows, connectors.More, nil
}

func (s *split) Position() []byte { return mustJSON(s.state) }

func (s *split) Close() error {
	if s.stop != nil {
		s.stop()
	}
	s.running.Wait()
	return nil
}

type rowReader struct{ *reader }

func (r rowReader) Open(s connectors.Split) (connectors.SplitReader[column.Batch], error) {
	opened, err := r.open(s)
	if err != nil {
		return nil, err
	}
	return rowSplit{opened}, nil
}

type rowSplit struct{ *split }

func (s rowSplit) Poll(_ int, emit func(*column.Batch, flow.Time)) (connectors.Status, flow.Time, error) {
	rows, status, err := s.next(s.reader.ctx.BatchRows(column.BatchRows))
	if b := s.chunk.Batch; len(rows) > 0 {
		if len(rows) < b.N { // the operators of a scan expect whole batches
			b.Columns = make([]column.Column, len(b.Columns))
			for i, c := range s.reader.columns {
				b.Columns[i].Gather(c.Type.Physical(), 0, &s.chunk.Columns[i], rows)
			}
		}
		b.N, b.Rows = len(rows), nil
		emit(&b, flow.MinTime)
	}
	return status, flow.MaxTime, err
}

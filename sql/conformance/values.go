package main

import (
	"encoding/binary"
	"fmt"
	"strings"
	"sync"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/timeservice"
)

// change is one row of a changelog.
type change struct {
	op     operators.Op
	values []types.Value
}

// values is a table in memory: a source of its rows, or a sink that keeps what it gets.
type values struct {
	columns   []plan.Column // of the rows, in their order
	changelog plan.Changelog
	rows      []change
	found     []change // what look-ups find
	// stays keeps a source from ending behind its last row.
	stays bool
	// paced has a source give one row in each tick of the clock. The watermarks of two such sources go side by side, as they do in
	// Flink's tests, and so the same rows are late.
	paced bool
	// read is called when all rows have been read.
	read func()

	mu  sync.Mutex // writers are on goroutines of the engine
	got []change
}

// place is where a column stands in the rows.
func (v *values) place(c plan.Column) int {
	for i, own := range v.columns {
		if own.Name == c.Name || c.Metadata != "" && own.Metadata == c.Metadata {
			return i
		}
	}
	return -1
}

// Scan implements plan.Connector.
func (v *values) Scan() (*plan.Scan, error) {
	return &plan.Scan{Changelog: v.changelog, Source: v.source, Lookup: v.lookup}, nil
}

func (v *values) source(columns []plan.Column) (connectors.Source[column.Batch], error) {
	batches, err := v.batches(columns, v.rows)
	return &valuesSource{table: v, batches: batches}, err
}

// batches has a batch for each row: so each is seen by itself, as Flink's tests have it.
func (v *values) batches(columns []plan.Column, rows []change) ([]column.Batch, error) {
	places, b := make([]int, len(columns)), column.Builder{}
	for i, c := range columns {
		if places[i] = v.place(c); places[i] < 0 {
			return nil, fmt.Errorf("there is no column %s", c.Name)
		}
		b.Types = append(b.Types, c.Type)
	}
	var all []column.Batch
	for _, r := range rows {
		row := make([]types.Value, len(places))
		for i, p := range places {
			row[i] = r.values[p]
		}
		b.Row(r.op, row...)
		all = append(all, b.Take())
	}
	return all, nil
}

type valuesSource struct {
	table   *values
	batches []column.Batch
}

func (s *valuesSource) Check() error  { return nil }
func (s *valuesSource) Bounded() bool { return false }

func (s *valuesSource) Enumerator() (connectors.Enumerator, error) {
	return connectors.Fixed(connectors.Eager, []connectors.Split{{ID: "rows", Watermark: flow.MinTime}}), nil
}

func (s *valuesSource) Reader(ctx connectors.ReaderContext) (connectors.Reader[column.Batch], error) {
	return valuesReader{s, ctx.Clock}, nil
}

type valuesReader struct {
	source *valuesSource
	clock  timeservice.Clock
}

func (r valuesReader) Close() error { return nil }

func (r valuesReader) Open(s connectors.Split) (connectors.SplitReader[column.Batch], error) {
	next, _ := binary.Uvarint(s.State)
	return &valuesSplit{valuesReader: r, next: int(next)}, nil
}

// tick is the milliseconds from one row of a paced source to the next.
const tick = 50

type valuesSplit struct {
	valuesReader
	due  flow.Time // of the next row
	next int
	told bool
}

func (r *valuesSplit) Poll(most int, emit func(b *column.Batch, t flow.Time)) (connectors.Status, flow.Time, error) {
	for ; most > 0 && r.next < len(r.source.batches); most-- {
		if now := r.clock.Now(); now < r.due {
			return connectors.Idle, r.due, nil
		} else if r.source.table.paced {
			r.due = now/tick*tick + tick
		}
		b := r.source.batches[r.next]
		r.next++
		emit(&b, flow.MinTime)
	}
	if r.next < len(r.source.batches) {
		return connectors.More, flow.MaxTime, nil
	}
	if !r.told && r.source.table.read != nil {
		r.told = true
		r.source.table.read()
	}
	if r.source.table.stays {
		return connectors.Idle, flow.MaxTime, nil
	}
	return connectors.SplitDone, flow.MaxTime, nil
}

func (r *valuesSplit) Position() []byte { return binary.AppendUvarint(nil, uint64(r.next)) }
func (r *valuesSplit) Close() error     { return nil }

// lookup finds rows by comparing all of them.
func (v *values) lookup(columns []plan.Column, keys []int) (plan.Lookup, error) {
	batches, err := v.batches(columns, v.found)
	if err != nil {
		return nil, err
	}
	ts := make([]types.Type, len(columns))
	for i, c := range columns {
		ts[i] = c.Type
	}
	return &valuesLookup{ts, keys, batches}, nil
}

type valuesLookup struct {
	types   []types.Type
	keys    []int
	batches []column.Batch
}

func (l *valuesLookup) Open() (plan.LookupConn, error) { return l, nil }
func (l *valuesLookup) Close() error                   { return nil }

func (l *valuesLookup) Find(keys *column.Batch, found func(i int, rows *column.Batch)) error {
	for _, i := range keys.Selected() {
		out := column.Builder{Types: l.types}
		for _, b := range l.batches {
			row, same := b.Values(l.types, 0), true
			for k, at := range l.keys {
				v := keys.Columns[k].Value(l.types[at], int(i))
				same = same && v != nil && types.Equal(l.types[at], v, row[at])
			}
			if same {
				out.Row(operators.Insert, row...)
			}
		}
		rows := out.Take()
		if rows.Columns == nil {
			rows.Columns = make([]column.Column, len(l.types))
		}
		found(int(i), &rows)
	}
	return nil
}

// Write implements plan.Connector.
func (v *values) Write(w plan.Write) (*plan.Sink, error) {
	ts := make([]types.Type, len(w.Columns))
	for i, c := range w.Columns {
		ts[i] = c.Type
	}
	kind := plan.Retracts
	if len(w.Key) > 0 {
		kind = plan.Upserts
	}
	return &plan.Sink{Changelog: kind, Sink: &valuesSink{v, ts}, Parallelism: 1}, nil
}

type valuesSink struct {
	table *values
	types []types.Type
}

func (s *valuesSink) Check() error { return nil }

func (s *valuesSink) Writer(connectors.WriterContext, [][]byte) (connectors.Writer[column.Batch], error) {
	return s, nil
}

func (s *valuesSink) Committer(connectors.WriterContext) (connectors.Committer, error) {
	return nil, nil
}

func (s *valuesSink) Write(b *column.Batch, _ flow.Time) error {
	s.table.mu.Lock()
	defer s.table.mu.Unlock()
	for _, i := range b.Selected() {
		row := b.Values(s.types, int(i))
		for k, v := range row { // texts may be a batch's own
			if text, ok := v.(string); ok {
				row[k] = strings.Clone(text)
			}
		}
		s.table.got = append(s.table.got, change{b.Op(int(i)), row})
	}
	return nil
}

func (s *valuesSink) Flush() error                                      { return nil }
func (s *valuesSink) Prepare(flow.CheckpointID, bool) ([][]byte, error) { return nil, nil }
func (s *valuesSink) Snapshot() ([][]byte, error)                       { return nil, nil }
func (s *valuesSink) Close() error                                      { return nil }

// columnsOf are the columns that rows of a table have: its physical ones and those of metadata.
func columnsOf(t *ast.CreateTable) []plan.Column {
	var out []plan.Column
	for _, c := range t.Columns {
		if c.As == nil {
			key := ""
			if c.Metadata {
				if key = c.MetadataKey; key == "" {
					key = c.Name
				}
			}
			out = append(out, plan.Column{Name: c.Name, Type: c.Type, Metadata: key})
		}
	}
	return out
}

package iceberg

import (
	"fmt"
	"reflect"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/state"
)

// This file writes the table of a SQL job with the writers and the committer of WriteTables.

// IndexedSink is for package table. It writes position deletes from an index of keys, and commits one snapshot for each checkpoint at any
// parallelism. Of SinkConfig it lacks Branch, ReplaceAll and Overwrite.
type IndexedSink struct {
	destination destination
	parallelism int
	bounded     bool
}

// NewIndexedSink returns a sink for batches with the given columns. If the input is bounded, the index has only the rows that the job
// writes, and each commit reads the keys of the others.
func NewIndexedSink(c SinkConfig, columns []types.Field, parallelism int, bounded bool) *IndexedSink {
	return &IndexedSink{destination{SinkConfig: c, columns: columns}, parallelism, bounded}
}

// First returns the operator that takes the rows. It passes each batch through accept, which may return nil.
func (s *IndexedSink) First(accept func(*column.Batch) (*column.Batch, error)) operators.Operator {
	return &router{sink: s, accept: accept}
}

// Extend adds the operators that follow the node of the first.
func (s *IndexedSink) Extend(g *jobgraph.Graph, first *jobgraph.Node) {
	sink := &tablesSink{catalog: s.destination.Table.Catalog, config: s.destination.SinkConfig}
	add := func(from *jobgraph.Node, role string, n *jobgraph.Node, route any, record jobgraph.Record) *jobgraph.Node {
		n.Name, n.UID, n.Group, n.Check = first.Name+" "+role, first.UID+"-"+role, first.Group, first.Check
		n.About.Title = first.Title() + ", " + role
		g.AddEdge(&jobgraph.Edge{From: from.ID, To: g.AddNode(n).ID, Strategy: operators.Custom, Route: route, Record: record})
		return n
	}
	writers := add(first, "writer", &jobgraph.Node{
		Kind: "iceberg-writer", Parallelism: s.parallelism, Format: "index of the keys of " + first.About.Writes,
		New: func() operators.Operator { return &indexedWriter{sink: sink} },
	}, writerOf, edgeRecord(pieceCodec{}))
	add(writers, "committer", &jobgraph.Node{
		Kind: first.Kind, Parallelism: 1, Format: "commits to " + first.About.Writes,
		New: func() operators.Operator { return operators.NewSink[commitPart](sink) },
	}, committerOf, edgeRecord(codec.MustFor[commitPart]()))
}

func edgeRecord[T any](c flow.Codec[T]) jobgraph.Record {
	return jobgraph.Record{Layout: jobgraph.LayoutOf(reflect.TypeFor[T]()), Batches: codec.BatchOf(c), Format: c.Fingerprint()}
}

const routerSection = "table"

// router is the operator that binds the columns of a job to the fields of its table (I4), and sends each row to the writer of its key.
type router struct {
	operators.Stateless
	dealer
	sink   *IndexedSink
	accept func(*column.Batch) (*column.Batch, error)
	in     operators.Input[column.Batch]

	ctx     *operators.Context
	binding *writer // it writes nothing
	route   route
	batches uint64
	active  bool // rows have come since the last barrier
	current bool // the table was loaded at that barrier
}

func (r *router) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return []operators.InputPort{&r.in}, []operators.OutputPort{&r.out}
}

func (r *router) Open(ctx *operators.Context) error {
	r.open()
	r.ctx, r.batches, r.current = ctx, uint64(ctx.Subtask), true
	r.in.Record = func(b *column.Batch, _ flow.Time) { r.check(r.take(b)) }
	var states [][]byte
	err := ctx.Restore.All(ctx.UID, routerSection, jsonFormat, func(body []byte) error {
		states = append(states, append([]byte{}, body...))
		return nil
	})
	if err != nil {
		return err
	}
	wc := connectors.WriterContext{Run: ctx.Run, Fresh: ctx.Restore == nil, Log: ctx.Log}
	if r.binding, err = r.sink.destination.newWriter(wc, states); err != nil {
		return err
	}
	_, err = indexedSettingsOf(r.binding.table, r.binding.Properties, r.binding.key != nil)
	r.reroute()
	return r.binding.Table.failure(err)
}

func (r *router) check(err error) {
	if err != nil {
		r.ctx.Fail(r.binding.Table.failure(err))
	}
}

func (r *router) reroute() {
	w := r.binding
	index := w.table.UUID
	for _, at := range w.keyColumns { // a job that is resumed with another key must not use the entries of the old one
		index += fmt.Sprint(keySeparator, w.fields[at].ID)
	}
	r.route = newRoute(index, pieceLayout{
		Database: w.Table.Database, Name: w.Table.Name, Fields: w.fields, Key: w.keyColumns, Appends: w.key == nil, Partial: r.sink.bounded,
	})
}

func (r *router) take(in *column.Batch) error {
	in, err := r.accept(in)
	if in == nil {
		return err
	}
	if !r.current {
		if err := r.binding.refresh(); err != nil {
			return err
		}
		r.reroute()
	}
	b, err := r.binding.conversion.apply(in)
	if err != nil {
		return connectors.Permanent(err)
	}
	r.active, r.current = true, true
	r.batches++
	r.deal(&r.route, &b, r.batches)
	return nil
}

func (r *router) Snapshot(s *state.Snapshot, _ flow.Barrier) error {
	if r.active {
		r.check(r.binding.refreshAfterRows())
		r.reroute()
	}
	r.current, r.active = r.active, false
	s.AddBytes(r.ctx.Section(routerSection, state.Union, jsonFormat), mustJSON(writerState{Run: r.ctx.Run, Table: r.binding.table.UUID}))
	return nil
}

func (r *router) Close() error {
	if r.binding == nil {
		return nil
	}
	return r.binding.Close()
}

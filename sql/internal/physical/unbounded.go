package physical

// This file guards against jobs that would read an unbounded table without ever emitting its rows.

import (
	"errors"
	"fmt"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/internal/logical"
)

var errQueueNeverEnds = errors.New("in batch mode the query gives its result at the end of its input, and a queue has no end. Reading it " +
	"would only remove its messages: SET 'execution.runtime-mode' = 'streaming'")

// protectQueue keeps a job from consuming messages that it never emits. A queue is a table with contract.Scan.Limited:
// reading it removes its rows. If a batch operator would wait for the queue's end, the job fails when it starts. If all
// rows go to a LIMIT, the scan gets a source that browses the queue and removes nothing; the result reports that case.
func (p *Plan) protectQueue(spec *opspec.ScanSpec, op *logical.ScanOp, d demand) (browses bool) {
	if op.From.Limited == nil {
		return false
	}
	if d.downstream.blocks && p.planner.Settings.Batch {
		spec.Source = failingSource{spec.Source, errQueueNeverEnds}
		return false
	}
	if !d.downstream.limited {
		return false
	}
	source, err := op.From.Limited(op.Read, d.limit)
	if err != nil {
		source = failingSource{spec.Source, err}
	}
	spec.Source = source
	return true
}

// failingSource fails the job when it starts. Pushdown has no way to return an error.
type failingSource struct {
	connectors.Source[column.Batch]
	err error
}

func (s failingSource) Reader(connectors.ReaderContext) (connectors.Reader[column.Batch], error) {
	return nil, connectors.Permanent(s.err)
}

// CheckEnds refuses a query in batch mode that would never show a row, because an operator waits for the end of an
// unbounded table. An INSERT is not refused: released jobs of that kind must still be planned.
func (p *Plan) CheckEnds() error { return p.endlessWait(false) }

// InsertNeverWrites is CheckEnds for the INSERTs. Its error is only a warning.
func (p *Plan) InsertNeverWrites() error { return p.endlessWait(true) }

// endlessWait returns an error for the first unbounded table whose end an operator waits for. It looks upstream of the
// INSERTs if inserts is set, and otherwise upstream of the queries.
func (p *Plan) endlessWait(inserts bool) error {
	if !p.planner.Settings.Batch {
		return nil
	}
	for _, sink := range p.sinks {
		op := logical.OpOf[logical.SinkOp](sink)
		if op == nil || op.Table != inserts {
			continue
		}
		for _, n := range logical.InputsFirst(sink) {
			if !emitsOnlyAtEnd(n) {
				continue
			}
			if scan := p.unboundedScan(n); scan != nil {
				return fmt.Errorf("table %s is unbounded, and batch mode waits for its end: bound it, or use streaming mode", scan.Text)
			}
		}
	}
	return nil
}

// unboundedScan returns the first unbounded scan upstream of top, or nil. It leaves queues to protectQueue.
func (p *Plan) unboundedScan(top *logical.Node) *logical.Node {
	for _, n := range logical.InputsFirst(top) {
		if n.Scan() != nil && n.Scan().From.Limited == nil && !p.source(n).Bounded {
			return n
		}
	}
	return nil
}

// emitsOnlyAtEnd reports whether a node of a batch plan emits no row before its input has ended. That includes windows
// of event time, because tables have no watermarks in batch mode.
func emitsOnlyAtEnd(n *logical.Node) bool {
	switch op := n.Op.(type) {
	case *logical.SortOp, *logical.StreamSortOp, *logical.OverOp:
		return true
	case *logical.GroupOp:
		return !op.ProcessingTime
	case *logical.PaneOp:
		return op.Window.Rowtime >= 0
	case *logical.RankOp:
		return op.AtEnd || op.DueColumn >= 0
	case *logical.SetOp:
		return op.AtEnd
	}
	return false
}

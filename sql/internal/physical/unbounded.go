package physical

// This file guards against jobs that would read an unbounded table without ever emitting its rows. In batch mode, an
// operator such as a sort emits only at the end of its input, and an unbounded table has no end. That is worst for a
// message queue such as RabbitMQ's, where reading a message removes it: the job would lose the messages.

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

// isQueue reports whether reading a table removes its rows. The connector of such a table declares that by offering a
// second source, Limited, which only browses: it reads rows for a LIMIT, and removes none.
func isQueue(op *logical.ScanOp) bool { return op.From.Limited != nil }

// protectQueue keeps a job from removing messages of a queue that it never emits. It replaces spec.Source in two cases:
//
//   - If an operator of a batch job would wait for the end of the queue, the new source fails the job when it starts.
//   - If all rows go to a LIMIT, which drops most of them, the new source only browses the queue.
//
// The result is true in the second case. d describes what the operators downstream do with the rows of the scan.
func (p *Plan) protectQueue(spec *opspec.ScanSpec, op *logical.ScanOp, d demand) (browses bool) {
	if !isQueue(op) {
		return false
	}
	if d.downstream.waitsForEnd && p.planner.Settings.Batch {
		spec.Source = failingSource{spec.Source, errQueueNeverEnds}
		return false
	}
	if !d.downstream.allLimited {
		return false
	}
	source, err := op.From.Limited(op.Read, d.limit) // the columns to read, and how many rows are enough (0 if unknown)
	if err != nil {
		source = failingSource{spec.Source, err}
	}
	spec.Source = source
	return true
}

// failingSource fails the job when it starts. It reports an error that is found while a scan is planned, where
// none can be returned.
type failingSource struct {
	connectors.Source[column.Batch]
	err error
}

func (s failingSource) Reader(connectors.ReaderContext) (connectors.Reader[column.Batch], error) {
	return nil, connectors.Permanent(s.err)
}

// CheckQueriesEmit returns an error for a SELECT in batch mode that would never show a row, because an operator waits
// for the end of an unbounded table.
func (p *Plan) CheckQueriesEmit() error { return p.endlessWait(false) }

// CheckInsertsEmit makes the same check for INSERTs. Callers show its error only as a warning, because earlier releases
// accepted such jobs, and those must still start.
func (p *Plan) CheckInsertsEmit() error { return p.endlessWait(true) }

// endlessWait returns an error for the first unbounded table whose end an operator waits for. It looks upstream of the
// INSERTs if inserts is set, and otherwise upstream of the SELECTs.
func (p *Plan) endlessWait(inserts bool) error {
	if !p.planner.Settings.Batch {
		return nil
	}
	for _, sink := range p.sinks {
		op := logical.OpOf[logical.SinkOp](sink)
		if op == nil { // not a sink of SQL: the rows go on to other operators, or the query is only explained
			continue
		}
		isInsert := op.Table // the sink writes to a table, instead of returning rows to the client
		if isInsert != inserts {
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
		if n.Scan() != nil && !isQueue(n.Scan()) && !p.source(n).Bounded {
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
	case *logical.GroupOp: // GROUP BY; only its processing-time windows end without the input
		return !op.ProcessingTime
	case *logical.PaneOp: // a window aggregation; Rowtime is its event-time column, or -1 in processing time
		return op.Window.Rowtime >= 0
	case *logical.RankOp: // Top-N; with a DueColumn, it waits until the watermark reaches the time in that column
		return op.AtEnd || op.DueColumn >= 0
	case *logical.SetOp: // DISTINCT, INTERSECT or EXCEPT
		return op.AtEnd
	}
	return false
}

package physical

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/logical"
)

// scanSpec describes a source that leaves out what no reader uses. notes say what it has taken over.
func (p *Plan) scanSpec(n *logical.Node, d demand) (_ *opspec.ScanSpec, notes []string) {
	op := n.Scan()
	spec, from, columns := op.ScanSpec, op.From, op.Read
	spec.Calc, spec.Prefilter = *p.calcSpec(n), prefilterOf(n, d)
	spec.SkipNullRetractions = n.Changes && !p.of(n).upserts && !p.of(n).keyDeletes
	limited := p.limitScan(&spec, from, columns, d)
	if op.WatermarkExpr != nil {
		spec.Watermark, spec.Coalesce = p.kernel(op.WatermarkExpr), !d.reach.observed
		switch {
		case from.NullRowtimes && !d.watermarks:
			spec.Timed = func(*opspec.Runtime) opspec.Filter { return exec.NoRows }
		case from.NullRowtimes && d.filters():
			spec.Timed = p.usedRows(d)
		}
		d.columns = nil
		if d.watermarks {
			d.anyOf, d.passing = everyRow, 0
		}
	}
	spec.Calc.Fallback = p.sparing(n.Expressions, len(columns), n.Types(), d)
	d = d.below(n.Expressions, len(columns))
	if d.filters() && from.Filtered != nil {
		if source, by := from.Filtered(columns, contract.NewFilter(d.anyOf, p.planner.Env())); source != nil {
			var names []string
			for _, c := range slices.Compact(slices.Sorted(slices.Values(by))) {
				names = append(names, columns[c].Name)
			}
			spec.Source, notes = source, append(notes, "filterBy=["+strings.Join(names, ", ")+"]")
		}
	}
	if from.Narrowed != nil {
		spec.Source, notes = from.Narrowed(columns, contract.NewFilter(d.anyOf, p.planner.Env()), d.passing)
	}
	if d.limit > 0 && (limited || from.Generated || spec.Source.Bounded()) {
		spec.Limit, notes = d.limit, append(notes, fmt.Sprintf("limit=[%d]", d.limit))
	}
	return &spec, notes
}

// A table with Scan.Limited loses its rows when they are read. This file keeps a job from reading rows that it
// never emits.

// reach says what the nodes above a scan do with its rows.
type reach struct {
	// capped says that all readers lead to a LIMIT.
	capped bool
	// held says that some reader leads to a node that in batch mode emits only at the end of its input.
	held bool
	// observed says that some reader leads to a node whose result depends on each watermark, not only on which rows are late.
	observed bool
	// ordered says that some reader leads to a node whose result may depend on the order of rows.
	ordered bool
}

// below is the reach of the inputs of n. how is Plan.how of n.
func (r reach) below(n *logical.Node, how string) reach {
	holds := n.Sort() != nil || strings.HasSuffix(n.Kind, "Aggregate") || strings.HasSuffix(how, ", at the end")
	return reach{
		capped: r.capped || n.Limit > 0, held: r.held || holds,
		observed: r.observed || observesWatermarks(n, r.ordered), ordered: r.ordered || !ignoresOrder(n),
	}
}

func (r reach) or(other reach) reach {
	return reach{
		capped: r.capped && other.capped, held: r.held || other.held,
		observed: r.observed || other.observed, ordered: r.ordered || other.ordered,
	}
}

var errHeldForever = errors.New("in batch mode the query gives its result at the end of its input, and a queue has no end. Reading it " +
	"would only remove its messages: SET 'execution.runtime-mode' = 'streaming'")

// limitScan gives a scan whose rows all go to a LIMIT the source that its table has for that, and reports whether
// it has.
func (p *Plan) limitScan(spec *opspec.ScanSpec, from *contract.Scan, columns []contract.Column, d demand) bool {
	switch {
	case from.Limited == nil:
	case d.reach.held && p.planner.Settings.Batch:
		spec.Source = failingSource{spec.Source, errHeldForever}
	case d.reach.capped:
		source, err := from.Limited(columns, d.limit)
		if err != nil {
			source = failingSource{spec.Source, err}
		}
		spec.Source = source
		return true
	}
	return false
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

// InsertNeverWrites is CheckEnds for the INSERTs, whose users are only told.
func (p *Plan) InsertNeverWrites() error { return p.endlessWait(true) }

func (p *Plan) endlessWait(inserts bool) error {
	for _, sink := range p.sinks {
		if op := logical.OpOf[logical.SinkOp](sink); op == nil || op.Table != inserts || !p.planner.Settings.Batch {
			continue
		}
		for _, n := range logical.InputsFirst(sink) {
			if !emitsOnlyAtEnd(n) {
				continue
			}
			for _, in := range logical.InputsFirst(n) {
				if scan := in.Scan(); scan != nil && scan.From.Limited == nil && !p.source(in).Bounded { // see limitScan
					return fmt.Errorf("table %s is unbounded, and batch mode waits for its end: bound it, or use streaming mode", in.Text)
				}
			}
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
		return !op.Clock
	case *logical.PaneOp:
		return op.Window.Rowtime >= 0
	case *logical.RankOp:
		return op.AtEnd || op.Due >= 0
	case *logical.SetOp:
		return op.AtEnd
	}
	return false
}

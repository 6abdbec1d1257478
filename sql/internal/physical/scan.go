package physical

// This file pushes the demand of a scan's readers down into its source: filters, columns and a LIMIT.

import (
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/logical"
)

// scanSpec returns the spec of the source operator for scan n, whose readers use d of its rows. notes tell EXPLAIN what
// was pushed down.
func (p *Plan) scanSpec(n *logical.Node, d demand) (_ *opspec.ScanSpec, notes []string) {
	op := n.Scan()
	spec := op.ScanSpec
	spec.Calc = *p.calcSpec(n)
	spec.Prefilter = prefilterOf(n, d)
	spec.SkipNullRetractions = n.Updating && !p.of(n).upserts && !p.of(n).keyDeletes
	browses := p.protectQueue(&spec, op, d)
	if op.WatermarkExpr != nil {
		d = p.planScanWatermarks(&spec, op, d)
	}
	spec.Calc.Fallback = p.prunedProjection(n.Expressions, len(op.Read), n.Types(), d)

	// So far d was about the table's columns, including computed ones. The connector knows only those that it reads.
	d = d.beforeProjection(n.Expressions, len(op.Read))
	notes = p.pushIntoConnector(&spec, op, d)
	if d.limit > 0 && (browses || op.From.Generated || spec.Source.Bounded()) {
		spec.Limit = d.limit
		notes = append(notes, fmt.Sprintf("limit=[%d]", d.limit))
	}
	return &spec, notes
}

// planScanWatermarks makes a scan generate watermarks. It returns d with what that needs in addition: all columns, and
// all rows if an operator downstream uses the watermarks, since a row that is filtered out advances them too.
func (p *Plan) planScanWatermarks(spec *opspec.ScanSpec, op *logical.ScanOp, d demand) demand {
	spec.Watermark = p.kernel(op.WatermarkExpr)
	spec.Coalesce = !d.downstream.seesEachWatermark
	// A null event time fails the job only in a row that reaches an operator which needs it. Timed selects those rows.
	switch {
	case op.From.NullRowtimes && !d.watermarks:
		spec.Timed = func(*opspec.Runtime) opspec.Filter { return exec.NoRows }
	case op.From.NullRowtimes && d.filters():
		spec.Timed = p.usedRows(d)
	}
	d.columns = nil
	if d.watermarks {
		d.anyOf, d.passing, d.top = everyRow, 0, contract.Top{}
	}
	return d
}

// pushIntoConnector replaces the source by one that skips rows which no reader uses, if the connector offers one. d is
// about the columns that the connector reads. It returns the notes for EXPLAIN.
func (p *Plan) pushIntoConnector(spec *opspec.ScanSpec, op *logical.ScanOp, d demand) (notes []string) {
	if d.filters() && op.From.Filtered != nil {
		source, filterColumns := op.From.Filtered(op.Read, contract.NewFilter(d.anyOf, p.planner.Env()))
		if source != nil {
			var names []string
			for _, c := range slices.Compact(slices.Sorted(slices.Values(filterColumns))) {
				names = append(names, op.Read[c].Name)
			}
			spec.Source = source
			notes = []string{"filterBy=[" + strings.Join(names, ", ") + "]"}
		}
	}
	if op.From.Narrowed != nil {
		spec.Source, notes = op.From.Narrowed(op.Read, contract.WithTop(contract.NewFilter(d.anyOf, p.planner.Env()), d.top), d.passing)
	}
	return notes
}

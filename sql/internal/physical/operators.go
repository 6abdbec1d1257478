package physical

import (
	"fmt"
	"slices"
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/aggregation"
	"github.com/weirstream/weir/sql/exec/batch"
	"github.com/weirstream/weir/sql/exec/changelog"
	"github.com/weirstream/weir/sql/exec/clockfilter"
	"github.com/weirstream/weir/sql/exec/join"
	"github.com/weirstream/weir/sql/exec/match"
	"github.com/weirstream/weir/sql/exec/matview"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/over"
	"github.com/weirstream/weir/sql/exec/rank"
	"github.com/weirstream/weir/sql/exec/remote"
	"github.com/weirstream/weir/sql/exec/window"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/types"
)

// factory creates the operator of one subtask.
type factory = func() operators.Operator

// creating binds the constructor of an operator to its spec.
func creating[Spec any](create func(Spec) operators.Operator, spec Spec) factory {
	return func() operators.Operator { return create(spec) }
}

// either is creating for a node that has a streaming operator and a batch operator.
func either[Spec any](c *choice, streaming, batch func(Spec) operators.Operator, spec Spec) factory {
	if c.batch {
		return creating(batch, spec)
	}
	return creating(streaming, spec)
}

// factory turns the Op of a node into its operator.
func (p *Plan) factory(n *logical.Node) factory {
	c := p.of(n)
	switch op := n.Op.(type) {
	case *logical.ScanOp, *logical.ValuesOp:
		return creating(exec.NewScan, *c.scan)
	case *contract.Step:
		return op.Make
	case *logical.FilterOp, *logical.ProjectOp:
		if n.Async != nil {
			return remoteCalc(n, *p.calcSpec(n), nil)
		}
		return creating(exec.NewCalc, *p.calcSpec(n))
	case *logical.ClockFilterOp:
		fields := append(slices.Clone(n.Columns), logical.Field{Name: "$now", Type: types.Of(types.BigInt)})
		return creating(clockfilter.New, opspec.ClockFilterSpec{
			Types: n.Types(), Key: op.Key, Updating: n.Inputs[0].Updating,
			Enter: p.joinCondition(n, op.Enter, fields), Stay: p.joinCondition(n, op.Stay, fields),
		})
	case *logical.JoinOp:
		if c.batch {
			return creating(batch.NewHashJoin, *c.hashJoin)
		}
		return creating(join.New, p.streamingJoin(n))
	case *logical.TemporalJoinOp:
		spec := op.TemporalSpec
		spec.Condition, spec.EmitInTimeOrder = p.joinCondition(n, op.Conditions, n.Columns), !c.used.downstream.seesOrder
		return creating(join.NewTemporal, spec)
	case *logical.LookupJoinOp:
		return p.lookupJoin(n, op)
	case *logical.GroupOp:
		return p.groupFactory(n, op)
	case *logical.LocalGroupOp:
		return creating(batch.NewHashAggregate, opspec.GroupSpec(*op))
	case *logical.PaneOp:
		spec := opspec.PaneSpec(*op)
		spec.Partials = p.combining(n) != nil
		return creating(window.NewAggregate, spec)
	case *logical.WindowOp:
		return creating(window.New, opspec.WindowSpec(*op))
	case *logical.ExpandOp:
		return creating(exec.NewExpand, opspec.ExpandSpec(*op))
	case *logical.RankOp:
		return either(c, rank.NewTopN, batch.NewTopN, rankSpec(n, op, c.batch))
	case *logical.OverOp:
		spec := overSpec(n, c.used)
		spec.Deferred = spec.Time == opspec.OnEveryChange && p.isReadOnlyAtCheckpoints(n)
		return either(c, over.New, batch.NewOver, spec)
	case *logical.SortOp:
		return either(c, rank.NewSort, batch.NewSort, opspec.SortSpec(*op))
	case *logical.StreamSortOp:
		return creating(rank.NewSort, opspec.SortSpec(*op))
	case *logical.SetOp:
		if c.batch && op.Kind == opspec.Distinct {
			return creating(batch.NewHashAggregate, opspec.GroupSpec{Types: op.Types, Keys: logical.UpTo(len(op.Types)), AtEnd: true})
		}
		return either(c, aggregation.NewSetOp, batch.NewSetOp, opspec.SetSpec(*op))
	case *logical.SingleOp:
		spec := op.SingleSpec
		spec.Retractable = c.retractsErrors
		if op.AskedKeys != nil {
			spec.Requested = exec.Lenient(p.filter(expr.And(op.AskedKeys...)))
		}
		return either(c, aggregation.NewSingleValue, batch.NewSingleValue, spec)
	case *logical.UnnestOp:
		return creating(exec.NewUnnest, opspec.UnnestSpec(*op))
	case *logical.MatchOp:
		spec := p.matchSpec(op)
		spec.EmitInTimeOrder, spec.OnError = !c.used.downstream.seesOrder, p.errorPolicy(n.Inputs[0].Columns)
		return creating(match.New, spec)
	case *logical.ProcessOp:
		return creating(remote.NewProcess, op.ProcessSpec)
	case *logical.PredictOp:
		return func() operators.Operator { return op.Model.Make(op.Args, n.Types()) }
	case *logical.ClockOp:
		return func() operators.Operator { return exec.NewWatermarkClock(n.Types()) }
	case *logical.DelayOp:
		return func() operators.Operator { return exec.NewWatermarkDelay(n.Types(), op.By) }
	case *logical.ChangelogOp:
		if op.Column < 0 {
			return func() operators.Operator { return changelog.NewToChangelog(n.Types(), op.Codes) }
		}
		return func() operators.Operator { return changelog.NewFromChangelog(n.Types(), op.Column, op.Codes) }
	case *logical.MirrorOp:
		return creating(matview.NewMirror, opspec.MirrorSpec(*op))
	case *logical.NormalizeOp:
		return creating(changelog.NewNormalizer, *c.normalize)
	case *logical.MaterializerOp:
		return creating(changelog.NewUpsertMaterializer, *c.last)
	case *logical.WatermarkOp:
		return p.watermarkFactory(n, op)
	case *logical.SinkOp:
		return sinkFactory(n, op)
	case *logical.RecordsOp:
		return creating(op.Make, eventTime(op.Time))
	case factory: // of a node that planUpserts or planMultiJoins has added
		return op
	}
	panic(fmt.Sprintf("physical: %s has no operator for %T", n.Kind, n.Op))
}

func (p *Plan) watermarkFactory(n *logical.Node, op *logical.WatermarkOp) factory {
	spec := op.ScanSpec
	spec.Calc.Types, spec.Watermark, spec.Coalesce = n.Types(), p.kernel(op.WatermarkExpr), !p.of(n).used.downstream.seesEachWatermark
	spec.Calc.OnError, spec.Calc.Deletion = p.calcPolicy(n), p.deletion(n)
	return creating(exec.NewWatermarkAssigner, spec)
}

func (p *Plan) groupFactory(n *logical.Node, op *logical.GroupOp) factory {
	spec := op.GroupSpec
	spec.ToEpoch, spec.Partials, spec.Rewrites = toEpoch(op.Zone), p.combining(n) != nil, p.of(n).rewrites
	if n.Async != nil {
		return func() operators.Operator { return aggregation.NewRemoteGroup(spec, n.Async.Columns) }
	}
	spec.FeedsTables = spec.DueColumn < 0 && p.isReadOnlyAtCheckpoints(n)
	spec.HoldsChanges = spec.FeedsTables && p.isRepeatedByJoin(n)
	spec.ReadsAllValues = spec.DueColumn < 0 && !spec.AtEnd && costOfCalls(n.Calls).reads != ""
	spec.MiniBatch = spec.MiniBatch || spec.FeedsTables // such a result is not needed after each row
	if global := p.globalGroup(n, spec); global != nil {
		return global
	}
	spec.Deferred = p.isOnlyStored(n, op)
	return either(p.of(n), aggregation.NewGroup, batch.NewHashAggregate, spec)
}

func sinkFactory(n *logical.Node, op *logical.SinkOp) factory {
	spec := op.SinkSpec
	if op.Stored {
		return creating(matview.NewStore, spec)
	}
	if op.Mover != nil {
		spec.Moves = op.Mover.Moves
	}
	if op.Operators != nil {
		return func() operators.Operator { return op.Operators.First(exec.SinkCheck(spec)) }
	}
	if op.Step == nil {
		return creating(exec.NewSink, spec)
	}
	var rowtime *logical.RecordTime
	for i, c := range n.Columns {
		if c.Time == logical.Rowtime && rowtime == nil {
			rowtime = &logical.RecordTime{Column: i, Type: c.Type}
		}
	}
	return func() operators.Operator { return op.Step.Make(exec.SinkCheck(spec), eventTime(rowtime)) }
}

// feedsSteps reports whether the rows of a node leave SQL for other operators of the job.
func feedsSteps(n *logical.Node) bool {
	sink := logical.OpOf[logical.SinkOp](n)
	return n.Kind == logical.KindRecords || sink != nil && sink.Step != nil
}

// env is the environment in which a subtask evaluates expressions.
func (p *Plan) env(r *opspec.Runtime) *expr.Env {
	e := p.planner.Env()
	if r != nil {
		e.Now, e.Watermark, e.Operator, e.Shared, e.Budget = r.Now, r.Watermark, r.Operator, r.Shared, r.Budget
	}
	return e
}

func (p *Plan) kernel(x expr.Expr) func(*opspec.Runtime) opspec.Kernel {
	return func(r *opspec.Runtime) opspec.Kernel { return expr.Compile(x, p.env(r)) }
}

func (p *Plan) filter(x expr.Expr) func(*opspec.Runtime) opspec.Filter {
	return func(r *opspec.Runtime) opspec.Filter { return expr.CompileFilter(x, p.env(r)) }
}

// allOf passes the rows that meet all conditions.
func (p *Plan) allOf(conditions []expr.Expr) func(*opspec.Runtime) opspec.Filter {
	if len(conditions) == 1 {
		return p.filter(conditions[0])
	}
	return func(r *opspec.Runtime) opspec.Filter {
		filters := make([]opspec.Filter, len(conditions))
		for i, c := range conditions {
			filters[i] = p.filter(c)(r)
		}
		return exec.All(filters)
	}
}

// calcSpec compiles the expressions of a filter, a projection or a scan.
func (p *Plan) calcSpec(n *logical.Node) *opspec.CalcSpec {
	spec := &opspec.CalcSpec{Types: n.Types(), OnError: p.calcPolicy(n), Deletion: p.deletion(n)}
	if n.IsFilter() {
		for _, x := range n.Expressions {
			spec.Filters = append(spec.Filters, p.filter(x))
			spec.Conditions = append(spec.Conditions, conditionText(x, n.Columns))
		}
		return spec
	}
	for _, x := range n.Expressions {
		spec.Columns = append(spec.Columns, p.kernel(x))
	}
	if n.IsCalc() && spec.Columns == nil { // nil would keep the input's columns
		spec.Columns = []func(*opspec.Runtime) opspec.Kernel{}
	}
	if n.IsCalc() && n.Async == nil {
		spec.Fallback = p.prunedProjection(n.Expressions, len(n.Inputs[0].Columns), spec.Types, p.of(n).used)
	}
	return spec
}

// remoteCalc computes calc, or upserts if that is set, without waiting for workers.
func remoteCalc(n *logical.Node, calc opspec.CalcSpec, upserts *exec.UpsertCalcSpec) factory {
	a := n.Async
	return creating(remote.NewCalc, remote.CalcSpec{
		Calc: calc, Upserts: upserts, Input: a.Input, Columns: a.Columns, Keys: a.Keys, Vectorized: a.Vectorized,
	})
}

// overSpec adds the functions of an OVER to its spec. used is what its readers use.
func overSpec(n *logical.Node, used demand) opspec.OverSpec {
	spec := logical.OpOf[logical.OverOp](n).OverSpec
	spec.EmitInTimeOrder = !used.downstream.seesOrder
	for _, c := range n.Calls {
		a := c.Spec
		switch name := c.Signature.Name; {
		case a.Func != nil:
		case name == "ROW_NUMBER":
			a.New = over.NewRowNumber
		case name == "RANK" || name == "DENSE_RANK":
			a.New = over.NewRanking(logical.Picked(spec.Types, a.Args), name == "DENSE_RANK")
		case c.LagRequired:
			a.New = over.NewRequiredLag(spec.Types[a.Args[0]], c.Lag)
		default:
			a.New = over.NewLag(spec.Types[a.Args[0]], c.Lag)
		}
		spec.Aggregates = append(spec.Aggregates, a)
	}
	if spec.Time == opspec.OnEveryChange {
		spec.Top = usedRanks(used, n.Calls, len(spec.Types))
	}
	return spec
}

func (p *Plan) matchSpec(op *logical.MatchOp) opspec.MatchSpec {
	spec := op.MatchSpec
	spec.Defines, spec.Measures = slices.Clone(spec.Defines), slices.Clone(spec.Measures)
	for i, d := range spec.Defines {
		if d != nil {
			spec.Defines[i] = &opspec.MatchExpr{Reads: d.Reads, Type: d.Type, Filter: p.filter(op.Conditions[i])}
		}
	}
	for i, x := range op.Values {
		spec.Measures[i].Kernel = p.kernel(x)
	}
	return spec
}

// eventTime reads the event time of a row. It is nil if t is.
func eventTime(t *logical.RecordTime) contract.EventTime {
	if t == nil {
		return nil
	}
	epoch := toEpoch(t.Zone)
	return func(b *column.Batch, i int) flow.Time {
		ms := t.Type.Millis(b.Columns[t.Column].Ints[i]) + t.Offset
		if epoch != nil {
			ms = epoch(ms)
		}
		if t.WindowEnd {
			ms--
		}
		return flow.Time(ms)
	}
}

func toEpoch(zone *time.Location) func(ms int64) int64 {
	if zone == nil {
		return nil
	}
	return func(ms int64) int64 { return opspec.EpochOf(ms, zone) }
}

func (p *Plan) lookupJoin(n *logical.Node, op *logical.LookupJoinOp) factory {
	spec := op.LookupSpec
	spec.Condition = p.joinCondition(n, op.Conditions, n.Columns)
	spec.Open = func() (opspec.LookupConn, error) { return op.Table.Open() }
	if n.Async == nil {
		return creating(join.NewLookup, spec)
	}
	return creating(join.NewAsyncLookup, join.AsyncLookupSpec{
		LookupSpec: spec, Capacity: op.Table.(contract.RemoteLookup).Capacity(), Columns: n.Async.Columns, Partition: n.Async.Keys,
	})
}

// rankSpec completes the spec of a Top-N.
func rankSpec(n *logical.Node, op *logical.RankOp, inBatch bool) opspec.RankSpec {
	spec := op.RankSpec
	spec.ToEpoch, spec.OnlyMovesUp = toEpoch(op.Zone), onlyRises(n, &spec)
	if n.Kind == logical.KindDeduplicate && !inBatch && !spec.NewestFirst && spec.DueColumn < 0 {
		// The first row to arrive is final. A later one may have an earlier PROCTIME(), which another subtask has computed.
		spec.By, spec.MarkEmitted = nil, true
	}
	return spec
}

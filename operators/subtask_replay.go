package operators

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
)

// This file restores in-flight data: the records that the barrier of an unaligned checkpoint has overtaken. They are
// stored with the operator (a Step) that was to receive them, in segments. A segment is a batch with its edge and its
// watermark.
//
// restoreInFlight reads the segments of the old subtasks, and keeps the records that the edges would send to this
// subtask now. Start and replayNext process them before any new input, so the records of a key keep their order.
// Usually only the head, the first operator of the chain, has such records. A later operator has some if it was a head
// before a rescale chained it.

// BundleRoute is implemented by the Route of a Hash edge whose records are Bundles.
type BundleRoute interface {
	// Select returns a pointer to a Bundle with those rows of *v whose hashes keep accepts. It may share their memory.
	Select(v any, keep func(hash uint64) bool) any
}

// restoredInput is the in-flight data of the steps of a chain, until the subtask starts.
type restoredInput struct {
	steps [][]segment // by step; nil if there is no in-flight data
	// since has the watermark at which each operator is restored. It may be below that of the head for a newly chained
	// operator, and for those downstream of it.
	since []flow.Time
}

// restoreInFlight reads the in-flight data of all operators of a subtask. from is the restored watermark of its head.
func restoreInFlight(spec *TaskSpec, from flow.Time) (restoredInput, error) {
	r := restoredInput{since: slices.Repeat([]flow.Time{from}, len(spec.Steps))}
	restore := spec.Context.Restore
	for i := range spec.Steps {
		step := &spec.Steps[i]
		segments, err := step.readInFlight(&spec.Context, from)
		if err != nil {
			return r, err
		}
		if segments == nil {
			continue
		}
		if r.steps == nil {
			r.steps = make([][]segment, len(spec.Steps))
		}
		if r.steps[i] = segments; i == 0 {
			continue
		}
		watermark, err := restoredWatermark(restore, step.UID, false)
		if err != nil {
			return r, err
		}
		for k := i; k < len(r.since); k++ {
			r.since[k] = min(r.since[k], watermark)
		}
	}
	return r, nil
}

// readInFlight returns the operator's segments in the order of their watermarks, so each record meets the watermark
// that it would have met in its old subtask. A last segment without records has the final watermark. The result is nil
// if nothing was stored.
func (s *Step) readInFlight(ctx *Context, from flow.Time) (all []segment, _ error) {
	r := ctx.Restore
	if r == nil {
		return nil, nil
	}
	final, found, partial := flow.MaxTime, false, pointwise(s.Edges)
	for _, f := range r.Files {
		if r.Kept && f != r.Own {
			continue
		}
		err := f.Each(s.UID, inFlightSection, nil, func(sec state.Section, body []byte) error {
			if sec.Format != inFlightFormat {
				return mistakef("its format is %q and this release reads %q: restore it with the release that wrote it", sec.Format, inFlightFormat)
			}
			stored, err := decodeInFlight(body)
			if err != nil {
				return err
			}
			final, found, partial = min(final, stored.final), true, partial || pointwise(stored.edges)
			all, err = s.appendRouted(all, stored, ctx)
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	if !found {
		return nil, nil
	}
	// The stored watermarks hold for future input only if they cover all producers: a source's splits may change readers.
	// The old edges count too, because a rescale can turn a forward edge into one from all producers.
	if partial {
		if r.Kept {
			from = r.Watermark
		}
		final = min(final, from)
	}
	slices.SortStableFunc(all, func(a, b segment) int { return cmp.Compare(a.watermark, b.watermark) })
	for i := range all {
		all[i].watermark = min(all[i].watermark, final)
	}
	return append(all, segment{watermark: final}), nil
}

// pointwise reports whether one of the edges connects a subtask to only some producers.
func pointwise(edges []InEdge) bool {
	return slices.ContainsFunc(edges, func(e InEdge) bool { return e.Strategy == Forward || e.Strategy == Rescale })
}

// appendRouted decodes the records of an old subtask that belong to this one.
func (s *Step) appendRouted(all []segment, stored *storedInFlight, ctx *Context) ([]segment, error) {
	for _, seg := range stored.segments {
		edge, err := s.edgeFor(&stored.edges[seg.edge], stored.parallelism != ctx.Parallelism)
		if err != nil {
			return nil, err
		}
		e := &s.Edges[edge]
		keep, filter := e.share(stored, ctx)
		if !keep {
			continue
		}
		b, err := e.Codec.Decode(seg.batch, nil)
		if err == nil && filter {
			b, err = e.filter(b, ctx)
		}
		if err != nil {
			return nil, mistakef("in-flight records of %s: %w", s.Name, err)
		}
		if b.Len() > 0 {
			all = append(all, segment{edge, seg.watermark, b})
		}
	}
	return all, nil
}

// automatic reports whether the job graph chooses this strategy from the parallelism, so that a rescale may replace it
// by another automatic one.
func (s Strategy) automatic() bool { return s == Forward || s == Rebalance || s == Pinned }

// Reroutable reports whether stored records of an edge with this strategy can be spread over other subtasks.
func (s Strategy) Reroutable() bool {
	return s == Hash || s == Rebalance || s == Shuffle || s == First || s == Custom
}

// edgeFor finds the edge that takes the place of a stored one.
func (s *Step) edgeFor(old *InEdge, rescaled bool) (int, error) {
	found := -1
	for i, e := range s.Edges {
		alike := e.Strategy == old.Strategy || e.Strategy.automatic() && old.Strategy.automatic()
		if alike && e.Input == old.Input && e.reads(old.Format) && (found < 0 || e.From == old.From) {
			found = i
		}
	}
	if found < 0 || rescaled && !old.Strategy.Reroutable() {
		return 0, mistakef("the checkpoint is unaligned and has in-flight records for input %d of %s, whose record type or "+
			"partitioning (%v) has changed: restore the unchanged job, stop it with a savepoint, and start the new job from that",
			old.Input+1, s.Name, old.Strategy)
	}
	return found, nil
}

// share says whether this subtask takes records that an old one stored for e, and whether it must filter them.
func (e *InEdge) share(old *storedInFlight, ctx *Context) (keep, filter bool) {
	sameGroups := old.maxParallelism == ctx.MaxParallelism
	switch {
	case old.parallelism == ctx.Parallelism && sameGroups:
		return old.subtask == ctx.Subtask, false
	case e.Strategy == Hash && sameGroups:
		had := flow.Range(old.subtask, old.parallelism, old.maxParallelism)
		return had.From < ctx.Groups.To && ctx.Groups.From < had.To, true
	case e.Strategy == Hash || e.Strategy == Custom:
		return true, true
	}
	return old.subtask%ctx.Parallelism == ctx.Subtask, false
}

// filter keeps the records of b that e routes to this subtask. It uses reflection, so that restores add no code for each
// type of record.
func (e *InEdge) filter(b flow.Batch, ctx *Context) (flow.Batch, error) {
	owns := func(hash uint64) bool { return ctx.Groups.Contains(flow.KeyGroup(hash, ctx.MaxParallelism)) }
	bundles, isBundles := e.Route.(BundleRoute)
	route := reflect.ValueOf(e.Route)
	if route.Kind() == reflect.Struct { // a HashRoute
		route = route.FieldByName("One")
	}
	values, m := reflect.ValueOf(b).Elem().Field(0), b.Memory()
	n := 0
	for i := range b.Len() {
		v, keep := values.Index(i).Addr(), false
		switch {
		case isBundles:
			part := bundles.Select(v.Interface(), owns)
			v, keep = reflect.ValueOf(part), part.(Bundle).RowCount() > 0
		case route.Kind() != reflect.Func:
			return nil, fmt.Errorf("%v: the route is a %T", e.Strategy, e.Route)
		case e.Strategy == Hash:
			keep = owns(route.Call([]reflect.Value{v})[0].Uint())
		default:
			spec := PartitionSpec{Channels: ctx.Parallelism}
			keep = spec.checked(int(route.Call([]reflect.Value{v, reflect.ValueOf(ctx.Parallelism)})[0].Int())) == ctx.Subtask
		}
		if keep {
			values.Index(n).Set(v.Elem())
			m.Times[n] = m.Times[i]
			n++
		}
	}
	if b = sliceBatch(b, 0, n); isBundles {
		return e.compact(b)
	}
	return b, nil
}

// AwaitsStart reports whether the runner has restored in-flight data that it may process only after Start. It must not be
// given anything else until then.
func (t *TaskRunner) AwaitsStart() bool { return t.restoredInput.steps != nil }

// Start says that all consumers are ready, so that restored in-flight data can be processed.
func (t *TaskRunner) Start() {
	steps := t.restoredInput.steps
	t.restoredInput = restoredInput{}
	newlyChained := false
	for i := len(steps) - 1; i > 0; i-- { // steps that a new parallelism has chained; the oldest records are furthest downstream
		for _, s := range steps[i] {
			newlyChained = true
			if s.batch != nil {
				t.chain.ins[i][t.chain.steps[i].Edges[s.edge].Input].Consume(s.batch, 0, s.batch.Len())
				t.state.trim()
			}
		}
	}
	if len(steps) > 0 {
		t.replay = steps[0]
	}
	// After an unaligned checkpoint, consumers may be behind this subtask, and would wait for its next watermark.
	switch {
	case t.watermark.Time == flow.MinTime:
	case newlyChained:
		t.chain.Pass(t.watermark)
	case t.source == nil:
		for _, tail := range t.chain.tails {
			tail.Watermark(t.watermark)
		}
	}
}

// replayNext passes the next restored watermark or batch to the head. It reports whether the runner may continue at
// once.
func (t *TaskRunner) replayNext() bool {
	s := &t.replay[0]
	if s.watermark > t.gate.watermark.Time {
		t.gate.watermark.Time = s.watermark
		t.inputWatermark(t.gate.watermark)
		return true
	}
	if b := s.batch; b != nil {
		e := &t.chain.steps[0].Edges[s.edge]
		if t.unaligned.pieces == nil {
			t.ports[e.Input].Consume(b, 0, b.Len())
		} else if !t.consumePieces(e, b, b.Len()) {
			return false
		}
		t.count(e.Input, b)
	}
	*s = segment{}
	t.replay, t.pos = t.replay[1:], 0
	return !t.host.Full() && !t.Blocked()
}

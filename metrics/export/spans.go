package export

import (
	"cmp"
	"context"
	"errors"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/sdk/resource"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/trace"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/metrics"
	"github.com/weirstream/weir/metrics/spancontext"
)

// Spans sends spans of the engine. A node's reporter adds those that users' functions have ended since the previous call.
func (x *OTLP) Spans(ctx context.Context, spans []flow.Span) error {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.spans == nil {
		return errClosed
	}
	user, overflow := x.user.take()
	all := make([]sdktrace.ReadOnlySpan, 0, len(spans)+len(user))
	for i := range spans {
		all = append(all, outgoing{x.replay.span(&spans[i]), x.resource})
	}
	for _, s := range user {
		all = append(all, outgoing{s, x.resource})
	}
	lost := sendBatches(all, cmp.Or(x.config.BatchSize, defaultBatchSpans), spanSize, func(batch []sdktrace.ReadOnlySpan) error {
		return x.spans.ExportSpans(ctx, batch)
	})
	if overflow > 0 {
		lost.Count, lost.Err = lost.Count+overflow, cmp.Or(lost.Err, errors.New("functions end more spans than can be queued"))
	}
	return x.failure(lost)
}

func spanSize(s sdktrace.ReadOnlySpan) int {
	n := itemBytes + len(s.Name()) + len(s.Status().Description) + sizeOf(s.Attributes())
	for _, e := range s.Events() {
		n += itemBytes + len(e.Name) + sizeOf(e.Attributes)
	}
	for _, l := range s.Links() {
		n += itemBytes + sizeOf(l.Attributes)
	}
	return n
}

// replayer makes SDK spans of finished ones, with their ids and times. It is its provider's id generator.
type replayer struct {
	tracer  trace.Tracer
	labels  []metrics.Label
	current *flow.Span
}

func newReplayer(res *resource.Resource, labels []metrics.Label) *replayer {
	r := &replayer{labels: labels}
	r.tracer = sdktrace.NewTracerProvider(sdktrace.WithResource(res), sdktrace.WithIDGenerator(r),
		sdktrace.WithSampler(sdktrace.AlwaysSample())).Tracer(scopeName) // the source has sampled already
	return r
}

// NewIDs implements sdktrace.IDGenerator.
func (r *replayer) NewIDs(context.Context) (trace.TraceID, trace.SpanID) {
	return trace.TraceID(r.current.Trace), trace.SpanID(r.current.ID)
}

// NewSpanID implements sdktrace.IDGenerator.
func (r *replayer) NewSpanID(context.Context, trace.TraceID) trace.SpanID {
	return trace.SpanID(r.current.ID)
}

func (r *replayer) span(s *flow.Span) sdktrace.ReadOnlySpan {
	ctx := context.Background()
	if s.Parent != (flow.SpanID{}) {
		ctx = trace.ContextWithSpanContext(ctx, spancontext.Of(flow.Trace{ID: s.Trace, Span: s.Parent}))
	}
	var links []trace.Link
	for _, l := range append([]flow.Trace{s.Into}, s.Links...) {
		if l.ID != (flow.TraceID{}) {
			links = append(links, trace.Link{SpanContext: spancontext.Of(l)})
		}
	}
	r.current = s
	_, span := r.tracer.Start(ctx, s.Name, trace.WithTimestamp(time.Unix(0, s.Start)), trace.WithLinks(links...),
		trace.WithAttributes(r.attributes(s)...))
	r.current = nil
	if s.Failure != "" {
		span.SetStatus(codes.Error, s.Failure)
	}
	span.End(trace.WithTimestamp(time.Unix(0, max(s.Start, s.End))))
	return span.(sdktrace.ReadOnlySpan) // all sampled spans of the SDK are
}

func (r *replayer) attributes(s *flow.Span) (all []attribute.KeyValue) {
	if s.Subtask >= 0 {
		all = append(all, attribute.Int64("weir.vertex", int64(s.Vertex)), attribute.Int("weir.subtask", s.Subtask))
	}
	if s.Waited > 0 {
		all = append(all, attribute.Int64("weir.waited.ns", s.Waited))
	}
	add := func(key, value string) {
		if value != "" {
			all = append(all, text(key, value))
		}
	}
	add("weir.job", string(s.Job))
	add("weir.process", s.Place)
	add("weir.waited.for", s.WaitedFor)
	add("weir.record.in", s.In)
	add("weir.record.key", s.Key)
	add("weir.record.out", s.Out)
	add("weir.outcome", string(s.Outcome))
	add("weir.note", s.Note)
	for _, l := range r.labels {
		add(l.Name, l.Value)
	}
	for _, c := range s.State {
		name := "weir.state." + metrics.Plain(c.Name)
		add(name+".before", c.Before)
		add(name+".after", c.After)
	}
	return all
}

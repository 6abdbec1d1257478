package operators

import (
	"context"

	"github.com/weirstream/weir/flow"
)

// span is the current span; zero while no record is traced, or while a search may still discard the trace.
func (t *Tracer) span() flow.Trace {
	if !t.follows() || t.key != "" && !t.found {
		return flow.Trace{}
	}
	return t.current.context(0)
}

// Exported is the current span if a collector will receive it, and otherwise zero.
func (t *Tracer) Exported() flow.Trace {
	if !t.follows() || t.Wanted == nil || !t.Wanted().Exported {
		return flow.Trace{}
	}
	return t.span()
}

// within returns ctx with span as the parent of new spans. Any goroutine may call it.
func (t *Tracer) within(ctx context.Context, span flow.Trace) context.Context {
	if span.ID == (flow.TraceID{}) || t.WithSpan == nil {
		return ctx
	}
	return t.WithSpan(ctx, span)
}

// Context carries the OpenTelemetry span of the current record or timer, if it is traced. A span that is started with it
// becomes a child of this operator's span. For other records it is context.Background. It is never cancelled.
func (e *emitter) Context() context.Context {
	return e.op.Tracer.within(context.Background(), e.op.Tracer.span())
}

// Context carries the OpenTelemetry span of the current record, as the Context of a process function does.
func (c *Collector[O]) Context() context.Context {
	return c.tracer.within(context.Background(), c.tracer.span())
}

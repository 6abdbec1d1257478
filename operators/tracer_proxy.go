package operators

import (
	"strings"

	"github.com/weirstream/weir/flow"
)

// ProxySampler begins traces for a source that is not a Source, because its reader runs in another process. The zero value is ready.
type ProxySampler[T any] struct{ sampler sampler[T] }

// Watches reports whether any of the next records may be traced. If so, the caller must emit each of them through Emit.
func (p *ProxySampler[T]) Watches(ctx *Context) bool {
	s := &p.sampler
	s.plan(ctx.Tracer, 1, ctx.Clock.Now())
	return s.want.Search != nil || s.skip() >= 0
}

// Emit emits a record, in a new trace if it is sampled or searched for. A key may be anywhere in the record.
func (p *ProxySampler[T]) Emit(ctx *Context, out *Output[T], v *T, at flow.Time) {
	t, search := ctx.Tracer, p.sampler.want.Search
	from, chosen := p.sampler.choose(v)
	sought := false
	if search != nil {
		text := textBy(t.chain.steps[ctx.step].Text, v, maxSearched)
		sought = strings.Contains(text, search.Key) && (search.Match == nil || search.Match(text))
	}
	if !chosen && !sought {
		out.Emit(v, at)
		return
	}
	span := t.enter(ctx.step, from, "")
	out.Emit(v, at)
	t.leave()
	if sought {
		search.Taken(span.Trace)
		p.sampler.want.Search = nil
	}
}

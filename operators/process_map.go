package operators

import "github.com/weirstream/weir/flow"

// mapping is an operator that is nothing but what it does with a record: start fills that in. It has no type parameter, so
// that there is one for all steps of all jobs.
type mapping struct {
	Stateless
	in      InputPort
	out     OutputPort
	start   func()
	filters bool // it is that of NewFilter
	// tracer is set before start is called.
	tracer *Tracer
}

func (s *mapping) Ports() ([]InputPort, []OutputPort) {
	return []InputPort{s.in}, []OutputPort{s.out}
}

func (s *mapping) Open(ctx *Context) error {
	s.tracer = ctx.Tracer
	s.start()
	return nil
}

// newMapping makes an operator of which open makes what it does with one record and with many, when its output is wired.
func newMapping[I, O any](open func(to *Output[O]) (Next[I], func(values []I, times []flow.Time))) *mapping {
	in, out := new(Input[I]), new(Output[O])
	return &mapping{in: in, out: out, start: func() {
		out.Next()
		in.Record, in.Many = open(out)
	}}
}

// NewMap returns an operator that emits f of every record.
func NewMap[I, O any](f func(v *I) O) Operator {
	return newMapping(func(to *Output[O]) (Next[I], func([]I, []flow.Time)) {
		scratch := new(O)
		return func(v *I, t flow.Time) {
				*scratch = f(v)
				to.next(scratch, t)
			}, func(values []I, times []flow.Time) {
				for i := range values {
					*scratch = f(&values[i])
					to.next(scratch, times[i])
				}
			}
	})
}

// NewMapInto returns an operator that emits what f writes to out. out holds the result before: f must set every field
// that matters. This is NewMap for wide results.
func NewMapInto[I, O any](f func(v *I, out *O)) Operator {
	return newMapping(func(to *Output[O]) (Next[I], func([]I, []flow.Time)) {
		scratch := new(O)
		return func(v *I, t flow.Time) {
				f(v, scratch)
				to.next(scratch, t)
			}, func(values []I, times []flow.Time) {
				for i := range values {
					f(&values[i], scratch)
					to.next(scratch, times[i])
				}
			}
	})
}

// NewFilter returns an operator that passes on the records for which keep is true.
func NewFilter[T any](keep func(v *T) bool) Operator {
	op := newMapping(func(to *Output[T]) (Next[T], func([]T, []flow.Time)) {
		return func(v *T, t flow.Time) {
				if keep(v) {
					to.next(v, t)
				}
			}, func(values []T, times []flow.Time) {
				for i := range values {
					if v := &values[i]; keep(v) {
						to.next(v, times[i])
					}
				}
			}
	})
	op.filters = true
	return op
}

// Collector receives the records that a function emits, as in FlatMap.
type Collector[O any] struct {
	next    Next[O]
	time    flow.Time
	tracer  *Tracer
	scratch O
}

// NewCollector returns a collector in front of next, which is told no times.
func NewCollector[O any](next func(v *O)) *Collector[O] {
	return &Collector[O]{next: func(v *O, _ flow.Time) { next(v) }}
}

// Emit emits v with the timestamp of the input record.
func (c *Collector[O]) Emit(v O) {
	c.scratch = v
	c.next(&c.scratch, c.time)
}

// EmitRef is like Emit, without copying *v. v must not change during the call.
func (c *Collector[O]) EmitRef(v *O) { c.next(v, c.time) }

// Fail fails the job with err, and does not return. Unlike a panic, it reports no stack trace. Wrap err in
// connectors.Permanent if a retry cannot help.
func (c *Collector[O]) Fail(err error) { panic(&Failed{err}) }

// NewFlatMap returns an operator that emits what f gives to out: any number of records for each.
func NewFlatMap[I, O any](f func(v *I, out *Collector[O])) Operator {
	var op *mapping
	op = newMapping(func(to *Output[O]) (Next[I], func([]I, []flow.Time)) {
		out := &Collector[O]{tracer: op.tracer}
		to.Bind(&out.next)
		return func(v *I, t flow.Time) {
				out.time = t
				f(v, out)
			}, func(values []I, times []flow.Time) {
				for i := range values {
					out.time = times[i]
					f(&values[i], out)
				}
			}
	})
	return op
}

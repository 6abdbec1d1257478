package batch

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/scratch"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/state"
)

// operator collects its inputs, and calls finish at their end.
type operator[O any] struct {
	operators.Stateless
	traces
	in  []operators.InputPort
	out operators.Output[O]
	// open fills in the inputs, and returns finish.
	open   func() (finish func())
	finish func() // nil after it was called
	ctx    *operators.Context
	space  *scratch.Space
	next   operators.Next[O]
	emit   func(v *O) // without a timestamp
}

var errAfterEnd = errors.New("a record has arrived after the final watermark")

// Ports implements operators.Operator.
func (o *operator[O]) Ports() ([]operators.InputPort, []operators.OutputPort) {
	return o.in, []operators.OutputPort{&o.out}
}

// Open implements operators.Operator.
func (o *operator[O]) Open(ctx *operators.Context) error {
	next := o.out.Next()
	o.next = func(v *O, t flow.Time) {
		if o.read != nil {
			o.resume("result", func() { next(v, t) })
			return
		}
		next(v, t)
	}
	o.ctx, o.space, o.emit = ctx, ctx.OpenScratch(), func(v *O) { o.next(v, flow.MinTime) }
	o.finish = o.open()
	return nil
}

// inputOf adds an input, and returns the function with which open says what to do with its records.
func inputOf[T, O any](o *operator[O]) (set func(add operators.Next[T])) {
	in := new(operators.Input[T])
	o.in = append(o.in, in)
	return func(add operators.Next[T]) {
		in.Record = func(v *T, t flow.Time) {
			if o.finish == nil {
				o.ctx.Fail(errAfterEnd)
			}
			add(v, t)
		}
	}
}

// Watermark implements operators.Operator.
func (o *operator[O]) Watermark(w flow.Watermark) bool {
	if finish := o.finish; w.Time == flow.MaxTime && finish != nil {
		o.finish = nil
		finish()
		_ = o.space.Close() // nothing is read from the file any more
	}
	return true
}

// Snapshot implements operators.Operator.
func (o *operator[O]) Snapshot(_ *state.Snapshot, b flow.Barrier) error {
	return operators.BatchSnapshot(b)
}

// Close implements operators.Operator.
func (o *operator[O]) Close() error { return o.space.Close() }

// encode appends v to buf. A codec that refuses a value counts as a function that fails.
func encode[T any](c flow.Codec[T], buf []byte, v *T) []byte {
	buf, err := c.Append(buf, v)
	if err != nil {
		panic(&operators.Failed{Err: fmt.Errorf("a %T cannot be encoded: %w", *v, err)})
	}
	return buf
}

// decode sets *v to the first value of buf, and returns the rest. The value may refer to buf, which must not change afterwards.
func decode[T any](c flow.Codec[T], buf []byte, v *T) []byte {
	var zero T
	*v = zero
	rest, err := c.Read(buf, v)
	if err != nil {
		panic(&operators.Failed{Err: fmt.Errorf("a %T cannot be decoded: %w", zero, err)})
	}
	return rest
}

// spool is a list of encoded records that can be read repeatedly. Each record follows its mark, so none is empty.
type spool[T any] struct {
	traces *traces
	codec  flow.Codec[T]
	space  *scratch.Space
	log    *scratch.Log // the full blocks; nil for none
	block  []byte
	// timed says that each record begins with its timestamp. time is that of the last record that was read.
	timed bool
	time  flow.Time
}

// next returns the buffer to which the next record is to be appended, with its mark. Assign the result to s.block.
func (s *spool[T]) next() []byte {
	if len(s.block) >= scratch.BlockBytes {
		if s.log == nil {
			s.log = s.space.NewLog()
		}
		s.log.Append(s.block)
		s.block = s.block[:0]
	}
	return s.block
}

func (s *spool[T]) clear() {
	if s.log != nil {
		s.log.Free()
	}
	s.log, s.block = nil, s.block[:0]
}

// all is an iter.Seq of the records.
func (s *spool[T]) all(yield func(v *T) bool) {
	if s.space.Check(); len(s.block) == 0 {
		return
	}
	v := new(T)
	visit := func(block []byte) bool {
		for len(block) > 0 {
			block = s.traces.cutMark(block)
			if s.timed {
				s.time, block = flow.Time(binary.BigEndian.Uint64(block)), block[timeBytes:]
			}
			if block = decode(s.codec, block, v); !yield(v) {
				return false
			}
		}
		return true
	}
	for i := 0; s.log != nil && i < s.log.Len(); i++ {
		if !visit(s.log.Read(i, nil)) {
			return
		}
	}
	visit(slices.Clone(s.block)) // the block is written to again
}

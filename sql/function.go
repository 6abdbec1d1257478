package sql

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"sync"
	"unsafe"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/aggregate"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/records"
	"github.com/weirstream/weir/stream"
)

// Function registers f as a scalar SQL function for all queries of the program. Call it from an init function or at the
// start of main, in every binary that runs the queries. For statements that clients send to a cluster, that is the
// nodes' binary.
//
// In is the argument type, or a struct with one field per argument; queries can then name the arguments, as in f(a =>
// 1, b => 2). If an argument is NULL and its Go type is not a pointer, f is not called and the result is NULL. f must
// be deterministic and safe for concurrent use. To report an error it panics, like a function of stream.Map.
//
// Function returns an error if a built-in or registered function has the same name, ignoring case, or if In or Out has
// no SQL type.
func Function[In, Out any](name string, f func(in In) Out) error {
	return scalar[In, Out](name, false, func() func(in *In, out *Out) {
		return func(in *In, out *Out) { *out = f(*in) }
	})
}

// TableFunction is like Function, for a function that emits any number of rows per call: FROM t, LATERAL TABLE(f(t.a))
// AS r (x, y). Out is the row type. The timestamps of emitted rows are ignored. The errors are those of Function.
func TableFunction[In, Out any](name string, f func(in In, out *stream.Collector[Out])) error {
	return scalar[In, []Out](name, true, func() func(in *In, out *[]Out) {
		var rows []Out
		to := operators.NewCollector(func(v *Out) { rows = append(rows, *v) })
		return func(in *In, out *[]Out) {
			rows = rows[:0]
			f(*in, to)
			*out = rows
		}
	})
}

// scalar registers a function, of which open creates one instance per goroutine.
func scalar[In, Out any](name string, table bool, open func() func(in *In, out *Out)) error {
	from, err := records.Of(reflect.TypeFor[In]())
	if err != nil {
		return fmt.Errorf("function %s: its argument: %w", name, err)
	}
	to, err := records.Value(reflect.TypeFor[Out]())
	if err != nil {
		return fmt.Errorf("function %s: its result: %w", name, err)
	}
	if aggregate.Is(name) {
		return fmt.Errorf("an aggregate function %s already exists: choose another name", name)
	}
	return expr.Register(&expr.UserFunction{
		Name: name, Params: from.Params(), Result: to.Columns[0].Type, Table: table,
		New: func() func(args []*column.Column, rows []int32, out *column.Column) error {
			f := open()
			var in In
			var result Out
			return func(args []*column.Column, rows []int32, out *column.Column) error {
				for _, i := range rows {
					if err := take(from, args, int(i), &in); err != nil {
						return err
					}
					f(&in, &result)
					to.Put(0, out, int(i), unsafe.Pointer(&result), 0, 1)
				}
				return nil
			}
		},
	})
}

// take reads row i of the arguments.
func take[In any](r *records.Record, args []*column.Column, i int, in *In) error {
	for k, a := range args {
		if err := r.Get(k, a, i, unsafe.Pointer(in)); err != nil {
			return err
		}
	}
	return nil
}

// begun is an accumulator, and whether it was created.
type begun[Acc any] struct {
	is  bool
	acc Acc
}

// AggregateFunction is like Function, but registers an aggregate function. In is the argument type, or a struct with
// one field per argument. A row is skipped if an argument is NULL and its Go type is not a pointer. result is also
// called for empty groups.
//
// a must have Add. Retract is needed for input that is updated, and for OVER frames that do not start at the first row.
// Merge is not used. AggregateFunction returns the errors of Function, and an error if Add is missing.
func AggregateFunction[In, Acc, Out any](name string, a stream.Aggregate[In, Acc], result func(acc *Acc) Out) error {
	from, err := records.Of(reflect.TypeFor[In]())
	if err != nil {
		return fmt.Errorf("function %s: its argument: %w", name, err)
	}
	to, err := records.Value(reflect.TypeFor[Out]())
	if err != nil {
		return fmt.Errorf("function %s: its result: %w", name, err)
	}
	if a.Add == nil || result == nil {
		return fmt.Errorf("function %s: the aggregate needs an Add and a function for its result", name)
	}
	if a.Codec == nil {
		if a.Codec, err = codec.Default[Acc](); err != nil {
			a.Codec = codec.Msgpack[Acc]()
		}
	}
	if err := expr.Free(name); err != nil {
		return err
	}
	of := func(b *begun[Acc]) *Acc {
		if !b.is && a.Create != nil {
			b.acc = a.Create()
		}
		b.is = true
		return &b.acc
	}
	ins := sync.Pool{New: func() any { return new(In) }}
	add := func(acc *Acc, args []*column.Column, i int) {
		in := ins.Get().(*In)
		if err := take(from, args, i, in); err != nil {
			panic(&operators.Failed{Err: connectors.Permanent(err)})
		}
		a.Add(acc, in)
		ins.Put(in)
	}
	own := aggregate.Own[begun[Acc]]{
		Params: from.Params(), Result: to.Columns[0].Type, Codec: begunCodec[Acc]{a.Codec},
		Add: func(b *begun[Acc], args []*column.Column, i int) { add(of(b), args, i) },
		Put: func(b *begun[Acc], out *column.Column, i int) {
			v := result(of(b))
			to.Put(0, out, i, unsafe.Pointer(&v), 0, 1)
		},
	}
	if a.Retract != nil {
		own.Retract = func(b *begun[Acc], args []*column.Column, i int) {
			var one begun[Acc]
			add(of(&one), args, i)
			a.Retract(of(b), &one.acc)
		}
	}
	return aggregate.Register(strings.ToUpper(name), own)
}

// begunCodec encodes an accumulator as a flag that says whether it was created, followed by inner's encoding.
type begunCodec[Acc any] struct{ inner flow.Codec[Acc] }

// Append implements flow.Codec.
func (c begunCodec[Acc]) Append(buf []byte, b *begun[Acc]) ([]byte, error) {
	if !b.is {
		return append(buf, 0), nil
	}
	return c.inner.Append(append(buf, 1), &b.acc)
}

// Read implements flow.Codec.
func (c begunCodec[Acc]) Read(buf []byte, b *begun[Acc]) ([]byte, error) {
	if len(buf) == 0 {
		return nil, errors.New("the accumulator of a function is truncated")
	}
	if b.is = buf[0] != 0; !b.is {
		return buf[1:], nil
	}
	return c.inner.Read(buf[1:], &b.acc)
}

// Fingerprint implements flow.Codec.
func (c begunCodec[Acc]) Fingerprint() string { return "begun " + c.inner.Fingerprint() }

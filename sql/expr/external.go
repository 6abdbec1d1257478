package expr

import "github.com/weirstream/weir/sql/types"

// Scalar is a function of one row that another package defines. It must not keep args.
type Scalar func(args []types.Value) (types.Value, error)

// LargeArray may be the result of a Scalar. Build is called only if there is memory for about so many elements.
type LargeArray struct {
	Elements int
	Build    func() (types.Value, error)
}

// boxedBytes is about the memory of one element of a LargeArray while that is built and packed.
const boxedBytes = 48

// NewCall returns a deterministic call of the function that open returns for each kernel. If it is strict, it is not called with a null,
// and the result is null then. detail tells it from other calls with that name.
func NewCall(name, detail string, args []Expr, t types.Type, strict bool, open func(*Env) Scalar) *Call {
	return &Call{Name: name, Detail: detail, Args: args, T: t, compile: func(c *Call, kernels []Kernel, env *Env) Kernel {
		f, values := open(env), make([]types.Value, len(kernels))
		return rowByRow(c, kernels, valueFunc(func(r *row) types.Value {
			for i := range values {
				values[i] = r.value(i)
			}
			v, err := f(values)
			if large, ok := v.(LargeArray); ok {
				r.reserve(int64(large.Elements))
				r.holdInQuery(boxedBytes * int64(large.Elements))
				v, err = large.Build()
			}
			if err != nil {
				throw(&Failure{Expr: c, Msg: err.Error(), bare: true})
			}
			return v
		}), strict)
	}}
}

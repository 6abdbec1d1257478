package postgres

import (
	"fmt"
	"math"

	"github.com/weirstream/weir/sql/types"
)

func init() {
	const radiansPerDegree = math.Pi / 180
	for name, f := range map[string]func(float64) float64{
		"sin": math.Sin, "cos": math.Cos, "tan": math.Tan, "asin": math.Asin, "acos": arcCosine, "atan": math.Atan,
		"radians": func(x float64) float64 { return x * radiansPerDegree },
		"degrees": func(x float64) float64 { return x / radiansPerDegree },
	} {
		functions[name] = []signature{{[]types.Kind{types.Double}, types.Double, func(a arguments) (types.Value, error) {
			x := a.float(0)
			y := f(x)
			if math.IsNaN(y) && !math.IsNaN(x) || math.IsInf(y, 0) && !math.IsInf(x, 0) {
				return nil, fmt.Errorf("the argument of %s is out of range: %v", name, x)
			}
			return y, nil
		}}}
	}
	functions["atan2"] = []signature{{[]types.Kind{types.Double, types.Double}, types.Double, func(a arguments) (types.Value, error) {
		return math.Atan2(a.float(0), a.float(1)), nil
	}}}
	functions["pi"] = []signature{{nil, types.Double, func(arguments) (types.Value, error) { return math.Pi, nil }}}
}

// arcCosine keeps the digits that math.Acos loses near 1, where formulas for short distances call it.
func arcCosine(x float64) float64 { return math.Atan2(math.Sqrt((1-x)*(1+x)), x) }

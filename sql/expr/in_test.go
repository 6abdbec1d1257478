package expr

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/weirstream/weir/sql/types"
)

// Lists of each length and spread, which are kept as a bit set, a slice or a map, have the values that they were given.
func TestInAgainstGo(t *testing.T) {
	r, bigint := rand.New(rand.NewPCG(5, 6)), types.Of(types.BigInt)
	for range 300 {
		first := []int64{0, -70, math.MinInt64, math.MaxInt64 - 63}[r.IntN(4)]
		spread := []int64{1, 63, 64, mostBits - 1, mostBits, math.MaxInt64}[r.IntN(6)]
		list := []int64{first, first + spread}
		for range 1 + r.IntN(12) {
			list = append(list, first+r.Int64N(spread))
		}
		var items []Expr
		for _, v := range list {
			items = append(items, &Literal{Value: v, T: bigint})
		}
		for _, v := range []int64{first - 1, first, first + 1, first + spread, first + spread + 1, list[2], list[2] + 64, math.MinInt64} {
			batch, x, null := two(bigint, bigint, v, nil)
			got, err := valueOf(inConstants(x, items), batch)
			if unknown, _ := valueOf(inConstants(null, items), batch); err != nil || got != slices.Contains(list, v) || unknown != nil {
				t.Fatalf("%d IN %v is %v (%v), and NULL IN it is %v", v, list, got, err, unknown)
			}
		}
	}
}

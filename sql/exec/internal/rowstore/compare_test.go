package rowstore

import (
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

func TestAbbreviatedKeysNeverContradictRows(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	b := column.Builder{Types: []types.Type{types.Of(types.Varchar), types.Of(types.BigInt), types.Of(types.Double)}}
	oneOf := func(values ...types.Value) types.Value { return values[random.IntN(len(values))] }
	for range 100 {
		long := strings.Repeat(oneOf("a", "\x00", "\xff").(string), random.IntN(30))
		b.Row(operators.Insert, oneOf(nil, "", long, long+"b"), oneOf(nil, int64(-1), int64(0), int64(math.MaxInt64)),
			oneOf(nil, math.NaN(), math.Copysign(0, -1), 0.0, -1.5))
	}
	l, rows, decided := NewLayout(rowdata.FormOf(b.Types...), 0), List{}, 0
	l.Load(&rows, &b.Batch, rowdata.RowsOf(&b.Batch))
	for range 50_000 {
		var by []rowdata.Order
		for _, c := range random.Perm(3) {
			by = append(by, rowdata.Order{Column: c, Desc: random.IntN(2) == 0, NullsLast: random.IntN(2) == 0})
		}
		x, y := l.Row(&rows, random.IntN(100)), l.Row(&rows, random.IntN(100))
		keyX, keyY := l.Abbreviate(by, x), l.Abbreviate(by, y)
		if c := slices.Compare(keyX[:], keyY[:]); c != 0 {
			decided++
			if c != l.Compare(by, x, y) {
				t.Fatalf("by %v, %v and %v compare as %d", by, l.ColumnsOf(x), l.ColumnsOf(y), c)
			}
		}
	}
	if decided < 40_000 {
		t.Errorf("the keys decided only %d comparisons", decided)
	}
}

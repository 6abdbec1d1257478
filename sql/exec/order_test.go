package exec

import (
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

func TestAbbreviatedKeysNeverContradictRows(t *testing.T) {
	random, b := rand.New(rand.NewPCG(1, 2)), column.Builder{Types: []types.Type{text, integer, types.Of(types.Double)}}
	oneOf := func(values ...types.Value) types.Value { return values[random.IntN(len(values))] }
	for range 100 {
		long := strings.Repeat(oneOf("a", "\x00", "\xff").(string), random.IntN(30))
		b.Row(operators.Insert, oneOf(nil, "", long, long+"b"), oneOf(nil, int64(-1), int64(0), int64(math.MaxInt64)),
			oneOf(nil, math.NaN(), math.Copysign(0, -1), 0.0, -1.5))
	}
	l, rows, decided := newLayout(FormOf(b.Types...), 0), rowList{}, 0
	l.load(&rows, &b.Batch, rowsOf(&b.Batch))
	for range 50_000 {
		var by []Order
		for _, c := range random.Perm(3) {
			by = append(by, Order{c, random.IntN(2) == 0, random.IntN(2) == 0})
		}
		x, y := l.row(&rows, random.IntN(100)), l.row(&rows, random.IntN(100))
		keyX, keyY := l.abbreviate(by, x), l.abbreviate(by, y)
		if c := slices.Compare(keyX[:], keyY[:]); c != 0 {
			if decided++; c != l.compare(by, x, y) {
				t.Fatalf("by %v, %v and %v compare as %d", by, l.columnsOf(x), l.columnsOf(y), c)
			}
		}
	}
	if decided < 40_000 {
		t.Errorf("the keys decided only %d comparisons", decided)
	}
}

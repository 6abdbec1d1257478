package logical

import (
	"testing"
	"time"

	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/types"
)

func TestTheDigestOfAWindowIsThatOfRelease05(t *testing.T) {
	for want, spec := range map[string]opspec.WindowSpec{
		"{TUMBLE [] -1 5 0 0 [] UTC}": {Rowtime: -1, Size: 5, Clocked: true},
		"{SESSION [BIGINT] 2 5 6 7 [0 1] east}": {
			Kind: opspec.Session, Types: []types.Type{{Kind: types.BigInt}}, Rowtime: 2, Size: 5, Step: 6, Offset: 7, Partition: []int{0, 1},
			Zone: time.FixedZone("east", 3600),
		},
	} {
		if got := windowDigest(&spec); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

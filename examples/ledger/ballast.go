package ledger

import (
	"fmt"
	"strings"

	"github.com/weirstream/weir/stream"
)

// maxBallast bounds Config.Ballast, in bytes.
const maxBallast = 1 << 16

// checksWithBallast also keeps a text of size bytes for each event, so that the state outgrows memory. It reads a key's texts back when their
// number is a power of two, and panics if one is wrong.
func checksWithBallast(size int64) func() stream.KeyedProcessSpec[int64, Event, Event] {
	if size == 0 {
		return newChecks
	}
	padding := strings.Repeat(".", int(size))
	return func() stream.KeyedProcessSpec[int64, Event, Event] {
		var texts stream.ListState[string]
		spec := newChecks()
		open, process := spec.Open, spec.Process
		spec.Open = func(o *stream.OpenContext) error {
			texts = stream.NewListState[string](o, "ballast")
			return open(o)
		}
		spec.Process = func(c *stream.KeyedContext[int64, Event], v *Event) {
			texts.Append(c, fmt.Sprint(v.Key, v.Seq, padding))
			if want := v.Seq + 1; want&v.Seq == 0 {
				right := int64(0)
				for text := range texts.All(c) {
					if text == fmt.Sprint(v.Key, right, padding) {
						right++
					}
				}
				if n := int64(texts.Len(c)); right != want || n != want {
					panic(fmt.Sprintf("ledger: key %d has %d texts after %d events, and %d of them are right", v.Key, n, want, right))
				}
			}
			process(c, v)
		}
		return spec
	}
}

package operators

import (
	"unsafe"

	"github.com/weirstream/weir/flow"
)

// inPieces gives what comes in to take, in pieces of no more than BatchRecords.
func inPieces[T any](in *Input[T], take func(values []T, times []flow.Time)) {
	at := make([]flow.Time, 1)
	in.Record = func(v *T, t flow.Time) {
		at[0] = t
		take(unsafe.Slice(v, 1), at)
	}
	in.Gather = true
	in.Many = func(values []T, times []flow.Time) {
		for ; len(values) > BatchRecords; values, times = values[BatchRecords:], times[BatchRecords:] {
			take(values[:BatchRecords], times[:BatchRecords])
		}
		take(values, times)
	}
}

package ledger

import (
	"time"

	"github.com/weirstream/weir/stream"
)

const (
	// stallPeriod is the wall-clock time from one stall of the sink to the next. A stall lasts half of it, so the job catches up.
	stallPeriod = 6 * time.Second
	// maxStall, in milliseconds, keeps a subtask able to stop in time.
	maxStall = 1000
)

// stalling makes the sink take so many milliseconds for each entry, half of the time. The entries are spread round robin,
// so that the barriers of unaligned checkpoints can overtake them.
func stalling(all stream.Stream[Entry], millis int64) stream.Stream[Entry] {
	if millis == 0 {
		return all
	}
	return stream.Map(all.Rebalance(), func(e *Entry) Entry {
		if time.Duration(time.Now().UnixNano())%stallPeriod < stallPeriod/2 {
			time.Sleep(time.Duration(millis) * time.Millisecond)
		}
		return *e
	}, stream.Name("stall"), stream.UID("stall"))
}

package chunked

import (
	"context"
	"time"

	"github.com/weirstream/weir/internal/backoff"
	"github.com/weirstream/weir/timeservice"
)

// Limits bound the rate of all readers of a snapshot together. 0 means no limit.
type Limits struct{ RowsPerSecond, BytesPerSecond int }

// Cost is the time that the limits allot to so many rows and bytes.
func (l Limits) Cost(rows, bytes int) time.Duration {
	share := func(n, perSecond int) time.Duration {
		if perSecond == 0 {
			return 0
		}
		return time.Duration(n) * time.Second / time.Duration(perSecond)
	}
	return max(share(rows, l.RowsPerSecond), share(bytes, l.BytesPerSecond))
}

// Pacer delays the pages of a snapshot. Time in which nothing was read earns no burst.
type Pacer struct {
	due time.Duration // when, on the monotonic clock, the pages so far are paid for
}

// Wait returns when the cost of a page has passed since the previous one, or ctx has ended.
func (p *Pacer) Wait(ctx context.Context, cost time.Duration) {
	if cost == 0 {
		return
	}
	now := time.Duration(timeservice.Wall{}.Nanos())
	p.due = max(p.due+cost, now)
	backoff.Sleep(ctx, p.due-now)
}

// The bounds of TurnLength.
const shortestTurn, longestTurn = 250 * time.Millisecond, 5 * time.Second

// TurnLength is how long a snapshot is read before the changes get a turn. With half of the checkpoint interval, which is 0 for none, a
// change that waits for a turn is in the next checkpoint but one.
func TurnLength(checkpointInterval time.Duration) time.Duration {
	if checkpointInterval == 0 {
		return longestTurn
	}
	return min(max(checkpointInterval/2, shortestTurn), longestTurn)
}

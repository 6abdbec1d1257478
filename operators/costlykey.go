package operators

import "github.com/weirstream/weir/flow"

const (
	// CostlyRows is how many stored rows one input record must make an operator read for its key to be reported. That takes about a
	// millisecond, so the report costs nothing in comparison.
	CostlyRows = 10_000
	// CostlyFor is for how many milliseconds a CostlyKey counts as recent.
	CostlyFor flow.Time = 5 * 60_000
)

// CostlyKey is a key for which one input record has made an operator read many stored rows. Unlike a HotKey, it may have few records.
type CostlyKey struct {
	// Key is JSON, cut off.
	Key  string    `json:"k"`
	Rows int64     `json:"n"`
	At   flow.Time `json:"at"`
}

// NoteCostlyKey reports a record that has read at least CostlyRows rows. It replaces a recent report unless that has over twice as many.
func (c *Context) NoteCostlyKey(key string, rows int) {
	now, old := c.Clock.Now(), c.Counters.CostlyKey.Load()
	if old == nil || now-old.At >= CostlyFor || 2*int64(rows) >= old.Rows {
		c.Counters.CostlyKey.Store(&CostlyKey{key, int64(rows), now})
	}
}

package aggregate

import (
	"cmp"
	"slices"
)

// tally counts the runs of a Coverage that contain each window.
type tally struct {
	steps []step // ascending; those up to the last closed window are from late rows
	count int64  // of that window
	ended int64  // the runs that no open window needs
}

// step is how many runs begin, and how many are over, with the window that has an end.
type step struct {
	end          int64
	enter, leave int64
}

// mark counts a run in or out.
func (c *tally) mark(s Span, n int64) {
	c.step(s.From).enter += n
	c.step(s.To).leave += n
}

// step returns the step of a window, and adds it if there is none.
//
// A reader that is ahead of the watermark opens many windows. Its rows are near the last of them and the others near the first,
// and a busy group has a step for each slide. So the distance from either end usually gives the index without a search.
func (c *tally) step(end int64) *step {
	if last := int64(len(c.steps) - 1); last > 0 {
		if at := last - (c.steps[last].end-end)/(c.steps[last].end-c.steps[last-1].end); c.isAt(at, end) {
			return &c.steps[at]
		}
		if at := (end - c.steps[0].end) / (c.steps[1].end - c.steps[0].end); c.isAt(at, end) {
			return &c.steps[at]
		}
	}
	at, found := slices.BinarySearchFunc(c.steps, end, func(s step, end int64) int { return cmp.Compare(s.end, end) })
	if !found {
		c.steps = slices.Insert(c.steps, at, step{end: end})
	}
	return &c.steps[at]
}

func (c *tally) isAt(at, end int64) bool {
	return at >= 0 && at < int64(len(c.steps)) && c.steps[at].end == end
}

// close returns the count of the window with an end.
func (c *tally) close(end int64) int64 {
	for len(c.steps) > 0 && c.steps[0].end <= end {
		s := c.steps[0]
		c.count, c.ended, c.steps = c.count+s.enter-s.leave, c.ended+s.leave, c.steps[1:]
	}
	return c.count
}

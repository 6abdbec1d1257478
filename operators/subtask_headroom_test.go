package operators

import (
	"testing"
	"time"

	"github.com/weirstream/weir/flow"
)

// allowing are channels whose consumers each allow so many rows.
type allowing struct {
	noLimits
	rows int
}

func (allowing) Debloated() bool       { return true }
func (a allowing) AllowedRows(int) int { return a.rows }

// A fast subtask with 32 lanes and 32 channels waits 1 ms for credit for each row.
func TestHeadroomFollowsTheConsumers(t *testing.T) {
	const lanes = 32
	for name, c := range map[string]struct {
		allowed, channels int // rows of each channel, and how many get rows
		perRow            time.Duration
		least, most       int // rows of a frame
	}{
		"fast consumers":    {1000, lanes, time.Microsecond, 48, 64},
		"slow consumers":    {0, lanes, time.Microsecond, 1, 4},
		"a hot key":         {256, 1, time.Microsecond, 1, 4},
		"it is slow itself": {1000, lanes, 10 * time.Millisecond, 1, 2},
	} {
		s, out := newFedSubtask(Debloat{}, lanes), &exchange{limits: allowing{rows: c.allowed}, channels: make([]channel, lanes)}
		s.headroom = newHeadroom(lanes, []Partition{out})
		sent := 0
		for turn := range 30 * lanes {
			for range s.origins[turn%lanes].limit.rows {
				out.channels[sent%c.channels].sent++
				sent++
			}
			s.resume()
			rows := s.feed(turn%lanes, 1, 0, c.perRow)[0]
			s.headroom.noteStall(s.clock.now, true)
			s.clock.now += int64(rows) * int64(time.Millisecond)
		}
		if l := s.origins[0].limit; l.rows < c.least || l.rows > c.most {
			t.Errorf("%s: the limit is %+v, want %d to %d rows", name, l, c.least, c.most)
		}
	}
}

func TestLanesWithoutRowsHaveNoShare(t *testing.T) {
	s := newFedSubtask(Debloat{}, 32)
	s.feed(0, 2000, 0, 100*time.Microsecond)
	s.consumed(&flow.Frame{Lane: 1, Origin: &s.origins[1]}, 0)
	if busy, quiet := s.origins[0].limit, s.origins[1]; busy.rows*busy.frames < 350 || busy.rows*busy.frames > 700 ||
		quiet != (toldOrigin{channelLimit{1, MinChannelFrames}, 1}) {
		t.Errorf("the busy lane has %+v, and the quiet one %+v", busy, quiet)
	}
}

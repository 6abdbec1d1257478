package operators

import (
	"cmp"
	"slices"
	"testing"
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/timeservice"
)

// toldOrigin is a channel that remembers its limits.
type toldOrigin struct {
	limit channelLimit
	calls int
}

func (o *toldOrigin) Recycle(*flow.Frame) {}
func (o *toldOrigin) Limit(rows, frames int) {
	o.limit, o.calls = channelLimit{rows, frames}, o.calls+1
}

// nanoClock is a clock that the test moves in nanoseconds.
type nanoClock struct {
	timeservice.Clock
	now int64
}

func (c *nanoClock) Nanos() int64 { return c.now }

// fedSubtask is a debloater whose producers always have data.
type fedSubtask struct {
	*debloater
	clock   nanoClock
	origins []toldOrigin
}

func newFedSubtask(c Debloat, lanes int) *fedSubtask {
	s := &fedSubtask{origins: make([]toldOrigin, lanes)}
	s.debloater = newDebloater(&c, &s.clock, lanes)
	for i := range s.origins {
		s.origins[i].limit = channelLimit{1, MinChannelFrames}
	}
	return s
}

// feed processes n frames of a lane, each as large as its limit allows, and returns their sizes.
func (s *fedSubtask) feed(lane, n int, perBatch, perRow time.Duration) (sizes []int) {
	for range n {
		rows := s.origins[lane].limit.rows
		if rows == 0 || rows > BatchRecords {
			rows = BatchRecords
		}
		s.start()
		s.clock.now += int64(perBatch) + int64(rows)*int64(perRow)
		s.consumed(&flow.Frame{Lane: lane, Origin: &s.origins[lane]}, rows)
		s.measure(s.clock.now)
		sizes = append(sizes, rows)
	}
	return sizes
}

func TestDebloatConverges(t *testing.T) {
	s := newFedSubtask(Debloat{}, 1)
	for _, c := range []struct {
		perRow      time.Duration
		least, most int // rows in flight
	}{
		{10 * time.Millisecond, 15, 27}, {100 * time.Nanosecond, 0, 0}, {time.Millisecond, 150, 270}, {time.Second, 4, 4},
		{100 * time.Microsecond, 1500, 2700}, {50 * time.Millisecond, 4, 5}, {time.Microsecond, 0, 0},
	} {
		s.feed(0, 500, 0, c.perRow)
		if l := s.origins[0].limit; l.rows*l.frames < c.least || l.rows*l.frames > c.most {
			t.Errorf("at %v a row the limit is %+v, want %d to %d rows in flight", c.perRow, l, c.least, c.most)
		}
	}
	calls := s.origins[0].calls
	if s.feed(0, 1000, 0, time.Microsecond); s.origins[0].calls != calls || s.origins[0].limit != (channelLimit{0, MaxChannelFrames}) {
		t.Errorf("a fast subtask has changed its limit to %+v", s.origins[0].limit)
	}
}

func TestManyLanesRampUpFasterWithinTheTarget(t *testing.T) {
	const lanes = 32
	for perRow, want := range map[time.Duration][2]int{time.Microsecond: {100_000, 270_000}, time.Millisecond: {150, 270}} {
		s := newFedSubtask(Debloat{}, lanes)
		for i := range 16 * lanes {
			s.feed(i%lanes, 1, 0, perRow)
		}
		if rows := s.limit.rows * s.limit.frames * lanes; rows < want[0] || rows > want[1] {
			t.Errorf("at %v a row, %d rows may be in flight, want %v", perRow, rows, want)
		}
	}
}

func TestDebloatReachesSingleRecords(t *testing.T) {
	sizes := newFedSubtask(Debloat{}, 1).feed(0, 170, 0, 100*time.Millisecond)
	if singles := len(slices.DeleteFunc(slices.Clone(sizes), func(n int) bool { return n > 1 })); singles < 150 || slices.Max(sizes) > 2 {
		t.Errorf("batches at 100 ms a record: %v", sizes)
	}
}

// An operator that pays per batch keeps its large batches, and has few of them in flight.
func TestDebloatKeepsBatchesThatCostNoMore(t *testing.T) {
	for _, perBatch := range []time.Duration{30 * time.Millisecond, 300 * time.Millisecond, 3 * time.Second} {
		s := newFedSubtask(Debloat{}, 1)
		sizes := s.feed(0, 50, perBatch, time.Microsecond)
		if l := s.origins[0].limit; slices.Min(sizes[20:]) < BatchRecords || time.Duration(l.frames-MinChannelFrames)*perBatch > DefaultDebloatTarget {
			t.Errorf("at %v a batch: limit %+v after batches of %v", perBatch, l, sizes)
		}
	}
}

func TestDebloatIgnoresTimeWithoutInput(t *testing.T) {
	s := newFedSubtask(Debloat{}, 1)
	for range 200 {
		s.feed(0, 1, 0, time.Microsecond)
		s.stop()
		s.clock.now += int64(time.Second)
	}
	if l := s.origins[0].limit; l.rows != 0 {
		t.Errorf("a fast subtask with a quiet input has the limit %+v", l)
	}
}

func TestDebloatLimitsQuietLanesToo(t *testing.T) {
	s := newFedSubtask(Debloat{}, 2)
	s.feed(0, 500, 0, time.Microsecond)
	s.feed(1, 1, 0, time.Microsecond)
	if l := s.origins[1].limit; l.rows != 0 {
		t.Fatalf("the second lane of a fast subtask has the limit %+v", l)
	}
	s.feed(0, 20, 0, 10*time.Millisecond)
	if l := s.origins[1].limit; l.rows == 0 || l.rows > 4 {
		t.Errorf("the quiet lane of a slow subtask has the limit %+v", l)
	}
}

// The producer may run on a node where debloating is enabled.
func TestDisabledDebloatLiftsTheInitialLimit(t *testing.T) {
	s := newFedSubtask(Debloat{Disabled: true}, 1)
	if s.feed(0, 10, 0, time.Second); s.origins[0] != (toldOrigin{channelLimit{0, MaxChannelFrames}, 1}) {
		t.Errorf("the producer was told %+v", s.origins[0])
	}
}

func TestWideRowsAreLimitedInBytes(t *testing.T) {
	s := newFedSubtask(Debloat{}, 1)
	feed := func(width int) (inFlight int) {
		for range 3 * widthTurns {
			rows := min(BatchRecords, cmp.Or(s.origins[0].limit.rows, BatchRecords))
			batch := &flow.Records[[]int64]{Values: make([][]int64, rows)}
			for i := range batch.Values {
				batch.Values[i] = make([]int64, width/8)
			}
			s.start()
			s.clock.now += 1000
			s.consumed(&flow.Frame{Origin: &s.origins[0], Element: batch}, rows)
			s.measure(s.clock.now)
			inFlight = rows * width * s.origins[0].limit.frames
		}
		return inFlight
	}
	if bytes := feed(16 << 10); bytes > subtaskBytes*3/2 || bytes < subtaskBytes/2 {
		t.Errorf("%d bytes may be in flight, want about %d", bytes, subtaskBytes)
	}
	if feed(64); s.origins[0].limit != (channelLimit{0, MaxChannelFrames}) {
		t.Errorf("narrow rows are limited to %v", s.origins[0].limit)
	}
}

// fakeRemote is a disk that only tells how long it has waited for the store.
type fakeRemote struct {
	state.RemoteDisk
	waited int64
}

func (r *fakeRemote) RemoteWait() int64 { return r.waited }

// Each batch waits 30 ms for the store, except that a single row is often in memory. Small batches would only wait more often, unless
// the operator is slow for other reasons too.
func TestDebloatKeepsBatchesOfRemoteState(t *testing.T) {
	for perRow, want := range map[time.Duration][2]int{10 * time.Microsecond: {remoteRows, fullFrameRows}, 20 * time.Millisecond: {1, 10}} {
		clock, disk := timeservice.NewManual(0), new(fakeRemote)
		d := newDebloater(&Debloat{}, clock, 1)
		d.meter.state.cold = state.NewCold(disk, nil)
		d.start()
		now := clock.Nanos()
		for turn := range 200 {
			rows, wait := d.limit.rows, int64(30*time.Millisecond)*int64(1+d.limit.rows/128)
			if rows == 1 && turn%2 == 0 {
				wait = 0
			}
			disk.waited, now = disk.waited+wait, now+wait+int64(rows)*int64(perRow)
			d.processed(rows)
			d.measure(now)
		}
		if rows := d.limit.rows; rows < want[0] || rows > want[1] {
			t.Errorf("at %v a row, frames have %d rows, want %d to %d", perRow, rows, want[0], want[1])
		}
	}
}

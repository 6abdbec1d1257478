package operators

import (
	"cmp"
	"math"
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/timeservice"
)

// Debloat configures buffer debloating, which bounds the data in flight to a subtask by the time the subtask needs to process it.
// A barrier waits for that data, so this also bounds the duration of a checkpoint under backpressure. The zero value is the default.
type Debloat struct {
	// Disabled keeps batches and credit at their maximum.
	Disabled bool
	// Target is how much work may be in flight to one subtask; DefaultDebloatTarget for 0.
	Target time.Duration
	// Window is the time over which a subtask averages its rate; DefaultDebloatWindow for 0. It is never shorter than Target.
	Window time.Duration
	// Threshold is the change of the rate, in percent, at which producers get new limits; DefaultDebloatThreshold for 0.
	Threshold int
}

// Defaults of Debloat.
const (
	DefaultDebloatTarget    = 200 * time.Millisecond
	DefaultDebloatWindow    = time.Second
	DefaultDebloatThreshold = 25
)

// Limits of buffer debloating. A row is a record, or one row of a Bundle.
const (
	// MaxChannelFrames is the credit of a channel whose consumer keeps up. Eight batches keep both ends busy while one of them is
	// away for a turn; more only adds latency and memory.
	MaxChannelFrames = 8
	// MinChannelFrames lets a producer send one frame while the consumer processes another.
	MinChannelFrames = 2
	// minSubtaskRows may always be in flight to a subtask. A producer stops when any of its channels is full, so with fewer rows its
	// other consumers would often run dry.
	minSubtaskRows = 4
	// fullFrameRows is the size of the largest frames, those of SQL. A limit above it has no effect and is lifted.
	fullFrameRows = 2 * BatchRecords
	// rememberedRows, per lane, caps the history of the average, so that a fast past does not outweigh a slow present.
	rememberedRows = 4 * MaxChannelFrames * fullFrameRows
	// fewLanes is up to how many lanes a subtask divides its budget evenly, and prefers more frames to larger ones. With more lanes the
	// frames would be so small that they cost more than their rows. Only the lanes that have carried rows then count, and each has
	// crowdedFrames in flight: the other lanes keep the subtask busy while credit is under way.
	fewLanes, crowdedFrames = 4, 4
	// A subtask with more than fewLanes ramps up faster, since its lanes divide the rows that it has seen into tiny frames. For each
	// trustedRows of them it may have all of them in flight once more, up to maxRampUp times.
	trustedRows, maxRampUp = 128, 16
	// pollsPerTarget is how many polls of a source fit into the target. A barrier waits for one.
	pollsPerTarget = 4
	// probeEvery is how many single-row batches pass between two tests of whether larger ones cost the same.
	probeEvery = 16
)

// Limiter is implemented by the flow.Origin of a channel whose consumer may limit it.
type Limiter interface {
	// Limit sets the most rows of a frame (0: no limit) and the most frames in flight. The consumer calls it before it recycles the
	// channel's first frame, and whenever the limits change. Until then a channel carries MinChannelFrames frames of one row.
	Limit(rows, frames int)
}

// Limits is implemented by a Shipper whose channels have the limits that their consumers set.
type Limits interface {
	// FrameRows is the most rows that the next frame of a channel should have; math.MaxInt for no limit.
	FrameRows(channel int) int
	// Backlogged reports whether a channel is limited and its consumer has enough to do, so that credit is better saved for a full
	// batch.
	Backlogged(channel int) bool
}

// BatchLimits are Limits that can tell when consumers pay for each batch, as with lookups or remote state. A Bundle keeps its size from
// one subtask to the next, so the producer must then take large batches too, although it mostly waits.
type BatchLimits interface {
	// WantedRows is the rows of a full frame for all such consumers together, and the most for one. Both are 0 unless one of them
	// holds the producer back.
	WantedRows() (all, most int)
}

// noLimits are the Limits of a Shipper that has none.
type noLimits struct{}

func (noLimits) FrameRows(int) int   { return math.MaxInt }
func (noLimits) Backlogged(int) bool { return false }

// channelLimit holds the arguments of Limiter.Limit.
type channelLimit struct{ rows, frames int }

// rateMeter estimates how many rows a subtask processes within the target. It counts the time in which the subtask works or waits for
// its outputs, so a slow operator limits everything upstream. It does not count the time without input, so neither a quiet source nor
// network latency shrinks the estimate.
type rateMeter struct {
	target, window float64 // nanoseconds
	maxRows        float64
	rows, nanos    float64 // sums that decay over window

	// Some operators pay per batch, such as a lookup that sends one query for all keys. Smaller batches would only make them slower,
	// which would shrink the batches again. floor is a batch size that takes little longer than a single row.
	floor   int
	single  int64 // nanoseconds that a batch of one row takes
	singles int

	// Remote state also pays per batch, but only for keys that memory lacks, which the tests of floor cannot tell from noise.
	state  subtaskState
	waited int64   // the state's total wait at the last call of add
	remote float64 // the part of nanos that was spent waiting for it
}

const (
	// remoteRows is a batch whose look-ups of remote state take about as long as one.
	remoteRows = 256
	// floorGrowth is by what factor a batch that pays may exceed the rows that were seen lately.
	floorGrowth = 16
)

// least is the smallest batch that pays. While remote state takes much of the time, that is as many rows as the rest of the work allows.
func (m *rateMeter) least() int {
	if m.remote <= m.nanos/4 {
		return m.floor
	}
	most := min(max(remoteRows, m.budget()/MinChannelFrames), fullFrameRows) // more where few rows miss
	return max(m.floor, int(min(most, m.rows*m.target/max(m.nanos-m.remote, m.target/floorGrowth))))
}

// add records that a batch of n rows took d nanoseconds.
func (m *rateMeter) add(n int, d int64) {
	age := float64(d) / m.window
	keep := 1 - age
	if age > 1.0/64 { // below that the line is close enough
		keep = math.Exp(-age)
	}
	m.rows, m.nanos = m.rows*keep+float64(n), m.nanos*keep+float64(d)
	waited := m.state.remoteWait()
	m.remote, m.waited = m.remote*keep+float64(min(waited-m.waited, d)), waited
	if m.rows > m.maxRows {
		m.rows, m.nanos, m.remote = m.maxRows, m.nanos*m.maxRows/m.rows, m.remote*m.maxRows/m.rows
	}
	switch {
	case n == 1:
		m.single = d
		if m.singles++; m.singles%probeEvery == 2 { // not at the first row, which often pays for a connection
			m.floor = max(m.floor, 2)
		}
	case d < m.single+m.single/2:
		m.floor, m.single = max(m.floor, min(2*n, fullFrameRows)), min(m.single, d)
	case d > 2*m.single-m.single/8 && m.floor > 1:
		m.floor = max(1, min(m.floor, int(int64(n)*m.single/d)))
	}
}

// budget is the number of rows that take the target time. It never exceeds the rows seen so far: a subtask starts with single
// rows, and at most doubles its limits with each round trip.
func (m *rateMeter) budget() float64 { return m.rows * m.target / max(m.nanos, m.target) }

// crowdedBudget is budget for a subtask with more than fewLanes.
func (m *rateMeter) crowdedBudget() float64 {
	return m.rows * m.target / max(m.nanos, m.target/min(max(m.rows/trustedRows, 1), maxRampUp))
}

// debloater measures a subtask and limits its input: the channels of its lanes, or the polls of its source. All methods accept nil,
// which limits nothing.
type debloater struct {
	clock     timeservice.Clock
	disabled  bool
	threshold float64
	meter     rateMeter
	width     widthMeter
	headroom  *headroom
	outputs   []BatchLimits
	wanted    int // the rows that they have wanted last, within the meter's window
	wantedAt  int64
	held      bool // they held the subtask back after its last turn, so the time since does not age wanted

	running bool  // the subtask has had input since mark
	mark    int64 // start of the time that is not in the meter yet
	rows    int   // processed since mark

	lanes         []limitedLane
	used          int // how many of them have carried rows
	newest        int // lane of the last frame
	limit         channelLimit
	budget        float64 // from which limit was computed
	floor, shares int     // likewise
}

type limitedLane struct {
	origin Limiter // nil until a frame has come
	told   channelLimit
	used   bool
	// unlimited marks a lane whose operator bounds the data in flight itself.
	unlimited bool
}

func newDebloater(c *Debloat, clock timeservice.Clock, lanes int) *debloater {
	if c == nil {
		return nil
	}
	target := cmp.Or(c.Target, DefaultDebloatTarget)
	d := &debloater{
		clock: clock, disabled: c.Disabled, threshold: float64(cmp.Or(c.Threshold, DefaultDebloatThreshold)) / 100,
		lanes: make([]limitedLane, lanes), limit: channelLimit{1, MinChannelFrames},
		meter: rateMeter{
			target: float64(target), window: float64(max(target, cmp.Or(c.Window, DefaultDebloatWindow))),
			maxRows: float64(rememberedRows * max(1, lanes)), floor: 1,
		},
	}
	if c.Disabled { // producers in other processes may have it enabled, and wait to be told
		d.limit = channelLimit{0, MaxChannelFrames}
	}
	return d
}

// start starts counting time, unless it is being counted.
func (d *debloater) start() {
	if d != nil && !d.running && !d.disabled {
		d.running, d.mark = true, d.clock.Nanos()
		d.headroom.forgetWaits()
	}
}

// resume begins a turn that processes input.
func (d *debloater) resume() {
	if d != nil && d.headroom != nil && d.headroom.stalled != 0 {
		d.headroom.endStall(d.clock.Nanos())
	}
}

// stop drops the time since the last batch, and counts none until start.
func (d *debloater) stop() {
	if d != nil {
		d.running = false
	}
}

// processed notes rows for the next call of measure.
func (d *debloater) processed(rows int) {
	if d != nil {
		d.rows += rows
	}
}

// consumed notes a frame of so many rows that is about to be recycled.
func (d *debloater) consumed(f *flow.Frame, rows int) {
	if d == nil {
		return
	}
	if d.rows, d.newest = d.rows+rows, f.Lane; !d.disabled {
		d.width.frame(f, rows)
	}
	l := &d.lanes[f.Lane]
	if rows > 0 && !l.used {
		l.used = true
		d.used++
	}
	if l.told != d.limitOf(l) {
		l.origin, _ = f.Origin.(Limiter)
		d.tell(l)
	}
}

// limitOf is the limit of a lane. One that has no share of the budget keeps the limit with which it began.
func (d *debloater) limitOf(l *limitedLane) channelLimit {
	if l.unlimited {
		return channelLimit{0, MaxChannelFrames}
	}
	if l.used || d.disabled || len(d.lanes) <= fewLanes {
		return d.limit
	}
	return channelLimit{1, MinChannelFrames}
}

func (d *debloater) tell(l *limitedLane) {
	if l.told = d.limitOf(l); l.origin != nil {
		l.origin.Limit(l.told.rows, l.told.frames)
	}
}

// measure adds the rows processed since the last call to the estimate, and updates the limits of the lanes.
func (d *debloater) measure(now int64) {
	if d == nil || d.rows == 0 {
		return
	}
	rows := d.rows
	if d.rows = 0; !d.running {
		return
	}
	d.meter.add(rows, now-d.mark)
	d.headroom.add(rows, now-d.mark, now, &d.meter)
	d.mark = now
	d.width.turn()
	d.askOutputs(now)
	budget, floor := d.allowed()
	shares := max(d.used, min(len(d.lanes), fewLanes))
	if len(d.lanes) == 0 || math.Abs(budget-d.budget) <= d.budget*d.threshold && d.floor == floor && d.shares == shares {
		return
	}
	d.budget, d.floor, d.shares = budget, floor, shares
	limit := limitFor(budget, d.floor, shares)
	if limit == d.limit {
		return
	}
	d.limit = limit
	for i := range d.lanes { // other lanes are told with their next frame, unless that frame could be far too large
		l := &d.lanes[i]
		if l.origin != nil && (i == d.newest || limit.rows > 0 && (l.told.rows == 0 || l.told.rows > 2*limit.rows)) {
			d.tell(l)
		}
	}
}

// flushed is called when open batches were shipped, which may have used the last credit after the end of a turn.
func (d *debloater) flushed() {
	if d != nil && !d.disabled && !d.held {
		d.askOutputs(d.mark)
	}
}

// askOutputs is called at the end of a turn, because a subtask takes input only while no output holds it back.
func (d *debloater) askOutputs(now int64) {
	rows := 0
	for _, out := range d.outputs {
		all, most := out.WantedRows()
		if len(d.lanes) > 0 { // the floor holds for each lane, so the rows in flight would multiply at each exchange
			all = most
		}
		rows = max(rows, all)
	}
	if d.held {
		d.wantedAt = now
	}
	if d.held = rows > 0; d.held || float64(now-d.wantedAt) > d.meter.window {
		d.wanted, d.wantedAt = rows, now
	}
}

// limitFor divides a budget of rows among lanes. Batches shrink first, and credit only when they cannot.
func limitFor(budget float64, floor, lanes int) channelLimit {
	share := budget / float64(lanes)
	if share >= MaxChannelFrames*fullFrameRows {
		return channelLimit{0, MaxChannelFrames}
	}
	most := float64(MaxChannelFrames)
	if lanes > fewLanes {
		most = crowdedFrames
	}
	rows := max(floor, int(math.Ceil(share/most)))
	frames := math.Round(max(share, minSubtaskRows/float64(lanes)) / float64(rows))
	return channelLimit{rows, min(MaxChannelFrames, max(MinChannelFrames, int(frames)))}
}

// pollRows is the most rows that a source should read in its next poll.
func (d *debloater) pollRows() int {
	if d == nil || d.disabled {
		return math.MaxInt
	}
	budget, floor := d.allowed()
	return max(floor, int(budget/pollsPerTarget))
}

// allowed is the meter's budget and floor, or less where so many rows would have too many bytes.
func (d *debloater) allowed() (budget float64, floor int) {
	fit := d.width.rows(len(d.lanes))
	floor = max(d.meter.least(), min(d.wanted, floorGrowth*int(d.meter.rows), fullFrameRows))
	budget = d.meter.budget()
	if d.used > fewLanes {
		budget = d.meter.crowdedBudget()
	}
	return min(max(budget, d.headroom.rowsInFlight()), fit), max(1, min(floor, int(fit/pollsPerTarget)))
}

// RampingUp reports whether buffer debloating has seen too few rows to allow full batches. Small batches then say nothing about the
// rate of the stream.
func (c *Context) RampingUp() bool {
	d := c.debloat
	return d != nil && !d.disabled && d.meter.rows < fullFrameRows && d.meter.nanos < d.meter.target
}

// Measure ends a turn, for buffer debloating and unaligned checkpoints. now is a reading of Clock.Nanos.
func (t *TaskRunner) Measure(now int64) {
	if t.debloat.measure(now); t.debloat != nil && t.debloat.headroom != nil {
		t.debloat.headroom.noteStall(now, t.host.Full())
	}
	t.unaligned.pieces.endTurn(now)
}

// Starved tells buffer debloating that the subtask could take input and has none.
func (t *TaskRunner) Starved() {
	if !t.waitsForRound() {
		t.debloat.stop()
	}
}

// LaneFrames is how many frames may be in flight on each lane at present.
func (t *TaskRunner) LaneFrames() int {
	if t.debloat == nil {
		return MaxChannelFrames
	}
	return t.debloat.limit.frames
}

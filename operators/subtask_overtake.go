package operators

import (
	"runtime"
	"slices"
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/timeservice"
)

// This file is a subtask's side of unaligned checkpoints.
//
// A producer sends the barrier of such a checkpoint, and all that precedes it, without credit. So all in-flight data ends
// up in the consumers' lanes. Once the barrier has arrived in every lane, the consumer stops between two records, takes
// its snapshot, and stores the records ahead of the barriers with it (subtask_inflight.go). Then it processes them as usual.
// Records on edges that must stay aligned are processed before the snapshot instead, ahead of all others.

// Overtaking says whether barriers may overtake the records of an edge.
type Overtaking uint8

const (
	// NeverOvertake is for edges whose records could not be routed again at another parallelism.
	NeverOvertake Overtaking = iota
	// OvertakeIfForced is for edges that are safe only if the user's partitioner or record type allows it.
	OvertakeIfForced
	// AlwaysOvertake is for all other edges.
	AlwaysOvertake
)

// QueuedInput gives a runner access to the frames that wait in its lanes.
type QueuedInput interface {
	// Ahead returns the frames in a lane that precede the barrier of a checkpoint, and that barrier. ok is false if the
	// barrier is not in the lane. The slice is valid until the next call.
	Ahead(lane int, id flow.CheckpointID) (frames []*flow.Frame, b flow.Barrier, ok bool)
	// Take removes the first frame of a lane that has one.
	Take(lane int) *flow.Frame
	// DropBarriers removes the barriers of a checkpoint, and of earlier ones, from all lanes.
	DropBarriers(id flow.CheckpointID)
}

// A subtask with unaligned checkpoints cuts its input into pieces, because it can take a snapshot only between two.
const (
	// pieceTime is how long a piece should take.
	pieceTime = 2 * time.Millisecond
	// pieceWindow is the time over which the rate is averaged for that.
	pieceWindow = 100 * time.Millisecond
)

// overtaker is a runner's state for unaligned checkpoints.
type overtaker struct {
	forced   bool
	pieces   *pieceMeter       // nil while unaligned checkpoints are off
	passing  flow.CheckpointID // whose snapshot is being taken
	passed   flow.CheckpointID // newest checkpoint whose snapshot was taken, or that must stay aligned here
	inFlight []byte            // section for the snapshot being taken; nil for none
	final    flow.Time         // watermark after inFlight
	parked   *parkedInput      // waits for the current frame; nil for none
}

// parkedInput is the progress in a frame, or in restored data, that a frame of an aligned edge has interrupted.
type parkedInput struct {
	frame *flow.Frame
	position
	rows  int
	begun bool
}

// pieceMeter limits the rows of one turn.
type pieceMeter struct {
	clock       timeservice.Clock
	meter       rateMeter
	limit, rows int   // of this turn
	began       int64 // when its first row was taken
}

// left is how many more rows this turn may take.
func (p *pieceMeter) left() int {
	if p.rows == 0 {
		p.began, p.limit = p.clock.Nanos(), max(p.meter.least(), int(p.meter.budget()))
	}
	return p.limit - p.rows
}

// endTurn also yields the core after a long turn. When subtasks keep all cores busy, each message and each write of a
// checkpoint would otherwise wait 10 ms or more for Go to preempt one of them.
func (p *pieceMeter) endTurn(now int64) {
	if p == nil || p.rows == 0 {
		return
	}
	took := now - p.began
	p.meter.add(p.rows, took)
	if p.rows = 0; took >= int64(pieceTime/2) {
		runtime.Gosched()
	}
}

// EnableUnaligned prepares the runner for unaligned checkpoints. forced is execution.checkpointing.unaligned.forced. The
// host must call Measure after each turn from then on.
func (t *TaskRunner) EnableUnaligned(forced bool) {
	if t.unaligned.forced = forced; t.unaligned.pieces != nil {
		return
	}
	meter := rateMeter{target: float64(pieceTime), window: float64(pieceWindow), maxRows: rememberedRows, floor: 1, state: t.state}
	t.unaligned.pieces = &pieceMeter{clock: t.clock, meter: meter}
	if t.source != nil && t.debloat != nil { // a source's pieces are its polls, which only debloating limits
		t.debloat.disabled = false
	}
}

// consumePieces passes the records of b from t.pos up to end to an input of the head, as far as this turn allows. It
// reports whether it got there.
func (t *TaskRunner) consumePieces(e *InEdge, b flow.Batch, end int) bool {
	p, port := t.unaligned.pieces, t.ports[e.Input]
	for t.pos < end {
		left := p.left()
		if left <= 0 {
			return false
		}
		to, rows := min(end, t.pos+left), min(end-t.pos, left)
		if t.bundles[e.Input] {
			to, rows = t.wholeBundles(b, end, left)
		}
		switch {
		case to > t.pos:
			port.Consume(b, t.pos, to)
			t.pos, p.rows = to, p.rows+rows
		case p.rows > 0 && t.row == 0:
			return false // it may fit into the next turn
		default:
			t.consumeRows(e, b, left)
		}
	}
	return true
}

// wholeBundles finds the Bundles from t.pos on that have at most so many rows together.
func (t *TaskRunner) wholeBundles(b flow.Batch, end, most int) (to, rows int) {
	for to = t.pos; to < end && t.row == 0; to++ {
		n := recordAt(b, to).(Bundle).RowCount()
		if rows+n > most {
			break
		}
		rows += n
	}
	return to, rows
}

// consumeRows passes about so many rows of the Bundle at t.pos to the head.
func (t *TaskRunner) consumeRows(e *InEdge, b flow.Batch, rows int) {
	bundle := recordAt(b, t.pos).(Bundle)
	to := min(t.row+rows, bundle.RowCount())
	if c, ok := bundle.(CutLimiter); ok {
		to = c.NextCut(to)
	}
	piece, err := e.compact(batchOfOne(b, t.pos, bundle.Cut(t.row, to)))
	if err != nil {
		t.host.Fail(err)
	}
	t.ports[e.Input].Consume(piece, 0, 1)
	t.unaligned.pieces.rows += to - t.row
	if t.row = to; to == bundle.RowCount() {
		t.pos, t.row = t.pos+1, 0
	}
}

// CutLimiter is implemented by a Bundle that must not be cut between certain rows.
type CutLimiter interface {
	// NextCut is the first position from row on at which the bundle may be cut.
	NextCut(row int) int
}

func (t *TaskRunner) laneEdge(lane int) *InEdge { return &t.chain.steps[0].Edges[t.laneEdges[lane]] }

// overtakes reports whether barriers may overtake the records of an edge into the head.
func (t *TaskRunner) overtakes(edge int) bool {
	o := t.chain.steps[0].Edges[edge].Overtaking
	return o == AlwaysOvertake || o == OvertakeIfForced && t.unaligned.forced
}

// SnapshotDue reports whether the snapshot of the unaligned checkpoint id waits for nothing but this subtask. The host
// should then relax its backpressure, and call Overtake instead of anything else. An operator's call may be under way.
func (t *TaskRunner) SnapshotDue(id flow.CheckpointID, in QueuedInput) bool {
	switch {
	case t.loop != nil: // the barriers of its feedback lanes follow the alignment of the others
		return false
	case t.unaligned.passing == id:
		return true
	case id <= t.unaligned.passed || !t.gate.expects(id):
		return false
	case t.source != nil:
		return id >= t.sent && !t.sourceHolds()
	}
	for lane := range t.lanes {
		if t.gate.holds(lane, id) {
			continue
		}
		if _, _, ok := in.Ahead(lane, id); !ok {
			return false
		}
	}
	return true
}

// precedesSnapshot reports whether work is under way that a snapshot cannot interrupt.
func (t *TaskRunner) precedesSnapshot() bool {
	switch t.next() {
	case workWatermark, workAlarm, workFinish:
		return true
	case workFrame:
		return !t.overtakes(t.laneEdges[t.frame.Lane])
	case workReplay: // a new parallelism or setting may have made an edge aligned
		return slices.ContainsFunc(t.replay, func(s segment) bool { return s.batch != nil && !t.overtakes(s.edge) })
	}
	return false
}

// alignedLane finds a lane whose records must be processed before the snapshot of a checkpoint; -1 for none.
func (t *TaskRunner) alignedLane(id flow.CheckpointID, in QueuedInput) int {
	for lane, edge := range t.laneEdges {
		if t.overtakes(edge) {
			continue
		}
		if frames, _, _ := in.Ahead(lane, id); slices.ContainsFunc(frames, hasRecords) {
			return lane
		}
	}
	return -1
}

func hasRecords(f *flow.Frame) bool {
	_, ok := f.Element.(flow.Batch)
	return ok
}

// SnapshotStalled reports whether Overtake would have to wait for the outputs, or for work given to Task.Go.
func (t *TaskRunner) SnapshotStalled(id flow.CheckpointID, in QueuedInput) bool {
	return (t.host.Full() || t.Blocked()) && (t.precedesSnapshot() || t.alignedLane(id, in) >= 0)
}

// Overtake does one turn of the work that must precede a snapshot that is due. If there is none, it takes the snapshot.
func (t *TaskRunner) Overtake(id flow.CheckpointID, in QueuedInput) {
	if !t.precedesSnapshot() {
		lane := t.alignedLane(id, in)
		if lane < 0 {
			t.overtake(id, in)
			return
		}
		t.unaligned.parked = &parkedInput{t.frame, position{t.pos, t.row, t.mark}, t.rows, t.begun}
		t.frame, t.pos, t.row, t.mark, t.rows, t.begun = in.Take(lane), 0, 0, 0, 0, false
	}
	for range stepsPerTurn {
		more := t.step()
		if paused := t.state.trim(); paused || !more || !t.precedesSnapshot() {
			return
		}
	}
}

// unpark returns to the input that the frame just consumed has interrupted.
func (t *TaskRunner) unpark() {
	p := t.unaligned.parked
	t.frame, t.pos, t.row, t.mark, t.rows, t.begun, t.unaligned.parked = p.frame, p.pos, p.row, p.mark, p.rows, p.begun, nil
}

func (t *TaskRunner) overtake(id flow.CheckpointID, in QueuedInput) {
	u := &t.unaligned
	u.passed = id
	if t.source != nil {
		t.Resume() // sends the barrier of Trigger
		return
	}
	b, segments, final := t.collectInFlight(id, in)
	if len(segments) > 0 || final > t.gate.watermark.Time {
		section, err := t.encodeInFlight(segments, final)
		if err != nil {
			t.log.Warn("in-flight records cannot be encoded, so the checkpoint waits for them", "checkpoint", int64(id), "error", err)
			return
		}
		u.inFlight, u.final = section, final
	}
	t.gate.overtaken(b)
	in.DropBarriers(id)
	t.snapshot(b)
	u.inFlight = nil
	t.host.Release()
}

// InFlightBytes is the size of the in-flight data in the snapshot that Host.Acknowledge is being given.
func (t *TaskRunner) InFlightBytes() int64 { return int64(len(t.unaligned.inFlight)) }

// expects reports whether the barriers of a checkpoint are still of use.
func (g *Gate) expects(id flow.CheckpointID) bool {
	return id > max(g.last, g.aborted) && (g.left == 0 || g.barrier.Checkpoint <= id)
}

// holds reports whether a lane is held for a checkpoint.
func (g *Gate) holds(lane int, id flow.CheckpointID) bool {
	return g.held[lane] && g.barrier.Checkpoint == id
}

// overtaken ends the alignment of b, and of any earlier checkpoint.
func (g *Gate) overtaken(b flow.Barrier) {
	g.barrier = b
	g.giveUp()
}

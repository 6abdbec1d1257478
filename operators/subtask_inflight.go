package operators

import (
	"encoding/binary"
	"fmt"
	"math"
	"reflect"
	"slices"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/fields"
	"github.com/weirstream/weir/state"
)

// This file writes and reads the in-flight data of an unaligned checkpoint: one section of the snapshot, under the UID of
// the chain's head.
//
// The section has the records of all lanes in one order in which the subtask could have processed them, each with the
// subtask's watermark at that point. So it does not depend on lanes, and a late record stays late at any parallelism.
//
//	the subtask's index, parallelism and maximum parallelism; its watermark after all records
//	the number of edges, and for each the producer's UID, the input, the strategy and the record format
//	the number of segments, and for each its edge, its watermark and its batch

const (
	inFlightSection = "task.in-flight"
	inFlightFormat  = "in-flight1"
)

// InEdge describes an edge into a step, whether it is an exchange or a call within a chain.
type InEdge struct {
	From     string // UID of the producer
	Input    int
	Strategy Strategy
	Route    any // as in PartitionSpec
	// Codec stores the records. Format changes whenever stored records would be misread.
	Codec      codec.BatchCodec
	Format     string
	Overtaking Overtaking
}

// ExtendedRoute is implemented by the Route of an edge that also carries records which InEdge.Format does not describe. Stored data
// with such a record has a format of its own, so a job that would misread it refuses it.
type ExtendedRoute interface {
	// IsExtended reports whether v points to such a record.
	IsExtended(v any) bool
	// ExtendedFormat is then appended to the format.
	ExtendedFormat() string
}

// storedFormat is the format of the segments of e, which has this index.
func (e *InEdge) storedFormat(index int, segments []segment) string {
	route, ok := e.Route.(ExtendedRoute)
	for _, s := range segments {
		for i := 0; ok && s.edge == index && i < s.batch.Len(); i++ {
			if route.IsExtended(recordAt(s.batch, i)) {
				return e.Format + route.ExtendedFormat()
			}
		}
	}
	return e.Format
}

// reads reports whether e can take stored records of a format.
func (e *InEdge) reads(format string) bool {
	route, ok := e.Route.(ExtendedRoute)
	return format == e.Format || ok && format == e.Format+route.ExtendedFormat()
}

// compact copies a batch of Bundles through the codec. Operators after an exchange may rely on Bundles that have no
// unselected rows.
func (e *InEdge) compact(b flow.Batch) (flow.Batch, error) {
	data, err := e.Codec.Append(nil, b)
	if err != nil {
		return nil, err
	}
	return e.Codec.Decode(data, nil)
}

// segment is a run of in-flight records with one watermark.
type segment struct {
	edge      int // in Step.Edges
	watermark flow.Time
	batch     flow.Batch // has no marks; nil for only a watermark
}

// storedInFlight is the content of a section.
type storedInFlight struct {
	subtask, parallelism, maxParallelism int
	final                                flow.Time
	edges                                []InEdge // without Route, Codec and Overtaking
	segments                             []storedSegment
}

type storedSegment struct {
	edge      int
	watermark flow.Time
	batch     []byte
}

// sliceBatch returns the records from ≤ i < to of b, without marks. It shares their memory.
func sliceBatch(b flow.Batch, from, to int) flow.Batch {
	whole := reflect.ValueOf(b).Elem()
	part := reflect.New(whole.Type())
	part.Elem().Field(0).Set(whole.Field(0).Slice3(from, to, to))
	out := part.Interface().(flow.Batch)
	out.Memory().Times = b.Memory().Times[from:to:to]
	return out
}

// batchOfOne returns a batch with the record that v points to, and the time of record i of b.
func batchOfOne(b flow.Batch, i int, v any) flow.Batch {
	out := sliceBatch(b, i, i+1)
	values := reflect.ValueOf(out).Elem().Field(0)
	values.Set(reflect.Append(reflect.Zero(values.Type()), reflect.ValueOf(v).Elem()))
	return out
}

// position is how far a batch has been consumed: records, rows of the next record if that is a Bundle, and marks.
type position struct{ pos, row, mark int }

// collector lines up in-flight data. It merges the lanes' watermarks as the gate would.
type collector struct {
	gate      *Gate
	watermark flow.Time
	segments  []segment
}

func (c *collector) records(edge int, b flow.Batch, at position, to int) {
	if at.row > 0 {
		bundle := recordAt(b, at.pos).(Bundle)
		c.segments = append(c.segments, segment{edge, c.watermark, batchOfOne(b, at.pos, bundle.Cut(at.row, bundle.RowCount()))})
		at.pos++
	}
	if at.pos < to {
		c.segments = append(c.segments, segment{edge, c.watermark, sliceBatch(b, at.pos, to)})
	}
}

// advance leaves out the end of event time: a restored producer ends its output again.
func (c *collector) advance(lane int, w flow.Watermark) {
	if merged, _ := c.gate.Advance(lane, w); merged.Time != flow.MaxTime {
		c.watermark = max(c.watermark, merged.Time)
	}
}

func (c *collector) frame(edge int, f *flow.Frame, at position) {
	switch e := f.Element.(type) {
	case flow.Watermark:
		c.advance(f.Lane, e)
	case flow.Batch:
		c.gate.Active(f.Lane)
		for _, m := range e.Watermarks()[at.mark:] {
			c.records(edge, e, at, m.At)
			at = position{pos: m.At}
			c.advance(f.Lane, flow.Watermark{Time: m.Time})
		}
		c.records(edge, e, at, e.Len())
	}
}

// collectInFlight lists all that precedes the barriers of a checkpoint and has not been processed: restored data, the
// rest of the current frame, and the lanes. The segments share memory with the frames.
func (t *TaskRunner) collectInFlight(id flow.CheckpointID, in QueuedInput) (b flow.Barrier, _ []segment, final flow.Time) {
	c := collector{gate: &Gate{merger: t.gate.merger.Clone(), watermark: t.gate.watermark}, watermark: t.gate.watermark.Time}
	at := position{t.pos, t.row, t.mark}
	for _, s := range t.replay {
		if c.watermark = max(c.watermark, s.watermark); s.batch != nil {
			c.records(s.edge, s.batch, at, s.batch.Len())
		}
		at = position{}
	}
	if f := t.frame; f != nil {
		c.frame(t.laneEdges[f.Lane], f, at)
	}
	var lanes [][]*flow.Frame
	for lane := range t.lanes {
		if frames, barrier, ok := in.Ahead(lane, id); ok {
			lanes, b = append(lanes, slices.Clone(frames)), barrier
		}
	}
	for len(lanes) > 0 { // round robin, as the mailbox takes them
		lanes = slices.DeleteFunc(lanes, func(frames []*flow.Frame) bool { return len(frames) == 0 })
		for i, frames := range lanes {
			c.frame(t.laneEdges[frames[0].Lane], frames[0], position{})
			lanes[i] = frames[1:]
		}
	}
	return b, c.segments, c.watermark
}

func appendTime(b []byte, t flow.Time) []byte { return binary.LittleEndian.AppendUint64(b, uint64(t)) }

func readTime(in *fields.Reader) flow.Time {
	low := uint64(in.Uint32())
	return flow.Time(low | uint64(in.Uint32())<<32)
}

func (t *TaskRunner) encodeInFlight(segments []segment, final flow.Time) ([]byte, error) {
	ctx, edges := t.chain.ctxs[0], t.chain.steps[0].Edges
	b := appendTime(fields.AppendInts(nil, ctx.Subtask, ctx.Parallelism, ctx.MaxParallelism), final)
	b = fields.AppendInts(b, len(edges))
	for i, e := range edges {
		b = fields.AppendBytes(fields.AppendInts(fields.AppendBytes(b, e.From), e.Input, int(e.Strategy)), e.storedFormat(i, segments))
	}
	b = fields.AppendInts(b, len(segments))
	var batch []byte
	for _, s := range segments {
		var err error
		if batch, err = edges[s.edge].Codec.Append(batch[:0], s.batch); err != nil {
			return nil, err
		}
		b = fields.AppendBytes(appendTime(fields.AppendInts(b, s.edge), s.watermark), batch)
	}
	return b, nil
}

func decodeInFlight(body []byte) (*storedInFlight, error) {
	in := fields.NewReader(body)
	number := func() int { return int(in.Int(math.MaxInt32)) }
	s := &storedInFlight{subtask: number(), parallelism: number(), maxParallelism: number(), final: readTime(in)}
	in.Require(s.subtask < s.parallelism && s.parallelism <= s.maxParallelism && s.maxParallelism <= flow.MaxKeyGroups)
	for n := number(); n > 0 && in.Require(in.More()); n-- {
		s.edges = append(s.edges, InEdge{From: in.Text(), Input: number(), Strategy: Strategy(in.Int(math.MaxUint8)), Format: in.Text()})
	}
	for n := number(); n > 0 && in.Require(in.More()); n-- {
		seg := storedSegment{number(), readTime(in), in.Bytes()}
		in.Require(seg.edge < len(s.edges))
		s.segments = append(s.segments, seg)
	}
	if !in.Done() {
		return nil, fmt.Errorf("%w: the in-flight data does not parse", state.ErrDamaged)
	}
	return s, nil
}

// addInFlight adds the in-flight data, if there is any, to the snapshot being taken.
func (t *TaskRunner) addInFlight(s *state.Snapshot) {
	u := &t.unaligned
	if u.inFlight == nil {
		return
	}
	s.AddBytes(state.Section{Operator: t.uid, Name: inFlightSection, Kind: state.Task, Format: inFlightFormat}, u.inFlight)
	if !t.chain.Owned() { // subtasks that are further ahead must not be set back to this one's watermark
		s.Watermark = max(s.Watermark, u.final)
	}
}

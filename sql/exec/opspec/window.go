package opspec

import (
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// WindowKind is the kind of a window table function.
type WindowKind uint8

// The kinds of windows.
const (
	Tumble WindowKind = iota
	Hop
	Cumulate
	Session
)

// String returns the name of the function in SQL.
func (k WindowKind) String() string {
	return [...]string{"TUMBLE", "HOP", "CUMULATE", "SESSION"}[k]
}

// WindowSpec describes a window table function: rows get the columns window_start, window_end and window_time. Times are in
// milliseconds.
type WindowSpec struct {
	Kind  WindowKind
	Types []types.Type
	// Rowtime is the column of the time attribute, or -1 for processing time.
	Rowtime int
	// Size is that of a window, or the gap of sessions. Step is the slide of HOP and the step of CUMULATE.
	Size, Step, Offset int64
	// Partition are the PARTITION BY columns of SESSION.
	Partition []int
	// Zone is the time zone in whose local time windows are aligned, for a TIMESTAMP_LTZ and for processing time. It is
	// nil for a TIMESTAMP.
	Zone *time.Location
	// Clocked says, in processing time, that the input's watermarks come from a clock. They end the windows, and no row gets a time that
	// they have passed. So the operators downstream can treat the windows as those of event time.
	Clocked bool
}

// EndsByClock reports whether the operator ends the windows by its own clock, and not by watermarks.
func (s *WindowSpec) EndsByClock() bool { return s.Rowtime < 0 && !s.Clocked }

// ArrivalTime returns the time of a row in processing time, given the clock and the watermark. The two may come from different machines.
func (s *WindowSpec) ArrivalTime(now, watermark flow.Time) int64 {
	if s.Clocked {
		return int64(max(now, watermark.Add(1)))
	}
	return int64(now)
}

// Columns returns the types of window_start, window_end and window_time.
func (s *WindowSpec) Columns() []types.Type {
	t := types.Type{Kind: types.Timestamp, Precision: 3, NotNull: true}
	windowTime := t
	if s.Zone != nil {
		windowTime.Kind = types.TimestampLtz
	}
	return []types.Type{t, t, windowTime}
}

// Floor rounds ms down to a multiple of step, counted from Offset.
func (s *WindowSpec) Floor(ms, step int64) int64 {
	return s.Offset + rowdata.FloorDiv(ms-s.Offset, step)*step
}

// EachWindow calls f with the bounds [start, end) of each window that contains ms, in ascending order. It does nothing
// for Session.
func (s *WindowSpec) EachWindow(ms int64, f func(start, end int64)) {
	switch s.Kind {
	case Tumble:
		start := s.Floor(ms, s.Size)
		f(start, start+s.Size)
	case Hop:
		last := s.Floor(ms, s.Step)
		start := last
		for start-s.Step > ms-s.Size {
			start -= s.Step
		}
		for ; start <= last; start += s.Step {
			if start+s.Size > ms {
				f(start, start+s.Size)
			}
		}
	case Cumulate:
		start := s.Floor(ms, s.Size)
		for end := start + s.Step; end <= start+s.Size; end += s.Step {
			if end > ms {
				f(start, end)
			}
		}
	}
}

// LocalTime converts epoch milliseconds to local time in the zone, counted as if that were UTC.
func (s *WindowSpec) LocalTime(ms int64) int64 {
	if s.Zone == nil || s.Zone == time.UTC {
		return ms
	}
	return ms + offsetAt(ms, s.Zone)
}

// LastTime returns the last epoch millisecond of a window that ends at the local time end.
func (s *WindowSpec) LastTime(end int64) flow.Time { return flow.Time(EpochOf(end, s.Zone) - 1) }

// offsetAt returns the UTC offset of a zone at an instant, in milliseconds.
func offsetAt(ms int64, zone *time.Location) int64 {
	_, seconds := time.UnixMilli(ms).In(zone).Zone()
	return int64(seconds) * 1000
}

// EpochOf converts the end of a window from local time in a zone to epoch milliseconds. A nil zone is UTC. An ambiguous
// local time yields the later instant. A local time in a gap is moved forward by the length of the gap.
func EpochOf(local int64, zone *time.Location) int64 {
	if zone == nil || zone == time.UTC {
		return local
	}
	// Near a change of the clocks, the offset is either that of a day later or that of a day earlier. Prefer the later
	// one, if it is already in effect at the last millisecond of the window.
	after := offsetAt(local+rowdata.MillisPerDay, zone)
	if offsetAt(local-1-after, zone) == after {
		return local - after
	}
	return local - offsetAt(local-rowdata.MillisPerDay, zone)
}

// PaneSpec describes a window aggregation that slices time into panes. A pane is one step of HOP or CUMULATE, one
// window of TUMBLE, or one session. A row is added to a single pane, however many windows contain it, and the result of
// a window merges its panes.
//
// The input is append-only. The result has the keys, window_start, window_end, window_time, Counts, and Aggregates.
type PaneSpec struct {
	Types      []types.Type
	Keys       []int
	Aggregates []Aggregate
	// Counts are calls of COUNT(DISTINCT), over HOP or CUMULATE in event time. They have no accumulators in the panes.
	Counts []Aggregate
	// Window has a Size that is a multiple of its Step. Its Rowtime is a TIMESTAMP(3) column with a local time that lies
	// in the row's pane, or -1 for processing time. Its Types and Partition are not used.
	Window WindowSpec
	// Partials says that the exchange before the operator may pre-aggregate. The input then also has partial rows, each of
	// which stands for several rows of one key, and carries their accumulators.
	Partials bool
}

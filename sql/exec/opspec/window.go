package opspec

import (
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
)

// PaneSpec describes aggregates over windows that are made of panes: the steps of HOP and CUMULATE, sessions, or the windows of TUMBLE.
// A row is added to one pane, however many windows have it. Rows are only inserted. The result has the keys, window_start, window_end,
// window_time, the counts, and the aggregates.
type PaneSpec struct {
	Types      []types.Type
	Keys       []int
	Aggregates []Aggregate
	// Counts are calls of COUNT(DISTINCT), over HOP or CUMULATE in event time. They have no accumulators in the panes.
	Counts []Aggregate
	// Window has a Size that is a multiple of its Step. Its Rowtime is a TIMESTAMP(3) with a time of the row's pane by the clocks of the
	// zone; -1 is for processing time. Its Types and Partition are not used.
	Window WindowSpec
	// Partials says that the input may have the partial rows of a Combining.
	Partials bool
}

// WindowKind is the kind of a window table function.
type WindowKind uint8

// The kinds of windows.
const (
	Tumble WindowKind = iota
	Hop
	Cumulate
	Session
)

func (k WindowKind) String() string {
	return [...]string{"TUMBLE", "HOP", "CUMULATE", "SESSION"}[k]
}

// WindowSpec describes a window table function: rows get the columns window_start, window_end and window_time. Times are in
// milliseconds.
type WindowSpec struct {
	Kind  WindowKind
	Types []types.Type
	// Rowtime is the column of the time that windows go by; -1 is for processing time.
	Rowtime int
	// Size is that of a window, or the gap of sessions. Step is the slide of HOP and the step of CUMULATE.
	Size, Step, Offset int64
	// Partition are the columns whose values have sessions of their own.
	Partition []int
	// Zone is where windows begin and end, for a TIMESTAMP_LTZ and for processing time; nil for a TIMESTAMP.
	Zone *time.Location
}

// Columns are the types of the three columns that a window adds.
func (s *WindowSpec) Columns() []types.Type {
	t := types.Type{Kind: types.Timestamp, Precision: 3, NotNull: true}
	of := t
	if s.Zone != nil {
		of.Kind = types.TimestampLtz
	}
	return []types.Type{t, t, of}
}

// LocalTime is the time on the clocks of the zone, as if it were UTC.
func (s *WindowSpec) LocalTime(ms int64) int64 {
	if s.Zone == nil || s.Zone == time.UTC {
		return ms
	}
	return ms + offsetAt(ms, s.Zone)
}

// offsetAt is by how many milliseconds the clocks of a zone are ahead of UTC at a time.
func offsetAt(ms int64, zone *time.Location) int64 {
	_, seconds := time.UnixMilli(ms).In(zone).Zone()
	return int64(seconds) * 1000
}

// LastTime is the last time of a window that ends at end by the clocks of the zone.
func (s *WindowSpec) LastTime(end int64) flow.Time { return flow.Time(EpochOf(end, s.Zone) - 1) }

// Floor is the start of the step, of a length, that has a time.
func (s *WindowSpec) Floor(ms, step int64) int64 {
	return s.Offset + rowdata.FloorDiv(ms-s.Offset, step)*step
}

// EpochOf is the time in milliseconds at which a window ends that ends at local by the clocks of a zone; nil is UTC. Of a time that the
// clocks show twice it is the later one. A time that they leave out is moved on by the length of the gap.
func EpochOf(local int64, zone *time.Location) int64 {
	if zone == nil || zone == time.UTC {
		return local
	}
	after := offsetAt(local+rowdata.MillisPerDay, zone)
	if offsetAt(local-1-after, zone) == after {
		return local - after
	}
	return local - offsetAt(local-rowdata.MillisPerDay, zone)
}

// EachWindow calls f with the windows of a time, which begin at start and end before end, the first first.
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

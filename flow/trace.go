package flow

import (
	"encoding/hex"
	"strings"
)

// Trace stands before a batch whose first record is followed on its way. Few are: a batch without one costs nothing.
type Trace struct {
	ID   TraceID
	Span SpanID // of the subtask that sent it
	// Sent is when that was, in nanoseconds since 1970.
	Sent int64
}

func (Trace) element() {}

func (t Trace) String() string { return "trace " + t.ID.String() }

// TraceID and SpanID are those of W3C and OpenTelemetry.
type (
	TraceID [16]byte
	SpanID  [8]byte
)

func (t TraceID) String() string { return hex.EncodeToString(t[:]) }
func (s SpanID) String() string  { return hex.EncodeToString(s[:]) }

// TraceParent is the W3C traceparent of a sampled span with these ids.
func (t Trace) TraceParent() string { return "00-" + t.ID.String() + "-" + t.Span.String() + "-01" }

// ParseTraceParent reads a W3C traceparent. It reports false for one that is malformed or not sampled.
func ParseTraceParent(s string) (Trace, bool) {
	const size = 55 // of version 00; a later version may have more behind a dash
	if len(s) < size || s[2] != '-' || s[35] != '-' || s[52] != '-' || len(s) > size && (s[:2] == "00" || s[size] != '-') {
		return Trace{}, false
	}
	if !strings.Contains("13579bdf", s[size-1:size]) {
		return Trace{}, false
	}
	b, err := hex.DecodeString(s[:2] + s[3:35] + s[36:52] + s[53:size])
	if err != nil || b[0] == 0xff || TraceID(b[1:]) == (TraceID{}) || SpanID(b[17:]) == (SpanID{}) {
		return Trace{}, false
	}
	return Trace{ID: TraceID(b[1:]), Span: SpanID(b[17:])}, true
}

// Span is one step of a traced record's way, or a part of a checkpoint, a restart or a rescale.
type Span struct {
	Trace  TraceID
	ID     SpanID
	Parent SpanID // zero for the first
	Name   string
	// Start and End are nanoseconds since 1970. The span of a step ends when the step emits its first record.
	Start, End int64
	// Waited is for how many nanoseconds the record waited before this step. WaitedFor says where or why: "in the exchange".
	Waited    int64
	WaitedFor string
	// Children is how many spans will have this one as their parent, at least.
	Children int
	// Links are the records of other traces that were merged into this one. Their last spans name this span as Into.
	Links []Trace
	Into  Trace
	// In is the record as it came in, Key its key, and Out a line for each record that was emitted. All are JSON, cut off.
	In, Key, Out string
	State        []StateChange
	// Outcome is what has become of the record. It is empty in a span of a checkpoint, a restart or a rescale.
	Outcome Outcome
	// Note says in words what is special. Failure is why the work has failed; "" if it has not.
	Note, Failure string

	Job     JobID
	Vertex  VertexID
	Subtask int    // -1 for a span of the whole job
	Place   string // the process
}

// StateChange is one state of a record's key before and after a step, as JSON that is cut off. An empty state is "".
type StateChange struct{ Name, Before, After string }

// Outcome says what an operator has done with a traced record.
type Outcome string

// The outcomes of a span.
const (
	Emitted   Outcome = "emitted"   // it has a result, with which the trace continues
	Waiting   Outcome = "waiting"   // it is held, and the trace continues with its first result
	Stored    Outcome = "stored"    // it has changed the operator's state
	Merged    Outcome = "merged"    // it is part of an aggregate, or of the result of another traced record
	Filtered  Outcome = "filtered"  // it fails a condition
	Late      Outcome = "late"      // the watermark had passed it
	Rejected  Outcome = "rejected"  // an error policy has skipped it
	Consumed  Outcome = "consumed"  // it was processed, and has no result
	Written   Outcome = "written"   // a sink has taken it
	Committed Outcome = "committed" // readers can see it
	Untracked Outcome = "untracked" // the operator does not say
)

package web

import (
	"cmp"
	"net/url"
	"slices"

	"github.com/weirstream/weir/security"
)

func init() {
	declare(
		route{
			method: get, path: "/weir/v1/jobs/{jobid}/traces", answer: getTraces, needs: onJob(security.Trace), out: SpanList{},
			doc: "The spans of a job's traced records.",
			query: []param{
				{name: "trace", kind: "string", doc: "The spans of this trace. Without it the first spans of recent traces are listed."},
				{name: "request", kind: "string", doc: "32 hex digits of your choice. Traces the next record that matches key and where. " +
					"Poll until found is set."},
				{name: "key", kind: "string", doc: "The record's key at the first keyed operator."},
				{name: "where", kind: "string", doc: "A condition on the fields of the record, " +
					"such as \"bid.price > 100 and city = Oslo\"."},
				{name: "sample", kind: "string", doc: "The end of an edge, as VERTEX.INPUT. Lists some records that arrive there, as spans " +
					"with in and without IDs. Poll to keep sampling."},
				{name: "local", kind: "boolean", doc: "Only what this process knows."},
			},
		},
	)
}

// Span is one step of a record's way. Times are microseconds since 1970, since milliseconds say nothing of a step.
type Span struct {
	Trace  string `json:"trace"`
	ID     string `json:"id"`
	Parent string `json:"parent,omitempty"`
	Name   string `json:"name"`
	Start  int64  `json:"start"`
	End    int64  `json:"end"`
	// Waited is for how many microseconds the record waited before this step. WaitedFor says where or why: "in the exchange".
	Waited    int64  `json:"waited"`
	WaitedFor string `json:"waited-for,omitempty"` // where or why it waited
	// Children is how many spans will have this one as their parent, at least.
	Children int `json:"children,omitempty"`
	// Links are the traces that were merged into this record. Each of them ends with a span whose IntoTrace and IntoSpan name this one.
	Links     []string `json:"links,omitempty"`
	IntoTrace string   `json:"into-trace,omitempty"` // the trace that the record was merged into
	IntoSpan  string   `json:"into-span,omitempty"`  // the span of the result in that trace
	// In is the record as it came, Key its key, and Out a line for each record that the step emitted. All are JSON, cut off.
	In  string `json:"in,omitempty"`
	Key string `json:"key,omitempty"` // the key of the record, as JSON
	Out string `json:"out,omitempty"`
	// The state of the key before and after the operator, as JSON; empty for none.
	State []StateChange `json:"state,omitempty"`
	// What has become of the record: emitted, waiting, stored, merged, filtered, late, rejected, consumed, written, committed or untracked.
	Outcome string `json:"outcome,omitempty"`
	Note    string `json:"note,omitempty"`
	Job     string `json:"job"`
	Vertex  string `json:"vertex"`
	Subtask int    `json:"subtask"`
	Member  string `json:"member"`
}

// StateChange is one state of a record's key before and after a step, as JSON that is cut off. An empty state is "".
type StateChange struct {
	Name   string `json:"name"`
	Before string `json:"before"`
	After  string `json:"after"`
}

// TraceQuery asks for the spans of a trace, for the first spans of recent traces, or for a record to be traced.
type TraceQuery struct {
	Job string
	// Trace is "" for the recent ones.
	Trace string
	// Request is 32 hex digits of the client's choice, and has the next record traced. The client asks again until Found is set.
	Request string
	// Key is the key by which that record is spread first. Where is a condition on its fields, such as "price > 100". "" is any.
	Key, Where string
	// Sample asks for records of an edge instead, as VERTEX.INPUT.
	Sample string `json:",omitempty"`
}

// Values is the query of the HTTP request.
func (q TraceQuery) Values() url.Values {
	v := url.Values{"trace": {q.Trace}, "request": {q.Request}, "key": {q.Key}, "where": {q.Where}}
	if q.Sample != "" {
		v.Set("sample", q.Sample)
	}
	return v
}

// SpanList is the answer to GET /weir/v1/jobs/{jobid}/traces.
type SpanList struct {
	// Found is the trace of the record that was asked for with request, "" while there is none.
	Found string `json:"found,omitempty"`
	// Spans of a trace have each parent before its children. Where the record was merged into another trace, they go on with that.
	// The first spans of recent traces are the newest first.
	Spans []Span `json:"spans"`
	// Complete says that the record has come to its end: no span waits for another.
	Complete bool `json:"complete,omitempty"`
}

// Add takes in what another process has answered.
func (l *SpanList) Add(other SpanList) {
	l.Found, l.Spans = cmp.Or(l.Found, other.Found), append(l.Spans, other.Spans...)
}

// Limits of getTraces.
const (
	maxMatch  = 256 // bytes of a key or a condition
	maxMerges = 16  // other traces that one record is followed into
	maxRecent = 50  // traces in a list
)

func getTraces(r *request) (reply, error) {
	id, err := r.jobID()
	if err != nil {
		return reply{}, err
	}
	v := r.URL.Query()
	q := TraceQuery{Job: id, Trace: v.Get("trace"), Request: v.Get("request"), Key: v.Get("key"), Where: v.Get("where")}
	if q.Sample = v.Get("sample"); q.Sample != "" && q.Trace+q.Request != "" {
		return reply{}, Invalidf("sample cannot be combined with trace or request")
	}
	for _, name := range []string{"request", "trace"} {
		if text := v.Get(name); text != "" && !isHexID(text) {
			return reply{}, Invalidf("%s %.64q: it must be %d lower-case hex digits", name, text, hexDigits)
		}
	}
	if n := max(len(q.Key), len(q.Where)); n > maxMatch {
		return reply{}, Invalidf("the key or the condition has %d bytes, the limit is %d", n, maxMatch)
	}
	local, err := r.flag("local")
	if err != nil {
		return reply{}, err
	}
	local = local || r.forwarded()
	out, err := r.spans(q, local)
	switch {
	case err != nil:
		return reply{}, err
	case local || len(out.Spans) == 0:
	case q.Trace == "":
		slices.Reverse(out.Spans)
		out.Spans = out.Spans[:min(len(out.Spans), maxRecent)]
	default:
		out = wayOf(out.Spans, func(trace string) []Span {
			other, _ := r.spans(TraceQuery{Job: id, Trace: trace}, false) // without them the way is not complete
			return other.Spans
		})
	}
	return ok(out)
}

// spans asks this node, and all others unless local is set. The spans are sorted by their start.
func (r *request) spans(q TraceQuery, local bool) (SpanList, error) {
	out := SpanList{Spans: []Span{}}
	own, err := r.cluster().Traces(r.Context(), q)
	if out.Add(own); err != nil || local {
		return out, err
	}
	parts, err := askAll[SpanList](r.Context(), r.server, "/weir/v1/jobs/"+url.PathEscape(q.Job)+"/traces?local=true&"+q.Values().Encode())
	for i := range parts {
		out.Add(parts[i].value)
	}
	slices.SortStableFunc(out.Spans, func(a, b Span) int { return cmp.Compare(a.Start, b.Start) })
	return out, err
}

// wayOf orders the spans of a trace by their parents, as the clocks of processes differ. fetch gets a trace that it was merged into.
func wayOf(spans []Span, fetch func(trace string) []Span) SpanList {
	out := SpanList{Complete: true}
	byID, children, fetched, seen := map[string]Span{}, map[string][]Span{}, map[string]bool{}, map[string]bool{}
	index := func(trace string, spans []Span) {
		fetched[trace] = true
		for _, s := range spans {
			byID[s.ID], children[s.Parent] = s, append(children[s.Parent], s)
		}
	}
	index(spans[0].Trace, spans)
	var walk func(s Span)
	walk = func(s Span) {
		if s.IntoSpan != "" {
			if !fetched[s.IntoTrace] && len(fetched) <= maxMerges {
				index(s.IntoTrace, fetch(s.IntoTrace))
			}
			result, known := byID[s.IntoSpan]
			if !known {
				out.Complete = false
				return
			}
			result.Parent, result.Waited, result.WaitedFor = s.Parent, s.Waited, s.WaitedFor
			s = result
		}
		if seen[s.ID] {
			return
		}
		seen[s.ID], out.Spans = true, append(out.Spans, s)
		out.Complete = out.Complete && len(children[s.ID]) >= s.Children
		for _, c := range children[s.ID] {
			walk(c)
		}
	}
	out.Spans = []Span{}
	for _, s := range spans {
		if _, inner := byID[s.Parent]; !inner {
			walk(s)
		}
	}
	return out
}

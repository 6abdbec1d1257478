package web

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/weirstream/weir/flow"
)

func init() {
	declare(
		route{
			method: get, path: "/weir/v1/history", answer: getHistory, out: History{},
			query: []param{spanParam, pointsParam, toParam, measuredHereParam},
			doc:   "The metric history of jobs and nodes, for up to 24 hours.",
		},
		route{
			method: get, path: "/weir/v1/logs", answer: getLogs, out: LogList{},
			doc: "Recent log lines of all members.",
			query: []param{
				{name: "job", kind: "string", doc: "Only lines about this job."},
				{name: "actor", kind: "string", doc: "Only lines of a subtask, VERTEX.INDEX, or of all subtasks of a VERTEX."},
				{name: "level", kind: "string", doc: "Only lines of this level and above: DEBUG, INFO, WARN or ERROR."},
				{name: "text", kind: "string", doc: "Only lines with this text."},
				{name: "from", kind: "integer", doc: "Only lines from this time on, in milliseconds since 1970."},
				{name: "to", kind: "integer", doc: "Only lines up to this time."},
				limitParam,
				{name: "local", kind: "boolean", doc: "Only lines of this process."},
			},
		},
		route{
			method: get, path: "/weir/v1/jobs/{jobid}/history", answer: getJobHistory, out: History{},
			query: []param{spanParam, pointsParam, toParam, measuredHereParam},
			doc:   "The metric history of a job's vertices, for up to 24 hours.",
		},
		route{
			method: get, path: "/weir/v1/jobs/{jobid}/history/events", leader: true, answer: getPastEvents, out: EventList{},
			doc: "The recorded events of a job.",
		},
	)
}

// Series is what was measured in one place over time: -1 where nothing is known.
type Series struct {
	// ID is a job's, JOB/checkpoints, node/NAME, or in the history of one job the vertex' or CheckpointSeries.
	ID string `json:"id"`
	// In and Out are records a second. Of a job they are what its sources read and send on, of a node In is its memory in bytes.
	In  []float64 `json:"in"`
	Out []float64 `json:"out"`
	// Busy and Blocked are shares of the time.
	Busy    []float64 `json:"busy"`
	Blocked []float64 `json:"blocked"`
	// Behind is event time behind the clock, in milliseconds.
	Behind []float64 `json:"behind"`
}

// CheckpointSeries is the series of a job's last completed checkpoint: In is its size in bytes, Out its duration in milliseconds.
const CheckpointSeries = "checkpoints"

// History has series of one length: the last point is of the time To, each Step milliseconds behind the one before.
type History struct {
	To     flow.Time `json:"to"`
	Step   flow.Time `json:"step"`
	Series []Series  `json:"series"`
	// Full says that series may be missing, because a node has more jobs than its history has room for.
	Full bool `json:"full,omitempty"`
}

// HistoryQuery says what is wanted. All times are milliseconds.
type HistoryQuery struct {
	// Job is "" for jobs and nodes as a whole.
	Job      string
	To, Span flow.Time
	Points   int
}

// Watching is what a process has measured, for those who look. It tells of this process only.
type Watching interface {
	// Process is what this process takes of its machine: a TaskManager with only these fields.
	Process() TaskManager
	// History never waits.
	History(q HistoryQuery) History
	// Traces answers for this node and its worker processes, with spans in no order.
	Traces(ctx context.Context, q TraceQuery) (SpanList, error)
	// Profile measures for d where the processor's time goes.
	Profile(ctx context.Context, q ProfileQuery) (Profile, error)
	// WorkerStacks has an entry for each worker process. If one does not answer, its text says so.
	WorkerStacks(ctx context.Context) []Stacks
}

// Limits of a history.
const (
	maxHistory = 24 * time.Hour
	maxPoints  = 720
	hourPoints = 60
)

func getHistory(r *request) (reply, error) { return r.history("") }

func getJobHistory(r *request) (reply, error) {
	id, err := r.jobID()
	if err != nil {
		return reply{}, err
	}
	return r.history(id)
}

func (r *request) history(job string) (reply, error) {
	span, err := r.number("span", int(time.Hour/time.Second), 60, int(maxHistory/time.Second))
	if err != nil {
		return reply{}, err
	}
	points, err := r.number("points", hourPoints, 2, maxPoints)
	if err != nil {
		return reply{}, err
	}
	q := HistoryQuery{Job: job, To: r.server.cfg.Clock.Now(), Span: flow.Time(span) * 1000, Points: points}
	if to := r.URL.Query().Get("to"); to != "" {
		n, err := strconv.ParseInt(to, 10, 64)
		if err != nil || n < 0 {
			return reply{}, Invalidf("to=%.64q: it must be milliseconds since 1970", to)
		}
		q.To = flow.Time(n)
	}
	local, err := r.flag("local")
	if err != nil {
		return reply{}, err
	}
	out := r.cluster().History(q)
	if local || r.forwarded() {
		return ok(out)
	}
	path := "/weir/v1/history?"
	if job != "" {
		path = "/weir/v1/jobs/" + url.PathEscape(job) + "/history?"
	}
	parts, err := askAll[History](r.Context(), r.server, path+fmt.Sprintf("local=true&span=%d&points=%d&to=%d", span, points, q.To))
	if err != nil {
		return reply{}, err
	}
	for i := range parts {
		out.join(&parts[i].value)
	}
	slices.SortFunc(out.Series, func(a, b Series) int { return cmp.Compare(a.ID, b.ID) })
	return ok(out)
}

// join adds what another process has measured at the same times.
func (h *History) join(other *History) {
	if other.Step != h.Step || other.To != h.To {
		return // it did not answer, or is of another kind
	}
	h.Full = h.Full || other.Full
	for i := range other.Series {
		o := &other.Series[i]
		k := slices.IndexFunc(h.Series, func(s Series) bool { return s.ID == o.ID })
		if k < 0 {
			h.Series = append(h.Series, *o)
			continue
		}
		s := &h.Series[k]
		both := func(a, b []float64, how func(a, b float64) float64) {
			for i := range min(len(a), len(b)) {
				switch {
				case a[i] < 0:
					a[i] = b[i]
				case b[i] >= 0:
					a[i] = how(a[i], b[i])
				}
			}
		}
		sum, most := func(a, b float64) float64 { return a + b }, func(a, b float64) float64 { return max(a, b) }
		if path.Base(s.ID) == CheckpointSeries { // each jobmanager has the same
			sum = most
		}
		both(s.In, o.In, sum)
		both(s.Out, o.Out, sum)
		both(s.Busy, o.Busy, most)
		both(s.Blocked, o.Blocked, most)
		both(s.Behind, o.Behind, most)
	}
}

// EventList is the answer to GET /weir/v1/jobs/{jobid}/history/events.
type EventList struct {
	Events []Event `json:"events"` // the oldest first
}

// lookTime is how long is waited for events that are remembered.
const lookTime = 200 * time.Millisecond

// getPastEvents lists what is remembered of a job: events themselves are a stream.
func getPastEvents(r *request) (reply, error) {
	id, err := r.jobID()
	if err != nil {
		return reply{}, err
	}
	if _, err := r.cluster().Job(r.Context(), id); err != nil {
		return reply{}, err
	}
	out := EventList{[]Event{}}
	ctx, cancel := context.WithTimeout(r.Context(), lookTime)
	defer cancel()
	if err := r.cluster().Follow(ctx, id, 0, func(e Event) error {
		out.Events = append(out.Events, e)
		return nil
	}); err != nil && ctx.Err() == nil {
		return reply{}, err
	}
	return ok(out)
}

func getLogs(r *request) (reply, error) {
	limit, err := r.number("limit", defaultLines, 1, MaxLogLines)
	if err != nil {
		return reply{}, err
	}
	local, err := r.flag("local")
	if err != nil {
		return reply{}, err
	}
	keep, err := r.lineFilter()
	if err != nil {
		return reply{}, err
	}
	job := r.URL.Query().Get("job")
	read := r.cluster().NodeLog
	if job != "" {
		read = func(ctx context.Context, limit int) ([]LogLine, error) { return r.cluster().JobLog(ctx, job, limit) }
	}
	lines, err := read(r.Context(), MaxLogLines)
	if err != nil {
		return reply{}, err
	}
	lines = slices.DeleteFunc(slices.Clone(lines), func(l LogLine) bool { return !keep(&l) })
	out := LogList{Lines: r.ownLines(lines[max(0, len(lines)-limit):])}
	if local || r.forwarded() {
		return ok(out)
	}
	q := r.URL.Query()
	q.Set("local", "true")
	parts, err := r.askAllLogs("/weir/v1/logs?" + q.Encode())
	if err != nil {
		return reply{}, err
	}
	out.join(parts, limit)
	return ok(out)
}

// lineFilter keeps lines of a level or above, of an actor, with a text in them, from one time to another.
func (r *request) lineFilter() (func(*LogLine) bool, error) {
	q := r.URL.Query()
	levels := []string{"DEBUG", "INFO", "WARN", "ERROR"}
	least := slices.Index(levels, cmp.Or(strings.ToUpper(q.Get("level")), "DEBUG"))
	if least < 0 {
		return nil, Invalidf("level=%.64q: it must be one of %s", q.Get("level"), strings.Join(levels, ", "))
	}
	times := [2]flow.Time{flow.MinTime, flow.MaxTime}
	for i, name := range []string{"from", "to"} {
		if text := q.Get(name); text != "" {
			n, err := strconv.ParseInt(text, 10, 64)
			if err != nil {
				return nil, Invalidf("%s=%.64q: it must be milliseconds since 1970", name, text)
			}
			times[i] = flow.Time(n)
		}
	}
	text, actor := strings.ToLower(q.Get("text")), q.Get("actor")
	ofActor, err := regexp.Compile(`\b(subtask|actor)="?(\S*/)?` + regexp.QuoteMeta(actor) + `(\.\d+)?([#" ]|$)`)
	if err != nil {
		return nil, Invalidf("actor=%.64q: it must be a vertex or a subtask, such as 1 or 1.0", actor)
	}
	return func(l *LogLine) bool {
		if actor != "" && !ofActor.MatchString(l.Text) {
			return false
		}
		level, _, _ := strings.Cut(l.Level, "+") // INFO+1 and the like
		at := slices.Index(levels, level)
		return (at < 0 || at >= least) && l.Time >= times[0] && l.Time <= times[1] && strings.Contains(strings.ToLower(l.Text), text)
	}, nil
}

package observe

import (
	"context"
	"encoding/hex"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/preview"
	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/metrics/report"
	"github.com/weirstream/weir/node/settings"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/web"
)

// Limits of what a process keeps of traced records.
const (
	maxSpans = 8192 // the newest, and those that wait for a collector; mostly below 1 KB each
	// maxSearches is how many records are looked for at a time.
	maxSearches = 16
	// searchTime is for how long a record is looked for after somebody has asked. A client that waits asks again.
	searchTime = 5 * time.Second
	// sendSpans is how often spans are sent on.
	sendSpans = time.Second
)

// Tracer follows single records: actors.Tracing. It keeps the newest spans, and queues all for the collectors that are
// set.
type Tracer struct {
	edgeSamples
	sampling atomic.Pointer[operators.Sampling]

	searching atomic.Bool // searches is not empty
	mu        sync.Mutex  // guards all below
	searches  []*search
	turn      int         // of searches
	spans     []flow.Span // a ring
	next      int
	queues    []*spanQueue
}

// search is a record that somebody waits for.
type search struct {
	operators.Search
	job     flow.JobID
	request string
	until   time.Time
	found   string // its trace
}

// spanQueue is what waits for one collector.
type spanQueue struct {
	spans []flow.Span
	said  *outage
}

func newTracer(set *settings.Settings) *Tracer {
	t := new(Tracer)
	t.configure(set)
	return t
}

func (t *Tracer) configure(set *settings.Settings) {
	t.sampling.Store(&operators.Sampling{
		Every: int64(set.TraceEvery), PerSecond: set.TracesPerSecond,
		Exported: slices.ContainsFunc(set.Reporters, func(r settings.Reporter) bool { return r.Traces }),
	})
}

// Wall implements actors.Tracing.
func (t *Tracer) Wall() int64 { return time.Now().UnixNano() }

// Sampling implements actors.Tracing. Without a search it is two atomic loads. Searches in one job take turns.
func (t *Tracer) Sampling(job flow.JobID) operators.Sampling {
	s := *t.sampling.Load()
	if !t.searching.Load() {
		return s
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.expire()
	for range t.searches {
		t.turn = (t.turn + 1) % len(t.searches)
		if w := t.searches[t.turn]; w.job == job && w.found == "" {
			s.Search = &w.Search
			break
		}
	}
	return s
}

// expire forgets the searches that nobody asks for any more. The caller holds mu.
func (t *Tracer) expire() {
	now := time.Now()
	t.searches = slices.DeleteFunc(t.searches, func(w *search) bool { return now.After(w.until) })
	t.searching.Store(len(t.searches) > 0)
}

// Report implements actors.Tracing.
func (t *Tracer) Report(s flow.Span) {
	scrubSpan(&s)
	t.mu.Lock()
	if len(t.spans) < maxSpans {
		t.spans = append(t.spans, s)
	} else {
		t.spans[t.next] = s
		t.next = (t.next + 1) % maxSpans
	}
	t.mu.Unlock()
	t.send(s)
}

// scrubSpan removes the secrets of this process's jobs from a span.
func scrubSpan(s *flow.Span) {
	for _, text := range []*string{&s.In, &s.Out, &s.Key, &s.Note} {
		*text = secret.ScrubKnown(*text)
	}
	for i := range s.State {
		c := &s.State[i]
		c.Before, c.After = secret.ScrubKnown(c.Before), secret.ScrubKnown(c.After)
	}
}

// send queues a span for all collectors.
func (t *Tracer) send(s flow.Span) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, q := range t.queues {
		if len(q.spans) < maxSpans {
			q.spans = append(q.spans, s)
		} else {
			q.said.lost.Add(1)
		}
	}
}

// look begins or prolongs a search, and returns the trace of the record that it has found, or "".
func (t *Tracer) look(q web.TraceQuery) (string, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.expire()
	for _, w := range t.searches {
		if w.request == q.Request {
			w.until = time.Now().Add(searchTime)
			return w.found, nil
		}
	}
	if len(t.searches) == maxSearches {
		return "", web.Conflictf("%d record searches are already running, which is the limit: retry in a few seconds", maxSearches)
	}
	where, err := preview.ParseCondition(q.Where)
	if err != nil {
		return "", web.Invalidf("where: %v", err)
	}
	w := &search{job: flow.JobID(q.Job), request: q.Request, until: time.Now().Add(searchTime)}
	w.Search = operators.Search{Key: q.Key, Match: where.Match, Taken: func(id flow.TraceID) {
		t.mu.Lock()
		defer t.mu.Unlock()
		if w.found == "" { // several subtasks may find one
			w.found = id.String()
		}
	}}
	t.searches = append(t.searches, w)
	t.searching.Store(true)
	return "", nil
}

// maxListed is how many spans a process lists, the newest.
const maxListed = 1024

// of are the spans of one trace, or with "" the first span of each trace.
func (t *Tracer) of(job, trace string) (all []flow.Span) {
	var id flow.TraceID
	_, _ = hex.Decode(id[:], []byte(trace[:min(len(trace), 2*len(id))])) // a malformed one finds nothing
	t.mu.Lock()
	defer t.mu.Unlock()
	for i := len(t.spans) - 1; i >= 0 && len(all) < maxListed; i-- {
		s := &t.spans[(t.next+i)%len(t.spans)]
		if string(s.Job) == job && (s.Trace == id || trace == "" && s.In == "" && s.WaitedFor == "") {
			all = append(all, *s)
		}
	}
	return all
}

// newQueue adds the queue of a collector.
func (t *Tracer) newQueue(said *outage) *spanQueue {
	t.mu.Lock()
	defer t.mu.Unlock()
	q := &spanQueue{said: said}
	t.queues = append(t.queues, q)
	return q
}

func (t *Tracer) dropQueue(q *spanQueue) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.queues = slices.DeleteFunc(t.queues, func(other *spanQueue) bool { return other == q })
}

// export sends what is queued until ctx ends, and then once more. A collector that is away costs its spans, and one
// line in the log.
func (t *Tracer) export(ctx context.Context, q *spanQueue, to report.Collector, timeout time.Duration) {
	sending, abort := context.WithCancel(context.WithoutCancel(ctx))
	defer abort()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(closeReporter, abort) })()
	tick := time.NewTicker(sendSpans)
	defer tick.Stop()
	var spans []flow.Span
	for last := false; !last; {
		select {
		case <-tick.C:
		case <-ctx.Done():
			last = true
		}
		t.mu.Lock()
		spans, q.spans = q.spans, spans[:0]
		t.mu.Unlock()
		limited, cancel := context.WithTimeout(sending, timeout)
		err := to.Spans(limited, spans)
		cancel()
		if err != nil || len(spans) > 0 { // otherwise the collector may not have been asked
			q.said.note(err, int64(len(spans)))
		}
	}
}

func spanOf(s *flow.Span) web.Span {
	w := web.Span{
		Trace: s.Trace.String(), ID: s.ID.String(), Name: s.Name, Start: s.Start / 1e3, End: max(s.Start, s.End) / 1e3,
		Waited: s.Waited / 1e3, WaitedFor: s.WaitedFor, Children: s.Children, In: s.In, Key: s.Key, Out: s.Out, Note: s.Note,
		Job: string(s.Job), Vertex: VertexID(s.Vertex), Subtask: s.Subtask, Outcome: string(s.Outcome),
	}
	if s.Parent != (flow.SpanID{}) {
		w.Parent = s.Parent.String()
	}
	if s.Into != (flow.Trace{}) {
		w.IntoTrace, w.IntoSpan = s.Into.ID.String(), s.Into.Span.String()
	}
	for _, l := range s.Links {
		w.Links = append(w.Links, l.ID.String())
	}
	for _, c := range s.State {
		w.State = append(w.State, web.StateChange(c))
	}
	return w
}

// Spans returns a copy of the spans that the process keeps.
func (t *Tracer) Spans() []flow.Span {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Clone(t.spans)
}

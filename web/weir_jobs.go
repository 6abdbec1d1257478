package web

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/security"
)

func init() {
	declare(
		route{
			method: get, path: "/weir/v1/programs", answer: getPrograms, out: ProgramList{},
			doc: "The jobs built into the binary of the process that answers.",
		},
		route{
			method: get, path: "/weir/v1/jobs", leader: true, answer: getJobs, out: JobList{},
			doc: "All jobs, the newest first, without their vertices.",
		},
		route{
			method: post, path: "/weir/v1/jobs", leader: true, answer: postJob, needs: submitPermission, in: Submission{},
			status: http.StatusCreated, out: Submitted{},
			doc: "Start a job.",
		},
		route{
			method: get, path: "/weir/v1/jobs/{jobid}", leader: true, answer: getJob, out: Job{},
			doc: "One job with all its details.",
		},
		route{
			method: post, path: "/weir/v1/jobs/{jobid}/rescale", leader: true, answer: postRescale, needs: onJob(security.Control),
			in: RescaleRequest{}, status: http.StatusAccepted, out: Triggered{},
			doc: "Trigger a rescale.",
		},
		route{
			method: get, path: "/weir/v1/jobs/{jobid}/triggers/{triggerid}", leader: true, answer: getTrigger, out: Progress{},
			doc: "The status of a savepoint, a stop, a rescale or the reload of a table.",
		},
		route{
			method: get, path: "/weir/v1/jobs/{jobid}/checkpoints", leader: true, answer: getCheckpoints, out: Checkpoints{},
			doc: "The checkpoints of a job.",
		},
		route{
			method: get, path: "/weir/v1/jobs/{jobid}/events", leader: true, stream: streamEvents, out: media("text/event-stream"),
			doc: "The events of a job as server-sent events: job (an Event), then end ({}) or error (an Error).",
			query: []param{
				{name: "after", kind: "integer", doc: "The number of the last event that the client has received. " +
					"The header Last-Event-ID is equivalent."},
			},
		},
	)
}

// JobList is the answer to GET /weir/v1/jobs.
type JobList struct {
	Jobs []Job `json:"jobs"`
}

// ProgramList is the answer to GET /weir/v1/programs.
type ProgramList struct {
	Programs []Program `json:"programs"`
}

// Submitted is the answer to POST /weir/v1/jobs.
type Submitted struct {
	ID      string `json:"id"`
	FlinkID string `json:"flink-id" schema:"hexID"`
	// Warnings are for whoever has submitted the job, which runs all the same.
	Warnings []string `json:"warnings,omitempty"`
}

// Warner is a Cluster that knows what may be wrong with a job that was just submitted.
type Warner interface {
	Warnings(job string) []string
}

var optionalWarner = declareOptional[Warner]("")

// RescaleRequest is the body of POST /weir/v1/jobs/{jobid}/rescale.
type RescaleRequest struct {
	// Parallelism is that of all operators that Operators does not name; with Operators, 0 leaves those as they are.
	Parallelism int `json:"parallelism,omitempty" range:"1,32768"`
	// Operators maps names of operators or vertices to their parallelism.
	Operators map[string]int `json:"operators,omitempty" range:"1,32768"`
	// Trigger, 32 hex digits of the client's own, makes the request safe to repeat.
	Trigger string `json:"trigger-id,omitempty" schema:"hexID"`
}

// Triggered is the answer to work that was begun.
type Triggered struct {
	Trigger string `json:"request-id" schema:"hexID"`
}

// Progress is the answer to GET /weir/v1/jobs/{jobid}/triggers/{triggerid}.
type Progress struct {
	Kind string `json:"kind" enum:"savepoint,stop,rescale,reload"` // savepoint, stop, rescale or reload
	Done bool   `json:"done"`
	// Location of the savepoint, once it is done.
	Location string `json:"location,omitempty"`
	// Error, and the HTTP status it would have had.
	Error  string `json:"error,omitempty"`
	Status int    `json:"status,omitempty"`
}

func getJobs(r *request) (reply, error) {
	all, err := r.cluster().Jobs(r.Context())
	if err != nil {
		return reply{}, err
	}
	out := JobList{Jobs: []Job{}}
	for _, j := range all {
		withFlinkIDs(&j)
		if j.StoppedTables != nil { // nothing else in a list quotes records
			r.hideRecords(&j)
		}
		out.Jobs = append(out.Jobs, j)
	}
	return ok(out)
}

func getJob(r *request) (reply, error) {
	j, err := r.job()
	if err != nil {
		return reply{}, err
	}
	return ok(j)
}

func getPrograms(r *request) (reply, error) {
	all, err := r.cluster().Programs(r.Context())
	if err != nil {
		return reply{}, err
	}
	return ok(ProgramList{append([]Program{}, all...)})
}

// maxParams of one submission.
const maxParams = 1000

// submitPermission is to submit the program in the body.
func submitPermission(r *request) security.Permission {
	var s Submission
	_ = json.Unmarshal(r.body, &s) // the handler refuses a malformed body
	return security.Permission{Action: security.Submit, Kind: security.Program, Name: cmp.Or(s.Executable, s.Program)}
}

func (r *request) checkSubmission(s Submission) error {
	switch {
	case s.Program == "" && s.Executable == "":
		return Invalidf(`program is missing: name one of GET /weir/v1/programs`)
	case len(s.Program) > maxID:
		return Invalidf("program: a name of %d bytes, the limit is %d", len(s.Program), maxID)
	case s.Key != "" && !isHexID(s.Key):
		return Invalidf("key %.64q: it must be %d lower-case hex digits", s.Key, hexDigits)
	case s.Parallelism < 0 || s.Parallelism > MaxParallelism:
		return Invalidf("parallelism %d: it must be from 1 to %d, or 0 for the job's own", s.Parallelism, MaxParallelism)
	case len(s.Params) > maxParams:
		return Invalidf("%d params, the limit is %d", len(s.Params), maxParams)
	case len(s.Settings) > maxParams:
		return Invalidf("%d settings, the limit is %d", len(s.Settings), maxParams)
	case len(s.FromSavepoint) > maxDirectory:
		return Invalidf("from-savepoint has %d bytes, the limit is %d", len(s.FromSavepoint), maxDirectory)
	case s.Executable == "":
		return r.sameEverywhere(s)
	}
	return nil
}

func postJob(r *request) (reply, error) {
	var s Submission
	if err := r.decode(&s, true); err != nil {
		return reply{}, err
	}
	if s.AllowNonRestored && s.FromSavepoint == "" {
		return reply{}, Invalidf("allow-non-restored-state without from-savepoint: there is no state to drop")
	}
	if err := r.checkSubmission(s); err != nil {
		return reply{}, err
	}
	id, err := r.cluster().Submit(r.Context(), s)
	if err != nil {
		return reply{}, err
	}
	r.event().Job = id
	done := Submitted{ID: id, FlinkID: FlinkJobID(id)}
	if w, ok := optionalWarner.lookup(r.server); ok {
		done.Warnings = w.Warnings(id)
	}
	return reply{status: http.StatusCreated, body: done}, nil
}

func postRescale(r *request) (reply, error) {
	var b RescaleRequest
	if err := r.decode(&b, true); err != nil {
		return reply{}, err
	}
	begin := func() (string, error) { return r.beginRescale(b.Trigger, b.Parallelism) }
	if len(b.Operators) > 0 {
		begin = func() (string, error) { return r.beginOperatorRescale(&b) }
	}
	id, err := begin()
	if err != nil {
		return reply{}, err
	}
	return accepted(Triggered{id})
}

func getTrigger(r *request) (reply, error) {
	tr, err := r.trigger("")
	if err != nil {
		return reply{}, err
	}
	out := Progress{Kind: string(tr.kind), Done: tr.done, Location: tr.location}
	if tr.err != nil {
		out.Error, out.Status = secret.Scrub(tr.err.Error()), status(tr.err)
	}
	return ok(out)
}

func getCheckpoints(r *request) (reply, error) {
	c, err := r.checkpoints()
	if err != nil {
		return reply{}, err
	}
	if c.History == nil {
		c.History = []Checkpoint{}
	}
	return ok(c)
}

// quiet is how long a stream says nothing before it sends a comment: proxies cut silent connections.
const quiet = 15 * time.Second

// streamEvents sends a job's events as server-sent events. A client that comes back says by Last-Event-ID what it has.
func streamEvents(w http.ResponseWriter, r *request) error {
	after, err := lastEvent(r)
	if err != nil {
		return err
	}
	id, err := r.jobID()
	if err != nil {
		return err
	}
	if _, err := r.cluster().Job(r.Context(), id); err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	events := make(chan Event)
	ended := make(chan error, 1)
	go func() { // ends with ctx, at the latest when this handler returns
		ended <- r.cluster().Follow(ctx, id, after, func(e Event) error {
			select {
			case events <- e:
				return nil
			case <-ctx.Done():
				return ctx.Err()
			}
		})
	}()
	h := w.Header()
	h.Set("Content-Type", "text/event-stream")
	h.Set("Cache-Control", "no-store")
	w.WriteHeader(http.StatusOK)
	return sendEvents(w, r, events, ended)
}

// sendEvents writes until the events have ended. What goes wrong then is said in the stream: its status has gone out.
func sendEvents(w http.ResponseWriter, r *request, events <-chan Event, ended <-chan error) error {
	flush := http.NewResponseController(w).Flush
	_ = flush() // the next write notices a client that has gone
	silence := time.NewTicker(quiet)
	defer silence.Stop()
	for {
		var text []byte
		select {
		case e := <-events:
			data, err := json.Marshal(e)
			if err != nil {
				r.server.cfg.Log.Error("an event cannot be written as JSON: this is a bug", "error", err)
				continue
			}
			text = fmt.Appendf(nil, "id: %d\nevent: job\ndata: %s\n\n", e.Number, data)
		case <-silence.C:
			text = []byte(": quiet\n\n")
		case err := <-ended:
			if r.Context().Err() != nil {
				return nil
			}
			text = []byte("event: end\ndata: {}\n\n")
			if err != nil {
				data, _ := json.Marshal(failures{[]string{err.Error()}}) // strings always encode
				text = fmt.Appendf(nil, "event: error\ndata: %s\n\n", data)
			}
			_, _ = w.Write(text) // the stream ends either way
			_ = flush()          // the stream ends either way
			return nil
		}
		if _, err := w.Write(text); err != nil {
			return nil // the client has gone
		}
		if err := flush(); err != nil { // the client has gone
			return nil
		}
	}
}

func lastEvent(r *request) (int64, error) {
	text := r.Header.Get("Last-Event-ID")
	if q := r.URL.Query().Get("after"); q != "" {
		text = q
	}
	if text == "" {
		return 0, nil
	}
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil || n < 0 {
		return 0, Invalidf("after %.64q: it must be the number of an event", text)
	}
	return n, nil
}

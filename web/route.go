package web

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"strconv"
	"time"

	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/security"
)

// reply is an answer that is no error. body is sent as JSON, unless text is set.
type reply struct {
	status int
	body   any
	text   []byte
	kind   string // of text
}

func ok(body any) (reply, error)       { return reply{status: http.StatusOK, body: body}, nil }
func accepted(body any) (reply, error) { return reply{status: http.StatusAccepted, body: body}, nil }

func plainText(b []byte) (reply, error) {
	return reply{status: http.StatusOK, text: b, kind: "text/plain; charset=utf-8"}, nil
}

// empty is {}.
type empty struct{}

// request is a request with its body, which was read within its limit so that it can be forwarded later on.
type request struct {
	*http.Request
	server *Server
	route  *route
	body   []byte
	// gone is where a leader was that could not be reached: it is not asked again, as long as there may be another soon.
	gone string
	// needed is the permission that authorize has checked. That of a route may change with the user's roles.
	needed security.Permission
}

// forwarded reports whether another node has sent the request on (I2).
func (r *request) forwarded() bool { return r.Header.Get(forwardedHeader) != "" }

// Limits of one request.
const (
	// maxBody, in bytes, holds the largest SQL script that a job may have, escaped as JSON.
	maxBody = 16 << 20
	// requestTime bounds the work for one answer; what takes longer is triggered and asked for later.
	requestTime = 30 * time.Second
	// smallBody, in bytes, is what most bodies are below. Of larger ones, or of unknown size, maxLarge are held at once: with
	// DefaultConnections that makes 288 MiB of bodies at most.
	smallBody = 64 << 10
	maxLarge  = 16
	// electionLook is how often a waiting request looks whether there is a leader.
	electionLook = 10 * time.Millisecond
)

// MaxQuery, in bytes, bounds the query of a URL. Input that may be longer belongs in a body.
const MaxQuery = 16 << 10

// serve runs t for one HTTP request.
func (s *Server) serve(t *route, w http.ResponseWriter, hr *http.Request) {
	if t.upload != nil {
		if err := (&request{Request: hr, server: s, route: t}).authorize(); err != nil {
			s.fail(w, hr, err)
			return
		}
		s.upload(t, w, hr)
		return
	}
	r, release, err := s.open(w, hr)
	defer release()
	if err == nil {
		r.route = t
		err = r.authorize()
	}
	if err != nil {
		s.fail(w, hr, err)
		return
	}
	if t.stream != nil && (t.brief == nil || !t.brief(r)) {
		done, err := s.stream(w, r)
		if err != nil {
			s.fail(w, hr, err)
			return
		}
		defer done()
	}
	s.answer(w, r)
}

// answer has r answered, here or elsewhere.
func (s *Server) answer(w http.ResponseWriter, r *request) {
	t := r.route
	if t.leader {
		if err := s.leading(r); err != nil {
			s.elsewhere(w, r, err)
			return
		}
	}
	if t.stream != nil {
		if err := t.stream(w, r); err != nil {
			s.elsewhere(w, r, err)
		}
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), requestTime)
	defer cancel()
	inTime := *r
	inTime.Request = r.WithContext(ctx)
	re, err := t.answer(&inTime)
	if err != nil {
		s.elsewhere(w, r, err)
		return
	}
	s.send(w, re)
}

// leading is Cluster.Leading, once an election is over: a request that has no other process to go to waits for it.
func (s *Server) leading(r *request) error {
	err := s.cfg.Cluster.Leading()
	if err == nil || s.cfg.ElectionWait <= 0 {
		return err
	}
	tick := time.NewTicker(electionLook)
	defer tick.Stop()
	ctx, cancel := context.WithTimeout(r.Context(), s.cfg.ElectionWait)
	defer cancel()
	for to := (*NotLeader)(nil); errors.As(err, &to) && (to.Leader == "" || to.Leader == r.gone || r.forwarded()); err = s.cfg.Cluster.Leading() {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return err
		}
	}
	return err
}

// lostLeader answers r again, once, when the leader at that address could not even be connected to: there will be another one
// soon, and it has not got the request.
func (s *Server) lostLeader(w http.ResponseWriter, r *request, at string, err error) bool {
	dial := (*net.OpError)(nil)
	if !r.route.leader || r.gone != "" || s.cfg.ElectionWait <= 0 || !errors.As(err, &dial) || dial.Op != "dial" {
		return false
	}
	r.gone = at
	s.answer(w, r)
	return true
}

// elsewhere answers err: it forwards the request when another process can answer it, once (I2).
func (s *Server) elsewhere(w http.ResponseWriter, r *request, err error) {
	var to *NotLeader
	var other *otherMember
	switch {
	case errors.As(err, &other) && !r.forwarded():
		s.forward(w, r, other.url, other.name)
	case errors.As(err, &to) && to.Leader != "" && !r.forwarded():
		s.forward(w, r, to.Leader, "the leader")
	case errors.As(err, &to) && to.Leader != "":
		s.fail(w, r.Request, Unavailablef("the leader has changed while the request was on its way (now %s): ask again", to.Leader))
	default:
		s.fail(w, r.Request, err)
	}
}

// open reads the body and checks what no handler should have to. release must be called when the body is not needed any more.
func (s *Server) open(w http.ResponseWriter, hr *http.Request) (r *request, release func(), err error) {
	release = func() {}
	if len(hr.URL.RawQuery) > MaxQuery {
		return nil, release, queryTooLong(hr)
	}
	if hr.ContentLength > maxBody {
		return nil, release, &http.MaxBytesError{Limit: maxBody}
	}
	if hr.ContentLength < 0 || hr.ContentLength > smallBody {
		select {
		case s.large <- struct{}{}:
			release = func() { <-s.large }
		default:
			return nil, release, Unavailablef("%d requests with a body above %d bytes are in progress: ask again", maxLarge, smallBody)
		}
	}
	body, err := io.ReadAll(http.MaxBytesReader(w, hr.Body, maxBody))
	if tooLarge := (*http.MaxBytesError)(nil); errors.As(err, &tooLarge) {
		return nil, release, err
	}
	if err != nil {
		return nil, release, Invalidf("the body could not be read: %v", err)
	}
	_ = http.NewResponseController(w).SetReadDeadline(time.Time{}) // all was read; it would end the request's context
	return &request{Request: hr, server: s, body: body}, release, nil
}

// errPeerQueryTooLong is answered with 414. A leader of a release up to 0.4 sends a job's script in a query, and would take
// 400 to mean that this node cannot run the job.
var errPeerQueryTooLong = errors.New("another node has sent a query above the limit")

func queryTooLong(r *http.Request) error {
	if r.Header.Get(forwardedHeader) != "" {
		return errPeerQueryTooLong
	}
	return Invalidf("the query has %d bytes, the limit is %d", len(r.URL.RawQuery), MaxQuery)
}

// maxStreams may be open at once: people who watch.
const maxStreams = 64

// stream prepares r for an answer without an end in sight: it lives until the client goes or the server is shut down.
func (s *Server) stream(w http.ResponseWriter, r *request) (done func(), err error) {
	select {
	case s.streams <- struct{}{}:
	default:
		return nil, Unavailablef("%d streams are open, the limit is %d: close one", maxStreams, maxStreams)
	}
	if sent, ok := w.(*sentWriter); ok {
		sent.stream = true
	}
	ctx, cancel := context.WithCancel(r.Context())
	stop := context.AfterFunc(s.life, cancel)
	r.Request = r.WithContext(ctx)
	return func() {
		stop()
		cancel()
		<-s.streams
	}, nil
}

// marshalUnescaped is json.Marshal without the escapes for HTML, which take six bytes for each <, > and &.
func marshalUnescaped(v any) ([]byte, error) {
	var buf bytes.Buffer
	enc := json.NewEncoder(&buf)
	enc.SetEscapeHTML(false)
	err := enc.Encode(v)
	return buf.Bytes(), err
}

func (s *Server) send(w http.ResponseWriter, re reply) {
	text, kind := re.text, re.kind
	if kind == "" {
		var err error
		if text, err = marshalUnescaped(re.body); err != nil {
			s.cfg.Log.Error("an answer cannot be written as JSON: this is a bug", "type", typeName(re.body), "error", err)
			re.status = http.StatusInternalServerError
			text = []byte(`{"errors":["internal error: the answer cannot be written as JSON; the node's log says more"]}` + "\n")
		}
		kind = "application/json"
	}
	h := w.Header()
	h.Set("Content-Type", kind)
	h.Set("Content-Length", strconv.Itoa(len(text)))
	h.Set("Cache-Control", "no-store")
	w.WriteHeader(re.status)
	_, _ = w.Write(text) // a client that has gone needs no answer
}

// fail answers err in Flink's form.
func (s *Server) fail(w http.ResponseWriter, r *http.Request, err error) {
	if errors.Is(err, context.Canceled) && r.Context().Err() != nil {
		return // nobody is there to read it
	}
	err = s.explainNoLeader(err)
	code := status(err)
	text := secret.Scrub(err.Error())
	switch code {
	case http.StatusInternalServerError:
		s.cfg.Log.Error("a request has failed", "method", r.Method, "path", r.URL.Path, "error", err)
	case http.StatusServiceUnavailable:
		w.Header().Set("Retry-After", "1")
	case http.StatusRequestEntityTooLarge:
		text = "the body is larger than " + strconv.Itoa(maxBody) + " bytes"
	case http.StatusGatewayTimeout:
		text = "no answer within " + requestTime.String() + ": the cluster is busy or electing a leader; ask again (" + text + ")"
	}
	s.send(w, reply{status: code, body: failures{[]string{text}}})
}

// decode reads the body into v; an empty body is {}. Strict bodies may have no unknown fields: a misspelt one must not be
// passed over.
func (r *request) decode(v any, strict bool) error {
	if len(bytes.TrimSpace(r.body)) == 0 {
		return nil
	}
	d := json.NewDecoder(bytes.NewReader(r.body))
	if strict {
		d.DisallowUnknownFields()
	}
	if err := d.Decode(v); err != nil {
		return Invalidf("the body is not the JSON that is expected here: %v (GET /weir/v1/openapi.yaml describes it)", err)
	}
	if _, err := d.Token(); err != io.EOF {
		return Invalidf("the body has more data after its JSON value")
	}
	return nil
}

// number is an integer of the query between lo and hi; def when it is not there.
func (r *request) number(name string, def, lo, hi int) (int, error) {
	text := r.URL.Query().Get(name)
	if text == "" {
		return def, nil
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < lo || n > hi {
		return 0, Invalidf("%s=%.64q: it must be a number from %d to %d", name, text, lo, hi)
	}
	return n, nil
}

// flag is a boolean of the query; a name without a value is true.
func (r *request) flag(name string) (bool, error) {
	q := r.URL.Query()
	if !q.Has(name) {
		return false, nil
	}
	switch q.Get(name) {
	case "", "true", "1":
		return true, nil
	case "false", "0":
		return false, nil
	}
	return false, Invalidf("%s=%.64q: it must be true or false", name, q.Get(name))
}

// jobID is the job that the path names.
func (r *request) jobID() (string, error) {
	return jobID(r.Context(), r.server.cfg.Cluster, r.PathValue("jobid"))
}

// job is the job that the path names, with its Flink ids.
func (r *request) job() (*Job, error) {
	id, err := r.jobID()
	if err != nil {
		return nil, err
	}
	j, err := r.cluster().Job(r.Context(), id)
	if err != nil {
		return nil, err
	}
	withFlinkIDs(&j)
	r.hideRecords(&j)
	return &j, nil
}

func withFlinkIDs(j *Job) {
	j.FlinkID = FlinkJobID(j.ID)
	for i := range j.Vertices {
		j.Vertices[i].FlinkID = FlinkVertexID(j.Vertices[i].ID)
	}
}

package client_test

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

// node is a server that answers what it was told and remembers what it was asked.
type node struct {
	*httptest.Server
	mu    sync.Mutex
	asked []string // METHOD path?query body
	says  map[string][]said
}

type said struct {
	status int
	body   string
}

// newNode answers a call, by METHOD path, with the next of its answers; the last one is repeated.
func newNode(t *testing.T, says map[string][]said) *node {
	n := &node{says: says}
	n.Server = httptest.NewServer(n)
	t.Cleanup(n.Close)
	return n
}

func (n *node) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	n.mu.Lock()
	defer n.mu.Unlock()
	n.asked = append(n.asked, strings.TrimSpace(r.Method+" "+r.URL.RequestURI()+" "+string(body)+" "+r.Header.Get("Authorization")))
	for pattern, answers := range n.says {
		if strings.HasPrefix(r.Method+" "+r.URL.EscapedPath(), pattern) {
			if len(answers) > 1 {
				n.says[pattern] = answers[1:]
			}
			w.WriteHeader(answers[0].status)
			_, _ = io.WriteString(w, answers[0].body)
			return
		}
	}
	w.WriteHeader(404)
	_, _ = io.WriteString(w, `{"errors":["no such call"]}`)
}

func (n *node) heard() []string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Clone(n.asked)
}

func dial(t *testing.T, addresses ...string) *client.Client {
	t.Helper()
	c, err := client.New(client.Config{Addresses: addresses, Token: "s3cret"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

// A program that the cluster removes in the middle of an upload is sent again.
func TestUploadOfRemovedProgram(t *testing.T) {
	n := newNode(t, map[string][]said{
		"GET":  {{200, `{"complete":true}`}, {200, `{"piece-size":1000000}`}},
		"PUT":  {{200, `{}`}},
		"POST": {{404, `{"errors":["the cluster does not have it"]}`}, {201, `{"complete":true}`}},
	})
	e, err := dial(t, n.URL).Upload(t.Context(), "doc.go", true)
	if heard := n.heard(); err != nil || !e.Complete || len(heard) != 5 || !strings.HasPrefix(heard[3], "PUT") {
		t.Errorf("%v after %.30q", err, heard)
	}
}

func TestUploadSurvivesAConnectionThatTimesOut(t *testing.T) {
	n := newNode(t, map[string][]said{"GET": {{200, `{"piece-size":1000000}`}}, "PUT": {{200, `{}`}}, "POST": {{201, `{"complete":true}`}}})
	var dials atomic.Int32
	transport := &http.Transport{DisableKeepAlives: true, DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
		if dials.Add(1) == 2 { // the first request asks what the cluster has, and the second has the piece
			return nil, &net.OpError{Op: "dial", Err: os.ErrDeadlineExceeded}
		}
		return new(net.Dialer).DialContext(ctx, network, address)
	}}
	c, err := client.New(client.Config{Addresses: []string{n.URL}, Transport: transport})
	if err != nil {
		t.Fatal(err)
	}
	if e, err := c.Upload(t.Context(), "doc.go", true); err != nil || !e.Complete || dials.Load() != 4 {
		t.Errorf("%v after %.30q", err, n.heard())
	}
}

func TestAddresses(t *testing.T) {
	for _, bad := range []string{"", "ftp://x:1", "http://", "http://x/?a=b", "http://u:p@x", "http://x y", "http://x/#f"} {
		if _, err := client.New(client.Config{Addresses: []string{bad}}); err == nil || !strings.Contains(err.Error(), "host:port") {
			t.Errorf("%q: %v", bad, err)
		}
	}
	if _, err := client.New(client.Config{}); err == nil {
		t.Error("no address: no error")
	}
}

// dead is an address where nobody listens.
const dead = "127.0.0.1:1"

// TestInTurn: an address that does not answer is passed over, also by what must not be sent twice (I1), and the one that has
// answered is asked first the next time.
func TestInTurn(t *testing.T) {
	n := newNode(t, map[string][]said{"POST /weir/v1/jobs": {{201, `{"id":"auction-1","flink-id":"x"}`}}, "GET /weir/v1/jobs": {{200, `{"jobs":[{"id":"auction-1"}]}`}}})
	c := dial(t, dead, strings.TrimPrefix(n.URL, "http://"))
	id, err := c.Submit(t.Context(), web.Submission{Key: "0123456789abcdef0123456789abcdef", Program: "auction"})
	if err != nil || id != "auction-1" {
		t.Errorf("got %q, %v", id, err)
	}
	jobs, err := c.Jobs(t.Context())
	if err != nil || len(jobs) != 1 {
		t.Errorf("got %v, %v", jobs, err)
	}
	want := []string{`POST /weir/v1/jobs {"program":"auction","key":"0123456789abcdef0123456789abcdef"} Bearer s3cret`, "GET /weir/v1/jobs  Bearer s3cret"}
	if got := n.heard(); !slices.Equal(got, want) {
		t.Errorf("asked %q", got)
	}
}

// TestNotTwice: a call that may have been begun goes to no second address (I1); a question does.
func TestNotTwice(t *testing.T) {
	broken := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		conn, _, err := w.(http.Hijacker).Hijack()
		if err == nil {
			conn.Close()
		}
	}))
	defer broken.Close()
	n := newNode(t, map[string][]said{"GET /weir/v1/jobs": {{200, `{"jobs":[]}`}}, "POST /weir/v1/actors": {{200, `{}`}}})
	c := dial(t, broken.URL, n.URL)
	if err := c.KillActor(t.Context(), "a", web.Kill{Mode: "panic"}); err == nil {
		t.Error("no error")
	}
	if got := n.heard(); len(got) != 0 {
		t.Errorf("asked %q", got)
	}
	if _, err := c.Jobs(t.Context()); err != nil {
		t.Error(err)
	}
}

// TestSubmit: a submission is repeated with one key (I1): at the next address when the first one breaks off, and later when the
// leader has changed; not when it was refused, nor when nobody was there to begin with.
func TestSubmit(t *testing.T) {
	first := newNode(t, map[string][]said{"POST /weir/v1/jobs": {{503, `{"errors":["whether it was started is not known"]}`}, {201, `{"id":"auction-1"}`}}})
	c := dial(t, first.URL)
	if id, err := c.Submit(t.Context(), web.Submission{Program: "auction"}); err != nil || id != "auction-1" {
		t.Errorf("got %q, %v", id, err)
	}
	asked := first.heard()
	if len(asked) != 2 || asked[0] != asked[1] || !strings.Contains(asked[0], `"key":"`) {
		t.Errorf("asked %q", asked)
	}
	refuses := newNode(t, map[string][]said{"POST /weir/v1/jobs": {{400, `{"errors":["no job auction"]}`}}})
	if _, err := dial(t, refuses.URL).Submit(t.Context(), web.Submission{Program: "auction"}); client.StatusOf(err) != 400 || len(refuses.heard()) != 1 {
		t.Errorf("refused: %v, asked %q", err, refuses.heard())
	}
	if _, err := dial(t, dead).Submit(t.Context(), web.Submission{Program: "auction"}); err == nil || client.StatusOf(err) != 0 {
		t.Errorf("nobody there: %v", err)
	}
}

// TestErrors: the words and the status are the server's (I2).
func TestErrors(t *testing.T) {
	n := newNode(t, map[string][]said{"GET /weir/v1/jobs/x": {{404, `{"errors":["job x is not known","look again"]}`}}, "GET /weir/v1/members": {{502, "<html>"}},
		"GET /weir/v1/keys": {{200, "<html>"}}, "GET /weir/v1/overview": {{307, ""}}})
	c := dial(t, n.URL)
	_, err := c.Job(t.Context(), "x")
	var e *client.Error
	if !errors.As(err, &e) || err.Error() != "job x is not known; look again" || client.StatusOf(err) != 404 || e.Address != n.URL {
		t.Errorf("got %v", err)
	}
	if _, err := c.Members(t.Context()); client.StatusOf(err) != 502 || !strings.Contains(err.Error(), "is not a Weir node") {
		t.Errorf("got %v", err)
	}
	if _, err := c.Keys(t.Context()); err == nil || !strings.Contains(err.Error(), "not what this release expects") {
		t.Errorf("got %v", err)
	}
	if _, err := c.Overview(t.Context()); client.StatusOf(err) != 307 {
		t.Errorf("got %v", err)
	}
	_, err = dial(t, dead, "127.0.0.1:2").Jobs(t.Context())
	var all *client.Unreachable
	if !errors.As(err, &all) || len(all.Tries) != 2 || client.StatusOf(err) != 0 {
		t.Errorf("got %v", err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := c.Jobs(ctx); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}

// TestSavepoint: begun once with an id, asked for until it is done, over a moment without a leader.
func TestSavepoint(t *testing.T) {
	n := newNode(t, map[string][]said{
		"POST /jobs/a%2Fb/savepoints": {{503, `{"errors":["no leader"]}`}, {202, `{"request-id":"x"}`}},
		"GET /weir/v1/jobs/a%2Fb/triggers/": {{200, `{"kind":"savepoint","done":false}`}, {503, `{"errors":["no leader"]}`},
			{200, `{"kind":"savepoint","done":true,"location":"file:///s/1"}`}},
	})
	location, err := dial(t, n.URL, n.URL).Savepoint(t.Context(), "a/b", "file:///s")
	if err != nil || location != "file:///s/1" {
		t.Errorf("got %q, %v", location, err)
	}
	ids := map[string]bool{}
	for _, asked := range n.heard() {
		_, body, posted := strings.Cut(asked, "/savepoints ")
		if !posted {
			continue
		}
		var b map[string]string
		if err := json.NewDecoder(strings.NewReader(body)).Decode(&b); err != nil || b["target-directory"] != "file:///s" {
			t.Errorf("sent %s, %v", body, err)
		}
		ids[b["triggerId"]] = true
	}
	if len(ids) != 1 {
		t.Errorf("sent with the ids %v", ids)
	}
}

func TestTriggersThatFail(t *testing.T) {
	n := newNode(t, map[string][]said{
		"POST /jobs/x/stop":               {{202, `{"request-id":"x"}`}},
		"GET /weir/v1/jobs/x/triggers/":   {{200, `{"kind":"stop","done":true,"error":"the store is full","status":503}`}},
		"POST /weir/v1/jobs/y/rescale":    {{202, `{"request-id":"x"}`}},
		"GET /weir/v1/jobs/y/triggers/":   {{404, `{"errors":["no operation"]}`}},
		"POST /weir/v1/jobs/z/rescale":    {{409, `{"errors":["job z is FAILED"]}`}},
		"POST /jobs/endless/stop":         {{202, `{"request-id":"x"}`}},
		"GET /weir/v1/jobs/endless/trigg": {{200, `{"kind":"stop","done":false}`}},
	})
	c := dial(t, n.URL)
	if _, err := c.Stop(t.Context(), "x", web.Stop{Drain: true}); client.StatusOf(err) != 503 || err.Error() != "the store is full" {
		t.Errorf("got %v", err)
	}
	if err := c.Rescale(t.Context(), "y", 3); err == nil || !strings.Contains(err.Error(), "the leader has changed") {
		t.Errorf("got %v", err)
	}
	if err := c.Rescale(t.Context(), "z", 3); client.StatusOf(err) != 409 {
		t.Errorf("got %v", err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 1)
	defer cancel()
	if _, err := c.Stop(ctx, "endless", web.Stop{}); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("got %v", err)
	}
}

// TestStopOutlivesLeader: the leader that stops a job dies. First the next one has forgotten of it and the job runs on, so that it is told
// again; then it has stopped, and its record has an earlier savepoint, and the checkpoint that it stopped with.
func TestStopOutlivesLeader(t *testing.T) {
	var stops atomic.Int32
	mux := http.NewServeMux()
	answer := func(path, body string) {
		mux.HandleFunc(path, func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, body) })
	}
	mux.HandleFunc("POST /jobs/x/stop", func(w http.ResponseWriter, _ *http.Request) {
		stops.Add(1)
		w.WriteHeader(202)
		_, _ = io.WriteString(w, `{"request-id":"x"}`)
	})
	mux.HandleFunc("GET /weir/v1/jobs/x", func(w http.ResponseWriter, _ *http.Request) {
		state := "RUNNING"
		if stops.Load() > 1 {
			state = "STOPPED"
		}
		_, _ = io.WriteString(w, `{"state":"`+state+`"}`)
	})
	answer("GET /weir/v1/jobs/x/checkpoints", `{"savepoint":{"location":"file:///s/1"},"history":[{"id":9,"stops":true,"location":"x/chk-9"},{"id":8,"savepoint":true,"location":"file:///s/1"}]}`)
	server := httptest.NewServer(mux) // which knows no trigger
	t.Cleanup(server.Close)
	at, err := dial(t, server.URL).Stop(t.Context(), "x", web.Stop{})
	if err != nil || at != "x/chk-9" || stops.Load() != 2 {
		t.Errorf("savepoint %q, %v, after %d stops", at, err, stops.Load())
	}
}

func TestAwait(t *testing.T) {
	n := newNode(t, map[string][]said{"GET /weir/v1/jobs/x": {{200, `{"state":"DEPLOYING"}`}, {200, `{"state":"RUNNING"}`}, {503, `{"errors":["no leader"]}`},
		{200, `{"state":"RUNNING"}`}, {200, `{"state":"FINISHED","name":"auction"}`}}})
	var seen []string
	j, err := dial(t, n.URL).Await(t.Context(), "x", func(j web.Job) { seen = append(seen, string(j.State)) })
	if err != nil || j.Name != "auction" || !slices.Equal(seen, []string{"DEPLOYING", "RUNNING", "FINISHED"}) {
		t.Errorf("got %+v, %v, saw %q", j, err, seen)
	}
}

func TestFollow(t *testing.T) {
	event := "id: 3\nevent: job\ndata: {\"number\":3,\"kind\":\"job\",\"text\":\"RUNNING\"}\n\n: quiet\n\n"
	n := newNode(t, map[string][]said{
		"GET /weir/v1/jobs/ends/":   {{200, event + "event: end\ndata: {}\n\n"}},
		"GET /weir/v1/jobs/fails/":  {{200, event + "event: error\ndata: {\"errors\":[\"the leader has gone\"]}\n\n"}},
		"GET /weir/v1/jobs/breaks/": {{200, event}},
		"GET /weir/v1/jobs/bad/":    {{200, "data: {\n\n"}},
	})
	c := dial(t, n.URL)
	stop := errors.New("enough")
	for _, f := range []struct {
		job  string
		emit error
		want string
	}{{"ends", nil, ""}, {"fails", nil, "the leader has gone"}, {"breaks", nil, "unexpected EOF"}, {"ends", stop, "enough"}, {"bad", nil, "JSON"}, {"none", nil, "no such call"}} {
		var got []int64
		err := c.Follow(t.Context(), f.job, 2, func(e web.Event) error { got = append(got, e.Number); return f.emit })
		if f.want == "" && err != nil || f.want != "" && (err == nil || !strings.Contains(err.Error(), f.want)) {
			t.Errorf("%s: %v", f.job, err)
		}
		if f.job != "bad" && f.job != "none" && !slices.Equal(got, []int64{3}) {
			t.Errorf("%s: got %v", f.job, got)
		}
	}
	if asked := n.heard()[0]; !strings.HasPrefix(asked, "GET /weir/v1/jobs/ends/events?after=2") {
		t.Errorf("asked %q", asked)
	}
}

func TestALongTableQueryIsSentInTheBody(t *testing.T) {
	end := []said{{200, `{"checkpoint":{"job":"j"}}` + "\n" + `{"end":true}`}}
	n := newNode(t, map[string][]said{"GET /weir/v1/tables/t": end, "POST /weir/v1/tables/t": end})
	for _, size := range []int{1, web.MaxQuery} {
		q := web.TableQuery{Table: "t", Keys: [][]byte{make([]byte, size)}}
		if _, err := dial(t, n.URL).ReadTable(t.Context(), q, nil); err != nil {
			t.Fatal(err)
		}
	}
	if h := n.heard(); !strings.HasPrefix(h[0], "GET ") || !strings.HasPrefix(h[1], `POST /weir/v1/tables/t {"keys":["AAAA`) {
		t.Errorf("%.80q", h)
	}
}

func TestATableReadGivesUpOnASilentNode(t *testing.T) {
	frozen := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.WriteString(w, `{"checkpoint":{"job":"j"}}`+"\n")
		w.(http.Flusher).Flush()
		<-r.Context().Done()
	}))
	defer frozen.Close()
	c, err := client.New(client.Config{Addresses: []string{frozen.URL}, Timeout: 50 * time.Millisecond})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	_, err = c.ReadTable(t.Context(), web.TableQuery{Table: "t", Log: true}, nil)
	if err == nil || !strings.Contains(err.Error(), "has sent nothing for 50ms") || client.StatusOf(err) != 0 {
		t.Errorf("got %v, want an error without a status, which readers retry", err)
	}
}

package web

import (
	"bufio"
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/internal/testing/wait"
)

// TestForward: any node answers what the leader knows, with method, path, query and body as they came.
func TestForward(t *testing.T) {
	token := func(c *Config) { c.Token = "s3cret" }
	lead := serve(t, newFake("a"), token)
	f := newFake("b")
	f.leading = &NotLeader{Leader: lead.url}
	f.jobs = nil
	other := serve(t, f, token)
	const auth = "Bearer s3cret"
	code, body, _ := other.do(t, "POST", "/weir/v1/jobs", `{"program":"auction","params":{"bids":"7"}}`, "Authorization", auth)
	if code != 201 || !strings.Contains(body, "auction-2") {
		t.Errorf("submit: got %d %s", code, body)
	}
	code, body, _ = other.do(t, "GET", "/v1/jobs/auction-1/exceptions?maxExceptions=1", "", "Authorization", auth)
	if code != 200 || !strings.Contains(body, `"truncated":true`) {
		t.Errorf("exceptions: got %d %s", code, body)
	}
	code, body, _ = other.do(t, "GET", "/jobs/none", "", "Authorization", auth)
	if code != 404 || !strings.Contains(body, "not known") {
		t.Errorf("the leader's error: got %d %s", code, body)
	}
	if told := f.heard(); len(told) != 0 {
		t.Errorf("the node that does not lead was told %q", told)
	}
	if told := lead.fake.heard(); len(told) != 1 || !strings.HasPrefix(told[0], "submit {Program:auction Executable: Params:map[bids:7]") {
		t.Errorf("the leader was told %q", told)
	}
}

// TestOneHop: nodes that send each other to each other do not do so for ever (I2).
func TestOneHop(t *testing.T) {
	a, b := newFake("a"), newFake("b")
	sa, sb := serve(t, a), serve(t, b)
	a.lead(&NotLeader{Leader: sb.url})
	b.lead(&NotLeader{Leader: sa.url})
	code, body, _ := sa.do(t, "GET", "/jobs", "")
	if code != 503 || !strings.Contains(body, "the leader has changed") {
		t.Errorf("got %d %s", code, body)
	}
	a.lead(&NotLeader{})
	if code, body, header := sa.do(t, "GET", "/jobs", ""); code != 503 || !strings.Contains(body, "no leader") || header.Get("Retry-After") == "" {
		t.Errorf("no leader: got %d %s", code, body)
	}
	a.lead(&NotLeader{Leader: "http://127.0.0.1:1"})
	if code, body, _ := sa.do(t, "GET", "/jobs", ""); code != 503 || !strings.Contains(body, "does not answer") {
		t.Errorf("leader gone: got %d %s", code, body)
	}
	a.lead(&NotLeader{Leader: "10.0.0.1:8081"})
	if code, body, _ := sa.do(t, "GET", "/jobs", ""); code != 503 || !strings.Contains(body, "no HTTP address that can be used") {
		t.Errorf("no URL: got %d %s", code, body)
	}
}

// TestElection: a request waits while there is no leader, also one that another node has sent on to a leader to be.
func TestElection(t *testing.T) {
	a, b := newFake("a"), newFake("b")
	waits := func(c *Config) { c.ElectionWait = time.Minute }
	sa, sb := serve(t, a, waits), serve(t, b, waits)
	a.lead(&NotLeader{Leader: sb.url})
	b.lead(&NotLeader{Leader: sb.url})
	got := make(chan int, 2)
	for _, s := range []*served{sa, sb} {
		go func() {
			code, _, _ := s.do(t, "GET", "/jobs", "")
			got <- code
		}()
	}
	wait.Until(t, "both wait, and have looked more than once", func() bool {
		if len(got) > 0 {
			t.Fatalf("answered %d without a leader", <-got)
		}
		return b.looks() >= 4
	})
	b.lead(nil)
	for range 2 {
		if code := <-got; code != 200 {
			t.Errorf("after the election: got %d", code)
		}
	}
}

// TestLeaderGone: a request for a leader that has just died waits for the next one, which may be this node.
func TestLeaderGone(t *testing.T) {
	a := newFake("a")
	s := serve(t, a, func(c *Config) { c.ElectionWait = time.Minute })
	a.lead(&NotLeader{Leader: "http://127.0.0.1:1"})
	got := make(chan int, 1)
	go func() {
		code, _, _ := s.do(t, "POST", "/weir/v1/jobs", `{"program":"auction","params":{"bids":"7"}}`)
		got <- code
	}()
	wait.Until(t, "the request waits", func() bool {
		if len(got) > 0 {
			t.Fatalf("answered %d without a leader", <-got)
		}
		return a.looks() >= 4
	})
	a.lead(nil)
	if code := <-got; code != 201 {
		t.Errorf("after the election: got %d", code)
	}
	if told := a.heard(); len(told) != 1 {
		t.Errorf("the new leader was told %q", told)
	}
}

// TestEventsForwarded: a stream comes through another node as it goes on, and ends with Shutdown.
func TestEventsForwarded(t *testing.T) {
	fa := newFake("a")
	fa.jobs[0].ID = "endless"
	lead := serve(t, fa)
	f := newFake("b")
	f.leading = &NotLeader{Leader: lead.url}
	other := serve(t, f)
	req, err := http.NewRequestWithContext(t.Context(), "GET", other.url+"/weir/v1/jobs/endless/events", nil)
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("Last-Event-ID", "1")
	resp, err := http.DefaultTransport.RoundTrip(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	if kind := resp.Header.Get("Content-Type"); kind != "text/event-stream" {
		t.Errorf("Content-Type is %q", kind)
	}
	lines := bufio.NewScanner(resp.Body)
	var got []string
	for lines.Scan() && lines.Text() != "" {
		got = append(got, lines.Text())
	}
	want := []string{"id: 2", "event: job", `data: {"number":2,"time":1700000000001,"kind":"checkpoint","text":"checkpoint 7 completed\nin 50 ms"}`}
	if !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	if err := lead.Shutdown(ctx); err != nil {
		t.Error(err)
	}
	for lines.Scan() {
		t.Errorf("more: %q", lines.Text())
	}
}

// TestStreamsAreLimited (I4).
func TestStreamsAreLimited(t *testing.T) {
	s := serve(t, newFake("a"))
	for range maxStreams {
		s.streams <- struct{}{}
	}
	if code, body, _ := s.do(t, "GET", "/weir/v1/jobs/auction-1/events", ""); code != 503 || !strings.Contains(body, "streams are open") {
		t.Errorf("got %d %s", code, body)
	}
	for query, want := range map[string]int{"": 200, "?filter=%7B%7D": 503} { // the reads of other nodes need the first
		if code, body, _ := s.do(t, "GET", "/weir/v1/tables/t"+query, ""); code != want {
			t.Errorf("a table with %q: got %d %s", query, code, body)
		}
	}
	<-s.streams
	if code, body, _ := s.do(t, "GET", "/weir/v1/jobs/auction-1/events", ""); code != 200 || !strings.HasSuffix(body, "event: end\ndata: {}\n\n") {
		t.Errorf("got %d %s", code, body)
	}
	if len(s.streams) != maxStreams-1 {
		t.Errorf("%d tokens are out", len(s.streams))
	}
}

// TestAllMembers: actors and lines of all that answer, and who did not.
func TestAllMembers(t *testing.T) {
	fa, fb := newFake("a"), newFake("b")
	fb.lines = append(fb.lines, LogLine{Time: start - 5, Level: "INFO", Job: "auction-1", Text: "earlier"})
	sa, sb := serve(t, fa), serve(t, fb)
	fb.leading = &NotLeader{Leader: sa.url}
	all := []Member{
		{Name: "a", State: "alive", HTTP: sa.url, Control: "a:7000"}, {Name: "b", State: "alive", HTTP: sb.url, Control: "b:7000"},
		{Name: "c", State: "suspect", HTTP: "http://127.0.0.1:1", Control: "c:7000"}, {Name: "d", State: "dead", HTTP: "http://127.0.0.1:1", Control: "d:7000"},
		{Name: "e", State: "alive", Control: "e:7000"},
	}
	fa.members, fb.members = slices.Clone(all), slices.Clone(all)
	fa.members[0].Self, fb.members[1].Self = true, true

	var actors ActorList
	_, body, _ := sb.do(t, "GET", "/weir/v1/actors", "")
	if err := json.Unmarshal([]byte(body), &actors); err != nil {
		t.Fatal(err)
	}
	var pids []string
	for _, a := range actors.Actors {
		pids = append(pids, a.Member+" "+a.PID)
	}
	want := []string{"b b:7000/taskmanager", "b b:7000/taskmanager/slot-1", "a a:7000/taskmanager", "a a:7000/taskmanager/slot-1"}
	if !slices.Equal(pids, want) {
		t.Errorf("got %q", pids)
	}
	if len(actors.Errors) != 2 || !strings.Contains(actors.Errors["c"], "refused") || actors.Errors["e"] != "offers no HTTP address" {
		t.Errorf("errors are %q", actors.Errors)
	}

	var lines LogList
	_, body, _ = sb.do(t, "GET", "/weir/v1/jobs/auction-1/logs?limit=3", "")
	if err := json.Unmarshal([]byte(body), &lines); err != nil {
		t.Fatal(err)
	}
	var texts []string
	for _, l := range lines.Lines {
		texts = append(texts, l.Member+" "+l.Text)
	}
	if want := []string{"b earlier", "a restarts <1>", "b restarts <1>"}; !slices.Equal(texts, want) || len(lines.Errors) != 2 {
		t.Errorf("got %q, errors %q", texts, lines.Errors)
	}

	for _, c := range []struct{ method, path, body, want string }{
		{"GET", "/weir/v1/actors/b:7000%2Ftaskmanager%2Fslot-1", "", `"member":"b"`},
		{"GET", "/weir/v1/actors/b:7000%2Fnone", "", `no actor \"b:7000/none\" lives here`},
		{"GET", "/weir/v1/actors/d:7000%2Fnone", "", "no live member has the address"},
		{"GET", "/weir/v1/actors/e:7000%2Fnone", "", "offers no HTTP address"},
		{"POST", "/weir/v1/actors/b:7000%2Ftaskmanager%2Fslot-1/kill", `{"mode":"panic"}`, "{}"},
		{"GET", "/weir/v1/members/b/logs?limit=1", "", "earlier"},
		{"GET", "/taskmanagers/b/log", "", "earlier"},
		{"GET", "/weir/v1/members/d/logs", "", "member d is dead"},
	} {
		if _, body, _ := sa.do(t, c.method, c.path, c.body); !strings.Contains(body, c.want) {
			t.Errorf("%s %s: got %s, want %s", c.method, c.path, body, c.want)
		}
	}
	if told := fb.heard(); !slices.Equal(told, []string{"kill b:7000/taskmanager/slot-1 panic 0s"}) {
		t.Errorf("b was told %q", told)
	}
}

// TestHugePart: a member cannot make this one keep more than maxPart (I4).
func TestHugePart(t *testing.T) {
	var into ActorList
	endless := strings.NewReader(`{"actors":[` + strings.Repeat(" ", maxPart) + `]}`)
	if err := readPart(endless, &into); err == nil || !strings.Contains(err.Error(), "more than") {
		t.Errorf("got %v", err)
	}
}

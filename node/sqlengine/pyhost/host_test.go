package pyhost

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"testing"

	_ "github.com/weirstream/weir/connectors/blackhole/table"
	_ "github.com/weirstream/weir/connectors/generator/table"
	"github.com/weirstream/weir/node/sqlengine"
	"github.com/weirstream/weir/sql/session"
)

// program plays the Python side of the protocol. The tests in python/tests run the real one.
type program struct {
	t        *testing.T
	requests *json.Encoder
	replies  *json.Decoder
	notes    []string
}

func start(t *testing.T) *program {
	in, requests := io.Pipe()
	replies, out := io.Pipe()
	p := &program{t: t, requests: json.NewEncoder(requests), replies: json.NewDecoder(replies)}
	cfg := Config{Local: true, Session: session.Config{Engine: &sqlengine.Local{}, Unused: func(s string) { p.notes = append(p.notes, s) }}}
	served := make(chan error)
	go func() { served <- Serve(context.Background(), in, out, cfg) }()
	t.Cleanup(func() { // also stops the endless jobs
		requests.Close()
		if err := <-served; err != nil {
			t.Error(err)
		}
	})
	p.must(request{Op: "open", Protocol: Protocol})
	p.execute("CREATE TABLE endless (n INT) WITH ('connector' = 'datagen')")
	p.execute("CREATE TABLE hole (n INT) WITH ('connector' = 'blackhole')")
	return p
}

func (p *program) call(req request) (answer reply) {
	p.t.Helper()
	if err := p.requests.Encode(req); err != nil {
		p.t.Fatal(err)
	}
	if err := p.replies.Decode(&answer); err != nil {
		p.t.Fatal(err)
	}
	return answer
}

func (p *program) must(req request) reply {
	p.t.Helper()
	answer := p.call(req)
	if answer.Error != "" {
		p.t.Fatalf("%+v: %s", req, answer.Error)
	}
	return answer
}

func (p *program) execute(statement string) reply {
	return p.must(request{Op: "execute", Statement: statement})
}

// until repeats a request until it is done or fails.
func (p *program) until(req request) (rows [][]any, failure string) {
	for {
		answer := p.call(req)
		if rows = append(rows, answer.Rows...); answer.Done || answer.Error != "" {
			return rows, answer.Error
		}
	}
}

func TestRowsOfAQuery(t *testing.T) {
	p := start(t)
	query := p.execute("SELECT CAST('NaN' AS DOUBLE), 1.50, x'00ff', MAP[1, ARRAY['a']], DATE '1970-01-03', CAST(NULL AS INT)")
	rows, failure := p.until(request{Op: "fetch", Result: query.Result})
	if got, want := fmt.Sprint(rows), "[[0 NaN 1.50 AP8= [[1 [a]]] 2 <nil>]]"; got != want || failure != "" {
		t.Fatalf("got %s and %q, want %s", got, failure, want)
	}
}

func TestAnUnreadQueryBlocksNothing(t *testing.T) {
	p := start(t)
	query := p.execute("SELECT n FROM endless")
	p.until(request{Op: "ready", Result: query.Result})
	if tables := p.execute("SHOW TABLES"); len(tables.Rows) != 2 {
		t.Fatalf("got %+v", tables)
	}
	if _, failure := p.until(request{Op: "finish"}); failure != "" {
		t.Fatal(failure)
	}
}

func TestCancel(t *testing.T) {
	p := start(t)
	insert := p.execute("INSERT INTO hole SELECT n FROM endless")
	p.must(request{Op: "cancel", Result: insert.Result})
	_, failure := p.until(request{Op: "wait", Result: insert.Result})
	if status := p.must(request{Op: "status", Result: insert.Result}).Status; status != "CANCELED" || !strings.Contains(failure, "canceled") {
		t.Fatalf("status %s, error %q", status, failure)
	}
}

func TestFinishReportsAFailureBesideAnEndlessJob(t *testing.T) {
	p := start(t)
	p.execute("CREATE TABLE slow (n INT) WITH ('connector' = 'datagen', 'rows-per-second' = '10')")
	p.execute("INSERT INTO hole SELECT n FROM slow")
	p.execute("INSERT INTO hole SELECT CAST('x' || CAST(n AS STRING) AS INT) FROM slow")
	if _, failure := p.until(request{Op: "finish"}); !strings.Contains(failure, "hole-2") {
		t.Fatalf("got %q, want the failure of the second job", failure)
	}
}

func TestIgnoredSettingsAreNotedOnce(t *testing.T) {
	p := start(t)
	settings := map[string]string{"pipeline.jars": "file:///x.jar", "pipeline.name": "it's", "state.backend": "hashmap"}
	for range 2 {
		p.must(request{Op: "execute", Statement: "INSERT INTO hole VALUES (1)", Settings: settings})
	}
	if len(p.notes) != 1 || !strings.HasSuffix(p.notes[0], ": pipeline.jars") {
		t.Fatalf("notes: %q", p.notes)
	}
}

func TestRefusals(t *testing.T) {
	p := start(t)
	for want, req := range map[string]request{
		"from one release":          {Op: "open", Protocol: Protocol + 1},
		"no table environment":      {Op: "execute", Session: 7},
		"found 2":                   {Op: "execute", Statement: "SELECT 1; SELECT 2"},
		"parallelism.default":       {Op: "execute", Statement: "SELECT 1", Settings: map[string]string{"parallelism.default": "many"}},
		"line 1, column 15":         {Op: "describe", Statement: "SELECT n FROM missing"},
		"the result is closed":      {Op: "fetch", Result: 7},
		"commands of the SQL shell": {Op: "execute", Statement: "QUIT"},
	} {
		if got := p.call(req).Error; !strings.Contains(got, want) {
			t.Errorf("%+v: got %q, want %q", req, got, want)
		}
	}
}

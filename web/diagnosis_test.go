package web

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/weirstream/weir/flow"
)

const noon = flow.Time(1_700_000_000_000)

// stalled is a source with two splits, a window and a sink; all well.
func stalled() *Job {
	run := func(s Subtask) Subtask {
		s.State, s.Started, s.Watermark = "RUNNING", noon-100_000, noon-1000
		return s
	}
	window := run(Subtask{Waits: []StepWaits{{Step: "per minute", Kind: "window", Next: noon + 500, Count: 3}}})
	return &Job{
		ID: "j", Name: "clicks", State: "RUNNING",
		Vertices: []Vertex{
			{ID: "0", Name: "clicks", Subtasks: []Subtask{run(Subtask{Recent: Rates{Read: 1000}, Splits: []Split{{ID: "a", Watermark: noon - 1000, Moved: noon}, {ID: "b", Watermark: noon - 900, Moved: noon}}})}},
			{ID: "1", Name: "per minute", Subtasks: []Subtask{window}},
			{ID: "2", Name: "sink", Subtasks: []Subtask{run(Subtask{}), run(Subtask{Index: 1})}},
		},
		Edges: []Edge{{From: "0", To: "1", Ship: "HASH"}, {From: "1", To: "2", Ship: "REBALANCE"}},
	}
}

// When all splits have gone quiet, idleness helps only if one of them is past the end of the window.
func TestIdlenessIsAdvisedWhereItHelps(t *testing.T) {
	for other, want := range map[flow.Time]bool{noon + 1000: true, noon - 900: false} {
		j := stalled()
		j.Vertices[0].Subtasks[0].Splits = []Split{
			{ID: "a", Watermark: noon - 1000, Moved: noon - 20_000}, {ID: "b", Watermark: other, Moved: noon - 20_000},
		}
		if advice := eventTimeWaits(j, noon)[0].Holder.Release; slices.Contains(advice, idleness) != want {
			t.Errorf("with the other split at %d: %q", other-noon, advice)
		}
	}
}

func TestFaultsOfTheStoreAreFindings(t *testing.T) {
	j := stalled()
	if found := Diagnose(j, noon).Faults; found != nil {
		t.Errorf("all is well: %+v", found)
	}
	j.Fallback = &Fallback{Time: noon, Cause: "going back to chk-1"}
	refused := Checkpoints{Undeleted: &Undeleted{Number: 3, Cause: "AccessDenied"}}
	found := (&Facts{Now: noon}).diagnose(&JobFacts{Job: j, Checks: refused}).Faults
	if len(found) != 2 || !strings.Contains(found[0].Text, "chk-1") || !strings.Contains(found[1].Text, "AccessDenied") ||
		!strings.Contains(found[1].More, "3 checkpoints") {
		t.Errorf("%+v", found)
	}
}

func TestCostlyKeysAreFindings(t *testing.T) {
	j := stalled()
	v := &j.Vertices[1]
	v.Operators = []Operator{{Name: "Join", Title: "join by shop"}}
	v.Subtasks[0].CostlyKeys = []CostlyKey{{"Join", "7", 20_000, noon}, {"Over", "[]", 30_000, noon}, {"Group", "1", 90_000, noon - 600_000}}
	v.Subtasks = append(v.Subtasks, Subtask{Index: 1, CostlyKeys: []CostlyKey{{"Join", `"x"`, 50_000, noon - 2000}}})
	var got []string
	for _, f := range Diagnose(j, noon).CostlyKeys {
		got = append(got, f.Subject+" "+f.Text)
	}
	if len(got) != 2 || got[0] != `join by shop read 50000 rows for one change of key "x", 2.0 s ago.` ||
		!strings.HasPrefix(got[1], "Over read 30000 rows for one change, ") {
		t.Errorf("%q", got)
	}
}

// Two watched directories are quiet. An idle timeout helps only if the other one is past the window.
func TestIdlenessIsAdvisedBesideAQuietInputThatIsAhead(t *testing.T) {
	for other, want := range map[flow.Time]bool{noon + 1000: true, noon - 500: false} {
		j := stalled()
		j.Vertices[0].Subtasks[0].Splits = nil
		j.Vertices = append([]Vertex{{ID: "3", Name: "views", Subtasks: []Subtask{{State: "RUNNING", Watermark: other}}}}, j.Vertices...)
		j.Edges = append(j.Edges, Edge{From: "3", To: "1", Ship: "HASH"})
		if advice := Diagnose(j, noon).Waits[0].Holder.Release; slices.Contains(advice, idleness) != want {
			t.Errorf("beside the watermark %d: %q", other-noon, advice)
		}
	}
}

func TestDiagnose(t *testing.T) {
	split := func(j *Job) *Split { return &j.Vertices[0].Subtasks[0].Splits[0] }
	for _, c := range []struct {
		name string
		do   func(j *Job)
		kind string
		want string // in subject, text and more
	}{
		{"well", func(*Job) {}, calm, "This job has no bottleneck. It reads 1.0 k/s, and its watermark lags by 1.0 s."},
		{"silent split", func(j *Job) { split(j).Moved, split(j).Watermark = noon-90_000, noon-90_000 }, timeHeld,
			"per minute emits no result now because split a of clicks has sent nothing for 1 min 30 s."},
		{"broker away", func(j *Job) { split(j).Lag = &Lag{Pending: -1, Unreachable: true} }, failed, "cannot reach the server of split a of clicks."},
		{"idle split", func(j *Job) { split(j).Moved, split(j).Idle = noon-90_000, true }, calm, "no bottleneck"},
		{"split that never sent", func(j *Job) { split(j).Moved, split(j).Watermark = 0, flow.MinTime }, timeHeld,
			"split a of clicks has sent no record since its subtask started"},
		{"split with a clock of its own", func(j *Job) { split(j).Watermark = noon - 3_600_000 }, timeHeld,
			"is 59 min 59 s behind the other splits."},
		{"no watermarks", func(j *Job) { split(j).Watermark, j.Vertices[0].Subtasks[0].Watermark = flow.MinTime, flow.MinTime }, timeHeld, "its source has no watermarks"},
		{"no split at all", func(j *Job) {
			j.Vertices[0].Subtasks = append(j.Vertices[0].Subtasks, Subtask{Index: 1, State: "RUNNING", Started: noon - 60_000, Watermark: flow.MinTime})
		}, timeHeld, "subtask 2 of clicks has no split to read"},
		{"no data at all", func(j *Job) {
			s := &j.Vertices[1].Subtasks[0]
			split(j).Moved, split(j).Watermark, s.Watermark, s.Waits[0].Next = 0, flow.MinTime, flow.MinTime, flow.MaxTime
		}, timeHeld, "has sent no record"},
		{"clock in the future", func(j *Job) {
			s := &j.Vertices[1].Subtasks[0]
			j.Vertices[0].Subtasks[0].Watermark, s.Watermark, s.LateDropped = noon+7_200_000, noon+7_200_000, 5
		}, timeHeld, "split a of clicks has sent a timestamp 2 h in the future"},
		{"one split in the future", func(j *Job) { split(j).Watermark = noon + 7_200_000 }, timeHeld,
			"split a of clicks has sent a timestamp 2 h in the future"},
		{"all splits idle", func(j *Job) {
			s := &j.Vertices[0].Subtasks[0]
			s.Idle, s.Splits = true, []Split{{ID: "a", Moved: noon - 30_000, Idle: true}, {ID: "b", Moved: noon - 50_000, Idle: true}}
		}, timeHeld, "split a of clicks has sent nothing for 30 s, and all inputs are idle"},
		{"empty directory", func(j *Job) { j.Vertices[0].Subtasks[0].Splits = nil }, timeHeld, "subtask 1 of clicks has nothing to read"},
		{"blocked function in the chain of a file source", func(j *Job) {
			j.Vertices[0].Subtasks[0].Splits, j.Vertices[0].Subtasks[0].Busy = nil, 1
		}, atLimit, "clicks is the bottleneck"},
		{"another input far behind", func(j *Job) {
			old := Subtask{State: "RUNNING", Watermark: noon - 3_600_000, Splits: []Split{{ID: "c", Watermark: noon - 3_600_000, Moved: noon}}}
			j.Vertices = append([]Vertex{{ID: "3", Name: "views", Subtasks: []Subtask{old}}}, j.Vertices...)
			j.Edges = append(j.Edges, Edge{From: "3", To: "1", Ship: "HASH"})
		}, timeHeld, "split c of views is 59 min 59 s behind"},
		{"slow step in the chain of the source", func(j *Job) { j.Vertices[0].Subtasks[0].Busy = 1 }, atLimit,
			"clicks is the bottleneck: it is busy 100% of the time. Each record takes 1"},
		{"between two failures", func(j *Job) {
			j.Failures = []Failure{{Time: noon - 1000, Attempt: 2, Cause: "no room"}, {Time: noon - 9000, Attempt: 1}}
		}, failed, "keeps failing: no room"},
		{"recovered, with a checkpoint", func(j *Job) {
			j.Failures = []Failure{{Time: noon - 6000, Attempt: 2, Cause: "no room"}, {Time: noon - 9000, Attempt: 1}}
			j.Restarts, j.Changed, j.Latency = 2, noon-5000, &Latency{At: noon - 1000}
		}, calm, "UTC, after 2 restarts. It has no bottleneck."},
		{"recovered, without checkpoints", func(j *Job) {
			j.Failures = []Failure{{Time: noon - 40_000, Attempt: 2, Cause: "no room"}, {Time: noon - 49_000, Attempt: 1}}
		}, calm, "This job has been running again for 40 s, since "},
		{"just restarted, with the checkpoint of an earlier attempt", func(j *Job) {
			j.Failures = []Failure{{Time: noon - 6000, Attempt: 2, Cause: "no room"}, {Time: noon - 9000, Attempt: 1}}
			j.Latency = &Latency{At: noon - 7000}
		}, failed, "keeps failing: no room"},
		{"slow calls", func(j *Job) {
			j.Vertices[0].Subtasks[0].Backpressured, j.Vertices[1].Subtasks[0].Backpressured = 0.9, 0.9
		}, atLimit, "per minute is the bottleneck: it waits 90% of the time"},
		{"slow sink", func(j *Job) {
			j.Vertices[0].Subtasks[0].Backpressured, j.Vertices[1].Subtasks[0].Backpressured = 0.9, 0.8
			j.Vertices[2].Subtasks[0].Busy, j.Vertices[2].Subtasks[1].Busy = 1, 0.98
		}, atLimit, "sink is the bottleneck: it is busy 99% of the time."},
		{"skewed sink", func(j *Job) {
			j.Vertices[1].Subtasks[0].Backpressured = 0.8
			s := j.Vertices[2].Subtasks
			s[1].Busy, s[1].Recent.RecordsIn = 1, 900
			j.Vertices[2].Subtasks = append(s, s[0])
		}, atLimit, "subtask 2 of 3 is busy 100% of the time, with 3.0 times the average load"},
		{"source that reads in bursts", func(j *Job) {
			j.Vertices[0].Subtasks[0].Recent.Read, j.Vertices[0].Subtasks[0].PerSecond.Read = 0, 100
		}, calm, "It reads 100 /s"},
		{"slow database", func(j *Job) {
			j.Vertices[1].Subtasks[0].Backpressured = 0.8
			j.Vertices[2].Subtasks[0].Busy, j.Vertices[2].Subtasks[0].WrittenPerSecond = 1, 150
			j.Vertices[2].Operators = []Operator{{Name: "map", Share: 0.25}, {Name: "pg", Share: 0.75, Sink: &SinkInfo{Destination: "table t"}}}
		}, atLimit, "pg is the bottleneck: writing to table t takes 5 ms per record."},
		{"filter that stopped passing records", func(j *Job) {
			j.Vertices[2].Operators = []Operator{{Name: "filter", Received: noon, Emitted: noon - 40_000}, {Last: true, Received: noon - 40_000}}
		}, calm, "filter has received records but emitted none for 40 s."},
		{"rare alerts beside a sink that writes", func(j *Job) {
			j.Vertices[2].Operators = []Operator{{Name: "filter", Received: noon}, {Last: true}, {Last: true, Received: noon}}
		}, calm, "no bottleneck"},
		{"input that has paused", func(j *Job) {
			j.Vertices[2].Operators = []Operator{{Name: "map", Received: noon - 40_000, Emitted: noon - 41_000}, {Last: true}}
		}, calm, "no bottleneck"},
		{"window that is not due", func(j *Job) {
			j.Vertices[1].Operators = []Operator{{Name: "per minute", Received: noon}}
		}, calm, "no bottleneck"},
		{"in a loop of restarts", func(j *Job) {
			j.State, j.Restarts, j.Failures = "RESTARTING", 9, []Failure{{Time: noon, Attempt: 9, Cause: "no such file"}, {Time: noon, Attempt: 8}}
		}, failed, "keeps failing: no such file It has had 9 restarts"},
		{"restarting", func(j *Job) { j.State, j.Reason = "RESTARTING", "the disk is full" }, failed, "it is restarting. the disk is full"},
		{"failed", func(j *Job) { j.State, j.Reason = "FAILED", "too often\nstack" }, failed, "This job has failed: too often"},
		{"ended", func(j *Job) { j.State, j.Started, j.Ended = "FINISHED", noon-3_700_000, noon }, calm, "ran for 1 h 1 min and is finished"},
	} {
		j := stalled()
		c.do(j)
		d := Diagnose(j, noon)
		if got := strings.TrimSpace(d.Answer.Subject + " " + d.Answer.Text + " " + d.Answer.More); d.Answer.Kind != c.kind || !strings.Contains(got, c.want) {
			t.Errorf("%s: %s %q, want %s %q", c.name, d.Answer.Kind, got, c.kind, c.want)
		}
		if len(d.Waits) != 1 && j.State == "RUNNING" || c.kind == timeHeld && len(d.Waits[0].Holder.Release) == 0 {
			t.Errorf("%s: waits %+v", c.name, d.Waits)
		}
	}
}

func TestHistoryOfMany(t *testing.T) {
	h := History{To: 5, Step: 1, Series: []Series{{ID: "a", In: []float64{1, -1, 3}, Busy: []float64{.5, -1, .1}}}}
	h.join(&History{To: 5, Step: 1, Series: []Series{{ID: "a", In: []float64{2, 4, -1}, Busy: []float64{.2, .3, -1}}, {ID: "b"}}})
	h.join(&History{To: 4, Step: 1, Series: []Series{{ID: "c"}}})
	if a := h.Series[0]; len(h.Series) != 2 || a.In[0] != 3 || a.In[1] != 4 || a.In[2] != 3 || a.Busy[0] != .5 || a.Busy[1] != .3 {
		t.Errorf("%+v", h.Series)
	}
}

// The most compressed bytes of the first view, and of the SQL editor, which is loaded on demand.
const maxPage, maxEditor = 150 << 10, 150 << 10

func TestPage(t *testing.T) {
	s := serve(t, newFake("a"))
	code, body, header := s.do(t, http.MethodGet, "/", "")
	if code != 200 || !strings.Contains(body, `src="./assets/weir.js"`) || !strings.Contains(header.Get("Content-Security-Policy"), "default-src 'none'") {
		t.Fatalf("%d %v\n%s", code, header, body)
	}
	sum := 0
	for path, f := range pageFiles() {
		plain := httptest.NewRecorder()
		new(Server).page(plain, httptest.NewRequest(http.MethodGet, path, nil))
		_, decoded, _ := s.do(t, http.MethodGet, path, "") // the client accepts gzip, and decodes it
		if f.kind == "" || decoded == "" || !utf8.ValidString(decoded) || plain.Body.String() != decoded {
			t.Errorf("%s: type %q, %d bytes, and %d for a client without gzip", path, f.kind, len(decoded), plain.Body.Len())
		}
		switch {
		case path == "/LICENSES.txt":
		case path != "/assets/codemirror.js":
			sum += len(f.text)
		case len(f.text) > maxEditor || strings.Contains(body, "codemirror"):
			t.Errorf("the editor has %d bytes compressed, or the first view loads it", len(f.text))
		}
	}
	if sum > maxPage {
		t.Errorf("the page has %d bytes compressed, the limit is %d", sum, maxPage)
	}
	if code, _, _ := s.do(t, http.MethodPost, "/", ""); code == 200 {
		t.Error("the page takes a POST")
	}
	if code, _, _ := s.do(t, http.MethodGet, "/assets/../openapi.yaml", ""); code == 200 {
		t.Error("a file that is not of the page is served")
	}
}

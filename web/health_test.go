package web

import (
	"context"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/weirstream/weir/flow"
)

// soundFacts are of one healthy job.
func soundFacts() (*Facts, *JobFacts) {
	j := &JobFacts{Job: stalled(), Checks: Checkpoints{
		Settings: CheckpointSettings{Interval: 10_000}, Completed: &Checkpoint{ID: 6, Triggered: noon - 5000, Completed: noon - 4900},
	}}
	j.Started = noon - 100_000
	return &Facts{Now: noon, Jobs: []*JobFacts{j}}, j
}

// verdict is the status with the codes of the causes.
func verdict(h Condition) string {
	text := string(h.Status)
	for _, c := range h.Causes {
		text += " " + c.Cause
	}
	return text
}

func TestFailureLastsUntilItIsDealtWith(t *testing.T) {
	const open, closed = "failed job_failed", "ended"
	other := func(next Job, notes JobNotes) func(*Facts, *JobFacts) {
		return func(f *Facts, _ *JobFacts) { f.Jobs = append(f.Jobs, &JobFacts{Job: &next, JobNotes: notes}) }
	}
	failedChange := func(state JobState) func(*Facts, *JobFacts) {
		return func(f *Facts, j *JobFacts) { j.State, f.Changes = state, []Change{{Old: j.ID, Phase: ChangeFailed}} }
	}
	for name, c := range map[string]struct {
		do   func(*Facts, *JobFacts)
		want string
	}{
		"a month later":             {func(f *Facts, _ *JobFacts) { f.Now += 30 * 86_400_000 }, open},
		"dismissed":                 {func(_ *Facts, j *JobFacts) { j.Dismissed = true }, closed},
		"resumed":                   {other(Job{Origin: "j", Started: noon}, JobNotes{}), closed},
		"restored by another name":  {other(Job{Started: noon}, JobNotes{RestoredFrom: "j"}), closed},
		"other parameters":          {other(Job{Name: "clicks", Started: noon}, JobNotes{Parameters: "b"}), open},
		"submitted again":           {other(Job{Name: "clicks", Started: noon}, JobNotes{}), closed},
		"namesake beside it":        {other(Job{Name: "clicks", Started: noon - 50_000}, JobNotes{}), open},
		"namesake of another owner": {other(Job{Name: "clicks", Owner: "bob", Started: noon}, JobNotes{}), open},
		"about to be rolled back":   {func(_ *Facts, j *JobFacts) { j.Change = "c" }, closed},
		"of a dropped table":        {func(_ *Facts, j *JobFacts) { j.Name = TableJobPrefix + "t" }, closed},
		"no version can start":      {failedChange("STOPPED"), "failed change_failed"},
		"change ended by a user":    {failedChange("CANCELLED"), closed},
		"dismissed, with a slot":    {func(_ *Facts, j *JobFacts) { j.Dismissed, j.Slot = true, &SlotReading{} }, "ended slot_retains_log"},
	} {
		f, j := soundFacts()
		j.State, j.Ended = "FAILED", noon-1000
		c.do(f, j)
		if got := verdict(Judge(f).Jobs[0].Condition); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}

func TestHealthOfLiveJobs(t *testing.T) {
	rollback := func(reason string) func(*Facts, *JobFacts) {
		return func(f *Facts, j *JobFacts) {
			f.Changes = []Change{{Job: j.ID, Phase: ChangeRolledBack, Ended: noon, Reason: reason}}
		}
	}
	neighbour := func(node string, cores float64) func(*Facts, *JobFacts) {
		return func(f *Facts, j *JobFacts) {
			j.Usage = &JobUsage{Nodes: []JobNodeUsage{{TaskManager: "a", Cores: 1, Waiting: 0.5, NodeCores: 2}}}
			other := &JobUsage{Nodes: []JobNodeUsage{{TaskManager: node, Cores: cores, NodeCores: 2}}}
			f.Jobs = append(f.Jobs, &JobFacts{Job: &Job{ID: "other", Usage: other}})
		}
	}
	for name, c := range map[string]struct {
		do   func(*Facts, *JobFacts)
		want string
		lag  int64
	}{
		// Debezium kept its last lag while idle (DBZ-8885), and Paimon's grew (apache/paimon, pull request 4281).
		"idle after a late change": {func(_ *Facts, j *JobFacts) {
			j.Latency = &Latency{Millis: 3_600_000, Committed: noon - 7_200_000}
			j.Vertices[0].Operators = []Operator{{Received: noon - 3_600_000, Emitted: noon - 3_600_000}}
		}, "healthy", 0},
		// Flink's fetch lag froze in a blocked job (apache/paimon, report 4244).
		"blocked":             {func(_ *Facts, j *JobFacts) { j.UnreadSince = noon - 72_000 }, "degraded lagging", 72_000},
		"without checkpoints": {func(_ *Facts, j *JobFacts) { j.Checks = Checkpoints{} }, "healthy", UnknownLag},
		"bounded":             {func(_ *Facts, j *JobFacts) { j.UnreadSince, j.Progress = noon-72_000, &InputProgress{} }, "healthy", 72_000},
		"dead target": {func(_ *Facts, j *JobFacts) { j.Delivery = &Delivery{CommitLag: 72_000, SinkError: "refused"} },
			"stalled sink_failing lagging", 72_000},
		"rescaling": {func(_ *Facts, j *JobFacts) { j.State, j.Changed = "DEPLOYING", noon-500 }, "starting", 500},
		"no slots":  {func(_ *Facts, j *JobFacts) { j.State = "WAITING_FOR_SLOTS" }, "stalled no_slots", 5000},
		"stuck change": {func(f *Facts, j *JobFacts) { f.Changes = []Change{{ID: "c", Old: j.ID, Began: noon - 60_000}} },
			"stalled change_stuck", 0},
		"computing a table": {func(f *Facts, j *JobFacts) {
			f.Changes = []Change{{ID: "c", Job: j.ID, Kind: "tables", Phase: "verifying"}}
		},
			"healthy", 0},
		"silent split": {func(_ *Facts, j *JobFacts) { j.Vertices[0].Subtasks[0].Splits[0].Moved = noon - 90_000 },
			"degraded watermark_held", 90_000},
		"rolled back":         {rollback("it failed"), "degraded change_rolled_back", 0},
		"cancelled change":    {rollback(ChangeCancelled + " by ann"), "healthy", 0},
		"busy neighbour":      {neighbour("a", 0.9), "degraded busy_neighbour", 0},
		"small neighbour":     {neighbour("a", 0.2), "healthy", 0},
		"busy job elsewhere":  {neighbour("b", 2), "healthy", 0},
		"locked source table": {func(_ *Facts, j *JobFacts) { j.SourceWaits = []string{"t waits"} }, "degraded source_blocked", 0},
		"slot awaits a transaction": {func(_ *Facts, j *JobFacts) { j.Vertices[0].Subtasks[0].Splits[0].Lag = &Lag{CreatesSlot: true} },
			"degraded source_blocked", 0},
		"new slot": {func(_ *Facts, j *JobFacts) {
			s := &j.Vertices[0].Subtasks[0]
			s.Started, s.Splits[0].Lag = noon-500, &Lag{CreatesSlot: true}
		}, "healthy", 0},
		"function blocks its source": {func(_ *Facts, j *JobFacts) {
			s := &j.Vertices[0].Subtasks[0]
			s.Busy, s.Recent.Read, s.Splits[0].Moved = 1, 0, noon-90_000
		}, "degraded bottleneck", 0},
		"types not checked": {func(_ *Facts, j *JobFacts) { j.Vertices[0].Subtasks[0].Splits[0].Lag = &Lag{TypesUnchecked: true} },
			"degraded source_unchecked", 0},
		"large slot": {func(_ *Facts, j *JobFacts) { j.Delivery = &Delivery{RetainedLog: new(int64(muchLog))} },
			"degraded slot_retains_log", 0},
		"hot key in one of two subtasks": {func(_ *Facts, j *JobFacts) {
			s := j.Vertices[2].Subtasks
			j.Vertices[1].Subtasks[0].Backpressured, s[1].Busy, s[1].Recent.RecordsIn, s[0].Recent.RecordsIn = 0.8, 1, 900, 100
		}, "degraded skew", 0},
	} {
		f, j := soundFacts()
		c.do(f, j)
		d := Judge(f).Diagnoses[0]
		if h := d.Health; verdict(h) != c.want || h.Lag != c.lag || len(h.Causes) > 0 && d.Answer != h.Causes[0] {
			t.Errorf("%s: %s with the lag %d, want %s with %d: %+v", name, verdict(h), h.Lag, c.want, c.lag, d.Answer)
		}
		if w := watchOf(f, nil); (len(w.Wrong) > 0 && w.Wrong[0].Job == j.ID) != (len(d.Health.Causes) > 0) {
			t.Errorf("%s: the overview disagrees: %+v", name, w.Wrong)
		}
	}
}

func TestSlowCancellationPointsToAFunction(t *testing.T) {
	for state, want := range map[JobState]bool{"CANCELLING": true, "FAILING": true, "DEPLOYING": false} {
		f, j := soundFacts()
		j.State = state
		if a := Judge(f).Diagnoses[0].Answer; strings.Contains(a.More, "task.cancellation.timeout") != want {
			t.Errorf("%s: %+v", state, a)
		}
	}
}

func tableIn(name, state string, age flow.Time) TableFacts {
	return TableFacts{TableHealth: TableHealth{Name: name, ShortName: name, Job: "j", State: state, Refreshed: noon - age}}
}

func TestHealthOfTables(t *testing.T) {
	for name, c := range map[string]struct {
		do   func(*TableFacts, *JobFacts)
		want string
		lag  int64
	}{
		"idle beside a failed table": {func(*TableFacts, *JobFacts) {}, "healthy", 0},
		"rows await a checkpoint": {func(_ *TableFacts, j *JobFacts) { j.Vertices[0].Operators = []Operator{{Emitted: noon}} },
			"healthy", 5000},
		"above a failed table": {func(t *TableFacts, _ *JobFacts) { t.State, t.Inputs = "STALE", []string{"bad", "t"} },
			"stalled table_stale", 60_000},
		"its job waits":  {func(_ *TableFacts, j *JobFacts) { j.State = "WAITING_FOR_SLOTS" }, "stalled no_slots", 5000},
		"being replaced": {func(t *TableFacts, j *JobFacts) { t.State, t.Settling, j.State = "STALE", true, "CANCELLED" }, "starting", 9000},
		"suspended":      {func(t *TableFacts, _ *JobFacts) { t.State = "SUSPENDED" }, "suspended", 9000},
		"damaged":        {func(t *TableFacts, _ *JobFacts) { t.State, t.Reason = "UNKNOWN", "gone" }, "stalled table_unreadable", 0},
		// Flink CDC made the lag of a snapshot -1 (FLINK-35298). Materialize called a view hydrated too early (its report 25518).
		"filling": {func(t *TableFacts, _ *JobFacts) { t.State = "FILLING" }, "starting", UnknownLag},
		// QuestDB showed a view as valid whose schedule had stopped (its report 7577).
		"overdue": {func(t *TableFacts, _ *JobFacts) { t.State, t.Scheduled = "STALE", true }, "stalled table_stale", 9000},
	} {
		f, j := soundFacts()
		j.Name, f.Tables = TableJobPrefix+"t", []TableFacts{tableIn("t", "RUNNING", 9000), tableIn("bad", "FAILED", 60_000)}
		c.do(&f.Tables[0], j)
		if h := Judge(f).Tables[0].Condition; verdict(h) != c.want || h.Lag != c.lag {
			t.Errorf("%s: %s with the lag %d, want %s with %d", name, verdict(h), h.Lag, c.want, c.lag)
		}
	}
}

func TestCausesHaveStepsAndRulesHaveCauses(t *testing.T) {
	page, err := os.ReadFile("../docs/operate/alerts.md")
	if err != nil {
		t.Fatal(err)
	}
	sections := map[string]string{}
	for text := range strings.SplitSeq(string(page), "\n## ") {
		sections[strings.ToLower(strings.ReplaceAll(firstLine(text), " ", "-"))] = text
	}
	for code, c := range causes {
		if !strings.Contains(sections[c.section], "`"+code+"`") {
			t.Errorf("the section %s does not name %s", c.section, code)
		}
	}
	rules, err := os.ReadFile("../docs/alerts.yml")
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range regexp.MustCompile(`(?s)cause="(\w+)".*?runbook_url: (\S+)`).FindAllStringSubmatch(string(rules), -1) {
		if runbook+causes[m[1]].section != m[2] {
			t.Errorf("the rule for %s links to %s", m[1], m[2])
		}
	}
}

// fakeWithFailedTable is a cluster whose first job has a table that has failed at a row.
type fakeWithFailedTable struct{ *fakeCluster }

func (fakeWithFailedTable) JobNotes() map[string]JobNotes { return nil }

func (f fakeWithFailedTable) TableFacts(context.Context) []TableFacts {
	t := tableIn("payroll", "FAILED", 0)
	t.Job, t.Reason = f.jobs[0].ID, "a salary does not fit"
	return []TableFacts{t}
}

func TestReasonOfTableNeedsRightToRecords(t *testing.T) {
	u, f := newUsers(t, ""), newFake("a")
	s := u.serve(t, f, func(c *Config) { c.Cluster = fakeWithFailedTable{f} })
	for _, path := range []string{"/weir/v1/diagnosis", "/weir/v1/watch"} {
		for _, name := range []string{"viewer", "owner"} {
			_, text := u.do(t, s, name, "GET", path, "")
			if !strings.Contains(text, "payroll") || strings.Contains(text, "salary") != (name == "owner") {
				t.Errorf("%s gives %s: %s", path, name, text)
			}
		}
	}
}

func TestAnswerHasTheDriversLastAttempt(t *testing.T) {
	j := &Job{State: "FAILED", Reason: "failed to connect:\n\tno TLS\n\twrong password\ngoroutine 1\n\tmain.go"}
	if got := Diagnose(j, noon).Answer.Text; got != "This job has failed: failed to connect: wrong password" {
		t.Error(got)
	}
}

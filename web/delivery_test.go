package web

import (
	"strings"
	"testing"
)

func TestDiagnosisNamesSinksThatDoNotCommit(t *testing.T) {
	const now = 1_000_000
	for want, d := range map[string]Delivery{
		"no bottleneck": {CommitLag: 900, Sink: "JDBC", CommitDue: now - 100},
		"has waited 25 s for a commit of its sink JDBC":       {CommitLag: 26_000, Sink: "JDBC", CommitDue: now - 25_000},
		"cannot write to its sink JDBC: refused":              {CommitLag: 900, Sink: "JDBC", SinkError: "refused\nagain"},
		"The oldest record that is not committed is 40 s old": {CommitLag: 40_000},
	} {
		a := Diagnose(&Job{State: "RUNNING", Delivery: &d}, now).Answer
		if !strings.Contains(a.Text+" "+a.More, want) {
			t.Errorf("%+v: the answer lacks %q: %+v", d, want, a)
		}
	}
}

func TestDiagnosisNotesALagBeyondTheInterval(t *testing.T) {
	const now = 1_000_000
	hanging := []Checkpoint{{ID: 9, Status: InProgress, Triggered: now - 14_000, Subtasks: 1}}
	for want, c := range map[string]Checkpoints{
		"This job has no bottleneck.":  {Settings: CheckpointSettings{Interval: 60_000}},
		"This job lags.":               {Settings: CheckpointSettings{Interval: 1000}},
		"waited 14 s for checkpoint 9": {Settings: CheckpointSettings{Interval: 1000}, History: hanging},
	} {
		d := (&Facts{Now: now}).diagnose(&JobFacts{Job: &Job{State: "RUNNING", Delivery: &Delivery{CommitLag: 15_000}}, Checks: c})
		if !strings.Contains(d.Answer.Text+" "+d.Answer.More, want) {
			t.Errorf("the answer lacks %q: %+v", want, d.Answer)
		}
	}
}

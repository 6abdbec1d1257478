package jars

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/checkpoint/inspect"
	"github.com/weirstream/weir/state"
)

type takenStates struct{ tables, entries int }

func (t *takenStates) table(exportedTable, *state.SnapshotFile, state.Section) error {
	t.tables++
	return nil
}

func (t *takenStates) entry(int, []byte) error {
	t.entries++
	return nil
}

// Each refusal names an operator, which the plan then gets.
func TestExportDropsNoOperator(t *testing.T) {
	from, err := inspect.Open("testdata/savepoint-0.4")
	if err != nil {
		t.Fatal(err)
	}
	p := &plan{}
	for range 4 {
		_, err := readSaved(from, p, new(takenStates))
		_, id, refused := strings.Cut(fmt.Sprint(err), "the program has no operator ")
		if !refused {
			t.Fatalf("with %d of 4 operators: %v", len(p.Vertices), err)
		}
		p.Vertices = append(p.Vertices, vertex{UID: id[:32], Operators: []string{id[:32]}})
	}
	var taken takenStates
	saved, err := readSaved(from, p, &taken)
	if err != nil {
		t.Fatal(err)
	}
	job := saved.forFlink()
	if source := job.Operators[0]; taken != (takenStates{2, 4}) || job.Checkpoint != 4 || len(source.Coordinator) != 1 || source.Groups != 4 {
		t.Errorf("took %+v for %+v", taken, job)
	}
}

func TestExportRefusesInFlightRecords(t *testing.T) {
	from, err := inspect.Open("testdata/savepoint-0.4")
	if err != nil {
		t.Fatal(err)
	}
	from.Vertices[1].Subtasks[0].InFlight = 1
	if _, err := readSaved(from, &plan{}, new(takenStates)); !strings.Contains(fmt.Sprint(err), "in-flight records") {
		t.Errorf("got %v", err)
	}
}

// The job is a source, an operator and a sink with state.
func TestWhichVerticesAreFinishedOnFlink(t *testing.T) {
	for _, c := range []struct {
		name, ended, headOfSink string
		stopped                 bool
		want                    []bool
	}{
		{"all have ended", "abc", "", true, []bool{true, true, true}},
		{"a drained source continues", "bc", "", true, []bool{false, false, false}},
		{"the sink may have to commit", "abc", "", false, []bool{true, true, false}},
		{"it shares its chain on Flink", "abc", "b", false, []bool{true, false, false}},
	} {
		p := &plan{Edges: []edge{{From: 0, To: 1}, {From: 1, To: 2}}, OnFlink: map[string]flinkOperator{"c": {Head: c.headOfSink}}}
		j := savedJob{plan: p, stopped: c.stopped, operators: map[string]*savedOperator{}}
		for _, id := range []string{"a", "b", "c"} {
			p.Vertices = append(p.Vertices, vertex{UID: id, Operators: []string{id}, Source: id == "a", Sink: id == "c"})
			j.operators[id] = &savedOperator{ended: strings.Contains(c.ended, id), hasEntries: id == "c"}
		}
		if got := j.finished(); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", c.name, got, c.want)
		}
	}
}

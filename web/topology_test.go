package web

import (
	"fmt"
	"testing"
)

// manyTables are filling in one job. Each has a window, and a filter that drops all rows.
func manyTables(n int) *Facts {
	f, j := soundFacts()
	window, sink := j.Vertices[1], j.Vertices[2]
	j.Vertices, j.Edges = j.Vertices[:1], nil
	for i := range n {
		name := fmt.Sprint("t", i)
		window.ID, window.Operators = "window of "+name, []Operator{{Name: "filter of " + name, Received: noon}}
		sink.ID, sink.Writes = name, []string{name}
		j.Vertices = append(j.Vertices, window, sink)
		j.Edges = append(j.Edges, Edge{From: "0", To: window.ID}, Edge{From: window.ID, To: sink.ID})
		f.Tables = append(f.Tables, tableIn(name, "FILLING", 0))
	}
	return f
}

func TestDiagnosisOfTableOmitsOtherTables(t *testing.T) {
	f := manyTables(3)
	f.Jobs[0].Edges = append(f.Jobs[0].Edges, Edge{From: "t0", To: "window of t2"})
	judged := Judge(f)
	d := judged.Diagnoses[0]
	d.NarrowTo(&judged.Tables[2])
	if ends := d.DeadEnds; len(ends) != 2 || ends[0].Subject != "filter of t0" || ends[1].Subject != "filter of t2" || len(d.Waits) != 2 {
		t.Errorf("%+v\n%+v", ends, d.Waits)
	}
}

func TestJudgementGrowsLinearly(t *testing.T) {
	allocations := func(tables int) float64 {
		f := manyTables(tables)
		return testing.AllocsPerRun(3, func() { Judge(f) })
	}
	if few, many := allocations(40), allocations(400); many > 12*few {
		t.Errorf("40 tables take %v allocations, and 400 take %v", few, many)
	}
}

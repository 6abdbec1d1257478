package web

import "testing"

// TestWayGoesOnInAnotherTrace: a record that was merged is followed through the result, and not through the other record's past.
func TestWayGoesOnInAnotherTrace(t *testing.T) {
	own := []Span{ // the clock of the second process is behind
		{Trace: "1", ID: "b", Parent: "a", Children: 1}, {Trace: "1", ID: "a", Children: 1},
		{Trace: "1", ID: "m", Parent: "b", IntoTrace: "2", IntoSpan: "r", Waited: 5},
	}
	other := []Span{{Trace: "2", ID: "x", Children: 1}, {Trace: "2", ID: "r", Parent: "x", Children: 1, Waited: 9}, {Trace: "2", ID: "s", Parent: "r"}}
	for known, want := range []string{"ab", "ab", "abr", "abrs"} {
		way, got := wayOf(own, func(string) []Span { return other[:known] }), ""
		for _, s := range way.Spans {
			got += s.ID
		}
		if got != want || way.Complete != (known == 3) || known > 1 && way.Spans[2].Waited != 5 {
			t.Errorf("with %d spans of the other trace: %+v, want %s", known, way, want)
		}
	}
}

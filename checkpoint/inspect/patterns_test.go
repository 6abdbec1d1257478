package inspect

import "testing"

func TestLimitOfShownEvents(t *testing.T) {
	for matches, omitted := range map[int]int{10_000: 0, 10_001: 1} { // of one event each
		m := storedMatches{
			Events: make([]storedEvent, 1),
			Nodes:  []struct{ Previous, Event, Stage int }{{Previous: -1}},
			Runs:   make([]struct{ Path storedPath }, matches),
		}
		var shown shownKey
		if err := shown.add("", &m); err != nil || len(shown.PartialMatches) != 10_000 || shown.Omitted != omitted {
			t.Errorf("of %d matches, %d are shown and %d omitted: %v", matches, len(shown.PartialMatches), shown.Omitted, err)
		}
	}
}

package scanturn

import "testing"

func TestBlockedScansLoseTheirTurns(t *testing.T) {
	var ends []func()
	for range cap(cores) + 1 { // the last one begins only because the first has timed out
		ends = append(ends, Begin())
	}
	for _, end := range append(ends, ends...) {
		end()
	}
	if len(cores) != 0 {
		t.Errorf("%d turns are left", len(cores))
	}
}

package actors

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"
)

func TestEventsSurviveLostRepeatedAndReorderedSegments(t *testing.T) {
	for seed := range uint64(10) {
		random := rand.New(rand.NewPCG(seed, 0))
		var ends [2]eventLink
		var sent, got [2][][]byte
		var due []func()
		for i := range ends {
			ends[i].later = func(f func()) { due = append(due, f) }
			ends[i].transmit = func(m eventSegment) {
				for range random.IntN(3) {
					due = append(due, func() { got[i] = append(got[i], ends[1-i].receive(m)...) })
				}
			}
			for n, size := range []int{0, 1, 1, 127, 128, 5000, maxSegment + 1} {
				event := bytes.Repeat([]byte{byte(n)}, size)
				due = append(due, func() { sent[i] = append(sent[i], event); ends[i].Send(event) })
			}
		}
		for len(due) > 0 {
			at := random.IntN(len(due))
			next := due[at]
			due = slices.Delete(due, at, at+1)
			next()
		}
		for i := range ends {
			if !ends[i].Flushed() || !slices.EqualFunc(sent[i], got[i], bytes.Equal) {
				t.Fatalf("seed %d: end %d has sent %d events, and %d others have arrived", seed, i, len(sent[i]), len(got[i]))
			}
		}
	}
}

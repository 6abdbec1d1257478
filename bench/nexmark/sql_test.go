package nexmark

import (
	"testing"

	"github.com/weirstream/weir/bench/runner"
)

// The queries in SQL give the rows of the plain programs.
func TestSQL(t *testing.T) {
	for query := range scores {
		if query == "q12" { // it follows the clock
			continue
		}
		t.Run(query, func(t *testing.T) {
			r := &runner.Request{Query: query, Events: 30_000, Seed: 7, Rate: 1_000, Parallelism: 2}
			var a, want runner.Answer
			if err := runSQL(r, &a); err != nil {
				t.Fatal(err)
			}
			if err := runLoop(r, &want); err != nil {
				t.Fatal(err)
			}
			if a.Count != want.Count || a.Hash != want.Hash {
				t.Errorf("%d rows, %s; want %d, %s", a.Count, a.Hash, want.Count, want.Hash)
			}
		})
	}
}

// A run at a fixed rate gives the same rows, and latencies. A wrong column or unit would put the rows' times outside of the run.
func TestSQLPaced(t *testing.T) {
	for query := range timings {
		t.Run(query, func(t *testing.T) {
			r := &runner.Request{Query: query, Events: 30_000, Seed: 7, Rate: 1_000, Parallelism: 1, Offered: 1_000_000}
			var a, want runner.Answer
			if err := runSQL(r, &a); err != nil {
				t.Fatal(err)
			}
			r.Offered = 0
			if err := runLoop(r, &want); err != nil {
				t.Fatal(err)
			}
			if a.Count != want.Count || a.Hash != want.Hash {
				t.Errorf("%d rows, %s; want %d, %s", a.Count, a.Hash, want.Count, want.Hash)
			}
			if l := a.LatencyNanos; l == nil || l.P50 <= 0 {
				t.Errorf("latencies: %+v", l)
			}
		})
	}
}

// BenchmarkPlanning goes from the text of a query, of its views and of its table to a job that can be started.
func BenchmarkPlanning(b *testing.B) {
	f := Feed{Events: 1}
	to := newOutcome(f)
	src, err := newSource(f, to)
	if err != nil {
		b.Fatal(err)
	}
	for _, q := range queries {
		b.Run(q.name, func(b *testing.B) {
			for b.Loop() {
				if _, err := sqlJob(q.name, src, to); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

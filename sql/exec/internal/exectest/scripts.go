package exectest

import (
	"math/rand/v2"
	"slices"

	"github.com/weirstream/weir/flow"
	ot "github.com/weirstream/weir/operators/operatortest"
)

// Insertions returns a script of n inserted rows followed by the final watermark, and those rows.
func Insertions(input, n int, row func() string) (script []ot.Event, rows []string) {
	for range n {
		rows = append(rows, row())
		script = append(script, ot.Record(input, Inserted(rows[len(rows)-1]), 0))
	}
	return append(script, ot.Watermark(input, flow.MaxTime)), rows
}

// Changelog returns a script of n random insertions and deletions, and the rows that are left after it.
func Changelog(rng *rand.Rand, input, n int, row func() string) (script []ot.Event, live []string) {
	for i := range n {
		if at := rng.IntN(2*len(live) + 3); at < len(live) { // delete with a probability just under a half
			script = append(script, ot.Record(input, Deleted(live[at]), flow.Time(i)))
			live = slices.Delete(live, at, at+1)
			continue
		}
		r := row()
		live = append(live, r)
		script = append(script, ot.Record(input, Inserted(r), flow.Time(i)))
	}
	return script, live
}

// Interleaved returns the events of both scripts, alternately.
func Interleaved(a, b []ot.Event) (all []ot.Event) {
	for i := range max(len(a), len(b)) {
		if i < len(a) {
			all = append(all, a[i])
		}
		if i < len(b) {
			all = append(all, b[i])
		}
	}
	return all
}

// Inserts returns a script that inserts rows into input 0.
func Inserts(rows ...string) (script []ot.Event) {
	for _, r := range rows {
		script = append(script, ot.Record(0, Inserted(r), 0))
	}
	return script
}

// Retraction returns an event that deletes a row from input 0.
func Retraction(row string) ot.Event { return ot.Record(0, Deleted(row), 0) }

// OneRow returns an event for an operator from InBatches: a batch of one inserted row.
func OneRow(input int, row string) ot.Event { return ot.Record(input, []Change{Inserted(row)}, 0) }

// Churn returns a script for InBatches with n changes in small batches. The set of rows grows and then shrinks. Some
// retractions are of rows that were never inserted.
func Churn(rng *rand.Rand, input, n int, row func() string) (script []ot.Event) {
	var live []string
	var batch []Change
	for i := range n {
		switch {
		case rng.IntN(30) == 0: // a random row, which may not exist
			batch = append(batch, Deleted(row()))
		case len(live) > 0 && rng.IntN(n) < i: // ever more likely towards the end
			at := rng.IntN(len(live))
			batch, live = append(batch, Deleted(live[at])), slices.Delete(live, at, at+1)
		default:
			live = append(live, row())
			batch = append(batch, Inserted(live[len(live)-1]))
		}
		if rng.IntN(4) == 0 { // end the batch
			script, batch = append(script, ot.Record(input, batch, 0)), nil
		}
	}
	return script
}

// EveryTenth returns script with the events of between inserted after every tenth event.
func EveryTenth(script []ot.Event, between func(i int) []ot.Event) (all []ot.Event) {
	for i, e := range script {
		all = append(all, e)
		if i%10 == 9 {
			all = append(all, between(i)...)
		}
	}
	return all
}

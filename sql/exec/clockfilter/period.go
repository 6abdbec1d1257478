package clockfilter

import (
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

const (
	// horizon is how far ahead a change is found: 34 years. Beyond twice that, TIMESTAMPDIFF in seconds would overflow.
	horizon = 1 << 40
	// growth is the factor between the distances that are probed before the bisection.
	growth = 16
)

// periodFinder finds when the rows of a batch pass the filter. It probes all rows at once, each at a time of its own.
type periodFinder struct {
	enter, stay opspec.Filter // nil for true

	// from and until are the result, by row. A row passes from the first, up to but excluding the second. flow.MaxTime is never.
	from, until []flow.Time

	probe         column.Batch // the columns of the batch, and times
	times         []int64
	before        []flow.Time // the latest time at which a row is known not to have changed
	open, changed []int32
	entering      []int32
}

// find sets from and until for some rows of b, as of now.
func (f *periodFinder) find(b *column.Batch, rows []int32, now flow.Time) {
	f.times, f.before = rowdata.Resize(f.times, b.N), rowdata.Resize(f.before, b.N)
	f.from, f.until = rowdata.Resize(f.from, b.N), rowdata.Resize(f.until, b.N)
	f.probe.N, f.probe.Ops = b.N, b.Ops
	f.probe.Columns = append(append(f.probe.Columns[:0], b.Columns...), column.Column{Ints: f.times})
	for _, i := range rows {
		f.from[i], f.until[i] = now, flow.MaxTime
	}
	if f.stay != nil {
		f.firstTime(f.stay, false, rows, now, f.until)
	}
	if f.enter != nil {
		f.entering = slices.DeleteFunc(append(f.entering[:0], rows...), func(i int32) bool { return f.until[i] == now })
		f.firstTime(f.enter, true, f.entering, now, f.from)
	}
}

// firstTime sets at to the first time from now on at which a row's passing the condition equals want.
func (f *periodFinder) firstTime(condition opspec.Filter, want bool, rows []int32, now flow.Time, at []flow.Time) {
	f.open, f.changed = append(f.open[:0], rows...), f.changed[:0]
	for _, i := range rows {
		at[i], f.before[i] = flow.MaxTime, now-1
	}
	for ahead := flow.Time(0); ahead <= horizon && len(f.open) > 0; ahead = max(growth, ahead*growth) {
		for _, i := range f.open {
			f.times[i] = int64(now + ahead)
		}
		f.narrow(condition, want, f.open, at)
		f.open = slices.DeleteFunc(f.open, func(i int32) bool { return at[i] != flow.MaxTime })
	}
	f.changed = append(f.changed, rows...)
	for {
		f.changed = slices.DeleteFunc(f.changed, func(i int32) bool { return at[i] == flow.MaxTime || at[i] == f.before[i]+1 })
		if len(f.changed) == 0 {
			return
		}
		for _, i := range f.changed {
			f.times[i] = int64(f.before[i] + (at[i]-f.before[i])/2)
		}
		f.narrow(condition, want, f.changed, at)
	}
}

// narrow evaluates the condition at the time of each row, and moves one bound of the row's search there.
func (f *periodFinder) narrow(condition opspec.Filter, want bool, rows []int32, at []flow.Time) {
	passing := condition(&f.probe, rows)
	for _, i := range rows {
		passes := len(passing) > 0 && passing[0] == i
		if passes {
			passing = passing[1:]
		}
		if passes == want {
			at[i] = flow.Time(f.times[i])
		} else {
			f.before[i] = flow.Time(f.times[i])
		}
	}
}

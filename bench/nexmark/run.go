package nexmark

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/weirstream/weir/bench/runner"
	"github.com/weirstream/weir/stream"
)

// feedOf is what the request's events are.
func feedOf(r *runner.Request) (f Feed, err error) {
	of, err := r.Feed()
	if err != nil {
		return f, err
	}
	f = Feed{Config: Config{Seed: r.Seed, Rate: of.Rate}, Events: r.Events, Splits: of.Splits, Offered: r.Offered}
	for name, value := range r.Params {
		n, err := strconv.ParseInt(value, 10, 64)
		switch {
		case err != nil:
			return f, fmt.Errorf("parameter %s: %w", name, err)
		case name == "outOfOrder":
			f.OutOfOrder = n
		case name == "windowMillis" && n > 0 && n < math.MaxInt64/int64(time.Millisecond):
			f.Window = time.Duration(n) * time.Millisecond
		default:
			return f, fmt.Errorf("parameter %s=%s: there are outOfOrder, and windowMillis above 0", name, value)
		}
	}
	return f, nil
}

// Engines are Weir, and the same queries without an engine. Both have the generator alone, too.
func Engines() []runner.Engine {
	names := []string{generatorQuery}
	for _, q := range queries {
		names = append(names, q.name)
	}
	all := slices.Concat(names, sqlOnly)
	return []runner.Engine{
		{Name: "weir", Queries: names, Do: runJob}, {Name: "loop", Queries: all, Do: runLoop}, {Name: "sql", Queries: all, Do: runSQL},
	}
}

// generatorQuery makes the events and drops them.
const generatorQuery = "generator"

// runGenerator sums up the times of the events, so that they must be made.
func runGenerator(f Feed, a *runner.Answer) error {
	g, err := NewGenerator(f.Config)
	if err != nil {
		return err
	}
	var r Result
	each(g, f.Events, func(e *Event) { r.Add(1, uint64(e.Time())) })
	a.Give(r)
	return nil
}

// runLoop runs a query without an engine.
func runLoop(r *runner.Request, a *runner.Answer) error {
	f, err := feedOf(r)
	if err != nil || r.Query == generatorQuery {
		return orGenerator(f, a, err)
	}
	if f.Offered > 0 {
		return fmt.Errorf("the loop of %s takes all events at once", r.Query)
	}
	g, err := NewGenerator(f.Config)
	if err != nil {
		return err
	}
	run, ok := kernels[r.Query]
	if !ok {
		run = models[r.Query]
	}
	a.Give(run(g, f.Events))
	return nil
}

func orGenerator(f Feed, a *runner.Answer, err error) error {
	if err != nil {
		return err
	}
	return runGenerator(f, a)
}

// runJob runs a query on Weir.
func runJob(r *runner.Request, a *runner.Answer) error {
	f, err := feedOf(r)
	if err != nil || r.Query == generatorQuery {
		return orGenerator(f, a, err)
	}
	to := newOutcome(f)
	job, err := jobOf(r.Query, f, to)
	if err != nil {
		return err
	}
	return runTimed(r, job, to, a)
}

// runTimed runs the job of a query.
func runTimed(r *runner.Request, job *stream.Job, to *outcome, a *runner.Answer) error {
	if err := runner.RunJob(r, job, to.Outcome, a); err != nil {
		return err
	}
	if r.Query == "q12" { // without the wait for the last window, and the few milliseconds of a start
		a.WallNanos = min(a.WallNanos, int64(to.Times.Took()))
	}
	return nil
}

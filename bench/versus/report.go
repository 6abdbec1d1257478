package versus

import (
	"cmp"
	"errors"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/bench/internal/harness"
)

// rate is the events per CPU-second, or why there are none. c may be nil.
func (c *Cell) rate() harness.Value {
	switch {
	case c == nil:
		return harness.Value{}
	case c.LeftOut != "":
		return harness.Value{Absent: "left out"}
	case c.Error != "" || len(c.PerSecond) == 0:
		return harness.Value{Absent: "failed"}
	}
	return harness.Count.Of(c.PerCPUSecond...)
}

func (c *Cell) measured() bool { return c.rate().Unit != "" }

// ratio is how much more one engine does in a CPU-second than another, round by round.
func (r *Row) ratio(one, other string) harness.Value {
	a, b := r.Cells[one], r.Cells[other]
	if a.measured() && b != nil && b.LeftOut != "" {
		return b.rate()
	}
	var ratios []float64
	for i := 0; a.measured() && b.measured() && i < min(len(a.PerCPUSecond), len(b.PerCPUSecond)); i++ {
		ratios = append(ratios, a.PerCPUSecond[i]/b.PerCPUSecond[i])
	}
	return harness.Times.Of(ratios...)
}

// Failed is an error when a run failed, or gave other results than another engine's.
func (res *Result) Failed() (err error) {
	for _, row := range res.Rows {
		for _, c := range row.Cells {
			if c.Error != "" {
				err = errors.Join(err, errors.New(c.Error))
			}
		}
	}
	return err
}

// Report adds these tables, where NAME is that of the suite:
//
//	NAME          events per CPU-second of each engine
//	NAME/ENGINE   the ratios of an engine that has goals
//	NAME/latency  the 99.9th percentiles
//	NAME/details  wall-clock rates, memory, checkpoints and the other percentiles
func (res *Result) Report(r *harness.Report, s *Suite) {
	for _, row := range res.Rows {
		for _, e := range s.Engines {
			r.Add(s.Name, row.Query, e.Name, row.Cells[e.Name].rate())
		}
	}
	for _, e := range s.Engines {
		r.Add(s.Name, "generating the events alone", e.Name, harness.Count.Of(res.Generator[e.Name]...))
	}
	res.ratios(r, s)
	for _, row := range res.Rows {
		row.latencies(r, s)
		row.details(r, s)
	}
	for _, e := range res.Engines {
		if !strings.Contains(e.Version, runtime.Version()) { // the run has Weir's commit
			r.Notef("%s %s.", e.Engine, e.Version)
		}
	}
	for _, why := range res.Skipped {
		r.Notef("Skipped: %s.", why)
	}
}

// ratios adds a column for each pair of engines with a goal. A geometric mean needs a run of all queries.
func (res *Result) ratios(r *harness.Report, s *Suite) {
	of := func(g Goal) string { return cmp.Or(g.Of, s.Engines[0].Name) }
	query := func(row *Row) *Query {
		return &s.Queries[slices.IndexFunc(s.Queries, func(q Query) bool { return q.Name == row.Query })]
	}
	for _, row := range res.Rows {
		for _, g := range s.Goals {
			v := row.ratio(of(g), g.Than)
			for _, other := range s.Goals {
				if of(other) == of(g) && other.Than == g.Than && other.Queries(query(row)) {
					v.Least = other.Each
				}
			}
			r.Add(s.Name+"/"+of(g), row.Query, "times "+g.Than, v)
		}
	}
	for _, g := range s.Goals {
		var ratios []float64
		for _, row := range res.Rows {
			if v := row.ratio(of(g), g.Than); g.Queries(query(row)) && v.Median > 0 {
				ratios = append(ratios, v.Median)
			}
		}
		if g.Geometric > 0 && len(ratios) > 0 && len(res.Rows) == len(s.Queries) && res.Failed() == nil {
			r.Add(s.Name+"/"+of(g), "geometric mean", "times "+g.Than, harness.Times.Of(harness.GeometricMean(ratios)).AtLeast(g.Geometric))
		}
	}
}

func nanos(n int64) harness.Value { return harness.Duration(time.Duration(n)) }

func (r *Row) latencies(to *harness.Report, s *Suite) {
	var own float64
	var others []float64
	for i, e := range s.Engines {
		c := r.Cells[e.Name]
		if c == nil || c.LatencyNanos == nil {
			continue
		}
		v := nanos(c.LatencyNanos.P999)
		if i == 0 {
			own, v.Most = v.Median, s.Latency.Seconds()
		} else if !strings.HasPrefix(e.Name, s.Engines[0].Name) { // weir-sql is no other engine
			others = append(others, v.Median)
		}
		to.Add(s.Name+"/latency", r.Query, "events per second", harness.Count.Of(float64(c.Offered)))
		to.Add(s.Name+"/latency", r.Query, e.Name, v)
	}
	if s.Latency > 0 && own > 0 && len(others) > 0 {
		to.Add(s.Name+"/latency", r.Query, "best other / "+s.Engines[0].Name, harness.Times.Of(slices.Min(others)/own).AtLeast(10))
	}
}

func (r *Row) details(to *harness.Report, s *Suite) {
	add := to.Table(s.Name+"/details", "events per second", "peak memory", "median checkpoint", "p50", "p99", "longest")
	for _, e := range s.Engines {
		c := r.Cells[e.Name]
		if !c.measured() {
			continue
		}
		values := []harness.Value{harness.Count.Of(c.PerSecond...), harness.Bytes.Of(float64(c.RSSBytes)), {}}
		if len(c.CheckpointNanos) > 0 {
			values[2] = nanos(harness.Median(c.CheckpointNanos))
		}
		if l := c.LatencyNanos; l != nil {
			values = append(values, nanos(l.P50), nanos(l.P99), nanos(l.Max))
		}
		add(r.Query+", "+e.Name, values...)
	}
}

package versus

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/weirstream/weir/bench/chart"
)

// Facts are what a report says of the machine that this runs on.
func Facts() map[string]string {
	m := map[string]string{"cores": strconv.Itoa(runtime.NumCPU()), "os": runtime.GOOS + "/" + runtime.GOARCH, "go": runtime.Version()}
	if v := field("/proc/cpuinfo", "model name"); v != "" {
		m["cpu"] = v
	}
	if v := field("/proc/meminfo", "MemTotal"); v != "" {
		m["memory"] = v
	}
	return m
}

// field is the value of the first line "name: value" of a file; "" for none.
func field(file, name string) string {
	f, err := os.Open(file)
	if err != nil {
		return ""
	}
	defer f.Close()
	lines := bufio.NewScanner(f)
	for lines.Scan() {
		if k, v, ok := strings.Cut(lines.Text(), ":"); ok && strings.TrimSpace(k) == name {
			return strings.TrimSpace(v)
		}
	}
	return ""
}

// short is a number with its unit, such as 3.14 M.
func short(v float64) string {
	switch {
	case v >= 1e6:
		return fmt.Sprintf("%.3g M", v/1e6)
	case v >= 1e3:
		return fmt.Sprintf("%.3g K", v/1e3)
	}
	return fmt.Sprintf("%.3g", v)
}

// others are the engines that the first one of a suite is compared with, in its order.
func (r *Result) others(s *Suite) (first string, others []string) {
	for i := range s.Engines {
		name := s.Engines[i].Name
		if i == 0 {
			first = name
			continue
		}
		if slices.ContainsFunc(r.Rows, func(row *Row) bool { return row.Cells[name] != nil }) {
			others = append(others, name)
		}
	}
	return first, others
}

// Print writes the tables, and whether the goals were met.
func (r *Result) Print(w io.Writer, s *Suite) {
	fmt.Fprintf(w, "\n%s\n%s\n", r.Title, Words(r.Machine))
	fmt.Fprintf(w, "%s\n\n", Words(r.Settings))
	r.speeds(w, s)
	r.generators(w)
	r.sizes(w, s)
	r.latencies(w, s)
	for _, line := range r.Goals(s) {
		fmt.Fprintln(w, line)
	}
	for _, why := range r.Skipped {
		fmt.Fprintln(w, "SKIPPED:", why)
	}
}

// Words lists names and values in the order of the names.
func Words(m map[string]string) string {
	var all []string
	for k, v := range m {
		all = append(all, k+" "+v)
	}
	slices.Sort(all)
	return strings.Join(all, ", ")
}

func (r *Result) speeds(w io.Writer, s *Suite) {
	first, others := r.others(s)
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintf(t, "\tevents\t%s/CPU-s\twall/s\t", first)
	for _, o := range others {
		fmt.Fprintf(t, "%s\twall/s\ttimes\t(spread)\t", o)
	}
	fmt.Fprintln(t)
	for _, row := range r.Rows {
		fmt.Fprintf(t, "%s\t%s\t%s\t", row.Query, short(float64(row.Events)), row.Cells[first].speeds())
		for _, o := range others {
			ratio, ok := row.ratio(first, o)
			if !ok {
				fmt.Fprintf(t, "%s\t\t\t", row.Cells[o].speeds())
				continue
			}
			fmt.Fprintf(t, "%s\t%.2f\t(%.2f-%.2f)\t", row.Cells[o].speeds(), ratio.Median, ratio.Min, ratio.Max)
		}
		fmt.Fprintln(t)
	}
	t.Flush()
}

// speeds are events per CPU-second and per second.
func (c *Cell) speeds() string {
	switch {
	case c == nil:
		return "-\t-"
	case c.none() != "":
		return c.none() + "\t-"
	}
	return short(SpreadOf(c.PerCPUSecond).Median) + "\t" + short(SpreadOf(c.PerSecond).Median)
}

// none is why there are no numbers, in a word or two; "" where there are some.
func (c *Cell) none() string {
	switch {
	case c.LeftOut != "":
		return "left out"
	case c.Error != "" || len(c.PerSecond) == 0:
		return "failed"
	}
	return ""
}

func (r *Result) generators(w io.Writer) {
	var all []string
	for name, g := range r.Generator {
		all = append(all, fmt.Sprintf("%s %s/CPU-s (%s-%s)", name, short(g.Median), short(g.Min), short(g.Max)))
	}
	slices.Sort(all)
	if len(all) > 0 {
		fmt.Fprintf(w, "\nMaking the events alone (taken off nowhere): %s\n", strings.Join(all, ", "))
	}
}

func (r *Result) sizes(w io.Writer, s *Suite) {
	first, others := r.others(s)
	fmt.Fprintln(w, "\nMost resident memory, and the median checkpoint")
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', tabwriter.AlignRight)
	names := append([]string{first}, others...)
	fmt.Fprintf(t, "\t%s\t\n", strings.Join(names, "\t\t"))
	for _, row := range r.Rows {
		fmt.Fprintf(t, "%s\t", row.Query)
		for _, n := range names {
			c := row.Cells[n]
			if c == nil {
				fmt.Fprint(t, "-\t-\t")
				continue
			}
			fmt.Fprintf(t, "%d MB\t%s\t", c.RSSBytes>>20, medianDuration(c.CheckpointNanos))
		}
		fmt.Fprintln(t)
	}
	t.Flush()
}

func medianDuration(nanos []int64) string {
	if len(nanos) == 0 {
		return "-"
	}
	v := slices.Sorted(slices.Values(nanos))
	return round(v[len(v)/2])
}

// round is a duration with three digits or so.
func round(nanos int64) string {
	d := time.Duration(nanos)
	for unit := time.Second; unit >= time.Microsecond; unit /= 1000 {
		if d >= unit {
			return d.Round(unit / 100).String()
		}
	}
	return d.String()
}

func (r *Result) latencies(w io.Writer, s *Suite) {
	first, others := r.others(s)
	t := tabwriter.NewWriter(w, 0, 0, 2, ' ', tabwriter.AlignRight)
	any := false
	for _, row := range r.Rows {
		for _, n := range append([]string{first}, others...) {
			c := row.Cells[n]
			if c == nil || c.LatencyNanos == nil {
				continue
			}
			if !any {
				fmt.Fprintln(w, "\nLatency of results at half of what the slowest engine can do")
				fmt.Fprintln(t, "\toffered\t\tp50\tp99\tp99.9\tmax\t")
				any = true
			}
			l := c.LatencyNanos
			fmt.Fprintf(t, "%s\t%s/s\t%s\t%s\t%s\t%s\t%s\t\n", row.Query, short(float64(c.Offered)), n, round(l["p50"]), round(l["p99"]), round(l["p999"]), round(l["max"]))
		}
	}
	t.Flush()
	fmt.Fprintln(w)
}

// Goals says which goals were met, a line each.
func (r *Result) Goals(s *Suite) (lines []string) {
	first := s.Engines[0].Name
	for i := range s.Goals {
		g := &s.Goals[i]
		var ratios []float64
		var missed []string
		for k := range s.Queries {
			q := &s.Queries[k]
			at := slices.IndexFunc(r.Rows, func(row *Row) bool { return row.Query == q.Name })
			if at < 0 || !g.Queries(q) {
				continue
			}
			ratio, ok := r.Rows[at].ratio(cmp.Or(g.Of, first), g.Than)
			if !ok {
				continue
			}
			ratios = append(ratios, ratio.Median)
			if ratio.Median < g.Each {
				missed = append(missed, fmt.Sprintf("%s %.2f", q.Name, ratio.Median))
			}
		}
		if len(ratios) == 0 {
			continue
		}
		text := fmt.Sprintf("%s: %s, %d of them, against %s: each >= %g times, least %.2f", met(len(missed) == 0), g.What, len(ratios), g.Than, g.Each, slices.Min(ratios))
		if len(missed) > 0 {
			text += "; " + strings.Join(missed, ", ")
		}
		lines = append(lines, text)
		if g.Geometric > 0 {
			mean := geometricMean(ratios)
			lines = append(lines, fmt.Sprintf("%s: their geometric mean >= %g times: %.2f", met(mean >= g.Geometric), g.Geometric, mean))
		}
	}
	return lines
}

func met(ok bool) string {
	if ok {
		return "goal met"
	}
	return "GOAL MISSED"
}

// Failed is an error when a run failed, or gave other results than another engine's.
func (r *Result) Failed() error {
	var all []error
	for _, row := range r.Rows {
		for _, c := range row.Cells {
			if c.Error != "" {
				all = append(all, errors.New(c.Error))
			}
		}
	}
	return errors.Join(all...)
}

// ReadResult reads what Write has written to a directory.
func ReadResult(dir string, s *Suite) (*Result, error) {
	data, err := os.ReadFile(filepath.Join(dir, s.Name+".json"))
	if err != nil {
		return nil, fmt.Errorf("there is no earlier result to add to: measure without -add first (%w)", err)
	}
	r := &Result{}
	if err := json.Unmarshal(data, r); err != nil {
		return nil, fmt.Errorf("%s: %w", filepath.Join(dir, s.Name+".json"), err)
	}
	return r, nil
}

// goesWith reports an error if an earlier result was measured in another way.
func (r *Result) goesWith(earlier *Result) error {
	same := func(a, b Hello) bool { return a.Engine == b.Engine && a.Version == b.Version }
	if !maps.Equal(r.Machine, earlier.Machine) || !maps.Equal(r.Settings, earlier.Settings) || !slices.EqualFunc(r.Engines, earlier.Engines, same) {
		return fmt.Errorf("the earlier result is of another machine, other settings or other engines (%s; %s): measure everything anew",
			Words(earlier.Machine), Words(earlier.Settings))
	}
	return nil
}

// With is r and what an earlier result has of other queries.
func (r *Result) With(earlier *Result, s *Suite) *Result {
	both := *r
	both.Rows = nil
	for i := range s.Queries {
		is := func(row *Row) bool { return row.Query == s.Queries[i].Name }
		if k := slices.IndexFunc(r.Rows, is); k >= 0 {
			both.Rows = append(both.Rows, r.Rows[k])
		} else if k = slices.IndexFunc(earlier.Rows, is); k >= 0 {
			both.Rows = append(both.Rows, earlier.Rows[k])
		}
	}
	return &both
}

// Write writes NAME.json, NAME.txt and NAME.svg to a directory; or NAME-CURVE.svg for each curve.
func (r *Result) Write(dir string, s *Suite) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	data, err := json.MarshalIndent(r, "", "\t")
	if err != nil {
		return err
	}
	var text strings.Builder
	r.Print(&text, s)
	files := r.curves(s)
	if len(files) == 0 {
		files[".svg"] = r.chart(s)
	}
	files[".json"], files[".txt"] = append(data, '\n'), []byte(text.String())
	for name, b := range files {
		if err := os.WriteFile(filepath.Join(dir, r.Suite+name), b, 0o644); err != nil {
			return err
		}
	}
	return nil
}

func (r *Result) chart(s *Suite) []byte {
	first, others := r.others(s)
	bars := chart.Bars{
		Title: first + " against others: events per CPU-second, times as many", Note: r.Machine["cpu"] + ", " + r.Settings["cores"] + " of its cores",
		Y: "times as many", Log: true,
	}
	for _, row := range r.Rows {
		bars.Groups = append(bars.Groups, row.Query)
	}
	for _, o := range others {
		series := chart.BarSeries{Name: o}
		for _, row := range r.Rows {
			ratio, _ := row.ratio(first, o)
			series.Values, series.Low, series.High = append(series.Values, ratio.Median), append(series.Low, ratio.Min), append(series.High, ratio.Max)
		}
		bars.Series = append(bars.Series, series)
	}
	return bars.SVG()
}

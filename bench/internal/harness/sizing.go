package harness

import (
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/bench/chart"
)

// The columns of bench/steady that the page on sizing shows.
const cpuColumn, memoryColumn, latencyColumn = "CPU", "memory", "99th percentile"

// sizing generates a block from a table of bench/steady, whose rows are named "CASE: ENGINE".
func (g *generator) sizing(table string, figures Figures) string {
	switch {
	case len(figures) == 0:
		return "No figures are recorded for this comparison.\n"
	case table == "steady/nodes":
		return g.tables(figures)
	}
	var brief Figures // has a row for each case
	for _, column := range []string{cpuColumn, memoryColumn, latencyColumn} {
		for _, f := range figures {
			if name, engine, _ := strings.Cut(f.Row, ": "); f.Column == column && slices.Contains([]string{"Weir", "Flink"}, engine) {
				f.Row, f.Column = name, column+", "+engine
				brief.put(f)
			}
		}
	}
	text := g.tables(brief)
	if table == "steady/budgets" {
		return g.costOfLatency(figures) + "\n" + text
	}
	return text
}

// costOfLatency draws a line for each engine, and returns the link to the chart.
func (g *generator) costOfLatency(figures Figures) string {
	const file = resultsDir + "/steady-budgets.svg"
	lines := chart.Lines{Title: "CPU against latency, by buffer timeout", X: "latency in ms, 99th percentile", Y: "cores", LogX: true}
	engineOf := func(f Figure) string {
		_, engine, _ := strings.Cut(f.Row, ": ")
		return engine
	}
	for _, engine := range figures.distinct(engineOf) {
		s := chart.LineSeries{Name: engine}
		for _, f := range figures.where(func(f Figure) bool { return engineOf(f) == engine && f.Column == cpuColumn }) {
			if latency, ok := figures.Find(f.Table, f.Row, latencyColumn); ok {
				s.X, s.Y = append(s.X, 1000*latency.Median), append(s.Y, f.Median)
			}
		}
		lines.Series = append(lines.Series, s)
	}
	g.files[file] = string(lines.SVG())
	return fmt.Sprintf("![%s](../../%s)\n", lines.Title, file)
}

package harness

import (
	"strings"
	"testing"
)

func TestSizingPlotsEachEngine(t *testing.T) {
	r, g := &Report{Run: Run{ID: "a"}}, &generator{files: map[string]string{}}
	add := r.Table("steady/budgets", cpuColumn, latencyColumn)
	for i, row := range []string{"0 ms: Weir", "0 ms: Flink", "20 ms: Weir", "20 ms: Flink"} {
		add(row, Count.Of(float64(4-i)), Count.Of(float64(i+1)))
	}
	g.merge(r)
	text := g.block("sizing", "steady/budgets")
	if g.err != nil || !strings.Contains(text, "| 20 ms | 2 | 1 | 3 | 4 |") {
		t.Errorf("error %v, text:\n%s", g.err, text)
	}
	if svg := g.files[resultsDir+"/steady-budgets.svg"]; strings.Count(svg, "<polyline") != 2 {
		t.Errorf("the chart is:\n%s", svg)
	}
}

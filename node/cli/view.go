package cli

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/internal/units"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/local"
)

// view shows a running job: as a table that is drawn anew on a terminal, as a line now and then elsewhere.
type view struct {
	out      io.Writer
	terminal bool
	verbose  bool
	begun    time.Time
	drawn    int // lines of the last table
	meter    *meter
	// progress is nil unless the job is bounded. written is what the sinks of each subtask have taken.
	progress *actors.Progress
	written  map[flow.SubtaskID]int64

	mu       sync.Mutex // guards what events write
	lines    []string   // to be printed above the table
	failedAt flow.Time
}

// newView makes a view. A plain one draws no table, whatever out is.
func newView(out io.Writer, verbose, plain bool) *view {
	now := time.Now()
	return &view{out: out, verbose: verbose, begun: now, meter: newMeter(now), terminal: !verbose && !plain && isTerminal(out)}
}

// isTerminal reports whether out can move its cursor.
func isTerminal(out io.Writer) bool {
	f, ok := out.(*os.File)
	if !ok || os.Getenv("TERM") == "dumb" {
		return false
	}
	info, err := f.Stat()
	return err == nil && info.Mode()&os.ModeCharDevice != 0
}

// event takes what the actors tell; any goroutine calls it.
func (v *view) event(e actors.Event) {
	v.mu.Lock()
	defer v.mu.Unlock()
	switch e.Kind {
	case actors.RegionFailed:
		v.failedAt = e.Time
		v.lines = append(v.lines, "failed: "+secret.Scrub(e.Text))
	case actors.RegionRunning:
		if v.failedAt != 0 {
			v.lines = append(v.lines, fmt.Sprintf("recovered in %d ms: %s", e.Time-v.failedAt, e.Text))
			v.failedAt = 0
		}
	case actors.CheckpointDamaged:
		v.lines = append(v.lines, "damaged checkpoint: "+e.Text)
	case actors.CheckpointEnded:
		if v.verbose || strings.Contains(e.Text, "aborted") {
			v.lines = append(v.lines, e.Text)
		}
	case actors.JobChanged:
		if v.verbose {
			v.lines = append(v.lines, e.Text)
		}
	}
}

// note prints a line of the command's own.
func (v *view) note(s string) {
	v.mu.Lock()
	v.lines = append(v.lines, hinted(s))
	v.mu.Unlock()
	v.flush()
}

// flush prints what has gathered, in place of the table.
func (v *view) flush() {
	v.mu.Lock()
	lines := v.lines
	v.lines = nil
	v.mu.Unlock()
	if len(lines) == 0 {
		return
	}
	v.erase()
	for _, l := range lines {
		fmt.Fprintf(v.out, "%6.1fs  %s\n", time.Since(v.begun).Seconds(), l)
	}
}

// Terminal sequences. Without wrap a line is cut off at the right edge, so that the lines drawn are the lines there.
const (
	eraseUp         = "\r\x1b[%dA\x1b[J"
	noWrap, yesWrap = "\x1b[?7l", "\x1b[?7h"
)

func (v *view) erase() {
	if v.drawn > 0 {
		fmt.Fprintf(v.out, eraseUp, v.drawn)
		v.drawn = 0
	}
}

// show draws the table, or prints a line.
func (v *view) show(x *local.Execution) {
	v.written = x.Written()
	if p, ok := x.Progress(); ok {
		v.progress = &p
	}
	v.showReadings(x.Graph().Vertices, x.Subtasks(), x.Status())
}

func (v *view) showReadings(vertices []*jobgraph.Vertex, readings []actors.Reading, st actors.Status) {
	v.flush()
	now := time.Now()
	rows := v.meter.rows(vertices, v.withWritten(readings), now)
	text, bar := line(st, rows, now), ""
	if v.progress != nil {
		text, bar = text+", "+progressText(v.progress), progressBar(v.progress)+"\n"
	}
	if !v.terminal {
		fmt.Fprintf(v.out, "%6.1fs  %s\n", now.Sub(v.begun).Seconds(), text)
		return
	}
	names := make([]string, len(rows))
	for i, vertex := range vertices {
		names[i] = vertex.Name
	}
	width, _ := terminalSize(v.out)
	v.redraw(liveTable(names, rows, width) + bar +
		fmt.Sprintf("%s for %.0f s, %s, restarts %d\n", stateText(st), now.Sub(v.begun).Seconds(), lastCheckpoint(st, now), st.Restarts))
}

// withWritten counts what the sinks have taken as the output of subtasks that have inputs and send nothing on.
func (v *view) withWritten(readings []actors.Reading) []actors.Reading {
	readings = slices.Clone(readings)
	for i := range readings {
		if r := &readings[i]; r.Out == 0 && r.In > 0 {
			r.Out = v.written[r.Subtask]
		}
	}
	return readings
}

// redraw draws in place of what was drawn before. It is for terminals; elsewhere it prints one drawing below the other.
func (v *view) redraw(drawing string) {
	if !v.terminal {
		fmt.Fprint(v.out, drawing)
		return
	}
	v.erase()
	_, height := terminalSize(v.out)
	drawing = cutLines(drawing, height-1) // the cursor stands below
	fmt.Fprint(v.out, noWrap+drawing+yesWrap)
	v.drawn = strings.Count(drawing, "\n")
}

// cutLines leaves out the last lines of what is higher than n lines, and says so in the last one: what has scrolled out of a
// terminal cannot be drawn over.
func cutLines(drawing string, n int) string {
	lines := strings.SplitAfter(drawing, "\n")
	if last := len(lines) - 1; lines[last] == "" {
		lines = lines[:last]
	}
	if n < 2 || len(lines) <= n {
		return drawing
	}
	return strings.Join(lines[:n-1], "") + fmt.Sprintf("… and %d more lines: the terminal is too small\n", len(lines)-n+1)
}

// liveTable has a row for each vertex.
func liveTable(names []string, rows []vertexRow, width int) string {
	t := newTable("Vertex", "×", "In", "Out", "Rate/s", "Busy", "Backpress.", "Watermark", "Lag", "Late")
	front := newest(rows)
	for i, r := range rows {
		t.AppendRow(table.Row{names[i], r.subtasks, units.Count(r.in), units.Count(r.out), units.Count(int64(r.rate)), units.Percent(r.busy), units.Percent(r.blocked),
			watermark(r.watermark), lag(r.watermark, front), units.Count(r.late)})
	}
	alignRight(t, 2, 10)
	return t.fit(width, "Watermark", "Late", "Backpress.")
}

// stateText is a job's state, and why it is in it if that is known: what it waits for, say.
func stateText(st actors.Status) string {
	if st.Reason == "" {
		return st.State.String()
	}
	return fmt.Sprintf("%v (%s)", st.State, firstLine(secret.Scrub(st.Reason)))
}

// line is how a job stands, for logs.
func line(st actors.Status, rows []vertexRow, now time.Time) string {
	var made, late, rejected int64
	var rate, busy, blocked float64
	for _, r := range rows {
		made, rate = max(made, r.in, r.out), max(rate, r.rate)
		busy, blocked = max(busy, r.busy), max(blocked, r.blocked)
		late, rejected = late+r.late, rejected+r.rejected
	}
	s := fmt.Sprintf("%s, %s records, %s/s, busy %s, backpressured %s, %s, restarts %d", stateText(st), units.Count(made), units.Count(int64(rate)),
		units.Percent(busy), units.Percent(blocked), lastCheckpoint(st, now), st.Restarts)
	if late+rejected > 0 {
		s += fmt.Sprintf(", %s late, %s rejected", units.Count(late), units.Count(rejected))
	}
	return s
}

func lastCheckpoint(st actors.Status, now time.Time) string {
	if st.Completed == 0 || st.Last.ID == 0 {
		return "no checkpoint yet"
	}
	ago := now.Sub(st.Last.Ended.Std())
	return fmt.Sprintf("last checkpoint %v %s ago in %d ms, %s", st.Last.ID, units.Span(max(0, ago)), st.Last.Ended-st.Last.Started, units.Size(st.Last.Bytes))
}

// summary is the last word on a run.
func (v *view) summary(x *local.Execution, r *local.Result) {
	st := r.Status
	st.State, v.written = r.State, x.Written()
	v.total(x.Graph().Vertices, r.Subtasks, st, r.Duration)
}

// maxReasons are printed of the rejects of a vertex.
const maxReasons = 3

func (v *view) total(vertices []*jobgraph.Vertex, readings []actors.Reading, st actors.Status, took time.Duration) {
	v.flush()
	v.erase()
	rows := v.meter.rows(vertices, v.withWritten(readings), time.Now())
	t := newTable("Vertex", "×", "Records in", "Records out", "Late", "Rejected")
	for i, w := range rows {
		t.AppendRow(table.Row{vertices[i].Name, w.subtasks, units.Count(w.in), units.Count(w.out), w.late, w.rejected})
	}
	alignRight(t, 2, 6)
	width, _ := terminalSize(v.out)
	fmt.Fprint(v.out, t.fit(width, "Rejected", "Late"))
	for i, w := range rows {
		for step := range vertices[i].Steps {
			if n := w.lateBy[step]; n > 0 {
				fmt.Fprintf(v.out, "%s: %d records too late for it\n", vertices[i].Steps[step].Name, n)
			}
			if n := w.rejectedBy[step]; n > 0 {
				fmt.Fprintf(v.out, "%s: %d malformed records rejected\n", vertices[i].Steps[step].Name, n)
			}
		}
		for _, reason := range w.reasons[:min(maxReasons, len(w.reasons))] {
			fmt.Fprintf(v.out, "  such as %s\n", reason)
		}
	}
	fmt.Fprintf(v.out, "%v after %.1f s; checkpoints: %d completed, %d failed; restarts: %d\n", st.State, took.Seconds(), st.Completed, st.Failed, st.Restarts)
}

package cli

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

func init() { addClusterCommands(traceCommand) }

// traceEvery is the interval between requests for new spans.
const traceEvery = 300 * time.Millisecond

func traceCommand() *cobra.Command {
	var q web.TraceQuery
	var next bool
	var wait time.Duration
	c := &cobra.Command{
		Use: "trace JOB", Short: "Follow one record through a job", Args: takes(1, 1), ValidArgsFunction: completeJobs(liveJob),
		Long: "Follow the next record through a job. For each operator it passes, print the input, the output, the state of\n" +
			"its key and any wait. The trace ends when the result is visible to readers, when it has no result,\n" +
			"when the job ends, or after --wait.\n" +
			"While --key or --where search for a record, the sources format every record as text, which slows a busy job.",
	}
	c.Flags().StringVar(&q.Key, "key", "", "trace the next record with this key at the job's first keyed operator")
	c.Flags().StringVar(&q.Where, "where", "", `trace the next record that matches a condition, such as "bid.price > 100 and city = Oslo"`)
	c.Flags().BoolVar(&next, "next", false, "trace the next record, whatever it is (the default)")
	c.Flags().DurationVar(&wait, "wait", 2*time.Minute, "how long to wait for the trace to complete")
	c.MarkFlagsMutuallyExclusive("key", "next")
	return clusterCommand(c, groupJobs, func(s *session, args []string) error {
		j, err := s.job(args[0], liveJob)
		if err != nil {
			return err
		}
		ctx, cancel := context.WithTimeout(s.ctx, wait)
		defer cancel()
		way := &traceWay{s: s, seen: map[string]bool{}}
		q.Job, q.Request = j.ID, client.NewKey()
		err = way.follow(ctx, q)
		if s.flags.json && len(way.all) > 0 {
			return cmp.Or(s.print(web.SpanList{Found: way.trace, Spans: way.all, Complete: way.complete}, nil), err)
		}
		return err
	})
}

// traceWay holds the spans that have arrived for one record.
type traceWay struct {
	s        *session
	trace    string
	complete bool
	all      []web.Span
	seen     map[string]bool // by id of a step
	begun    int64           // of the first, in microseconds
}

// follow waits for a matching record, and then prints its spans until the trace is complete, the job has ended, or ctx is done.
func (w *traceWay) follow(ctx context.Context, q web.TraceQuery) error {
	var job web.Job // read before the spans, so that those of an ended job are final
	for {
		list, err := w.s.Traces(ctx, q)
		switch {
		case ctx.Err() != nil && w.trace == "":
			return fmt.Errorf("no source of %s has emitted a matching record: --next shows the fields and keys that records have, "+
				"--where matches any field, --wait waits longer", q.Job)
		case ctx.Err() != nil:
			fmt.Fprintln(w.s.errOut, w.unfinished())
			return nil
		case err != nil:
			return err
		case w.trace != "":
			w.take(list.Spans)
			if w.complete = list.Complete; w.complete {
				return nil
			}
		case list.Found != "":
			w.trace, q = list.Found, web.TraceQuery{Job: q.Job, Trace: list.Found}
			continue
		}
		if job.State.Terminal() {
			return w.interrupted(job)
		}
		select {
		case <-time.After(traceEvery):
		case <-ctx.Done():
		}
		job, _ = w.s.Job(ctx, q.Job) // the next request for spans reports a cluster that does not answer
	}
}

// interrupted returns the error for a job that has ended before the trace was complete.
func (w *traceWay) interrupted(j web.Job) error {
	what := "its sources emitted a matching record"
	if w.trace != "" {
		what = "the trace was complete"
	}
	return fmt.Errorf("job %s ended as %s before %s: %s", j.ID, j.State, what, cmp.Or(j.Reason, "trace it while it runs"))
}

// unfinished says where a record is whose trace is not complete.
func (w *traceWay) unfinished() string {
	for _, s := range w.all {
		if s.Outcome == string(flow.Waiting) && !slices.ContainsFunc(w.all, func(c web.Span) bool { return c.Parent == s.ID }) {
			return printableText(fmt.Sprintf("the record was last seen in %s: %s; raise --wait to wait longer", s.Name, s.Note))
		}
	}
	return "the record is still in flight, or the job has restarted; raise --wait to wait longer"
}

// take prints the steps that are new.
func (w *traceWay) take(spans []web.Span) {
	for _, s := range spans {
		if w.seen[s.ID] {
			continue
		}
		text, before := "trace "+w.trace+"\n", &web.Span{}
		if n := len(w.all); n > 0 {
			text, before = "", &w.all[n-1]
		} else {
			w.begun = s.Start
		}
		if !w.s.flags.json {
			fmt.Fprint(w.s.out, text, hangingLines(stepText(&s, before, w.begun), w.s.width))
		}
		w.seen[s.ID], w.all = true, append(w.all, s)
	}
}

// stepText is one step for a terminal. It does not repeat the value that the step before has printed.
func stepText(s, before *web.Span, begun int64) string {
	var b strings.Builder
	micros := func(n int64) time.Duration { return time.Duration(n) * time.Microsecond }
	add := func(label, text string) {
		for line := range strings.Lines(text) {
			fmt.Fprintf(&b, "%14s  %-6s%s\n", "", label, printableText(strings.TrimSuffix(line, "\n")))
		}
	}
	if s.Waited > 0 {
		fmt.Fprintf(&b, "%12s  waited %v %s\n", "", micros(s.Waited), s.WaitedFor)
	}
	fmt.Fprintf(&b, "%12s  %s, subtask %d on %s, took %v\n", "+"+micros(max(0, s.Start-begun)).String(), printableText(s.Name), s.Subtask+1, s.Member, micros(s.End-s.Start))
	if s.In != before.Out {
		add("in", s.In)
	}
	add("key", s.Key)
	for _, c := range s.State {
		text := c.Name + ": " + cmp.Or(c.Before, "empty")
		if c.After != c.Before {
			text += " → " + cmp.Or(c.After, "empty")
		}
		add("state", text)
	}
	if s.Out != "" && s.Out == s.In {
		add("out", "unchanged")
	} else {
		add("out", s.Out)
	}
	add("", s.Note)
	if n := len(s.Links); n > 0 {
		add("", fmt.Sprintf("%d traced records are part of this result", n+1))
	}
	return b.String()
}

// hangingLines breaks the lines that exceed a terminal's width, and continues them in the column of the values. A width of 0 breaks none.
func hangingLines(text string, width int) string {
	const indent = 22
	if width < 2*indent {
		return text
	}
	var b strings.Builder
	for line := range strings.Lines(text) {
		rest := []rune(strings.TrimSuffix(line, "\n"))
		for len(rest) > width {
			cut := width
			for cut > indent && rest[cut-1] != ' ' && rest[cut-1] != ',' {
				cut--
			}
			if cut == indent {
				cut = width
			}
			b.WriteString(string(rest[:cut]) + "\n")
			rest = append([]rune(strings.Repeat(" ", indent)), rest[cut:]...)
		}
		b.WriteString(string(rest) + "\n")
	}
	return b.String()
}

// printableText is a record's text without what could change a terminal.
func printableText(s string) string {
	return strings.Map(func(r rune) rune {
		if r < ' ' || r >= 0x7f && r < 0xa0 {
			return '?'
		}
		return r
	}, s)
}

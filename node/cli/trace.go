package cli

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

// traceEvery is from one look to the next while a record is on its way.
const traceEvery = 300 * time.Millisecond

func traceCommand() *cobra.Command {
	var q web.TraceQuery
	var next bool
	var wait time.Duration
	c := &cobra.Command{
		Use: "trace JOB", Short: "Follow one record through a job", Args: takes(1, 1), ValidArgsFunction: completeJobs(liveJob),
		Long: "Follow the next record through a job, and print each step of its way as it happens: what came in and out, the state of its key,\n" +
			"and where it waited. It ends when the result is visible to readers, when the record is dropped, or after --wait.\n" +
			"While --key or --where look for a record, the sources turn each record into text, which slows a job that runs at its limit.",
	}
	c.Flags().StringVar(&q.Key, "key", "", "the next record with this key at the job's first keyed step")
	c.Flags().StringVar(&q.Where, "where", "", `the next record whose fields meet a condition, such as "bid.price > 100 and city = Oslo"`)
	c.Flags().BoolVar(&next, "next", false, "the next record, whichever that is: the default")
	c.Flags().DurationVar(&wait, "wait", 2*time.Minute, "for how long")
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
			return s.print(web.SpanList{Found: way.trace, Spans: way.all, Complete: way.complete}, nil)
		}
		return err
	})
}

// traceWay is what was seen of a record's way.
type traceWay struct {
	s        *session
	trace    string
	complete bool
	all      []web.Span
	seen     map[string]bool // by id of a step
	begun    int64           // of the first, in microseconds
}

func (w *traceWay) follow(ctx context.Context, q web.TraceQuery) error {
	for {
		list, err := w.s.Traces(ctx, q)
		switch {
		case ctx.Err() != nil && w.trace == "":
			return fmt.Errorf("no such record has come from a source of %s: --next shows the fields and keys that records have, --where goes by any field, --wait gives it longer", q.Job)
		case ctx.Err() != nil:
			fmt.Fprintln(w.s.errOut, "the record is still on its way, or the job was restarted meanwhile; --wait gives it longer")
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
		}
		select {
		case <-time.After(traceEvery):
		case <-ctx.Done():
		}
	}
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
			fmt.Fprint(w.s.out, text, stepText(&s, before, w.begun))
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

// printableText is a record's text without what could change a terminal.
func printableText(s string) string {
	return strings.Map(func(r rune) rune {
		if r < ' ' || r >= 0x7f && r < 0xa0 {
			return '?'
		}
		return r
	}, s)
}

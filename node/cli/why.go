package cli

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/units"
	"github.com/weirstream/weir/metrics"
	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

func init() { addClusterCommands(whyCommand) }

func whyCommand() *cobra.Command {
	c := &cobra.Command{
		Use: "why JOB|TABLE", Short: "Explain why a job or a table is slow, stale or has failed", Args: takes(1, 1),
		ValidArgsFunction: completeJobs(anyJob),
		Long: "Explain why a job or a materialized table is slow, produces no result, or has failed. The first line names the main cause.\n" +
			"The status, the lag and a link to the cure follow, and then further problems. It also finds an operator that drops all\n" +
			"records, and says when written output becomes visible. It accepts the names in the labels of alerts.",
	}
	return clusterCommand(c, groupJobs, func(s *session, args []string) error {
		all, err := s.ClusterHealth(s.ctx)
		if err != nil && client.StatusOf(err)/100 != 4 { // an earlier release lacks the route, and a user may see only some jobs
			return err
		}
		table, job := whySubject(&all, args[0])
		if table != nil {
			return s.whyTable(table)
		}
		j, err := s.job(job, anyJob)
		if err != nil {
			return err
		}
		d, err := s.Diagnosis(s.ctx, j.ID)
		if err != nil {
			return err
		}
		return s.printWhy(&d)
	})
}

// whySubject finds the table that a name means, or else returns the name of a job. A label of Prometheus has _ for other characters.
func whySubject(all *web.ClusterHealth, name string) (table *web.TableHealth, job string) {
	for _, form := range []func(string) string{strings.Clone, metrics.Plain} {
		j := slices.IndexFunc(all.Jobs, func(j web.JobHealth) bool { return form(j.Name) == name })
		t := slices.IndexFunc(all.Tables, func(t web.TableHealth) bool {
			return form(t.ShortName) == name || t.Name == name || t.Name == "default_catalog."+name
		})
		switch {
		case t >= 0 && (j < 0 || all.Jobs[j].Status == web.StatusEnded):
			return &all.Tables[t], ""
		case j >= 0:
			return nil, all.Jobs[j].Name
		}
	}
	isJob := slices.ContainsFunc(all.Jobs, func(j web.JobHealth) bool { return sqlJobName(j.Name) == name })
	if meant := tablesNamed(all.Tables, name, anyJob); len(meant) == 1 && !isJob { // the name lacks the table's database
		return &meant[0], ""
	}
	return nil, name
}

// whyTable prints the diagnosis of a table's job, with the health of the table in place of the job's.
func (s *session) whyTable(t *web.TableHealth) error {
	d, _ := s.Diagnosis(s.ctx, t.Job) // the cluster may have forgotten the job, or the user may not see it
	d.NarrowTo(t)
	return s.printWhy(&d)
}

func (s *session) printWhy(d *web.Diagnosis) error {
	return s.printAsIs(d, func() string { return wrapWhy(hinted(whyText(d)), s.width) })
}

// These begin the lines that are not wrapped, so that they can be pasted.
const linkPrefix, codePrefix = "What to do: ", "        "

// wrapWhy fits the result of whyText to a terminal. A width of 0 changes nothing.
func wrapWhy(text string, width int) string {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		if width <= 0 || len(line) <= width || strings.HasPrefix(line, linkPrefix) || strings.HasPrefix(line, codePrefix) {
			continue
		}
		words := strings.TrimLeft(line, " -")
		first := strings.TrimSuffix(line, words)
		lines[i] = strings.Join(wrapWords(first, strings.Repeat(" ", len(first)), words, max(width, minProse)), "\n")
	}
	return strings.Join(lines, "\n")
}

func healthText(h web.Condition) string {
	if h.Lag == web.UnknownLag {
		return string(h.Status)
	}
	return fmt.Sprintf("%s, with a lag of %s", h.Status, units.Span((time.Duration(h.Lag) * time.Millisecond).Round(100*time.Millisecond)))
}

// whyText is the diagnosis for a terminal.
func whyText(d *web.Diagnosis) string {
	var b strings.Builder
	text := func(f web.Finding) string { return strings.TrimSpace(f.Subject + " " + f.Text + "\n" + f.More) }
	fmt.Fprintln(&b, text(d.Answer))
	if d.Health.Status != "" {
		fmt.Fprintf(&b, "\nStatus: %s\n", healthText(d.Health))
	}
	if d.Answer.Help != "" {
		fmt.Fprintln(&b, linkPrefix+d.Answer.Help)
	}
	for _, t := range d.Tables {
		if t.ShortName != d.Answer.Subject {
			fmt.Fprintf(&b, "Table %s: %s\n", t.ShortName, healthText(t.Condition))
		}
	}
	shown := map[string]bool{d.Answer.Subject + d.Answer.Text: true}
	for _, f := range slices.Concat(d.Health.Causes, d.Faults, d.DeadEnds, d.CostlyKeys, d.Outputs) {
		if !shown[f.Subject+f.Text] {
			shown[f.Subject+f.Text] = true
			fmt.Fprintf(&b, "\n%s\n", text(f))
		}
	}
	told := map[string]bool{}
	for _, w := range d.Waits {
		fmt.Fprintf(&b, "\n%s (%s): ", w.Step, w.Kind)
		if w.Next == nil {
			fmt.Fprintln(&b, "no result is pending")
		} else {
			fmt.Fprintf(&b, "the next result is due at %s, and the watermark is at %s\n", timeText(*w.Next), timeText(w.EventTime))
		}
		h := w.Holder
		if h == nil {
			continue
		}
		source := fmt.Sprintf("%s, subtask %d on %s", h.Name, h.Subtask, h.TaskManager)
		if h.Split != "" {
			source = fmt.Sprintf("split %s of %s", h.Split, source)
		}
		fmt.Fprintf(&b, "  held back by %s: it %s\n", source, h.Why)
		if told[h.Name+h.Split] {
			continue
		}
		told[h.Name+h.Split] = true
		fmt.Fprintln(&b, "  what to do:")
		for _, r := range h.Release {
			fmt.Fprintln(&b, "  - "+strings.ReplaceAll(strings.ReplaceAll(r, "\n", "\n    "), "\t", "    "))
		}
	}
	return b.String()
}

func timeText(t flow.Time) string {
	if text := watermark(t); text != "" {
		return text
	}
	return "its initial value"
}

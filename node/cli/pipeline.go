package cli

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/units"
	"github.com/weirstream/weir/node/registry"
	"github.com/weirstream/weir/web"
)

// pipelineCommand has the subcommands that ask a cluster, and those of local, which connect to a source themselves.
func pipelineCommand(local ...*cobra.Command) *cobra.Command {
	c := &cobra.Command{
		Use: "pipeline", Short: "Show or reload the tables of a pipeline, or drop its replication slot",
		GroupID: groupJobs, Args: noArgs,
	}
	c.RunE = func(c *cobra.Command, _ []string) error { return c.Help() }
	c.AddCommand(pipelineStatusCommand(), pipelineReloadCommand())
	c.AddCommand(local...)
	return c
}

func pipelineStatusCommand() *cobra.Command {
	c := &cobra.Command{
		Use: "status JOB", Short: "Show each table's phase, progress, lag and last schema change", Args: takes(1, 1),
		ValidArgsFunction: completeJobs(anyJob),
		Long: "Show each table of a pipeline as of the job's last checkpoint. The commit lag is the present age of the oldest change that\n" +
			"the job has read and not yet committed at the target. A table's lag is the time from the commit of its last change until\n" +
			"the job read it. The command exits with status 1 if a table is stopped.",
	}
	return clusterCommand(c, "", func(s *session, args []string) error {
		j, err := s.job(args[0], anyJob)
		if err != nil {
			return err
		}
		p, err := s.Pipeline(s.ctx, j.ID)
		if err != nil {
			return err
		}
		stopped := slices.DeleteFunc(slices.Clone(p.Tables), func(t web.PipelineTable) bool { return t.Reason == "" })
		text := func() string { return pipelineText(j, p, s.width) + stoppedText(j.ID, stopped, s.where) }
		if err := s.printAsIs(p, text); err != nil || len(stopped) == 0 {
			return err
		}
		return fmt.Errorf("stopped tables: %d of %d", len(stopped), len(p.Tables))
	})
}

// printable escapes the control characters in a user's data, which a terminal would obey.
func printable(text string) string {
	if !strings.ContainsFunc(text, unicode.IsControl) {
		return text
	}
	quoted := strconv.QuoteToGraphic(text)
	return quoted[1 : len(quoted)-1]
}

func pipelineText(j web.Job, p web.Pipeline, width int) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s  %s", j.ID, j.State)
	if p.Checkpoint == 0 {
		fmt.Fprintln(&b, "; its tables are shown while it has a checkpoint")
	} else {
		fmt.Fprintf(&b, ", as of checkpoint %d at %s\n", p.Checkpoint, moment(p.Completed))
	}
	if p.Stalled != "" {
		fmt.Fprintf(&b, "the source cannot be read: %s\n", printable(p.Stalled))
	}
	if p.Delivery != nil {
		b.WriteString(deliveryText(p.Delivery))
	}
	if len(p.Tables) > 0 {
		t := newTable("Table", "Target", "Kind", "Phase", "Copied", "Changes", "Lag", "Last change", "Last schema change")
		for _, x := range p.Tables {
			lag, change := "", firstLine(printable(x.SchemaChange))
			if x.Changed != 0 {
				lag = units.Span(time.Duration(x.Lag) * time.Millisecond)
			}
			t.AppendRow(table.Row{printable(x.Name), printable(strings.Join(x.Targets, ", ")), x.Kind, x.Phase, copiedText(x),
				units.Count(x.Changes), lag, moment(flow.Time(x.Changed)),
				strings.TrimSpace(moment(flow.Time(x.SchemaChanged)) + " " + change)})
		}
		alignRight(t, 5, 7)
		b.WriteString(t.fit(width, "Last change", "Target", "Changes", "Kind"))
	}
	for _, warning := range p.Warnings {
		fmt.Fprintln(&b, "warning:", printable(warning))
	}
	if j.State.Terminal() && p.Leftovers != "" {
		fmt.Fprintln(&b, p.Leftovers)
	}
	return b.String()
}

func deliveryText(d *web.Delivery) string {
	text := "commit lag: none"
	if d.CommitLag > 0 {
		text = "commit lag: " + units.Span(time.Duration(d.CommitLag)*time.Millisecond)
	}
	if d.RetainedLog != nil {
		text += "; the slot retains " + units.Size(*d.RetainedLog) + " of log"
	}
	if d.SinkError != "" {
		text += "\nthe target cannot be written: " + printable(d.SinkError)
	}
	return text + "\n"
}

func copiedText(t web.PipelineTable) string {
	if (t.Phase == "waiting" || t.Phase == "copying") && t.EstimatedRows > t.Rows {
		return fmt.Sprintf("%s of about %s (%d%%)", units.Count(t.Rows), units.Count(t.EstimatedRows), 100*t.Rows/t.EstimatedRows)
	}
	return units.Count(t.Rows)
}

// stoppedText says why tables are stopped, and how to resume them. where are the flags that select the cluster.
func stoppedText(job string, stopped []web.PipelineTable, where []string) string {
	var b strings.Builder
	for _, t := range stopped {
		fmt.Fprintf(&b, "%s is stopped since %s: %s\n", printable(t.Name), moment(flow.Time(t.Since)), printable(t.Reason))
		if t.Resumes { // a needless reload would cost an archive its rows
			continue
		}
		fmt.Fprintf(&b, "  remove the cause, and copy it again with: %s\n",
			hinted(printable(commandLine(slices.Concat([]string{"pipeline", "reload", job, t.Name}, where)...))))
	}
	return b.String()
}

// listedReason is what a list of jobs says beside the state of one.
func listedReason(j web.Job) string {
	if n := len(j.StoppedTables); n > 0 && j.Reason == "" {
		return fmt.Sprintf("stopped tables: %d", n)
	}
	return firstLine(j.Reason)
}

// leftovers says what a job leaves on its source when it ends. It is empty for all jobs but pipelines.
func (s *session) leftovers(j web.Job) string {
	if j.Config.Program != registry.Pipeline {
		return ""
	}
	p, err := s.Pipeline(s.ctx, j.ID)
	if err != nil {
		return fmt.Sprintf("a replication slot may remain, which the cluster cannot name now: %v", err)
	}
	return p.Leftovers
}

func pipelineReloadCommand() *cobra.Command {
	c := &cobra.Command{
		Use: "reload JOB TABLE", Short: "Copy a table again, which also resumes a stopped table", Args: takes(2, 2),
		ValidArgsFunction: completeJobs(liveJob),
		Long: "Copy a table of a running pipeline again. Readers see its old rows until the new ones are there. TABLE is a name that\n" +
			"node pipeline status shows. The job restarts from a new checkpoint, as in a rescale, and keeps its id.\n" +
			"The command returns when the copy has begun. It takes turns with the changes of the other tables.\n" +
			"An archive loses the rows that its source no longer has.\n" +
			"Tables that share a target are copied together, and the target loses the rows of those that no longer feed it.",
	}
	return clusterCommand(c, "", func(s *session, args []string) error {
		j, err := s.job(args[0], liveJob)
		if err != nil {
			return err
		}
		if err := s.ReloadTable(s.ctx, j.ID, args[1]); err != nil {
			return err
		}
		return s.print(done{Job: j.ID, Done: "reloading"}, func() string {
			return fmt.Sprintf("%s is being copied again; follow it with: %s\n", args[1],
				commandLine(slices.Concat([]string{"pipeline", "status", j.ID}, s.where)...))
		})
	})
}

func verifyCommand() *cobra.Command {
	c := &cobra.Command{
		Use: "verify JOB [TABLE...]", Short: "Compare the tables of a pipeline with their targets", Args: takes(1, 1<<16),
		ValidArgsFunction: completeJobs(anyJob),
		Long: "Compare the tables of a pipeline with their targets while it runs, and name the keys that differ. Changes in flight are\n" +
			"not reported. The cluster's leader reads both sides whole, and takes checkpoints of the job to see it catch up.\n\n" +
			"The command exits with status 1 if a table differs or cannot be compared. To check the files of a job's checkpoints,\n" +
			"use node checkpoints verify.",
	}
	return clusterCommand(c, groupJobs, func(s *session, args []string) error {
		j, err := s.job(args[0], anyJob)
		if err != nil {
			return err
		}
		var last web.ComparisonProgress
		var shown time.Time
		all, err := s.CompareTables(s.ctx, j.ID, args[1:], func(p web.ComparisonProgress) {
			if p.Total > 0 && p != last && time.Since(shown) >= lineEvery {
				fmt.Fprintln(s.errOut, comparisonStep(p))
				last, shown = p, time.Now()
			}
		})
		if err != nil {
			return err
		}
		if err := s.printAsIs(all, func() string { return comparisonText(all) }); err != nil {
			return err
		}
		return verdict(j.ID, all)
	})
}

func comparisonStep(p web.ComparisonProgress) string {
	text := fmt.Sprintf("%d of %d tables read; %s", p.Done, p.Total, printable(p.Step))
	if p.Rows > 0 {
		text += ": " + units.Count(p.Rows) + " rows"
	}
	return text
}

// maxShownKeys of each target are printed; --json has more.
const maxShownKeys = 100

func comparisonText(all []web.TableComparison) string {
	var b strings.Builder
	for _, c := range all {
		fmt.Fprintf(&b, "%s -> %s: ", printable(strings.Join(c.Sources, ", ")), printable(cmp.Or(c.Target, "?")))
		switch {
		case c.Problem != "":
			fmt.Fprintf(&b, "not compared: %s\n", printable(c.Problem))
		case c.Partial:
			fmt.Fprintf(&b, "differing keys: at least %d\n", c.Differing)
		case c.Differing > 0:
			fmt.Fprintf(&b, "differing keys: %d\n", c.Differing)
		case c.Changing > 0 || len(c.Uncompared) > 0:
			fmt.Fprintf(&b, "no difference in what was compared, %d rows\n", c.SourceRows)
		default:
			fmt.Fprintf(&b, "equal, %d rows\n", c.SourceRows)
		}
		shown := c.Differences[:min(len(c.Differences), maxShownKeys)]
		for _, d := range shown {
			fmt.Fprintf(&b, "  %s: %s\n", printable(d.Key), differenceText(d))
		}
		if more := c.Differing - int64(len(shown)); more > 0 {
			fmt.Fprintf(&b, "  … and %d more\n", more)
		}
		if c.Changing > 0 {
			fmt.Fprintf(&b, "  keys that kept changing, and were left out: %d\n", c.Changing)
		}
		if len(c.Uncompared) > 0 && c.Problem == "" {
			fmt.Fprintf(&b, "  columns that were left out: %s\n", printable(strings.Join(c.Uncompared, ", ")))
		}
	}
	return b.String()
}

func differenceText(d web.RowDifference) string {
	switch {
	case d.SourceRows == 1 && d.TargetRows == 0:
		return "missing in the target"
	case d.SourceRows == 0 && d.TargetRows == 1:
		return "only in the target"
	case d.SourceRows == d.TargetRows:
		return "the values differ"
	}
	return fmt.Sprintf("%d in the source, %d in the target", d.SourceRows, d.TargetRows)
}

// reloadRisk warns that a new copy removes the rows that only a target has. An archive keeps such rows on purpose.
func reloadRisk(all []web.TableComparison) string {
	for _, c := range all {
		if c.TargetRows > c.SourceRows || slices.ContainsFunc(c.Differences, func(d web.RowDifference) bool { return d.SourceRows == 0 }) {
			return ", and removes the rows that only its target has: an archive keeps those on purpose, and they may exist nowhere else"
		}
	}
	return ""
}

// verdict returns an error unless all targets are equal to their sources.
func verdict(job string, all []web.TableComparison) error {
	differing, skipped := 0, 0
	for _, c := range all {
		if c.Differing > 0 {
			differing++
		} else if c.Problem != "" {
			skipped++
		}
	}
	switch {
	case differing > 0:
		return fmt.Errorf("of %d tables, %d differ and %d were not compared; node pipeline reload %s TABLE copies one again%s",
			len(all), differing, skipped, job, reloadRisk(all))
	case skipped > 0:
		return fmt.Errorf("of %d tables, %d were not compared", len(all), skipped)
	}
	return nil
}

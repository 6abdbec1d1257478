package cli

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/weirstream/weir/internal/units"
	"github.com/weirstream/weir/scheduler/autoscale"
	"github.com/weirstream/weir/web"
)

func init() { addClusterCommands(rescaleCommand, autoscalerCommand) }

func rescaleCommand() *cobra.Command {
	var parallelism int
	var given []string
	c := &cobra.Command{
		Use: "rescale JOB [--parallelism N] [--operator NAME=N]...", Short: "Change the parallelism of a running job", Args: takes(1, 1),
		ValidArgsFunction: completeJobs(liveJob),
		Long: "Change the parallelism of a running job, or of some of its operators. The job takes a checkpoint, loads it into\n" +
			"the new slots while it still runs, and resumes from it. The command waits until the job is running again.\n" +
			"NAME is an operator's name, the beginning of it or its UID, or the name or number of a vertex.",
	}
	c.Flags().IntVar(&parallelism, "parallelism", 0, "number of subtasks per operator")
	c.Flags().StringArrayVar(&given, "operator", nil, "number of subtasks of one operator, as NAME=N; may be repeated")
	return clusterCommand(c, groupJobs, func(s *session, args []string) error {
		operators, err := parseOperators(given)
		switch {
		case err != nil:
			return usageError{err}
		case parallelism < 1 && (len(operators) == 0 || c.Flags().Changed("parallelism")):
			return usageError{errors.New("--parallelism N is required, and must be at least 1; or give --operator NAME=N alone")}
		}
		j, err := s.job(args[0], liveJob)
		if err != nil {
			return err
		}
		begun := time.Now()
		if err := s.RescaleOperators(s.ctx, j.ID, parallelism, operators); err != nil {
			return err
		}
		took := units.Span(time.Since(begun))
		text := fmt.Sprintf("job %s runs with parallelism %d, after %s\n", j.ID, parallelism, took)
		if len(operators) > 0 {
			if j, err = s.Job(s.ctx, j.ID); err != nil {
				return err
			}
			t := newTable("Vertex", "Parallelism", "Operators")
			for _, v := range j.Titled().Vertices {
				t.AppendRow([]any{v.ID, v.Parallelism, v.Name})
			}
			text = fmt.Sprintf("job %s is rescaled, after %s\n%s", j.ID, took, t.fit(s.width))
		}
		return s.print(done{Job: j.ID, Done: "rescaled"}, func() string { return text })
	})
}

// parseOperators reads NAME=N. The names of SQL's operators may contain "=".
func parseOperators(given []string) (map[string]int, error) {
	all := map[string]int{}
	for _, text := range given {
		at := strings.LastIndexByte(text, '=')
		n, err := strconv.Atoi(text[at+1:])
		if at < 1 || err != nil || n < 1 {
			return nil, fmt.Errorf("--operator %q: it must be NAME=N, with N at least 1", text)
		}
		if other, twice := all[text[:at]]; twice && other != n {
			return nil, fmt.Errorf("--operator %s is given twice, with %d and %d", text[:at], other, n)
		}
		all[text[:at]] = n
	}
	return all, nil
}

func autoscalerCommand() *cobra.Command {
	c := &cobra.Command{
		Use: "autoscaler JOB", Short: "Show the autoscaler's decisions about a job", Args: takes(1, 1), ValidArgsFunction: completeJobs(anyJob),
		Long: "Show what the autoscaler measures, and its decisions with their numbers. Rates are records per second. Demand\n" +
			"includes the sources' backlog, and capacity is the rate of a vertex whose busiest subtask is always busy.",
	}
	return clusterCommand(c, groupJobs, func(s *session, args []string) error {
		j, err := s.job(args[0], anyJob)
		if err != nil {
			return err
		}
		view, err := s.Scaling(s.ctx, j.ID)
		if err != nil {
			return err
		}
		return s.print(view, func() string { return scalingText(j.ID, view, s.width) })
	})
}

func scalingText(job string, view web.Scaling, width int) string {
	var b strings.Builder
	fmt.Fprintf(&b, "job %s: %s: %s\n", job, view.Mode, view.Status)
	for _, d := range slices.Backward(view.Decisions) {
		fmt.Fprintf(&b, "\n%s: %s\n%s", moment(d.Time), d.Action, decisionText(&d, width))
	}
	if d := view.Latest; d != nil && (len(view.Decisions) == 0 || view.Decisions[0].Time != d.Time) {
		fmt.Fprintf(&b, "\n%s: the latest evaluation\n%s", moment(d.Time), decisionText(d, width))
	}
	return b.String()
}

func decisionText(d *autoscale.Decision, width int) string {
	t := newTable("Parallelism", "Rate", "Backlog", "Demand", "Capacity", "Utilization", "Vertex")
	alignRight(t, 1, 6)
	var reasons strings.Builder
	for _, v := range d.Vertices {
		change, backlog, capacity := strconv.Itoa(v.From), "", ""
		if v.To != v.From {
			change = fmt.Sprintf("%d → %d", v.From, v.To)
		}
		if v.Backlog >= 0 {
			backlog = units.Count(v.Backlog)
		}
		if v.Capacity > 0 {
			capacity = units.Count(int64(v.Capacity))
		}
		utilization := fmt.Sprintf("%.0f%%", 100*v.Utilization)
		t.AppendRow([]any{change, units.Count(int64(v.Rate)), backlog, units.Count(int64(v.Demand)), capacity, utilization, v.Name})
		if v.Reason != "" {
			fmt.Fprintf(&reasons, "%s: %s\n", v.Name, v.Reason)
		}
	}
	if d.Error != "" {
		fmt.Fprintf(&reasons, "failed: %s\n", d.Error)
	}
	return t.fit(width) + reasons.String()
}

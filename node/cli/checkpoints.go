package cli

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/units"
	"github.com/weirstream/weir/node/settings"
	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

func init() { addClusterCommands(checkpointsCommand) }

func checkpointsCommand() *cobra.Command {
	c := &cobra.Command{
		Use: "checkpoints [JOB]", Short: "List a job's checkpoints and savepoints, or summarize the " +
			"checkpoint store", Args: takes(0, 1), ValidArgsFunction: completeJobs(anyJob),
		Long: "List the checkpoints and savepoints of a job. Without JOB, list the checkpoints in the store by job, including\n" +
			"jobs that have ended.\nResume from one with node run JOB --from-savepoint. Free space with node checkpoints remove.",
	}
	clusterCommand(c, groupJobs, func(s *session, args []string) error {
		if len(args) == 0 {
			all, err := s.Kept(s.ctx)
			if err != nil {
				return err
			}
			return s.print(web.KeptList{Checkpoints: all}, func() string { return keptTable(all, s.width) })
		}
		j, err := s.job(args[0], anyJob)
		if err != nil {
			return err
		}
		all, err := s.Checkpoints(s.ctx, j.ID)
		if err != nil {
			return err
		}
		return s.print(all, func() string { return checkpointText(all, s.width) })
	})
	c.AddCommand(removeCheckpointsCommand(), verifyCheckpointsCommand())
	return c
}

func keptTable(all []web.Kept, width int) string {
	if len(all) == 0 {
		return "the store has no checkpoints\n"
	}
	t := newTable("Job", "Name", "State", "Number", "Size", "Newest", "Where")
	total, needed := int64(0), ""
	for _, k := range all {
		t.AppendRow(table.Row{k.Job, web.JobTitle(k.Name, nil), k.State, k.Number, units.Size(k.Size), moment(flow.Time(k.Newest)), k.Location})
		total += k.Size
		if k.InUse != "" && (k.State == "" || k.State.Terminal()) {
			needed += k.InUse + "\n"
		}
	}
	alignRight(t, 4, 5)
	return t.fit(width, "Where", "Number", "Newest") + needed +
		fmt.Sprintf("%s in %d jobs; free space with node checkpoints remove JOB, or with its --older-than 7d\n", units.Size(total), len(all))
}

func removeCheckpointsCommand() *cobra.Command {
	var age string
	c := &cobra.Command{
		Use: "remove [JOB…]", Short: "Remove the checkpoints of jobs that have ended", Args: cobra.ArbitraryArgs,
		Long: "Remove the checkpoints of jobs that have ended. Name the jobs by id, or select them with --older-than.\n" +
			"Savepoints are kept, and so is whatever a running job, a materialized table or the latest backup needs. The command\n" +
			"says what it has kept and why. That is an error only for a job that was named.",
	}
	c.Flags().StringVar(&age, "older-than", "", "select all jobs whose latest checkpoint is older than this, such as 12h or 7d")
	return clusterCommand(c, "", func(s *session, args []string) error {
		if (age == "") == (len(args) == 0) {
			return usageError{errors.New("specify either job ids (see node checkpoints) or --older-than 7d")}
		}
		r := removal{Removed: []string{}}
		if age != "" {
			var err error
			if args, r.Kept, err = s.keptBefore(age); err != nil {
				return err
			}
		}
		for _, job := range args {
			switch err := s.DeleteKept(s.ctx, job); {
			case err == nil:
				r.Removed = append(r.Removed, job)
			case client.StatusOf(err) == http.StatusConflict:
				r.Kept = append(r.Kept, keptJob{job, err.Error()})
			case client.StatusOf(err) != http.StatusNotFound || age == "": // otherwise they have gone meanwhile
				return fmt.Errorf("%w; removed the checkpoints of %d jobs", err, len(r.Removed))
			}
		}
		if age == "" && len(r.Kept) > 0 {
			return errors.New(strings.TrimSpace(r.text()))
		}
		return s.print(r, r.text)
	})
}

// removal is the outcome of "checkpoints remove".
type removal struct {
	Removed []string  `json:"removed"`
	Kept    []keptJob `json:"kept,omitempty"`
}

type keptJob struct {
	Job    string `json:"job"`
	Reason string `json:"reason"`
}

func (r removal) text() string {
	var b strings.Builder
	for _, k := range r.Kept {
		fmt.Fprintf(&b, "kept %s: %s\n", k.Job, k.Reason)
	}
	return b.String() + fmt.Sprintf("removed the checkpoints of %d jobs\n", len(r.Removed))
}

// keptBefore lists the jobs that have ended and whose newest checkpoint is older than age, and those of them that must be named.
func (s *session) keptBefore(age string) (old []string, spared []keptJob, _ error) {
	d, err := settings.ParseDuration(age)
	if err != nil || d <= 0 {
		return nil, nil, usageError{fmt.Errorf("--older-than %s: expected a duration such as 12h or 7d", age)}
	}
	all, err := s.Kept(s.ctx)
	if err != nil {
		return nil, nil, err
	}
	before := time.Now().Add(-d).UnixMilli()
	all = slices.DeleteFunc(all, func(k web.Kept) bool {
		foreign := k.State == "" && k.InUse == "" && k.Newest <= before && strings.HasPrefix(k.Name, web.TableJobPrefix)
		if foreign {
			spared = append(spared, keptJob{k.Job, "it has the rows of a materialized table that this cluster does not know, but " +
				"another one may: name the job to remove them"})
		}
		return foreign
	})
	return endedBefore(all, before), spared, nil
}

// endedBefore selects by the time of the newest checkpoint, or of the end of a later job that has no other state. It skips an unknown job
// whose manifest cannot be read: that job may run on another cluster, which has another key or has just replaced the checkpoint.
func endedBefore(all []web.Kept, before int64) []string {
	jobs := []string{}
	for _, k := range all {
		if max(k.Newest, k.Resumed) <= before && (k.State.Terminal() || k.State == "" && k.Newest != 0) {
			jobs = append(jobs, k.Job)
		}
	}
	return jobs
}

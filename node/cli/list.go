package cli

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/weirstream/weir/internal/units"
	"github.com/weirstream/weir/web"
)

func listCommand() *cobra.Command {
	var running, versions bool
	c := &cobra.Command{
		Use: "list", Short: "List the jobs and materialized tables of the cluster", Args: noArgs,
		Long: "List the jobs of the cluster, with the cores and memory that each uses, and then its materialized tables.\n" +
			"Where a command takes a JOB, give its id, the beginning of its id, its name, or the name of one of its tables.",
	}
	c.Flags().BoolVar(&running, "running", false, "list only jobs that have not ended")
	c.Flags().BoolVarP(&versions, "all", "a", false, "also list replaced versions of jobs, as --json does")
	return clusterCommand(c, groupJobs, func(s *session, _ []string) error {
		jobs, err := s.Jobs(s.ctx)
		if err != nil {
			return err
		}
		if running {
			jobs = slices.DeleteFunc(jobs, func(j web.Job) bool { return j.State.Terminal() })
		}
		// Those that run are the first; within both the newest stays the first.
		slices.SortStableFunc(jobs, func(a, b web.Job) int { return cmp.Compare(ended(a), ended(b)) })
		return s.print(web.JobList{Jobs: jobs}, func() string { return s.listText(jobs, versions) })
	})
}

func ended(j web.Job) int {
	if j.State.Terminal() {
		return 1
	}
	return 0
}

// listText leaves out replaced versions, unless versions is set.
func (s *session) listText(jobs []web.Job, versions bool) string {
	tables, err := s.tables()
	if err != nil {
		s.say("warning: cannot list the materialized tables: %v", err)
	}
	shown := slices.DeleteFunc(slices.Clone(jobs), func(j web.Job) bool { return !versions && j.ReplacedBy != "" })
	text := jobTable(shown, tables, time.Now(), s.width)
	if hidden := len(jobs) - len(shown); hidden > 0 {
		text += fmt.Sprintf("Replaced versions hidden: %d; --all lists them\n", hidden)
	}
	return text + materializedTable(tables, s.width)
}

func jobTable(jobs []web.Job, tables []web.TableHealth, now time.Time, width int) string {
	if len(jobs) == 0 {
		return "no jobs; node run JOB starts one\n"
	}
	owned := slices.ContainsFunc(jobs, func(j web.Job) bool { return j.Owner != "" })
	withOwner := func(owner string, row ...any) table.Row {
		if owned {
			return slices.Insert(row, len(row)-1, any(owner))
		}
		return row
	}
	t := newTable(withOwner("Owner", "Job", "Name", "State", "×", "Restarts", "Cores", "Memory", "Started", "For", "")...)
	for _, j := range jobs {
		cores, memory, reason := "", "", listedReason(j)
		if j.Usage != nil {
			cores, memory = fmt.Sprintf("%.2f", j.Usage.Cores), units.Size(j.Usage.Memory)
		}
		if reason == "" && j.ReplacedBy != "" {
			reason = "replaced"
		}
		title := web.JobTitle(j.Name, tablesOfJob(tables, j.ID))
		t.AppendRow(withOwner(j.Owner, j.ID, title, j.State, j.Parallelism, j.Restarts, cores, memory, moment(j.Started), lasted(j, now), reason))
	}
	alignRight(t, 4, 7)
	t.notesLast = true
	return t.fit(width, "Started", "Restarts", "For", "×", "Owner")
}

// materializedTable has a row for each table; "" if there is none.
func materializedTable(tables []web.TableHealth, width int) string {
	if len(tables) == 0 {
		return ""
	}
	t := newTable("Table", "State", "Health", "Lag", "Size", "Job")
	for i := range tables {
		m, lag := &tables[i], ""
		if m.Lag >= 0 {
			lag = units.Span(time.Duration(m.Lag) * time.Millisecond)
		}
		t.AppendRow(table.Row{web.Unqualified(m.Name), m.State, m.Status, lag, units.Size(m.Size), m.Job})
	}
	alignRight(t, 4, 5)
	return "\n" + t.fit(width, "Size", "Job")
}

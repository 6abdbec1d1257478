package cli

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

func init() { addClusterCommands(changesCommand) }

func changesCommand() *cobra.Command {
	var watch, cancel bool
	c := &cobra.Command{
		Use: "changes [JOB]", Short: "List the versions of jobs, or watch or cancel a change", Args: takes(0, 1),
		ValidArgsFunction: completeJobs(anyJob),
		Long: "List the upgrades, resumptions and statements on materialized tables that have replaced a job, the newest first. The\n" +
			"leader completes or undoes each of them, also if its client is lost. JOB may be any version of a job.",
	}
	c.Flags().BoolVar(&watch, "watch", false, "follow the latest change of JOB until it has ended; fail unless its new version stays")
	c.Flags().BoolVar(&cancel, "cancel", false, "roll back the change of JOB that is in progress, and wait for that")
	return clusterCommand(c, groupJobs, func(s *session, args []string) error {
		if (watch || cancel) && len(args) == 0 {
			return usageError{errors.New("--watch and --cancel need a JOB: node changes lists them")}
		}
		all, err := s.changesOf(args)
		switch {
		case err != nil:
			return err
		case !watch && !cancel:
			return s.print(web.ChangeList{Changes: all}, func() string { return changeTable(all, s.width) })
		case len(all) == 0:
			return notFound{fmt.Errorf("the cluster remembers no change of job %s", args[0])}
		}
		return s.finishChange(all[0], cancel)
	})
}

// changesOf lists the changes of all versions of a job, or without one those of all jobs.
func (s *session) changesOf(job []string) ([]web.Change, error) {
	all, err := s.Changes(s.ctx)
	if err != nil || len(job) == 0 {
		return all, err
	}
	j, err := s.job(job[0], anyJob)
	return slices.DeleteFunc(all, func(c web.Change) bool { return c.Origin != cmp.Or(j.Origin, j.ID) }), err
}

// finishChange waits for the end of a change, and fails unless the change is done. With cancel, it first cancels the change, and fails
// unless the change is rolled back.
func (s *session) finishChange(c web.Change, cancel bool) (err error) {
	want := web.ChangeDone
	if cancel {
		want = web.ChangeRolledBack
		c, err = s.CancelChange(s.ctx, cmp.Or(c.Job, c.Old))
	}
	if err == nil {
		c, err = s.watchChange(c)
	}
	if err != nil {
		return err
	} else if c.Phase != want {
		return errors.New(outcomeOf(c))
	}
	return s.print(c, func() string { return printable(outcomeOf(c)) + "\n" })
}

// outcomeOf describes a change that has ended.
func outcomeOf(c web.Change) string {
	switch {
	case c.Phase == web.ChangeDone && c.Job != "":
		return fmt.Sprintf("version %d runs as job %s", c.Version, c.Job)
	case c.Phase == web.ChangeDone:
		return "the change is done, and has started no job"
	case c.Phase == web.ChangeFailed:
		return "the change has failed, and no version runs: " + c.Reason
	case c.Job == "":
		return "nothing has changed: " + c.Reason
	}
	return fmt.Sprintf("the old version is running again as %s: %s", c.Job, c.Reason)
}

func changeTable(all []web.Change, width int) string {
	if len(all) == 0 {
		return "no changes\n"
	}
	t := newTable("Began", "Of", "Kind", "Version", "Old job", "New job", "User", "Phase", "")
	for _, c := range all {
		version := ""
		if c.Version > 0 {
			version = strconv.Itoa(c.Version)
		}
		why := printable(cmp.Or(c.WaitsFor, c.Reason))
		subject := web.Unqualified(web.JobTitle(c.Subject, nil))
		t.AppendRow(table.Row{moment(c.Began), subject, c.Kind, version, c.Old, c.Job, printable(c.User), c.Phase, why})
	}
	alignRight(t, 4, 4)
	t.notesLast = true
	return t.fit(width, "User", "Old job", "Kind", "Began")
}

// watchChange waits for the end of a change, and reports its progress.
func (s *session) watchChange(c web.Change) (web.Change, error) {
	if c.Old != "" {
		defer s.watchSinks(c.Old)()
	}
	var told web.Change
	report := func(now web.Change) {
		switch {
		case now.From == "" || told.From != "":
		case now.Mode == web.UpgradeSavepoint:
			s.say("job %s has stopped; savepoint %s", now.Old, now.From)
		case now.Mode == web.UpgradeLastState:
			s.say("job %s has ended; resuming from %s", now.Old, now.From)
		}
		if now.Phase == "verifying" && told.Phase != now.Phase {
			s.say("waiting for the first checkpoint of job %s", now.Job)
		}
		if now.WaitsFor != "" && now.WaitsFor != told.WaitsFor {
			s.say("the change is held up: %s", printable(now.WaitsFor))
		}
		told = now
	}
	report(c)
	c, err := s.AwaitChange(s.ctx, c, report)
	if c.Phase == web.ChangeDone {
		for _, w := range slices.Concat(c.Warnings, c.JobWarnings) {
			s.say("warning: %s", printable(w))
		}
	}
	return c, err
}

// upgrade has the leader replace a running job, and waits for the outcome. report, which may be nil, is called with the savepoint or
// checkpoint if the new version stays.
func (s *session) upgrade(old web.Job, r web.ChangeRequest, how upgradeFlags, report func(savepoint string)) error {
	r.Job, r.Timeout, r.Next.FromSavepoint = old.ID, max(how.timeout.Milliseconds(), 1), ""
	if how.lastState {
		r.Mode = web.UpgradeLastState
	}
	c, err := s.BeginChange(s.ctx, r)
	if err == nil {
		c, err = s.watchChange(c)
	}
	switch {
	case errors.Is(err, client.ErrChangePending):
		return err
	case err != nil:
		return fmt.Errorf("%s: %w", unchanged(old), err)
	case c.Phase == web.ChangeRolledBack && c.Job == "":
		return fmt.Errorf("%s: %s", unchanged(old), c.Reason)
	case c.Phase == web.ChangeRolledBack:
		return fmt.Errorf("the new version failed, and the old one is running again as %s: %s", c.Job, c.Reason)
	case c.Phase == web.ChangeFailed && c.From != "":
		return fmt.Errorf("%s; resume the old version with: %s", outcomeOf(c), s.resumeLine(old, c.From))
	case c.Phase == web.ChangeFailed:
		return fmt.Errorf("%s; node checkpoints %s lists what it can be resumed from", outcomeOf(c), cmp.Or(c.Job, old.ID))
	case report != nil:
		report(c.From)
	}
	return s.print(web.Submitted{ID: c.Job, FlinkID: web.FlinkJobID(c.Job)}, func() string { return "job " + c.Job + " runs in its place\n" })
}

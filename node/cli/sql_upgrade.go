//go:build !weir_lean || weir_sql

package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weirstream/weir/node/registry"
	"github.com/weirstream/weir/node/sqlengine"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/results"
	sql "github.com/weirstream/weir/sql/session"
	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

// sqlSuccessor puts changed statements in the place of a job of SQL that runs.
type sqlSuccessor struct {
	*session
	old       web.Job
	was, next web.Submission
	changes   *plan.Changes
}

// succeed compares the job of a script with a running one, which may be "" for the one of the same name.
func succeed(s *session, running string, next sql.Job) (*sqlSuccessor, error) {
	if next.Jar != nil {
		return nil, usageError{errors.New("a job with the connector of a jar cannot be upgraded in place: stop it with a savepoint, " +
			"and SET 'execution.state-recovery.path'")}
	}
	if running == "" {
		running = next.Name
	}
	found, err := s.job(running, liveJob)
	if err != nil {
		return nil, err
	}
	u := &sqlSuccessor{session: s}
	if u.old, err = s.Job(s.ctx, found.ID); err != nil {
		return nil, err
	}
	if err := web.RefuseTableJob(u.old); err != nil {
		return nil, err
	}
	u.was = submittedAs(u.old)
	if u.was.Program != registry.SQL || u.was.Executable != "" {
		return nil, usageError{fmt.Errorf("job %s is not a SQL job: upgrade it with node run PROGRAM --replace %[1]s", u.old.ID)}
	}
	if u.next, err = sqlengine.SubmissionOf(next); err != nil {
		return nil, err
	}
	if err := sqlengine.UploadFiles(s.ctx, s.Client, next); err != nil {
		return nil, err
	}
	if u.next.Parallelism == 0 {
		u.next.Parallelism = u.old.Parallelism
	}
	before, err := s.Graph(s.ctx, u.was)
	if err != nil {
		return nil, fmt.Errorf("job %s: cannot get the job graph from its current SQL: %w", u.old.ID, err)
	}
	graph := func(sub web.Submission) (web.Graph, error) { return s.Graph(s.ctx, sub) }
	if u.changes, err = sqlengine.CompareWith(before.Description, &u.next, graph); err != nil {
		return nil, err
	}
	if len(u.changes.Names) > 0 {
		names, err := json.Marshal(u.changes.Names)
		if err != nil {
			return nil, err
		}
		u.next.Params[registry.Steps] = string(names)
	}
	return u, nil
}

// SQLSession returns the configuration of SQL sessions on c's cluster. It is valid until ctx is done.
func SQLSession(ctx context.Context, c *client.Client) sql.Config {
	compare := func(ctx context.Context, against string, next sql.Job) (string, error) {
		u, err := succeed(&session{Client: c, ctx: ctx, errOut: io.Discard}, against, next)
		if err != nil {
			return "", err
		}
		return u.changes.String(), nil
	}
	return sql.Config{Store: sqlengine.Catalog(ctx, c), Engine: &sqlengine.Cluster{Client: c, Compare: compare}, Settings: sql.Settings{}}
}

// planned is an Engine that runs nothing, and keeps the jobs of INSERTs.
type planned struct {
	sql.Engine
	jobs []sql.Job
}

// RunsInsertsElsewhere implements sql.Remote.
func (*planned) RunsInsertsElsewhere() bool { return true }

// ChoosesPlan implements sql.PlanChooser.
func (*planned) ChoosesPlan() bool { return true }

func (p *planned) Start(_ context.Context, j sql.Job) (sql.Execution, error) {
	if !j.Query {
		p.jobs = append(p.jobs, j)
	}
	return p, nil
}

func (*planned) ID() string                 { return "" }
func (*planned) Wait(context.Context) error { return nil }

// addUpgrade adds the flags for changing a job that runs.
func (f *sqlFlags) addUpgrade(c *cobra.Command) {
	fl := c.Flags()
	fl.StringArrayVar(&f.check, "check", nil, "dry run: report what would happen to the state of job --against if this file's "+
		"statements replaced it")
	fl.StringVar(&f.against, "against", "", "with --check: the running job; by default the one with the same name")
	fl.StringVar(&f.upgrade, "upgrade", "", "running job to replace with the statements of -f; it stops with a savepoint, from "+
		"which they resume")
	fl.BoolVar(&f.allowNonRestored, "allow-non-restored-state", false, "with --upgrade: proceed even if some state is dropped")
	fl.DurationVar(&f.upgradeTime, "replace-timeout", replaceTime, "with --upgrade: roll back to the old version if the new one "+
		"completes no checkpoint within this time")
}

// change does what --check or --upgrade asks for.
func (f *sqlFlags) change(c *cobra.Command) error {
	switch {
	case f.local:
		return usageError{errors.New("--check and --upgrade apply to a job on a cluster: omit --local")}
	case len(f.check) > 0 && (f.upgrade != "" || len(f.files) > 0 || f.text != ""):
		return usageError{errors.New("--check cannot be used with -f, -e or --upgrade")}
	case f.upgrade != "" && len(f.files) == 0 && f.text == "":
		return usageError{errors.New("--upgrade needs the statements of the new version: give their file with -f")}
	}
	f.files = append(f.files, f.check...)
	texts, err := f.scripts(c.InOrStdin(), false)
	if err != nil {
		return err
	}
	return f.connect.with(c, func(s *session) error {
		tables, err := catalog.NewDraft(sqlengine.Catalog(s.ctx, s.Client))
		if err != nil {
			return err
		}
		job, err := f.onlyJob(s, tables, texts)
		if err != nil {
			return err
		}
		running := f.upgrade
		if running == "" {
			running = f.against
		}
		u, err := succeed(s, running, job)
		if err != nil {
			return err
		}
		if len(f.check) > 0 {
			return s.print(u.changes, u.changes.String)
		}
		s.say("%s", strings.TrimSpace(u.changes.String()))
		if lost := u.changes.Lost(); len(lost) > 0 && !f.allowNonRestored {
			return fmt.Errorf("job %s keeps running unchanged: state would be dropped: %s: allow that with "+
				"--allow-non-restored-state", u.old.ID, listed(lost))
		}
		if u.changes.Replays() && !f.allowNonRestored {
			return fmt.Errorf("job %s keeps running unchanged: its edited join would write its whole result again, which cannot be "+
				"undone: allow that with --allow-non-restored-state", u.old.ID)
		}
		u.next.AllowNonRestored = f.allowNonRestored
		r := web.ChangeRequest{Next: &u.next}
		tables.Changes(func(key, old, text string) { r.Objects = append(r.Objects, sqlengine.ChangedObject(key, old, text)) })
		return s.upgrade(u.old, r, f.upgradeTime, nil)
	})
}

// onlyJob is the job of the statements, whose tables are defined in the draft of a catalog.
func (f *sqlFlags) onlyJob(s *session, tables *catalog.Draft, texts []string) (sql.Job, error) {
	found := &planned{}
	settings, err := f.defined()
	if err != nil {
		return sql.Job{}, err
	}
	note := func(text string) { fmt.Fprintln(s.errOut, "note:", text) }
	plain := sql.New(sql.Config{
		Store: tables, Engine: found, Detach: true, Redefine: true, Settings: settings, Out: io.Discard, Err: io.Discard, Unused: note,
		Output: func(sql.Settings, bool) (results.Output, error) {
			return results.New("json", io.Discard, results.Options{})
		},
	})
	for _, text := range texts {
		if err := plain.Run(s.ctx, text); err != nil && !errors.Is(err, sql.ErrQuit) {
			return sql.Job{}, err
		}
	}
	if len(found.jobs) != 1 {
		return sql.Job{}, fmt.Errorf("an upgrade needs exactly one job, but the statements define %d: use one INSERT or one "+
			"EXECUTE STATEMENT SET", len(found.jobs))
	}
	for _, w := range sqlengine.IgnoredSettings(found.jobs[0], false) {
		note(w)
	}
	return found.jobs[0], nil
}

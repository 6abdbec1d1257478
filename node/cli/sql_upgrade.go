//go:build !weir_lean || weir_sql

package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weirstream/weir/jars/tablebridge"
	"github.com/weirstream/weir/node/sqlengine"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/results"
	sql "github.com/weirstream/weir/sql/session"
	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

func init() { keepSQLState = adaptOrRefuse }

// successorOf returns a running job, which may be "" for the one of the same name as next, and the submission of next. It uploads the
// files of next.
func successorOf(s *session, running string, next sql.Job, how upgradeFlags) (web.Job, web.Submission, error) {
	old, err := s.replacedJob(cmp.Or(running, next.Name), how)
	if err != nil {
		return old, web.Submission{}, err
	}
	sub, err := sqlengine.SubmissionOf(next)
	if err == nil {
		err = refuseOtherKind(old, sub)
	}
	if err == nil {
		err = sqlengine.UploadFiles(s.ctx, s.Client, next)
	}
	return old, sub, err
}

// explainChanges says what would become of the state of a running job if next replaced it.
func explainChanges(s *session, running string, next sql.Job) (*plan.Changes, error) {
	if next.Jar != nil {
		return nil, usageError{errors.New("the state of a job with the connector of a jar cannot be compared in advance: --upgrade " +
			"refuses or rolls back a version that cannot restore it")}
	}
	old, sub, err := successorOf(s, running, next, upgradeFlags{lastState: true}) // a job that has ended can be compared too
	if err != nil {
		return nil, err
	}
	return adapt(s, old, &sub)
}

// adapt compares two versions of a SQL job, and changes next so that it finds as much of the state of old as it can.
func adapt(s *session, old web.Job, next *web.Submission) (*plan.Changes, error) {
	next.Parallelism = cmp.Or(next.Parallelism, old.Parallelism)
	before, err := s.Graph(s.ctx, submittedAs(old))
	if err != nil {
		return nil, fmt.Errorf("job %s: cannot get the job graph from its current SQL: %w", old.ID, err)
	}
	graph := func(sub web.Submission) (web.Graph, error) { return s.Graph(s.ctx, sub) }
	return sqlengine.CompareWith(before.Description, next, graph)
}

// adaptOrRefuse is keepSQLState.
func adaptOrRefuse(s *session, old web.Job, next *web.Submission) error {
	changes, err := adapt(s, old, next)
	if err != nil {
		return err
	}
	s.say("%s", strings.TrimSpace(changes.String()))
	if next.AllowNonRestored {
		return nil
	}
	if lost := changes.Lost(); len(lost) > 0 {
		return fmt.Errorf("%s: state would be dropped: %s: allow that with "+
			"--allow-non-restored-state", unchanged(old), listed(lost))
	}
	if err := sqlengine.RefuseUnsound(changes); err != nil {
		return fmt.Errorf("%s: %w, or accept that with --allow-non-restored-state", unchanged(old), err)
	}
	return nil
}

// SQLSession returns the configuration of SQL sessions on c's cluster. It is valid until ctx is done.
func SQLSession(ctx context.Context, c *client.Client) sql.Config {
	compare := func(ctx context.Context, against string, next sql.Job) (string, error) {
		changes, err := explainChanges(&session{Client: c, ctx: ctx, errOut: io.Discard}, against, next)
		if err != nil {
			return "", err
		}
		return changes.String(), nil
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
	fl.BoolVar(&f.allowNonRestored, "allow-non-restored-state", false, "with --upgrade: proceed even if some state is dropped, "+
		"or does not fit the new query")
	f.upgrading.add(fl, "upgrade")
	dependOn(fl, "upgrade", append([]string{"allow-non-restored-state"}, upgradeFlagNames...)...)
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
		if len(f.check) > 0 {
			changes, err := explainChanges(s, f.against, job)
			if err != nil {
				return err
			}
			return s.print(changes, changes.String)
		}
		old, next, err := successorOf(s, cmp.Or(f.upgrade, f.against), job, f.upgrading)
		if err != nil {
			return err
		}
		next.AllowNonRestored = f.allowNonRestored
		r := web.ChangeRequest{Next: &next}
		tables.Changes(func(key, old, text string) { r.Objects = append(r.Objects, sqlengine.ChangedObject(key, old, text)) })
		return s.replaceBy(old, r, f.upgrading)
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
		Jars: tablebridge.InOwnJVM(nil, s.errOut),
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

package cli

import (
	"errors"
	"fmt"

	"github.com/weirstream/weir/jars"
	"github.com/weirstream/weir/node/registry"
	"github.com/weirstream/weir/web"
)

// This file upgrades a job to the one that a program in Python or Java defines. The program first runs to its end with an engine that
// starts no job, so the old version is untouched if the program fails, or defines several jobs.

// keepSQLState adapts a SQL job to the state of the job that it replaces, and reports what becomes of that state. It refuses a loss that
// the submission does not allow. A binary without SQL plans no such job.
var keepSQLState func(s *session, old web.Job, next *web.Submission) error

// replaceByPlanned upgrades old to the only one of jobs. r has the other fields of the request.
func (s *session) replaceByPlanned(old web.Job, jobs []web.Submission, r web.ChangeRequest, how upgradeFlags) error {
	var err error
	switch {
	case len(jobs) != 1:
		err = fmt.Errorf("an upgrade needs exactly one job, but the program defines %d: use one execute(), INSERT or statement set", len(jobs))
	case jobs[0].FromSavepoint != "" || jobs[0].Program == registry.Jar && jars.FlinkSavepoint(jobs[0].Params[registry.JarPlan]) != "":
		err = errors.New("--replace takes a savepoint of its own: do not name another")
	}
	if err != nil {
		return fmt.Errorf("%s: %w", unchanged(old), err)
	}
	r.Next = &jobs[0]
	return s.replaceBy(old, r, how)
}

// replaceBy upgrades old to r.Next, which is a SQL job or has the operators of a jar. The leader checks the state of the latter.
func (s *session) replaceBy(old web.Job, r web.ChangeRequest, how upgradeFlags) error {
	if err := refuseOtherKind(old, *r.Next); err != nil {
		return err
	}
	if r.Next.Program == registry.SQL {
		if err := keepSQLState(s, old, r.Next); err != nil {
			return err
		}
	}
	return s.upgrade(old, r, how, nil)
}

// refuseOtherKind returns an error unless next is of the kind of job that can restore the state of old.
func refuseOtherKind(old web.Job, next web.Submission) error {
	if err := web.RefuseTableJob(old); err != nil {
		return err
	}
	switch was := submittedAs(old); {
	case was.Executable == "" && was.Program == next.Program:
		return nil
	case next.Program == registry.Jar:
		return usageError{fmt.Errorf("job %s is not the job of a jar, so a version with the operators or connectors of a jar cannot "+
			"replace it", old.ID)}
	case was.Program == registry.Jar:
		return usageError{fmt.Errorf("job %s has the operators or connectors of a jar, so a version without any cannot replace it", old.ID)}
	default:
		return usageError{fmt.Errorf("job %s is not a SQL job: upgrade it with node run PROGRAM --replace %[1]s", old.ID)}
	}
}

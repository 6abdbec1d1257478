package sqlapi

import (
	"context"
	"errors"
	"slices"

	"github.com/weirstream/weir/internal/jobconfig"
	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/node/registry"
	"github.com/weirstream/weir/node/sqlengine"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/parser"
	"github.com/weirstream/weir/sql/session"
)

// repeatingEngine is the engine with which the keeper restarts a shared job in a cluster with users. It refuses a job with any statement
// or part that the earlier job did not have.
//
// A restart is planned with the current options of the input tables. Someone other than the job's owner may have changed those options,
// for example the host to which a password is sent.
type repeatingEngine struct {
	*sqlengine.Cluster
	params map[string]string // of the earlier job, with its secrets hidden
}

// ChangeTables implements session.Materializer.
func (e repeatingEngine) ChangeTables(ctx context.Context, c session.TableChange) (job string, warnings []string, _ error) {
	if c.Job != nil && !repeats(c.Job, e.params) {
		return "", nil, errors.Join(session.ErrNotDetachable, errors.New("one of its inputs has been altered since its owner started it"))
	}
	return e.Cluster.ChangeTables(ctx, c)
}

// repeats reports whether the parameters of an earlier job have all parts and statements of a job, apart from the secrets in them.
func repeats(job *session.Job, earlier map[string]string) bool {
	before, parts, err := session.ParseJob(earlier["script"], earlier[registry.Parts])
	for _, part := range job.Parts {
		if !slices.ContainsFunc(parts, func(p session.Part) bool { return includesPart(p, part) }) {
			return false
		}
	}
	now, bad := parser.ParseTolerant(job.Script)
	known := map[string]bool{jobconfig.ExactSums: true, jobconfig.RememberedResults: true} // a job of release 0.5 lacks them
	for _, text := range statementTexts(before, earlier["script"]) {
		known[text] = true
	}
	return err == nil && bad == nil && !slices.ContainsFunc(statementTexts(now, job.Script), func(text string) bool { return !known[text] })
}

// includesPart reports whether part equals earlier, except that it may lack some of earlier's copies of captured tables.
func includesPart(earlier, part session.Part) bool {
	isNew := func(c session.CapturedCopy) bool { return !slices.Contains(earlier.Copies, c) }
	return earlier.Scope == part.Scope && earlier.Revision == part.Revision && (len(earlier.Copies) == 0) == (len(part.Copies) == 0) &&
		!slices.ContainsFunc(part.Copies, isNew)
}

// statementTexts returns the statements of a script without their secrets, and each INSERT of a statement set by itself.
func statementTexts(statements []parser.Parsed, script string) (texts []string) {
	for _, p := range statements {
		set, isSet := p.Statement.(*ast.StatementSet)
		if !isSet {
			texts = append(texts, secret.Hide("", p.Text))
			continue
		}
		for _, insert := range set.Inserts {
			start, end := insert.Span()
			texts = append(texts, secret.Hide("", script[start:end]))
		}
	}
	return texts
}

package api

import (
	"context"
	"regexp"
	"strings"

	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/node/internal/leader"
	"github.com/weirstream/weir/node/registry"
	"github.com/weirstream/weir/web"
)

// The API shows a job's parameters with a mask for each secret, and the mask names the job. A client that restores or
// upgrades the job sends the parameter back as it was shown, and the node puts the real one in. A parameter that was
// changed is refused, so that a secret cannot be moved to a place where it would be printed.

// maskOf stands for the secrets of a job. It has the hex digits that end the job's id.
func maskOf(job flow.JobID) string {
	return secret.Mask + "(job-" + string(job[max(0, len(job)-2*leader.TailBytes):]) + ")"
}

var anyJobMask = regexp.MustCompile(regexp.QuoteMeta(secret.Mask) + `\(job-[0-9a-f]+\)`)

// maskedOption finds a table option whose password was masked by the catalog, as it is for a SQL client that predates
// web.SecretsHeader.
var maskedOption = regexp.MustCompile(`(?i)password'\s*=\s*'` + regexp.QuoteMeta(secret.Mask) + `'`)

// unmasked is the real value of a submitted parameter, which may be one that the API has shown: of another job, or as a
// default.
func (a *submissions) unmasked(ctx context.Context, job registry.Job, name, value string) (string, error) {
	if !strings.Contains(value, secret.Mask) {
		return value, nil
	}
	for _, p := range job.Params {
		if p.Name == name && secret.Hide(name, p.Default) == value {
			return p.Default, nil
		}
	}
	mask := anyJobMask.FindString(value)
	if job.Name == registry.SQL && maskedOption.MatchString(value) {
		return "", web.Invalidf("a table of the script has %s instead of its password: write the password there; "+
			"if the table is from the catalog, upgrade the SQL client or set weir.http.strict-secrets to false", secret.Mask)
	}
	if mask == "" {
		return value, nil
	}
	for _, j := range a.meta.Records.Jobs() {
		if maskOf(j.ID) != mask {
			continue
		}
		args, err := a.meta.ArgsOf(j)
		if err != nil {
			return "", web.Invalidf("%v", err)
		}
		for _, arg := range args {
			if own, ok := strings.CutPrefix(arg, name+"="); ok && secret.HideBy(mask, name, own) == value {
				return own, a.mayReuseSecrets(ctx, j)
			}
		}
	}
	return "", web.Invalidf("parameter %s has %s in the place of a secret, but the cluster has forgotten "+
		"that job, or the parameter was changed: write the secret there", name, mask)
}

// mayReuseSecrets keeps another team from running a copy of a job with its passwords, and then tracing the records of that copy.
func (a *submissions) mayReuseSecrets(ctx context.Context, j metadata.Job) error {
	if a.access.Guard == nil || !a.access.Guard.HasTeams() {
		return nil
	}
	return a.access.require(ctx, "reuse of secrets", controlOf(j), a.access.owners.ownerOfRecord(j))
}

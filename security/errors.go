package security

import "slices"

// This file decides who may see the errors of jobs and materialized tables. An error may quote a row of any input. So
// while a rule limits reads, it is shown only to users who could see that row.

// SeesRecordsOf reports whether the user may read the state or the traces of a job.
func (a *Authorizer) SeesRecordsOf(job string, owner func() (string, error)) bool {
	return slices.ContainsFunc([]Action{State, Trace}, func(action Action) bool {
		return a.Authorize(Permission{Action: action, Kind: Job, Name: job}, owner) == nil
	})
}

// SeesErrorsOf reports whether the user may know why a materialized table has failed. The right to read the table is
// not enough, since it may publish a summary of private inputs.
//
// The user must be allowed to alter the table, and to read it and its transitive inputs. The search does not continue
// into the inputs of an object that the user owns, or whose alter rule names the user.
func (a *Authorizer) SeesErrorsOf(table string) bool {
	if a.Authorize(Permission{Action: Alter, Kind: Table, Name: table}, nil) != nil {
		return false
	}
	// The right to alter is not enough either, because every user with the role operator has it for a table without an
	// owner.
	seen := map[string]bool{}
	for queue := []string{table}; len(queue) > 0; queue = queue[1:] {
		name := queue[0]
		o, err := a.find(Table, name)
		if err != nil || name == table && !o.Exists || a.Authorize(Permission{Action: Use, Kind: Table, Name: name}, nil) != nil {
			return false
		}
		if _, alter := a.rules.grants(a.user, name); !seen[name] && !alter.named && !a.user.Is(o.Owner) {
			queue = append(queue, o.Tables...)
		}
		seen[name] = true
	}
	return true
}

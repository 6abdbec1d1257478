package security

import "slices"

// An error may quote a row of any input. So while a rule limits reads, it is shown only to those who could see that row.

// SeesRecordsOf reports whether the user may read the state or the traces of a job.
func (a *Authorizer) SeesRecordsOf(job string, owner func() (string, error)) bool {
	return slices.ContainsFunc([]Action{State, Trace}, func(action Action) bool {
		return a.Authorize(Permission{Action: action, Kind: Job, Name: job}, owner) == nil
	})
}

// SeesErrorsOf reports whether the user may know why a materialized table has failed. The right to read it is not enough, since it may
// publish a summary of private inputs.
func (a *Authorizer) SeesErrorsOf(table string) bool {
	if a.Authorize(Permission{Action: Alter, Kind: Table, Name: table}, nil) != nil {
		return false
	}
	// Every operator may alter a table without an owner. Its error may come from any table beneath it.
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

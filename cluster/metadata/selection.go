package metadata

// Selection is Store.JobsIf for a caller that asks after each checkpoint of each job, and usually finds nothing. It looks at all
// jobs again only after other changes.
type Selection struct {
	store *Store
	match func(*Job) bool
	empty bool // no job matches; store.mu guards it
}

// Select returns a Selection that lives as long as the store. match must depend only on its argument, and neither change nor keep it.
func (s *Store) Select(match func(*Job) bool) *Selection {
	s.mu.Lock()
	defer s.mu.Unlock()
	selection := &Selection{store: s, match: match}
	s.selections = append(s.selections, selection)
	return selection
}

// Jobs returns copies of the jobs that match now.
func (x *Selection) Jobs() (out []Job) {
	x.store.mu.Lock()
	defer x.store.mu.Unlock()
	if !x.empty {
		out = x.store.state.jobsIf(x.match)
		x.empty = len(out) == 0
	}
	return out
}

// reselect is called after a command, or with nil after a restore. The caller holds s.mu.
func (s *Store) reselect(c Command) {
	var changed *Job // nil: any job may have changed
	if add, ok := c.(*AddCheckpoint); ok {
		changed = s.state.job(add.ID)
	}
	for _, x := range s.selections {
		x.empty = x.empty && changed != nil && !x.match(changed)
	}
}

func (s *state) jobsIf(match func(*Job) bool) (out []Job) {
	for _, j := range s.Jobs {
		if match(j) {
			out = append(out, j.clone())
		}
	}
	return out
}

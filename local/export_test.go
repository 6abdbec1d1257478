package local

// LimitState leaves the tables of a job with a StateDir so many bytes of memory, which may be less than a Config allows.
func (x *Execution) LimitState(bytes int64) { x.disk.Budget().SetLimit(bytes) }

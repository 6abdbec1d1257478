package pgcatalog

import "time"

// sleep is pg_sleep. The macros of dbt have no other way to wait.
func sleep(r *run, a []any) any {
	d, err := time.ParseDuration(toText(a[0]) + "s")
	if err != nil {
		fail("22P02", "cannot parse %.40q as a number of seconds", toText(a[0]))
	}
	select {
	case <-time.After(d):
	case <-r.ctx.Done():
		check(r.ctx.Err())
	}
	return ""
}

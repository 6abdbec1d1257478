package database

import (
	"context"
	"slices"

	"github.com/weirstream/weir/internal/backoff"
)

const recopyReason = "that was requested"

// recopies returns the present requests to copy tables again.
func (r *changeReader) recopies() []Recopy {
	if c := r.selections[0].capture; c != nil && c.Recopies != nil {
		return c.Recopies()
	}
	return nil
}

// watchRecopies passes the requests to the follower until ctx ends.
func (f *follower) watchRecopies(ctx context.Context) {
	if c := f.selections[0].capture; c == nil || c.Recopies == nil {
		return
	}
	for backoff.Sleep(ctx, statusEvery) {
		f.requests.Store(new(f.recopies()))
	}
}

// recopyDue reports whether there is a new request. It is cheap enough to be called after each transaction.
func (f *follower) recopyDue() bool {
	requests := f.requests.Load()
	if requests == nil {
		return false
	}
	if slices.ContainsFunc(*requests, func(r Recopy) bool { return !slices.Contains(f.at.Recopies, r.ID) }) {
		return true
	}
	f.requests.CompareAndSwap(requests, nil)
	return false
}

// takeRecopies handles the requests that the position f.at has not recorded yet, and records them. It calls reload for
// each table to copy, with the table's key in f.at.Captured. It reports whether there was a new request, in which case
// the caller must save the position.
func (f *follower) takeRecopies(reload func(id string) error) (taken bool, _ error) {
	requests := f.requests.Load()
	if requests == nil {
		return false, nil
	}
	for _, r := range *requests {
		if slices.Contains(f.at.Recopies, r.ID) {
			continue
		}
		if err := f.takeRecopy(r, reload); err != nil {
			return false, err
		}
		// Copies of the position share this slice. Clip makes append allocate, so the shared array is not modified.
		f.at.Recopies, taken = append(slices.Clip(f.at.Recopies), r.ID), true
	}
	return taken, nil
}

// takeRecopy calls reload for each captured table of one request, and logs a warning for its other tables.
func (f *follower) takeRecopy(r Recopy, reload func(id string) error) error {
	var captured []TableName
	ids := map[TableName]string{}
	for _, id := range f.at.capturedIDs() {
		if d := f.at.Captured[id].Definition; d != nil && ids[d.TableName] == "" {
			captured, ids[d.TableName] = append(captured, d.TableName), id
		}
	}
	// reload puts f.group into each EventReload, which marks the tables that are copied together. The field is cleared
	// afterwards, so that unrelated reloads do not join the group.
	var names []TableName
	names, f.group = r.Tables(captured)
	defer func() { f.group = "" }()
	for _, name := range names {
		if ids[name] == "" {
			f.ctx.Log.Warn("a table cannot be copied again, because it is not captured", "table", tableName(name).String())
		} else if f.at.Captured[ids[name]].Stopped && !f.Server.isMySQL() { // there, reload checks the table again
			f.ctx.Log.Warn("a stopped table is copied again once the cause is removed", "table", tableName(name).String())
		} else if err := reload(ids[name]); err != nil {
			return err
		}
	}
	return nil
}

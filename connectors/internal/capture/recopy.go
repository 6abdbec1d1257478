package capture

import (
	"context"
	"slices"

	"github.com/weirstream/weir/connectors/kit"
	"github.com/weirstream/weir/internal/backoff"
)

const RecopyReason = "that was requested"

// recopies returns the present requests to copy tables again.
func (r *Reader) recopies() []Recopy {
	if c := r.Selections[0].Options; c != nil && c.Recopies != nil {
		return c.Recopies()
	}
	return nil
}

// startRecopyWatch runs watchRecopies until stop is called. A panic in it ends the returned context, and is the error of stop. So it
// fails the subtask, and not the process.
func (f *Follower) startRecopyWatch(ctx context.Context) (_ context.Context, stop func() error) {
	ctx, cancel := context.WithCancel(ctx)
	result := make(chan error, 1)
	// stop ends the goroutine, and waits for it.
	go func() {
		err := kit.Guard(func() error { f.watchRecopies(ctx); return nil })
		if err != nil {
			cancel()
		}
		result <- err
	}()
	return ctx, func() error {
		cancel()
		return <-result
	}
}

// watchRecopies passes the requests to the follower until ctx ends.
func (f *Follower) watchRecopies(ctx context.Context) {
	if c := f.Selections[0].Options; c == nil || c.Recopies == nil {
		return
	}
	for backoff.Sleep(ctx, StatusEvery) {
		f.requests.Store(new(f.recopies()))
	}
}

// RecopyDue reports whether there is a new request. It is cheap enough to be called after each transaction.
func (f *Follower) RecopyDue() bool {
	requests := f.requests.Load()
	if requests == nil {
		return false
	}
	if slices.ContainsFunc(*requests, func(r Recopy) bool { return !slices.Contains(f.At.Recopies, r.ID) }) {
		return true
	}
	f.requests.CompareAndSwap(requests, nil)
	return false
}

// TakeRecopies handles the requests that the position f.At has not recorded yet, and records them. It calls reload for
// each table to copy, with the table's key in f.At.Captured. It reports whether there was a new request, in which case
// the caller must save the position.
func (f *Follower) TakeRecopies(reload func(id string) error) (taken bool, _ error) {
	requests := f.requests.Load()
	if requests == nil {
		return false, nil
	}
	for _, r := range *requests {
		if slices.Contains(f.At.Recopies, r.ID) {
			continue
		}
		if err := f.takeRecopy(r, reload); err != nil {
			return false, err
		}
		// Copies of the position share this slice. Clip makes append allocate, so the shared array is not modified.
		f.At.Recopies, taken = append(slices.Clip(f.At.Recopies), r.ID), true
	}
	return taken, nil
}

// takeRecopy calls reload for each captured table of one request, and logs a warning for its other tables.
func (f *Follower) takeRecopy(r Recopy, reload func(id string) error) error {
	var captured []TableName
	ids := map[TableName]string{}
	for _, id := range f.At.CapturedIDs() {
		if d := f.At.Captured[id].Definition; d != nil && ids[d.TableName] == "" {
			captured, ids[d.TableName] = append(captured, d.TableName), id
		}
	}
	// reload puts f.Group into each EventReload, which marks the tables that are copied together. The field is cleared
	// afterwards, so that unrelated reloads do not join the group.
	var names []TableName
	names, f.Group = r.Tables(captured)
	defer func() { f.Group = "" }()
	for _, name := range names {
		if ids[name] == "" {
			f.Context.Log.Warn("a table cannot be copied again, because it is not captured", "table", QualifiedName(name).String())
		} else if f.At.StateOf(ids[name]) == Stopped && !f.Server.IsMySQL() { // there, reload checks the table again
			f.Context.Log.Warn("a stopped table is copied again once the cause is removed", "table", QualifiedName(name).String())
		} else if err := reload(ids[name]); err != nil {
			return err
		}
	}
	return nil
}

// Recopy asks Capture for a new snapshot of a table, which it emits between an EventReload and an EventSnapshotEnd.
//
// Checkpoints record the ID together with the EventReload. So a request is carried out once, provided that it is made until a completed
// checkpoint has it. A request for a table that is not captured is logged as a warning, and counts as done.
type Recopy struct {
	// ID tells the request from all others of the job and of the jobs whose state it has.
	ID    string
	Table TableName
	// Group may be nil. It returns those of the captured tables that are copied with Table, including that; see Event.Group.
	Group func(captured []TableName) []TableName
}

// Tables returns the tables that a request copies again. group is their Event.Group.
func (r Recopy) Tables(captured []TableName) (all []TableName, group string) {
	if r.Group == nil || !slices.Contains(captured, r.Table) {
		return []TableName{r.Table}, ""
	}
	return r.Group(captured), r.ID
}

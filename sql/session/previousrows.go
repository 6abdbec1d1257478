package session

import (
	"context"
	"slices"
	"time"

	"github.com/weirstream/weir/sql/catalog"
)

// A table keeps its previous rows while it is filled again. This file waits until the leader has switched to the new ones.

// switchPatience is how long a statement waits for the new rows of its table, and switchPause the time between two looks.
const switchPatience, switchPause = 30 * time.Second, 100 * time.Millisecond

// awaitSwitch waits until queries get the new rows of a table, so that the next statement does. It warns if they do not.
func (s *Session) awaitSwitch(ctx context.Context, engine Materializer, path []string) {
	for began := time.Now(); ; {
		all, err := s.Catalog.MaterializedTables()
		e := all.ByName[(&catalog.Entry{Path: path}).Name()]
		if err != nil || e == nil || !isSwitching(e, all) { // the statement has had its effect in any case
			return
		}
		status, err := engine.TableStatus(ctx, e.Name(), e.Materialized.ID)
		if err == nil && (status.Failing || !status.Running && !status.Finished && !status.Replacing) {
			s.warn("materialized table " + path[2] + " keeps its previous rows: " + status.Stale)
			return
		} else if time.Since(began) > switchPatience {
			s.warn("queries of materialized table " + path[2] + " get its previous rows and columns until the new ones are complete: " +
				"SHOW MATERIALIZED TABLES has the progress")
			return
		}
		select {
		case <-time.After(switchPause):
		case <-ctx.Done():
			return
		}
	}
}

// isSwitching reports whether e has previous rows, or the leader is still writing the entries of its dataflow.
func isSwitching(e *catalog.Entry, all catalog.Tables) bool {
	d := e.Materialized.Dataflow
	return e.Materialized.Previous != nil || d != nil && slices.ContainsFunc(d.Members, func(m catalog.Member) bool {
		other := all.ByName[m.Name]
		if other == nil || other.Materialized.Dataflow == nil {
			return false
		}
		own := other.Materialized.Dataflow
		return own.Frozen || own.Locker == "" && time.Now().Before(own.Locked) // only statements have a Locker
	})
}

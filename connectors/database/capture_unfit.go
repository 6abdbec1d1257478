package database

import (
	"slices"

	"github.com/weirstream/weir/internal/cdcprogress"
)

// noteUnfit records why a table cannot be captured, so that the job's status shows it.
func (f *follower) noteUnfit(name tableName, reason error) {
	if f.selections[0].capture == nil {
		return
	}
	u := cdcprogress.Unfit{Schema: name.Schema, Name: name.Name, Reason: reason.Error()}
	if f.ctx.Clock != nil {
		u.Since = int64(f.ctx.Clock.Now())
	}
	same := func(other cdcprogress.Unfit) bool { return other.Schema == u.Schema && other.Name == u.Name }
	if at := slices.IndexFunc(f.saved.Unfit, same); at >= 0 && f.saved.Unfit[at].Reason == u.Reason {
		u.Since = f.saved.Unfit[at].Since
	}
	f.at.Unfit = append(slices.DeleteFunc(slices.Clone(f.at.Unfit), same), u)
}

// unfitTables returns the tables that are still not captured. For PostgreSQL, each reading of the catalog makes a new list. A table of
// MySQL waits in Captured without a definition, or has stopped.
func (p *logPosition) unfitTables(isMySQL bool) []cdcprogress.Unfit {
	return slices.DeleteFunc(slices.Clone(p.Unfit), func(u cdcprogress.Unfit) bool {
		for _, t := range p.Captured {
			if t.tableName == (tableName{u.Schema, u.Name}) {
				return t.Definition != nil && !t.Stopped
			}
		}
		return isMySQL
	})
}

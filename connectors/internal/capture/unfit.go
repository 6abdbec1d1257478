package capture

import (
	"slices"

	"github.com/weirstream/weir/internal/cdcprogress"
)

// NoteUnfit records why a table cannot be captured, so that the job's status shows it.
func (f *Follower) NoteUnfit(name QualifiedName, reason error) {
	if f.Selections[0].Options == nil {
		return
	}
	u := cdcprogress.Unfit{Schema: name.Schema, Name: name.Name, Reason: reason.Error()}
	if f.Context.Clock != nil {
		u.Since = int64(f.Context.Clock.Now())
	}
	same := func(other cdcprogress.Unfit) bool { return other.Schema == u.Schema && other.Name == u.Name }
	if at := slices.IndexFunc(f.Saved.Unfit, same); at >= 0 && f.Saved.Unfit[at].Reason == u.Reason {
		u.Since = f.Saved.Unfit[at].Since
	}
	f.At.Unfit = append(slices.DeleteFunc(slices.Clone(f.At.Unfit), same), u)
}

// unfitTables returns the tables that are still not captured. For PostgreSQL, each reading of the catalog makes a new list. A table of
// MySQL waits in Captured without a definition, or has stopped.
func (p *Position) unfitTables(isMySQL bool) []cdcprogress.Unfit {
	return slices.DeleteFunc(slices.Clone(p.Unfit), func(u cdcprogress.Unfit) bool {
		for _, t := range p.Captured {
			if t.QualifiedName == (QualifiedName{u.Schema, u.Name}) {
				return t.Definition != nil && !t.Stopped
			}
		}
		return isMySQL
	})
}

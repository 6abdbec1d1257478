package journal

import (
	"slices"

	"github.com/weirstream/weir/sql/types"
)

// A Swap replaces the rows of a target with those of a new copy. Users may have added columns to the target, called foreign columns,
// whose values exist nowhere else. This file tells a Store which columns are foreign, and whether the key can match old rows with new
// ones.

// Foreign reports whether a column of the target is foreign: the pipeline writes it neither before nor after the Swap.
func (s *Step) Foreign(column string) bool { return s.IndexOf(column) < 0 && s.Was.IndexOf(column) < 0 }

// Claims reports whether the pipeline begins to write a column with a Swap that no user has requested. If the target already has that
// column, the Swap could overwrite a user's values.
func (s *Step) Claims(column string) bool {
	return !s.Requested && s.Was != nil && s.Was.IndexOf(column) < 0 && s.IndexOf(column) >= 0
}

// KeepsKey reports whether the table of a Swap has a key with the same columns before and after it, and whether their values then have
// the same text. Only then is a row that the copy lacks known to be deleted.
func (s *Step) KeepsKey() (columns, values bool) {
	if s.Was == nil || len(s.Key) == 0 {
		return false, false
	}
	all := func(same func(old, now types.Field) bool) bool {
		return slices.EqualFunc(s.Was.Key, s.Key, func(old, now int) bool { return same(s.Was.Fields[old], s.Fields[now]) })
	}
	columns = all(func(old, now types.Field) bool { return old.Name == s.OldName(now.Name) })
	return columns, columns && all(func(old, now types.Field) bool {
		return types.Same(old.Type, now.Type) || old.Type.IsWhole() && now.Type.IsWhole()
	})
}

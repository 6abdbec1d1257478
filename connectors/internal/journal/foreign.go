package journal

import (
	"slices"

	"github.com/weirstream/weir/sql/types"
)

// This file tells a Swap's own columns and keys from what others have added to its table.

// Foreign reports whether a column of the table is the pipeline's neither before nor after a Swap.
func (s *Step) Foreign(column string) bool { return s.IndexOf(column) < 0 && s.Was.IndexOf(column) < 0 }

// Claims reports whether a Swap that nobody has requested makes a column the pipeline's.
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

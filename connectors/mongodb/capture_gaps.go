package mongodb

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// This file warns of gaps. A gap is a period in which the changes of a stopped collection were skipped. Whether that
// matters depends on the consumer:
//
//   - A mirror has only the current documents, so the new copy after the stop makes up for the gap.
//   - A log has every change, and an archive keeps documents after their delete or their collection's drop. A new copy
//     has only the current documents, so it cannot bring back what they have missed.
//
// For a log or an archive, the job's status therefore names the collection until a user reloads it.

// keepsVersions reports whether the consumer of a collection is a log or an archive.
func (f *captureFollower) keepsVersions(name string) bool {
	return f.config.Log || f.config.archives(f.schemas[name].TableName)
}

// noteGap records that changes of a collection are skipped from the position on. It keeps the record of an earlier gap.
func (f *captureFollower) noteGap(name string, cause error) {
	id := f.state.Tables[name]
	if f.state.Gaps[id] != "" {
		return
	}
	since := time.Unix(int64(cmp.Or(tokenTime(f.at.Token).T, f.at.Start.T)), 0).UTC().Format(time.RFC3339)
	f.state.Gaps = with(f.state.Gaps, id, fmt.Sprintf("the collection was stopped at %s of the oplog: %v", since, cause))
}

func (f *captureFollower) forgetGap(name string) {
	f.state.Gaps = without(f.state.Gaps, f.state.Tables[name])
}

func (s *captureState) gapWarnings() (warnings []string) {
	for name, id := range s.Tables {
		if s.Gaps[id] != "" {
			warnings = append(warnings,
				fmt.Sprintf("the target of %s may lack changes, because %s; this warning ends when you reload the collection", name, s.Gaps[id]))
		}
	}
	slices.Sort(warnings)
	return warnings
}

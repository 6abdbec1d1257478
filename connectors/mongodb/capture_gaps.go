package mongodb

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// A new copy makes up for the changes that a mirror has missed during a stop. It does not for a log or an archive, so the job's status
// names such a collection until a user has it copied again.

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

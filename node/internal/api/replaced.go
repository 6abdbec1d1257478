package api

import (
	"cmp"

	"github.com/weirstream/weir/web"
)

// markReplaced sets ReplacedBy in a list that has the newest job first. The current version of a job is the newest that
// has not ended, or else the newest.
func markReplaced(all []web.Job) {
	current := map[string]*web.Job{} // by the id of the first version
	for i := range all {
		j := &all[i]
		origin := cmp.Or(j.Origin, j.ID)
		if newer := current[origin]; newer == nil || newer.State.Terminal() && !j.State.Terminal() {
			current[origin] = j
		}
	}
	for i := range all {
		j := &all[i]
		if now := current[cmp.Or(j.Origin, j.ID)]; now != j && j.State.Terminal() {
			j.ReplacedBy = now.ID
		}
	}
}

package leader

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/internal/jobconfig"
	"github.com/weirstream/weir/node/settings"
)

// Warnings returns warnings about running a job on this cluster, for its submitter.
func (d *Dispatcher) Warnings(j metadata.Job) []string {
	warnings, o := d.sharedPlaces(j), OptionsOf(j)
	if o.Fallback.Cause != "" {
		warnings = append(warnings, fmt.Sprintf("job %s: %s", j.ID, o.Fallback.Cause))
	}
	if o.ResumesEnded != "" {
		warnings = append(warnings, fmt.Sprintf("job %s: %s, so a window may be emitted a second time, with only its new rows", j.ID,
			o.ResumesEnded))
	}
	backend := cmp.Or(o.Backend, d.Set.StateBackend)
	if d.Set.DiskLimit > 0 && backend.OnDisk() && (backend != settings.Pebble || !o.Checkpointing.Incremental) {
		warnings = append(warnings, fmt.Sprintf("%s does not limit the state of job %s, because it needs pebble with incremental "+
			"checkpoints: set state.backend.type to forst, and execution.checkpointing.incremental to true", jobconfig.DiskLimit, j.ID))
	}
	return warnings
}

// sharedPlaces says which places a job writes to that another one writes to as well.
func (d *Dispatcher) sharedPlaces(j metadata.Job) (warnings []string) {
	own := OptionsOf(j).Places
	if len(own) == 0 {
		return nil
	}
	for _, other := range d.meta.Records.Jobs() {
		if other.ID == j.ID || other.Ended != 0 {
			continue
		}
		for _, place := range OptionsOf(other).Places {
			if slices.Contains(own, place) {
				warnings = append(warnings, fmt.Sprintf("jobs %s and %s both write to %s, where their results will be mixed: cancel "+
					"one, or give it another output", other.ID, j.ID, place))
			}
		}
	}
	return warnings
}

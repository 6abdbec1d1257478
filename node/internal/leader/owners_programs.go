package leader

import (
	"fmt"

	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/node/programs"
	"github.com/weirstream/weir/scheduler"
)

// programUses lists the uploaded programs and files of jobs. The executables of a program for other platforms go with it.
func programUses(jobs []metadata.Job) (all Uses) {
	for _, j := range jobs {
		for _, digest := range append(OptionsOf(j).Files, j.Program) {
			if digest != "" {
				all = append(all, Use{programs.Dir(digest), fmt.Sprintf("job %s runs this program: end it first", j.ID)})
			}
		}
	}
	return all
}

// neededBy reports whether a job may need its program again: while it runs, and as long as there is state to resume from.
func neededBy(j *metadata.Job) bool {
	resumable := len(j.Checkpoints) > 0 && j.State != scheduler.Finished.String() && KeepsCheckpoints(*j)
	return j.Ended == 0 || len(j.Savepoints) > 0 || resumable
}

// programs lists the uploads that backups, open changes and the jobs that match need. With an error, the list is incomplete.
func (o *Owners) programs(match func(*metadata.Job) bool) (Uses, error) {
	others, err := o.backupUses()
	for _, c := range o.meta.Records.OpenChanges() {
		for _, digest := range c.Programs {
			if digest != "" {
				others = append(others, Use{programs.Dir(digest), fmt.Sprintf("a change of %s needs this program: wait for its end", c.Subject)})
			}
		}
	}
	return append(programUses(o.meta.Records.JobsIf(match)), others...), err
}

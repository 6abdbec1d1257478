package checkpoint

import (
	"errors"
	"fmt"
	"path"

	"github.com/weirstream/weir/flow"
)

// An empty file in a job's directory names its newest completed checkpoint. With it, a cluster whose metadata is older can tell a
// checkpoint that was deleted from one that never completed:
//
//	<job>/completed/<submitted>-<id>
const completedDir = "completed"

// Completion says that the job of a submission has completed a checkpoint, so that its sinks may have committed it.
type Completion struct {
	Submitted flow.Time
	ID        flow.CheckpointID
}

func (c Completion) before(d Completion) bool {
	return c.Submitted < d.Submitted || c.Submitted == d.Submitted && c.ID < d.ID
}

func (c Completion) file(dir string) string {
	return join(dir, fmt.Sprintf("%s/%d-%d", completedDir, int64(c.Submitted), int64(c.ID)))
}

// MarkCompleted notes a completion in a job's directory. It may be repeated.
func MarkCompleted(s Store, dir string, c Completion) error {
	if err := s.CreateIfAbsent(c.file(dir), nil); !errors.Is(err, ErrExists) {
		return err
	}
	return nil
}

// UnmarkBefore deletes the marks of the completions before c.
func UnmarkBefore(s Store, dir string, c Completion) error {
	all, err := completions(s, dir)
	for _, old := range all {
		if old.before(c) {
			err = errors.Join(err, s.Delete(old.file(dir)))
		}
	}
	return err
}

// LastCompletion returns the latest that is marked in a job's directory; zero for none.
func LastCompletion(s Store, dir string) (last Completion, _ error) {
	all, err := completions(s, dir)
	for _, c := range all {
		if last.before(c) {
			last = c
		}
	}
	return last, err
}

func completions(s Store, dir string) (all []Completion, _ error) {
	infos, err := s.List(join(dir, completedDir))
	for _, f := range infos {
		var submitted, id int64
		_, foreign := fmt.Sscanf(path.Base(f.Name), "%d-%d", &submitted, &id) // the count says no more than the error
		if c := (Completion{flow.Time(submitted), flow.CheckpointID(id)}); foreign == nil && c.file(dir) == f.Name {
			all = append(all, c)
		}
	}
	return all, err
}

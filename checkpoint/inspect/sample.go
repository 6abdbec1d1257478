package inspect

import (
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/schema"
)

// sample estimates the numbers of s from some key groups, if s is stored as runs in files of more than so many bytes. Runs have old versions of keys, so
// only reading them tells how many entries there are.
func (c *Checkpoint) sample(s *State, bytes int64) error {
	stored := int64(0)
	for _, t := range s.vertex.Subtasks {
		stored += t.Size
		for _, f := range t.Older {
			stored += f.Size
		}
	}
	if stored <= bytes {
		return nil
	}
	err := c.Files(s.vertex, func(_ int, f *state.SnapshotFile) error {
		s.Estimated = s.Estimated || f.InRuns(s.Operator, s.Name)
		return nil
	})
	if err != nil || !s.Estimated {
		return err
	}
	groups, layout := int64(s.vertex.MaxParallelism), schema.ParseLayout(s.Format)
	step, countable := min(stored/max(bytes, 1)+1, groups), true
	err = c.Files(s.vertex, func(_ int, f *state.SnapshotFile) error {
		return f.Each(s.Operator, s.Name, func(sec state.Section) bool { return int64(sec.KeyGroup)%step == 0 }, func(_ state.Section, body []byte) error {
			n, counted := layout.Count(body)
			s.Bytes, s.Entries, countable = s.Bytes+int64(len(body)), s.Entries+n, counted || layout.Readable()
			if counted || !countable {
				return nil
			}
			return layout.Each(body, func(schema.Entry) error { s.Entries++; return nil })
		})
	})
	sampled := (groups + step - 1) / step
	if s.Bytes, s.Entries = s.Bytes*groups/sampled, s.Entries*groups/sampled; !countable {
		s.Entries = -1
	}
	return err
}

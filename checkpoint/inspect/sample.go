package inspect

import (
	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/schema"
)

// sample estimates the numbers of s from some key groups, if s is stored as runs in files of more than so many bytes. Runs have old versions of keys, so
// only reading them tells how many entries there are.
func (c *Checkpoint) sample(s *State, bytes int64) error {
	stored := storedBytes(s.vertex)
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
		return f.Pieces(s.Operator, s.Name, func(group int) bool { return int64(group)%step == 0 }, func(p state.Piece) error {
			if s.Bytes += int64(len(p.Body)); p.Continued {
				return nil
			}
			n, counted := layout.Count(p.Body)
			s.Entries, countable = s.Entries+n, counted || layout.Readable()
			if counted || !countable {
				return nil
			}
			return layout.Each(p.Body, func(schema.Entry) error { s.Entries++; return nil })
		})
	})
	sampled := (groups + step - 1) / step
	if s.Bytes, s.Entries = s.Bytes*groups/sampled, s.Entries*groups/sampled; !countable {
		s.Entries = -1
	}
	return err
}

func storedBytes(v *checkpoint.VertexState) (n int64) {
	for _, t := range v.Subtasks {
		n += t.Size
		for _, f := range t.Older {
			n += f.Size
		}
	}
	return n
}

// recountSkewed counts the states of v if their estimates do not fit the size of its files. Most of the state is in a few key groups then.
func (c *Checkpoint) recountSkewed(v *checkpoint.VertexState, all []State) error {
	const maxOverhead = 16 // bytes of files for a byte of entries: hashes, indexes and old versions
	sum, stored := int64(0), storedBytes(v)
	for _, s := range all {
		if s.vertex == v {
			sum += s.Bytes
		}
	}
	if stored/maxOverhead <= sum && sum <= stored+stored/4 {
		return nil
	}
	for i := range all {
		if s := &all[i]; s.vertex == v && s.Estimated {
			s.Bytes, s.Entries, s.Estimated = 0, 0, false
			if err := c.measure(s); err != nil {
				return err
			}
		}
	}
	return nil
}

package state

import (
	"encoding/binary"
	"fmt"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/timeservice"
)

// CoolTimers gives empty timers a disk. A nil c leaves them in memory. Keys must be compared by their codec.Key.
func CoolTimers[K, N comparable](c *Cold, operator, name string, ts *timeservice.Timers[K, N], codec timeservice.TimerCodec[K, N]) {
	if c != nil {
		ts.Cool(c.NewSpace(operator, name, ts), codec)
	}
}

// TimerState writes timers into snapshots, and reads them.
type TimerState[K, N comparable] struct {
	Timers *timeservice.Timers[K, N]
	Codec  timeservice.TimerCodec[K, N]
	// Section is of kind Keyed, or of kind Task for timers that follow from other state and are kept only beside its runs.
	Section   Section
	Groups    flow.KeyGroupRange
	MaxGroups int
}

// timersHead bytes at the front of a Head are the number of timers.
const timersHead = 8

func (t TimerState[K, N]) spec() TableSpec {
	return TableSpec{Form: timersForm, Sections: []Section{t.Section}, Groups: t.Groups, MaxGroups: t.MaxGroups}
}

// Snapshot freezes the timers now, and has them written. An incremental checkpoint keeps those on the disk as runs.
func (t TimerState[K, N]) Snapshot(snap *Snapshot) {
	freeze := t.Timers.Freeze
	disk, n, from := t.Timers.OnDisk()
	if space, ok := disk.(*Space); ok && n > 0 {
		spec := t.spec()
		if spec.Head = append(binary.LittleEndian.AppendUint64(nil, uint64(n)), from...); space.Share(snap, spec) {
			freeze = t.Timers.FreezeMemory
		}
	}
	frozen, sec := freeze(), t.Section
	snap.Add(func(w *SnapshotWriter) error {
		err := frozen.Sections(t.MaxGroups, t.Codec, func(group int, body []byte) error {
			sec.KeyGroup = group
			return w.Write(sec, body)
		})
		if err != nil {
			return fmt.Errorf("%s: %w", sec.Name, err)
		}
		return nil
	})
}

// Restore gives the timers, which must be empty, what r has of their key groups. Runs of timers are sorted by time, so they are adopted only by a
// subtask with the same key groups.
func (t TimerState[K, N]) Restore(r *Restore) error {
	disk, _, _ := t.Timers.OnDisk()
	if space, ok := disk.(*Space); ok {
		if tables, rest := space.account.cold.Adoptable(r, t.spec()); len(tables) == 1 && tables[0].Groups == t.Groups {
			n, from := binary.LittleEndian.Uint64(tables[0].Head), tables[0].Head[timersHead:]
			if err := space.account.adopt(tables[0], from, nil); err != nil {
				return err
			}
			space.written, r = true, rest
			t.Timers.Adopt(int(n), from)
		}
	}
	sec := t.Section
	mine := func(s Section) bool { return s.Kind == sec.Kind && t.Groups.Contains(s.KeyGroup) }
	return r.each(sec.Operator, sec.Name, sec.Format, mine, func(_ Section, body []byte) error { return t.Timers.Restore(body, t.Codec) })
}

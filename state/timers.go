package state

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/fields"
	"github.com/weirstream/weir/timeservice"
)

// CoolTimers gives empty timers a disk. A nil c leaves them in memory. Keys must be compared by their codec.Key.
func CoolTimers[K, N comparable](c *Cold, operator, name string, ts *timeservice.Timers[K, N], codec timeservice.TimerCodec[K, N]) {
	if c != nil {
		ts.Cool(&timerDisk{timerPart: timerPart{Space: c.NewSpace(operator, name, ts)}}, codec)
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

// timerCountsFormat has the number of parts of a timerDisk, and for each the start and end of its key groups and its width. Then come the first key
// group of the subtask, and for each of its key groups the number of timers in runs.
const timerCountsFormat = "timercounts1"

func (t TimerState[K, N]) countsSection() Section {
	return Section{Operator: t.Section.Operator, Name: t.Section.Name + ".counts", Kind: Task, Format: timerCountsFormat}
}

func (t TimerState[K, N]) encodeCounts(d *timerDisk, counts []int) []byte {
	b := fields.AppendInts(nil, 1+len(d.inherited))
	for p := range d.parts {
		b = fields.AppendInts(b, p.groups.From, p.groups.To, p.width)
	}
	return fields.AppendInts(fields.AppendInts(b, t.Groups.From), counts[t.Groups.From:t.Groups.To]...)
}

// Snapshot freezes the timers now, and has them written. An incremental checkpoint keeps those on the disk as runs.
func (t TimerState[K, N]) Snapshot(snap *Snapshot) {
	freeze := t.Timers.Freeze
	disk, n, from := t.Timers.OnDisk()
	if d, ok := disk.(*timerDisk); ok && n > 0 {
		spec := t.spec()
		if spec.Head = append(binary.LittleEndian.AppendUint64(nil, uint64(n)), from...); d.share(snap, spec) {
			freeze = t.Timers.FreezeMemory
			if counts := t.Timers.KeyGroupCounts(); len(counts) == t.MaxGroups {
				snap.AddBytes(t.countsSection(), t.encodeCounts(d, counts))
			}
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

// Restore gives the timers, which must be empty, what r has of their key groups.
func (t TimerState[K, N]) Restore(r *Restore) error {
	t.Timers.CountByKeyGroup(t.MaxGroups)
	r, err := t.adopt(r)
	if err != nil {
		return err
	}
	sec := t.Section
	mine := func(s Section) bool { return s.Kind == sec.Kind && t.Groups.Contains(s.KeyGroup) }
	return r.each(sec.Operator, sec.Name, sec.Format, mine, func(_ Section, body []byte) error { return t.Timers.Restore(body, t.Codec) })
}

// Limits of WorthInheriting.
const (
	// maxInherited is the most tables: a look-up may ask each of them.
	maxInherited = 64
	// maxInheritedSpread is how many key groups they may have for each of the subtask's: those of others take room until their time has come.
	maxInheritedSpread = 16
)

// WorthInheriting reports whether a subtask should take whole tables that are sorted by time, and so cannot be cut by key group. widths says of how many
// key groups each has entries, hidden ones too. Otherwise the subtask copies its own entries.
func WorthInheriting(own flow.KeyGroupRange, widths []int) bool {
	groups := 0
	for _, w := range widths {
		groups += w
	}
	return len(widths) <= maxInherited && groups <= maxInheritedSpread*own.Len()
}

// adopt takes the timers that r has as runs, and returns what else it has.
func (t TimerState[K, N]) adopt(r *Restore) (rest *Restore, err error) {
	disk, _, _ := t.Timers.OnDisk()
	d, ok := disk.(*timerDisk)
	if !ok {
		return r, nil
	}
	tables, rest := d.account.cold.Adoptable(r, t.spec())
	if len(tables) == 0 {
		return r, nil
	}
	counts, widths, err := t.storedCounts(tables)
	if err != nil || !r.Kept && !WorthInheriting(t.Groups, widths) {
		return r, err
	}
	var horizons [][]byte
	for i, table := range tables {
		if err := d.adopt(table, t.Groups, widths[i]); err != nil {
			return nil, err
		}
		horizons = append(horizons, table.Head[timersHead:])
	}
	if counts == nil {
		counts = make([]int, t.MaxGroups)
		d.Scan(nil, func(_, value []byte) (bool, error) {
			counts[flow.KeyGroup(binary.LittleEndian.Uint64(value), t.MaxGroups)]++
			return true, nil
		})
	}
	t.Timers.AdoptCounted(counts, slices.MinFunc(horizons, bytes.Compare))
	return rest, nil
}

// storedCounts is how many timers the tables have for each key group of the subtask, and the width of each table. counts is nil if a file does not say,
// as those of earlier releases do not.
func (t TimerState[K, N]) storedCounts(tables []*StoredTable) (counts, widths []int, err error) {
	counts, widths = make([]int, t.MaxGroups), make([]int, len(tables))
	sec, found := t.countsSection(), 0
	for i, table := range tables {
		widths[i] = table.Groups.Len()
		err := table.file.Each(sec.Operator, sec.Name, func(s Section) bool { return s == sec }, func(_ Section, body []byte) error {
			in := fields.NewReader(body)
			number := func() int { return int(in.Int(math.MaxInt)) }
			for range in.Count() {
				if groups, width := (flow.KeyGroupRange{From: number(), To: number()}), number(); groups == table.Groups {
					widths[i] = max(widths[i], width)
				}
			}
			for group := number(); in.More(); group++ {
				if n := number(); t.Groups.Contains(group) {
					counts[group] = n
				}
			}
			if found++; !in.Done() {
				return fmt.Errorf("%w: the numbers of timers do not parse", ErrDamaged)
			}
			return nil
		})
		if err != nil {
			return nil, nil, err
		}
	}
	if found < len(tables) {
		counts = nil
	}
	return counts, widths, nil
}

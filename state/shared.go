package state

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/weirstream/weir/flow"
)

// A snapshot of state that is partly on a disk may keep only what has changed since an earlier one, and name the files that have the rest. Its
// own file then has, for each such state, sections of kind Changed beside those with entries: the hashes of all keys that were changed or
// deleted. Of older files these do not count.

// SharedFile is a snapshot that later ones build on.
type SharedFile struct {
	Name string // within the directory of all files that are shared
	Size int64
	Sum  uint32 // CRC-32C
}

const (
	// fileCost is how many bytes one more file is worth, which has to be opened at a restore.
	fileCost = 64 << 10
	// maxOlder bounds the files that a snapshot builds on.
	maxOlder = 32
)

// Share lets s keep only what has changed since checkpoint since, if what that consists of is known and not too much more than a whole
// one. s is the snapshot of checkpoint id, which later ones may build on. Share is called before anything is added to s, and reports whether there is
// any state that it is worth for.
func (c *Cold) Share(s *Snapshot, id, since flow.CheckpointID) bool {
	if len(c.tables) == 0 {
		return false
	}
	s.id = id
	if files := c.written[since]; c.worth(files) {
		s.since, s.older = since, files
	}
	for other := range c.written {
		if other < since {
			delete(c.written, other)
		}
	}
	return true
}

// worth reports whether it is better to build on files, the newest first, than to write all anew.
func (c *Cold) worth(files []SharedFile) bool {
	if len(files) == 0 || len(files) >= maxOlder {
		return false
	}
	changes := int64(0)
	for _, f := range files[:len(files)-1] {
		changes += f.Size + c.FileCost
	}
	return 2*(changes+c.FileCost) <= files[len(files)-1].Size
}

// Wrote says that checkpoint id consists of files, the newest first: later ones may build on it.
func (c *Cold) Wrote(id flow.CheckpointID, files []SharedFile) {
	if c.written == nil {
		c.written = map[flow.CheckpointID][]SharedFile{}
	}
	c.written[id] = files
}

// Shared reports whether later snapshots may build on s.
func (s *Snapshot) Shared() bool { return s.id != 0 }

// Lineage is what a checkpoint consists of whose snapshot s was written into a file of that name.
func (s *Snapshot) Lineage(name string, size int64, sum uint32) []SharedFile {
	return append([]SharedFile{{name, size, sum}}, s.older...)
}

// Older is what s builds on, the newest file first. It is known when s was written.
func (s *Snapshot) Older() []SharedFile { return s.older }

// Hashes are those of some keys, ascending.
type Hashes []uint64

// Has reports whether hash is among h.
func (h Hashes) Has(hash uint64) bool {
	if len(h) == 0 {
		return false
	}
	_, ok := slices.BinarySearch(h, hash)
	return ok
}

// of is the part of h in a key group, of max.
func (h Hashes) of(group, max int) Hashes {
	from := func(g int) int {
		i, _ := slices.BinarySearchFunc(h, g, func(hash uint64, g int) int { return cmp.Compare(flow.KeyGroup(hash, max), g) })
		return i
	}
	return h[from(group):from(group+1)]
}

// with is h and other together.
func (h Hashes) with(other Hashes) Hashes {
	if len(h) == 0 || len(other) == 0 {
		return append(h[:len(h):len(h)], other...)
	}
	all := make(Hashes, 0, len(h)+len(other))
	for len(h) > 0 && len(other) > 0 {
		next := min(h[0], other[0])
		all = append(all, next)
		if h[0] == next {
			h = h[1:]
		}
		if other[0] == next {
			other = other[1:]
		}
	}
	return append(append(all, h...), other...)
}

// changes remembers which keys of a table were used since the last snapshots that others may build on: more than were changed, never fewer.
type changes struct {
	on   bool // there was such a snapshot
	last flow.CheckpointID
	now  Hashes // since last, in any order
	all  bool   // there were too many: the next snapshot is whole
	most int    // so many hashes of now are put in order, without repetitions

	base   flow.CheckpointID // the one before last, or 0
	before Hashes            // between base and last

	recent [1 << 10]uint64 // hashes that were added lately, by their last bits
}

const (
	// orderedHashes is from how many hashes on repetitions are looked for.
	orderedHashes = 1 << 12
	// hashesShare is which part of the budget all hashes of a table may take.
	hashesShare = 32
)

// add notes that a key was used. most bounds the memory of all, in bytes.
func (c *changes) add(hash uint64, most int64) {
	if !c.on || c.all {
		return
	}
	if at := &c.recent[hash%uint64(len(c.recent))]; *at != hash {
		*at = hash
		c.now = append(c.now, hash)
		if len(c.now) >= c.most {
			c.order()
			c.most = max(orderedHashes, 2*len(c.now))
			if tooMany(c.now, most) {
				c.everything()
			}
		}
	}
}

// tooMany reports whether hashes take more than their part of so many bytes.
func tooMany(h Hashes, most int64) bool {
	return int64(len(h))*8 > max(most/hashesShare, orderedHashes*8)
}

func (c *changes) order() {
	slices.Sort(c.now)
	c.now = slices.Compact(c.now)
}

// everything has the next snapshot be whole.
func (c *changes) everything() { c.all, c.now = true, nil }

// begin is called when all is as checkpoint id has it.
func (c *changes) begin(id flow.CheckpointID) {
	c.on, c.last, c.now, c.all, c.most = id != 0, id, nil, false, orderedHashes
	clear(c.recent[:])
	c.recent[0] = 1 // no hash that would be there: 0 is not taken for one that was added
}

// cut is called at a snapshot. It returns the keys that were used since the one that s builds on, or false if s needs all. most is as for add.
func (c *changes) cut(s *Snapshot, most int64) (used Hashes, ok bool) {
	if s.id == 0 {
		return nil, false
	}
	c.order()
	switch {
	case s.since == 0 || !c.on || c.all:
	case s.since == c.last:
		used, ok = c.now, true
	case s.since == c.base:
		used, ok = c.before.with(c.now), true
	}
	c.base, c.before = 0, nil
	if ok && !tooMany(used, most) { // else the next one is whole, unless this one completes
		c.base, c.before = s.since, used
	}
	c.begin(s.id)
	return used, ok
}

// part is what a snapshot keeps of a table; nil is all of it.
type part struct {
	used Hashes
	max  int // key groups
}

// cut is what snap keeps of the table.
func (c *coldRows) cut(snap *Snapshot, max int) *part {
	if used, ok := c.changes.cut(snap, c.budget.limit.Load()); ok {
		return &part{used, max}
	}
	return nil
}

// of is what is kept of a key group. It writes sec's section of kind Changed. first is the first key group of the subtask, whose section is always
// there: it says that the state is not whole.
func (p *part) of(w *SnapshotWriter, sec Section, first int) (used Hashes, err error) {
	used = p.used.of(sec.KeyGroup, p.max)
	if len(used) == 0 && sec.KeyGroup != first {
		return nil, nil
	}
	sec.Kind = Changed
	body := make([]byte, 0, 8*len(used))
	for _, hash := range used {
		body = binary.LittleEndian.AppendUint64(body, hash)
	}
	return used, w.Write(sec, body)
}

// find visits what the disk has of the keys with these hashes.
func (c *coldRows) find(view DiskView, used Hashes, visit func(key, value []byte) error) error {
	var prefix []byte
	return view.Find(func(yield func([]byte) bool) {
		for _, hash := range used {
			prefix = binary.BigEndian.AppendUint64(append(prefix[:0], c.prefix...), hash)
			if !yield(prefix) {
				return
			}
		}
	}, visit)
}

// olderSection is the section that names the files a snapshot builds on.
var olderSection = Section{Name: "older files", Kind: Older, Format: "files1"}

// writeOlder names the older files, if any state is partly there.
func (s *Snapshot) writeOlder(w *SnapshotWriter) error {
	if !slices.ContainsFunc(w.index, func(e entry) bool { return e.Kind == Changed }) {
		s.older = nil
	}
	if len(s.older) == 0 {
		return nil
	}
	var b []byte
	for _, f := range s.older {
		b = append(binary.AppendUvarint(b, uint64(len(f.Name))), f.Name...)
		b = binary.LittleEndian.AppendUint32(binary.AppendUvarint(b, uint64(f.Size)), f.Sum)
	}
	return w.Write(olderSection, b)
}

// Older lists the files that f builds on, the newest first.
func (f *SnapshotFile) Older() (files []SharedFile, err error) {
	err = f.Each("", olderSection.Name, nil, func(_ Section, body []byte) error {
		d := decoder{b: body}
		for len(d.b) > 0 && !d.bad {
			files = append(files, SharedFile{Name: d.str(), Size: int64(d.uvarint()), Sum: d.uint32()})
		}
		if d.bad || len(files) > maxOlder {
			return fmt.Errorf("%w: the list of older files", ErrDamaged)
		}
		return nil
	})
	return files, err
}

// Follow gives f the files that Older lists, in that order.
func (f *SnapshotFile) Follow(older []*SnapshotFile) { f.older = older }

// Entries is Each for the entries of a keyed state, which are partly in older files. Of a body those entries do not count whose keys have hashes in
// changed: a newer file has them, or they were deleted.
func (f *SnapshotFile) Entries(operator, name string, want func(group int) bool, read func(s Section, body []byte, changed Hashes) error) error {
	return f.layers(operator, name, want, func(f *SnapshotFile, changed Hashes) error {
		return f.Each(operator, name, func(s Section) bool { return s.Kind == Keyed && want(s.KeyGroup) },
			func(s Section, body []byte) error { return read(s, body, changed) })
	})
}

// layers visits the files that have entries of a state, the newest first, each with the hashes of the keys that do not count in it.
func (f *SnapshotFile) layers(operator, name string, want func(group int) bool, visit func(f *SnapshotFile, changed Hashes) error) error {
	var changed Hashes
	for older := f.older; ; older = older[1:] {
		err := visit(f, changed)
		if err != nil || !f.Builds(operator, name) {
			return err
		}
		if len(older) == 0 {
			return f.damaged("it says of state %q only what has changed, and names no older file", name)
		}
		newer, err := f.changed(operator, name, want)
		if err != nil {
			return err
		}
		changed, f = changed.with(newer), older[0]
	}
}

// Builds reports whether a state is partly in older files.
func (f *SnapshotFile) Builds(operator, name string) bool {
	return f.Holds(operator, name, func(k Kind) bool { return k == Changed })
}

// Holds reports whether f has a section of a state that is of such a kind.
func (f *SnapshotFile) Holds(operator, name string, kind func(Kind) bool) bool {
	return slices.ContainsFunc(f.index, func(e entry) bool { return e.Operator == operator && e.Name == name && kind(e.Kind) })
}

func (f *SnapshotFile) changed(operator, name string, want func(group int) bool) (all Hashes, err error) {
	err = f.Each(operator, name, func(s Section) bool { return s.Kind == Changed && want(s.KeyGroup) }, func(s Section, body []byte) error {
		for ; len(body) >= 8; body = body[8:] {
			hash := binary.LittleEndian.Uint64(body)
			if len(all) > 0 && hash <= all[len(all)-1] {
				return fmt.Errorf("%w: the changed keys are not in order", ErrDamaged)
			}
			all = append(all, hash)
		}
		if len(body) > 0 {
			return fmt.Errorf("%w: %d bytes behind the last changed key", ErrDamaged, len(body))
		}
		return nil
	})
	return all, err
}

// entries is Keyed for states of which later snapshots may keep only what has changed.
func (r *Restore) entries(operator, name, format string, groups flow.KeyGroupRange, read func(group int, body []byte, changed Hashes) error) error {
	if r == nil {
		return nil
	}
	for _, f := range r.Files {
		if r.Kept && f != r.Own {
			continue
		}
		err := f.Entries(operator, name, groups.Contains, func(s Section, b []byte, changed Hashes) error {
			b, err := r.inFormat(format, f, s, b)
			if err != nil {
				return err
			}
			return read(s.KeyGroup, b, changed)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

package state

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/weirstream/weir/flow"
)

// timerDisk is the timeservice.Disk of a subtask. Runs of timers are sorted by time, so a rescale cannot cut them by key group. Instead the subtask
// adopts the whole table of each old subtask that had some of its key groups, and hides the timers of the other groups.
//
// New timers go to the embedded part. A timer is visible in one part at most.
type timerDisk struct {
	timerPart
	// inherited parts only lose timers, and are dropped with their last one.
	inherited []*inheritedTimers
}

// timerPart is a table of timers. The value of an entry begins with the hash of its key.
type timerPart struct {
	*Space
	groups    flow.KeyGroupRange // that are visible
	maxGroups int                // 0: all are
	width     int                // of how many key groups it has adopted timers, hidden ones too
}

func (p *timerPart) visible(value []byte) bool {
	return p.maxGroups == 0 || p.groups.Contains(flow.KeyGroup(binary.LittleEndian.Uint64(value), p.maxGroups))
}

func (p *timerPart) get(key []byte, found func(value []byte) error) (ok bool) {
	p.Get(key, func(value []byte) error {
		if ok = p.visible(value); !ok {
			return nil
		}
		return found(value)
	})
	return ok
}

// parts lists all parts, the embedded one first.
func (d *timerDisk) parts(yield func(*timerPart) bool) {
	if !yield(&d.timerPart) {
		return
	}
	for _, p := range d.inherited {
		if !yield(&p.timerPart) {
			return
		}
	}
}

// adopt takes the timers that t has of the subtask's key groups. Nothing may have been put.
func (d *timerDisk) adopt(t *StoredTable, groups flow.KeyGroupRange, width int) error {
	p, common := &d.timerPart, t.Groups.Intersect(groups)
	if a := d.account; common != groups || !d.Empty() {
		next := &inheritedTimers{timerPart: timerPart{Space: a.cold.NewSpace(a.reading.Operator, a.reading.State, nil)}}
		p, d.inherited = &next.timerPart, append(d.inherited, next)
	}
	p.groups, p.maxGroups, p.width, p.written = common, t.MaxGroups, width, true
	return p.account.adopt(t, t.Head[timersHead:], nil)
}

// share is Space.Share with a table for each part. Its Groups hide the same timers from whoever reads the checkpoint.
func (d *timerDisk) share(snap *Snapshot, spec TableSpec) bool {
	shared := d.Share(snap, spec)
	for _, p := range d.inherited {
		spec.Groups = p.groups
		shared = p.Share(snap, spec) || shared
	}
	return shared
}

// Get implements timeservice.Disk.
func (d *timerDisk) Get(key []byte, found func(value []byte) error) bool {
	return d.get(key, found) || slices.ContainsFunc(d.inherited, func(p *inheritedTimers) bool { return p.get(key, found) })
}

// Delete implements timeservice.Disk.
func (d *timerDisk) Delete(key []byte) {
	for _, p := range d.inherited {
		if p.get(key, func([]byte) error { return nil }) {
			p.Delete(key)
			return
		}
	}
	d.Space.Delete(key)
}

// Drop implements timeservice.Disk.
func (d *timerDisk) Drop(from, to []byte) {
	for p := range d.parts {
		if p.Drop(from, to); p.Empty() {
			p.width = 0
		}
	}
	d.forgetEmpty()
}

func (d *timerDisk) forgetEmpty() {
	d.inherited = slices.DeleteFunc(d.inherited, (*inheritedTimers).Empty)
}

// Freeze implements timeservice.Disk. The parts are visited one after the other.
func (d *timerDisk) Freeze(from []byte) (scan func(visit func(key, value []byte) error) error, release func()) {
	view, err := d.account.cold.disk.View()
	mustDisk(err)
	var parts []timerPart
	for p := range d.parts {
		parts = append(parts, *p)
	}
	return func(visit func(key, value []byte) error) error {
		for _, p := range parts {
			first, end := p.account.bounds(from, nil)
			err := view.Scan(first, end, func(key, value []byte) error {
				if !p.visible(value) {
					return nil
				}
				return visit(key[len(p.account.prefix):], value)
			})
			if err != nil {
				return err
			}
		}
		return nil
	}, func() { _ = view.Close() } // what it holds goes with the subtask at the latest
}

// Scan implements timeservice.Disk. It merges the parts. The timers before from have left the disk, so no later call needs them.
func (d *timerDisk) Scan(from []byte, visit func(key, value []byte) (more bool, err error)) {
	for _, p := range d.inherited {
		p.seek(from)
	}
	d.forgetEmpty()
	more := true
	d.Space.Scan(from, func(key, value []byte) (_ bool, err error) {
		if more = d.scanInherited(key, visit); more && d.visible(value) {
			more, err = visit(key, value)
		}
		return more, err
	})
	if more {
		d.scanInherited(nil, visit)
	}
}

// scanInherited visits the next entries of the inherited parts that are before to. A nil to is the end.
func (d *timerDisk) scanInherited(to []byte, visit func(key, value []byte) (more bool, err error)) (more bool) {
	for {
		var first *inheritedTimers
		least := to
		for _, p := range d.inherited {
			if p.at < len(p.ahead) && (least == nil || bytes.Compare(p.ahead[p.at].key, least) < 0) {
				first, least = p, p.ahead[p.at].key
			}
		}
		if first == nil {
			return true
		}
		more, err := visit(least, first.ahead[first.at].value)
		if mustDisk(err); !more {
			return false
		}
		if first.at++; first.at == len(first.ahead) && first.next != nil {
			first.read(first.next)
		}
	}
}

// inheritedTimers is a part with a cursor.
type inheritedTimers struct {
	timerPart
	first []byte // no timer before this key counts any more

	// Of the current scan.
	ahead []timerEntry
	at    int    // in ahead
	next  []byte // the key behind ahead; nil at the end
	buf   []byte // of ahead
}

type timerEntry struct{ key, value []byte }

// seek begins a scan. It drops the part if no timer is left.
func (p *inheritedTimers) seek(from []byte) {
	if bytes.Compare(from, p.first) < 0 {
		from = p.first
	}
	if p.read(from); len(p.ahead) == 0 {
		p.Drop(nil, nil)
		return
	}
	p.first = bytes.Clone(p.ahead[0].key)
}

// read fills ahead from a key on, with one entry at least unless there is none.
func (p *inheritedTimers) read(from []byte) {
	const aheadBytes = 16 << 10 // several pages for each seek
	p.ahead, p.at, p.next, p.buf = p.ahead[:0], 0, nil, p.buf[:0]
	size := 0
	p.Scan(from, func(key, value []byte) (bool, error) {
		if size += len(key) + len(value); len(p.ahead) > 0 && size > min(aheadBytes, p.Piece()) {
			p.next = bytes.Clone(key)
			return false, nil
		}
		if n := len(p.buf); p.visible(value) {
			p.buf = append(append(p.buf, key...), value...)
			p.ahead = append(p.ahead, timerEntry{p.buf[n : n+len(key)], p.buf[n+len(key):]})
		}
		return true, nil
	})
}

package state

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unsafe"

	"github.com/weirstream/weir/flow"
)

// What a Backend has of a key is in memory as a whole, or on the disk as a whole, but for the fronts of long lists and maps
// (longlist.go, longmap.go). An entry there is a part for each state that has something:
//
//	uvarint  the state, in the order of declarations
//	4 bytes  length of what follows
//	payload  as frozenState.appendPayload writes it

// Cool gives an empty backend a disk, which it needs before Restore and before states are declared. nil leaves all in memory. Keys are
// written there, all of a key group at a time, when the budget is used up.
func (b *Backend) Cool(c *Cold) {
	b.keys.rows.Cool(c)
	if b.cold = b.keys.rows.cold; c != nil {
		b.cold.rows = b
	}
}

// nameCold says what Readings calls the states. They share their entries on the disk, and so one reading.
func (b *Backend) nameCold() {
	if b.cold == nil || len(b.states) == 0 {
		return
	}
	var names []string
	for _, st := range b.states {
		names = append(names, st.name())
	}
	name := sectionPrefix + strings.Join(names, "+")
	b.cold.name(b.operator, name)
	for _, st := range b.states {
		if long := longOf(st); long != nil {
			long.chunks.account.name(b.operator, name)
		}
	}
}

// Spilled reports whether some keys are only on the disk.
func (b *Backend) Spilled() bool { return b.cold != nil && b.cold.spilled }

// ReadAhead says that the states of n keys are about to be used, one key after the other. key may be called for some of them, or for none.
func (b *KeyedBackend[K]) ReadAhead(n int, key func(i int) K) {
	if b.Spilled() {
		ReadAhead(b.keys.rows, n, key)
	}
}

// findCold is the row of the key at hand, or none. Rows that were found before are not valid any more.
func (b *Backend) findCold(s *Scope) uint32 {
	mustDisk(b.settle())
	b.cold.news++ // it may be given anything
	b.cold.asked()
	b.cold.makeRoom()
	b.sweepDisk(&b.sweeping.written)
	if r := b.keys.find(s.shard, s.hash, s.key); r != none {
		b.keys.rows.shards[s.shard].touch(r)
		return r
	}
	return b.warm(s.shard, s.hash, s.key, moment{s.time(lifetime{}), b.watermark})
}

// warm brings into memory what the disk has of a key, and returns its row; none if there is nothing.
func (b *Backend) warm(shard int, hash uint64, k unsafe.Pointer, now moment) uint32 {
	c := b.cold
	if !c.spilled || c.loading {
		return none
	}
	c.key = b.keys.rows.keyOn(c.key, hash, k)
	var entry []byte
	found := c.get(c.key, func(value []byte) error {
		entry = append([]byte(nil), value...) // what is read may refer to it
		return nil
	})
	if !found {
		return none
	}
	c.keep(shard, len(entry))
	c.news += len(entry) / bytesPerLookup
	r := b.keys.add(shard, hash, k)
	*(*uint32)(b.keys.rows.write(shard, r)) = onDisk
	mustDisk(eachPart(entry, func(i int, payload []byte) error {
		if i >= len(b.states) {
			return fmt.Errorf("%w: no state has number %d", ErrDamaged, i)
		}
		st := b.states[i]
		rest, _, err := st.load(shard, r, st.lifetime().flags(), payload, now.of(st))
		if err == nil && len(rest) > 0 {
			err = fmt.Errorf("%w: %d extra bytes after its value", ErrDamaged, len(rest))
		}
		if err != nil {
			return fmt.Errorf("state %q of operator %q: %w", st.name(), b.operator, CodecError(err))
		}
		return nil
	}))
	if b.keys.tidy(shard, r) { // all has expired
		return none
	}
	return r
}

// eachPart goes through an entry.
func eachPart(entry []byte, visit func(state int, payload []byte) error) error {
	for len(entry) > 0 {
		i, w := binary.Uvarint(entry)
		if w <= 0 || len(entry) < w+4 || uint64(len(entry)-w-4) < uint64(binary.LittleEndian.Uint32(entry[w:])) {
			return fmt.Errorf("%w: an entry ends within a part", ErrDamaged)
		}
		end := w + 4 + int(binary.LittleEndian.Uint32(entry[w:]))
		if err := visit(int(i), entry[w+4:end:end]); err != nil {
			return err
		}
		entry = entry[end:]
	}
	return nil
}

// appendPart writes a part of an entry, whose payload is appended by write.
func appendPart(buf []byte, state int, write func(buf []byte) ([]byte, error)) ([]byte, error) {
	buf = append(binary.AppendUvarint(buf, uint64(state)), 0, 0, 0, 0)
	from := len(buf)
	buf, err := write(buf)
	if err == nil && len(buf)-from > maxPayload {
		err = errLargeState
	}
	if err != nil {
		return buf, err
	}
	binary.LittleEndian.PutUint32(buf[from-4:], uint32(len(buf)-from))
	return buf, nil
}

// maxPayload is the most bytes that one state may have of one key on the disk: what an entry of it can say.
const maxPayload = 1 << 30

var errLargeState = fmt.Errorf("one key has more than %d bytes of one state, which cannot be written to disk: spread it over several keys", maxPayload)

func (b *Backend) rowsOf(shard int) int { return b.keys.rows.rowsOf(shard) }

func (b *Backend) memory() int64 {
	n := b.Bytes()
	for _, st := range b.states {
		n += st.referred(b.cold.hand)
	}
	return n
}

// encoder implements warmRows.
func (b *Backend) encoder(shard int, anew bool) rowEncoder {
	now := b.now()
	for _, st := range b.states {
		if l, ok := st.(*lists); ok && anew {
			l.shedShard(shard, now.of(st))
		} else if m, ok := st.(*maps); ok && anew {
			m.shedShard(shard)
		}
	}
	return b.entryEncoder(now, shard, shard+1)
}

// entryEncoder freezes some shards of all states, and makes entries of them. Shards must be asked for in their order.
func (b *Backend) entryEncoder(now moment, from, to int) rowEncoder {
	parts, names := make([]frozenState, len(b.states)), make([]string, len(b.states))
	for i, st := range b.states {
		parts[i], names[i] = st.freeze(now.of(st), from, to), st.name()
	}
	return func(entry []byte, shard int, r uint32) (_ []byte, ok bool, err error) {
		for ; from < shard; from++ {
			for _, part := range parts {
				part.release(from)
			}
		}
		for i, part := range parts {
			if !part.alive(shard, r) {
				continue
			}
			if entry, err = appendPart(entry, i, func(buf []byte) ([]byte, error) { return part.appendPayload(buf, shard, r) }); err != nil {
				return entry, false, fmt.Errorf("state %q: %w", names[i], err)
			}
		}
		return entry, len(entry) > 0, nil
	}
}

// drop implements warmRows.
func (b *Backend) drop(shard int) {
	if slices.ContainsFunc(b.states, func(st declared) bool { return st.lifetime().on() }) {
		b.sweeping.written += sweptPerWrite * b.rowsOf(shard)
	}
	for _, st := range b.states {
		st.drop(shard)
	}
	b.keys.rows.drop(shard)
}

const (
	// sweptEntries is how many entries on the disk are looked at at once for what has expired: less than a millisecond.
	sweptEntries = 512
	// sweptPerWrite is how many are looked at for each that is written. So the search keeps up with any rate of new keys, also without watermarks.
	sweptPerWrite = 2
)

// sweepDisk frees what has expired on the disk, once enough entries are owed to be worth the way.
func (b *Backend) sweepDisk(owed *int) {
	c, disk := &b.sweeping, b.cold.disk
	if *owed < sweptEntries {
		return
	}
	*owed -= sweptEntries
	from := b.cold.prefix
	if c.next != nil {
		from = c.next
	}
	c.next = nil
	type change struct{ key, alive []byte }
	var changes []change
	var alive []byte
	parts, n := b.shapes(b.now()), 0
	err := disk.Scan(from, b.cold.end, func(key, value []byte) (err error) {
		if n++; n > sweptEntries {
			c.next = bytes.Clone(key)
			return errStopped
		}
		if alive, err = pruned(alive[:0], parts, value); len(alive) < len(value) {
			changes = append(changes, change{bytes.Clone(key), bytes.Clone(alive)})
		}
		return err
	})
	if !errors.Is(err, errStopped) {
		mustDisk(err)
	}
	for _, ch := range changes {
		if len(ch.alive) == 0 {
			mustDisk(disk.Delete(ch.key))
		} else {
			mustDisk(disk.Put(ch.key, ch.alive))
		}
	}
}

// diskSweep is where the search for what has expired on the disk stands.
type diskSweep struct {
	next []byte // the key to go on with; nil is the first
	// Entries that are still to be looked at: for calls of Sweep, and for those that were written.
	asked, written int
}

// shapes are the states without any rows: what they know of payloads.
func (b *Backend) shapes(now moment) []frozenState {
	parts := make([]frozenState, len(b.states))
	for i, st := range b.states {
		parts[i] = st.freeze(now.of(st), 0, 0)
	}
	return parts
}

// pruned appends an entry to alive, without what has expired.
func pruned(alive []byte, parts []frozenState, entry []byte) (_ []byte, err error) {
	err = eachPart(entry, func(i int, payload []byte) error {
		payload, err := parts[i].prune(payload)
		if err != nil || len(payload) == 0 {
			return err
		}
		alive, err = appendPart(alive, i, func(buf []byte) ([]byte, error) { return append(buf, payload...), nil })
		return err
	})
	return alive, err
}

// prune is the payload of a list or map without the elements that have expired; nil if that is all. skip reads an element.
func (l lifetime) prune(payload []byte, now flow.Time, skip func(buf []byte) ([]byte, error)) ([]byte, error) {
	if !l.on() {
		return payload, nil
	}
	n, rest, err := readLength(payload)
	if err != nil {
		return nil, err
	}
	var alive []byte
	left := uint64(0)
	for range n {
		at, body, err := stamped.readStamp(rest, now)
		if err != nil {
			return nil, err
		}
		behind, err := skip(body)
		if err != nil {
			return nil, err
		}
		if !l.expired(at, now) {
			alive = append(alive, rest[:len(rest)-len(behind)]...)
			left++
		}
		rest = behind
	}
	switch left {
	case 0:
		return nil, nil
	case n:
		return payload, nil
	}
	return append(binary.AppendUvarint(nil, left), alive...), nil
}

// coldSnapshot is a Backend that is partly on the disk, as it was at a snapshot.
type coldSnapshot struct {
	view   DiskView
	rows   *RawTable // only what never changes
	keys   *frozenRows
	states []frozenState
	out    []bodies       // one for each state
	fronts []frozenFronts // the same
}

// newColdSnapshot opens a view, which the caller closes.
func (b *Backend) newColdSnapshot(now moment, keys *frozenRows, states []frozenState, secs []Section) *coldSnapshot {
	c := &coldSnapshot{fronts: make([]frozenFronts, len(states)), rows: b.keys.rows, keys: keys, states: states, out: make([]bodies, len(states))}
	for i, st := range states {
		c.out[i] = bodies{sec: secs[i], buf: []byte{byte(st.flags()), 0, 0, 0, 0}, head: 5, most: coldBody}
		c.fronts[i] = freezeFronts(b.states[i], now)
	}
	c.view = b.cold.view()
	return c
}

// write writes sections of the same form as writeState; a key group may have several of a state.
func (c *coldSnapshot) write(w *SnapshotWriter, groups flow.KeyGroupRange) error {
	for i := range c.out {
		c.out[i].w = w
	}
	for shard := range groups.Len() {
		for i := range c.out {
			c.out[i].sec.KeyGroup = groups.From + shard
		}
		err := c.writeGroup(shard, groups.From+shard)
		for i := range c.out {
			if err == nil {
				err = c.out[i].flush()
			}
		}
		if err != nil {
			return fmt.Errorf("keyed states of operator %q, key group %d: %w", c.operator(), groups.From+shard, err)
		}
	}
	return nil
}

func (c *coldSnapshot) operator() string {
	if len(c.out) == 0 {
		return ""
	}
	return c.out[0].sec.Operator
}

func (c *coldSnapshot) writeGroup(shard, group int) error {
	newer, err := c.inMemory(shard)
	if err != nil {
		return err
	}
	for _, st := range c.states {
		st.release(shard)
	}
	defer func() { c.keys.shards[shard] = frozenShard{} }()
	return c.onDisk(group, newer)
}

// inMemory writes the rows of a key group, and returns their keys, of which the disk may have older values.
func (c *coldSnapshot) inMemory(shard int) (newer *newerRows, err error) {
	newer = &newerRows{rows: c.keys, shard: shard}
	scratch := c.keys.keys.newKey()
	c.keys.shards[shard].live.all(func(r uint32) bool {
		newer.add(c.keys.keys.hash(c.keys.key(shard, r, scratch)), r)
		return true
	})
	var key, payload []byte
	for i, part := range c.states {
		part.each(shard, func(r uint32) bool {
			if key, err = c.keys.appendKey(key[:0], shard, r); err == nil {
				payload, err = part.appendPayload(payload[:0], shard, r)
			}
			if err == nil {
				err = c.add(i, key, payload)
			}
			return err == nil
		})
		if err != nil {
			return nil, err
		}
	}
	return newer, nil
}

// add writes what state i has of a key.
func (c *coldSnapshot) add(i int, key, payload []byte) error {
	body := &c.out[i]
	if _, long := c.fronts[i].byKey[string(key)]; long {
		return c.fronts[i].write(body, c.view, key, payload)
	}
	body.buf = append(append(body.buf, key...), payload...)
	return body.added()
}

// onDisk writes what the disk has of a key group, but for the keys in newer.
func (c *coldSnapshot) onDisk(group int, newer *newerRows) error {
	visit := func(key, entry []byte) error {
		if newer.hide(key) {
			return nil
		}
		return eachPart(entry, func(i int, payload []byte) error {
			payload, err := c.states[i].prune(payload)
			if err != nil || len(payload) == 0 {
				return err
			}
			return c.add(i, key[keyAt:], payload)
		})
	}
	from, to := c.rows.groupRange(group)
	return c.view.Scan(from, to, visit)
}

package disk

import (
	"bytes"
	"fmt"
	"math"
	"math/bits"
	"slices"
	"sync"

	"github.com/weirstream/weir/state"
)

// merger reads several runs as one.
type merger struct {
	cursors []*cursor
	open    []*cursor // those that have entries left, the newest run first
	heads   []uint64  // their keys, abbreviated
	read    int       // entries that were passed, with those that newer ones hide
}

var mergers = sync.Pool{New: func() any { return new(merger) }}

func newMerger() *merger   { return mergers.Get().(*merger) }
func (m *merger) release() { mergers.Put(m) }

// scan visits the values with from ≤ key < to.
func (m *merger) scan(runs []*run, from, to []byte, visit func(key, value []byte) error) error {
	return m.merge(runs, from, to, visit, nil)
}

// versions visits the newest version of each key with from ≤ key < to. runs has the newest first.
func (m *merger) versions(runs []*run, from, to []byte, visit func(key []byte, v version) error) error {
	return m.merge(runs, from, to, nil, visit)
}

// merge is scan or versions, whichever has a visitor.
func (m *merger) merge(runs []*run, from, to []byte, value func(key, value []byte) error, newest func(key []byte, v version) error) error {
	err := m.seek(runs, from, to)
	end := uint64(math.MaxUint64)
	if to != nil {
		end = abbreviate(to)
	}
	for err == nil && len(m.open) > 0 {
		i, others := m.least()
		if m.heads[i] == others {
			if i, err = m.breakTie(i); err != nil {
				return err
			}
		}
		// Most entries are in one run, which is read up to the next key of another.
		for c, alone := m.open[i], 0; ; alone++ {
			if m.heads[i] >= end && !before(c.key, to) {
				return nil
			}
			if v := version(c.block.value); newest != nil {
				err = newest(c.key, v)
			} else if !v.Deleted() {
				err = value(c.key, v.Value())
			}
			if err == nil && value != nil && alone > 0 && c.pageEnd() < min(others, end) {
				err = m.restOfPage(&c.block, value)
			}
			if err == nil {
				err = m.advance(i)
			}
			if err != nil || c.key == nil || m.heads[i] >= others {
				break
			}
		}
	}
	return err
}

// restOfPage visits the further values of a block, which no other run interrupts.
func (m *merger) restOfPage(b *blockReader, visit func(key, value []byte) error) error {
	for b.next() {
		m.read++
		if v := version(b.value); !v.Deleted() {
			if err := visit(slices.Clip(b.key), v.Value()); err != nil {
				return err
			}
		}
	}
	return nil
}

// least returns the first cursor with the least head, and the least head of the others. There are a few runs only, so a heap
// would be slower. No branch depends on the keys.
func (m *merger) least() (at int, others uint64) {
	least, others := uint64(math.MaxUint64), uint64(math.MaxUint64)
	for i, head := range m.heads {
		_, less := bits.Sub64(head, least, 0)
		at ^= (at ^ i) & -int(less)
		least, others = min(least, head), min(others, max(least, head))
	}
	return at, others
}

// breakTie returns the cursor with the least key, of least and the later ones with the same head. It skips the older versions of that key.
func (m *merger) breakTie(least int) (int, error) {
	for i := least + 1; i < len(m.open); i++ {
		c := m.open[i]
		if m.heads[i] != m.heads[least] {
			continue
		}
		if order := bytes.Compare(c.key, m.open[least].key); order < 0 {
			least = i
		} else if order == 0 {
			if err := m.advance(i); err != nil {
				return 0, err
			} else if c.key == nil {
				i--
			}
		}
	}
	return least, nil
}

// advance moves an open cursor to its next entry, or removes it.
func (m *merger) advance(i int) error {
	c := m.open[i]
	m.read++
	if c.block.next() {
		c.key = slices.Clip(c.block.key)
	} else if err := c.settle(false); err != nil {
		return err
	} else if c.key == nil {
		m.open, m.heads = slices.Delete(m.open, i, i+1), slices.Delete(m.heads, i, i+1)
		return nil
	}
	m.heads[i] = abbreviate(c.key)
	return nil
}

func (m *merger) seek(runs []*run, from, to []byte) error {
	m.open, m.heads, m.read = m.open[:0], m.heads[:0], 0
	for _, r := range runs {
		if bytes.Compare(r.last, from) < 0 || !before(r.first, to) {
			continue
		}
		if len(m.open) == len(m.cursors) {
			m.cursors = append(m.cursors, new(cursor))
		}
		c := m.cursors[len(m.open)]
		if err := c.seek(r, from); err != nil {
			return err
		} else if c.key == nil {
			return fmt.Errorf("%s: %w: the run at byte %d lacks the last key of its index", r.segment.name, state.ErrDamaged, r.offset)
		}
		m.open, m.heads = append(m.open, c), append(m.heads, abbreviate(c.key))
	}
	return nil
}

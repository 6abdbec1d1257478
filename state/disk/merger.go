package disk

import (
	"bytes"
	"slices"
	"sync"
)

// merger reads several runs as one.
type merger struct {
	cursors []*cursor
	open    []*cursor // those that have entries left, the newest run first
	read    int       // entries that were passed, with those that newer ones hide
}

var mergers = sync.Pool{New: func() any { return new(merger) }}

func newMerger() *merger   { return mergers.Get().(*merger) }
func (m *merger) release() { mergers.Put(m) }

// scan visits the values with from ≤ key < to.
func (m *merger) scan(runs []*run, from, to []byte, visit func(key, value []byte) error) error {
	return m.versions(runs, from, to, func(key []byte, v version) error {
		if v.Deleted() {
			return nil
		}
		return visit(key, v.Value())
	})
}

// versions visits the newest version of each key with from ≤ key < to. runs has the newest first.
func (m *merger) versions(runs []*run, from, to []byte, visit func(key []byte, v version) error) error {
	if err := m.seek(runs, from, to); err != nil {
		return err
	}
	for len(m.open) > 0 {
		// There are a few runs only, so a heap would be slower. An older version is skipped as soon as it meets a newer one.
		least, ended := m.open[0], false
		for _, c := range m.open[1:] {
			if order := bytes.Compare(c.key, least.key); order < 0 {
				least = c
			} else if order == 0 {
				if err := c.next(); err != nil {
					return err
				}
				m.read, ended = m.read+1, ended || c.key == nil
			}
		}
		if !before(least.key, to) {
			return nil
		}
		if err := visit(least.key, least.block.value); err != nil {
			return err
		}
		if err := least.next(); err != nil {
			return err
		}
		if m.read++; ended || least.key == nil {
			m.open = slices.DeleteFunc(m.open, func(c *cursor) bool { return c.key == nil })
		}
	}
	return nil
}

func (m *merger) seek(runs []*run, from, to []byte) error {
	m.open, m.read = m.open[:0], 0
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
		}
		m.open = append(m.open, c)
	}
	return nil
}

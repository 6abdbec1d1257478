package aggregate

import (
	"encoding/binary"
	"slices"
	"strings"
	"unsafe"

	"github.com/weirstream/weir/state"
)

// A large Coverage keeps most of its values in a Tree, which has an entry for each run. The entry's key is the value and the run's From,
// and its number is the run's length. All runs of a value are either in the tree or in memory. Each place has a tally, so closing a
// window reads no page.

// pagedRuns describes the runs that are in a tree.
type pagedRuns struct {
	tally
	runs   int64
	number int64 // of the tree, among those of the group
	tree   Tree  // only between Attach and Detach
}

// InMemory returns the number of runs outside the tree, and about how many bytes they take.
func (c *Coverage) InMemory() (runs, bytes int) {
	return len(c.runs), slotBytes*len(c.values.slots) + len(c.values.keys) + len(c.runs)*int(unsafe.Sizeof(valueRun{}))
}

// TreeNumber returns the number that the coverage got at PageOut, if it has a tree.
func (c *Coverage) TreeNumber() (number int, paged bool) {
	if c.paged == nil {
		return 0, false
	}
	return int(c.paged.number), true
}

// Attach lets a coverage that has a tree take rows, until Detach.
func (c *Coverage) Attach(t Tree) { c.paged.tree = t }

// Detach undoes Attach.
func (c *Coverage) Detach() { c.paged.tree = nil }

// runsPrefix returns the common prefix of the keys of a value's runs.
func runsPrefix(value []byte) string {
	return string(append(binary.AppendUvarint(make([]byte, 0, len(value)+binary.MaxVarintLen32), uint64(len(value))), value...))
}

func spanOf(key string, length int64) Span {
	from := intAt(key[len(key)-intKeyBytes:])
	return Span{from, from + length}
}

// load moves the runs of a value from the tree to memory, so that s can be added. If one of them contains s, it changes nothing, and
// returns false.
func (c *Coverage) load(value []byte, hash uint32, s Span) bool {
	if c.values.has(value) {
		return true
	}
	p, prefix := c.paged, runsPrefix(value)
	var stored []Span
	for key, length := range p.tree.Ascend(prefix) {
		if !strings.HasPrefix(key, prefix) {
			break
		}
		run := spanOf(key, length)
		if run.From <= s.From && s.To <= run.To {
			return false
		}
		stored = append(stored, run)
	}
	for _, run := range stored {
		p.tree.Set(prefix+intKey(run.From), 0)
		p.mark(run, -1)
		p.runs--
		c.add(value, hash, run)
	}
	return true
}

// PageOut empties the memory of a coverage into the tree with a number. It passes the new entries to store, in ascending order.
func (c *Coverage) PageOut(number int, store func(key string, n int64)) {
	if c.paged == nil {
		c.paged = &pagedRuns{number: int64(number)}
	}
	type entry struct {
		key    string
		length int64
	}
	entries := make([]entry, 0, len(c.runs))
	for value, spans := range c.open {
		prefix := runsPrefix(value)
		for _, s := range spans {
			entries = append(entries, entry{prefix + intKey(s.From), s.To - s.From})
			c.paged.mark(s, 1)
		}
	}
	c.paged.runs += int64(len(entries))
	*c = Coverage{closed: c.closed, begun: c.begun, paged: c.paged}
	slices.SortFunc(entries, func(a, b entry) int { return strings.Compare(a.key, b.key) })
	for _, e := range entries {
		store(e.key, e.length)
	}
}

// Sweep must follow each Close of a coverage that has a tree. Once half of the tree's runs have ended, it passes all keys to visit, in
// ascending order, which must remove those that have ended. So the tree follows the open windows, at a constant cost for each run.
func (c *Coverage) Sweep(t Tree, visit func(key string, ended bool)) {
	p := c.paged
	if 2*p.ended > p.runs {
		for key, length := range t.Ascend("") {
			ended := spanOf(key, length).To <= c.closed
			if ended {
				p.runs--
			}
			visit(key, ended)
		}
		p.ended = 0
	}
	if p.runs == 0 {
		c.paged = nil
	}
}

// numbers returns the places of all that is stored, besides the length of steps.
func (p *pagedRuns) numbers() []*int64 {
	all := []*int64{&p.number, &p.runs, &p.count, &p.ended}
	for i := range p.steps {
		all = append(all, &p.steps[i].end, &p.steps[i].enter, &p.steps[i].leave)
	}
	return all
}

func (p *pagedRuns) append(buf []byte) []byte {
	buf = binary.AppendUvarint(buf, uint64(len(p.steps)))
	for _, n := range p.numbers() {
		buf = binary.AppendVarint(buf, *n)
	}
	return buf
}

func (p *pagedRuns) read(buf []byte) ([]byte, error) {
	steps, w := binary.Uvarint(buf)
	if w <= 0 || steps > uint64(len(buf)) {
		return nil, state.ErrDamaged
	}
	buf, p.steps = buf[w:], make([]step, steps)
	for _, n := range p.numbers() {
		*n, w = binary.Varint(buf)
		if w <= 0 {
			return nil, state.ErrDamaged
		}
		buf = buf[w:]
	}
	return buf, nil
}

package opstate

import "github.com/weirstream/weir/internal/slicepool"

// NetChange has the packed rows of a key before and after some changes. An empty string stands for no row.
type NetChange struct{ Key, Before, After string }

// Rows returns how many rows of a changelog c takes.
func (c NetChange) Rows() int { return min(len(c.Before), 1) + min(len(c.After), 1) }

// netKeyBytes is about the memory that NetChanges takes for a key, beside the bytes of its strings.
const netKeyBytes = 96

// NetChanges merges the changes that an operator holds back into one for each key. It is no keyed state, so the operator must empty it
// before each snapshot. The zero value is empty.
type NetChanges struct {
	keys  KeyNumbers
	rows  []netRows // by the number of the key; zero where the changes have cancelled out
	bytes int
}

type netRows struct{ before, after string }

var spareNetRows slicepool.Pool[netRows]

// Bytes estimates the memory that the changes take.
func (n *NetChanges) Bytes() int { return n.bytes }

// Add merges a change with the earlier ones of its key. It keeps c.After, and copies the other strings.
func (n *NetChanges) Add(c NetChange) {
	i, added := n.keys.Add(c.Key)
	if added {
		n.rows, n.bytes = spareNetRows.Extend(n.rows, 1), n.bytes+len(c.Key)+netKeyBytes
		n.rows[i] = netRows{}
	}
	held := &n.rows[i]
	switch {
	case *held != netRows{}:
	case c.Before == c.Key: // as in a table without a key
		held.before = n.keys.Key(i)
	default:
		held.before, n.bytes = n.keys.Copy(c.Before), n.bytes+len(c.Before)
	}
	n.bytes, held.after = n.bytes+len(c.After)-len(held.after), c.After
	if held.before == held.after {
		n.take(i)
	}
}

// Take removes the change of a key. The result has no rows if there is none.
func (n *NetChanges) Take(key string) NetChange {
	if i, found := n.keys.Find(key); found {
		return n.take(i)
	}
	return NetChange{}
}

func (n *NetChanges) take(i int) NetChange {
	c := NetChange{n.keys.Key(i), n.rows[i].before, n.rows[i].after}
	n.rows[i], n.bytes = netRows{}, n.bytes-len(c.After)
	return c
}

// Release removes all changes, and passes them to emit in the order in which their keys first changed.
func (n *NetChanges) Release(emit func(NetChange)) {
	for i := range n.rows {
		if c := n.take(i); c.Rows() > 0 {
			emit(c)
		}
	}
	n.keys.Reset()
	spareNetRows.Put(n.rows)
	n.rows, n.bytes = nil, 0
}

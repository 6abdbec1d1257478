package opstate

import "strings"

// NetChange has the packed rows of a key before and after some changes. An empty string stands for no row.
type NetChange struct{ Key, Before, After string }

// Rows returns how many rows of a changelog c takes.
func (c NetChange) Rows() int { return min(len(c.Before), 1) + min(len(c.After), 1) }

// netChangeBytes is the size of a NetChange, and netKeyBytes about the overhead of its strings and of its entry in a map.
const netChangeBytes, netKeyBytes = 48, 64

func (c NetChange) size() int { return len(c.Key) + len(c.Before) + len(c.After) + netKeyBytes }

// NetChanges merges the changes that an operator holds back into one for each key. It is no keyed state, so the operator must empty it
// before each snapshot. The zero value is empty.
type NetChanges struct {
	changes []NetChange    // zero where they have cancelled out
	at      map[string]int // the indexes of the others, by key
	bytes   int
}

// Bytes estimates the memory that the changes take.
func (n *NetChanges) Bytes() int { return n.bytes }

// Add merges a change with the earlier ones of its key. It keeps c.After, and copies the other strings.
func (n *NetChanges) Add(c NetChange) {
	i, isHeld := n.at[c.Key]
	if !isHeld {
		if n.at == nil {
			n.at = map[string]int{}
		}
		c.Key, c.Before = strings.Clone(c.Key), strings.Clone(c.Before)
		n.at[c.Key], n.changes, n.bytes = len(n.changes), append(n.changes, c), n.bytes+c.size()+netChangeBytes
		return
	}
	held := &n.changes[i]
	n.bytes, held.After = n.bytes+len(c.After)-len(held.After), c.After
	if held.Before == held.After {
		n.Take(c.Key)
	}
}

// Take removes the change of a key. The result has no rows if there is none.
func (n *NetChanges) Take(key string) (c NetChange) {
	if i, isHeld := n.at[key]; isHeld {
		delete(n.at, key)
		c, n.changes[i] = n.changes[i], NetChange{}
		n.bytes -= c.size()
	}
	return c
}

// Release removes all changes, and passes them to emit in the order in which they began.
func (n *NetChanges) Release(emit func(NetChange)) {
	for _, c := range n.changes {
		if c.Rows() > 0 {
			emit(c)
		}
	}
	*n = NetChanges{}
}

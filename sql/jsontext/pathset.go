package jsontext

import (
	"slices"

	"github.com/weirstream/weir/internal/jsonscan"
)

// Found is the result of a scan for one path, for Path.Value and Path.Text. It refers to the memory of the text.
type Found struct {
	token   jsonscan.Token // null if the text lacks the path
	scanned bool           // false if the path or the text needs a tree
}

// PathSet finds several paths in one pass over a text. The zero value has no paths.
type PathSet struct {
	root pathNode
	n    int
}

// pathNode is a step that some paths have in common, with all steps before it.
type pathNode struct {
	name        string
	element     int   // -1 if the step leads to a member
	ends, below []int // the paths that end here, and those that end here or further down
	next        []*pathNode
}

// Len returns the number of paths.
func (s *PathSet) Len() int { return s.n }

// Add adds a path, and returns its index.
func (s *PathSet) Add(p *Path) int {
	index, n := s.n, &s.root
	if s.n++; !p.scans {
		return index
	}
	n.below = append(n.below, index)
	for _, st := range p.steps {
		child := &pathNode{element: -1}
		if len(st.at) > 0 {
			child.element = st.at[0]
		} else {
			child.name = st.names[0]
		}
		at := slices.IndexFunc(n.next, func(c *pathNode) bool { return c.name == child.name && c.element == child.element })
		if at < 0 {
			at, n.next = len(n.next), append(n.next, child)
		}
		n = n.next[at]
		n.below = append(n.below, index)
	}
	n.ends = append(n.ends, index)
	return index
}

// Scan sets found[i] for the path with the index i. It checks the syntax of the whole object or array.
func (s *PathSet) Scan(text string, found []Found) {
	if clear(found); s.root.next == nil || tooDeep(text) {
		return
	}
	d := newDecoder(text)
	if c := d.Peek(); c != '{' && c != '[' || d.follow(&s.root, found) != nil {
		clear(found)
	}
}

// follow consumes the next value, and finds the paths below n in it. Of a repeated key the last one counts.
func (d *decoder) follow(n *pathNode, found []Found) (err error) {
	for _, i := range n.below {
		found[i] = Found{scanned: true}
	}
	var t jsonscan.Token
	if opening := d.Peek(); n.next == nil || opening != '{' && opening != '[' {
		err = d.Value(&t)
	} else if start := d.Pos; d.followParts(n, opening, found) != nil {
		return jsonscan.ErrSyntax
	} else if t.Data, t.Kind = d.Data[start:d.Pos], jsonscan.Object; opening == '[' {
		t.Kind = jsonscan.Array
	}
	for _, i := range n.ends {
		found[i].token = t
	}
	return err
}

// followParts is follow for the members of an object, or the elements of an array.
func (d *decoder) followParts(n *pathNode, opening byte, found []Found) (err error) {
	closing := opening + 2 // in ASCII, for both kinds
	for i, more := 0, d.Enter(closing); more && err == nil; i++ {
		element, key, escaped := i, []byte(nil), false
		if opening == '{' {
			if key, escaped, err = d.Key(); err != nil {
				return err
			}
			if element = -1; escaped {
				key = jsonscan.Unescape(nil, key)
			}
		}
		if at := slices.IndexFunc(n.next, func(c *pathNode) bool { return c.element == element && c.name == string(key) }); at >= 0 {
			err = d.follow(n.next[at], found)
		} else {
			err = d.Skip()
		}
		if err == nil {
			more, err = d.More(closing)
		}
	}
	return err
}

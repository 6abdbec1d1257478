package multijoin

import (
	"cmp"
	"slices"

	"github.com/weirstream/weir/sql/exec/opspec"
)

// This file plans the paths on which changes find their results.

// path joins the changes of one sign of one input with all other inputs. A tuple on it has a row for each input that it has
// visited, in that order.
type path struct {
	start int
	kind  pathKind
	sign  sign
	slots []int // for each input, the position of its row in a tuple; -1 if the result has NULLs for it
	first *stage
}

// pathKind says what has changed at the start of a path. Transient padding has both bits.
type pathKind uint8

const (
	ofRows pathKind = 0
	// ofPadding: a tuple begins with some row that has the key, which the result does not show.
	ofPadding pathKind = 1
	// ofTransients runs among the retractions. It joins a row with all rows from before the round, and inserts and retracts each result.
	ofTransients pathKind = 2
)

// stageKind is the operation that a stage applies to a tuple.
type stageKind uint8

const (
	// stageStart has the changed rows, and only sends them on.
	stageStart stageKind = iota
	// stageLookup extends a tuple by the matching rows of an input that is stored by the join key.
	stageLookup
	// stageIndex repeats a tuple for each locator that an index has for the join key.
	stageIndex
	// stageFetch follows a stageIndex, and extends a tuple by the matching rows at its locator.
	stageFetch
	// stageEmit emits a complete tuple.
	stageEmit
)

// stage is one hop of a path. All subtasks have the same stages, and each has its own queue for them.
type stage struct {
	number int // among all stages of the join
	kind   stageKind
	path   *path
	next   *stage
	level  int // the position on the path. All paths end at the same level
	width  int // rows in each tuple that arrives

	// The join key of a tuple is sourceKey of its row at slot, which is a row of source. The stage runs in the subtask of that key,
	// except that a stageFetch runs in the subtask of its locator.
	source    *input
	slot      int
	sourceKey key

	// The stage finds rows of target that have the join key in targetKey.
	target    *input
	targetKey key
	index     *index
	// outer pads a tuple without a match, and seesDelta also finds the rows that the round changes with the path's sign.
	outer, seesDelta bool
	// evicts is the side of sourceKey, if a tuple without a match may be one of many that a single change has caused. Otherwise it is nil.
	evicts *side
	// watches is that side if the stage counts how many inserted rows lack a partner there. See sparse.go.
	watches *side

	queue    queue
	cursor   cursor
	outgoing []*tuples // for each other subtask, what the next message has for this stage; nil until it is needed
}

// link is a step from one input to its parent or to a child. child is the one of the two that describes the join.
type link struct{ from, to, child *input }

// cost ranks the links that a path may take next. Those that may drop a tuple come before those that cannot, and those that
// find one row before those that multiply the tuples.
func (l link) cost() (c int) {
	if l.to == l.child && l.child.Outer {
		c++
	}
	if l.multiplies() {
		c += 2
	}
	return c
}

// multiplies reports whether a link may find many rows.
func (l link) multiplies() bool {
	return !l.to.Unique || l.to != l.child && !slices.Equal(l.child.ParentKeys, l.to.Keys)
}

// precedes reports whether a path takes l before other. Among equals it keeps to the order of the joins, so that it multiplies no
// tuple that a chain of binary joins would have dropped by then.
func (l link) precedes(other link) bool {
	position := func(l link) int { return max(l.from.number, l.to.number) }
	return cmp.Or(l.cost()-other.cost(), position(l)-position(other)) < 0
}

// nextLink returns the best link from an input that the path has visited to one that it has not. If the path is that of a
// padding, it never enters the children of its start.
func (p *path) nextLink(inputs []*input) (best link, ok bool) {
	for _, child := range inputs {
		if child.Parent == opspec.NoParent {
			continue
		}
		l := link{inputs[child.Parent], child, child}
		if p.slots[child.number] >= 0 {
			l.from, l.to = l.to, l.from
		}
		usable := p.slots[l.from.number] >= 0 && p.slots[l.to.number] < 0 && (p.kind&ofPadding == 0 || child.Parent != p.start)
		if usable && (!ok || l.precedes(best)) {
			best, ok = l, true
		}
	}
	return best, ok
}

// newPath plans a path.
func (o *operator) newPath(start *input, s sign, kind pathKind) *path {
	p := &path{start: start.number, kind: kind, sign: s, slots: slices.Repeat([]int{-1}, len(o.inputs))}
	p.slots[p.start] = 0
	var last *stage
	add := func(next stage) {
		next.number, next.path = len(o.stages), p
		if last == nil {
			p.first = &next
		} else {
			last.next, next.level = &next, last.level+1
		}
		last, o.stages = &next, append(o.stages, &next)
	}
	add(stage{kind: stageStart, width: 1})
	width, multiplied := 1, false
	for l, ok := p.nextLink(o.inputs); ok; l, ok = p.nextLink(o.inputs) {
		from, to := l.child.ParentKeys, l.child.Keys
		if l.from == l.child {
			from, to = to, from
		}
		hop := stage{
			kind: stageLookup, width: width, source: l.from, slot: p.slots[l.from.number], sourceKey: l.from.format.keyOf(from),
			target: l.to, targetKey: l.to.format.keyOf(to), index: l.to.indexOn(to),
			outer: l.to == l.child && l.child.Outer, seesDelta: l.to.rank > start.rank || kind&ofTransients != 0,
		}
		if multiplied && hop.slot > 0 && !hop.outer {
			hop.evicts = l.from.sideOn(from)
		}
		if s == insertion && kind == ofRows && hop.slot == 0 && !multiplied && !hop.outer {
			hop.watches = l.from.sideOn(from)
		}
		multiplied = multiplied || l.multiplies()
		if hop.index != nil {
			hop.kind = stageIndex
			add(hop)
			hop.kind, hop.evicts, hop.watches = stageFetch, nil, nil
		}
		add(hop)
		p.slots[l.to.number] = width
		width++
	}
	if kind&ofPadding != 0 {
		p.slots[p.start] = -1
	}
	by := o.inputs[o.spec.PartitionInput]
	add(stage{kind: stageEmit, width: width, source: by, slot: p.slots[by.number], sourceKey: by.format.keyOf(o.spec.PartitionKeys)})
	last.level = o.emitLevel()
	return p
}

// emitLevel is the level of the last stage of each path. It follows the start, and two stages for each link.
func (o *operator) emitLevel() int { return 2*len(o.inputs) - 1 }

// planPaths creates all paths and stages.
func (o *operator) planPaths() {
	for s := range o.levels {
		o.levels[s] = make([]level, o.emitLevel()+1)
		o.rowPaths[s], o.paddingPaths[s] = make([]*path, len(o.inputs)), make([]*path, len(o.inputs))
		for i, in := range o.inputs {
			o.rowPaths[s][i] = o.newPath(in, sign(s), ofRows)
			if in.Outer {
				o.paddingPaths[s][i] = o.newPath(in, sign(s), ofPadding)
			}
		}
	}
	if o.spec.Rewrites {
		o.transientPaths, o.transientPaddingPaths = make([]*path, len(o.inputs)), make([]*path, len(o.inputs))
		for i, in := range o.inputs {
			o.transientPaths[i] = o.newPath(in, retraction, ofTransients)
			if in.Outer {
				o.transientPaddingPaths[i] = o.newPath(in, retraction, ofTransients|ofPadding)
			}
		}
	}
	for _, st := range o.stages {
		l := o.levelOf(st)
		l.stages = append(l.stages, st)
	}
	o.unwatchSides()
}

package logical

import (
	"fmt"
	"slices"
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/expr"
)

// The inputs of a join.
const (
	LeftSide  = 0
	RightSide = 1
)

// JoinKinds maps SQL keywords to kinds of joins. Any other keyword gives the zero value, Inner.
var JoinKinds = map[string]opspec.JoinKind{
	"LEFT": opspec.LeftOuter, "RIGHT": opspec.RightOuter, "FULL": opspec.FullOuter, "SEMI": opspec.Semi, "ANTI": opspec.Anti,
}

// JoinStrategy is how the rows of a batch join meet.
type JoinStrategy uint8

// The strategies. A join without a hint goes by estimates.
const (
	ByEstimates JoinStrategy = iota
	Broadcasting
	Shuffling
)

// JoinHint is the hint for one join. A join with a hint is not reordered.
type JoinHint struct {
	Strategy JoinStrategy
	Build    int // the side that the hint names
	Text     string
}

// The hints that choose between a multi-way join and joins of two inputs.
const (
	MultiJoinHint   = "MULTI_JOIN"
	NoMultiJoinHint = "NO_MULTI_JOIN"
)

// MultiJoinChoice says whether a streaming join becomes part of a multi-way join, if that is possible.
type MultiJoinChoice uint8

// The choices. A hint that cannot be followed gets a warning, and the setting does not.
const (
	MultiJoinIfCheaper MultiJoinChoice = iota
	MultiJoinBySetting
	MultiJoinByHint
	NeverMultiJoin
)

// DefaultMultiJoin returns the choice for a join without a hint.
func (p *Planner) DefaultMultiJoin() MultiJoinChoice {
	switch {
	case p.Settings.MultiJoins:
		return MultiJoinBySetting
	case p.Settings.NoMultiJoins:
		return NeverMultiJoin
	}
	return MultiJoinIfCheaper
}

// Keeps reports whether the join emits rows of a side that have no match.
func (j *JoinOp) Keeps(side int) bool {
	if side == LeftSide {
		return j.Kind == opspec.LeftOuter || j.Kind == opspec.FullOuter || j.Kind == opspec.Anti
	}
	return j.Kind == opspec.RightOuter || j.Kind == opspec.FullOuter
}

// Pads reports whether the join may fill the columns of a side with nulls.
func (j *JoinOp) Pads(side int) bool { return j.Kind < opspec.Semi && j.Keeps(1-side) }

func (j *JoinOp) hasKey(pair [2]int, nullSafe bool) bool {
	for k := range j.NullSafe {
		if j.Keys[0][k] == pair[0] && j.Keys[1][k] == pair[1] && j.NullSafe[k] == nullSafe {
			return true
		}
	}
	return false
}

// CanBroadcast reports whether the build side of a hash join can be broadcast: none of its rows is emitted alone.
func (j *JoinOp) CanBroadcast() bool {
	if j.BuildLeft {
		return !j.Kind.Keeps(LeftSide)
	}
	return !j.Kind.Keeps(RightSide)
}

// Join creates a join. ttls are those of its two inputs, unless time bounds its state.
func (p *Planner) Join(l, r *Node, op JoinOp, ttls []flow.Time) *Node {
	kind := op.Kind
	op.Fields, op.AtEnd = [2][]Field{l.Columns, r.Columns}, false
	keys := fmt.Sprintf(EqualKeysText, ColumnNames(l, op.Keys[0]), ColumnNames(r, op.Keys[1]))
	node := &Node{
		Kind: KindJoin, Inputs: []*Node{l, r}, Op: &op, MayBlock: p.Mode.Blocking,
		Text:     fmt.Sprintf(joinText, kind, keys),
		Columns:  JoinedColumns(l, r, kind, op.Time != nil || kind >= opspec.Semi),
		Updating: kind != opspec.Inner && kind != opspec.Semi || l.Updating || r.Updating,
		State: State{
			Description: fmt.Sprintf(joinState, l.TableList(), r.TableList(), KeyNames(l, op.Keys[0]), KeyNames(r, op.Keys[1])),
			Parameters:  kind.String(),
		},
	}
	var text []string
	for _, b := range boundOver(nil, op.Conditions...) {
		text = append(text, b.Text)
	}
	if len(text) > 0 {
		node.Text += joinConditionsText(text)
	}
	if op.Time != nil {
		p.ignoreTTL(ttls...)
		node.Kind, node.Updating = KindIntervalJoin, l.Updating || r.Updating
		if op.Time.Windows {
			node.Kind = KindWindowJoin
		}
	} else {
		node.State.TTLs, op.AtEnd = ttls, node.Updating && p.Mode.Blocking
	}
	if op.AtEnd {
		node.EmitAtEnd()
	}
	node.inherit(&op)
	if op.Broadcast {
		node.Distributions = nil
	} else {
		node.KeyBy(op.Keys[0], op.Keys[1])
	}
	return node
}

// BatchJoin creates a join of a batch job.
func (p *Planner) BatchJoin(l, r *Node, op JoinOp) *Node {
	return p.Join(l, r, op, make([]flow.Time, 2))
}

// JoinOn joins two nodes. Equalities of a left and a right expression become keys.
func (p *Planner) JoinOn(l, r *Node, op JoinOp, conditions []expr.Expr) *Node {
	width, ins := len(l.Columns), [2]*Node{l, r}
	op.Keys = [2][]int{slices.Clone(op.Keys[0]), slices.Clone(op.Keys[1])}
	op.NullSafe, op.Conditions = slices.Clone(op.NullSafe), nil
	for _, c := range withoutRepeats(conditions) {
		sides, nullSafe, ok := AsKey(c, width)
		if !ok {
			op.Conditions = append(op.Conditions, c)
			continue
		}
		var pair [2]int
		for s, x := range sides {
			ins[s], pair[s] = p.WithColumn(ins[s], boundOver(ins[s].Columns, x)[0])
		}
		if !op.hasKey(pair, nullSafe) {
			op.Keys[0], op.Keys[1], op.NullSafe = append(op.Keys[0], pair[0]), append(op.Keys[1], pair[1]), append(op.NullSafe, nullSafe)
		}
	}
	added := len(ins[0].Columns) - width
	shift := func(c int) int {
		if c >= width {
			return c + added
		}
		return c
	}
	op.Conditions = MovedAll(op.Conditions, shift)
	n := p.BatchJoin(ins[0], ins[1], op)
	if op.Kind < opspec.Semi {
		width += len(r.Columns)
	}
	if len(n.Columns) == width {
		return n
	}
	own := UpTo(width)
	for i := len(l.Columns); i < width; i++ {
		own[i] += added
	}
	return p.Pick(n, own)
}

// inherit derives the windows, unique keys and distributions of a join from its inputs.
func (n *Node) inherit(op *JoinOp) {
	left := n.Inputs[0]
	if op.Time != nil && op.Time.Windows && op.Kind != opspec.RightOuter && op.Kind != opspec.FullOuter {
		n.Windows = left.Windows
	}
	if op.Kind >= opspec.Semi && !left.Updating { // the two rows of an update may take different ways, and overtake each other
		n.UniqueKeys = left.UniqueKeys
	}
	if op.Kind != opspec.RightOuter && op.Kind != opspec.FullOuter {
		n.Distributions = append(n.Distributions, op.Keys[0])
	}
	if op.Kind == opspec.Inner || op.Kind == opspec.RightOuter {
		keys := slices.Clone(op.Keys[1])
		for i := range keys {
			keys[i] += len(left.Columns)
		}
		n.Distributions = append(n.Distributions, keys)
	}
}

// JoinedColumns returns the columns of a join. Those of a side that may be padded become nullable. Time attributes
// become ordinary columns unless timed is set.
func JoinedColumns(l, r *Node, kind opspec.JoinKind, timed bool) []Field {
	if kind >= opspec.Semi {
		return l.Columns
	}
	var all []Field
	for s, n := range []*Node{l, r} {
		padded := kind == FullOuter || s == LeftSide && kind == RightOuter || s == RightSide && kind == LeftOuter
		for _, c := range n.Columns {
			if padded {
				c.Type = c.Type.Nullable()
			}
			if !timed {
				c.Time = NoTime
			}
			all = append(all, c)
		}
	}
	return all
}

// AsKey splits a condition of a join into a key of each side. The left side has width columns.
func AsKey(c expr.Expr, width int) (sides [2]expr.Expr, nullSafe, ok bool) {
	l, r, nullSafe, ok := Equality(c)
	if !ok {
		return sides, false, false
	}
	if SideOf(l, width) == RightSide {
		l, r = r, l
	}
	if SideOf(l, width) != LeftSide || SideOf(r, width) != RightSide {
		return sides, false, false
	}
	return [2]expr.Expr{l, Shifted(r, -width)}, nullSafe, true
}

// SideOf returns the side of a join whose columns x reads, or -1 if it reads both or none.
func SideOf(x expr.Expr, width int) int {
	switch columns := expr.Columns(x); {
	case len(columns) == 0:
		return -1
	case columns[len(columns)-1] < width:
		return LeftSide
	case columns[0] >= width:
		return RightSide
	}
	return -1
}

// WindowJoin describes a join of rows of equal windows. It returns nil for other joins.
func (p *Planner) WindowJoin(l, r *Node, leftKeys, rightKeys []int) *JoinTime {
	a, b := l.Windows, r.Windows
	if !a.complete() || !b.complete() || a.Proctime || b.Proctime || l.Updating || r.Updating {
		return nil
	}
	if p.Mode.HashesWindows && !l.HasWatermarks() && !r.HasWatermarks() { // a hash join does the same, and spills
		return nil
	}
	paired := func(x, y int) bool {
		for i, k := range leftKeys {
			if l.sameColumn(k, x) && r.sameColumn(rightKeys[i], y) {
				return true
			}
		}
		return false
	}
	if !paired(a.Start, b.Start) || !paired(a.End, b.End) {
		return nil
	}
	return &JoinTime{
		Windows: true, Rowtime: [2]int{a.End, b.End}, Keep: [2]flow.Time{-1, -1}, Zones: [2]*time.Location{a.Zone, b.Zone},
		Unique: [2]bool{l.groupedBy(leftKeys), r.groupedBy(rightKeys)},
	}
}

// groupedBy reports whether the rows come from a window aggregation, and key is unique among them. A declared primary key
// does not count: it is not enforced.
func (n *Node) groupedBy(key []int) bool {
	below := n
	for below.Mapping != nil {
		below = below.Inputs[0]
	}
	return below.Kind.IsWindowAggregate() && UniqueBy(n, key)
}

// DelayWatermarks delays the watermarks after an event-time interval join, by as long as the join stores rows.
// Its results would be late for the next window or join otherwise.
func DelayWatermarks(join *Node, t *JoinTime) *Node {
	if t == nil || t.Windows || t.Proctime {
		return join
	}
	by := max(t.Keep[0], t.Keep[1], 0)
	return &Node{
		Kind: KindWatermarkDelay, Text: (time.Duration(by) * time.Millisecond).String(), Inputs: []*Node{join}, Columns: join.Columns,
		Op: &DelayOp{by},
	}
}

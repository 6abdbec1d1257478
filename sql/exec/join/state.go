package join

import (
	"errors"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/internal/rowstore"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// joinState is the state of one join key: the rows of both sides, in arrival order. The older rows of a large side may
// be in pages instead: see pages.go.
type joinState struct {
	sides [2]rowstore.Bag
	// due has one of two meanings, depending on the join:
	//   - A join that holds back unmatched rows, such as an interval join, has one timer for each key. due is the time of
	//     that timer, which is when the key's earliest row expires.
	//   - A regular join has no such timer, and uses the field to record which sides have pages. Only pagedSides and
	//     setPaged know that encoding.
	due flow.Time
}

func (v *joinState) empty() bool {
	return v.sides[0].List.N == 0 && v.sides[1].List.N == 0 && v.pagedSides() == 0
}

// layOutSides derives the stored row layout of both sides from the spec.
func (j *symmetricJoin) layOutSides() {
	kind, left, right := j.spec.Kind, &j.side[0], &j.side[1]
	left.Side, right.Side = &j.spec.Left, &j.spec.Right
	right.firstColumn = len(j.spec.Left.Types)
	left.outer = kind == opspec.LeftOuter || kind == opspec.FullOuter
	right.outer = kind == opspec.RightOuter || kind == opspec.FullOuter
	left.countsMatches = left.outer || kind.IsSemiOrAnti()
	right.countsMatches = right.outer
	for s := range j.side {
		// TimeWord and MatchesWord are indexes of header words, so a row that has one needs that index plus 1 words.
		side, headerWords := &j.side[s], rowstore.TimeWord+1
		if side.countsMatches {
			headerWords = rowstore.MatchesWord + 1
		}
		side.layout = rowstore.NewLayout(rowdata.FormOf(side.Types...), headerWords)
		side.key = rowdata.Project(side.layout.Form, side.Keys)
		side.nulls = side.layout.NullRow()
	}
}

// codec returns the stored format of a key: the left rows, the right rows, and due. Its name has the kind of join and
// the column types, so that another join cannot restore the state by mistake.
func (j *symmetricJoin) codec() opstate.Codec[joinState] {
	kind, left, right := j.spec.Kind, &j.side[0], &j.side[1]
	return opstate.Codec[joinState]{
		Name: "join2:" + kind.String() + ":" + left.layout.Form.Fingerprint() + ":" + right.layout.Form.Fingerprint(),
		Encode: func(buf []byte, v *joinState) []byte {
			buf = left.layout.Append(buf, left.layout.LiveRows(&v.sides[0]))
			return rowdata.AppendInt(right.layout.Append(buf, right.layout.LiveRows(&v.sides[1])), int64(v.due))
		},
		Decode: func(d *rowdata.Decoder, v *joinState) {
			*v = joinState{[2]rowstore.Bag{{List: left.layout.Read(d)}, {List: right.layout.Read(d)}}, flow.Time(d.Int())}
		},
	}
}

// updateState adds a row to v, the state of key k of the batch, or retracts it. It also schedules the row's expiry.
func (j *symmetricJoin) updateState(s int, k int32, v *joinState, row rowstore.Row, op operators.Op) {
	side, list := &j.side[s], &v.sides[s].List
	t := flow.Time(*row.Word(rowstore.TimeWord))
	j.batchKeys.Counts[k]-- // now the key's remaining rows in this batch, for which space is reserved below
	switch {
	case op == operators.Delete && v.paged(s):
		j.retractPaged(s, j.batchKeys.Keys[k], v, row)
		return
	case op == operators.Delete:
		side.layout.Retract(&v.sides[s], row)
		return
	case j.spec.Interval && !j.spec.ProcessingTime && t <= j.wm: // expired on arrival
		j.expireRow(s, row)
		return
	case j.spec.Interval && (v.empty() || t < v.due): // the row is the first of its key to expire
		v.due = t
		j.timers.Add(t, j.batchKeys.Keys[k])
	case j.spec.AtEnd && v.empty(): // unmatched rows are emitted at the end of the input
		v.due = flow.MaxTime
		j.timers.Add(v.due, j.batchKeys.Keys[k])
	case side.TTL > 0 && (list.N == 0 || *side.layout.Row(list, list.Len()-1).Word(rowstore.TimeWord) != int64(t)):
		// Rows with the same arrival time share a TTL timer, and this row is the first with its time.
		side.ttl.Touch(j.batchKeys.Keys[k], t)
	}
	if list.N == list.Capacity {
		side.lists.Reserve(side.layout, list, list.Len()+1+int(j.batchKeys.Counts[k]))
	}
	side.layout.Put(&v.sides[s], row)
}

// bothPaged is the result of pagedSides when both sides have pages.
const bothPaged = 0b11

// pagedSides returns a bit mask in which bit s is set if side s has pages. The mask is stored in v.due, as an offset
// from flow.MinTime. Any later time means that there are no pages.
func (v *joinState) pagedSides() flow.Time {
	if v.due > flow.MinTime+bothPaged {
		return 0
	}
	return v.due - flow.MinTime
}

func (v *joinState) paged(s int) bool { return v.pagedSides()>>s&1 != 0 }

func (v *joinState) setPaged(s int, paged bool) {
	sides := v.pagedSides() &^ (1 << s)
	if paged {
		sides |= 1 << s
	}
	v.due = 0
	if sides != 0 {
		v.due = flow.MinTime + sides
	}
}

var errPagedState = connectors.Permanent(errors.New("the restored state is that of a regular join, which a join with a time bound " +
	"cannot read: run the query from scratch"))

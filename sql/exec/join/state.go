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
// be in trees instead: see large.go.
type joinState struct {
	sides [2]rowstore.Bag
	// due is when the key's earliest row expires, in a join that holds back unmatched rows. In a regular join, see hasOldPages.
	due   flow.Time
	large *[2]largeSide // nil unless a side is paged
}

func (v *joinState) empty() bool {
	return v.sides[0].List.N == 0 && v.sides[1].List.N == 0 && v.large == nil && !v.hasOldPages()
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

// codec returns the stored format of a key: large, the left rows, the right rows, and due. Its name has the kind of join and
// the column types, so that another join cannot restore the state by mistake.
func (j *symmetricJoin) codec() opstate.Codec[joinState] {
	kind, left, right := j.spec.Kind, &j.side[0], &j.side[1]
	return opstate.Codec[joinState]{
		Name: "join2:" + kind.String() + ":" + left.layout.Form.Fingerprint() + ":" + right.layout.Form.Fingerprint(),
		Encode: func(buf []byte, v *joinState) []byte {
			buf = left.layout.Append(appendLargeSides(buf, v.large), left.layout.LiveRows(&v.sides[0]))
			return rowdata.AppendInt(right.layout.Append(buf, right.layout.LiveRows(&v.sides[1])), int64(v.due))
		},
		Decode: func(d *rowdata.Decoder, v *joinState) {
			large := readLargeSides(d)
			*v = joinState{[2]rowstore.Bag{{List: left.layout.Read(d)}, {List: right.layout.Read(d)}}, flow.Time(d.Int()), large}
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
		j.pagedSide(j.batchKeys.Keys[k], v, s).retract(row)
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

func (v *joinState) paged(s int) bool { return v.large != nil && v.large[s].serial != 0 }

// rows returns the number of rows of side s.
func (v *joinState) rows(s int) int {
	if v.large == nil {
		return v.sides[s].Len()
	}
	return v.sides[s].Len() + int(v.large[s].rows)
}

// largeMarker precedes a key that has a paged side. As a varint it is -2, which releases without trees refuse as a number of rows.
const largeMarker = 3

func appendLargeSides(buf []byte, large *[2]largeSide) []byte {
	if large == nil {
		return buf
	}
	buf = append(buf, largeMarker)
	for s := range large {
		for _, word := range large[s].words() {
			buf = rowdata.AppendInt(buf, *word)
		}
	}
	return buf
}

func readLargeSides(d *rowdata.Decoder) *[2]largeSide {
	if len(d.Buf) == 0 || d.Buf[0] != largeMarker {
		return nil
	}
	d.Buf = d.Buf[1:]
	large := new([2]largeSide)
	for s := range large {
		for _, word := range large[s].words() {
			*word = d.Int()
		}
	}
	return large
}

var errPagedState = connectors.Permanent(errors.New("the restored state is that of a regular join, which a join with a time bound " +
	"cannot read: run the query from scratch"))

package match

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/nfa"
	"github.com/weirstream/weir/internal/prefetch"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/internal/rowstore"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// matchState is the state of one partition. Only its rows are stored: the automaton rebuilds its runs from them.
type matchState struct {
	waiting    rowstore.SortBuffer[matchRow] // rows that wait for the watermark
	open       nfa.Rows[matchRow]            // rows that may still be part of a match, with the NFA's runs
	lastAccess flow.Time                     // when the last row arrived, with WITHIN in processing time
	// round numbers the watermark, or the step of one, for which the partition was last visited. Each waiting row has a
	// timer, and all but the first of a round are skipped.
	round  uint64
	within opstate.SingleTimer // the timer for the deadline of WITHIN
}

func (v *matchState) empty() bool { return v.waiting.Len()+len(v.open.Rows) == 0 }

// stateCodec encodes the last access time, the waiting rows and the open rows. It has no Name yet, because that depends
// on the input's types.
var stateCodec = opstate.Codec[matchState]{
	Encode: func(buf []byte, v *matchState) []byte {
		return appendMatchRows(appendMatchRows(rowdata.AppendLastAccess(buf, v.lastAccess), v.waiting.All()), v.open.Rows)
	},
	Decode: func(d *rowdata.Decoder, v *matchState) {
		*v = matchState{lastAccess: d.LastAccess()}
		v.waiting.Recent = readMatchRows(d)
		v.open.Rows = readMatchRows(d)
	},
}

// prefetchLists prefetches the parts of the lists of rows that Watermark reads first.
func (v *matchState) prefetchLists() {
	prefetch.Slice(v.open.Rows)
	prefetch.Append(v.open.Rows)
	prefetch.Slice(v.waiting.Front())
}

// prefetchRows follows prefetchLists, and prefetches the rows that are tested next.
func (v *matchState) prefetchRows() {
	for _, r := range v.waiting.Front() {
		prefetch.String(r.Row)
	}
}

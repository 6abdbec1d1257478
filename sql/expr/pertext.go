package expr

import (
	"slices"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/prefetch"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// This file evaluates a function once for each distinct text of a batch, such as a user agent.

// costly are the functions that take several times as long as hashing their first argument.
var costly = strings.Fields(`REGEXP REGEXP_EXTRACT REGEXP_EXTRACT_ALL REGEXP_REPLACE REGEXP_COUNT REGEXP_INSTR REGEXP_SUBSTR
	MD5 SHA1 SHA2 SHA224 SHA256 SHA384 SHA512 PARSE_URL URL_DECODE URL_ENCODE STR_TO_MAP SPLIT LOWER UPPER INITCAP TRANSLATE CONVERT_TZ`)

const (
	// minRepeatRows is the size from which a batch is searched for repeated texts.
	minRepeatRows = 64
	// repeatPause is the number of batches that are not searched after one in which less than a third of the rows were repeats.
	repeatPause = 31
)

func isCostlyPerText(c *Call) bool {
	varies := func(e Expr) bool { _, literal := e.(*Literal); return !literal }
	return !c.late && slices.Contains(costly, c.Name) && c.Args[0].Type().IsText() && !slices.ContainsFunc(c.Args[1:], varies)
}

// repeats finds the rows that have the text of an earlier one. It misses those whose slot another text has taken.
type repeats struct {
	slots [2 * column.BatchRows]struct {
		tag uint32 // of the hash; 0 for an empty slot
		row int32
	}
	first  []int32 // the rows that are no repeats
	source []int32 // of each row: the one of first that has its text
}

func (p *repeats) find(c *column.Column, rows []int32) {
	prefetch.Strings(c.Texts, rows)
	clear(p.slots[:])
	first, source := p.first[:0], sized(p.source, len(rows))
	for i, r := range rows {
		if source[i] = r; !c.Null(int(r)) {
			h := flow.HashString(c.Texts[r])
			slot, tag := &p.slots[h%uint64(len(p.slots))], uint32(h>>32)|1
			if slot.tag == tag && c.Texts[slot.row] == c.Texts[r] {
				source[i] = slot.row
				continue
			}
			slot.tag, slot.row = tag, r
		}
		first = append(first, r)
	}
	p.first, p.source = first, source
}

// oncePerText compiles a call for which isCostlyPerText holds.
func oncePerText(c *Call, args []Kernel, env *Env) Kernel {
	var (
		texts *column.Column
		found *repeats
		out   = c.budget.newResult()
		pause int
	)
	argument, form := args[0], c.T.Physical()
	args[0] = func(*column.Batch, []int32) *column.Column { return texts }
	kernel := c.compile(c, args, env)
	return func(b *column.Batch, rows []int32) *column.Column {
		if texts = argument(b, rows); len(rows) < minRepeatRows || pause > 0 {
			pause = max(0, pause-1)
			return kernel(b, rows)
		}
		if found == nil {
			found = &repeats{}
		}
		if found.find(texts, rows); 3*len(found.first) > 2*len(rows) {
			pause = repeatPause
		}
		out.room(form, b.N)
		out.spread(kernel(b, found.first), form, rows, found.source, b.N)
		return &out.Column
	}
}

// spread sets each of rows, of a batch of n, to the value that its source has in from. The form is Ints or Texts.
func (o *result) spread(from *column.Column, form types.Physical, rows, source []int32, n int) {
	if o.Nulls = nil; from.Nulls != nil {
		o.noNulls(n)
	}
	for i, r := range rows {
		switch s := source[i]; {
		case from.Null(int(s)):
			o.SetNull(int(r))
		case form == types.Texts:
			o.Texts[r] = from.Texts[s]
		default:
			o.Ints[r] = from.Ints[s]
		}
	}
}

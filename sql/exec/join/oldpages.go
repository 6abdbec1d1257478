package join

import (
	"encoding/binary"
	"fmt"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/keyed"
)

// This file reads the pages in which releases up to 0.5 kept the older rows of a large side. A key's pages are converted to trees when
// the key is first used.
//
// The pages of a side are numbered in arrival order, and form a circular, doubly linked list. Page 0 is its head, and has no rows. A
// second table, the index, has an entry for each row hash in the links of a page.

// page holds consecutive rows of one side of a key.
type page struct {
	previous, next int64 // page numbers
	// rows has the encoded rows. As a string, their size is known to the memory budget. It is empty in the head.
	rows string
	// links has a link for each distinct row hash, sorted by hash. It is empty if the page was written without links.
	links []pageLink
	// unindexed is set in the head once a page has been written without links.
	unindexed bool
}

// pageLink is a page's entry in the chain of one hash.
type pageLink struct {
	hash  int64
	rows  int64 // how many rows of the page have this hash
	older int64 // the next older page with this hash, or 0. It may have expired since
}

// The codec names of pages and of their index.
const pagesFormat, pageIndexFormat = "joinpages1", "joinindex1"

func pageCodec(name string) opstate.Codec[page] {
	return opstate.Codec[page]{
		Name: pagesFormat + ":" + name,
		Encode: func(buf []byte, p *page) []byte {
			flags := int64(0)
			if p.unindexed {
				flags = 1
			}
			buf = rowdata.AppendText(rowdata.AppendInt(rowdata.AppendInt(rowdata.AppendInt(buf, flags), p.previous), p.next), p.rows)
			buf = rowdata.AppendInt(buf, int64(len(p.links)))
			for _, l := range p.links {
				buf = rowdata.AppendInt(rowdata.AppendInt(rowdata.AppendInt(buf, l.hash), l.rows), l.older)
			}
			return buf
		},
		Decode: func(d *rowdata.Decoder, p *page) {
			*p = page{unindexed: d.Int() != 0, previous: d.Int(), next: d.Int(), rows: d.Text()}
			p.links = make([]pageLink, d.Count())
			for i := range p.links {
				p.links[i] = pageLink{d.Int(), d.Int(), d.Int()}
			}
		},
	}
}

var pageIndexCodec = opstate.Codec[int64]{
	Name:   pageIndexFormat + ":page",
	Encode: func(buf []byte, n *int64) []byte { return rowdata.AppendInt(buf, *n) },
	Decode: func(d *rowdata.Decoder, n *int64) { *n = d.Int() },
}

// oldPages has the pages of all keys. The suffix of a key is n<<1 | side, where n is the page number or the row hash.
type oldPages struct {
	pages *state.Table[string, page]
	index *state.Table[string, int64]
}

func (j *symmetricJoin) openOldPages() (err error) {
	j.oldPages.pages, err = keyed.OpenTable(j.ctx.State(), "join.pages", opstate.PageKey, pageCodec(j.codec().Name))
	if err == nil {
		j.oldPages.index, err = keyed.OpenTable(j.ctx.State(), "join.index", opstate.PageKey, pageIndexCodec)
	}
	return err
}

// hasOldPages reports whether v.due is flow.MinTime plus a mask, in which bit s says that side s has pages.
func (v *joinState) hasOldPages() bool { return v.due > flow.MinTime && v.due <= flow.MinTime+0b11 }

// convertOldPages moves the pages of a key, if it has any, to trees.
func (j *symmetricJoin) convertOldPages(key string, v *joinState) {
	if !v.hasOldPages() || j.defersUnmatched() {
		return
	}
	for s := range v.sides {
		if (v.due-flow.MinTime)>>s&1 != 0 {
			j.oldPages.moveTo(j.pagedSide(key, v, s))
		}
	}
	v.due = 0
}

func (o oldPages) moveTo(p pagedSide) {
	keyOf := func(n int64) (uint64, *string) {
		k := string(binary.BigEndian.AppendUint64([]byte(p.owner), uint64(n)<<1|uint64(p.s)))
		return opstate.PageHash(&k), &k
	}
	take := func(n int64) (taken page) {
		o.pages.Rows.Trim()
		o.index.Rows.Trim()
		if stored := o.pages.Get(keyOf(n)); stored != nil {
			taken = *stored
		} else {
			p.j.ctx.Fail(fmt.Errorf("%w: page %d of a join key is missing", state.ErrDamaged, n))
		}
		o.pages.Delete(keyOf(n))
		return taken
	}
	for v := take(0); v.next != 0; {
		v = take(v.next)
		d := rowdata.Decoder{Buf: []byte(v.rows)}
		rows := p.layout.Read(&d)
		if d.Damaged {
			p.j.ctx.Fail(errDamagedSide)
		}
		p.add(&rows)
		for _, link := range v.links {
			o.index.Delete(keyOf(link.hash))
		}
	}
}

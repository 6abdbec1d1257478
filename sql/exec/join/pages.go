package join

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/internal/rowstore"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/keyed"
)

// Pages let one side of a join key grow larger than memory. When state has a memory budget, paging.go moves the older
// rows of a large side to pages. Each page is a separate entry in the key's key group, so the state backend evicts it
// like any other entry.
//
// The pages of a side are numbered in arrival order, and form a circular, doubly linked list. Page 0 is the head of
// that list, and has no rows. The newest rows stay in joinState.
//
// A retraction must find its row without reading every page. So the pages that contain a row with a given hash form a
// hash chain, from the newest page to the oldest. A second table, the index, maps the hash to the start of its chain. A
// "link" is a page's entry in one such chain:
//
//	index[hash] -> link in page 9 -> link in page 4 -> 0
//
// An append-only side expects no retractions, and writes its pages without links.

// These limits are variables so that tests can lower them.
var (
	// pageRows and pageBytes bound a page, which is decoded as a whole for each retraction.
	pageRows, pageBytes = 128, 32 << 10
	// pagingThreshold is the size at which a side begins to move to pages.
	pagingThreshold = (*keyed.Store).HugeValue
)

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

// findLink returns the position of a hash in links, or where to insert it.
func (p *page) findLink(hash int64) (at int, found bool) {
	return slices.BinarySearchFunc(p.links, hash, func(l pageLink, hash int64) int { return cmp.Compare(l.hash, hash) })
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

// joinPages holds the pages of all keys of a join. The suffix of a key is n<<1 | side, where n is the page number or the row hash.
type joinPages struct {
	pages  *state.Table[string, page]
	index  *state.Table[string, int64] // row hash to the newest page that has it
	keyBuf []byte                      // scratch memory of keyOf
	fail   func(error)
}

// pagedSide accesses the pages of one side of one key. A pointer to a page or to an index entry is valid only until the
// next call on its table, which is why the methods look a page up again instead of keeping it.
type pagedSide struct {
	*joinPages
	joinKey string
	side    int
	layout  *rowstore.Layout
}

func (j *symmetricJoin) pagesOf(key string, s int) pagedSide {
	return pagedSide{&j.pages, key, s, j.side[s].layout}
}

// keyOf returns the table key for n, which is a page number or a row hash. It is valid until the next call.
func (p pagedSide) keyOf(n int64) (hash uint64, key *string) {
	p.keyBuf = binary.BigEndian.AppendUint64(append(p.keyBuf[:0], p.joinKey...), uint64(n)<<1|uint64(p.side))
	k := rowdata.View(p.keyBuf)
	return opstate.PageHash(&k), &k
}

// get returns page n for reading, or nil.
func (p pagedSide) get(n int64) *page { return p.pages.Get(p.keyOf(n)) }

// edit returns page n for writing, and creates it if necessary.
func (p pagedSide) edit(n int64) *page {
	v, _ := p.pages.Upsert(p.keyOf(n))
	return v
}

// trim lets the backend evict pages and index entries, to stay within the memory budget. That invalidates all pointers
// into those two tables. Pointers to a joinState stay valid.
func (p pagedSide) trim() {
	p.pages.Rows.Trim()
	p.index.Rows.Trim()
}

// read decodes the rows of page n, and returns the number of the next page.
func (p pagedSide) read(n int64) (rows rowstore.List, next int64) {
	p.trim()
	v := p.get(n)
	if v == nil {
		p.fail(fmt.Errorf("%w: page %d of a join key is missing", state.ErrDamaged, n))
		return rows, 0
	}
	d := rowdata.Decoder{Buf: []byte(v.rows)}
	rows = p.layout.Read(&d)
	if d.Damaged {
		p.fail(fmt.Errorf("%w: page %d of a join key does not parse", state.ErrDamaged, n))
	}
	return rows, v.next
}

// first returns the number of the oldest page, or 0.
func (p pagedSide) first() int64 {
	if head := p.get(0); head != nil {
		return head.next
	}
	return 0
}

// write replaces the rows of page n. If rows is empty, it deletes the page instead. If that was the only page of the
// side, it also deletes the head.
func (p pagedSide) write(n int64, rows *rowstore.List) {
	v := p.edit(n)
	if rows.N > 0 {
		v.rows = string(p.layout.Append(nil, rows))
		return
	}
	previous, next := v.previous, v.next
	p.pages.Delete(p.keyOf(n))
	if previous == 0 && next == 0 {
		p.pages.Delete(p.keyOf(0))
		return
	}
	p.edit(previous).next = next
	p.edit(next).previous = previous
}

// add appends a page with the given rows. If indexed is set, the page joins the chain of each of its row hashes.
// Otherwise a retraction can find its rows only by a scan.
func (p pagedSide) add(rows *rowstore.List, indexed bool) {
	p.trim()
	last := p.edit(0).previous
	// Once a page has links, all later pages get them too. retract searches the chains before it scans, so it finds the
	// newest equal row only if the pages without links are the oldest ones.
	indexed = indexed || len(p.get(last).links) > 0
	head := p.edit(0)
	v := page{previous: last, rows: string(p.layout.Append(nil, rows))}
	head.previous = last + 1
	head.unindexed = head.unindexed || !indexed
	p.edit(last).next = last + 1
	for i := 0; indexed && i < rows.Len(); i++ {
		hash := p.layout.IndexHash(p.layout.Row(rows, i))
		at, found := v.findLink(hash)
		if !found {
			newest, _ := p.index.Upsert(p.keyOf(hash))
			v.links = slices.Insert(v.links, at, pageLink{hash: hash, older: *newest})
			*newest = last + 1
		}
		v.links[at].rows++
	}
	*p.edit(last + 1) = v
}

// linkOf returns the link of page n for a hash, or nil if there is no such page or link.
func (p pagedSide) linkOf(n, hash int64) *pageLink {
	if v := p.get(n); v != nil {
		if at, found := v.findLink(hash); found {
			return &v.links[at]
		}
	}
	return nil
}

// decrementLink records that page n has one row fewer with this hash. If no such row is left, it removes the page's
// link, and returns the next older page of the chain. The caller must then repair the chain.
func (p pagedSide) decrementLink(n, hash int64) (older int64, unlinked bool) {
	v := p.edit(n)
	at, found := v.findLink(hash)
	if !found {
		return 0, false
	}
	v.links[at].rows--
	if v.links[at].rows > 0 {
		return 0, false
	}
	older = v.links[at].older
	v.links = slices.Delete(v.links, at, at+1)
	return older, true
}

// retract removes the newest row that equals r, if there is one.
func (p pagedSide) retract(r rowstore.Row) {
	hash, n := p.layout.IndexHash(r), int64(0)
	newest := p.index.Get(p.keyOf(hash))
	if newest != nil {
		n = *newest
	}
	// Follow the hash's chain. n is the current page, and newer the previous page of the chain, or 0 at the start.
	for newer := int64(0); p.linkOf(n, hash) != nil; newer, n = n, p.linkOf(n, hash).older {
		rows, removed := p.without(n, r)
		if !removed {
			continue // another row has the same hash
		}
		if older, unlinked := p.decrementLink(n, hash); unlinked {
			p.relink(newer, hash, older)
		}
		p.write(n, &rows)
		return
	}
	// The chain does not have the row. If some pages have no links, scan all pages, from the newest to the oldest.
	head := p.get(0)
	if !head.unindexed {
		return
	}
	for n = head.previous; n != 0; n = p.get(n).previous {
		if rows, removed := p.without(n, r); removed {
			p.write(n, &rows)
			return
		}
	}
}

// without returns the rows of page n, minus the newest one that equals r.
func (p pagedSide) without(n int64, r rowstore.Row) (rows rowstore.List, removed bool) {
	rows, _ = p.read(n)
	before := rows.N
	p.layout.RemoveEqual(&rows, r)
	return rows, rows.N < before
}

// relink closes the gap in the chain of a hash after a link was removed between the pages newer and older. If newer is
// 0, the removed link was the first, so the index entry changes instead.
func (p pagedSide) relink(newer, hash, older int64) {
	switch {
	case newer != 0:
		v := p.edit(newer)
		at, _ := v.findLink(hash)
		v.links[at].older = older
	case p.linkOf(older, hash) == nil: // the chain is now empty
		p.index.Delete(p.keyOf(hash))
	default:
		newest, _ := p.index.Upsert(p.keyOf(hash))
		*newest = older
	}
}

// expire removes the rows that arrived at or before until. They are the oldest rows, so they end their chains. A link
// that still points to them is harmless, because linkOf returns nil for it.
func (p pagedSide) expire(until flow.Time) {
	for n := p.first(); n != 0; n = p.first() {
		rows, _ := p.read(n)
		before := rows.N
		p.layout.ExpireByScan(&rows, until, func(r rowstore.Row) {
			hash := p.layout.IndexHash(r)
			if _, unlinked := p.decrementLink(n, hash); unlinked {
				if newest := p.index.Get(p.keyOf(hash)); newest != nil && *newest == n {
					p.index.Delete(p.keyOf(hash))
				}
			}
		})
		if rows.N < before {
			p.write(n, &rows)
		}
		if rows.N > 0 {
			return
		}
	}
}

// openPages opens the tables of pages. It does so even on the heap backend, which may restore the pages of another
// backend.
func (j *symmetricJoin) openPages() (err error) {
	store := j.ctx.State()
	j.pages.pages, err = keyed.OpenTable(store, "join.pages", opstate.PageKey, pageCodec(j.codec().Name))
	if err == nil {
		j.pages.index, err = keyed.OpenTable(store, "join.index", opstate.PageKey, pageIndexCodec)
	}
	// A condition with a time range, or with alternative comparisons, is served by sorted indexes over the rows in
	// memory. With pages, such a join would have to read all pages for each row.
	j.usesPages = j.spec.Band == nil && j.spec.AnyOf == nil
	j.pages.fail = j.ctx.Fail
	return err
}

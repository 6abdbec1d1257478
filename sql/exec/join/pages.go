package join

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/internal/rowstore"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/keyed"
)

// This file lets one side of a join key grow larger than memory. When state has a budget, the older rows of a large side move to
// pages. Each page is an entry of its own in the key's key group, so the state backend evicts it like any other entry.
//
// The pages of a side form a circular list in the order of arrival, whose head is page 0. The newest rows stay in the key's own value.
// A retraction finds its page through an index from a hash of the row to the newest page that has this hash. That page links to the
// next older one.

// Tests change these.
var (
	// pageRows and pageBytes bound a page, which is decoded as a whole for each retraction.
	pageRows, pageBytes = 128, 32 << 10
	// splitBytes is the size at which a side begins to move to pages.
	splitBytes = (*keyed.Store).HugeValue
)

// movedRows bounds the rows of one key that move to pages after one batch, and so the pause. It exceeds the rows of a batch.
const movedRows = 4 * column.BatchRows

// A join that does not defer has no use for joined.due. It keeps there which sides have pages, as bits above flow.MinTime.
const bothPaged = 3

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

// page is some rows of one side of a key.
type page struct {
	previous, next int64
	// rows is encoded, so that the budget knows its size. The head has none.
	rows string
	// links is sorted by hash. It is empty if the side was append-only when the page was written.
	links []pageLink
	// unindexed is set in the head once a page has been written without links.
	unindexed bool
}

// pageLink counts the rows of a page that have one hash.
type pageLink struct {
	hash, rows int64
	older      int64 // the next older page with this hash, or 0. It may have expired since
}

func (p *page) link(hash int64) (at int, found bool) {
	return slices.BinarySearchFunc(p.links, hash, func(l pageLink, hash int64) int { return cmp.Compare(l.hash, hash) })
}

// The names of the codings of pages and of their index.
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

// The key of a page or an index entry is the join's key and a suffix of 8 bytes: the page's number or the hash, times 2, plus the side.
const pageSuffix = 8

func SplitPageKey(k string) (key string, suffix uint64) {
	at := max(len(k)-pageSuffix, 0)
	for i := at; i < len(k); i++ {
		suffix = suffix<<8 | uint64(k[i])
	}
	return k[:at], suffix
}

// PageHash has the upper half of the hash of the join's key, which selects the key group. The lower half is a permutation of that of
// the suffix. Checkpoints depend on it.
func PageHash(k *string) uint64 {
	key, suffix := SplitPageKey(*k)
	h := flow.HashString(key)
	low := (uint32(h) + uint32(suffix)) * 0x9e3779b1
	low = (low ^ low>>16) * 0x85ebca6b
	return h>>32<<32 | uint64(low^low>>15)
}

var pageKey = func() codec.Key[string] {
	k := opstate.PackedKey
	k.Hash = PageHash
	k.HashAll = func(keys []string, out []uint64) {
		for i := range keys {
			out[i] = PageHash(&keys[i])
		}
	}
	return k
}()

// joinPages is the pages of all keys of a join.
type joinPages struct {
	pages *state.Table[string, page]
	index *state.Table[string, int64]
	key   []byte
	fail  func(error)
}

// openPages opens the tables also on the heap, which may restore the pages of another backend.
func (j *symmetricJoin) openPages() (err error) {
	store := j.ctx.State()
	if j.pages.pages, err = keyed.OpenTable(store, "join.pages", pageKey, pageCodec(j.codec().Name)); err == nil {
		j.pages.index, err = keyed.OpenTable(store, "join.index", pageKey, pageIndexCodec)
	}
	// The other joins would have to read all pages for each row, where they now use an index in memory.
	j.splits, j.pages.fail = j.spec.Band == nil && j.spec.AnyOf == nil, j.ctx.Fail
	return err
}

// pagedSide is the pages of one side of one key. A page or an index entry is valid until the next call on its table.
type pagedSide struct {
	*joinPages
	of   string
	side int
	rows *rowstore.Layout
}

func (j *symmetricJoin) pagesOf(key string, s int) pagedSide {
	return pagedSide{&j.pages, key, s, j.side[s].rows}
}

func (p pagedSide) keyOf(n int64) (hash uint64, key *string) {
	p.key = binary.BigEndian.AppendUint64(append(p.key[:0], p.of...), uint64(n)<<1|uint64(p.side))
	k := rowdata.View(p.key)
	return PageHash(&k), &k
}

func (p pagedSide) get(n int64) *page { return p.pages.Get(p.keyOf(n)) }

func (p pagedSide) edit(n int64) *page {
	v, _ := p.pages.Upsert(p.keyOf(n))
	return v
}

// trim keeps both tables within the budget. The values of the join's own table stay valid.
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
	rows = p.rows.Read(&d)
	if d.Damaged {
		p.fail(fmt.Errorf("%w: page %d of a join key does not parse", state.ErrDamaged, n))
	}
	return rows, v.next
}

// first is the number of the oldest page, or 0.
func (p pagedSide) first() int64 {
	if head := p.get(0); head != nil {
		return head.next
	}
	return 0
}

// write replaces the rows of page n. It deletes a page without rows, and the head with the last page.
func (p pagedSide) write(n int64, rows *rowstore.List) {
	v := p.edit(n)
	if rows.N > 0 {
		v.rows = string(p.rows.Append(nil, rows))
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

// add appends a page. Without indexed, retracting its rows takes a scan.
func (p pagedSide) add(rows *rowstore.List, indexed bool) {
	p.trim()
	last := p.edit(0).previous
	indexed = indexed || len(p.get(last).links) > 0 // so that pages without links are the oldest ones
	head := p.edit(0)
	v := page{previous: last, rows: string(p.rows.Append(nil, rows))}
	head.previous, head.unindexed = last+1, head.unindexed || !indexed
	p.edit(last).next = last + 1
	for i := 0; indexed && i < rows.Len(); i++ {
		hash := p.rows.IndexHash(p.rows.Row(rows, i))
		at, found := v.link(hash)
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
		if at, found := v.link(hash); found {
			return &v.links[at]
		}
	}
	return nil
}

// uncount notes that page n has one row less with a hash. It reports whether that was the last one, and which page the link led to.
func (p pagedSide) uncount(n, hash int64) (older int64, unlinked bool) {
	v := p.edit(n)
	at, found := v.link(hash)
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
	hash, n := p.rows.IndexHash(r), int64(0)
	if newest := p.index.Get(p.keyOf(hash)); newest != nil {
		n = *newest
	}
	for newer := int64(0); p.linkOf(n, hash) != nil; newer, n = n, p.linkOf(n, hash).older {
		rows, removed := p.without(n, r)
		if !removed {
			continue // another row has the same hash
		}
		if older, unlinked := p.uncount(n, hash); unlinked {
			p.relink(newer, hash, older)
		}
		p.write(n, &rows)
		return
	}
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

// without returns the rows of page n but for the newest that equals r.
func (p pagedSide) without(n int64, r rowstore.Row) (rows rowstore.List, removed bool) {
	rows, _ = p.read(n)
	before := rows.N
	p.rows.RemoveEqual(&rows, r)
	return rows, rows.N < before
}

// relink points the link of page newer at page older. If newer is 0, it does so with the index entry.
func (p pagedSide) relink(newer, hash, older int64) {
	switch {
	case newer != 0:
		v := p.edit(newer)
		at, _ := v.link(hash)
		v.links[at].older = older
	case p.linkOf(older, hash) == nil:
		p.index.Delete(p.keyOf(hash))
	default:
		newest, _ := p.index.Upsert(p.keyOf(hash))
		*newest = older
	}
}

// expire removes the oldest rows while their TimeWord is at most until.
func (p pagedSide) expire(until flow.Time) {
	for n := p.first(); n != 0; n = p.first() {
		rows, _ := p.read(n)
		before := rows.N
		p.rows.ExpireByScan(&rows, until, func(r rowstore.Row) {
			hash := p.rows.IndexHash(r)
			if _, unlinked := p.uncount(n, hash); unlinked {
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

// split moves the oldest rows of side s to pages, for those keys of the current batch that have too many.
func (j *symmetricJoin) split(s int, values []*joinState) {
	const sampled = 8 // rows; fewer are never worth a page
	side, limit := &j.side[s], splitBytes(j.ctx.State())
	if limit == math.MaxInt {
		return
	}
	for k, v := range values {
		bag := &v.sides[s]
		if bag.Len() < min(sampled, pageRows) {
			continue
		}
		size := 0
		for i := range sampled {
			size += side.rows.Bytes(side.rows.Row(&bag.List, (bag.List.Len()-1)*(i+1)/sampled))
		}
		size = size * bag.Len() / sampled
		if size >= limit || v.paged(s) && (size >= pageBytes || bag.Len() >= pageRows) {
			j.splitKey(j.batchKeys.Keys[k], s, v)
		}
	}
}

// splitKey writes full pages only.
func (j *symmetricJoin) splitKey(key string, s int, v *joinState) {
	side, pages := &j.side[s], j.pagesOf(key, s)
	all, moved, size := *side.rows.LiveRows(&v.sides[s]), 0, 0
	some := func(from, to int) *rowstore.List {
		return &rowstore.List{First: side.rows.Row(&all, from), N: int32(to - from)}
	}
	for i := 0; i < all.Len() && moved < movedRows; i++ {
		size += side.rows.Bytes(side.rows.Row(&all, i))
		if size >= pageBytes || i+1-moved == pageRows {
			pages.add(some(moved, i+1), !side.AppendOnly)
			v.setPaged(s, true)
			moved, size = i+1, 0
		}
	}
	v.sides[s] = (rowstore.Bag{})
	if moved < all.Len() {
		side.rows.AddAll(&v.sides[s].List, some(moved, all.Len()))
	}
}

// matchPaged is match for a key whose other side has pages.
func (j *symmetricJoin) matchPaged(s int, key string, v *joinState, row rowstore.Row, op operators.Op) {
	pages, matches := j.pagesOf(key, 1-s), int64(0)
	var part joinState
	for n, next := pages.first(), int64(0); n != 0; n = next {
		rows := &part.sides[1-s].List
		*rows, next = pages.read(n)
		partners := part.sides[1-s].Positions(&j.positions)
		found := j.matchSome(s, &part, row, op, partners, j.test(s, row, &part, partners))
		matches += found
		if found > 0 && j.side[1-s].counts {
			pages.write(n, rows)
		}
	}
	partners := j.partners(s, row, v)
	matches += j.matchSome(s, v, row, op, partners, j.test(s, row, v, partners))
	if j.side[s].counts {
		j.recordMatches(s, row, op, matches)
	}
}

// retractPaged removes the newest row that equals row from a side that has pages.
func (j *symmetricJoin) retractPaged(s int, key string, v *joinState, row rowstore.Row) {
	before := v.sides[s].Len()
	j.side[s].rows.Retract(&v.sides[s], row)
	if v.sides[s].Len() == before {
		pages := j.pagesOf(key, s)
		pages.retract(row)
		v.setPaged(s, pages.first() != 0)
	}
}

// expirePaged removes the expired rows from the pages of a side.
func (j *symmetricJoin) expirePaged(s int, key string, v *joinState, until flow.Time) {
	pages := j.pagesOf(key, s)
	pages.expire(until)
	v.setPaged(s, pages.first() != 0)
}

// restoredPages schedules the expiry of the pages of some keys.
func (j *symmetricJoin) restoredPages(keys []string) {
	for _, key := range keys {
		for s := range j.side {
			pages, last := j.pagesOf(key, s), flow.MinTime
			for n := pages.first(); n != 0 && j.side[s].TTL > 0; {
				var bag rowstore.Bag
				bag.List, n = pages.read(n)
				last = j.touchRows(s, key, &bag, last)
			}
		}
	}
}

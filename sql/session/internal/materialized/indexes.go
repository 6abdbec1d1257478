package materialized

import (
	"bytes"
	"context"
	"slices"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/matview"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/types"
)

// This file chooses an index for a scan. The scan may fetch more rows than are used, since the query still filters and sorts
// them. With an index on (customer, placed),
//
//	WHERE customer = 'ann' AND placed < t ORDER BY placed DESC LIMIT 10
//
// has the prefix 'ann', a bound on the next column, and a top of ten rows from the end of that range.

// Index is an index of a Table.
type Index struct {
	Name string
	By   []rowdata.Order
}

// HasIndex reports whether the latest checkpoint has all of an index. It asks for no range, which gives a row only if the table
// must be scanned instead.
func (t *Table) HasIndex(ctx context.Context, name string) bool {
	i := slices.IndexFunc(t.Indexes, func(x Index) bool { return x.Name == name })
	if i < 0 {
		return false
	}
	rows, _, err := t.Collect(ctx, Read{Filter: matview.StoreFilter{Index: &matview.IndexScan{By: t.Indexes[i].By}, Limit: 1}})
	return err == nil && len(rows) == 0
}

// maxTop is the largest LIMIT that an index is used for.
const maxTop = 1 << 16

// Without statistics, indexes are compared by these points: for each column of the prefix, for a top, and for bounds.
const prefixPoints, topPoints, boundsPoints = 4, 3, 2

// indexPlan is how one index serves a scan.
type indexPlan struct {
	matview.IndexScan
	name   string
	points int

	table  *Table
	places []int // of the index's columns in the scan; -1 for one that is not read
	used   plan.Filter
}

// chooseIndex returns nil if no index helps a scan of some columns.
func (t *Table) chooseIndex(columns []int, used plan.Filter) (best *indexPlan) {
	for _, x := range t.Indexes {
		p := t.newIndexPlan(x, columns, used)
		p.plan(p.constants())
		if p.points > 0 && p.fits() && (best == nil || p.points > best.points) {
			best = p
		}
	}
	return best
}

func (t *Table) newIndexPlan(x Index, columns []int, used plan.Filter) *indexPlan {
	p := &indexPlan{IndexScan: matview.IndexScan{By: x.By}, name: x.Name, table: t, used: used}
	for _, o := range x.By {
		p.places = append(p.places, slices.Index(columns, o.Column))
	}
	return p
}

// fits reports whether the ranges fit into a request.
func (p *indexPlan) fits() bool {
	size := 0
	for _, r := range p.Ranges {
		size += len(r.From) + len(r.To)
	}
	return size <= maxKeyBytes
}

// plan finds the ranges of the rows that have one of some keys in the first width columns. In these keys, nil is null.
func (p *indexPlan) plan(keys contract.KeySet, width int) {
	prefixes := p.prefixes(keys)
	p.points = width * prefixPoints
	var bounds []contract.Comparison
	if width < len(p.By) {
		bounds = contract.BoundsOf(p.used, p.places[width])
	}
	if bounds != nil {
		p.points += boundsPoints
	}
	var first *rowdata.Order
	if len(prefixes) == 1 {
		first = p.planTop(width)
	}
	for _, prefix := range prefixes {
		switch {
		case bounds != nil:
			p.Ranges = append(p.Ranges, p.within(prefix, width, bounds))
		case first != nil: // the query may want nulls at the other end than the index has them
			p.Ranges = []matview.IndexRange{under(prefix, p.By[width].NullByte()), under(prefix, matview.NotNull)}
			if p.table.Types[p.By[width].Column].NotNull {
				p.Ranges = p.Ranges[1:]
			} else if first.NullsLast {
				slices.Reverse(p.Ranges)
			}
		case width > 0:
			p.Ranges = append(p.Ranges, under(prefix))
		}
	}
}

// constants returns the values that rows may have in the first width columns of the index.
func (p *indexPlan) constants() (keys contract.KeySet, width int) {
	keys = contract.KeySet{nil}
	isOpen := func(key []types.Value) bool {
		for k, v := range key {
			if v == nil && !contract.IsNull(p.used, p.places[k]) {
				return true
			}
		}
		return false
	}
	for ; width < len(p.By); width++ {
		if b := contract.BoundsOf(p.used, p.places[width]); len(b) > 1 && b[0].Value != b[1].Value { // one range is cheaper than its keys
			break
		}
		longer := contract.KeysOf(p.used, p.places[:width+1])
		if slices.ContainsFunc(longer, isOpen) {
			break
		}
		keys = longer
	}
	return keys, width
}

// prefixes returns the sort keys of some values, in order.
func (p *indexPlan) prefixes(keys contract.KeySet) (all [][]byte) {
	for _, key := range keys {
		var prefix []byte
		for k, v := range key {
			prefix = p.appendValue(prefix, k, v)
		}
		all = append(all, prefix)
	}
	slices.SortFunc(all, bytes.Compare)
	return slices.CompactFunc(all, bytes.Equal)
}

// appendValue returns a new sort key, with a value for column k of the index after a prefix.
func (p *indexPlan) appendValue(prefix []byte, k int, v types.Value) []byte {
	if v == nil {
		return append(slices.Clone(prefix), p.By[k].NullByte())
	}
	row := column.Builder{Types: []types.Type{p.table.Types[p.By[k].Column]}}
	row.Row(operators.Insert, v)
	encoder := rowdata.NewSortKeyEncoder([]rowdata.Order{{Desc: p.By[k].Desc}}, row.Types)
	return encoder.Append(slices.Clone(prefix), &row.Batch, 0)
}

// under returns the range of the entries that begin with some bytes. The first is never 0xff.
func under(prefix []byte, more ...byte) matview.IndexRange {
	from := slices.Concat(prefix, more)
	to := slices.Clone(from)
	for to[len(to)-1] == 0xff {
		to = to[:len(to)-1]
	}
	to[len(to)-1]++
	return matview.IndexRange{From: from, To: to}
}

// within returns the range of the entries with a prefix whose next column, k, meets all bounds.
func (p *indexPlan) within(prefix []byte, k int, bounds []contract.Comparison) matview.IndexRange {
	all := under(prefix, matview.NotNull)
	for _, b := range bounds {
		equal, op := under(p.appendValue(prefix, k, b.Value)), b.Op
		if p.By[k].Desc {
			op = contract.Mirrored[op]
		}
		own := all
		switch op {
		case "=":
			own = equal
		case ">=":
			own.From = equal.From
		case ">":
			own.From = equal.To
		case "<=":
			own.To = equal.To
		case "<":
			own.To = equal.From
		}
		all.From, all.To = []byte(max(string(all.From), string(own.From))), []byte(min(string(all.To), string(own.To)))
	}
	return all
}

// planTop limits the rows if the index has the query's order after width constant columns. It returns the first key of that
// order; nil if it does not fit.
func (p *indexPlan) planTop(width int) *rowdata.Order {
	top := contract.TopOf(p.used)
	by := slices.DeleteFunc(slices.Clone(top.By), func(o rowdata.Order) bool { return slices.Contains(p.places[:width], o.Column) })
	if top.Rows == 0 || top.Rows > maxTop || len(by) == 0 || width == len(p.By) || by[0].Column != p.places[width] {
		return nil
	}
	p.Top, p.Reverse, p.points = top.Rows, by[0].Desc != p.By[width].Desc, p.points+topPoints
	matched := 1
	for ; matched < len(by) && width+matched < len(p.By); matched++ {
		want, have := by[matched], p.By[width+matched]
		nullsFit := (want.NullsLast != have.NullsLast) == p.Reverse || p.table.Types[have.Column].NotNull
		if want.Column != p.places[width+matched] || (want.Desc != have.Desc) != p.Reverse || !nullsFit {
			break
		}
	}
	if matched < len(by) || top.Partial {
		p.Ties = width + matched
	}
	return &by[0]
}

// fetchTop fetches the first rows of an index when the read cannot check all conditions. It asks for ever more, until enough
// of them pass.
func (s *source) fetchTop(ctx context.Context, r Read) error {
	const growth = 8
	index := *r.Filter.Index
	r.Filter.Index = &index
	var ts []types.Type
	for _, c := range s.columns {
		ts = append(ts, s.table.Types[c])
	}
	for wanted := index.Top; ; {
		if err := s.spool.fill(ctx, s.table.Fetch, r); err != nil || index.Top == 0 {
			return err
		}
		fetched, passed := 0, 0
		err := s.eachBatch(func(b *column.Batch) bool {
			for i := 0; i < b.N && passed < wanted; i++ {
				if contract.Passes(s.used, b.Values(ts, i)) {
					passed++
				}
			}
			fetched += b.N
			return passed < wanted && fetched <= maxTop
		})
		if err != nil || passed >= wanted || fetched < index.Top {
			return err
		}
		index.Top = growth * fetched
		if index.Top > maxTop {
			index.Top = 0
		}
	}
}

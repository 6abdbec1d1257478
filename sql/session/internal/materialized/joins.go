package materialized

import (
	"context"
	"slices"
	"sync"

	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/types"
)

// This file turns a join on a table's key into lookups. In
//
//	SELECT … FROM orders o JOIN customers c ON c.id = o.customer WHERE o.id IN (1, 2)
//
// two orders are looked up first. Their customers are then the only keys of customers that the join can use. The choice
// is made at run time, from the rows that were fetched, so it needs no statistics. With more than contract.MaxKeys keys, the
// table is scanned. The first columns of an index serve as a key too, unless the scan's own conditions use an index.

// joinedScans are the scans of a query that are connected by join filters.
type joinedScans struct {
	scans []*source
	once  sync.Once
	err   error
}

// joinKeys is a join filter on some columns of a table's key.
type joinKeys struct {
	contract.JoinFilter
	keyColumns []int           // for each of Columns, its place in the key; -1 if it does not help
	from       *source         // has the other rows; nil for constants
	keys       contract.KeySet // once from is fetched
	known      bool
}

// FilterByJoins implements contract.JoinFiltered.
func (s *source) FilterByJoins(filters []contract.JoinFilter) (notes []string) {
	if _, known := s.table.ReadOf(s.keys); known {
		return nil
	}
	if s.table.Key != nil && s.joinBy(filters) {
		return []string{"lookup=[keys of the join]"}
	}
	if s.filter.Index == nil && s.joinByIndex(filters) {
		return []string{"index=[" + s.index.name + "]", "lookup=[keys of the join]"}
	}
	return nil
}

// joinByIndex is joinBy for the longest prefix of an index that the joins complete.
func (s *source) joinByIndex(filters []contract.JoinFilter) bool {
	keys := s.keys
	for width := len(s.columns); width > 0; width-- {
		for _, x := range s.table.Indexes {
			if len(x.By) < width {
				continue
			}
			s.index = s.table.newIndexPlan(x, s.columns, contract.WithTop(s.used, contract.Top{}))
			s.keys, s.by = contract.KeysOf(s.used, s.index.places[:width]), nil
			for _, o := range x.By[:width] {
				s.by = append(s.by, o.Column)
			}
			if s.joinBy(filters) {
				return true
			}
		}
	}
	s.index, s.keys, s.by = nil, keys, s.table.Key
	return false
}

// readOfKeys is Table.ReadOf for the keys of s.
func (s *source) readOfKeys() (r Read, ok bool) {
	switch {
	case s.index == nil:
		return s.table.ReadOf(s.keys)
	case !s.keys.Complete():
		return r, false
	}
	p := *s.index
	p.plan(s.keys, len(s.by))
	r = Read{Filter: s.filter, NoRows: len(s.keys) == 0}
	r.Filter.Index = &p.IndexScan
	return r, p.fits()
}

// joinBy takes the filters on the columns s.by, if they complete the keys.
func (s *source) joinBy(filters []contract.JoinFilter) bool {
	for _, f := range filters {
		j := &joinKeys{JoinFilter: f}
		for i, c := range f.Columns {
			k := slices.Index(s.by, s.columns[c])
			if !contract.ComparesAsKey(f.OtherTypes[i], s.table.Types[s.columns[c]]) {
				k = -1
			}
			j.keyColumns = append(j.keyColumns, k)
		}
		j.from, _ = f.Other.(*source)
		if slices.Max(j.keyColumns) >= 0 && (j.from != nil || f.Values != nil) {
			s.joins = append(s.joins, j)
		}
	}
	if !s.mayLookUp() {
		s.joins = nil
		return false
	}
	for _, j := range s.joins {
		if j.from != nil {
			s.joined.merge(j.from.joined)
		}
	}
	return true
}

// mayLookUp reports whether the keys of s may be complete once the other sides of its joins are fetched.
func (s *source) mayLookUp() bool {
	awaited := make([]types.Value, len(s.by))
	for _, j := range s.joins {
		for _, k := range j.keyColumns {
			if k >= 0 && !j.known {
				awaited[k] = true
			}
		}
	}
	return len(s.joins) > 0 && !slices.ContainsFunc(s.keys, func(key []types.Value) bool {
		for k, v := range key {
			if v == nil && awaited[k] == nil {
				return true
			}
		}
		return false
	})
}

func (g *joinedScans) merge(other *joinedScans) {
	if other == g {
		return
	}
	for _, s := range other.scans {
		s.joined = g
	}
	g.scans = append(g.scans, other.scans...)
}

// prefetch fetches the scans that can be looked up, and before them those that give their keys. The other scans are left
// to fetch themselves, at the same time.
func (g *joinedScans) prefetch(ctx context.Context) error {
	g.once.Do(func() {
		for more := true; more && g.err == nil; {
			more, g.err = g.fetchNext(ctx)
		}
	})
	return g.err
}

// fetchNext takes the cheapest step that may spare a scan. It returns false if there is none.
func (g *joinedScans) fetchNext(ctx context.Context) (bool, error) {
	var awaited []*source
	for _, s := range g.scans {
		if s.fetched {
			continue
		}
		if err := s.takeJoinKeys(); err != nil {
			return false, err
		}
		if r, known := s.readOfKeys(); known {
			return true, s.fetch(ctx, r)
		}
		for _, j := range s.joins {
			if !j.known && s.mayLookUp() {
				awaited = append(awaited, j.from)
			}
		}
	}
	if i := slices.IndexFunc(awaited, func(s *source) bool { return !s.mayLookUp() }); i >= 0 {
		return true, awaited[i].fetch(ctx, Read{Filter: awaited[i].filter})
	}
	// The tables are joined on each other's keys, so start with a small one. Without a filter that is quickly known.
	slices.SortStableFunc(awaited, func(a, b *source) int { return len(a.filter.Tests) - len(b.filter.Tests) })
	if i := slices.IndexFunc(awaited, func(s *source) bool { return !s.large }); i >= 0 {
		return true, awaited[i].fetchIfSmall(ctx)
	}
	if i := slices.IndexFunc(awaited, func(s *source) bool { return s.index != nil }); i >= 0 { // its many rows may have few keys
		return true, awaited[i].fetch(ctx, Read{Filter: awaited[i].filter})
	}
	return false, nil
}

// fetchIfSmall fetches the rows of s if there are at most contract.MaxKeys, and else marks it as large.
func (s *source) fetchIfSmall(ctx context.Context) error {
	r := Read{Filter: s.filter}
	r.Filter.Limit = contract.MaxKeys + 1
	if err := s.fetch(ctx, r); err != nil {
		return err
	}
	rows := 0
	err := s.eachBatch(func(b *column.Batch) bool {
		rows += b.N
		return true
	})
	s.large = rows > contract.MaxKeys
	s.fetched = !s.large
	return err
}

// takeJoinKeys narrows the keys of s by those of its joins whose other rows are there.
func (s *source) takeJoinKeys() error {
	for _, j := range s.joins {
		if j.known || j.from != nil && !j.from.fetched {
			continue
		}
		seen := map[string]bool{}
		add := func(b *column.Batch) bool { return j.addKeys(s, b, seen) }
		if j.from == nil {
			add(j.Values)
		} else if err := j.from.eachBatch(add); err != nil {
			return err
		}
		j.known = true
		if len(j.keys) <= contract.MaxKeys {
			s.keys = s.keys.Intersect(j.keys)
		}
	}
	return nil
}

// addKeys adds the keys of s that the rows of b match, unless they are in seen. It returns false when there are too
// many.
func (j *joinKeys) addKeys(s *source, b *column.Batch, seen map[string]bool) bool {
	var form rowdata.Form
	var columns []int
	for i, k := range j.keyColumns {
		if k >= 0 {
			form, columns = append(form, j.OtherTypes[i].Physical()), append(columns, j.OtherColumns[i])
		}
	}
	var packed []byte
	for _, row := range b.Selected() {
		packed = form.Append(packed[:0], b, columns, int(row))
		if seen[string(packed)] {
			continue
		}
		seen[string(packed)] = true
		if key := j.keyOf(s, b, int(row)); key != nil {
			j.keys = append(j.keys, key)
		}
	}
	return len(j.keys) <= contract.MaxKeys
}

// keyOf returns the key of s that a row of the other side matches; nil if it matches none.
func (j *joinKeys) keyOf(s *source, b *column.Batch, row int) []types.Value {
	key := make([]types.Value, len(s.by))
	for i, k := range j.keyColumns {
		if k < 0 {
			continue
		}
		from := j.OtherTypes[i]
		key[k] = contract.KeyValue(b.Columns[j.OtherColumns[i]].Value(from, row), from, s.table.Types[s.by[k]])
		if key[k] == nil {
			return nil
		}
	}
	return key
}

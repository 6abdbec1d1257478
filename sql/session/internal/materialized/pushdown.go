package materialized

import (
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/exec/matview"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/plan"
)

// maxKeyBytes bounds the keys of one fetch, and maxTestBytes the text of one comparison. They must fit into a request.
const maxKeyBytes, maxTestBytes = 1 << 20, 128

// need is the part of a table that a scan needs.
type need struct {
	columns []int // the position in the table of each column of the scan
	filter  matview.StoreFilter
	keys    contract.KeySet // those that the scan's conditions allow
	used    plan.Filter     // those conditions
	// residual is set if filter has a top, and lacks some of them.
	residual bool
}

// need returns what a scan needs, with notes for EXPLAIN.
func (t *Table) need(columns []plan.Column, used plan.Filter, limit int) (n need, notes []string) {
	n.columns, n.used = t.positions(columns), used
	comparisons, exact := used.StoredComparisons()
	var by []string
	for _, c := range comparisons {
		integer, _ := c.Value.(int64)
		text, _ := c.Value.(string)
		by = append(by, columns[c.Column].Name)
		if len(text) > maxTestBytes {
			exact = false
			continue
		}
		n.filter.Tests = append(n.filter.Tests, matview.StoreTest{Column: n.columns[c.Column], Op: c.Op, Int: integer, Text: []byte(text)})
	}
	if by != nil {
		slices.Sort(by)
		notes = append(notes, "filterBy=["+strings.Join(slices.Compact(by), ", ")+"]")
	}
	for c := range t.Types {
		if !slices.Contains(n.columns, c) {
			n.filter.Unused = append(n.filter.Unused, c)
		}
	}
	var key []int
	for _, c := range t.Key {
		key = append(key, slices.Index(n.columns, c))
	}
	n.keys = contract.KeysOf(used, key)
	switch _, known := t.ReadOf(n.keys); {
	case known && len(n.keys) == 1:
		return n, append(notes, "lookup")
	case known:
		return n, append(notes, fmt.Sprintf("lookup=[%d keys]", len(n.keys)))
	case exact && limit > 0:
		n.filter.Limit, notes = limit, append(notes, fmt.Sprintf("fetch=[%d]", limit))
	}
	if p := t.chooseIndex(n.columns, used); p != nil {
		n.filter.Index, notes = &p.IndexScan, append(notes, "index=["+p.name+"]")
		if p.Top > 0 {
			notes = append(notes, fmt.Sprintf("top=[%d]", p.Top))
		}
		n.residual = p.Top > 0 && !exact
	}
	return n, notes
}

// ReadOf returns the read of the rows that have some keys. ok is false if only a scan can find them.
func (t *Table) ReadOf(keys contract.KeySet) (r Read, ok bool) {
	if t.Key == nil || !keys.Complete() {
		return Read{}, false
	}
	r = Read{Keys: t.packKeys(keys), NoRows: len(keys) == 0}
	size := 0
	for _, key := range r.Keys {
		size += len(key)
	}
	return r, size <= maxKeyBytes
}

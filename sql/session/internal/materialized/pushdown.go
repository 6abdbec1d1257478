package materialized

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/exec/matview"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/types"
)

// maxKeyBytes bounds the keys of one fetch, and maxTestBytes the text of one comparison. They must fit into a URL.
const maxKeyBytes, maxTestBytes = 4 << 10, 128

// need is the part of a table that a scan needs, with notes for EXPLAIN.
func (t *Table) need(columns []plan.Column, used plan.Filter, limit int) (r Read, notes []string) {
	at := t.positions(columns)
	comparisons, exact := used.StoredComparisons()
	var by []string
	equal := map[int]types.Value{}
	for _, c := range comparisons {
		n, _ := c.Value.(int64)
		text, _ := c.Value.(string)
		if c.Op == "=" {
			equal[at[c.Column]] = c.Value
		}
		if by = append(by, columns[c.Column].Name); len(text) > maxTestBytes {
			exact = false
			continue
		}
		r.Filter.Tests = append(r.Filter.Tests, matview.StoreTest{Column: at[c.Column], Op: c.Op, Int: n, Text: []byte(text)})
	}
	if slices.Sort(by); by != nil {
		notes = append(notes, "filterBy=["+strings.Join(slices.Compact(by), ", ")+"]")
	}
	var key []types.Value
	for _, k := range t.Key {
		key = append(key, equal[k])
	}
	if key != nil && !slices.Contains(key, nil) {
		return Read{Keys: [][]byte{t.PackKey(key)}}, append(notes, "lookup")
	}
	for c := range t.Types {
		if !slices.Contains(at, c) {
			r.Filter.Unused = append(r.Filter.Unused, c)
		}
	}
	if exact && limit > 0 {
		r.Filter.Limit, notes = limit, append(notes, fmt.Sprintf("fetch=[%d]", limit))
	}
	return r, notes
}

// union is one read that serves several scans. Each of them checks its own conditions.
func union(needs []Read) (all Read) {
	for i, r := range needs {
		switch {
		case i == 0 || reflect.DeepEqual(r, all):
			all = r
		case r.Keys != nil && all.Keys != nil:
			all.Keys = slices.Concat(all.Keys, r.Keys)
		default:
			isUsed := func(c int) bool { return !slices.Contains(r.Filter.Unused, c) }
			all = Read{Filter: matview.StoreFilter{Unused: slices.DeleteFunc(slices.Clone(all.Filter.Unused), isUsed)}}
		}
	}
	if len(slices.Concat(all.Keys...)) > maxKeyBytes {
		all.Keys = nil
	}
	return all
}

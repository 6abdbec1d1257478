package aggregate

import (
	"fmt"
	"slices"
	"strings"
	"unsafe"

	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// orderable are the functions that take an ORDER BY.
var orderable = []string{"ARRAY_AGG", "LISTAGG", "JSON_ARRAYAGG", "FIRST_VALUE", "LAST_VALUE"}

// Orderable reports whether a built-in aggregate depends on the order of its rows. The name is upper case.
func Orderable(name string) bool { return slices.Contains(orderable, name) }

// bindOrdered is a function with an ORDER BY. Its accumulator has the arguments of all rows, and a result passes them
// to the plain function in order. Rows that tie are ordered by their arguments, so neither arrival nor merging
// matters.
func bindOrdered(c Call) (*Function, error) {
	if c.Remote != nil || !Orderable(c.Name) {
		return nil, fmt.Errorf("%s does not take ORDER BY or WITHIN GROUP: only %s do", c.Name, strings.Join(orderable, ", "))
	}
	plain, key := c, len(c.Args)-1
	plain.Ordered, plain.Retract, plain.Args = false, false, c.Args[:key]
	inner, err := Bind(plain)
	if err != nil {
		return nil, err
	}
	isEnd := !c.Distinct && (c.Name == "FIRST_VALUE" || c.Name == "LAST_VALUE")
	if isEnd && c.Retract {
		return bindOrderedEnd(c.Args[0], c.Name == "LAST_VALUE"), nil
	}
	return bindSorted(plain, inner, isEnd), nil
}

// bindSorted sorts the rows for inner, the function of the call without its ORDER BY. With keepsOne it is FIRST_VALUE or LAST_VALUE
// without retractions, which need only one row that is not NULL.
func bindSorted(plain Call, inner *Function, keepsOne bool) *Function {
	key := len(plain.Args)
	trim := func(a *Sorted) {
		if keepsOne {
			a.keepEnd(plain.Name == "LAST_VALUE")
		}
	}
	f := parts[Sorted]{result: inner.Result, nulls: !keepsOne, add: func(a *Sorted, args []*column.Column, r int, n int64) {
		var packed []byte
		for i := range plain.Args {
			packed = types.AppendElement(packed, &plain.Args[i], args[i].Value(plain.Args[i], r))
		}
		a.change(SortedRow{Key: args[key].Texts[r], Args: string(packed)}, n)
		trim(a)
	}, merge: func(a, other *Sorted) {
		a.Rows = append(a.Rows, other.Rows...)
		trim(a)
	}, put: func(a *Sorted, out *column.Column, i int) {
		acc, n := inner.New(), len(a.Rows)
		inner.Add(slices.Repeat([]unsafe.Pointer{acc}, n), 0, a.arguments(plain.Args), column.All(n), nil)
		inner.put(acc, out, i)
	}}.make()
	f.Collects, f.Bounded = !keepsOne, keepsOne
	return f
}

// Sorted is the accumulator of a function with an ORDER BY. Its rows are sorted only when they are read.
type Sorted struct{ Rows []SortedRow }

// SortedRow has the order key of a row, and its packed arguments.
type SortedRow struct{ Key, Args string }

func (r SortedRow) compare(other SortedRow) int {
	if c := strings.Compare(r.Key, other.Key); c != 0 {
		return c
	}
	return strings.Compare(r.Args, other.Args)
}

func (a *Sorted) change(row SortedRow, n int64) {
	if n > 0 {
		row.Key = strings.Clone(row.Key) // or it keeps the keys of its whole batch alive
		a.Rows = append(a.Rows, row)
	} else if i := slices.Index(a.Rows, row); i >= 0 {
		a.Rows = slices.Delete(a.Rows, i, i+1)
	}
}

// keepEnd drops all rows but the first or the last.
func (a *Sorted) keepEnd(last bool) {
	if len(a.Rows) < 2 {
		return
	}
	end := slices.MinFunc(a.Rows, SortedRow.compare)
	if last {
		end = slices.MaxFunc(a.Rows, SortedRow.compare)
	}
	a.Rows = []SortedRow{end}
}

// arguments returns a column for each argument, with the rows in order. It leaves a as it is: a snapshot may be
// reading it.
func (a *Sorted) arguments(ts []types.Type) []*column.Column {
	rows := slices.Clone(a.Rows)
	slices.SortFunc(rows, SortedRow.compare)
	args := make([]*column.Column, len(ts))
	for k, t := range ts {
		args[k] = &column.Column{}
		args[k].Grow(t.Physical(), len(rows))
	}
	for i, row := range rows {
		packed := types.NewUnpacker(row.Args)
		for k := range ts {
			if packed.Null() {
				args[k].SetNull(i)
			} else {
				args[k].Set(ts[k], i, packed.Value(&ts[k]))
			}
		}
	}
	return args
}

package sqlsuite

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
	"unicode"

	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/results"
	"github.com/weirstream/weir/sql/types"
)

// result is the table that a changelog leaves, as lines of text. It implements results.Output.
type result struct {
	mu     sync.Mutex // guards all below: a sink may have several subtasks
	zone   *time.Location
	fields []types.Field
	// unordered says that the rows have not come in the order of the query.
	unordered            bool
	rows                 []string
	changes, retractions int
	// unmatched are the rows that were retracted while the table did not have them.
	unmatched []string
}

func (r *result) Begin(fields []types.Field, updates bool) error {
	r.fields, r.unordered = fields, r.unordered || updates
	return nil
}

func (r *result) End(error) error { return nil }

func (r *result) Rows(b *column.Batch) error {
	for _, i := range b.Selected() {
		values := make([]types.Value, len(r.fields))
		for k, f := range r.fields {
			values[k] = b.Columns[k].Value(f.Type, int(i))
		}
		r.apply(values, b.Op(int(i)).Retracts())
	}
	return nil
}

func (r *result) apply(values []types.Value, retracts bool) {
	cells := make([]string, len(values))
	for k, v := range values {
		cells[k] = r.cell(r.fields[k].Type, v)
	}
	row := strings.Join(cells, " | ")
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.changes++; !retracts {
		r.rows = append(r.rows, row)
		return
	}
	r.retractions++
	if at := slices.Index(r.rows, row); at >= 0 {
		r.rows = slices.Delete(r.rows, at, at+1)
	} else {
		r.unmatched = append(r.unmatched, row)
	}
}

func (r *result) countChanges() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.changes
}

// cell is a value as text. A string is quoted if it would be ambiguous or invisible otherwise.
func (r *result) cell(t types.Type, v types.Value) string {
	if v == nil {
		return "NULL"
	}
	sortEntries(t, v)
	text := results.Text(t, v, results.Options{Zone: r.zone})
	if text == "" || text == "NULL" || text != strings.Trim(text, " ") || strings.ContainsFunc(text, unicode.IsControl) {
		return strconv.Quote(text)
	}
	return text
}

// sortEntries orders the maps and multisets in v by the text of their keys.
func sortEntries(t types.Type, v types.Value) {
	switch v := v.(type) {
	case []types.Value:
		for i, element := range v {
			sortEntries(elementType(t, i), element)
		}
	case []types.Entry:
		key, value := entryTypes(t)
		for _, e := range v {
			sortEntries(value, e.Value)
		}
		slices.SortFunc(v, func(a, b types.Entry) int {
			return strings.Compare(types.Text(key, a.Key, time.UTC), types.Text(key, b.Key, time.UTC))
		})
	}
}

// elementType is for an array or a row.
func elementType(t types.Type, i int) types.Type {
	if t.Kind == types.Row {
		return t.Fields[i].Type
	}
	return *t.Elem
}

// entryTypes is for a map or a multiset.
func entryTypes(t types.Type) (key, value types.Type) {
	if t.Kind == types.Multiset {
		return *t.Elem, types.Type{Kind: types.BigInt}
	}
	return *t.Key, *t.Elem
}

// differences returns "" if the result is the answer of c.
func (r *result) differences(c *testCase) string {
	var names []string
	for _, f := range r.fields {
		names = append(names, f.Name)
	}
	got, want := r.rows, slices.Clone(c.want)
	if c.approximate {
		got, want = rounded(got), rounded(want)
	}
	if !c.ordered || r.unordered {
		slices.Sort(got)
		slices.Sort(want)
	}
	switch columns := strings.Join(names, ", "); {
	case len(r.unmatched) > 0:
		return "retracted, but not in the table:\n" + strings.Join(r.unmatched, "\n")
	case !slices.Equal(got, want):
		return fmt.Sprintf("got:\n%s\nwant:\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	case c.columns != "" && c.columns != columns:
		return "got the columns " + columns + "\nwant " + c.columns
	case c.insertOnly && r.retractions > 0:
		return fmt.Sprintf("%d rows were retracted, and the query is insert-only", r.retractions)
	}
	return ""
}

var fraction = regexp.MustCompile(`\d+\.\d+(E-?\d+)?`)

// rounded keeps ten digits of each number, which allows for the order of a floating-point sum.
func rounded(rows []string) (short []string) {
	for _, row := range rows {
		short = append(short, fraction.ReplaceAllStringFunc(row, func(number string) string {
			f, _ := strconv.ParseFloat(number, 64) // the pattern matches only numbers
			return strconv.FormatFloat(f, 'g', 10, 64)
		}))
	}
	return short
}

package session_test

import (
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// textRows is an Output that applies a changelog, and keeps the rows as their values cast to text.
type textRows struct {
	fields []types.Field
	counts map[string]int
}

func (r *textRows) Begin(fields []types.Field, _ bool) error {
	r.fields, r.counts = fields, map[string]int{}
	return nil
}

func (r *textRows) Rows(b *column.Batch) error {
	for _, i := range b.Selected() {
		values := make([]string, len(r.fields))
		for k, f := range r.fields {
			values[k] = types.Text(f.Type, b.Columns[k].Value(f.Type, int(i)), nil)
		}
		line := strings.TrimRight(strings.Join(values, " | "), " ")
		if b.Op(int(i)).Retracts() {
			r.counts[line]--
		} else {
			r.counts[line]++
		}
	}
	return nil
}

func (r *textRows) End(error) error { return nil }

func (r *textRows) String() string {
	var lines []string
	for line, n := range r.counts {
		if n < 0 {
			line, n = "retracted, but never inserted: "+line, -n
		}
		lines = append(lines, slices.Repeat([]string{line}, n)...)
	}
	if slices.Sort(lines); len(lines) == 0 {
		return "no rows\n"
	}
	return strings.Join(lines, "\n") + "\n"
}

package prefilter

import (
	"cmp"
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// Filter says which columns of a source are needed only for some rows.
type Filter struct {
	Test Test
	// Deferred says of each column whether only the rows that pass need it. Test reads no such column.
	Deferred []bool
}

// Reader is a reader of a source that can apply a Filter.
type Reader interface {
	// Prefilter is called before each poll. With nil, all columns are decoded.
	Prefilter(f *Filter)
}

// Test reports whether a row may be used. A nil Test stands for one that passes all rows.
type Test func(columns []column.Column, row int) bool

// Compare tests a column against an int64 or a string. op is =, <>, <, <=, > or >=.
func Compare(at int, op string, value types.Value) Test {
	passes := [3]bool{strings.Contains(op, "<"), strings.Contains(op, "="), strings.Contains(op, ">")}
	switch v := value.(type) {
	case int64:
		return func(c []column.Column, row int) bool {
			return passes[1+cmp.Compare(c[at].Ints[row], v)] && !c[at].Null(row)
		}
	case string:
		if equal := op == "="; equal || op == "<>" {
			return func(c []column.Column, row int) bool { return (c[at].Texts[row] == v) == equal && !c[at].Null(row) }
		}
	}
	return nil
}

func passesAll(t Test) bool { return t == nil }

// And passes the rows that all tests pass. It writes over its argument.
func And(tests []Test) Test { return combine(slices.DeleteFunc(tests, passesAll), false) }

// maxAlternatives bounds the tests of Or. More would cost about as much as they save.
const maxAlternatives = 8

// Or passes the rows that one of the tests passes.
func Or(tests []Test) Test {
	if len(tests) > maxAlternatives || slices.ContainsFunc(tests, passesAll) {
		return nil
	}
	return combine(tests, true)
}

// combine returns decisive as soon as one of the tests does.
func combine(tests []Test, decisive bool) Test {
	switch len(tests) {
	case 0:
		return nil
	case 1:
		return tests[0]
	}
	return func(columns []column.Column, row int) bool {
		for _, test := range tests {
			if test(columns, row) == decisive {
				return decisive
			}
		}
		return !decisive
	}
}

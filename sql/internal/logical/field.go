package logical

import (
	"slices"
	"strconv"
	"strings"

	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/types"
)

// Field is a column of a node.
type Field struct {
	Name string
	Type types.Type
	// Time says whether the column is a time attribute.
	Time TimeKind
	// Lineage is the column's expression in terms of the tables' columns. It is empty if that expression is just Name.
	// State refers to a column by this expression, its origin, so that renaming the column in a query loses no state.
	Lineage string
	// FromProctime says that the value is PROCTIME(), even if the column is no longer a time attribute. A lookup join
	// accepts such a column in FOR SYSTEM_TIME AS OF.
	FromProctime bool
	// Source is nil unless the text of the column stands for another type. Only the binder maintains it.
	Source *contract.SourceType
}

// TimeKind says whether a column is a time attribute, and of which kind.
type TimeKind uint8

// The kinds of time attributes.
const (
	NoTime   TimeKind = iota // an ordinary column
	Rowtime                  // an event-time attribute
	Proctime                 // a processing-time attribute
)

// Types returns the types of the node's columns.
func (n *Node) Types() []types.Type { return TypesOf(n.Columns) }

// TypesOf returns the types of some columns.
func TypesOf(fields []Field) []types.Type {
	ts := make([]types.Type, len(fields))
	for i, f := range fields {
		ts[i] = f.Type
	}
	return ts
}

// ColumnNames returns the names of some columns of n, separated by commas.
func ColumnNames(n *Node, columns []int) string {
	names := make([]string, len(columns))
	for i, c := range columns {
		names[i] = n.Columns[c].Name
	}
	return strings.Join(names, ", ")
}

// WithoutTimeAttributes returns a copy of columns in which time attributes are ordinary timestamps.
func WithoutTimeAttributes(columns []Field) []Field {
	columns = slices.Clone(columns)
	for i := range columns {
		columns[i].Time = NoTime
	}
	return columns
}

// UniqueNames returns a copy of fields in which repeated names are numbered, as in Flink: id, id0, id1.
func UniqueNames(fields []Field) []Field {
	fields = slices.Clone(fields)
	taken := map[string]bool{} // all original names and those generated so far; a generated name must avoid them
	for _, f := range fields {
		taken[f.Name] = true
	}
	// seen has the final names of the fields before i. A field is renamed until its name is not among them.
	seen, nextSuffix := map[string]bool{}, map[string]int{}
	for i := range fields {
		name := fields[i].Name
		for seen[fields[i].Name] {
			numbered := name + strconv.Itoa(nextSuffix[name])
			nextSuffix[name]++
			if !taken[numbered] {
				fields[i].Name = numbered
			}
		}
		seen[fields[i].Name], taken[fields[i].Name] = true, true
	}
	return fields
}

// UpTo returns the positions from 0 to n-1.
func UpTo(n int) []int {
	s := make([]int, n)
	for i := range s {
		s[i] = i
	}
	return s
}

// ContainsAll reports whether some is a subset of all.
func ContainsAll(all, some []int) bool {
	return !slices.ContainsFunc(some, func(c int) bool { return !slices.Contains(all, c) })
}

// Picked returns the elements at some positions.
func Picked[T any](all []T, positions []int) []T {
	out := make([]T, len(positions))
	for i, k := range positions {
		out[i] = all[k]
	}
	return out
}

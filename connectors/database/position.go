package database

import (
	"database/sql"
	"slices"
)

// Range is the integers from From to To, inclusive.
type Range struct {
	From int64 `json:"From"`
	To   int64 `json:"To"`
}

// Split divides r into at most n ranges of equal width, of which the last may be narrower. n must be positive.
func (r Range) Split(n int) (parts []Range) {
	last := uint64(r.To-r.From) / uint64(n) // the width minus 1, which cannot overflow
	for from := r.From; from <= r.To; from += int64(last) + 1 {
		if uint64(r.To-from) <= last {
			return append(parts, Range{from, r.To})
		}
		parts = append(parts, Range{from, from + int64(last)})
	}
	return parts
}

// Position says which rows of a split remain to be read. Checkpoints hold it as JSON.
type Position struct {
	// Range limits the partition column, if Bounded is set.
	Range
	Bounded bool `json:"Bounded"`
	// Read is the number of rows read, including rejected ones.
	Read int64 `json:"Read"`
	// After is the key of the last row read, if the scan can resume from it. Otherwise the scan skips Read rows.
	After []KeyValue `json:"After,omitempty"`
}

// KeyValue is one column of a row's key: an integer or a string.
type KeyValue struct {
	Column string `json:"Column"`
	Number *int64 `json:"Number,omitempty"`
	Text   string `json:"Text,omitempty"`
}

func (c KeyValue) value() any {
	if c.Number != nil {
		return *c.Number
	}
	return c.Text
}

// orderedTexts are the string types for which > agrees with ORDER BY. MySQL's ENUM is not among them.
var orderedTexts = []string{"TEXT", "VARCHAR", "CHAR", "BPCHAR", "UUID"}

// keyOf returns the key of a row from the driver's values; nil if a scan cannot resume from it.
func keyOf(names []string, types []*sql.ColumnType, cells []any) (key []KeyValue) {
	for i, name := range names {
		var text sql.NullString
		if n, ok := cells[i].(int64); ok {
			key = append(key, KeyValue{Column: name, Number: &n})
		} else if slices.Contains(orderedTexts, types[i].DatabaseTypeName()) && text.Scan(cells[i]) == nil && text.Valid {
			key = append(key, KeyValue{Column: name, Text: text.String})
		} else {
			return nil
		}
	}
	return key
}

// ByKey reports whether the scan resumes after a key. A row count is wrong once earlier rows are added or deleted.
func (p *Position) byKey(names []string) bool {
	return len(names) > 0 && slices.EqualFunc(p.After, names, func(c KeyValue, name string) bool { return c.Column == name })
}

package capture

import (
	"fmt"
	"slices"
)

// A row is a []*string with the text of each value, in which nil is NULL. keyAt has the indexes of the key's columns in a row.

func QuotedKey(key []string) string { return fmt.Sprintf("%q", key) }

func RowBytes(row []*string) (n int) {
	for _, v := range row {
		if v != nil {
			n += len(*v)
		}
	}
	return n
}

// RowKey returns the key of a row, or nil if a part of it is missing.
func RowKey(row []*string, keyAt []int) []string {
	if !HasKey(row, keyAt) {
		return nil
	}
	key := make([]string, len(keyAt))
	for i, at := range keyAt {
		key[i] = *row[at]
	}
	return key
}

// TextsOf returns the values of a row, none of which may be NULL.
func TextsOf(row []*string) (texts []string) {
	for _, v := range row {
		texts = append(texts, *v)
	}
	return texts
}

func HasKey(row []*string, keyAt []int) bool {
	return !slices.ContainsFunc(keyAt, func(at int) bool { return row[at] == nil || row[at] == Omitted })
}

// SameKey compares the key of an old row with that of a new one, which must be complete.
func SameKey(old, row []*string, keyAt []int) bool {
	return !slices.ContainsFunc(keyAt, func(at int) bool { return old[at] == nil || *old[at] != *row[at] })
}

// RowSlab allocates rows in bulk.
type RowSlab struct {
	cells  []*string
	texts  []string
	buffer []byte
}

const slabCells = 1024

// Row returns n nil cells, and n strings for them to point to.
func (s *RowSlab) Row(n int) (cells []*string, texts []string) {
	if len(s.cells) < n {
		s.cells, s.texts = make([]*string, max(n, slabCells)), make([]string, max(n, slabCells))
	}
	cells, texts = s.cells[:n:n], s.texts[:n:n]
	s.cells, s.texts = s.cells[n:], s.texts[n:]
	return cells, texts
}

// CopyOf returns a row of values, of which nil is NULL.
func (s *RowSlab) CopyOf(values [][]byte) []*string {
	s.buffer = s.buffer[:0]
	for _, v := range values {
		s.buffer = append(s.buffer, v...)
	}
	rest := string(s.buffer) // one allocation for the whole row
	cells, texts := s.Row(len(values))
	for i, v := range values {
		if v != nil {
			texts[i], rest = rest[:len(v)], rest[len(v):]
			cells[i] = &texts[i]
		}
	}
	return cells
}

// Omitted stands for a value that is not in the log: an unchanged TOAST value, or that of a generated column.
var Omitted = new(string)

// OnlyKey returns a row that is NULL outside its key.
func OnlyKey(row []*string, keyAt []int) []*string {
	key := make([]*string, len(row))
	for _, at := range keyAt {
		key[at] = row[at]
	}
	return key
}

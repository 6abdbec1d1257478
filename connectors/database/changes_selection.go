package database

import (
	"cmp"
	"fmt"
	"slices"
)

// selection is a set of tables with the columns that are read of them. Changes and Capture have one, and SharedChanges
// has one for each member.
type selection struct {
	Table        string
	Tables       TablePattern
	Key          []string
	SkipSnapshot bool
	Start        BinlogStart

	matcher *tableMatcher // nil without a pattern
	columns []string      // those that are emitted, then the columns of Key that are not among them
	width   int           // how many of columns are emitted
	keyAt   []int         // index in columns of each column of Key

	member string // the ID of a member of SharedChanges
	// capture is set if the selection follows the schema of each table. Key and columns are then those of one table, or empty.
	capture *CaptureConfig
}

func newSelection(c *ChangesConfig) (s *selection, err error) {
	s = &selection{Table: c.Table, Tables: c.Tables, SkipSnapshot: c.SkipSnapshot, Start: c.Start}
	s.read(c.Columns, c.Key)
	s.matcher, err = c.Tables.compile()
	return s, err
}

// read sets the columns and the key.
func (s *selection) read(columns, key []string) {
	s.columns, s.width, s.Key, s.keyAt = slices.Clone(columns), len(columns), key, nil
	for _, name := range key {
		if !slices.Contains(s.columns, name) {
			s.columns = append(s.columns, name)
		}
		s.keyAt = append(s.keyAt, slices.Index(s.columns, name))
	}
}

func (s *selection) byPattern() bool { return s.Table == "" }

// name identifies the selected tables in messages and in the position.
func (s *selection) name() string {
	if s.capture != nil {
		return "the selected tables"
	}
	return cmp.Or(s.Table, s.Tables.Schema+"."+s.Tables.Table)
}

// matches reports whether a selection by pattern has a table.
func (s *selection) matches(n tableName) bool {
	if s.capture == nil {
		return s.matcher.matches(n)
	}
	return slices.Contains(s.capture.Tables, TableName(n)) ||
		s.capture.Filter != nil && !systemSchema.MatchString(n.Schema) && !isAuxiliary(n) && s.capture.Filter(TableName(n))
}

// keyOrder returns the index in Key of each column of a table's key, or an error if the two keys differ.
func (s *selection) keyOrder(table tableName, key []string, same func(a, b string) bool) ([]int, error) {
	order := make([]int, len(key))
	for i, name := range key {
		order[i] = slices.IndexFunc(s.Key, func(declared string) bool { return same(declared, name) })
	}
	switch {
	case len(key) == 0:
		return nil, fmt.Errorf("table %s has no primary key or other replica identity: add a primary key to it", table)
	case len(key) != len(s.Key) || slices.Contains(order, -1):
		return nil, fmt.Errorf("the declared key is %q, but table %s identifies its rows by %q: declare its primary key", s.Key, table, key)
	}
	return order, nil
}

// checkColumns verifies that each column exists in at least one of the tables. has looks into all of them.
func (s *selection) checkColumns(has func(column string) bool) error {
	for _, name := range s.columns {
		if !has(name) {
			return fmt.Errorf("%s has no column %s: correct the name, or remove the column from the job", s.name(), name)
		}
	}
	return nil
}

func (s *selection) errNoTable() error {
	switch {
	case s.capture != nil:
		return errNothingSelected
	case s.byPattern():
		return fmt.Errorf("no table that the user may read matches the schema %q and the table %q; both are regular expressions, "+
			"in which .* stands for any text", s.Tables.Schema, s.Tables.Table)
	}
	return errMissingTable(s.Table)
}

func errMissingTable(name string) error {
	return fmt.Errorf("table %s does not exist, or the user may not read it", name)
}

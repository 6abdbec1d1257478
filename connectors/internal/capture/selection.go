package capture

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors/internal/dbserver"
)

// Selection is a set of tables with the columns that are read of them. Changes and Capture have one, and SharedChanges
// has one for each member.
type Selection struct {
	Table        string
	Schema       string // as in database.ChangesConfig
	Tables       TablePattern
	Key          []string
	SkipSnapshot bool
	Start        BinlogStart
	// These are as in database.ChangesConfig.
	Keyless, Reloads bool
	FollowsTruncate  bool
	RefusesCascades  bool
	CheckType        func(column, sourceType string) error

	ReloadsAfterStatements bool // likewise

	Matcher *tableMatcher // nil without a pattern
	Columns []string      // those that are emitted, then the columns of Key that are not among them
	Width   int           // how many of columns are emitted
	KeyAt   []int         // index in columns of each column of Key

	Member string // the ID of a member of SharedChanges
	// Options is set if the selection follows the schema of each table. Key and columns are then those of one table, or empty.
	Options *Options
}

// Read sets the columns and the key.
func (s *Selection) Read(columns, key []string) {
	s.Columns, s.Width, s.Key, s.KeyAt = slices.Clone(columns), len(columns), key, nil
	for _, name := range key {
		if !slices.Contains(s.Columns, name) {
			s.Columns = append(s.Columns, name)
		}
		s.KeyAt = append(s.KeyAt, slices.Index(s.Columns, name))
	}
}

func (s *Selection) ByPattern() bool { return s.Table == "" }

// Qualified splits Table into its schema and its name. ok is false if it has no schema.
func (s *Selection) Qualified() (_ QualifiedName, ok bool) {
	if s.Schema != "" {
		return QualifiedName{s.Schema, strings.TrimPrefix(s.Table, s.Schema+".")}, true
	}
	schema, name, ok := strings.Cut(s.Table, ".")
	return QualifiedName{schema, name}, ok
}

// Name identifies the selected tables in messages and in the position.
func (s *Selection) Name() string {
	if s.Options != nil {
		return "the selected tables"
	}
	return cmp.Or(s.Table, s.Tables.Schema+"."+s.Tables.Table)
}

// Blame adds the name of the member of SharedChanges, if there is one, to an error. It leaves temporary errors as they are, because a
// failed connection concerns all members.
func (s *Selection) Blame(err error) error {
	if err == nil || s.Member == "" || dbserver.Temporary(err) {
		return err
	}
	name, _, _ := strings.Cut(s.Member, "#") // SQL appends a digest
	return fmt.Errorf("%w (reading %s)", err, name)
}

// Matches reports whether a selection by pattern has a table.
func (s *Selection) Matches(n QualifiedName) bool {
	if s.Options == nil {
		return s.Matcher.matches(n)
	}
	return slices.Contains(s.Options.Tables, TableName(n)) ||
		s.Options.Filter != nil && !systemSchema.MatchString(n.Schema) && !isAuxiliary(n) && s.Options.Filter(TableName(n))
}

// KeyOrder returns the index in Key of each column of a table's key, or an error if the two keys differ.
func (s *Selection) KeyOrder(table QualifiedName, key []string, same func(a, b string) bool) ([]int, error) {
	order := make([]int, len(key))
	for i, name := range key {
		order[i] = slices.IndexFunc(s.Key, func(declared string) bool { return same(declared, name) })
	}
	switch {
	case s.Keyless:
		return nil, nil
	case len(key) == 0:
		return nil, fmt.Errorf("table %s has no primary key or other replica identity: add a primary key to it", table)
	case len(key) != len(s.Key) || slices.Contains(order, -1):
		return nil, fmt.Errorf("the declared key is %q, but table %s identifies its rows by %q: declare its primary key", s.Key, table, key)
	}
	return order, nil
}

// CheckColumns verifies that each column exists in at least one of the tables. has looks into all of them.
func (s *Selection) CheckColumns(has func(column string) bool) error {
	for _, name := range s.Columns {
		if !has(name) {
			return fmt.Errorf("%s has no column %s: correct the name, or remove the column from the job", s.Name(), name)
		}
	}
	return nil
}

func (s *Selection) ErrNoTable() error {
	switch {
	case s.Options != nil:
		return ErrNothingSelected
	case s.ByPattern():
		return fmt.Errorf("no table that the user may read matches the schema %q and the table %q; both are regular expressions, "+
			"in which .* stands for any text", s.Tables.Schema, s.Tables.Table)
	}
	return ErrMissingTable(s.Table)
}

func ErrMissingTable(name string) error {
	return fmt.Errorf("table %s does not exist, or the user may not read it", name)
}

// ErrDeferrableKey is for a table of PostgreSQL that is read by such a key.
func ErrDeferrableKey(table QualifiedName) error {
	return fmt.Errorf("the primary key of %s is deferrable, so it does not identify a row within a transaction: make it NOT DEFERRABLE, "+
		"or run ALTER TABLE %s REPLICA IDENTITY FULL and read the table through CREATE CATALOG", table, table.Quoted(`"`))
}

package capture

import "github.com/weirstream/weir/connectors/internal/capture/mysqltype"

// MySQLTable is the definition of a table at the position. DDL in the log keeps it up to date.
type MySQLTable struct {
	Layout mysqltype.Layout `json:"layout,omitempty"`
	// Charset is the default for new columns.
	Charset string `json:"charset,omitempty"`
	// Hidden counts the columns that only the log has, for some kinds of index. If nil, it is learned from the next row.
	Hidden *int `json:"hidden,omitempty"`
	// Partial says that Layout lacks columns, or may lack them, because the user may not read the whole table. Hidden includes those.
	Partial bool `json:"partial,omitempty"`
	// Older has earlier layouts from state in the single-table format, whose Layout may be newer than the position.
	Older []mysqltype.Layout `json:"older,omitempty"`
	// Described is set if Layout was taken from the catalog, and so includes all DDL up to that place. Assumed says
	// that rows from before that place were decoded with it.
	Described Place `json:"described,omitzero"`
	Assumed   bool  `json:"assumed,omitempty"`
	// Surveyed is for a Capture that has started at an earlier place of the log: the definitions include all DDL up to here.
	Surveyed Place `json:"surveyed,omitzero"`
	// Joined is for a member that has joined a shared source: its snapshot stands for all events up to here.
	Joined Place `json:"joined,omitzero"`
	// Shadow marks the working table of an online schema change. Its DDL is tracked, and its rows are ignored.
	Shadow bool `json:"shadow,omitempty"`
	// UniqueKey is for Capture: a unique index stands in for the primary key.
	UniqueKey bool `json:"uniqueKey,omitempty"`
	// Doubt is for Capture: why the table that a working table replaces must then be read again.
	Doubt string `json:"doubt,omitempty"`
	// These are for a log. Declared is set if Definition does not describe Layout. Met says that the log has shown the table to exist.
	Declared *Declaration `json:"declared,omitempty"`
	Met      bool         `json:"met,omitempty"`
}

// Declaration completes the layout of a table.
type Declaration struct {
	// Sizes has the arguments of the columns' types, such as "(8,2)", by their names in lower case.
	Sizes map[string]string `json:"sizes,omitempty"`
	Key   []string          `json:"key,omitempty"`
	// Unique says that a unique index stands in for the primary key.
	Unique bool `json:"unique,omitempty"`
}

// DeferredXA says where the log has the rows of a prepared XA transaction.
type DeferredXA struct {
	Start    Place  `json:"start"`
	ServerID uint32 `json:"server"`
	// GTIDs has the transactions before it, with which another server finds it.
	GTIDs  *string         `json:"gtids,omitempty"`
	Tables []QualifiedName `json:"tables"`
}

// TouchedRows has keys by table ID. A table whose keys are nil had more than MostTouched.
type TouchedRows map[string][][]string

// MostTouched bounds the keys that are kept, in memory and in checkpoints, for each table of a revocable transaction.
const MostTouched = 10_000

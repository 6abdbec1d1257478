package target

import "github.com/weirstream/weir/sql/types"

// Op says what has happened to a row.
type Op string

// The operations. The rows of a snapshot are inserts. An update of a key is a delete and an insert.
const (
	Insert Op = "insert"
	Update Op = "update"
	Delete Op = "delete"
)

// Change is the record of a Log: one change of one row. Its slices are never modified, so a sink may keep them.
//
// No record reports a schema change. Later records have the new Columns.
type Change struct {
	Target Name
	Op     Op
	// Key has indexes in Columns. It is empty for a table without a key.
	Columns []types.Field
	Key     []int
	// Before is the old row of an update or a delete, and After is the new row of an insert or an update. Each has a value for each column,
	// or is nil. If the source logs no old rows, an update has no Before, and that of a delete has only the key.
	Before, After []types.Value
}

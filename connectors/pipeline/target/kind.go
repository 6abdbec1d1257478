package target

// Kind says what the targets of a sink are.
type Kind string

const (
	// Mirror is a table that equals its source table. A pipeline file can still tell it to keep rows, as schema.change.behavior does by
	// default.
	Mirror Kind = "mirror"
	// Archive is a table that keeps its rows when the source table is truncated or dropped, whatever the pipeline file says. A row that the
	// source deletes is deleted. Only a copy that a user has requested replaces all rows.
	Archive Kind = "archive"
	// Log is a sequence that gets each change of a row, in order. Nothing in it is ever changed or removed.
	Log Kind = "log"
)

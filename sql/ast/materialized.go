package ast

import "time"

// CreateMaterializedTable is CREATE MATERIALIZED TABLE. Table has the clauses that CREATE TABLE has too.
type CreateMaterializedTable struct {
	At
	Table *CreateTable
	// Freshness is 0 if the statement has none.
	Freshness time.Duration
	// Mode is CONTINUOUS, FULL or empty.
	Mode string
	// OrAlter says that a table which exists gets this definition.
	OrAlter bool
	// StartMode is FROM_BEGINNING, FROM_NOW or FROM_TIMESTAMP, one of them after RESUME_OR_, or empty.
	StartMode string
	// StartAgo is the interval of FROM_NOW, or 0. StartAt is the time of FROM_TIMESTAMP, in milliseconds since 1970.
	StartAgo time.Duration
	StartAt  int64
}

// AlterMaterializedTable is ALTER MATERIALIZED TABLE.
type AlterMaterializedTable struct {
	At
	Name Name
	// Action is SUSPEND, RESUME, REFRESH, AS, RENAME or SWAP. AS has a Query, and the last two have Other.
	Action   string
	Query    *Query
	Other    *Name
	IfExists bool
}

// WaitForLSN is WAIT FOR LSN, which waits until a materialized table has the commits up to a position in its source's log.
type WaitForLSN struct {
	At
	LSN   Expr
	Table Name
	// Timeout is a duration, or empty.
	Timeout string
}

// CreateIndex is CREATE INDEX.
type CreateIndex struct {
	At
	IfNotExists bool
	// Name may be empty.
	Name    string
	Table   Name
	Columns []OrderItem
}

// Subscribe is SUBSCRIBE, which streams the rows and the changes of a materialized table.
type Subscribe struct {
	At
	Table Name
	// After is the position to resume from, or nil.
	After Expr
	// NoSnapshot is WITH (SNAPSHOT = FALSE).
	NoSnapshot bool
}

// MaterializedTable is the Kind of DROP MATERIALIZED TABLE.
const MaterializedTable = "MATERIALIZED TABLE"

func (*CreateMaterializedTable) statement() {}
func (*CreateIndex) statement()             {}
func (*Subscribe) statement()               {}
func (*WaitForLSN) statement()              {}
func (*AlterMaterializedTable) statement()  {}

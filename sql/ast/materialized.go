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
}

// AlterMaterializedTable is ALTER MATERIALIZED TABLE.
type AlterMaterializedTable struct {
	At
	Name Name
	// Action is SUSPEND, RESUME, REFRESH, or AS, which has a Query.
	Action string
	Query  *Query
}

// MaterializedTable is the Kind of DROP MATERIALIZED TABLE.
const MaterializedTable = "MATERIALIZED TABLE"

func (*CreateMaterializedTable) statement() {}
func (*AlterMaterializedTable) statement()  {}

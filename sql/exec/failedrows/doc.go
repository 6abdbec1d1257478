// Package failedrows counts the rows for which an expression of a materialized table has failed, so that errors can be retracted.
//
// An operator adds the message of a failure to its Set when the row is inserted, and removes it when the row is retracted (set.go). The Set
// is part of each snapshot, and its count is copied to the checkpoint's manifest. The leader reads the sets of a table only if that count
// is not zero, to show one of the errors (state.go).
package failedrows

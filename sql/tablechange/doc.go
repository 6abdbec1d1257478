// Package tablechange describes what a statement does to materialized tables and their job, and computes their next entries.
//
// A SQL session plans a [Change] and sends it to the leader, with a draft of each entry. The rest of an entry depends on the
// last checkpoint of the old job, so the leader calls [Change.Commit] when that has ended, or [Revert] if the new one cannot
// start. docs/internals/changes.md has the design.
package tablechange

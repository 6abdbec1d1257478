// Package cdcprogress is the part of a change data capture source's state that others may read from a checkpoint.
// Materialized tables learn from it whether their rows are a state that the database really had.
package cdcprogress

// Package opspec describes SQL operators: one spec type for each, with its columns, keys and options. It is the contract
// between the planner and the operators, and contains none of them.
//
// A logical plan holds specs whose function fields are nil. The physical planner compiles expressions into these fields, and
// passes the spec to a constructor in package exec or one of its subpackages. A spec that only the physical planner
// chooses, such as that of a hash join, is declared beside its operator.
//
// In a spec, Types are the column types of the input unless its comment says otherwise, and TTL is table.exec.state.ttl. The op
// of a row is Flink's RowKind. A retraction is an UpdateBefore or a Delete. In upserts, a row replaces the previous row of its
// key. A worker is a separate process that runs user-defined functions, such as those in Python.
//
// Columns are indexes into a row, and times are milliseconds. An expression is a func(*Runtime) Kernel or Filter, which each
// subtask calls once, because compiled expressions have scratch memory. Start with calc.go and runtime.go; each other file
// has the specs of one family of operators.
package opspec

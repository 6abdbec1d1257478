// Package logical has the nodes of SQL plans, and the Planner that creates them. The binder builds a DAG of them, the
// rules rewrite it, and package physical turns it into operators.
//
// Terms: a node's readers are the nodes that have it as an input. An alias is a node that only renames columns. The
// origin of a column is its expression in terms of the tables' columns, which renaming does not change. A UID is the
// name under which a savepoint has the state of an operator. It is a hash of strings that describe the node.
//
// Read node.go, then kind.go and ops.go, which say what a node computes. field.go, properties.go and state.go describe
// its columns, its output and its state, and traverse.go walks a plan. calc.go, clockfilter.go, join.go, group.go, window.go,
// windowclock.go and rank.go create nodes, and derive their properties. expressions.go has the questions about expressions, and
// origin.go the names by which state refers to columns. empty.go and contradiction.go find the nodes that never have
// rows. frozen.go has the strings that UIDs are made of.
//
// Invariants:
//
//   - I1. A node is data. It holds expressions, and no compiled code or operator of the planner's making. This package
//     imports the specs of the operators, and not the operators.
//   - I2. The name of a node's Kind, its Text, its State and the origins of its columns go into UIDs and savepoints. They
//     never change for a released plan. To show more in EXPLAIN, change Plan.Explain in package physical.
//   - I3. The planner decides by Kind, Op and typed fields. It never looks into the strings of I2.
package logical

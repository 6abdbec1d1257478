// Package logical has the nodes of SQL plans, and the Planner that creates them. The binder builds a DAG of them, the
// rules rewrite it, and package physical turns it into operators.
//
// Read node.go, then ops.go, which has one type for each kind of operator. calc.go, join.go, group.go, window.go and
// rank.go create nodes, and derive their properties. expressions.go has the questions that all stages ask about
// expressions, and origin.go the names by which state refers to columns. empty.go and contradiction.go find
// the nodes that never have rows.
//
// Invariants:
//
//   - I1. A node is data. It holds expressions, and no compiled code or operator of the planner's making.
//   - I2. Kind, Text, State and the origins of columns are hashed into UIDs. They never change for a released plan.
//     To show more in EXPLAIN, change Plan.Explain in package physical.
package logical

// Package rules rewrites logical plans. rules.go lists the rules in their order, each with the first batch plan version
// that runs it, and optimizer.go has the traversals that they use. They decide by estimates (statistics.go,
// estimate.go).
// docs/internals/add-a-rule.md shows how to add one.
//
// Invariants:
//
//   - I1. A rule keeps the rows and columns of each node that it replaces.
//   - I2. A rule evaluates no expression that can fail for additional rows: see logical.Movable.
//   - I3. A rule changes no plan of a released version. In streaming mode only merge.go, streamjoins.go,
//     streamprune.go, streamaggregate.go and streamover.go run, because state belongs to the nodes.
package rules

// Package jobgraph describes the structure of a job: the operators that the user defined, the vertices that they are
// chained into, the subtasks of each vertex, and the channels between them.
//
// In Flink's terms, Graph is the StreamGraph, JobGraph the JobGraph, Vertex a JobVertex, and a region a pipelined
// region.
//
// A graph is plain data. Every node that runs a job builds the same graph from the same code and arguments.
//
// The API adds operators and edges to a [Graph]. [Graph.Job] chains the operators that need no exchange into vertices,
// and returns a [JobGraph]. The channels follow from each edge's partitioning and the parallelism at its ends. Subtasks
// that channels connect form a region, which restarts as a unit. Nodes compare a fingerprint of the graph to check that
// they have built the same job.
//
// Reading order: graph.go (what the API builds), chaining.go (operators into vertices), channels.go (subtasks, lanes
// and channels), regions.go, scaling.go (the parallelism of single operators), layout.go (record layouts),
// fingerprint.go, revision.go, differences.go, batch.go, feedback.go. Invariants:
//
//	I1  Vertices are in topological order: every edge leads from a lower to a higher VertexID, except feedback edges.
//	I2  Both ends of a channel number lanes and channels the same way.
//	I3  The fingerprint does not depend on the parallelism, so state can be restored at a different one.
//	I4  The fingerprint and all its inputs are the same in every process that has the same code.
package jobgraph

// Package jars runs the DataStream jobs of Flink's job jars. It serves the command "run FILE.jar" and the routes for
// jars; programs do not import it.
//
// Flink's published jars are the SDK: they provide the API, the serializers and the operators. Weir is the runner: it
// schedules, shuffles, aligns barriers, stores state, carries events, and supervises the JVMs. Each of Flink's operator
// chains is one operator of Weir, whose calls are requests to a thread in a JVM. The Java side is in the folder java,
// from which "make jars-runner" builds a committed runner.jar for each SDK. Its folder src has what differs.
// The classes Sql*.java give a program's Table API to Weir's planner instead: see dialog.go, query.go and package
// tablebridge.
//
// A client JVM runs the jar's main(), which yields a plan and the serialized operators. Each node builds the job's
// graph from that plan, without Java. At run time, an operator sends batches of serialized records to its thread in the
// JVM, and passes the output to Weir's exchange. Before a barrier, the JVM sends its changed keyed state, which Weir
// stores.
//
// Reading order: program.go (main() in a client JVM), settings.go, plan.go (the job's graph), chain.go (the operator),
// calls.go, gather.go, state.go, operatorstate.go, source.go, coordinator.go, results.go (on the master),
// protocol.go, wire.go and session.go, jvm.go (processes), sdk.go, hadoop.go.
// export.go and saved.go convert a savepoint for Flink.
//
// Invariants:
//
//	I1  A request's output is emitted before the next request is sent, and only a SourceFunction runs between
//	    requests. An input with unselected records is paused. So no record is in the JVM when a barrier passes.
//	I2  The JVM computes key groups, as Flink does. Weir's hashes of records and of state only encode them.
//	I3  Keyed state crosses the connection for a record only if it does not fit into the JVM's heap.
//	I4  A JVM serves one job, and ends with the process that started it.
//	I5  A standby opens no operator, because a sink would abort the transactions of the running job.
//	I6  State is stored under the ID of its own operator, and is found again in whatever chain that runs.
package jars

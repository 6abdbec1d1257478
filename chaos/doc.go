// Package chaos injects faults into a cluster of real node processes, at times derived from a seed, while a
// self-checking job (examples/ledger) runs. It then compares the job's committed output with the expected output.
//
// The seed determines a plan, which is a list of faults with their times. A run starts the cluster, and injects those
// faults while it runs the job in rounds. The output of each round is checked, and the report has the verdict.
//
// Reading order: plan.go (the fault schedule), faults.go (the kinds of faults), strikes.go, disasters.go, damage.go,
// datadir.go and commands.go (their implementation), run.go (a whole run), round.go (one job of a run), cluster.go and process.go
// (nodes), network.go, netns.go and proxy.go (the network between nodes), jar.go (the job as a Flink jar), leader.go, verdict.go,
// report.go. tables.go, tables_check.go and sql.go add statements on materialized tables, and queries.
//
// sinks_test.go kills nodes at chosen points of a commit to Apache Kafka and to S3. pipeline_test.go checks that tables
// and topics stay equal to queries over a database under such faults, and pipeline_cases_test.go covers individual
// failure cases of those pipelines.
//
// Command chaos/cmd runs the package. One goroutine injects faults and one runs the rounds. Each lasting fault has its
// own goroutine, and Run waits for all of them. Invariants:
//
//	I1  The schedule depends only on the seed. The target of a fault is drawn from the seed too, but among the
//	    candidates at that moment, which differ between runs.
//	I2  Only processes that this package started are signalled, by id, and only before they have been waited for,
//	    so a reused id is never hit. All of them have ended when Run returns.
//	I3  A node that is down, paused or isolated is claimed by that fault, and no other fault hits it until it is
//	    back. At most Options.maxClaimed nodes are claimed, so that the job makes progress between faults.
//	    Only a restore and a clone claim all nodes.
//	I4  A run passes only if every round ended and was compared, and no node crashed.
//	I5  A run fails if a majority of the nodes that can lead is free of faults for leaderLimit without a leader.
//	I6  With Options.Damage, a job may fail or repeat output, but only if it names a file that was damaged in its
//	    round. A job that finishes has lost no output.
//	I7  With Options.Tables, a statement or a query may fail. Nothing repairs the tables: in the end one job runs, each table
//	    is in a state that its statements allow, and the running ones have exactly the rows of their queries.
package chaos

// Package leader has what a node does when it leads the cluster, and how it comes to lead.
//
// When the node wins an election, a term begins: [Metadata] becomes writable, the JobManager starts, and the recorded
// jobs are recovered. The [Loader] turns a submission into a record, and a record into a job that the actors can run.
// The [Dispatcher] starts that job, and passes later commands to its master. The master writes its attempts and
// checkpoints back to the record through the journal. [Changes] replaces jobs, the [Autoscaler] rescales them, and the
// [Sweeper] deletes the files that [Owners] finds unused.
//
// Read in this order:
//
//   - seat.go: the node's part in the consensus. A jobmanager is a [Voter], any other node a [Bystander].
//   - metadata.go and journal.go: the replicated records, which only the leader of a term can change.
//   - terms.go: the loop that begins and ends terms. It is not supervised, so a panic in it ends the process.
//   - loader.go, dispatcher.go and submit.go: from a submission to a running job, and the commands for one.
//   - changes*.go and predecessor.go: how a job is replaced by its next version, and what that inherits.
//   - recovery.go, autoscaler.go and sweeper.go: supervised services of the root actor, on each jobmanager.
//   - owners.go and owners_*.go: who needs which directory of the checkpoint store. Every deletion asks there.
//   - settings.go: settings that change while the cluster runs.
//   - admission.go: whether a node may offer slots.
//
// Each node has these parts. On a bystander the records stay empty, no term begins and no service starts.
package leader

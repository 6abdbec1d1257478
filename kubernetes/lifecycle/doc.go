// Package lifecycle decides what happens to the job of a resource: it starts, upgrades, suspends and rolls it back. It knows no
// Kubernetes client. Each reconciliation is one Pass over the resource's status, which is its only durable memory.
//
// A [Pass] adopts the resource's spec, asks the [Cluster] for the state of the job, takes the next step towards the
// spec, and reports the result. It saves each intention in the status before it sends the request, so a restarted
// operator repeats the same request. Slow requests run as [Tasks], whose results a later pass collects.
//
// Reading order: pass.go, adopt.go (specs and rollback), observe.go, start.go, end.go, delegate.go, follow.go, heirs.go, bluegreen.go,
// triggers.go, report.go, tasks.go. Invariants:
//
//	I1  A job or a change is in the saved status before it is requested, and its key makes the request idempotent.
//	I2  A job is submitted only when its predecessor has certainly ended: its cluster says so, or has no pods left. The exception is
//	    a blue/green upgrade.
//	I3  The way in which a job is ended is saved before the request is sent.
//	I4  A job resumes from the newest state of its predecessor. Older state is used only if that job was never seen with a checkpoint
//	    and has left none. State is discarded only by upgradeMode stateless or by savepointRedeployNonce.
//	I5  While the leader changes a job, the job counts as running. Afterwards the status has the version that the leader has left.
package lifecycle

// Package change decides how the leader replaces a job by its next version. docs/internals/changes.md has the design.
//
// [Decide] is a pure function from the replicated record of a change, and what the leader sees of its jobs, to one action.
// It remembers nothing, so a new leader continues where any other has stopped. Package leader performs the actions.
//
// Invariants, which simulation_test.go checks:
//
//	I1  A version starts only when all others have ended.
//	I2  A version resumes from the newest checkpoint of all versions, so no committed output is repeated. The exception is the
//	    new version of a stateless upgrade.
//	I3  A change ends, and one version then runs, unless the job has ended for another reason or no version can start.
//	    A bounded version has finished by then.
//	I4  The catalog changes in the same command that makes a version final.
//	I5  If a failed change names a savepoint, the old version can resume from it without repeating output.
//	I6  A change of tables deletes the checkpoints and replication slots that its outcome leaves unused, and no others.
package change

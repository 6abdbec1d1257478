// Package matrix tests every kind of job with every operation, on three node processes and only through the commands
// of weir. It has nothing but tests, which link none of the engine. `make test-matrix` runs them.
//
// Input arrives during each operation. A job that has passed one is reused for the next, unless it has ended.
//
// Reading order: operations_test.go (the matrix), kinds_test.go, matrix_test.go (the run and its table), job_test.go,
// changes_test.go and faults_test.go (the entries), numbers_test.go and ledger_test.go (input and expected output),
// cluster_test.go, complete_test.go. Invariants:
//
//	I1  After each pair, also after a refusal, the output has each record exactly once, from the right version.
//	I2  After each pair, exactly one version runs, with the parallelism and the live setting that the job was given.
//	I3  A command that a message advises is run.
//	I4  Each planned program, job command and kind of actor of the product is in the matrix, or exempt with a reason.
package matrix

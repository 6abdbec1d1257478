// Command smalljobs measures the CPU time and the memory of one node that runs many small or idle SQL jobs.
//
//	make bench NAME=small-jobs
//
// Read main.go, then inputs.go.
//
//	I1  A figure counts only if all jobs run and have completed a checkpoint. The rows that they have read are reported beside it.
package main

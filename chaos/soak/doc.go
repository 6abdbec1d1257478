// Package soak looks for leaks. It runs everyday SQL jobs in compressed time on three node processes, submits and ends
// short jobs beside them, and fails if the use of a resource trends upward. It needs Linux, for /proc.
//
// It misses a leak of less than 10%, and one that starts near the end. The cluster's histories must fill during the
// warm-up, so use at least "-duration 10m -jobs 500". Local recovery is on only in runs of 45 minutes or more, because
// its copies outlast a job by ten minutes. The heap grows at first, because each shard of a table keeps up to 64 KiB of
// deleted keys.
//
// Reading order: trend.go (what counts as growth), jobs.go (the jobs that run throughout), short.go (those that come
// and go), sample.go (what is measured), run.go (a whole run), report.go (verdict, samples and chart).
//
// Command chaos/soak/cmd runs the package. One goroutine samples, and a fixed number run the short jobs. Run waits
// for all of them. Invariants:
//
//	I1  Every job gets ever new keys, of which a bounded number are live. So whatever keeps growing is a leak.
//	I2  Short jobs are spread evenly over the run, so that what each leaves behind shows as a trend.
//	I3  An idle cluster does not pass. A run fails if a node ends, if a job ends, restarts or stalls, or if a series has
//	    too few samples to be judged.
//	I4  The trend test is a pure function of the samples.
package soak

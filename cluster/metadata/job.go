package metadata

import (
	"fmt"
	"slices"

	"github.com/weirstream/weir/flow"
)

// Limits. What is longer than a limit of bytes is refused, but for reasons, which are cut.
const (
	MaxRunning     = 1000     // jobs that have not ended
	MaxEnded       = 100      // jobs that have; the one that ended first goes
	MaxCheckpoints = 16       // completed checkpoints of a job, the newest
	MaxSavepoints  = 32       // savepoints of a job, the newest
	MaxSettings    = 256      // settings of the cluster
	MaxObjects     = 10_000   // tables, views and databases of the SQL catalog
	maxObject      = 64 << 10 // bytes of the definition of one
	maxLargeObject = 1 << 20  // bytes of one that a change writes: a materialized table has the texts of the views beneath it
	maxCatalog     = 64 << 20 // bytes of all keys and definitions: a snapshot has them beside twice maxAllArgs
	maxName        = 256      // bytes of an id, a name, a state
	maxPath        = 4 << 10  // bytes
	maxReason      = 8 << 10  // bytes
	maxArgs        = 10 << 20 // bytes of all arguments of a job
	smallArgs      = 64 << 10 // bytes of arguments that earlier releases accept
	maxAllArgs     = 80 << 20 // bytes of the arguments of all running jobs, and again of all ended ones: a snapshot has both
	maxOptions     = 64 << 10 // bytes
	maxWiring      = 1 << 20  // bytes: thousands of steps
)

// Job is one job, running or ended.
type Job struct {
	ID   flow.JobID `msgpack:"ID"`
	Name string     `msgpack:"Name"`
	// Args are what the job was submitted with; the graph is built from them again.
	Args           []string `msgpack:"Args"`
	Parallelism    int      `msgpack:"Parallelism"`
	MaxParallelism int      `msgpack:"MaxParallelism"`
	// Run is fresh at every submission.
	Run string `msgpack:"Run"`
	// Fingerprint is that of the graph: a node whose binary builds another one must not run the job.
	Fingerprint string `msgpack:"Fingerprint"`
	// Program is the digest of the executable that has the job, and Wiring its graph without the code; both are empty for jobs in the
	// binary of the nodes.
	Program string `msgpack:"Program"`
	Wiring  []byte `msgpack:"Wiring"`
	// Options are the submitter's own: configuration of checkpoints and restarts. Nobody here looks into them.
	Options []byte `msgpack:"Options"`
	// Restore is the path of the checkpoint or savepoint to start from; empty for a fresh start.
	Restore string `msgpack:"Restore"`

	Submitted flow.Time `msgpack:"Submitted"`
	// Started says that a master has taken the job on: the next one recovers it.
	Started bool `msgpack:"Started"`
	// State and Reason are the scheduler's words.
	State  string `msgpack:"State"`
	Reason string `msgpack:"Reason"`
	// Ended is when the job came to its last state; 0 before.
	Ended flow.Time `msgpack:"Ended"`

	// Attempt is the highest given out.
	Attempt flow.Attempt `msgpack:"Attempt"`
	// Restarts counts failures that were answered by a restart.
	Restarts int64 `msgpack:"Restarts"`
	// Completed and Failed count checkpoints.
	Completed int64 `msgpack:"Completed"`
	Failed    int64 `msgpack:"Failed"`
	// Checkpoints are the newest completed ones, ascending.
	Checkpoints []Checkpoint `msgpack:"Checkpoints"`
	// Savepoints are the newest ones, in the order in which they were written, with the ids of the checkpoints they were taken with.
	Savepoints []Checkpoint `msgpack:"Savepoints"`
}

// Checkpoint points to a completed checkpoint.
type Checkpoint struct {
	ID        flow.CheckpointID `msgpack:"ID"`
	Kind      flow.BarrierKind  `msgpack:"Kind"`
	Path      string            `msgpack:"Path"`
	Bytes     int64             `msgpack:"Bytes"`
	Started   flow.Time         `msgpack:"Started"`
	Completed flow.Time         `msgpack:"Completed"`
}

// Setting is one setting of the cluster.
type Setting struct {
	Key   string `msgpack:"Key"`
	Value string `msgpack:"Value"`
}

func (j *Job) clone() Job {
	c := *j
	c.Args, c.Options, c.Wiring = slices.Clone(j.Args), slices.Clone(j.Options), slices.Clone(j.Wiring)
	c.Checkpoints, c.Savepoints = slices.Clone(j.Checkpoints), slices.Clone(j.Savepoints)
	return c
}

func (j *Job) argBytes() (size int) {
	for _, a := range j.Args {
		size += len(a) + 8
	}
	return size
}

func (j *Job) check() error {
	size := j.argBytes()
	switch {
	case j.ID == "" || len(j.ID) > maxName:
		return fmt.Errorf("a job whose id has %d bytes: give 1 to %d", len(j.ID), maxName)
	case len(j.Name) > maxName, len(j.Run) > maxName, len(j.Fingerprint) > maxName, len(j.State) > maxName:
		return fmt.Errorf("job %s: its name, run, fingerprint or state has more than %d bytes", j.ID, maxName)
	case size > maxArgs:
		return fmt.Errorf("job %s: arguments of %d bytes, the limit is %d: put large values into a file", j.ID, size, maxArgs)
	case len(j.Options) > maxOptions:
		return fmt.Errorf("job %s: options of %d bytes, the limit is %d", j.ID, len(j.Options), maxOptions)
	case len(j.Wiring) > maxWiring, len(j.Program) > maxName:
		return fmt.Errorf("job %s: a graph of %d bytes, the limit is %d: use fewer operators", j.ID, len(j.Wiring), maxWiring)
	case len(j.Restore) > maxPath:
		return fmt.Errorf("job %s: a path of %d bytes, the limit is %d", j.ID, len(j.Restore), maxPath)
	case len(j.Checkpoints) > MaxCheckpoints, len(j.Savepoints) > MaxSavepoints:
		return fmt.Errorf("job %s: too many checkpoints or savepoints", j.ID)
	}
	return nil
}

func cut(s string, limit int) string {
	if len(s) <= limit {
		return s
	}
	const mark = " [cut]"
	return s[:limit-len(mark)] + mark
}

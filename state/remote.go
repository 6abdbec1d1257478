package state

import (
	"io"
	"iter"
	"path"
	"slices"
	"strings"

	"github.com/weirstream/weir/flow"
)

// Remote is the checkpoint store, as a Disk sees it that reads its tables where checkpoints have them.
type Remote struct {
	// Open opens a file for reads at scattered offsets. An error of it or of a read wraps ErrDamaged if trying again cannot help.
	Open func(name string) (RemoteFile, error)
	// Stopped is closed when the subtask is to end. It ends each wait for the store.
	Stopped <-chan struct{}
	// Suspects has the runs of the job's earlier SuspectErrors. A restore downloads and checks these.
	Suspects []string
}

// SuspectError says that a run is damaged, either in the checkpoint store or only in the local cache of it.
type SuspectError struct {
	Run string
	Err error
}

func (e *SuspectError) Error() string { return e.Err.Error() }

// RemoteFile is a file in the checkpoint store. Several goroutines may read it at once.
type RemoteFile interface {
	io.ReaderAt
	io.Closer
}

// RemoteDisk is a SharingDisk that can do without local copies of the runs that checkpoints have. It adopts runs without reading
// them, and gives up local copies when the disk is short.
//
// The store deletes a file when no retained checkpoint names it, and knows nothing of readers. So the disk must stop depending on a
// file before a checkpoint without that file is acknowledged: see NewDetach.
type RemoteDisk interface {
	SharingDisk
	// ReadFrom is called before any table is used. Without it, the disk keeps all runs locally.
	ReadFrom(Remote)
	// Completed says that a checkpoint that consists of these files is complete.
	Completed(files []SharedFile)
	// NewDetach is called at the barrier of a checkpoint that replaces the earlier ones. The upload's goroutine calls the result
	// last, with the names of the shared files of that checkpoint. When it returns nil, the disk needs no other file of the store.
	NewDetach() func(kept []string) error
	// WantsCheckpoint reports whether the disk is full of runs that it could evict after an incremental checkpoint.
	WantsCheckpoint() bool
	// RemoteBytes is how many of the stored bytes of a table have no local copy.
	RemoteBytes(table int) int64
	// RemoteWait is Cold.RemoteWait.
	RemoteWait() int64
}

// ReadFrom lets the disk read the checkpoint store for as long as the subtask runs, if it is a RemoteDisk. Call it before any
// state is opened. Each checkpoint that replaces earlier ones must then be passed to Replaces.
func (c *Cold) ReadFrom(store Remote) {
	if d, ok := c.disk.(RemoteDisk); ok {
		d.ReadFrom(store)
	}
}

// Replaces says that earlier checkpoints may be deleted, while the subtask goes on, once the one with snapshot s is complete.
func (c *Cold) Replaces(s *Snapshot) {
	if d, ok := c.disk.(RemoteDisk); ok {
		s.detach, c.replaced = d.NewDetach(), true
	}
}

// Completed says that checkpoint id is complete. It is a hint: the barrier of the next incremental checkpoint says the same.
func (c *Cold) Completed(id flow.CheckpointID) {
	if d, ok := c.disk.(RemoteDisk); ok && len(c.written[id]) > 0 {
		d.Completed(c.written[id])
	}
}

// WantsCheckpoint reports whether a checkpoint would help the disk to stay within its limit. Only incremental ones do.
// Before the first checkpoint their kind is unknown, and one is wanted if the job has periodic checkpoints.
func (c *Cold) WantsCheckpoint(periodic bool) bool {
	d, ok := c.disk.(RemoteDisk)
	return ok && d.WantsCheckpoint() && (c.shared > 0 || periodic && !c.replaced)
}

// RemoteWait is for how many nanoseconds look-ups have waited for the checkpoint store so far.
func (c *Cold) RemoteWait() int64 {
	if d, ok := c.disk.(RemoteDisk); ok {
		return d.RemoteWait()
	}
	return 0
}

func (c *Cold) remoteBytes(table int) int64 {
	if d, ok := c.disk.(RemoteDisk); ok {
		return d.RemoteBytes(table)
	}
	return 0
}

// remoteSuffix ends the State of a Reading whose Disk is the remote bytes of the state with the rest of that name. An older
// release shows it as one more state.
const remoteSuffix = " (remote)"

// WithRemote yields the reading of each state, and its bytes that only the checkpoint store has.
func WithRemote(all []Reading) iter.Seq2[Reading, int64] {
	return func(yield func(Reading, int64) bool) {
		find := func(operator, state string) int {
			return slices.IndexFunc(all, func(o Reading) bool { return o.Operator == operator && o.State == state })
		}
		for _, r := range all {
			if name, is := strings.CutSuffix(r.State, remoteSuffix); is && find(r.Operator, name) >= 0 {
				continue
			}
			var remote int64
			if i := find(r.Operator, r.State+remoteSuffix); i >= 0 {
				remote = all[i].Disk
			}
			if !yield(r, remote) {
				return
			}
		}
	}
}

// sharedName is the name of s in the store if later checkpoints may build on it, and otherwise "".
func (s *Snapshot) sharedName() string {
	if !s.Shared() {
		return ""
	}
	return s.Name
}

// detachDisk is the last step of writing s.
func (s *Snapshot) detachDisk() error {
	if s.detach == nil {
		return nil
	}
	var kept []string
	if name := s.sharedName(); name != "" {
		kept = append(kept, path.Base(name))
	}
	for _, f := range s.older {
		kept = append(kept, f.Name)
	}
	return s.detach(kept)
}

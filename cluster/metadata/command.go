package metadata

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/weirstream/weir/cluster"
	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
)

// commandFormat is the first byte of a command. Fields may be added to commands without a new one, and kinds of commands
// too: a release that does not know a kind stops instead of guessing.
const commandFormat = 1

// Command is one change. There are no others than those of this file.
type Command interface {
	kind() byte
	// apply changes s, or returns why not and changes nothing.
	apply(s *state) error
}

// Lead is what a new leader proposes first: from then on commands of older terms are refused (I2).
type Lead struct {
	NodeID string `msgpack:"NodeID"`
}

// SetClusterID names the cluster, once.
type SetClusterID struct {
	ID string `msgpack:"ID"`
}

// PutSetting sets a setting of the cluster, or removes it when Value is empty.
type PutSetting struct {
	Key   string `msgpack:"Key"`
	Value string `msgpack:"Value"`
}

// AddJob registers a job. The same job with the same run may be added again.
type AddJob struct {
	Job Job `msgpack:"Job"`
}

// StartJob says that a master has taken the job on.
type StartJob struct {
	ID flow.JobID `msgpack:"ID"`
}

// SetState says how far a job is. With Ended, which is when, the job is over: it changes no more.
type SetState struct {
	ID     flow.JobID `msgpack:"ID"`
	State  string     `msgpack:"State"`
	Reason string     `msgpack:"Reason"`
	Ended  flow.Time  `msgpack:"Ended"`
}

// Raise raises counters of a job to what is given; lower ones stay.
type Raise struct {
	ID       flow.JobID   `msgpack:"ID"`
	Attempt  flow.Attempt `msgpack:"Attempt"`
	Restarts int64        `msgpack:"Restarts"`
	// Failed counts checkpoints that did not complete.
	Failed int64 `msgpack:"Failed"`
}

// AddCheckpoint says that a checkpoint has completed, and which of the older ones are kept: the newest Keep, and no more
// than MaxCheckpoints.
type AddCheckpoint struct {
	ID         flow.JobID `msgpack:"ID"`
	Checkpoint Checkpoint `msgpack:"Checkpoint"`
	Keep       int        `msgpack:"Keep"`
}

// AddSavepoint says that a savepoint was written. Its path names it.
type AddSavepoint struct {
	ID        flow.JobID `msgpack:"ID"`
	Savepoint Checkpoint `msgpack:"Savepoint"`
}

// RemoveJob forgets a job that has ended.
type RemoveJob struct {
	ID flow.JobID `msgpack:"ID"`
}

// Rescale says what parallelism the next master of a job begins with. Options replace those of the job.
type Rescale struct {
	ID          flow.JobID `msgpack:"ID"`
	Parallelism int        `msgpack:"Parallelism"`
	Options     []byte     `msgpack:"Options"`
}

// PutObject replaces the text of an object of the SQL catalog, which must still be Old; an empty Text removes it.
type PutObject struct {
	Key  string `msgpack:"Key"`
	Old  string `msgpack:"Old"`
	Text string `msgpack:"Text"`
}

// PutChange records the next step of a change, together with its job and its objects, or does nothing. It fails with
// ErrChanged unless it follows the step that is recorded, so also when it comes again.
type PutChange struct {
	Change Change `msgpack:"Change"`
	// Expect has the Digest that each of some objects must have, in the first step.
	Expect []Setting `msgpack:"Expect"`
	// Add is a job to register, or nil. Write has the new texts of objects, and "" for those to remove.
	Add   *Job      `msgpack:"Add"`
	Write []Setting `msgpack:"Write"`
}

// The kinds of commands. Numbers are never given twice.
const (
	kindLead          = 1
	kindSetClusterID  = 2
	kindPutSetting    = 3
	kindAddJob        = 4
	kindStartJob      = 5
	kindSetState      = 6
	kindRaise         = 7
	kindAddCheckpoint = 8
	kindAddSavepoint  = 9
	kindRemoveJob     = 10
	kindRescale       = 11
	kindPutObject     = 12
	// kindAddLargeJob is an AddJob that earlier releases would refuse, and so end up with a different state.
	kindAddLargeJob = 13
	kindPutChange   = 14
)

func (*Lead) kind() byte          { return kindLead }
func (*SetClusterID) kind() byte  { return kindSetClusterID }
func (*PutSetting) kind() byte    { return kindPutSetting }
func (*StartJob) kind() byte      { return kindStartJob }
func (*SetState) kind() byte      { return kindSetState }
func (*Raise) kind() byte         { return kindRaise }
func (*AddCheckpoint) kind() byte { return kindAddCheckpoint }
func (*AddSavepoint) kind() byte  { return kindAddSavepoint }
func (*RemoveJob) kind() byte     { return kindRemoveJob }
func (*Rescale) kind() byte       { return kindRescale }
func (*PutObject) kind() byte     { return kindPutObject }
func (*PutChange) kind() byte     { return kindPutChange }

func (c *AddJob) kind() byte {
	if c.Job.argBytes() > smallArgs {
		return kindAddLargeJob
	}
	return kindAddJob
}

// wire writes and reads one kind of command.
type wire struct {
	write func(buf []byte, c Command) ([]byte, error)
	read  func(b []byte) (Command, error)
}

var wires = map[byte]wire{
	kindLead:          wireOf[Lead](),
	kindSetClusterID:  wireOf[SetClusterID](),
	kindPutSetting:    wireOf[PutSetting](),
	kindAddJob:        wireOf[AddJob](),
	kindAddLargeJob:   wireOf[AddJob](),
	kindStartJob:      wireOf[StartJob](),
	kindSetState:      wireOf[SetState](),
	kindRaise:         wireOf[Raise](),
	kindAddCheckpoint: wireOf[AddCheckpoint](),
	kindAddSavepoint:  wireOf[AddSavepoint](),
	kindRemoveJob:     wireOf[RemoveJob](),
	kindRescale:       wireOf[Rescale](),
	kindPutObject:     wireOf[PutObject](),
	kindPutChange:     compressed(wireOf[PutChange]()),
}

func wireOf[T any, P interface {
	*T
	Command
}]() wire {
	c := codec.Msgpack[T]()
	return wire{
		write: func(buf []byte, cmd Command) ([]byte, error) { return c.Append(buf, (*T)(cmd.(P))) },
		read: func(b []byte) (Command, error) {
			v := new(T)
			rest, err := c.Read(b, v)
			if err == nil && len(rest) > 0 {
				err = fmt.Errorf("%d extra bytes after its end", len(rest))
			}
			return P(v), err
		},
	}
}

// Encode writes a command of the leader that was elected in term: format, kind, term, and the command in MessagePack.
func Encode(term flow.Term, c Command) ([]byte, error) {
	if term < 0 {
		return nil, fmt.Errorf("a command of term %d", term)
	}
	return wires[c.kind()].write(binary.AppendUvarint([]byte{commandFormat, c.kind()}, uint64(term)), c)
}

var errNoCommand = errors.New("not a command")

// Decode reads what Encode has written.
func Decode(b []byte) (flow.Term, Command, error) {
	if len(b) < 3 {
		return 0, nil, fmt.Errorf("%d bytes: %w", len(b), errNoCommand)
	}
	if b[0] != commandFormat {
		return 0, nil, fmt.Errorf("a command of format %d, this release knows %d: %w", b[0], commandFormat, cluster.ErrNewer)
	}
	w, known := wires[b[1]]
	if !known {
		return 0, nil, fmt.Errorf("a command of kind %d, which this release does not know: %w", b[1], cluster.ErrNewer)
	}
	term, n := binary.Uvarint(b[2:])
	if n <= 0 || term > 1<<62 {
		return 0, nil, fmt.Errorf("its term is damaged: %w", errNoCommand)
	}
	c, err := w.read(b[2+n:])
	if err != nil {
		return 0, nil, fmt.Errorf("%w: %w", errNoCommand, err)
	}
	return flow.Term(term), c, nil
}

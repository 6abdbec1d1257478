package leader

import (
	"context"
	"encoding/json"
	"sync/atomic"
	"time"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/longlock"
	"github.com/weirstream/weir/internal/nearest"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/node/internal/peers"
	"github.com/weirstream/weir/node/internal/proc"
	"github.com/weirstream/weir/node/settings"
	"github.com/weirstream/weir/scheduler"
	"github.com/weirstream/weir/security/encryption"
	"github.com/weirstream/weir/web"
)

// proposeTimeout bounds one write to the replicated records: several elections long.
const proposeTimeout = 5 * time.Second

// Metadata is the replicated records of the cluster, and the term in which this node may change them. Any goroutine
// may use it.
type Metadata struct {
	*proc.Scope
	Records *metadata.Store
	Seat    Seat
	Adds    metadata.Proposer // Seat, for what clients add; tests replace it to lose answers

	peers     *peers.Peers
	keys      *encryption.Keys // nil without encryption at rest
	term      atomic.Int64
	optionsMu longlock.Mutex // is held from reading the options of a job until the changed ones are recorded
	lostMu    longlock.Mutex // is held while the record of a lost job is written, or replaced
}

// NewMetadata returns the records that seat replicates.
func NewMetadata(scope *proc.Scope, records *metadata.Store, seat Seat, p *peers.Peers, keys *encryption.Keys) *Metadata {
	return &Metadata{Scope: scope, Records: records, Seat: seat, Adds: seat, peers: p, keys: keys}
}

// Term is the term in which this node leads, or 0.
func (m *Metadata) Term() flow.Term { return flow.Term(m.term.Load()) }

// LeaderURL is the leader's API, or "" if no leader is known.
func (m *Metadata) LeaderURL() string { return m.peers.URL(m.Seat.Leader().Control) }

// NotLeader is the error that sends a client to the leader.
func (m *Metadata) NotLeader() error { return &web.NotLeader{Leader: m.LeaderURL()} }

// Leading is nil on the leader, and NotLeader elsewhere.
func (m *Metadata) Leading() error {
	if m.Term() != 0 {
		return nil
	}
	return m.NotLeader()
}

// ConfirmLeading returns nil if a majority still follows this node in its term. Its records then have every change that
// was complete before the call. A deposed leader may not know of its successor yet.
func (m *Metadata) ConfirmLeading(ctx context.Context) error {
	term := m.Term()
	v, votes := m.Seat.(*Voter)
	if term == 0 || !votes {
		return m.NotLeader()
	}
	if !v.LeadsAlone() { // each lookup comes here, and a timer would take a twentieth of its time
		ctx, cancel := context.WithTimeout(ctx, proposeTimeout)
		defer cancel()
		if err := v.Confirm(ctx); err != nil {
			return web.Unavailablef("%v: try it again", err)
		}
	}
	if !v.Leads(term) {
		return web.Unavailablef("the leader has changed: try it again")
	}
	return nil
}

// Do replicates a command. It fails if a later term has begun.
func (m *Metadata) Do(term flow.Term, c metadata.Command) error {
	ctx, cancel := context.WithTimeout(m.Ctx, proposeTimeout)
	defer cancel()
	return metadata.Do(ctx, m.Seat, term, c)
}

// propose is Do in the current term.
func (m *Metadata) propose(c metadata.Command) error {
	term := m.Term()
	if term == 0 {
		return m.NotLeader()
	}
	return m.Do(term, c)
}

// Find returns the record of a job by its id, or by the id that Flink's routes show for it.
func (m *Metadata) Find(id string) (metadata.Job, error) {
	j, ok := m.Records.Job(flow.JobID(id))
	if ok {
		return j, nil
	}
	var ids []string
	for _, j := range m.Records.Jobs() {
		if web.FlinkJobID(string(j.ID)) == id {
			return j, nil
		}
		ids = append(ids, string(j.ID))
	}
	return j, web.NotFoundf("there is no job %s%s", id, nearest.Hint(id, ids, ""))
}

// FindLive finds a job that has not ended.
func (m *Metadata) FindLive(id string) (metadata.Job, error) {
	j, err := m.Find(id)
	if err == nil && j.Ended != 0 {
		err = web.Conflictf("job %s has ended: it is %s", j.ID, j.State)
	}
	return j, err
}

// JobOptions are the part of a job's record that only the leader looks into.
type JobOptions struct {
	Checkpointing    checkpoint.Config       `json:"Checkpointing"`
	Restart          scheduler.RestartConfig `json:"Restart"`
	NoChaining       bool                    `json:"NoChaining"`
	Override         bool                    `json:"Override"` // Parallelism holds for all steps that may be changed
	AllowNonRestored bool                    `json:"AllowNonRestored"`
	SlotTimeout      flow.Time               `json:"SlotTimeout"`
	CancelTimeout    flow.Time               `json:"CancelTimeout"`
	OnDamage         scheduler.DamagePolicy  `json:"OnDamage"`
	Settings         map[string]string       `json:"Settings"`          // of this job alone; the fields above have their effect
	Places           []string                `json:"Places,omitempty"`  // that no other job should write to
	Backend          settings.Backend        `json:"Backend,omitempty"` // if the job has its own
	Owner            string                  `json:"Owner,omitempty"`   // a user or a team
	Files            []string                `json:"Files,omitempty"`   // the digests of the files of its functions

	Auto         actors.AutoBackend    `json:"Auto,omitzero"`          // zero for the jobs of earlier releases
	Scaling      jobgraph.Scaling      `json:"Scaling,omitzero"`       // the parallelism of single operators
	Requirements map[string]web.Bounds `json:"Requirements,omitempty"` // Flink's resource requirements, by UID
	Fallback     actors.Fallback       `json:"Fallback,omitzero"`      // the latest, so that it outlives the leader that saw it
	Params       map[string]string     `json:"Params,omitempty"`       // changed while the job ran; they have no secrets

	BufferTimeout time.Duration `json:"BufferTimeout,omitempty"` // 0 for the jobs of earlier releases

	// Origin is the id of the job's first version, and Version the number of this one. Both are zero in the first.
	Origin  flow.JobID `json:"Origin,omitempty"`
	Version int        `json:"Version,omitempty"`
	// LinkedFrom is the checkpoint of another job that its Restore is a copy of; "" for none. Queries read that one.
	LinkedFrom string `json:"LinkedFrom,omitempty"`
	// ResumesEnded is a warning that its Restore was taken after the end of the input; "" if it was not.
	ResumesEnded string `json:"ResumesEnded,omitempty"`
	// Author has submitted this version; "" for the Owner.
	Author string `json:"Author,omitempty"`
	// AskedParallelism is that of the submission. AskedSettings has its values of the Settings that were changed since, and is nil
	// for the jobs of earlier releases.
	AskedParallelism int               `json:"AskedParallelism,omitempty"`
	AskedSettings    map[string]string `json:"AskedSettings,omitzero"`
}

// OptionsOf are those of a job's record. What cannot be read was refused when the job was submitted.
func OptionsOf(j metadata.Job) (o JobOptions) {
	_ = json.Unmarshal(j.Options, &o) // they were checked at submission
	return o
}

// JobDir is a job's directory in the checkpoint store. Ids are made so that they can be one.
func JobDir(id flow.JobID) string { return string(id) }

// change records a job's parallelism and options as edit leaves them.
func (m *Metadata) change(term flow.Term, job flow.JobID, edit func(*metadata.Job, *JobOptions)) error {
	m.optionsMu.Lock()
	defer m.optionsMu.Unlock()
	r, ok := m.Records.Job(job)
	if !ok {
		return metadata.ErrNoJob
	}
	var o JobOptions
	if err := json.Unmarshal(r.Options, &o); err != nil {
		return err
	}
	edit(&r, &o)
	b, err := json.Marshal(o)
	if err != nil {
		return err
	}
	return m.Do(term, &metadata.Rescale{ID: job, Parallelism: r.Parallelism, Options: b})
}

// recordState records the state of a job that has no master.
func (m *Metadata) recordState(term flow.Term, id flow.JobID, state scheduler.State, reason string) error {
	c := &metadata.SetState{ID: id, State: state.String(), Reason: reason}
	if state.Terminal() {
		c.Ended = m.Clock.Now()
	}
	return m.Do(term, c)
}

// scalingOf are the current settings of a job's scaling.
func (m *Metadata) scalingOf(j metadata.Job) settings.Scaling {
	set, err := m.Current().ForJob(OptionsOf(j).Settings)
	if err != nil { // the job's own settings contradict the leader's; view says so
		return settings.Scaling{}
	}
	return set.Scaling
}

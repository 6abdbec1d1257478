package peers

import (
	"cmp"
	"context"
	"fmt"
	"hash/fnv"
	"slices"
	"sync/atomic"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/cluster"
	"github.com/weirstream/weir/cluster/membership"
	"github.com/weirstream/weir/node/internal/proc"
	"github.com/weirstream/weir/node/registry"
	"github.com/weirstream/weir/node/version"
)

// Peers are the members of the cluster. Before Join there are none. Any goroutine may use it.
type Peers struct {
	*proc.Scope
	Losses Losses
	// OnChange is called after each change of the members. It must be set before Join, and must not block.
	OnChange func()

	credentials *proc.Credentials
	dir         *cluster.DataDir
	config      membership.Config // from Prepare on
	unsaved     chan struct{}     // has a token when the data directory lacks a change
	jobs        string            // the digest of the jobs in this binary
	changed     chan struct{}     // has a token after a change
	root        *actors.Node      // is set before gossip
	gossip      atomic.Pointer[membership.Membership]
}

// New returns the peers of a node whose binary has these jobs.
func New(scope *proc.Scope, credentials *proc.Credentials, dir *cluster.DataDir, jobs []registry.Job) *Peers {
	return &Peers{
		Scope: scope, credentials: credentials, dir: dir, jobs: jobsDigest(jobs),
		changed: make(chan struct{}, 1), unsaved: make(chan struct{}, 1),
	}
}

// Prepare configures gossip, and refuses a data directory that is a copy of a running node's. It must come before the
// node does anything under its id.
func (p *Peers) Prepare() error {
	known, err := p.dir.KnownMembers()
	if err != nil {
		p.Log.Warn("the addresses of former members cannot be read: only weir.join is called", "error", err)
	}
	p.config = membership.Config{
		Name: p.Name, Meta: cluster.Meta{NodeID: p.dir.NodeID(), ClusterID: p.ClusterID()}, Seeds: p.Set.Join, Known: known,
		Bind: p.Set.Gossip.Bind, Advertise: p.Set.Gossip.Advertise, RejoinEvery: p.Set.RejoinInterval, Timeout: p.Set.GossipTimeout,
		Events: p.memberChanged, ClusterFound: func(string) { p.Poke() }, Clock: p.Clock, Log: p.Log, Network: p.Network,
		EarlierTwin: func(twin cluster.Member) { p.MustEnd(p.copyOf(twin).Error()) },
	}
	if err := p.credentials.SecureGossip(&p.config); err != nil || p.dir.HasNewID() {
		return err
	}
	twin, err := membership.FindTwin(p.config)
	if twin != nil {
		return p.copyOf(*twin)
	}
	return err
}

func (p *Peers) copyOf(twin cluster.Member) error {
	return fmt.Errorf("the running member %s at %s has the same NODE_ID as data directory %s, so one directory is a copy of the other: "+
		"start the copy with an empty data directory and weir.join; to move a node, stop it first", twin.Name, twin.Gossip, p.dir.Path())
}

// Join starts gossip, after Prepare. meta has the node's id and addresses.
func (p *Peers) Join(meta cluster.Meta, root *actors.Node) error {
	meta.ClusterID, meta.Roles, meta.Slots, meta.Started = p.ClusterID(), p.Set.Roles, p.Set.Slots, p.Started
	meta.Version, meta.Jobs, p.root = version.Release(), p.jobs, root
	p.config.Meta = meta
	gossip, err := membership.Start(p.config)
	if err != nil {
		return err
	}
	p.gossip.Store(gossip)
	p.Closing(func() { gossip.Close() }) // the process is ending
	p.OnChange()                         // Members was empty during the first events
	p.StartLoop(proc.Loop{Name: "member-addresses", Run: p.remember})
	return nil
}

// remember keeps the members' addresses in the data directory, so that the node finds them without weir.join.
func (p *Peers) remember(ctx context.Context) {
	for warned := false; ; {
		err := p.dir.RememberMembers(p.Members())
		if err != nil && !warned {
			p.Log.Warn("the addresses of the members cannot be stored: after a restart only weir.join is called", "error", err)
		}
		warned = err != nil
		select {
		case <-p.unsaved:
		case <-ctx.Done():
			return
		}
	}
}

// Gossip must not be called before Join.
func (p *Peers) Gossip() *membership.Membership { return p.gossip.Load() }

// Members are the live members, including this node.
func (p *Peers) Members() []cluster.Member {
	if gossip := p.gossip.Load(); gossip != nil {
		return gossip.Members()
	}
	return nil
}

// Member finds a live member by its name.
func (p *Peers) Member(name string) (cluster.Member, bool) {
	for _, m := range p.Members() {
		if m.Name == name {
			return m, true
		}
	}
	return cluster.Member{}, false
}

// URL is the HTTP API of the member with this control address, or "".
func (p *Peers) URL(control string) string {
	for _, m := range p.Members() {
		if control != "" && m.Control == control && m.HTTP != "" {
			return p.credentials.URL(m.HTTP)
		}
	}
	return ""
}

// Update changes what gossip says about this node. After a failure, which it logs, gossip spreads the change later.
func (p *Peers) Update(change func(*cluster.Meta)) {
	if err := p.Gossip().Update(change); err != nil {
		p.Log.Warn("cannot update the gossip metadata", "error", err)
	}
}

// Changed has a token after a change of the members, or after Poke. It is for one receiver.
func (p *Peers) Changed() <-chan struct{} { return p.changed }

// Poke wakes the receiver of Changed.
func (p *Peers) Poke() { wake(p.changed) }

func wake(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// TaskManagers is actors.Env.Members.
func (p *Peers) TaskManagers() (refs []actors.Ref) {
	for _, m := range p.Members() {
		refs = append(refs, taskManagersOf(m)...)
	}
	return refs
}

func taskManagersOf(m cluster.Member) []actors.Ref {
	if !m.Roles.Has(cluster.TaskManager) {
		return nil
	}
	return actors.TaskManagersOf(m.Control, m.Name, 1)
}

// Refused tells the JobManager that nobody listens at a member's control address any more: its process has ended.
// Gossip would find out only when it next probes that member.
func (p *Peers) Refused(address string) {
	if p.Gossip() == nil {
		return
	}
	p.root.MemberLost(address, "", "its process has ended") // gossip may have dropped the member already
	for _, m := range p.Members() {
		if m.Control == address {
			p.Gossip().Refused(m.Gossip)
		}
	}
}

// memberChanged follows gossip.
func (p *Peers) memberChanged(e cluster.Event) {
	p.Losses.Note(e, p.Clock.Now())
	switch e.Kind {
	case cluster.Joined:
		p.Log.Debug("a member has joined", "name", e.Member.Name, "control", e.Member.Control)
		if e.Member.Jobs != p.jobs {
			p.Log.Warn("a member's binary contains different jobs than this one: jobs that differ "+
				"are refused there", "name", e.Member.Name, "version", e.Member.Version)
		}
		p.root.MemberJoined(taskManagersOf(e.Member))
	case cluster.Left, cluster.Dead:
		p.Log.Debug("a member is gone", "name", e.Member.Name, "how", e.Kind.String())
		if e.Kind == cluster.Left {
			p.root.MemberLost(e.Member.Control, e.Member.Name, "gossip says that it has left")
		} else {
			p.root.MemberSilent(e.Member.Control, e.Member.Name, "gossip says that it is dead")
		}
	}
	p.OnChange()
	wake(p.unsaved)
	p.Poke()
}

// jobsDigest tells binaries with different jobs apart: by their names and parameters. Their graphs are compared when
// they run.
func jobsDigest(jobs []registry.Job) string {
	h := fnv.New64a()
	for _, j := range slices.SortedFunc(slices.Values(jobs), func(a, b registry.Job) int { return cmp.Compare(a.Name, b.Name) }) {
		fmt.Fprintf(h, "%s %v\n", j.Name, j.Params)
	}
	return fmt.Sprintf("%016x", h.Sum64())
}

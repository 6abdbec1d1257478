package cluster

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/weirstream/weir/flow"
)

// MaxMeta, in bytes, bounds what a node says of itself: it travels in every gossip message about it.
const MaxMeta = 512

// metaFormat is the first byte of an encoded Meta. Fields are only ever added at the end, and unknown ones are skipped, so
// that nodes of two releases understand each other; a change that is more than that needs a new number.
const metaFormat = 1

// ErrNewer is wrapped by errors that come from what a later release has written.
var ErrNewer = errors.New("written by a newer release")

// Roles says what a node does.
type Roles uint8

const (
	// JobManager nodes take part in consensus, and one of them leads.
	JobManager Roles = 1 << iota
	// TaskManager nodes have slots.
	TaskManager
)

// Has reports whether all roles of q are in r.
func (r Roles) Has(q Roles) bool { return r&q == q }

func (r Roles) String() string {
	var names []string
	if r.Has(JobManager) {
		names = append(names, "jobmanager")
	}
	if r.Has(TaskManager) {
		names = append(names, "taskmanager")
	}
	return cmp.Or(strings.Join(names, "+"), "none")
}

// Meta is what a node says of itself by gossip. Addresses are host:port; an empty one is not offered.
type Meta struct {
	// NodeID is that of the node's data directory.
	NodeID string
	// ClusterID is empty as long as the node does not know its cluster.
	ClusterID string
	Roles     Roles
	// Slots is how many a taskmanager has in all.
	Slots int
	// Started is when the process was started, by its own clock; of two members with one NodeID the later one lives.
	Started flow.Time
	// Bootstrapped is true once the node has a place in a raft cluster: no second one may be made then.
	Bootstrapped bool
	// Retiring asks the leader to take this jobmanager's seat for good.
	Retiring bool
	// KnowsChanges says that this jobmanager can replicate the changes of jobs. Releases up to 0.5 cannot.
	KnowsChanges bool
	// DiskFull says that its data directory lacks space.
	DiskFull bool
	// Control, Data, HTTP and Raft are where the node is reached.
	Control, Data, HTTP, Raft string
	// Version is the release of the binary.
	Version string
	// Jobs is a digest over the fingerprints of the jobs in the binary: nodes that differ run different code.
	Jobs string
	// CrashedBy is the job that has last made this node crash, and Crashes how often it has lately; "" and 0 for none.
	CrashedBy flow.JobID
	Crashes   int
}

// The flags of an encoded Meta.
const (
	bootstrappedFlag = 1 << iota
	retiringFlag
	changesFlag
	diskFullFlag
)

// Append writes m behind buf. It fails when m is larger than MaxMeta.
func (m *Meta) Append(buf []byte) ([]byte, error) {
	out := append(buf, metaFormat)
	for _, s := range []string{m.NodeID, m.ClusterID} {
		out = appendString(out, s)
	}
	out = binary.AppendUvarint(out, uint64(m.Roles))
	out = binary.AppendUvarint(out, uint64(max(m.Slots, 0)))
	out = binary.AppendUvarint(out, uint64(max(m.Started, 0)))
	flags := uint64(0)
	if m.Bootstrapped {
		flags |= bootstrappedFlag
	}
	if m.Retiring {
		flags |= retiringFlag
	}
	if m.KnowsChanges {
		flags |= changesFlag
	}
	if m.DiskFull {
		flags |= diskFullFlag
	}
	out = binary.AppendUvarint(out, flags)
	for _, s := range []string{m.Control, m.Data, m.HTTP, m.Raft, m.Version, m.Jobs} {
		out = appendString(out, s)
	}
	if m.Crashes > 0 {
		out = binary.AppendUvarint(appendString(out, string(m.CrashedBy)), uint64(m.Crashes))
	}
	if n := len(out) - len(buf); n > MaxMeta {
		return buf, fmt.Errorf("this node's gossip metadata has %d bytes, and the limit is %d: advertise shorter addresses (control %q, "+
			"data %q, http %q, raft %q)",
			n, MaxMeta, m.Control, m.Data, m.HTTP, m.Raft)
	}
	return out, nil
}

// ReadMeta reads what Append has written. Nothing in the result shares memory with b.
func ReadMeta(b []byte) (Meta, error) {
	var m Meta
	if len(b) == 0 {
		return m, errors.New("a member has no gossip metadata: it is not a Weir node")
	}
	if len(b) > MaxMeta {
		return m, fmt.Errorf("a member's description of %d bytes, the limit is %d", len(b), MaxMeta)
	}
	if b[0] != metaFormat {
		return m, fmt.Errorf("a member's description has format %d, this release reads %d: %w", b[0], metaFormat, ErrNewer)
	}
	r := metaReader{rest: b[1:]}
	m.NodeID, m.ClusterID = r.string(), r.string()
	m.Roles = Roles(r.number(255))
	m.Slots = int(r.number(maxSlots))
	m.Started = flow.Time(r.number(1 << 62))
	flags := r.number(1 << 62)
	m.Bootstrapped, m.Retiring, m.KnowsChanges = flags&bootstrappedFlag != 0, flags&retiringFlag != 0, flags&changesFlag != 0
	m.DiskFull = flags&diskFullFlag != 0
	m.Control, m.Data, m.HTTP, m.Raft = r.string(), r.string(), r.string(), r.string()
	m.Version, m.Jobs = r.string(), r.string()
	if more := r; len(more.rest) > 0 { // releases up to 0.4 end here, and so does a node that has not crashed
		job, crashes := more.string(), more.number(maxCrashes)
		if more.err == nil && crashes > 0 {
			m.CrashedBy, m.Crashes = flow.JobID(job), int(crashes)
		}
	}
	if r.err == nil && m.NodeID == "" {
		r.err = errors.New("a member without a node id")
	}
	if r.err != nil {
		return Meta{}, r.err
	}
	return m, nil
}

// maxSlots of one node; far above what a machine has.
const maxSlots = 1 << 16

// maxCrashes keeps their sum over all members from overflowing.
const maxCrashes = 1 << 16

func appendString(buf []byte, s string) []byte {
	return append(binary.AppendUvarint(buf, uint64(len(s))), s...)
}

// metaReader reads fields until the first that is damaged.
type metaReader struct {
	rest []byte
	err  error
}

func (r *metaReader) number(limit uint64) uint64 {
	if r.err != nil {
		return 0
	}
	n, w := binary.Uvarint(r.rest)
	if w <= 0 || n > limit {
		r.err = fmt.Errorf("a member's description is damaged %d bytes before its end", len(r.rest))
		return 0
	}
	r.rest = r.rest[w:]
	return n
}

func (r *metaReader) string() string {
	n := r.number(MaxMeta)
	if r.err != nil {
		return ""
	}
	if n > uint64(len(r.rest)) || !utf8.Valid(r.rest[:n]) {
		r.err = fmt.Errorf("a member's description is damaged %d bytes before its end", len(r.rest))
		return ""
	}
	s := string(r.rest[:n])
	r.rest = r.rest[n:]
	return s
}

// Member is one process of the cluster, as gossip shows it.
type Member struct {
	// Name is the member's own, and of no process before or after it.
	Name string
	// Gossip is the host:port it gossips on.
	Gossip string
	Meta
}

func (m Member) String() string {
	return fmt.Sprintf("%s (%s, gossip %s, control %s)", m.Name, m.Roles, m.Gossip, cmp.Or(m.Control, "none"))
}

// MemberName is the name of one life of a node: its role, the begin of its id, and what tells its lives apart.
func MemberName(roles Roles, nodeID, incarnation string) string {
	role := roles.String()
	if roles.Has(JobManager | TaskManager) {
		role = "node"
	}
	return role + NodeInName(nodeID) + incarnation
}

// NodeInName is the part that the names of all lives of a node have in common.
func NodeInName(nodeID string) string { return "-" + nodeID[:min(len(nodeID), 8)] + "-" }

// EventKind is what has become of a member.
type EventKind uint8

const (
	// Joined is a member that was not there before, or was thought dead.
	Joined EventKind = iota + 1
	// Updated is a member that says something else of itself.
	Updated
	// Left has said that it goes.
	Left
	// Dead has not answered for too long, or another process has taken over its data directory.
	Dead
)

func (k EventKind) String() string {
	switch k {
	case Joined:
		return "joined"
	case Updated:
		return "updated"
	case Left:
		return "left"
	case Dead:
		return "dead"
	}
	return fmt.Sprintf("event %d", uint8(k))
}

// Event is one change of the members.
type Event struct {
	Kind   EventKind
	Member Member
}

func (e Event) String() string { return e.Member.Name + " " + e.Kind.String() }

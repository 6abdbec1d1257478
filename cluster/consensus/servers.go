package consensus

import (
	"cmp"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/weirstream/weir/internal/order"
)

// peer is a live jobmanager as gossip shows it.
type peer struct {
	id, address  string
	clusterID    string
	bootstrapped bool
}

// founders are the servers that self bootstraps a new cluster with; none when that is not its business, or not yet (I3).
// It is deterministic: whoever sees the same peers gives the same answer, and all but one that they do nothing.
func founders(self string, expect int, peers []peer) []raft.Server {
	if expect == 0 || len(peers) < expect {
		return nil
	}
	for _, p := range peers {
		if p.bootstrapped {
			return nil
		}
	}
	sorted := order.Sorted(slices.Values(peers), func(a, b peer) int { return cmp.Compare(a.id, b.id) })
	if sorted[0].id != self {
		return nil
	}
	var servers []raft.Server
	for _, p := range sorted[:expect] {
		servers = append(servers, raft.Server{ID: raft.ServerID(p.id), Address: raft.ServerAddress(p.address)})
	}
	return servers
}

// step is what a change does with a server.
type step uint8

const (
	remove step = iota
	// standby follows without a vote: it is added so, or loses the vote it has.
	standby
	// vote gives a server its vote, or another address.
	vote
)

// change is one step that a leader takes towards the servers there should be.
type change struct {
	step   step
	server raft.Server
	why    string
}

// census is what a leader knows of servers that are missing. It decides and does nothing.
type census struct {
	self        string
	removeAfter time.Duration
	// since is when a server was first missed, by a monotonic clock in ns.
	since map[raft.ServerID]int64
	// gone have said that they leave.
	gone map[raft.ServerID]bool
}

func newCensus(self string, removeAfter time.Duration) *census {
	return &census{self: self, removeAfter: removeAfter, since: map[raft.ServerID]int64{}, gone: map[raft.ServerID]bool{}}
}

// seat is a server that is to have a place.
type seat struct {
	raft.Server        // as it is now; one that has just joined is a Staging one
	address     string // at which it should be known
	lives       bool
}

// next says what to do about servers, given the live peers: first what makes the majority smaller, then what makes it larger,
// each in the order of ids.
func (c *census) next(now int64, clusterID string, servers []raft.Server, peers []peer) []change {
	live := map[raft.ServerID]peer{}
	for _, p := range peers {
		live[raft.ServerID(p.id)] = p
	}
	var out []change
	var seats []seat
	members := map[raft.ServerID]bool{}
	for _, s := range sortedServers(servers) {
		members[s.ID] = true
		p, lives := live[s.ID]
		if why := c.over(now, s.ID, lives); why != "" {
			out = append(out, change{remove, s, why})
			continue
		}
		x := seat{s, string(s.Address), lives}
		if lives {
			x.address = p.address
		}
		seats = append(seats, x)
	}
	for id := range c.since {
		if !members[id] {
			delete(c.since, id)
		}
	}
	for id := range c.gone {
		if !members[id] {
			delete(c.gone, id)
		}
	}
	seats = append(seats, c.joining(clusterID, members, peers)...)
	return append(out, c.votes(seats)...)
}

// over is why a server has no place any more; "" if it has.
func (c *census) over(now int64, id raft.ServerID, lives bool) string {
	switch {
	case lives || string(id) == c.self:
		delete(c.since, id)
		delete(c.gone, id)
	case c.gone[id]:
		return "it has left"
	case c.since[id] == 0:
		c.since[id] = max(now, 1)
	case now-c.since[id] >= int64(c.removeAfter):
		return "it has been dead for " + c.removeAfter.String()
	}
	return ""
}

func (c *census) joining(clusterID string, members map[raft.ServerID]bool, peers []peer) (seats []seat) {
	room := maxServers - len(members)
	for _, p := range order.Sorted(slices.Values(peers), func(a, b peer) int { return cmp.Compare(a.id, b.id) }) {
		id := raft.ServerID(p.id)
		same := p.clusterID == clusterID && clusterID != ""
		if members[id] || room <= 0 || p.bootstrapped && !same || p.clusterID != "" && !same {
			continue
		}
		room--
		seats = append(seats, seat{raft.Server{Suffrage: raft.Staging, ID: id}, p.address, true})
	}
	return seats
}

// votes gives all seats a vote, but for one of an even number: with it more would have to live, and no more could die.
func (c *census) votes(seats []seat) []change {
	seats = slices.DeleteFunc(seats, func(s seat) bool { return !s.lives && s.Suffrage != raft.Voter }) // they wait without
	spare := -1
	if len(seats)%2 == 0 {
		spare = c.spare(seats)
	}
	var down, up []change
	for i, s := range seats {
		to := raft.Server{Suffrage: s.Suffrage, ID: s.ID, Address: raft.ServerAddress(s.address)}
		moved := s.address != string(s.Address)
		switch joins := s.Suffrage == raft.Staging; {
		case i == spare && s.Suffrage == raft.Voter:
			down = append(down, change{standby, to, "an even number has no use for its vote"})
		case i == spare && joins:
			up = append(up, change{standby, to, "it has joined; the next one to join gives both a vote"})
		case i == spare && moved:
			up = append(up, change{standby, to, "its address has changed"})
		case i == spare:
		case joins:
			up = append(up, change{vote, to, "it has joined"})
		case s.Suffrage != raft.Voter:
			up = append(up, change{vote, to, "its vote is needed"})
		case moved:
			up = append(up, change{vote, to, "its address has changed"})
		}
	}
	return append(down, up...)
}

// spare chooses who has no vote: one that is missing, else one that has none now, else the last one; never this leader.
func (c *census) spare(seats []seat) int {
	best, score := -1, -1
	for i, s := range seats {
		n := 0
		switch {
		case !s.lives:
			n = 2
		case s.Suffrage != raft.Voter:
			n = 1
		}
		if string(s.ID) != c.self && n >= score {
			best, score = i, n
		}
	}
	return best
}

// forget is told that a node has left for good.
func (c *census) forget(id string) { c.gone[raft.ServerID(id)] = true }

func sortedServers(servers []raft.Server) []raft.Server {
	return order.Sorted(slices.Values(servers), func(a, b raft.Server) int { return cmp.Compare(a.ID, b.ID) })
}

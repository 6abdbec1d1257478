package consensus

import (
	"errors"
	"net"
	"slices"
	"strconv"
	"time"

	"github.com/hashicorp/raft"
)

// Raft's own timers are long, so that a leader keeps its place through a pause. They would also delay each election
// that is certainly needed: at the start, and after the leader's process has ended. This file starts those at once.
// It decides only when an election begins, so a mistake here cannot elect two leaders.

const (
	// electLook is how often a follower checks on its leader.
	electLook = 50 * time.Millisecond
	// probeAfter is the silence after which a follower connects to its leader, which sends at least every 100 ms.
	probeAfter = 120 * time.Millisecond
	// probeTimeout bounds that connection, and a round of pre-votes.
	probeTimeout = time.Second
	// firstCampaign is the time that an election has before the next begins. It doubles while none succeeds.
	firstCampaign = 200 * time.Millisecond
	// slowestPoll is the longest pause between two rounds of pre-votes.
	slowestPoll = 400 * time.Millisecond
	// retryDisk is how long the only voter waits after it could not write its log.
	retryDisk = 3 * time.Second
)

// elector is the state of the goroutine that starts elections.
type elector struct {
	*Node
	contact  time.Time     // Raft's last contact with a leader or a candidate
	term     uint64        // when the last check was made
	silence  time.Duration // since contact or term has changed; a pause of this process does not count
	next     time.Duration // the silence at which to ask for pre-votes
	campaign time.Duration // the time that the next election has
}

// elect starts elections until Close.
func (n *Node) elect() {
	defer n.running.Done()
	e := elector{Node: n, term: n.raft.CurrentTerm(), campaign: firstCampaign}
	for last := n.cfg.Clock.Nanos(); ; {
		was := n.Leader()
		e.check()
		if was.IsLeader && n.Leads(was.Term) { // a leader has nobody to check on
			if _, err := n.wait(n.ctx, func(l Leadership) bool { return l != was }); err != nil {
				return
			}
			last = n.cfg.Clock.Nanos()
		}
		if !n.sleep(n.ctx, electLook) {
			return
		}
		now := n.cfg.Clock.Nanos()
		e.silence += min(time.Duration(now-last), probeTimeout+electLook)
		last = now
	}
}

func (e *elector) check() {
	contact, term := e.raft.LastContact(), e.raft.CurrentTerm()
	at, leader := e.raft.LeaderWithID()
	voters := votersOf(e.servers())
	rank := slices.IndexFunc(voters, func(s raft.Server) bool { return string(s.ID) == e.cfg.NodeID })
	if leader == "" && term != e.term { // an election is under way; ranks keep the next candidates apart
		e.silence, e.next = 0, e.campaign*time.Duration(rank+2)/2
		e.campaign = min(2*e.campaign, e.cfg.ElectionTimeout)
	}
	if !contact.Equal(e.contact) {
		e.silence = 0
	}
	e.contact, e.term = contact, term
	switch {
	case e.raft.State() == raft.Shutdown:
	case string(leader) == e.cfg.NodeID:
		e.silence, e.next, e.campaign = 0, firstCampaign, firstCampaign
	case leader != "":
		e.next, e.campaign = electLook*time.Duration(max(rank, 0)), firstCampaign
		gone := e.silence >= e.cfg.ElectionTimeout || e.silence >= probeAfter && e.hasEnded(leader, at)
		if gone && contact.Equal(e.raft.LastContact()) {
			e.follow(term)
		}
	case rank >= 0 && e.silence >= e.next && e.mayLead(len(voters)):
		if e.wouldWin(voters, term+1) {
			e.stand(term)
		}
		e.next = e.silence + min(electLook*time.Duration(rank+1)+e.silence/8, slowestPoll)
	}
}

// hasEnded reports whether a server's address refuses connections, or belongs to another server now. The process of a
// paused server still has its port, so connecting to it times out.
func (n *Node) hasEnded(id raft.ServerID, at raft.ServerAddress) bool {
	conn, err := n.net.Dial(endpoint(id, at), probeTimeout)
	if err == nil {
		_ = conn.Close() // nothing was sent
		return false
	}
	timeout, ok := errors.AsType[net.Error](err)
	return !ok || !timeout.Timeout()
}

// mayLead is false for a while after the log could not be written, so that a server with a working disk is elected.
func (n *Node) mayLead(voters int) bool {
	at, err := n.disk.lastFailure()
	wait := 2 * n.cfg.ElectionTimeout
	if voters == 1 {
		wait = retryDisk
	}
	return err == nil || n.cfg.Clock.Nanos()-at >= int64(wait)
}

// follow gives up the leader, and moves to term. Until then this server would refuse to vote. The next message of a
// live leader undoes it.
func (n *Node) follow(term uint64) {
	if err := n.trans.unseat(raft.ServerID(n.cfg.NodeID), n.trans.LocalAddr(), term); err != nil {
		n.log.Debug("cannot give up the leader before the election timeout", "error", err)
	}
}

// stand makes this server a candidate, unless the cluster has moved on since term.
func (n *Node) stand(term uint64) {
	if _, leader := n.raft.LeaderWithID(); leader != "" || n.raft.CurrentTerm() != term {
		return
	}
	if n.raft.State() == raft.Candidate { // it would go on waiting for the votes of its last election
		n.follow(term + 1)
	}
	q := raft.TimeoutNowRequest{RPCHeader: n.header()}
	if err := n.trans.TimeoutNow(raft.ServerID(n.cfg.NodeID), n.trans.LocalAddr(), &q, new(raft.TimeoutNowResponse)); err != nil {
		n.log.Debug("cannot start an election before the election timeout", "error", err)
	}
}

func (n *Node) header() raft.RPCHeader {
	return raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(n.cfg.NodeID), Addr: []byte(n.trans.LocalAddr())}
}

// wouldWin asks the voters for pre-votes. They refuse while they have a leader, or a longer log.
func (n *Node) wouldWin(voters []raft.Server, term uint64) bool {
	q := raft.RequestPreVoteRequest{RPCHeader: n.header(), Term: term}
	q.LastLogIndex, q.LastLogTerm = n.lastEntry()
	answers := make(chan raft.RequestPreVoteResponse, len(voters))
	for _, s := range voters {
		if string(s.ID) == n.cfg.NodeID {
			answers <- raft.RequestPreVoteResponse{Granted: true}
			continue
		}
		// ends within the transport's timeout, or with Close
		n.running.Go(func() {
			var a raft.RequestPreVoteResponse
			if n.trans.RequestPreVote(s.ID, s.Address, &q, &a) != nil {
				a = raft.RequestPreVoteResponse{}
			}
			answers <- a
		})
	}
	late := make(chan struct{}, 1)
	defer n.after(probeTimeout, late).Stop()
	granted := 0
	for range voters {
		select {
		case a := <-answers:
			if a.Term > term { // this server's term is behind, so nobody would vote for it
				n.follow(a.Term)
				return false
			}
			if a.Granted {
				granted++
			}
			if granted > len(voters)/2 {
				return true
			}
		case <-late:
			return false
		}
	}
	return false
}

// lastEntry returns the newest entry of the log or of the snapshot. Raft reveals its term only among its statistics.
func (n *Node) lastEntry() (index, term uint64) {
	stats := n.raft.Stats()
	number := func(key string) uint64 {
		v, _ := strconv.ParseUint(stats[key], 10, 64) // with 0 the pre-vote fails, and Raft's own timer takes over
		return v
	}
	if number("last_log_index") >= number("last_snapshot_index") {
		return number("last_log_index"), number("last_log_term")
	}
	return number("last_snapshot_index"), number("last_snapshot_term")
}

// votersOf returns the servers that have a vote, by ID.
func votersOf(servers []raft.Server) []raft.Server {
	return slices.DeleteFunc(sortedServers(servers), func(s raft.Server) bool { return s.Suffrage != raft.Voter })
}

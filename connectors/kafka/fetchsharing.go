package kafka

import (
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// A request costs the client and the broker far more than a few messages do. So a partition with a steady trickle is lent to a
// fetchGroup, which sends one request in each wave for all such partitions of the process.
//
// The reader's own client keeps the partition, paused. It gets it back for anything unusual: an error, a new leader, a backlog,
// backpressure or silence. So all of those are handled in one place, as if nothing were shared. Each side continues at or before
// lane.fetched, so a move leaves no gap, and the split reader skips the messages that both have delivered.
//
// A lane is a reader's queue of fetched messages for one partition. A loan begins in considerLoan. The group then calls deliver with each
// response, until endLoan. Finally the subtask calls reclaim, which resumes the reader's own client.

const (
	// A partition is lent after calmResponses in a row that have at most calmResponseBytes, and are at most calmGap apart.
	calmResponses, calmResponseBytes, calmGap = 8, sharedPartitionBytes / 4, 2 * time.Second
	// These are the additional calm responses that a partition needs after a failure, and after a backlog or backpressure.
	failurePenalty, backlogPenalty = 400, 40
	// A partition returns after quietAfter without a message, so that its next one does not wait for the waves of other partitions.
	quietAfter = 10 * time.Second
	// maxSharedResponses may wait in a lane. Each may keep up to maxPinnedBytes in memory, however few of them are its own.
	maxSharedResponses = 32
)

// lending is the part of a lane that decides who fetches for it. The fetcher's mu guards it.
type lending struct {
	loan    *loan // nil unless a group fetches for the lane
	idle    bool  // the reader's own client has paused the partition for a loan
	calm    int   // responses in a row; negative after a failure
	heardAt int64 // when the last message arrived, in Clock.Nanos
}

// loan is a lane's membership in a group. It lasts for at most one leader epoch, within which a log is never truncated.
type loan struct {
	fetcher     *fetcher
	lane        *lane
	group       *fetchGroup
	id          topicID
	leaderEpoch int32
}

// mayLend is false if partitions are paused for alignment, or if the user has set how to fetch.
func (f *fetcher) mayLend() bool {
	return f.pacer != nil && !f.drift && !f.closed && f.ctx.Job != "" && len(f.cluster.tuning.reading) == 0
}

func (f *fetcher) keepsUp(l *lane) bool {
	return l.err == nil && !l.behind && f.waiting <= maxWaiting && len(l.queue) <= maxSharedResponses
}

// considerLoan lends the partition of l to a group once it has had enough calm responses. It is called after each response of the reader's
// own client, with the bytes that the response had for l. The caller holds mu.
func (f *fetcher) considerLoan(l *lane, bytes int) {
	if l.err != nil {
		f.endLoan(l)
	}
	if !f.mayLend() || l.loan != nil || l.idle || l.moved >= 0 {
		return
	}
	now := f.ctx.Clock.Nanos()
	if !f.keepsUp(l) || bytes > calmResponseBytes || time.Duration(now-l.heardAt) > calmGap {
		l.calm = min(l.calm, 0)
	}
	l.calm, l.heardAt = l.calm+1, now
	if l.calm < calmResponses {
		return
	}
	l.calm = 0
	if f.behind() { // a return makes the client discard what it has fetched of the other partitions' backlog
		return
	}
	// A message of the current epoch shows that the client has checked the position against this leader's log.
	leader, epoch, err := f.client.PartitionLeader(l.part.topic, l.part.n)
	if err == nil && leader >= 0 && (l.epoch == epoch || l.epoch < 0) {
		l.loan = &loan{fetcher: f, lane: l, id: l.id, leaderEpoch: epoch}
		joinFetchGroup(f.groupKey(leader), l.loan)
	}
}

// position returns the offset from which the group must fetch.
func (n *loan) position() int64 {
	n.fetcher.mu.Lock()
	defer n.fetcher.mu.Unlock()
	return n.lane.fetched
}

// deliver takes the group's response for the partition, which ends before the offset next. It reports whether to wake the subtask.
func (n *loan) deliver(p kgo.FetchPartition, next int64) bool {
	f, l := n.fetcher, n.lane
	f.mu.Lock()
	defer f.mu.Unlock()
	if l.loan != n {
		return false
	}
	if p.Err != nil { // if it lasts, the reader's own client reports it
		l.calm = -failurePenalty
		f.endLoan(l)
		return true
	}
	if !l.idle { // only now, so that a group that cannot connect delays nothing
		l.idle = true
		f.client.PauseFetchPartitions(l.part.asSet())
	}
	f.contact.reset()
	l.take(p, f.uncommitted)
	l.fetched, l.behind = next, l.end > next // next also passes aborted and compacted messages
	f.enqueue(l, p.Records)
	now := f.ctx.Clock.Nanos()
	if len(p.Records) > 0 {
		l.heardAt = now
	}
	if !f.keepsUp(l) {
		l.calm = -backlogPenalty
		f.endLoan(l)
	} else if time.Duration(now-l.heardAt) > quietAfter {
		f.endLoan(l)
	}
	return len(p.Records) > 0 || l.loan == nil
}

// endLoan removes a lane from its group, if it has one. If the reader's own client has paused the partition, it queues the loan for
// reclaim. The caller holds mu.
func (f *fetcher) endLoan(l *lane) {
	if l.loan == nil {
		return
	}
	l.loan.group.leave(l.loan)
	if l.idle {
		f.returned = append(f.returned, l.loan)
	}
	l.loan = nil
}

// returnedLoan has the position at which the reader's own client must continue.
type returnedLoan struct {
	*loan
	at kgo.EpochOffset
}

// takeReturned empties the queue of ended loans, and returns those whose partitions must be resumed. It omits the lanes that the client no
// longer fetches, or is about to give up.
func (f *fetcher) takeReturned() (all []returnedLoan) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, n := range f.returned {
		if l := n.lane; l.err == nil && l.moved < 0 && l.idle {
			all = append(all, returnedLoan{n, kgo.EpochOffset{Epoch: l.epoch, Offset: l.fetched}})
		}
	}
	f.returned = nil
	if len(all) > 0 {
		f.pacer.setUrgent(f.closed || f.behind())
	}
	return all
}

// reclaim lets the reader's own client continue with the partitions whose loans have ended. The subtask calls it, and resume and forget,
// without mu: the client may wait for a broker, and a group that waited for mu would delay other readers.
func (f *fetcher) reclaim() {
	returned := f.takeReturned()
	if len(returned) == 0 {
		return
	}
	offsets := map[string]map[int32]kgo.EpochOffset{}
	for _, n := range returned {
		p := n.lane.part
		if offsets[p.topic] == nil {
			offsets[p.topic] = map[int32]kgo.EpochOffset{}
		}
		offsets[p.topic][p.n] = n.at
	}
	f.client.SetOffsets(offsets)
	for _, n := range returned {
		_, epoch, err := f.client.PartitionLeader(n.lane.part.topic, n.lane.part.n)
		if err == nil && epoch == n.leaderEpoch {
			f.resume(n.lane)
			continue
		}
		// The client has checked only its old position against the new leader's log.
		f.forget(n.lane)
		f.fresh = append(f.fresh, n.lane)
	}
	// The resumed partitions would wait for the request that their broker keeps for quiet ones. The client abandons that request
	// whenever an offset is set, even that of a partition that does not exist.
	f.client.SetOffsets(map[string]map[int32]kgo.EpochOffset{returned[0].lane.part.topic: {-1: {}}})
}

// resume undoes the pause of a loan that has ended.
func (f *fetcher) resume(l *lane) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if l.idle {
		l.idle = false
		f.client.ResumeFetchPartitions(l.part.asSet())
	}
}

// forget ends the fetching for a lane that has no loan.
func (f *fetcher) forget(l *lane) {
	f.client.RemoveConsumePartitions(l.part.asSet())
	f.resume(l)
}

func (p partition) asSet() map[string][]int32 { return map[string][]int32{p.topic: {p.n}} }

package kafka

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/kit"
	"github.com/weirstream/weir/flow"
)

// fetchGroup is the readers of a job in one process that may share a client. fetchsharing.go decides when they do.
//
// Its goroutine never waits for a reader. It evicts one that gets too much, or whose partition has an error. That reader continues with
// its own client, so backpressure and errors are handled only there.
type fetchGroup struct {
	key     fetchGroupKey
	contact *contact
	pacer   *pacer

	// mu guards what is below, and orders the changes of the client's partitions. It is locked before that of a fetcher.
	mu      sync.Mutex
	members []*fetcher
	// claims are never removed, so that a late response cannot reach another lane of the same partition, which may be at another offset.
	claims map[partition]claim
	client *kgo.Client // nil until a reader shares
	done   chan struct{}
}

// claim is zero after its reader has left, so that the subtask can be collected.
type claim struct {
	fetcher *fetcher
	lane    *lane
}

func newFetchGroup(key fetchGroupKey, first *fetcher) *fetchGroup {
	clock := first.ctx.Clock
	// The timers of a member's waves would end with its subtask.
	at := func(t flow.Time, f func()) { clock.AfterFunc(time.Duration(t-clock.Now())*time.Millisecond, f) }
	return &fetchGroup{
		key: key, contact: newContact(), claims: map[partition]claim{},
		pacer: &pacer{waves: connectors.Waves{Period: key.period, At: at}, clock: clock},
	}
}

// claim reserves the partitions of all lanes, or reports that another lane has one of them. The caller holds mu.
func (g *fetchGroup) claim(f *fetcher, lanes []*lane) bool {
	for _, l := range lanes {
		if c, taken := g.claims[l.part]; taken && c.lane != l {
			return false
		}
	}
	for _, l := range lanes {
		g.claims[l.part] = claim{f, l}
	}
	return true
}

// admit makes f a member, if it can claim its lanes.
func (g *fetchGroup) admit(f *fetcher, lanes []*lane) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if !g.claim(f, lanes) {
		return false
	}
	g.members = append(g.members, f)
	return true
}

// adopt moves lanes from the client of f to the shared one, unless f is the only member.
func (g *fetchGroup) adopt(f *fetcher, lanes []*lane) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	if len(g.members) < 2 || !g.claim(f, lanes) {
		return nil
	}
	// After this, at most one response of that client is still to be delivered. So it leaves no gap, whether it is ignored or not.
	f.client.RemoveConsumePartitions(partitionsOf(lanes))
	f.markShared(lanes)
	all, offsets := g.positions()
	switch {
	case len(offsets) == 0:
		return nil
	case g.client != nil:
		// Added partitions would wait for the current request, which a broker keeps while the others are quiet. So all begin again.
		g.client.RemoveConsumePartitions(partitionsOf(all))
		g.client.AddConsumePartitions(offsets)
		return nil
	}
	client, err := f.connect(offsets, g.contact, g.pacer)
	if err != nil {
		return err
	}
	g.client, g.done = client, make(chan struct{})
	// Ended by close.
	go g.run()
	return nil
}

// positions returns the shared lanes, and the offsets after their queued messages. The caller holds mu, so they get no more.
func (g *fetchGroup) positions() (lanes []*lane, offsets map[string]map[int32]kgo.Offset) {
	for _, c := range g.claims {
		if c.lane == nil {
			continue
		}
		c.fetcher.mu.Lock()
		if l := c.lane; l.shared {
			l.begin, lanes = max(l.begin, l.fetched), append(lanes, l)
		}
		c.fetcher.mu.Unlock()
	}
	return lanes, offsetsOf(lanes)
}

func (g *fetchGroup) run() {
	defer close(g.done)
	err := kit.Guard(func() error {
		var woken []*fetcher
		for {
			fetches := g.client.PollFetches(context.Background())
			if fetches.IsClientClosed() {
				return nil
			}
			woken = g.deliver(fetches, woken[:0])
			for _, f := range woken {
				f.ctx.Wake()
			}
			clear(woken)
		}
	})
	if err == nil {
		return
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, f := range g.members {
		f.fail(err)
	}
}

// deliver queues the messages of a response, and appends their readers to woken.
func (g *fetchGroup) deliver(fetches kgo.Fetches, woken []*fetcher) []*fetcher {
	g.mu.Lock()
	defer g.mu.Unlock()
	var evicted []*lane
	for _, fetch := range fetches {
		for _, t := range fetch.Topics {
			for _, p := range t.Partitions {
				c := g.claims[partition{t.Topic, p.Partition}]
				if c.lane == nil {
					continue
				}
				evicted = append(evicted, c.fetcher.deliverShared(c.lane, t.TopicID, p)...)
				if !slices.Contains(woken, c.fetcher) {
					woken = append(woken, c.fetcher)
				}
			}
		}
	}
	if len(evicted) > 0 {
		g.client.RemoveConsumePartitions(partitionsOf(evicted))
	}
	g.pacer.setUrgent(len(g.members) == 0 || slices.ContainsFunc(g.members, (*fetcher).sharesBacklog))
	return woken
}

// deliverShared queues the messages of one partition. If the reader must stop sharing, it returns the lanes that it has shared.
func (f *fetcher) deliverShared(l *lane, id topicID, p kgo.FetchPartition) (evicted []*lane) {
	f.mu.Lock()
	defer f.mu.Unlock()
	switch {
	case !l.shared:
		return nil
	case p.Err != nil && (errors.As(p.Err, new(*kgo.ErrDataLoss)) || errors.Is(p.Err, kerr.UnknownTopicID)): // another client may miss it
		l.troubled, l.err = true, p.Err
	case p.Err != nil || f.identify(l, id) != nil:
		l.troubled = true
	default:
		l.take(p, f.uncommitted)
		f.enqueue(l, p.Records)
		if max(f.recentBytes, f.waiting) <= maxWaiting && len(l.queue) <= maxSharedResponses {
			return nil
		}
	}
	evicted = f.unshare()
	f.evicted = append(f.evicted, evicted...)
	return evicted
}

// remove stops fetching for lanes that are closed.
func (g *fetchGroup) remove(lanes ...*lane) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.client != nil {
		g.client.RemoveConsumePartitions(partitionsOf(lanes))
	}
}

// dismiss removes a member, and reports whether it was the last.
func (g *fetchGroup) dismiss(f *fetcher) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.members = slices.DeleteFunc(g.members, func(m *fetcher) bool { return m == f })
	for p, c := range g.claims {
		if c.fetcher == f {
			g.claims[p] = claim{}
		}
	}
	return len(g.members) == 0
}

// close is called after the last member has left.
func (g *fetchGroup) close() {
	if g.client != nil {
		g.pacer.setUrgent(true)
		g.client.Close()
		<-g.done
	}
}

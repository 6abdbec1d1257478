package kafka

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/kit"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/backoff"
	"github.com/weirstream/weir/timeservice"
)

// This file sends one fetch request for the partitions of many readers. fetchsharing.go defines loans, and decides when they begin and end.
// Each group has a client and a goroutine, which requests all lent partitions, delivers the messages to their readers, and then waits for
// the next wave (connectors.Waves).

const (
	// A shared response has at most so many bytes for one partition, and for all. A partition with more has a backlog.
	sharedPartitionBytes, sharedResponseBytes = 1 << 20, 8 << 20
	// The partitions of a response above maxPinnedBytes get copies, because one waiting message would keep all of it in memory.
	maxPinnedBytes = 512 << 10
	// sharedWait is for how long a broker keeps a shared request that finds nothing.
	sharedWait = time.Second
)

// fetchGroups is the registry of this process's fetch groups.
var fetchGroups = struct {
	// Mutex guards all, and the loans of its groups. It is locked after that of a fetcher.
	sync.Mutex
	all map[fetchGroupKey]*fetchGroup
}{all: map[fetchGroupKey]*fetchGroup{}}

// fetchGroupKey is equal for the partitions that one request may name.
type fetchGroupKey struct {
	brokers, clientID string
	leader            int32
	uncommitted       bool
	period            time.Duration
	// These name the source if it has credentials or settings of connections, which no other source may use.
	job       flow.JobID
	uid, user string
	// ordinal separates readers of the same partition.
	ordinal int
}

func (f *fetcher) groupKey(leader int32) fetchGroupKey {
	c := f.cluster
	key := fetchGroupKey{
		brokers: strings.Join(c.Brokers, ","), clientID: c.ClientID, leader: leader, uncommitted: f.uncommitted, period: f.pacer.waves.Period,
	}
	if c.TLS != nil || c.SASL != nil || len(c.tuning.all) > 0 {
		key.job, key.uid = f.ctx.Job, f.ctx.UID
	}
	if c.SASL != nil {
		key.user = c.SASL.String()
	}
	return key
}

// fetchGroup fetches from one broker for the partitions that are lent to it: see fetchsharing.go. It has no positions of its own, and
// never retries: any failure ends the loans, and the group ends with its last loan.
type fetchGroup struct {
	key   fetchGroupKey
	stop  context.CancelFunc
	loans map[partition]*loan
	// sorted has the loans by topic; nil after they have changed.
	sorted []*loan
}

// joinFetchGroup adds a loan to a group with the given key, and starts that group if necessary. A group fetches each partition only once,
// so a second reader of the partition joins the group with the next ordinal.
func joinFetchGroup(key fetchGroupKey, n *loan) {
	fetchGroups.Lock()
	defer fetchGroups.Unlock()
	g := fetchGroups.all[key]
	for g != nil && g.loans[n.lane.part] != nil {
		key.ordinal++
		g = fetchGroups.all[key]
	}
	if g == nil {
		ctx, stop := context.WithCancel(context.Background())
		g = &fetchGroup{key: key, stop: stop, loans: map[partition]*loan{}}
		fetchGroups.all[key] = g
		// Ended by leave.
		go g.run(ctx, *n.fetcher.cluster)
	}
	n.group, g.loans[n.lane.part], g.sorted = g, n, nil
}

func (g *fetchGroup) leave(n *loan) {
	fetchGroups.Lock()
	defer fetchGroups.Unlock()
	delete(g.loans, n.lane.part)
	g.sorted = nil
	if len(g.loans) == 0 {
		delete(fetchGroups.all, g.key)
		g.stop()
	}
}

func (g *fetchGroup) members() []*loan {
	fetchGroups.Lock()
	defer fetchGroups.Unlock()
	if g.sorted == nil {
		g.sorted = slices.SortedFunc(maps.Values(g.loans), func(a, b *loan) int {
			return cmp.Or(strings.Compare(a.lane.part.topic, b.lane.part.topic), slices.Compare(a.id[:], b.id[:]))
		})
	}
	return g.sorted
}

// run fetches until the group has no loans. After a failure, it delivers the error to each loan, which ends that loan.
func (g *fetchGroup) run(ctx context.Context, c Cluster) {
	err := kit.Guard(func() error { return g.fetchWaves(ctx, &c) })
	for ctx.Err() == nil { // loans may be added until the last has ended
		for _, n := range g.members() {
			if n.deliver(kgo.FetchPartition{Err: err}, 0) {
				n.fetcher.ctx.Log.Debug("a partition no longer shares its requests", "partition", n.lane.part, "cause", err)
				n.fetcher.ctx.Wake()
			}
		}
	}
}

// fetchWaves returns only with an error.
func (g *fetchGroup) fetchWaves(ctx context.Context, c *Cluster) error {
	client, err := c.client(nil)
	if err != nil {
		return err
	}
	defer client.Close()
	isolation, level := isolationOf(g.key.uncommitted)
	s := sharedFetch{
		broker: client.Broker(int(g.key.leader)), level: level, decompressor: kgo.DefaultDecompressor(),
		opts: kgo.ProcessFetchPartitionOpts{KeepControlRecords: true, IsolationLevel: isolation, Pools: []kgo.Pool{new(recordPool)}},
	}
	for ctx.Err() == nil {
		found, err := s.fetch(ctx, g.members())
		if err != nil {
			return err
		}
		if found {
			now := timeservice.Wall{}.Now()
			backoff.Sleep(ctx, time.Duration(connectors.Waves{Period: g.key.period}.Next(now)-now)*time.Millisecond)
		}
	}
	return ctx.Err()
}

// sharedFetch sends the requests of a group. They have no fetch session, because nearly all of their offsets change each time.
type sharedFetch struct {
	broker       *kgo.Broker
	level        int8
	opts         kgo.ProcessFetchPartitionOpts
	decompressor kgo.Decompressor
}

var errUnexpectedResponse = errors.New("the response does not have the requested partitions")

// fetch delivers one response, and reports whether any reader was woken. All are woken together, so that their records form one wave.
func (s *sharedFetch) fetch(ctx context.Context, loans []*loan) (bool, error) {
	req, asked := s.request(loans)
	resp, err := req.RequestWith(ctx, s.broker)
	if err != nil {
		return false, err
	}
	woken := map[*fetcher]bool{}
	defer func() {
		for f := range woken {
			f.ctx.Wake()
		}
	}()
	unpin(resp)
	answered := 0
	for _, t := range resp.Topics {
		for j := range t.Partitions {
			p := &t.Partitions[j]
			is := func(n *loan) bool { // a response has either the name of a topic or its ID
				return n.lane.part.n == p.Partition && (t.Topic == n.lane.part.topic || t.Topic == "" && t.TopicID == n.id)
			}
			i := answered
			if i >= len(loans) || !is(loans[i]) { // brokers usually keep the order
				i = slices.IndexFunc(loans, is)
			}
			if i < 0 || p.PreferredReadReplica >= 0 {
				return false, errUnexpectedResponse
			}
			answered++
			s.opts.Topic, s.opts.Partition, s.opts.Offset = loans[i].lane.part.topic, p.Partition, asked[i].FetchOffset
			if loans[i].deliver(kgo.ProcessFetchPartition(s.opts, p, s.decompressor, nil)) {
				woken[loans[i].fetcher] = true
			}
		}
	}
	if answered != len(loans) { // as from a broker that enforces a quota
		return false, cmp.Or(kerr.ErrorForCode(resp.ErrorCode), errUnexpectedResponse)
	}
	return len(woken) > 0, nil
}

// unpin gives each partition of a large response its own copy of its bytes, so that one queued message does not keep the whole response in
// memory.
func unpin(resp *kmsg.FetchResponse) {
	bytes := 0
	for _, t := range resp.Topics {
		for i := range t.Partitions {
			bytes += len(t.Partitions[i].RecordBatches)
		}
	}
	if bytes <= maxPinnedBytes {
		return
	}
	for _, t := range resp.Topics {
		for i := range t.Partitions {
			t.Partitions[i].RecordBatches = slices.Clone(t.Partitions[i].RecordBatches)
		}
	}
}

// request builds one fetch request for loans that are sorted by topic. The second result has the request's entry for each loan, in the same
// order.
func (s *sharedFetch) request(loans []*loan) (*kmsg.FetchRequest, []kmsg.FetchRequestTopicPartition) {
	req, asked := kmsg.NewPtrFetchRequest(), make([]kmsg.FetchRequestTopicPartition, len(loans))
	req.MaxWaitMillis, req.MinBytes, req.MaxBytes = int32(sharedWait.Milliseconds()), 1, sharedResponseBytes
	req.SessionEpoch, req.IsolationLevel = -1, s.level
	first := 0 // of the current topic
	for i, n := range loans {
		p := &asked[i]
		p.Default()
		p.Partition, p.FetchOffset, p.CurrentLeaderEpoch, p.PartitionMaxBytes = n.lane.part.n, n.position(), n.leaderEpoch, sharedPartitionBytes
		if i == 0 || n.lane.part.topic != loans[first].lane.part.topic || n.id != loans[first].id {
			first, req.Topics = i, append(req.Topics, kmsg.FetchRequestTopic{Topic: n.lane.part.topic, TopicID: n.id})
		}
		req.Topics[len(req.Topics)-1].Partitions = asked[first : i+1]
	}
	return req, asked
}

package kafka

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/kit"
)

// maxWaiting is how many bytes of messages may wait for their subtask, and in the client before them: a fraction of a second
// of what a subtask can read.
const maxWaiting = 16 << 20

// knownFor is for how long a client does not ask again which partitions there are, though it is told to read one that it does not know.
const knownFor = time.Second

// fetchWait is for how long a broker that has no message keeps a question open; fetchWaitDrift is the same where a partition that was left
// out of it may be wanted meanwhile.
const (
	fetchWait      = 5 * time.Second
	fetchWaitDrift = 200 * time.Millisecond
)

// maxProbe is how many bytes are asked for to see how far there is nothing to read.
const maxProbe = 1 << 20

// probePause follows a probe that has skipped nothing. Without it, a reader that is faster than its broker would fetch each message twice.
const probePause = lookAgain / 2

// fetcher gets the messages of a reader's partitions. The subtask calls its methods; run has a goroutine of its own.
type fetcher struct {
	cluster     *Cluster
	ctx         connectors.ReaderContext
	uncommitted bool
	drift       bool // partitions may have to wait for others
	client      *kgo.Client
	fresh       []*lane // opened, and not known to the client yet
	contact     *contact
	pacer       *pacer // nil if no request waits
	stop        context.CancelFunc
	done        chan struct{}

	ignoreTopicID bool

	// mu guards what is below, and the queues of the lanes.
	mu sync.Mutex
	// room says that less is waiting; it is used with mu.
	room    *sync.Cond
	lanes   map[partition]*lane
	waiting int   // bytes
	broken  error // a goroutine has panicked
	closed  bool
	asking  bool  // somebody asks where the partitions end
	asked   int64 // when that was done last, by the clock of contact; 0 for never

	returned []*loan // have ended, and wait for reclaim
	nudgedAt int64   // a reading of contact.clock
}

// lane is what waits of one partition.
type lane struct {
	part  partition
	id    topicID
	queue [][]*kgo.Record
	size  int // bytes in queue
	err   error
	held  bool  // it is too far ahead: size is not part of what waits
	end   int64 // high watermark, or the last stable offset; -1 while it is not known

	// behind says that the broker had more messages than its last response, which ended before fetched.
	behind  bool
	fetched int64
	epoch   int32 // the leader epoch of the last fetched message; negative if there is none

	lending

	paused bool // the client fetches nothing; the subtask's

	moving bool  // somebody asks where to go on
	moved  int64 // to where; -1 for not

	probing bool
	probeAt int64 // the earliest time of the next probe, as a reading of contact.clock
	empty   int64 // there is no message before this offset, from where the last probe began
}

func newFetcher(c *Cluster, uncommitted bool, ctx connectors.ReaderContext) *fetcher {
	f := &fetcher{cluster: c, ctx: ctx, uncommitted: uncommitted, lanes: map[partition]*lane{}, contact: newContact()}
	f.room, f.pacer = sync.NewCond(&f.mu), newPacer(&ctx)
	return f
}

// open begins with a partition at the next call of take.
func (f *fetcher) open(p partition, offset int64, id topicID) *lane {
	l := &lane{part: p, id: id, fetched: offset, end: -1, moved: -1, epoch: -1}
	f.mu.Lock()
	f.lanes[p] = l
	f.mu.Unlock()
	f.fresh = append(f.fresh, l)
	return l
}

// begin tells the client of new partitions.
func (f *fetcher) begin() error {
	offsets := map[string]map[int32]kgo.Offset{}
	f.mu.Lock()
	for _, l := range f.fresh {
		if offsets[l.part.topic] == nil {
			offsets[l.part.topic] = map[int32]kgo.Offset{}
		}
		offsets[l.part.topic][l.part.n] = kgo.NewOffset().At(l.fetched).WithEpoch(l.epoch)
	}
	f.mu.Unlock()
	f.fresh = nil
	if f.client != nil {
		f.client.AddConsumePartitions(offsets)
		return nil
	}
	isolation, _ := isolationOf(f.uncommitted)
	wait := fetchWait
	if f.drift {
		wait = fetchWaitDrift
	}
	opts := []kgo.Opt{
		kgo.ConsumePartitions(offsets), kgo.FetchMaxWait(wait), kgo.FetchIsolationLevel(isolation), kgo.KeepControlRecords(),
		kgo.ConsumeResetOffset(kgo.NoResetOffset()), kgo.FetchMaxBytes(maxWaiting), kgo.MetadataMinAge(knownFor), kgo.WithHooks(f.contact),
		kgo.WithPools(new(recordPool)),
	}
	client, err := f.cluster.pacedClient(f.ctx.Log, f.pacer, append(opts, f.cluster.tuning.reading...)...)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(context.Background())
	f.client, f.stop, f.done = client, cancel, make(chan struct{})
	// Ended by close.
	go f.guard(func() { f.run(ctx) })
	return nil
}

// isolationOf returns the isolation level for the client, and its number in requests.
func isolationOf(uncommitted bool) (kgo.IsolationLevel, int8) {
	if uncommitted {
		return kgo.ReadUncommitted(), 0
	}
	return kgo.ReadCommitted(), 1
}

// guard runs a goroutine of the fetcher. Its panic becomes the error of take. work must not hold mu when it panics.
func (f *fetcher) guard(work func()) {
	err := kit.Guard(func() error {
		work()
		return nil
	})
	if err != nil {
		f.mu.Lock()
		f.broken = err
		f.mu.Unlock()
		f.ctx.Wake()
	}
}

func (f *fetcher) run(ctx context.Context) {
	defer close(f.done)
	for {
		fetches := f.client.PollFetches(ctx)
		if ctx.Err() != nil || fetches.IsClientClosed() {
			return
		}
		f.abandon(f.deliver(fetches))
		f.ctx.Wake()
		f.mu.Lock()
		for f.waiting > maxWaiting && !f.closed {
			f.room.Wait()
		}
		closed := f.closed
		f.mu.Unlock()
		if closed {
			return
		}
	}
}

// deliver queues the messages of an answer in their lanes. It returns the lanes whose topic was recreated.
func (f *fetcher) deliver(fetches kgo.Fetches) (recreated map[*lane]*recreatedError) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, fetch := range fetches {
		for _, t := range fetch.Topics {
			for _, p := range t.Partitions {
				l := f.lanes[partition{t.Topic, p.Partition}]
				if l == nil {
					continue
				}
				if err := f.identify(l, t.TopicID); err != nil {
					if recreated == nil {
						recreated = map[*lane]*recreatedError{}
					}
					recreated[l] = err
					f.endLoan(l)
					continue
				}
				l.take(p, f.uncommitted)
				f.considerLoan(l, f.enqueue(l, p.Records))
			}
		}
	}
	f.pacer.setUrgent(f.closed || f.behind())
	return recreated
}

// behind reports whether the brokers have a backlog for any partition. The caller holds mu.
func (f *fetcher) behind() bool {
	for _, l := range f.lanes {
		if l.behind {
			return true
		}
	}
	return false
}

// enqueue adds messages to a lane, and returns their bytes. The caller holds mu.
func (f *fetcher) enqueue(l *lane, records []*kgo.Record) (size int) {
	if len(records) == 0 {
		return 0
	}
	for _, r := range records {
		size += len(r.Key) + len(r.Value)
	}
	l.queue = append(l.queue, records)
	l.size += size
	if !l.held {
		f.waiting += size
	}
	return size
}

// take notes what else an answer says.
func (l *lane) take(p kgo.FetchPartition, uncommitted bool) {
	if l.err == nil && p.Err != nil && !errors.Is(p.Err, context.Canceled) {
		l.err = p.Err
	}
	if l.end = p.LastStableOffset; uncommitted || l.end < 0 {
		l.end = p.HighWatermark
	}
	if n := len(p.Records); n > 0 {
		l.fetched, l.epoch = p.Records[n-1].Offset+1, p.Records[n-1].LeaderEpoch
	}
	l.behind = l.end > l.fetched
}

// take returns messages that wait, oldest first, and nil if there are none.
func (f *fetcher) take(l *lane) ([]*kgo.Record, error) {
	f.reclaim()
	if len(f.fresh) > 0 {
		if err := f.begin(); err != nil {
			return nil, err
		}
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.broken != nil {
		return nil, fmt.Errorf("kafka: reading %v: %w", l.part, f.broken)
	}
	if len(l.queue) == 0 {
		if errors.Is(l.err, kerr.UnknownTopicID) {
			return nil, fmt.Errorf("kafka: %v: the topic was deleted or recreated while it was being read: %w", l.part, l.err)
		}
		if l.err != nil {
			return nil, fmt.Errorf("kafka: %v: %w", l.part, l.err)
		}
		f.nudge(l)
		return nil, f.contact.lost(f.cluster.giveUp())
	}
	records := l.queue[0]
	l.queue = l.queue[1:]
	size := 0
	for _, r := range records {
		size += len(r.Key) + len(r.Value)
	}
	l.size -= size // it is not held, or it would not be read
	if f.waiting -= size; f.waiting <= maxWaiting {
		f.room.Signal()
	}
	return records, nil
}

// nudge restarts the client's fetch loops, if they have ended. franz-go can lose one when offsets or partitions are changed twice in
// a row: a loop that starts late finds its session cancelled, and exits after the next session has counted on it. The caller holds mu.
func (f *fetcher) nudge(empty *lane) {
	if empty.idle || f.client == nil {
		return
	}
	now := f.contact.clock.Nanos()
	if time.Duration(now-f.nudgedAt) >= lookAgain {
		f.nudgedAt = now
		f.client.ResumeFetchPartitions(nil)
	}
}

// skip returns the offset up to which a partition has nothing to read behind next, as far as is known, and asks anew. A client only
// shows where it is by its messages; what lies behind the last one may have been aborted or compacted away.
func (f *fetcher) skip(l *lane, next int64) int64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	if l.empty > next || l.probing || f.client == nil || f.contact.clock.Nanos() < l.probeAt {
		return max(l.empty, next)
	}
	l.probing = true
	// Ends by itself, at the latest when close has ended the client.
	go f.guard(func() {
		to, err := f.probe(l.part, next)
		f.mu.Lock()
		if l.probing = false; err == nil {
			l.empty = to
		}
		if to <= next {
			l.probeAt = f.contact.clock.Nanos() + int64(probePause)
		}
		f.mu.Unlock()
		if to > next {
			f.ctx.Wake()
		}
	})
	return next
}

// probe asks for messages from an offset on, and returns the offset up to which there are none.
func (f *fetcher) probe(p partition, from int64) (int64, error) {
	ctx := f.client.Context()
	meta := kmsg.NewPtrMetadataRequest()
	topic := kmsg.NewMetadataRequestTopic()
	topic.Topic = &p.topic
	meta.Topics = append(meta.Topics, topic)
	about, err := meta.RequestWith(ctx, f.client)
	if err != nil || len(about.Topics) != 1 {
		return from, err
	}
	at := slices.IndexFunc(about.Topics[0].Partitions, func(m kmsg.MetadataResponseTopicPartition) bool { return m.Partition == p.n })
	if at < 0 {
		return from, kerr.UnknownTopicOrPartition
	}
	isolation, level := isolationOf(f.uncommitted)
	req := kmsg.NewPtrFetchRequest()
	req.MaxBytes, req.SessionEpoch, req.IsolationLevel = maxProbe, -1, level
	ft, fp := kmsg.NewFetchRequestTopic(), kmsg.NewFetchRequestTopicPartition()
	fp.Partition, fp.FetchOffset, fp.PartitionMaxBytes = p.n, from, maxProbe
	ft.Topic, ft.TopicID, ft.Partitions = p.topic, about.Topics[0].TopicID, append(ft.Partitions, fp)
	req.Topics = append(req.Topics, ft)
	answer, err := f.client.Broker(int(about.Topics[0].Partitions[at].Leader)).Request(ctx, req)
	if err != nil {
		return from, err
	}
	resp := answer.(*kmsg.FetchResponse)
	if len(resp.Topics) != 1 || len(resp.Topics[0].Partitions) != 1 {
		return from, kerr.ErrorForCode(resp.ErrorCode)
	}
	got, next := kgo.ProcessFetchPartition(kgo.ProcessFetchPartitionOpts{Offset: from, IsolationLevel: isolation, Topic: p.topic, Partition: p.n},
		&resp.Topics[0].Partitions[0], kgo.DefaultDecompressor(), nil)
	if len(got.Records) > 0 {
		next = got.Records[0].Offset
	}
	return next, got.Err
}

func (f *fetcher) drop(l *lane) {
	f.mu.Lock()
	f.endLoan(l)
	delete(f.lanes, l.part)
	if !l.held {
		f.waiting -= l.size
	}
	l.queue, l.size = nil, 0
	f.room.Signal()
	f.mu.Unlock()
	if f.client != nil {
		f.forget(l)
	}
}

func (f *fetcher) close() {
	if f.client == nil {
		return
	}
	f.mu.Lock()
	f.closed = true
	for _, l := range f.lanes {
		f.endLoan(l)
	}
	f.pacer.setUrgent(true)
	f.room.Signal()
	f.mu.Unlock()
	f.stop()
	<-f.done
	f.client.Close()
}

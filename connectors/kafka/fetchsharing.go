package kafka

import (
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/weirstream/weir/flow"
)

// The readers of a job that keep up with their input use one client in each process, so a wave takes one fetch request for each broker.
// A reader begins with its own client, and returns to it for a backlog, which one client would decode on one core. A partition moves
// at the offset after its last queued message. If both clients deliver a message, the split reader skips the second.

const (
	// A reader shares once it has fetched at most calmFetchBytes in calmFetchTime, and until it fetches more than maxWaiting in it.
	calmFetchTime, calmFetchBytes = 3 * time.Second, maxWaiting / 2
	// messageBytes is counted for each message, beside its key and value, so that empty messages are limited too.
	messageBytes = 64
	// maxSharedResponses may wait in a lane. A single message keeps its whole response in memory, with the messages of other readers.
	maxSharedResponses = 32
)

// fetchGroups are those of this process.
var fetchGroups = struct {
	// Mutex guards all. It is locked before that of a group.
	sync.Mutex
	all map[fetchGroupKey]*fetchGroup
}{all: map[fetchGroupKey]*fetchGroup{}}

// fetchGroupKey is equal for the readers of one job whose clients have the same settings. Their attempts differ by failover region.
type fetchGroupKey struct {
	job                     flow.JobID
	brokers, clientID, user string
	properties              propertiesDigest
	uid                     string // of the source, if its credentials cannot be compared
	uncommitted             bool
	period                  time.Duration
	ordinal                 int // separates sources, or attempts, that read the same partition
}

func (f *fetcher) groupKey() fetchGroupKey {
	c := f.cluster
	key := fetchGroupKey{
		job: f.ctx.Job, brokers: strings.Join(c.Brokers, ","), clientID: c.ClientID,
		properties: c.tuning.digest, uncommitted: f.uncommitted, period: f.pacer.waves.Period,
	}
	if c.SASL != nil {
		key.user = c.SASL.String()
	}
	if c.TLS != c.tuning.tls || c.SASL != c.tuning.sasl {
		key.uid = f.ctx.UID
	}
	return key
}

// reviewSharing moves lanes between the reader's client and the shared one. Aligned partitions are paused one by one, so they stay.
func (f *fetcher) reviewSharing() error {
	if f.pacer == nil || f.drift || f.ctx.Job == "" {
		return nil
	}
	f.reclaim()
	now := f.ctx.Clock.Nanos()
	if f.client == nil || len(f.fresh) > 0 {
		f.reviewed = now
	}
	if time.Duration(now-f.reviewed) < calmFetchTime {
		return nil
	}
	f.reviewed = now
	lanes := f.calmLanes()
	if len(lanes) == 0 || f.contact.failing() {
		return nil
	}
	if f.group == nil {
		f.joinGroup(lanes)
	}
	return f.group.adopt(f, lanes)
}

// calmLanes begins the next calmFetchTime, and returns the lanes that should move to the shared client.
func (f *fetcher) calmLanes() (lanes []*lane) {
	f.mu.Lock()
	defer f.mu.Unlock()
	bytes := max(f.recentBytes, f.waiting)
	f.recentBytes = 0
	if bytes > calmFetchBytes || len(f.evicted) > 0 {
		return nil
	}
	for _, l := range f.lanes {
		if l.troubled || l.behind || len(l.queue) > maxSharedResponses/2 {
			return nil
		}
		if !l.shared {
			lanes = append(lanes, l)
		}
	}
	return lanes
}

func (f *fetcher) joinGroup(lanes []*lane) {
	fetchGroups.Lock()
	defer fetchGroups.Unlock()
	for key := f.groupKey(); f.group == nil; key.ordinal++ {
		if fetchGroups.all[key] == nil {
			fetchGroups.all[key] = newFetchGroup(key, f)
		}
		if g := fetchGroups.all[key]; g.admit(f, lanes) {
			f.group = g
		}
	}
}

func (f *fetcher) leaveGroup() {
	g := f.group
	if g == nil {
		return
	}
	f.mu.Lock()
	lanes := f.unshare()
	f.mu.Unlock()
	g.remove(lanes...)
	f.group = nil
	fetchGroups.Lock()
	last := g.dismiss(f)
	if last {
		delete(fetchGroups.all, g.key)
	}
	fetchGroups.Unlock()
	if last {
		g.close()
	}
}

// markShared skips a lane that has just got an error.
func (f *fetcher) markShared(lanes []*lane) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, l := range lanes {
		l.shared = !l.troubled
	}
}

// unshare returns the shared lanes, which then ignore the shared client. The caller holds mu.
func (f *fetcher) unshare() (lanes []*lane) {
	for _, l := range f.lanes {
		if l.shared {
			l.shared, lanes = false, append(lanes, l)
		}
	}
	return lanes
}

// reclaim returns evicted lanes to the reader's own client. A lane with an error returns by way of relocate, if at all.
func (f *fetcher) reclaim() {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, l := range f.evicted {
		if f.lanes[l.part] == l && l.err == nil && l.moved < 0 {
			l.begin, f.fresh = max(l.begin, l.fetched), append(f.fresh, l)
		}
	}
	f.evicted = nil
}

// sharesBacklog reports whether the brokers have a backlog for a shared lane.
func (f *fetcher) sharesBacklog() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.behind(true)
}

// contactOf returns the contact of the client that fetches for l, or has done so last. The caller is the subtask, and holds mu.
func (f *fetcher) contactOf(l *lane) *contact {
	if f.group != nil && (l.shared || slices.Contains(f.evicted, l)) {
		return f.group.contact
	}
	return f.contact
}

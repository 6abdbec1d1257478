package kafka

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
)

// askEnds is the pause between two questions where the partitions end. Answers with messages say it too, but none come while a subtask
// has more than it can read, and that is when people want to know.
const askEnds = 5 * time.Second

// pending is how many messages a partition has from next on, -1 while that is not known. Offsets without a message, such as those of
// transactions' ends, count as one.
func (f *fetcher) pending(l *lane, s splitState) int64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	if l.loan == nil { // a group never stops fetching, so its responses are current
		f.askEnds()
	}
	if l.end < 0 {
		return -1
	}
	return max(0, min(l.end, s.end)-s.next)
}

// askEnds asks where the partitions end if that is due. The caller holds mu.
func (f *fetcher) askEnds() {
	now := f.contact.clock.Nanos()
	if f.client == nil || f.closed || f.asking || f.asked != 0 && time.Duration(now-f.asked) < askEnds {
		return
	}
	f.asking, f.asked = true, max(now, 1)
	client := f.client
	var topics []string
	for p := range f.lanes {
		topics = append(topics, p.topic)
	}
	slices.Sort(topics)
	topics = slices.Compact(topics)
	// Ends by itself, at the latest when close has ended the client.
	go f.guard(func() {
		ask := kadm.NewClient(client).ListCommittedOffsets
		if f.uncommitted {
			ask = kadm.NewClient(client).ListEndOffsets
		}
		ends, _ := ask(client.Context(), topics...) // what is missing is asked for again
		f.mu.Lock()
		defer f.mu.Unlock()
		f.asking = false
		for p, l := range f.lanes {
			if o, ok := ends.Lookup(p.topic, p.n); ok && o.Err == nil {
				l.end = max(l.end, o.Offset)
			}
		}
	})
}

package kafka

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Tail calls see for each message of the topics, until see returns false or ctx is done. It starts at the beginning, or
// at the end if now is true. Messages of open and aborted transactions are skipped.
func Tail(ctx context.Context, c Cluster, topics []string, now bool, see func(m *Message) bool) error {
	if err := c.check(); err != nil {
		return err
	}
	from := kgo.NewOffset().AtStart()
	if now {
		from = kgo.NewOffset().AtEnd()
	}
	contact := newContact()
	client, err := c.client(nil, kgo.ConsumeTopics(topics...), kgo.ConsumeResetOffset(from), kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.WithHooks(contact))
	if err != nil {
		return err
	}
	defer client.Close()
	var m Message
	for {
		look, cancel := context.WithTimeout(ctx, lookAgain)
		fetches := client.PollFetches(look)
		cancel()
		if ctx.Err() != nil {
			return nil
		}
		if err := contact.lost(lookAgain); err != nil {
			return err
		}
		for _, e := range fetches.Errors() {
			if !errors.Is(e.Err, context.DeadlineExceeded) {
				return fmt.Errorf("kafka: %v: %w", partition{e.Topic, e.Partition}, e.Err)
			}
		}
		for i := fetches.RecordIter(); !i.Done(); {
			m.set(i.Next())
			if !see(&m) {
				return nil
			}
		}
	}
}

package pipeline

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/internal/readback"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/connectors/kafka"
	"github.com/weirstream/weir/timeservice"
)

// This file stops a table whose topic does not take its messages. A message that the brokers refuse fails the transaction of all tables. So
// each attempt of the job checks a topic before the first message to it, and checks the size of every message. If the brokers still refuse
// a message, the job restarts, and these checks find the cause in the next attempt.

// Brokers may create a deleted topic again without refusing any message. So a checkpoint looks for deleted topics if reviewInterval has
// passed, and waits at most reviewTimeout for the answer.
const reviewInterval, reviewTimeout = 10 * time.Second, 2 * time.Second

// topicChecks is what one attempt knows of its topics.
type topicChecks struct {
	access     map[string]*readback.Access
	troubled   map[string]int64 // since when each answer about a topic has shown a problem, on the monotonic clock
	unreviewed bool             // there were messages since the last review
	nextReview int64            // on the monotonic clock
}

func topicRefusal(problem string) error {
	return replica.Refusal{Err: errors.New(problem + ". The table's changes are not logged from here on, and a new copy corrects the topic")}
}

// stopAtRefusal stops a table if err is a replica.Refusal, and returns any other error.
func (w *messageWriter) stopAtRefusal(t *replica.Table, err error) error {
	if _, refused := errors.AsType[replica.Refusal](err); !refused {
		return err
	}
	w.repairs.Abandon(t.ID)
	return w.schemas.Stop(t, err)
}

// checkTopics must be called before a table's messages are written. If any of the table's targets is unchecked, it examines their topics,
// and records their identities. It returns a replica.Refusal if the table must stop.
func (w *messageWriter) checkTopics(t *messageTable) error {
	if !w.schemas.Corrects {
		return nil
	}
	w.topics.unreviewed = true
	if !slices.ContainsFunc(t.targets, func(to messageTarget) bool { return to.access == nil }) {
		return nil
	}
	for _, to := range t.targets {
		if err := w.examine(t.ID, to.topic); err != nil {
			return err
		}
	}
	for i := range t.targets {
		to := &t.targets[i]
		if w.sink.options.Snapshots && !w.repairs.Uses(to.topic) {
			if err := w.repairs.Begin(to.topic, w.targetsIn(to.topic)); err != nil {
				return err
			}
		}
		to.access = w.topics.access[to.topic]
		w.repairs.Identify(t.ID, to.topic, to.access.Identity)
	}
	return nil
}

// accessTo returns the rights and limits for a topic. It asks the brokers, unless their last answer showed an existing topic without a
// problem.
func (w *messageWriter) accessTo(topic string) (*readback.Access, error) {
	if known := w.topics.access[topic]; known != nil && known.Problem == "" && !known.Identity.Absent {
		return known, nil
	}
	access, err := w.sink.cluster.WriteAccess(context.Background(), topic, w.sink.exactlyOnce)
	if err != nil {
		return nil, err
	}
	if access.Identity.Absent { // the first message creates it, and the next checkpoint records its ID
		w.topics.nextReview = 0
	}
	if access.Problem == "" && !access.Identity.Absent {
		delete(w.topics.troubled, topic)
	}
	w.topics.access[topic] = &access
	return &access, nil
}

// targetsIn returns the names of the announced targets that share a topic.
func (w *messageWriter) targetsIn(topic string) (names []string) {
	for _, t := range w.tables {
		for i := 0; t != nil && i < len(t.targets); i++ {
			if t.targets[i].topic == topic {
				names = append(names, t.Targets[i].String())
			}
		}
	}
	return names
}

func (w *messageWriter) checkSize(to *messageTarget, m *kafka.Message) (err error) {
	if to.access == nil || w.sink.cluster.SizeProblem(m, to.access.MaxBytes) == "" {
		return nil
	}
	delete(w.topics.access, to.topic) // its limit may have been raised
	to.access, err = w.accessTo(to.topic)
	if err != nil {
		return err
	}
	if problem := w.sink.cluster.SizeProblem(m, to.access.MaxBytes); problem != "" {
		return topicRefusal(problem)
	}
	return nil
}

// checkSizes checks the messages of a change for all targets, and writes none.
func (w *messageWriter) checkSizes(t *messageTable, c change, origin []byte) error {
	for i := range t.targets {
		if slices.Contains(c.spared, t.Targets[i]) {
			continue
		}
		if err := w.checkSize(&t.targets[i], w.compose(&t.targets[i], c.keys[i], c, origin)); err != nil {
			return err
		}
	}
	return nil
}

// reviewTopics stops the tables whose topics have been deleted, if a review is due.
func (w *messageWriter) reviewTopics() error {
	now := timeservice.Wall{}.Nanos()
	if now < w.topics.nextReview || !w.topics.unreviewed && !w.repairs.Busy() {
		return nil
	}
	writers := map[string][]*messageTable{}
	for _, id := range slices.Sorted(maps.Keys(w.tables)) {
		for i, t := 0, w.tables[id]; !w.schemas.Stopped(id) && i < len(t.targets); i++ {
			if topic := t.targets[i].topic; w.repairs.Writes(id, topic) {
				writers[topic] = append(writers[topic], t)
			}
		}
	}
	if len(writers) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), reviewTimeout)
	defer cancel()
	topics := slices.Sorted(maps.Keys(writers))
	found, err := w.sink.cluster.Identities(ctx, topics)
	w.topics.nextReview, w.topics.unreviewed = now+int64(reviewInterval), err != nil // the producer reports an outage
	for _, topic := range topics {
		if known := w.topics.access[topic]; known != nil && found[topic].Succeeds(known.Identity) {
			delete(w.topics.access, topic)
		}
		for _, t := range writers[topic] {
			if !w.repairs.Deleted(t.ID, topic, found[topic]) {
				w.repairs.Identify(t.ID, topic, found[topic])
				continue
			}
			if err := w.stopAtRefusal(&t.Table, w.examine(t.ID, topic)); err != nil {
				return err
			}
		}
	}
	return nil
}

// restartable lets the job restart after a refusal that the producer takes for permanent, unless the next attempt would not find the
// cause. Each restart would then repeat the messages of other tables. Any goroutine may call it.
func (w *messageWriter) restartable(err error) error {
	if err == nil || !w.schemas.Corrects || !connectors.IsPermanent(err) {
		return err
	}
	refused := errors.Is(err, kerr.TopicAuthorizationFailed) || errors.Is(err, kerr.MessageTooLarge)
	if !refused || w.sink.cluster.HidesCause(context.Background(), err, w.sink.exactlyOnce) {
		return err
	}
	return fmt.Errorf("%s; the next attempt checks the topic", err.Error())
}

// Settle implements connectors.Settler.
func (w *messageWriter) Settle() func() error {
	wait := w.WrappedWriter.Settle()
	if wait == nil {
		return nil
	}
	return func() error { return w.restartable(wait()) }
}

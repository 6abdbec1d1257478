package pipeline

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/weirstream/weir/internal/backoff"
	"github.com/weirstream/weir/timeservice"
)

// This file decides what happens when a topic does not take the messages of a table. The Kafka sink has two choices:
//
//   - It can stop the table. The other tables continue, but the table's logged changes (those from the source's log, as
//     opposed to the rows of a snapshot) are lost from then on.
//   - It can fail, so that the job restarts. That loses nothing, but holds up all tables.
//
// Stopping suits a lasting problem of one topic, and restarting suits an outage of the brokers. So a table that has
// logged changes to lose is stopped only if its topic was deleted and created again, or if the problem lasts while
// another topic of the job works. In doubt, the job restarts.

// A problem counts as lasting after confirmTime, which lets the brokers catch up with new topics and rights.
// confirmPause is the time between two checks.
const confirmTime, confirmPause = 3 * time.Second, 250 * time.Millisecond

// examine checks that a topic takes the messages of a table. If so, it returns nil, and w.topics.access has an entry
// for the topic. It returns a replica.Refusal if the table must stop, and any other error if the job must restart.
func (w *messageWriter) examine(table uint64, topic string) error {
	problem, err := w.problemOf(table, topic)
	if problem == "" {
		return err
	}
	now := w.topics.access[topic].Identity
	// follows says that a stop would lose logged changes. It is false before the table's first snapshot, because a later
	// copy can take the place of that snapshot.
	follows := !w.sink.options.Snapshots || w.repairs.MayHaveWritten(table)
	switch {
	// Stop at once if the topic was replaced, or if the table has nothing to lose and no table has had rows yet.
	case !now.Absent && w.repairs.Deleted(table, topic, now), !follows && len(w.repairs.Written()) == 0:
		return topicRefusal(problem)
	case follows && !w.repairs.Writes(table, topic): // as after a rename
		return fmt.Errorf("%s. The job restarts until then, so that the table's logged changes are kept", problem)
	case follows:
		problem, err = w.lastingProblemOf(table, topic)
		if problem == "" {
			return err
		}
	}
	if err := w.checkOthers(topic, problem); err != nil {
		return err
	}
	problem, err = w.problemOf(table, topic) // an outage may have ended meanwhile
	if problem == "" {
		return err
	}
	return topicRefusal(problem)
}

// problemOf says why a topic does not take the messages of a table. The text is empty if the topic takes them, or if the brokers could not
// be asked.
func (w *messageWriter) problemOf(table uint64, topic string) (string, error) {
	access, err := w.accessTo(topic)
	if err != nil {
		return "", err
	}
	if w.repairs.Deleted(table, topic, access.Identity) {
		return "the topic " + topic + " was deleted with its messages; make sure that it exists again", nil
	}
	return access.Problem, nil
}

// lastingProblemOf repeats problemOf until the problem has ended, or has lasted for confirmTime. Tables that share a topic wait only once.
func (w *messageWriter) lastingProblemOf(table uint64, topic string) (string, error) {
	clock := timeservice.Wall{}
	if _, known := w.topics.troubled[topic]; !known {
		w.topics.troubled[topic] = clock.Nanos()
	}
	end := w.topics.troubled[topic] + int64(confirmTime)
	for {
		problem, err := w.problemOf(table, topic)
		if problem == "" || clock.Nanos() >= end {
			return problem, err
		}
		backoff.Sleep(context.Background(), confirmPause)
	}
}

// checkOthers returns an error unless another topic of the job exists, and takes messages now.
func (w *messageWriter) checkOthers(topic, problem string) error {
	others := w.repairs.Written()
	for _, t := range w.tables {
		for i := 0; t != nil && i < len(t.targets); i++ {
			others = append(others, t.targets[i].topic)
		}
	}
	slices.Sort(others)
	for _, other := range slices.DeleteFunc(slices.Compact(others), func(other string) bool { return other == topic }) {
		access, err := w.sink.cluster.WriteAccess(context.Background(), other, w.sink.exactlyOnce)
		if err != nil || access.Problem == "" && !access.Identity.Absent {
			return err
		}
	}
	return fmt.Errorf("%s. No other topic of the job works, so the job restarts, and skips no change", problem)
}

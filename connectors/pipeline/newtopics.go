package pipeline

import (
	"context"
	"errors"

	"github.com/weirstream/weir/connectors/internal/replica"
)

// beginTopics checks the topics of a table before their first message. Once that is sent, a topic that the brokers refuse fails the
// transaction of all tables. Such a topic gives a replica.Refusal, which loses nothing: a later copy takes the place of the snapshot.
func (w *messageWriter) beginTopics(t *messageTable) error {
	for _, to := range t.targets {
		if w.repairs.Uses(to.topic) || !w.schemas.Corrects || !w.sink.options.Snapshots {
			continue
		}
		problem, err := w.sink.cluster.WriteProblem(context.Background(), to.topic)
		switch {
		case err != nil:
			return err
		case problem != "" && !w.repairs.MayHaveWritten(t.ID): // a renamed table would lose logged changes
			return replica.Refusal{Err: errors.New(problem)}
		}
		err = w.repairs.Begin(to.topic, w.targetsIn(to.topic))
		if err != nil {
			return err
		}
	}
	w.repairs.NoteRows(t.ID)
	return nil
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

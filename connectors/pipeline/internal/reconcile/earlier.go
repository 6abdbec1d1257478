package reconcile

import (
	"context"
	"slices"
	"time"

	"github.com/weirstream/weir/connectors/internal/readback"
)

// This file notices a topic that an earlier job has filled. A first snapshot then adds its rows a second time.

// searchTime bounds the search for earlier messages, which waits for open transactions and delays all tables.
const searchTime = 3 * time.Second

// Uses reports whether the job has begun to write a topic. Begin records that.
func (r *Reconciler) Uses(topic string) bool { return r.Topics[topic] }

// Begin is called before the job's first message to a topic. targets names those that will write a first snapshot to it.
func (r *Reconciler) Begin(topic string, targets []string) error {
	targets = slices.DeleteFunc(targets, r.Repairing)
	if len(targets) > 0 && !r.Upgraded { // an earlier release has not recorded its topics
		contents, err := r.Cluster.Contents(context.Background(), topic)
		if err != nil {
			return err
		}
		finding := r.searchEarlier(contents[topic].Extents, targets)
		for i := 0; finding != "" && i < len(targets); i++ {
			r.doubt(targets[i], "the topic "+topic+" "+finding+reloadCures)
		}
	}
	r.Topics[topic], r.encoded = true, nil
	return nil
}

// searchEarlier returns an empty text only if some extents are known to have no committed message for the targets.
func (r *Reconciler) searchEarlier(extents []readback.Extent, targets []string) (finding string) {
	ctx, stop := context.WithTimeout(context.Background(), searchTime)
	defer stop()
	err := r.Cluster.ReadExtents(ctx, extents, func(page []readback.Message, _ readback.Extent) {
		for _, m := range page {
			if name, _ := parseKey(string(m.Key)); slices.Contains(targets, name) {
				finding = "had messages before this job, whose snapshot repeats their rows"
				stop()
			}
		}
	})
	if finding == "" && err != nil {
		return "was not empty, and could not be searched for earlier messages of this table (" + err.Error() + ")"
	}
	return finding
}

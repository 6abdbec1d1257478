package reconcile

import (
	"errors"
	"maps"
	"slices"

	"github.com/weirstream/weir/connectors/internal/readback"
	"github.com/weirstream/weir/connectors/internal/replica"
)

// This file handles topics that no longer take a table's messages.
//
// A deleted topic may be created again under its name, without the earlier messages. To notice that, the Reconciler
// records the readback.Identity of each topic that a table writes (Identify), and the writer compares it with the
// brokers' current answer (Deleted). When the writer stops a table for that or another refusal, Abandon gives up the
// table's copies.

// Writes reports whether a table is recorded as writing to a topic. Identify records that.
func (r *Reconciler) Writes(table uint64, topic string) bool {
	_, known := r.Identities[table][topic]
	return known
}

// MayHaveWritten reports whether any topic may have messages of a table. It is always true for a job that began in an
// earlier release, which has not recorded that.
func (r *Reconciler) MayHaveWritten(table uint64) bool {
	return len(r.Identities[table]) > 0 || r.Upgraded
}

// Written returns the topics of all tables that have had rows, in any order and with repetitions.
func (r *Reconciler) Written() (topics []string) {
	for _, ofTable := range r.Identities {
		topics = slices.AppendSeq(topics, maps.Keys(ofTable))
	}
	return topics
}

// Deleted reports whether the topic that has the messages of a table seems gone; see readback.Identity.Succeeds.
func (r *Reconciler) Deleted(table uint64, topic string, now readback.Identity) bool {
	return now.Succeeds(r.Identities[table][topic])
}

// Identify records that a table writes to a topic, and the topic's present identity. An identity without an ID does not
// replace a recorded one.
func (r *Reconciler) Identify(table uint64, topic string, now readback.Identity) {
	earlier, known := r.Identities[table][topic]
	if r.Identities[table] == nil {
		r.Identities[table] = map[string]readback.Identity{}
	}
	if !known || now.ID != "" && now != earlier {
		r.Identities[table][topic], r.encoded = now, nil
	}
}

// Abandon gives up the copies of a table, because a topic has refused its messages.
func (r *Reconciler) Abandon(table uint64) {
	r.changed()
	for _, name := range r.routes[table] {
		if p := r.Repairs[name]; p != nil && !r.sweeps(p) { // the next round finds out what is left of the topic
			p.findings = findings{Rekeyed: p.Rekeyed}
		}
		if r.copyOf(table, name) != nil {
			r.giveUp(table, name)
			r.doubt(name, r.Targets[name].Tables[table]+" was stopped before a new copy had corrected them"+reloadCures)
		}
	}
	if r.Round != nil { // the reader would wait for a deleted topic
		r.Close()
		repairs := slices.Collect(maps.Values(r.Repairs))
		r.Round.Unread = slices.DeleteFunc(r.Round.Unread, func(e readback.Extent) bool {
			return !slices.ContainsFunc(repairs, func(p *repair) bool { return p.Round != 0 && p.Topic == e.Topic })
		})
	}
}

// failed handles an error in writing a target's corrections, by calling Config.Failed for each table that has a copy in the repair.
func (r *Reconciler) failed(name string, cause error) error {
	if len(r.Repairs[name].Copies) == 0 {
		if !errors.As(cause, new(replica.Refusal)) {
			return cause
		}
		r.discard(name) // the topic does not take the retractions either
		return nil
	}
	for _, id := range slices.Sorted(maps.Keys(r.Repairs[name].Copies)) {
		if err := r.Failed(&replica.Table{ID: id, Source: r.Targets[name].Tables[id]}, cause); err != nil {
			return err
		}
	}
	return nil
}

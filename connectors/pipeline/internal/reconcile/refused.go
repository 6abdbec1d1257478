package reconcile

import (
	"maps"
	"slices"

	"github.com/weirstream/weir/connectors/internal/readback"
	"github.com/weirstream/weir/connectors/internal/replica"
)

// This file notices a topic that was deleted, and ends the repairs of tables whose messages are refused.

// Writes reports whether Deleted has been called for a table and a topic since the table's last copy began.
func (r *Reconciler) Writes(table uint64, topic string) bool {
	_, known := r.Identities[table][topic]
	return known
}

// Deleted reports whether the topic that has the messages of a table is gone. Otherwise it records the topic's present identity.
func (r *Reconciler) Deleted(table uint64, topic string, now readback.Identity) bool {
	earlier, known := r.Identities[table][topic]
	if now.Succeeds(earlier) {
		return true
	}
	if r.Identities[table] == nil {
		r.Identities[table] = map[string]readback.Identity{}
	}
	if !known || now.ID != "" && now != earlier {
		r.Identities[table][topic], r.encoded = now, nil
	}
	return false
}

// Abandon ends the repairs of a table's targets, because a topic has refused its messages.
func (r *Reconciler) Abandon(table uint64) {
	r.changed()
	for _, name := range r.routes[table] {
		if r.Repairing(name) {
			delete(r.Repairs, name)
			r.Garbage = true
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

// failed passes the error of a target's corrections on for each of its copies.
func (r *Reconciler) failed(name string, cause error) error {
	for _, id := range slices.Sorted(maps.Keys(r.Repairs[name].Copies)) {
		if err := r.Failed(&replica.Table{ID: id, Source: r.Targets[name].Tables[id]}, cause); err != nil {
			return err
		}
	}
	return nil
}

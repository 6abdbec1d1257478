package reconcile

import (
	"context"
	"encoding/binary"
	"maps"
	"slices"

	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state/keyed"
)

// A round completes the repairs whose copies have all caught up. It advances in small calls of Step, between which the writer keeps writing
// logged changes.
//
// beginRound notes the end offsets of the topics. The stage reading adds up the messages before those offsets (reader.go). Two sweeps over
// the entries follow: the stage deleting corrects the keys that the tables no longer have, and the stage correcting handles the rest.
// endRound records a doubt for each target that could not be corrected completely.
//
// Sweeps also delete the entries of repairs that were given up. A round may run for that purpose alone.

// Busy reports whether Step has work, now or later.
func (r *Reconciler) Busy() bool { return r.Entries != nil && (r.due || r.Round != nil) }

// Step handles up to about a thousand keys. It reports whether it could continue at once.
func (r *Reconciler) Step() (more bool, _ error) {
	if !r.Busy() {
		return false, nil
	}
	r.encoded = nil
	defer r.Entries.store.Trim()
	switch {
	case r.Round == nil:
		r.due = false
		return true, r.beginRound()
	case r.Round.Stage == reading:
		return r.read()
	}
	return true, r.sweep()
}

// sweeps reports whether the entries of a repair are being turned into corrections.
func (r *Reconciler) sweeps(p *repair) bool { return p.Round != 0 && r.Round.Stage != reading }

// beginRound notes where the topics of the ready repairs end. Nothing is written meanwhile, so each message is either read back or noted.
func (r *Reconciler) beginRound() error {
	ready := map[string][]*repair{} // by topic
	for _, p := range r.Repairs {
		if !slices.ContainsFunc(slices.Collect(maps.Values(p.Copies)), func(c *tableCopy) bool { return !c.CaughtUp }) {
			ready[p.Topic] = append(ready[p.Topic], p)
		}
	}
	if len(ready) == 0 {
		if r.Garbage {
			r.Round, r.Garbage = &round{Number: r.nextNumber(), Stage: correcting}, false
		}
		return nil
	}
	if err := r.Drain(); err != nil {
		return err
	}
	contents, err := r.Cluster.Contents(context.Background(), slices.Collect(maps.Keys(ready))...)
	if err != nil {
		return err
	}
	r.Round, r.Garbage = &round{Number: r.nextNumber()}, false
	for topic, repairs := range ready {
		c := contents[topic]
		r.Round.Unread = append(r.Round.Unread, c.Extents...)
		for _, p := range repairs {
			p.Round, p.Compacted, p.Unknown = r.Round.Number, c.Compacted, c.Incomplete
			if c.Compacted && len(p.Table.Key) == 0 {
				p.Unknown = "it is compacted, and the table has no key"
			}
		}
	}
	return nil
}

// corrector writes the corrections of one repair.
type corrector struct {
	*repair
	keeps   bool       // rows that the tables lack stay
	keys    [][]string // those of the index
	mixed   bool       // the target has several tables and has had several keys, so Table does not tell which key is the present one
	entries *Entries
	write   func(key string, c Change) error
}

// correctorOf returns the corrector of a target, and decides whether that may delete rows.
//
// It may not if the repair is Partial, because a row that the copies lack may then belong to another table or source.
// Nor may it if the target is meant to keep rows that the source has lost. A job from an earlier release has not
// recorded whether it ignored a truncate or a drop. If its policy ignores them, it therefore keeps rows unless a user
// has requested the copy.
func (r *Reconciler) correctorOf(name string) (_ *corrector, err error) {
	p, t := r.Repairs[name], r.Targets[name]
	p.Partial = p.Partial || len(p.Copies) == 0
	for id := range t.Tables {
		p.Partial = p.Partial || p.Foreign || p.Unmarked || p.Copies[id] == nil || p.Copies[id].Spent || p.Copies[id].Incomplete
	}
	unrecorded := r.Upgraded && !p.Requested && (r.ignores(replica.TruncateTable) || r.ignores(replica.DropTable))
	c := &corrector{repair: p, keeps: t.Keeps || p.Table.SoftDeletes || unrecorded, keys: r.indexedKeys(t), entries: r.Entries}
	c.mixed = len(t.Tables) > 1 && len(t.Keys) > 1
	c.write, err = r.Corrector(&p.Table)
	return c, err
}

// sweep visits the next batch of entries, writes their corrections, and advances the stage when the scan is complete.
// It removes each entry that it has corrected. So the position of the scan need not be in checkpoints, and a restored
// job scans from the start.
func (r *Reconciler) sweep() (err error) {
	names, correctors := map[uint64]string{}, map[string]*corrector{}
	for name, p := range r.Repairs {
		names[p.Number] = name
	}
	var done bool
	var ids []string // they are visited after the scan, during which the index must not be read
	var entries []entry
	r.scanAt, done = r.Entries.table.Read(r.scanAt, keyed.BatchKeys, func(id *string, e *entry) bool {
		ids, entries = append(ids, *id), append(entries, *e)
		return true
	})
	for i, id := range ids {
		name, pending := names[binary.BigEndian.Uint64([]byte(id[:numberBytes]))]
		if pending && r.Repairs[name].Round != 0 && id[numberBytes] != ofIndex {
			if correctors[name] == nil {
				correctors[name], err = r.correctorOf(name)
			}
			if err == nil {
				pending, err = correctors[name].visit(id[numberBytes:], entries[i], r.Round.Stage)
			}
		}
		if !pending {
			r.Entries.table.Delete(flow.HashString(id), &id)
		}
		if err != nil {
			r.scanAt = 0
			return r.failed(name, err)
		}
	}
	switch {
	case !done:
	case r.Round.Stage == deleting:
		r.Round.Stage, r.scanAt = correcting, 0
	case slices.ContainsFunc(slices.Collect(maps.Values(r.Repairs)), func(p *repair) bool { return p.Round != 0 && p.Entries > 0 }):
		r.scanAt = 0 // a scan misses the entries that changes bring from the disk into memory
	default:
		r.endRound()
	}
	return nil
}

// visit writes the corrections of an entry. id is the entry's key without the repair's number. It reports pending, and
// writes nothing, if the entry must wait for a later stage.
func (c *corrector) visit(id string, e entry, s stage) (pending bool, err error) {
	c.refresh(&e)
	if s == deleting && len(e.Present) > 0 {
		return true, nil
	}
	c.Entries--
	key := ""
	if id[0] == ofKey {
		key = id[1:]
	}
	before := c.Corrections
	emit := func(change Change) {
		if err == nil {
			c.Corrections, err = c.Corrections+1, c.write(key, change)
		}
	}
	have := c.retractAdvances(&e, emit)
	c.correct(have, e.Present, key, emit)
	if c.Requested && key != "" && c.Corrections == before { // the user may want to fill a consumer, or to renew rows before they expire
		repeat(e.Present, emit)
	}
	c.Rekeyed = c.Rekeyed || s == deleting && c.Corrections > before && c.mayBeEarlier(key)
	return false, err
}

// correct emits the corrections for one entry. have is the effect of the topic's messages, and want has the tables'
// rows. The first case that applies decides:
//
//   - If the tables lack the row, and the repair may not delete, the row stays, unless it has got another key.
//   - If the topic's sum is unknown, a difference could be wrong. A wanted row is then written as an update with equal
//     old and new rows. That changes no sum, but corrects the readers that keep the last message of each key. An
//     unwanted last row is deleted.
//   - If the repair is Partial, and the topic has rows for the entry, they may come from another table. The wanted rows
//     that the topic lacks are written as such updates too.
//   - Otherwise the difference is written: by row if there is no key, for only the last message if old rows cannot be
//     matched, and else for both kinds of reader.
func (c *corrector) correct(have tally, want bag, key string, emit func(Change)) {
	empty, stays := len(have.Sum) == 0 && have.Last == "", false
	if len(want) == 0 && (c.Partial || c.keeps) {
		want, stays = c.keptRows(key, have)
		c.Kept = c.Kept || stays && !empty || len(want) > 0
	}
	switch {
	case stays:
	case c.Unknown != "" && len(want) == 0:
		correctLast(have.Last, nil, emit)
	case c.Unknown != "":
		repeat(want, emit)
	case c.Partial && !empty:
		repeat(want.without(func(row counted) bool { return have.Sum.has(row.Row) }), emit)
	case key == "":
		correctRow(have.Sum, want, emit)
	case c.ByKey || c.Compacted:
		correctLast(have.Last, want, emit)
	default:
		if c.Rekeyed && len(want) > 0 { // a reader that still goes by the earlier key may have lost the row
			have.Last = ""
		}
		correctKey(have, want, emit)
	}
}

// endRound removes the repairs of the round, and records a doubt for each target that could not be corrected
// completely.
func (r *Reconciler) endRound() {
	for name, p := range r.Repairs {
		switch {
		case p.Round == 0:
			continue
		case len(p.Copies) == 0: // the target keeps the doubt about the copy that was given up
		case p.Unknown != "":
			r.doubt(name, "a new copy could not be compared with the topic "+p.Topic+", because "+p.Unknown+"; its rows were written as "+
				"updates with equal old and new rows; once the topic can be read from its first message, or has been created again, run")
		case p.Foreign:
			r.doubt(name, "a new copy has deleted nothing, because they include those of another database, or of this one under an address "+
				"that the job has not had; route the table to a name of its own, and run")
		case p.Unmarked:
			r.doubt(name, "a new copy has deleted nothing, because some come from an earlier release or another program; if all of them "+
				"are about this table, run")
		case p.Partial:
			r.doubt(name, "only some of its tables were copied again, or a filter depends on the time, so the copy has deleted nothing"+
				reloadCures)
		case p.Doubled:
			r.doubt(name, "a key of new columns has replaced the columns of the earlier key, so rows may count twice: those under the earlier "+
				"key cannot be told from the rows that an ignored truncate.table or drop.table has left; to delete both, run")
		case p.Kept && !p.Table.SoftDeletes:
			r.doubt(name, "they include rows that the source no longer has, because truncate.table or drop.table is not applied"+reloadCures)
		}
		if t := r.Targets[name]; t.Doubt == "" && len(t.Tables) == 1 && len(p.Copies) == 1 {
			t.Keys = [][]string{keyNames(&p.Table)}
		}
		r.Garbage = r.Garbage || p.Indexed
		r.Log.Info("a new copy has been compared with its topic", "target", name, "topic", p.Topic, "corrections", p.Corrections)
		delete(r.Repairs, name)
	}
	r.Round, r.scanAt, r.due = nil, 0, true
}

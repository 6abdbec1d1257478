package reconcile

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/connectors/internal/readback"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/keyed"
)

// This file has the calls by which the sink's writer reports tables and their changes.
//
// A target is the set of messages whose keys have one table name. Several source tables may be routed to a target, and several targets may
// share a topic. A repair compares one target with new copies of its tables, and keeps an entry for each key (entry.go). A doubt is a
// warning in the job's status that a target's messages may not add up to its tables.
//
// The writer calls Announce for each table. Reload begins a repair, and Note then collects the rows of the copy and the logged changes.
// After CaughtUp, calls of Step read the topic back and write the corrections (round.go).

// Entries is the keyed state of a Reconciler. It is empty unless a table is being copied again.
type Entries struct {
	store *keyed.Store
	table *state.Table[string, entry]
}

// OpenEntries restores the Entries of an operator.
func OpenEntries(store *keyed.Store) (*Entries, error) {
	key, err := codec.KeyFor[string]()
	if err != nil {
		return nil, err
	}
	table, err := keyed.OpenTable(store, "compared-rows", key, codec.MustFor[entry]())
	return &Entries{store, table}, err
}

// Config connects a Reconciler to its writer.
type Config struct {
	Entries *Entries // without them, Reload must not be called
	Cluster readback.Topics
	Log     *slog.Logger
	Policy  replica.Policy
	Source  string // the readback.SourceHeader of the messages
	// Drain waits until the brokers have all messages that were written.
	Drain func() error
	// Corrector returns a function that writes to the only target of a table. The key is empty for a row without one.
	Corrector func(t *replica.Table) (func(key string, c Change) error, error)
	// Failed gets the errors of Corrector. It returns them, or stops the table and calls Abandon.
	Failed func(t *replica.Table, err error) error
}

// Reconciler follows the tables and the messages of one writer, on its goroutine.
type Reconciler struct {
	Config
	record
	routes  map[uint64][]string // the targets of each table
	encoded []byte              // record as a state; nil after a change
	due     bool                // a round may be ready to begin
	reader  *reader             // nil unless the topics are being read
	scanAt  int
}

// Open restores a Reconciler from the checkpointed states of its writer. It also returns the states that are not a Reconciler's.
func Open(c Config, states [][]byte) (_ *Reconciler, others [][]byte, _ error) {
	r := &Reconciler{Config: c, routes: map[uint64][]string{}, due: true}
	r.Targets, r.Repairs, r.Topics = map[string]*target{}, map[string]*repair{}, map[string]bool{}
	r.Identities = map[uint64]map[string]readback.Identity{}
	for _, s := range states {
		own, err := r.decode(s)
		if err != nil {
			return nil, nil, fmt.Errorf("the repairs in the sink's state: %w", err)
		} else if !own {
			others = append(others, s)
		}
	}
	if !slices.Contains(r.Sources, c.Source) {
		r.Sources = append(r.Sources, c.Source)
	}
	r.Upgraded = r.Upgraded || len(states) > 0 && len(others) == len(states)
	for name, t := range r.Targets {
		for id := range t.Tables {
			r.routes[id] = append(r.routes[id], name)
		}
	}
	return r, others, nil
}

// State encodes the record, which the writer adds to its states in a checkpoint. The entries are saved separately, as keyed state.
func (r *Reconciler) State() []byte {
	if r.encoded == nil {
		body, _ := json.Marshal(r.record) // it has only strings, numbers and collections of those
		r.encoded = append([]byte(replica.RepairsPrefix), body...)
	}
	return r.encoded
}

func (r *Reconciler) changed() { r.encoded, r.due = nil, true }

// ignores reports whether the user wants the targets to keep the rows that a kind of change removes.
func (r *Reconciler) ignores(c replica.Change) bool {
	applies, err := r.Policy.Applies(c, "")
	return !applies && err == nil
}

// reloadCures ends a target.Doubt that a requested copy removes.
const reloadCures = "; to correct them, run"

// doubt records why a target's messages may not add up. The warning appends a reload command to the reason, which must lead up to it.
func (r *Reconciler) doubt(name, reason string) {
	t := r.Targets[name]
	t.Doubt = reason
	if len(t.Tables) > 0 {
		r.Log.Warn(t.warning(name))
	}
}

// Announce takes the targets of a table, and the columns of its messages.
func (r *Reconciler) Announce(t *replica.Shown) {
	r.changed()
	var names []string
	before := r.routes[t.ID]
	for _, to := range t.Targets {
		name := to.String()
		if r.Targets[name] == nil {
			r.Targets[name] = &target{Tables: map[uint64]string{}}
		}
		r.Targets[name].Tables[t.ID], names = t.Source, append(names, name)
		r.Targets[name].recordKey(keyNames(&t.Table))
		if before != nil && !slices.Contains(before, name) {
			r.Targets[name].Doubt = "the earlier messages of " + t.Source + " have another name" + reloadCures
		}
		if p := r.Repairs[name]; p != nil && p.Copies[t.ID] != nil {
			if p.Table.ID == t.ID && !slices.Equal(keyNames(&p.Table), keyNames(&t.Table)) { // a new copy ends the doubt
				r.Targets[name].Doubt = "the key of " + t.Source + " has changed while it was copied" + reloadCures
			}
			p.describe(t, to)
		}
	}
	for _, name := range before {
		if !slices.Contains(names, name) {
			r.leave(t.ID, name)
		}
	}
	r.routes[t.ID] = names
}

func keyNames(t *replica.Table) (names []string) {
	for _, at := range t.Key {
		names = append(names, t.Columns[at].Name)
	}
	return names
}

func (p *repair) describe(t *replica.Shown, to replica.Name) {
	soft := p.Table.SoftDeletes || t.SoftDeletes
	p.Table, p.Derived = t.Table, append(keyNames(&t.Table), t.Computed()...)
	p.Table.Targets, p.Table.SoftDeletes = []replica.Name{to}, soft
}

// leave removes a dropped or renamed table from a target. The table's messages stay in the topic, so the target gets a doubt.
func (r *Reconciler) leave(table uint64, name string) {
	t := r.Targets[name]
	source := t.Tables[table]
	delete(t.Tables, table)
	t.Keeps = t.Keeps || r.ignores(replica.DropTable)
	r.doubt(name, "they include the rows of a table "+source+" that was dropped or renamed"+reloadCures)
	r.giveUp(table, name)
}

// giveUp forgets the copy of a table for one target.
func (r *Reconciler) giveUp(table uint64, name string) {
	p := r.Repairs[name]
	if p == nil {
		return
	}
	delete(p.Copies, table)
	p.Requested = p.Requested && len(p.Copies) > 0
	if len(p.Copies) == 0 && !p.Advanced {
		r.discard(name)
	}
}

// discard ends a repair without further corrections.
func (r *Reconciler) discard(name string) {
	delete(r.Repairs, name)
	r.Garbage = true
}

// Drop forgets a table.
func (r *Reconciler) Drop(table uint64) {
	r.changed()
	for _, name := range r.routes[table] {
		r.leave(table, name)
	}
	delete(r.routes, table)
	delete(r.Identities, table)
}

// Truncate notes that a table has lost rows which its targets keep.
func (r *Reconciler) Truncate(t *replica.Table) {
	r.changed()
	for _, name := range r.routes[t.ID] {
		r.Targets[name].Keeps = r.Targets[name].Keeps || r.ignores(replica.TruncateTable)
		r.doubt(name, t.Source+" was truncated or has lost a partition, and the sink has not applied that"+reloadCures)
	}
}

// Uncopied notes that a table may differ from its messages, and that no complete copy of it is coming.
func (r *Reconciler) Uncopied(table uint64) {
	r.changed()
	for _, name := range r.routes[table] {
		r.doubt(name, r.Targets[name].Tables[table]+" may have changed without a message, and was not copied again, because it has no key "+
			"or is stopped"+reloadCures)
		if c := r.copyOf(table, name); c != nil && !c.CaughtUp {
			r.giveUp(table, name)
		}
	}
}

func (r *Reconciler) copyOf(table uint64, name string) *tableCopy {
	if p := r.Repairs[name]; p != nil {
		return p.Copies[table]
	}
	return nil
}

// Reload begins a new copy of an announced table for one of its targets.
func (r *Reconciler) Reload(b *replica.Batch, t *replica.Shown, to replica.Name, topic string) {
	r.changed()
	if r.Writes(t.ID, topic) { // the copy also fills a topic that was created again
		r.Identities[t.ID][topic] = readback.Identity{}
	}
	p := r.Repairs[to.String()]
	if p == nil {
		p = &repair{Number: r.nextNumber(), Copies: map[uint64]*tableCopy{}}
		r.Repairs[to.String()] = p
	}
	for _, c := range p.Copies {
		c.Spent = c.Spent || r.sweeps(p)
	}
	p.Copies[t.ID], p.findings = &tableCopy{Number: r.nextNumber(), Incomplete: b.Incomplete}, findings{Rekeyed: p.Rekeyed}
	p.Topic, p.Requested, p.ByKey = topic, p.Requested || b.Group != "", p.ByKey || b.ByKey
	p.describe(t, to)
	known := r.Targets[to.String()]
	known.Doubt, known.Keeps = "", known.Keeps && b.Group == ""
	known.Claimed = known.Claimed || b.Group != ""
}

// CaughtUp notes that the log has been replayed past the copy of a table.
func (r *Reconciler) CaughtUp(table uint64) {
	r.changed()
	for _, name := range r.routes[table] {
		if c := r.copyOf(table, name); c != nil {
			c.CaughtUp = true
		}
	}
}

// Repairing reports whether Note must get the changes for a target.
func (r *Reconciler) Repairing(name string) bool { return r.Repairs[name] != nil }

// Note takes a change of a table, or a row of its copy as an insert. The key is empty if the table has none. written says that the target
// gets it as a message.
func (r *Reconciler) Note(table uint64, name, key string, c Change, written bool) {
	p := r.Repairs[name]
	if own := p.Copies[table]; own != nil && !written {
		r.index(name, key, c, own.Number)
	}
	r.update(p, key, c, func(e *entry, c Change) {
		if own := p.Copies[table]; own != nil {
			if key == "" {
				e.Present = e.Present.plus(counted{c.Before, -1, own.Number})
			} else {
				e.Present = e.Present.without(func(old counted) bool { return old.Copy == own.Number })
			}
			e.Present = e.Present.plus(counted{c.After, 1, own.Number})
		}
		if written {
			p.noteWritten(e, key, c)
		}
	})
}

// add adds a message to a tally. A message with a key replaces all earlier rows of that key if its old row cannot be subtracted reliably,
// as in a compacted topic, or in a delete that has only the key.
func (p *repair) add(t *tally, key string, c Change) {
	switch {
	case key == "":
	case p.ByKey || p.Compacted || p.Unknown != "":
		c.Replaces = true
	case c.After == "" && len(p.Table.Key) < len(p.Table.Columns) && !t.Sum.has(c.Before):
		c.Replaces = hasOnlyKey(c.Before, key, p.Derived)
	}
	t.add(c)
	if key == "" {
		t.Last = ""
	}
}

// The key of an entry has the number of its repair, one of these bytes, and the key of the messages, the canonical row, or the values in
// an index.
const (
	ofKey, ofRow, ofIndex = 'k', 'r', 'i'
	numberBytes           = 8
)

func (p *repair) entryID(kind byte, text string) string {
	return string(append(binary.BigEndian.AppendUint64(nil, p.Number), kind)) + text
}

// update calls apply for each entry that a change concerns, with its part of the change.
func (r *Reconciler) update(p *repair, key string, c Change, apply func(*entry, Change)) {
	r.encoded = nil
	one := func(kind byte, text string, c Change) {
		id := p.entryID(kind, text)
		hash := flow.HashString(id)
		if r.sweeps(p) && r.Entries.table.Get(hash, &id) == nil { // it has been corrected, or needs no correction
			return
		}
		e, fresh := r.Entries.table.Upsert(hash, &id)
		if fresh {
			p.Entries++
		}
		p.refresh(e)
		apply(e, c)
		if len(e.Present)+len(e.Read.Sum)+len(e.Advanced) == 0 && e.Read.Last == "" && !e.Written.Any {
			r.Entries.table.Delete(hash, &id)
			p.Entries--
		}
	}
	if key != "" {
		one(ofKey, key, c)
		return
	}
	if c.Before != "" {
		one(ofRow, canonical(c.Before), Change{Before: c.Before})
	}
	if c.After != "" {
		one(ofRow, canonical(c.After), Change{After: c.After})
	}
}

// refresh removes what earlier copies and rounds have left in an entry.
func (p *repair) refresh(e *entry) {
	if e.Round != p.Round {
		e.Round, e.Read, e.Written = p.Round, tally{}, tally{}
	}
	e.Present = e.Present.without(func(row counted) bool { return !p.hasCopy(row.Copy) })
}

// hasCopy reports whether a copy is the newest one of its table.
func (p *repair) hasCopy(number uint64) bool {
	for _, c := range p.Copies {
		if c.Number == number {
			return true
		}
	}
	return false
}

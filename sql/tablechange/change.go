package tablechange

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/plan"
)

// Change is the effect of one statement. The leader stores it as JSON while it is in progress.
type Change struct {
	// Subject is the table that the statement names, as catalog.database.table.
	Subject string `json:"subject"`
	// Was and Next are the dataflow before and after. Both are nil for a table that has a job of its own afterwards.
	Was  *catalog.Dataflow `json:"was,omitempty"`
	Next *catalog.Dataflow `json:"next,omitempty"`
	// Ends are the jobs that end. The new one resumes from the last checkpoint of the first, unless FromScratch is set.
	Ends        []Job `json:"ends,omitempty"`
	FromScratch bool  `json:"from-scratch,omitempty"`
	// Captures says that the new job reads a further table through a replication slot.
	Captures bool `json:"captures,omitempty"`
	// Bounded says that the new job runs to its end before the entry is written. Its table is in no dataflow.
	Bounded bool `json:"bounded,omitempty"`
	// Renames is set for a statement that only renames tables. Without Next, each is alone in its job, which goes on.
	Renames catalog.Renames `json:"renames,omitempty"`
	// Releases are inputs whose replication slots are dropped afterwards, unless another table reads them.
	Releases []catalog.Input `json:"releases,omitempty"`
	// Storage is the path of the table in an external catalog that is dropped afterwards; nil for none.
	Storage []string `json:"storage,omitempty"`
}

// Job is the id of a job, and the table that it is named after.
type Job struct {
	Table string `json:"table"`
	Job   string `json:"job"`
}

// Entries are the tables of a Change by name. A new one is not Stored, and a dropped one has no draft.
type Entries struct{ Stored, Drafts map[string]*catalog.Entry }

// Object is a key of the catalog, with the text that it has and its draft. Empty texts stand for none.
type Object struct{ Key, Stored, Draft string }

// Objects encodes the entries. The drafts leave out the dataflow, which the Change has once.
func (all Entries) Objects() (objects []Object) {
	either := map[string]*catalog.Entry{}
	maps.Copy(either, all.Stored)
	maps.Copy(either, all.Drafts)
	for _, name := range slices.Sorted(maps.Keys(either)) {
		o, stored, draft := Object{Key: either[name].Key()}, all.Stored[name], all.Drafts[name]
		if stored != nil {
			o.Stored = stored.Text
		}
		if draft != nil {
			m := *draft.Materialized
			m.Dataflow = nil
			o.Draft = draft.With(m).Text
		}
		objects = append(objects, o)
	}
	return objects
}

// Decode reads objects, and checks that they are those of the change.
func (c *Change) Decode(objects []Object) (Entries, error) {
	all := Entries{map[string]*catalog.Entry{}, map[string]*catalog.Entry{}}
	read := func(into map[string]*catalog.Entry, key, text string) error {
		e, err := catalog.ReadMaterialized(key, text)
		if e != nil {
			into[e.Name()] = e
		}
		return err
	}
	for _, o := range objects {
		if err := errors.Join(read(all.Stored, o.Key, o.Stored), read(all.Drafts, o.Key, o.Draft)); err != nil {
			return all, err
		}
	}
	maps.DeleteFunc(all.Stored, func(_ string, e *catalog.Entry) bool { return e.IsQueued() }) // it has no job and no rows, like a new one
	switch {
	case !c.ownsLeftovers(all):
		return all, fmt.Errorf("the change of %.256s would drop a replication slot or a table that is not its own", c.Subject)
	case c.Renames != nil && !c.onlyRenames(all):
		return all, fmt.Errorf("the change of %.256s does not have the tables that it renames", c.Subject)
	case c.Was == nil && c.Next == nil && (len(objects) == 1 || c.Renames != nil):
		return all, nil
	case c.Bounded:
		return all, fmt.Errorf("the change of %.256s computes more than one table", c.Subject)
	case c.Was == nil || c.Next == nil || len(c.Next.Members) != len(all.Drafts) || !hasAll(all.Stored, c.Was) || !hasAll(all.Drafts, c.Next):
		return all, fmt.Errorf("the change of %.256s does not have the definitions of its tables", c.Subject)
	}
	for _, m := range c.Was.Members { // the leader may have been interrupted while it switched to new rows
		all.Stored[m.Name] = all.Stored[m.Name].Thawed(all.Stored[c.Was.Members[0].Name])
	}
	return all, nil
}

// ownsLeftovers reports whether Releases and Storage belong to the stored tables, for which the user's rights are checked.
func (c *Change) ownsLeftovers(all Entries) bool {
	var own []plan.Slot
	for _, e := range all.Stored {
		own = append(own, SlotsOf(e)...)
	}
	for _, in := range c.Releases {
		if slices.ContainsFunc(in.Slots, func(slot plan.Slot) bool { return !slices.Contains(own, slot) }) {
			return false
		}
	}
	e := all.Stored[c.Subject]
	return c.Storage == nil || e != nil && e.Materialized.External && len(all.Drafts) == 0 && slices.Equal(e.Path, c.Storage)
}

// onlyRenames reports whether the drafts have the keys that the stored tables get by Renames.
func (c *Change) onlyRenames(all Entries) bool {
	found, renamed := map[string]bool{}, 0
	for name, e := range all.Stored {
		path := e.Path
		if c.Renames[name] != nil {
			path, renamed = c.Renames[name], renamed+1
		}
		draft := all.Drafts[c.Renames.Name(name)]
		if draft == nil || !slices.Equal(draft.Path, path) || found[draft.Key()] {
			return false
		}
		found[draft.Key()] = true
	}
	return len(found) == len(all.Drafts) && renamed == len(c.Renames) && !c.Bounded
}

func hasAll(entries map[string]*catalog.Entry, d *catalog.Dataflow) bool {
	return !slices.ContainsFunc(d.Members, func(m catalog.Member) bool { return entries[m.Name] == nil })
}

// SlotsOf lists the replication slots that a table reads.
func SlotsOf(e *catalog.Entry) (slots []plan.Slot) {
	for _, in := range e.Materialized.Inputs {
		slots = append(slots, in.Slots...)
	}
	return slots
}

// NewSlots lists the replication slots that only the drafts read.
func (all Entries) NewSlots() (slots []plan.Slot) {
	known := map[plan.Slot]bool{}
	for _, e := range all.Stored {
		for _, slot := range SlotsOf(e) {
			known[slot] = true
		}
	}
	for _, name := range slices.Sorted(maps.Keys(all.Drafts)) {
		for _, slot := range SlotsOf(all.Drafts[name]) {
			if !known[slot] {
				known[slot], slots = true, append(slots, slot)
			}
		}
	}
	return slots
}

// holding returns those of the jobs whose directory contains the given checkpoint location.
func holding(jobs []string, checkpoint string) []string {
	return slices.DeleteFunc(slices.Clone(jobs), func(job string) bool { return !strings.Contains(checkpoint, job+"/") })
}

// Revert returns the description of a stored table after the job old has been started again as job. It reports false if the
// table does not name old as its job or as that of its dataflow.
func Revert(e *catalog.Entry, old, job string) (m catalog.Materialized, changed bool) {
	continued := func(jobs []string) []string {
		if len(jobs) == 0 || jobs[len(jobs)-1] != old {
			return jobs
		}
		changed = true
		return append(slices.Clone(jobs), job) // the next statement deletes the checkpoints of the others
	}
	m = *e.Materialized
	if e.IsAttached() {
		m.Jobs = continued(m.Jobs)
	}
	if m.Dataflow != nil {
		m.Dataflow = new(*m.Dataflow)
		m.Dataflow.Jobs = continued(m.Dataflow.Jobs)
	}
	return m, changed
}

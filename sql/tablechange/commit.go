package tablechange

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/sql/catalog"
)

// This file completes the drafts of a change with what is known only when the old job has ended: which jobs have each table's checkpoints,
// and which rows queries get in the meantime.
//
// A member is a table of a dataflow. It is attached if the shared job refreshes it, and otherwise detached. While a table is filled again,
// queries get its previous rows (catalog.Previous) from a checkpoint of an earlier job. The dataflow is frozen while its other members are
// read from that checkpoint too, so that a query of several tables stays consistent.

// Rows describes a stored table by the last checkpoint of its job, which has ended.
type Rows struct {
	// Location is that of the checkpoint; "" if there is none.
	Location string
	// Filling says that the table is incomplete in it, and Lost why it cannot be read at all.
	Filling bool
	Lost    error
}

// Outcome is what has become of the jobs of a Change.
type Outcome struct {
	// Job is the id of the new one, and From its checkpoint. Either may be "".
	Job, From string
	// Now is the leader's time.
	Now time.Time
	// Rows fails if it cannot tell now.
	Rows func(stored *catalog.Entry) (Rows, error)
}

// commit is the state of Change.Commit.
type commit struct {
	*Change
	Outcome
	stored map[string]*catalog.Entry
	tables map[string]*catalog.Materialized // as they will be
	flow   catalog.Dataflow                 // likewise
	err    error
}

// Commit returns the next texts of the entries by their keys, with "" for a dropped table. unused are the jobs whose checkpoints
// no table needs then, each with every table that it may have kept.
func (c *Change) Commit(all Entries, o Outcome) (texts map[string]string, unused []Job, _ error) {
	x := &commit{Change: c, Outcome: o, stored: all.Stored, tables: map[string]*catalog.Materialized{}}
	for name, e := range all.Drafts {
		x.tables[name] = new(*e.Materialized)
	}
	drafts := maps.Clone(all.Drafts)
	switch {
	case c.Next != nil:
		x.sharedJob()
	case c.Renames == nil:
		x.ownJob()
	default: // the tables keep their authors, so nothing is taken from the drafts
		for _, e := range all.Stored {
			e = e.Renamed(c.Renames)
			drafts[e.Name()], x.tables[e.Name()] = e, e.Materialized
		}
	}
	texts, held := map[string]string{}, map[string]bool{}
	for name, m := range x.tables {
		texts[drafts[name].Key()] = drafts[name].With(*m).Text
		for _, job := range m.Held() {
			held[job] = true
		}
	}
	for _, name := range slices.Sorted(maps.Keys(all.Stored)) {
		e := all.Stored[name]
		if x.tables[name] == nil {
			texts[e.Key()] = ""
		}
		for _, job := range e.Materialized.Held() {
			if held[job] {
				continue
			}
			names := e.Materialized.StoredNames(name)
			if c.Was != nil && c.Was.Member(name) != nil && c.Was.Member(name).Detached { // it may have had no rows since its creation
				first := c.Was.Members[0].Name
				names = slices.Concat(names, all.Stored[first].Materialized.StoredNames(first))
			}
			for _, stored := range names {
				unused = append(unused, Job{stored, job})
			}
		}
	}
	return texts, unused, x.err
}

// ownJob completes the draft of a table that is in no dataflow.
func (x *commit) ownJob() {
	for name, m := range x.tables {
		if x.Bounded {
			m.Previous = nil
		} else if x.FromScratch && x.stored[name] != nil {
			m.Previous = x.lastRows(name)
		}
		m.Jobs, m.Head = append(holding(m.Jobs, x.From), x.Job), ""
	}
}

// sharedJob completes the dataflow, and the drafts of all its members.
func (x *commit) sharedJob() {
	x.flow = *x.Next
	x.flow.Members, x.flow.Generation = slices.Clone(x.flow.Members), x.Was.Generation+1
	x.flow.Changed = x.Now.UTC().Truncate(time.Second)
	attached := x.flow.Attached()
	if len(attached) == 0 {
		x.flow.Jobs = nil
	} else if x.Job != "" {
		x.flow.Jobs, x.flow.Head = append(holding(x.ancestors(), x.From), x.Job), attached[0].Name
	}
	if x.Renames == nil {
		x.keepRows()
	}
	for i := range x.flow.Members { // each follows those that it reads
		member := &x.flow.Members[i]
		m, was := x.tables[member.Name], x.Was.Member(member.Name)
		m.Dataflow, m.Head, member.StoredAs = &x.flow, "", strings.Join(m.StoredAs, ".")
		if !member.Detached || len(m.Jobs) == 0 {
			m.Jobs = x.jobsOf(m)
		}
		switch {
		case x.Renames != nil: // no member comes or goes
		case !member.Detached:
			m.Failure = ""
			if x.Captures && x.From != "" && was != nil && was.Scope == member.Scope {
				member.Filled = !x.isFilling(member.Name)
			}
		case was != nil && !was.Detached:
			x.detach(member, m)
		}
	}
}

// ancestors returns the jobs that may own the checkpoint from which the new job starts. After the catalog was restored from a backup, the
// owner may be a job that the catalog does not name.
func (x *commit) ancestors() []string {
	job, rest, _ := strings.Cut(x.From, "/")
	if strings.HasPrefix(rest, "chk-") && !slices.Contains(x.Was.Jobs, job) {
		return []string{job}
	}
	return x.Was.Jobs
}

// detach updates a member that leaves the shared job. Its Jobs are reduced to the job that owns its checkpoint. The stopped job may have
// completed no checkpoint, and the record of where that job started is not kept for ever.
//
// detach also notes whether the member is incomplete, because that depends on its inputs, which may change from now on.
func (x *commit) detach(member *catalog.Member, m *catalog.Materialized) {
	member.Partial = x.isFilling(member.Name)
	jobs := holding(m.Jobs, x.From)
	if len(jobs) > 0 {
		m.Jobs = jobs
	}
}

// jobsOf returns the jobs that have a member's checkpoints. These are the dataflow's jobs. If there are none, the member is detached from
// its creation on, and gets the jobs of a member that it reads.
func (x *commit) jobsOf(m *catalog.Materialized) []string {
	for _, in := range m.Inputs {
		if len(x.flow.Jobs) == 0 && in.Capture == "" && x.tables[in.From] != nil {
			return x.tables[in.From].Jobs
		}
	}
	return x.flow.Jobs
}

// keepRows decides which rows queries get of each attached member, until the leader switches all of them to the new job:
//
//   - A new table has no previous rows.
//   - A table that is filled again keeps the rows that queries got so far. They are Apart if they come from another job than the stopped
//     one, because the table joins the dataflow or was detached.
//   - If some previous rows are from the stopped job, the dataflow is frozen. The other members are then read from that checkpoint too, so
//     that a query of several sees them at one point of their input.
//   - If it was frozen already, the members keep the previous rows that they have.
func (x *commit) keepRows() {
	var others []string
	x.flow.Frozen = false
	for _, m := range x.flow.Attached() {
		old, was := x.stored[m.Name], x.Was.Member(m.Name)
		if old == nil {
			continue
		}
		p := old.Materialized.Previous
		if was == nil || was.RowsScope() != m.RowsScope() {
			p = x.lastRows(m.Name)
			if p != nil {
				p.Apart = p.Apart || was == nil || was.Detached
			}
		} else if p == nil {
			others = append(others, m.Name)
		}
		if x.Was.Frozen && old.Materialized.Previous == nil && was != nil && !was.Detached {
			p = nil // the table was added during the freeze, and no query has seen its rows
		}
		x.tables[m.Name].Previous = p
		x.flow.Frozen = x.flow.Frozen || p != nil && !p.Apart
	}
	if x.flow.Frozen && !x.Was.Frozen {
		for _, name := range others {
			x.tables[name].Previous = x.lastRows(name)
		}
	}
}

// lastRows returns the rows that queries get of a stored table; nil if it has no complete ones.
func (x *commit) lastRows(name string) *catalog.Previous {
	e := x.stored[name]
	if e.Materialized.External {
		return nil
	}
	rows, previous := x.rows(name), e.Materialized.Previous
	switch {
	case rows.Lost != nil: // previous rows that are lost would keep the leader from switching to the new ones
		return nil
	case previous != nil:
		return new(*previous)
	case rows.Location == "" || rows.Filling: // queries then wait for the new rows
		return nil
	}
	return e.RowsAt(rows.Location)
}

func (x *commit) isFilling(name string) bool {
	rows := x.rows(name)
	x.err = cmp.Or(x.err, rows.Lost)
	return rows.Filling
}

// rows describes a stored table as of its last checkpoint, and keeps the first error in x.err. It calls Outcome.Rows even after an error,
// because a table counts as damaged only when its own reads have failed for some time.
func (x *commit) rows(name string) Rows {
	rows, err := x.Rows(x.stored[name])
	x.err = cmp.Or(x.err, err)
	return rows
}

package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/internal/jobconfig"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/sql/internal/joinedit"
	"github.com/weirstream/weir/sql/internal/logical"
)

// Fate is what becomes of the state of a step in another version of its job.
type Fate string

// The fates.
const (
	Kept    Fate = "kept"
	Anew    Fate = "reset" // the operator still exists, but cannot read its old state
	New     Fate = "new"
	Dropped Fate = "dropped"
)

// Change is what becomes of one state.
type Change struct {
	Fate Fate
	// What says what the state is about.
	What string
	// Added are parts that begin empty, and Gone those that nobody asks for any more: aggregates of groups, or columns of rows.
	Added, Gone []string
	// Incomplete says that an input of an edited join lacks all its earlier rows.
	Incomplete bool `json:",omitempty"`
	// Replays says that an edited join emits its whole result again.
	Replays bool `json:",omitempty"`
	// Unsound says that the state is kept, but that the new version's retractions do not match it.
	Unsound bool `json:",omitempty"`
	// Mismatch is set if the state is kept, but would make the new version miss input. It is the note that says why.
	Mismatch string `json:",omitempty"`
	// Notes say which kept values are stale, and what else an edit of a join does to its state and to the job's sinks.
	Notes []string `json:",omitempty"`
}

// Changes is what becomes of all state of a job when another version takes over from its savepoint.
type Changes struct {
	Steps []Change
	// Names are the UIDs of steps that take over the state of one with another UID, by their own: see Job.Names. Further entries
	// say which rows an edited join takes over.
	Names map[string]string
	// Warning is set if keeping the state has a price.
	Warning string `json:",omitempty"`
}

// Replays reports whether a step emits its whole result again.
func (c *Changes) Replays() bool {
	return slices.ContainsFunc(c.Steps, func(s Change) bool { return s.Replays })
}

// Unsound names the state that is kept, although updates and deletes of earlier rows would then give wrong results.
func (c *Changes) Unsound() (names []string) {
	for _, s := range c.Steps {
		if s.Unsound {
			names = append(names, plainly(s.What))
		}
	}
	return names
}

// Mismatches says for each state that would make the new version miss input, why it would.
func (c *Changes) Mismatches() (reasons []string) {
	for _, s := range c.Steps {
		if s.Mismatch != "" {
			reasons = append(reasons, plainly(s.What+": "+s.Mismatch))
		}
	}
	return reasons
}

// Unread returns the columns that the old version of a job reads, and the new one does not read of the same table. Reading them still
// may keep the state that has them: see jobconfig.KeptColumns.
func Unread(old, now *jobgraph.Description) (columns []string) {
	has := stepsOf(now)
	for _, o := range stepsOf(old) {
		if at := slices.IndexFunc(has, func(s *step) bool { return s.base == o.base }); at >= 0 {
			columns = append(columns, without(o.origins.Reads, has[at].origins.Reads)...)
		}
	}
	slices.Sort(columns)
	return slices.Compact(columns)
}

// step is a step with state, as package physical has described it.
type step struct {
	jobgraph.NodeDescription
	base        string // the UID, without what tells steps apart that are alike
	what, sinks string
	parts       []string
	origins     joinedit.Origins
	partner     *step
	node        int // the position in its job's description
}

func stepsOf(d *jobgraph.Description) (steps []*step) {
	for i, n := range d.Nodes {
		if n.State == "" {
			continue
		}
		s := &step{NodeDescription: n, base: n.UID, node: i, origins: joinedit.ParseOrigins(n.StoredInputs)}
		if p := strings.SplitN(n.UID, "-", 3); len(p) == 3 {
			s.base = p[0] + "-" + p[1]
		}
		lines := strings.Split(n.State, "\n")
		s.what = lines[0]
		if len(lines) > 1 {
			s.sinks, s.parts = lines[1], lines[2:]
		}
		steps = append(steps, s)
	}
	return steps
}

// Compare says which steps of a new version find their state.
func Compare(old, now *jobgraph.Description) *Changes {
	c := &Changes{Names: map[string]string{}}
	had, has := stepsOf(old), stepsOf(now)
	taken := map[string]bool{}
	for _, s := range had {
		taken[s.UID] = true
	}
	pair(had, has)
	edits := editedJoins(version{old, had}, version{now, has})
	kept := map[*step]bool{}
	for _, s := range slices.Concat(had, has) {
		kept[s] = s.partner != nil || edits[s] != nil || isRetired(s, now)
	}
	for _, s := range has {
		switch {
		case s.partner == nil && taken[s.UID]: // by the state of another step
			c.Names[s.UID] = s.base + "-" + logical.ShortHash(s.UID+now.Job)
		case s.partner != nil && s.partner.UID != s.UID:
			c.Names[s.UID] = s.partner.UID
		}
		if e := edits[s]; e != nil {
			c.Names[jobconfig.EditedJoin+cmp.Or(c.Names[s.UID], s.UID)] = joinedit.Text(e.Edit)
			c.Steps = append(c.Steps, e.change)
			continue
		}
		change := s.change(had)
		if change.Fate == Kept {
			change.noteUpstream(version{old, had}, version{now, has}, s, func(up *step) bool { return kept[up] })
		}
		c.Steps = append(c.Steps, change)
	}
	for _, o := range had {
		if o.partner == nil && !isRetired(o, now) {
			c.Steps = append(c.Steps, Change{Fate: Dropped, What: o.what})
		}
	}
	return c
}

// isRetired reports whether the version now has the operator of an old step, but does not need its state.
func isRetired(o *step, now *jobgraph.Description) bool {
	return slices.ContainsFunc(now.Nodes, func(n jobgraph.NodeDescription) bool { return n.UID == o.UID && n.State == "" })
}

// pair gives each step of the new version the old step whose state it can read, if there is one.
func pair(had, has []*step) {
	for likeness := mostAlike; likeness >= 0; likeness-- {
		for _, s := range has {
			for _, o := range had {
				if s.partner == nil && o.partner == nil && s.base == o.base && s.like(o) >= likeness && !s.origins.Misreads(o.origins) {
					s.partner, o.partner = o, s
				}
			}
		}
	}
	for _, s := range slices.DeleteFunc(slices.Clone(has), func(s *step) bool { return s.Kind == "sink" || !s.hasTradedRows(has) }) {
		s.partner.partner, s.partner = nil, nil
	}
}

// mostAlike is the highest result of like.
const mostAlike = 5

// like is how much two steps are alike whose state is about the same. Having the same rows counts more than all else.
func (s *step) like(o *step) (n int) {
	sameRows := func(a, b joinedit.Received) bool {
		return slices.Equal(a.Conditions, b.Conditions) && slices.Equal(a.Values, b.Values)
	}
	sameData := s.origins.Moved(o.origins) == nil && slices.Equal(s.origins.Hints, o.origins.Hints)
	if sameData && slices.EqualFunc(s.origins.Inputs, o.origins.Inputs, sameRows) {
		n += 3
	}
	if s.sinks == o.sinks {
		n++
	}
	if slices.Equal(s.parts, o.parts) {
		n++
	}
	return n
}

// change says what a step of the new version finds. had are those of the old one.
func (s *step) change(had []*step) Change {
	c := Change{Fate: Kept, What: s.what}
	o := s.partner
	if o == nil {
		c.Fate = New
		at := slices.IndexFunc(had, func(o *step) bool { return o.partner == nil && o.Kind == s.Kind && o.what == s.what })
		if at < 0 {
			return c
		}
		c.Fate, o = Anew, had[at]
		o.partner = s
	}
	c.Added, c.Gone = without(s.parts, o.parts), without(o.parts, s.parts)
	if c.Fate == Kept {
		c.noteStale(o, s)
		c.noteLocation(o, s)
		c.noteTime(o, s)
	}
	return c
}

func without(all, some []string) (rest []string) {
	for _, x := range all {
		if !slices.Contains(some, x) {
			rest = append(rest, x)
		}
	}
	return rest
}

// Lost names the state that is discarded: that of whole steps, and single aggregates of steps that are kept.
func (c *Changes) Lost() (lost []string) {
	for _, s := range c.Steps {
		if s.Fate == Dropped || s.Fate == Anew {
			lost = append(lost, plainly(s.What))
			continue
		}
		for _, part := range s.Gone {
			lost = append(lost, plainly(part+" in "+s.What))
		}
	}
	return lost
}

// String has a line for each state, and one for each of its parts that changes.
func (c *Changes) String() string {
	var b strings.Builder
	for _, s := range c.Steps {
		fmt.Fprintf(&b, "%-9s%s\n", s.Fate, plainly(s.What))
		added, gone := "starts empty", "is dropped"
		if s.Fate == Anew {
			added, gone = "added to its rows", "removed from its rows"
		}
		for _, p := range s.Added {
			fmt.Fprintf(&b, "%9s%s: %s\n", "", added, p)
		}
		for _, p := range s.Gone {
			fmt.Fprintf(&b, "%9s%s: %s\n", "", gone, p)
		}
		for _, note := range s.Notes {
			fmt.Fprintf(&b, "%9s%s\n", "", plainly(note))
		}
		if s.Unsound {
			fmt.Fprintf(&b, "%9s%s\n", "", fromScratch)
		}
		if s.Fate == Anew && len(s.Added)+len(s.Gone) == 0 {
			fmt.Fprintf(&b, "%9sits keys, arguments, order, time or kind have changed\n", "")
		}
	}
	if b.Len() == 0 {
		return "Neither version has state.\n"
	}
	if kept := c.Names[jobconfig.KeptColumns]; kept != "" {
		fmt.Fprintf(&b, "note: the job still reads %s, because its state has that\n", strings.ReplaceAll(kept, "\n", ", "))
	}
	if c.Warning != "" {
		fmt.Fprintf(&b, "warning: %s\n", c.Warning)
	}
	return b.String()
}

// plainly leaves out the names that all tables have in front.
func plainly(text string) string {
	return strings.ReplaceAll(text, "default_catalog.default_database.", "")
}

package plan

import (
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/internal/joinedit"
)

// This file finds state that a new version can read, but that the new query would not have produced.
//
// Over append-only input, such state only makes results reflect the old query for earlier rows. Over changing input it is unsound: the
// retraction of an earlier row is computed by the new query, so it does not undo what that row has added, and the error stays for good.

const fromScratch = "an update or a delete of an earlier row may not undo it: for right results, run the job from scratch"

// note adds a note on earlier rows. unsound says that later changes of those rows give wrong results.
func (c *Change) note(text string, unsound bool) {
	c.Unsound = c.Unsound || unsound
	if !slices.Contains(c.Notes, text) {
		c.Notes = append(c.Notes, text)
	}
}

// isRetracted reports whether s relies on exact retractions of any input.
func (s *step) isRetracted() bool {
	return slices.ContainsFunc(s.origins.Inputs, func(in joinedit.Received) bool { return in.Retracted })
}

// noteStale adds the notes for s, which keeps the state of o.
func (c *Change) noteStale(o, s *step) {
	if len(o.origins.Inputs) != len(s.origins.Inputs) { // a release before 0.6 has described o
		return
	}
	for i, now := range s.origins.Inputs {
		old := o.origins.Inputs[i]
		if replaced := replacedValues(old.Values, now.Values, s.Kind == "sink"); replaced != nil {
			c.note("earlier rows keep the values of "+strings.Join(replaced, ", ")+", which the query no longer selects",
				now.Retracted && s.Kind != "sink")
		}
		switch edit := editOf(old.OnChanges, now.OnChanges); {
		case now.Retracted && !old.Retracted && s.Kind != "sink":
			c.note("its input had only inserts, and now has updates and deletes", true)
		case edit == "", slices.ContainsFunc(c.Notes, func(note string) bool { return strings.HasSuffix(note, edit) }):
		case s.Kind == "sink":
			c.note("it keeps the earlier rows that the query no longer selects, and lacks the others until they change: "+edit, false)
		default:
			c.note("earlier rows were selected in another way: "+edit, true)
		}
	}
	c.noteBranches(o, s)
	if len(c.Added) > 0 && s.isRetracted() {
		c.note("the new aggregates lack the earlier rows", true)
	}
}

// replacedValues returns the expressions of old that are no longer at their place. For a sink, whose columns have names, any place will do.
func replacedValues(old, now []string, ofSink bool) (replaced []string) {
	for k, value := range old {
		kept := k >= len(now) || now[k] == value
		if ofSink && now != nil {
			kept = slices.Contains(now, value)
		}
		if !kept && !slices.Contains(replaced, value) {
			replaced = append(replaced, value)
		}
	}
	return replaced
}

// noteLocation adds a note if the table of a scan or a sink is other data than before.
func (c *Change) noteLocation(o, s *step) {
	moved := strings.Join(s.origins.Moved(o.origins), " and ")
	switch {
	case moved == "":
	case s.Kind == "sink" && s.isRetracted():
		c.note("with another "+moved+", it lacks the earlier rows until they change", false)
	case s.Kind == "sink":
	case o.origins.Bounded:
		c.mismatch("it has another " + moved + ", but the position in the old input is kept, so the new one would be read in part or not at all")
	default:
		c.note("it has another "+moved+", and the positions in the old input are kept", false)
	}
}

// noteTime adds a note if the times in the state of s no longer fit the query.
func (c *Change) noteTime(o, s *step) {
	if old, now := o.origins.EventTime, s.origins.EventTime; old != "" && now != "" && old != now {
		c.mismatch("its event time is now " + now + ", but the watermark of " + old + " is kept, so rows before that would be late")
	}
	for i, keep := range o.origins.Keeps {
		if i < len(s.origins.Keeps) && s.origins.Keeps[i] > keep {
			c.note("earlier rows are matched only within the old interval", false)
			return
		}
	}
}

func (c *Change) mismatch(text string) { c.Notes, c.Mismatch = append(c.Notes, text), text }

// editOf describes how a list of conditions has changed, or returns "".
func editOf(old, now []string) string {
	var parts []string
	if gone := without(old, now); gone != nil {
		parts = append(parts, "the query no longer has "+strings.Join(gone, ", "))
	}
	if added := without(now, old); added != nil {
		parts = append(parts, "the query now has "+strings.Join(added, ", "))
	}
	return strings.Join(parts, "; ")
}

func (c *Change) noteBranches(o, s *step) {
	if replaced := joinedit.Replaced(o.origins.Branches, s.origins.Branches); replaced != nil {
		c.note("it may keep earlier values of "+strings.Join(replaced, ", ")+", which a later branch of a UNION no longer selects",
			s.isRetracted())
	}
}

// noteUpstream adds a note if s keeps the results of a step that loses its state, or has got rows that a new step would have changed.
func (c *Change) noteUpstream(old, now version, s *step, isKept func(*step) bool) {
	for i, in := range s.origins.Inputs {
		if !in.Retracted || s.Kind == "sink" {
			continue
		}
		before, after := old.upstream(s.partner, i), now.upstream(s, i)
		for _, up := range slices.Concat(after, before) {
			if !isKept(up) && up.origins.Retracts {
				c.note("earlier rows do not match the state before it: "+up.what, true)
				return
			}
		}
	}
}

// hasTradedRows reports whether an input of s has passed the conditions of its partner to another input, of s or of any step. The rows
// in its state then belong to that input, as when the two sides of a self-join are swapped.
func (s *step) hasTradedRows(all []*step) bool {
	for i := range s.origins.Inputs {
		mine, changed := s.oldConditions(i)
		if !changed {
			continue
		}
		for _, other := range all {
			for k, in := range other.origins.Inputs {
				theirs, changed := other.oldConditions(k)
				if changed && other.Kind != "sink" && slices.Equal(in.Conditions, mine) && slices.Equal(theirs, s.origins.Inputs[i].Conditions) {
					return true
				}
			}
		}
	}
	return false
}

// oldConditions returns those of an input of the partner of s, and reports whether s has others.
func (s *step) oldConditions(input int) (conditions []string, changed bool) {
	if s.partner == nil || input >= len(s.partner.origins.Inputs) {
		return nil, false
	}
	conditions = s.partner.origins.Inputs[input].Conditions
	return conditions, !slices.Equal(conditions, s.origins.Inputs[input].Conditions)
}

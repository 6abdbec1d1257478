package capture

import (
	"fmt"
	"slices"
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/timeservice"
)

// This file keeps the warnings about changes that the consumer has missed. A gap is a known loss, and a doubt is a possible one.
//
// A mirror is a consumer that holds only the current rows, so a new snapshot makes up for its gaps. That does not help a consumer that
// keeps every change (log.go), or one that keeps the rows which a snapshot lacks (overwrite.go). For those, the job's status names the
// table until a user requests a new copy.

// NoteGap records that the consumer does not get some changes of a table, at a place of the log.
func (f *Follower) NoteGap(id, place, reason string) {
	t := f.At.Captured[id]
	if t == nil || t.Definition == nil || f.At.Gaps[t.Definition.ID] != "" {
		return
	}
	effect := "may keep rows that were deleted"
	if f.Logs() {
		effect = "lacks changes"
	} else if !f.Selections[0].Options.OverwritesTable(t.Definition) {
		return
	}
	f.WarnUntilCopied(t, fmt.Sprintf("the target of %s %s at %s: %s", t, effect, place, reason))
}

// WarnUntilCopied adds a warning about a table to the status, unless it has one.
func (f *Follower) WarnUntilCopied(t *Table, warning string) {
	if t.Definition == nil || f.At.Gaps[t.Definition.ID] != "" {
		return
	}
	warning += "; this warning ends when you copy the table again"
	f.At.Gaps = with(f.At.Gaps, t.Definition.ID, warning)
	f.Context.Log.Warn(warning)
}

// NoteDoubt warns that a table may lack changes. trace describes the evidence, which routine work on the database can leave too. The
// warning replaces the table's previous doubt, but not the warning about a known gap.
func (f *Follower) NoteDoubt(t *Table, trace string) {
	warning := fmt.Sprintf("the target of %s may lack changes from before %s: %s; check it with `weir verify`, unless it is a topic; "+
		"this warning ends when you copy the table again", t, timeservice.Wall{}.Now().Std().UTC().Format(time.RFC3339), trace)
	f.At.Doubts = with(f.At.Doubts, t.Definition.ID, warning)
	f.Context.Log.Warn(warning)
}

// ForgetGap clears a table's gap, its doubt and its count of repairs. It is called when a user has asked for a copy.
func (p *Position) ForgetGap(id string) {
	p.Repairs = without(p.Repairs, id)
	if t := p.Captured[id]; t != nil && t.Definition != nil {
		p.Gaps, p.Doubts = without(p.Gaps, t.Definition.ID), without(p.Doubts, t.Definition.ID)
	}
}

// No copy can end the warning about a table that is gone. So the status has at most mostMissed of those, for missedFor of the log's time.
const mostMissed, missedFor = 10, 7 * 24 * time.Hour

type missedTable struct {
	QualifiedName
	Committed flow.Time `json:"committed"`
}

// NoteMissed records that changes of a table were left out, because it was gone or unfit when they were read. A mirror needs none of those.
// schema is nil for a table that the consumer has never had.
func (f *Follower) NoteMissed(name QualifiedName, schema *TableSchema, committed flow.Time) {
	if !f.Logs() && !f.Selections[0].Options.OverwritesTable(schema) {
		return
	}
	others := slices.DeleteFunc(slices.Clone(f.At.Missed), func(t missedTable) bool { return t.QualifiedName == name })
	f.At.Missed = append(others[max(0, len(others)+1-mostMissed):], missedTable{name, committed})
}

// gapWarnings returns the warnings that still apply.
func (p *Position) gapWarnings() (warnings []string) {
	for _, t := range p.Missed {
		if p.Committed < t.Committed.Add(flow.Duration(missedFor)) {
			warnings = append(warnings, fmt.Sprintf("changes of %s up to %s were left out: when the job read them, "+
				"the table was dropped, renamed or could not be captured", t, t.Committed.Std().UTC().Format(time.RFC3339)))
		}
	}
	if len(p.Gaps)+len(p.Doubts) == 0 {
		return warnings
	}
	for _, t := range p.Captured {
		for _, byID := range []map[uint64]string{p.Gaps, p.Doubts} {
			if t.Definition != nil && byID[t.Definition.ID] != "" {
				warnings = append(warnings, byID[t.Definition.ID])
			}
		}
	}
	slices.Sort(warnings)
	return warnings
}

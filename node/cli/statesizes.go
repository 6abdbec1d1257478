package cli

import (
	"cmp"
	"slices"

	"github.com/jedib0t/go-pretty/v6/table"

	"github.com/weirstream/weir/internal/units"
	"github.com/weirstream/weir/web"
)

// keyedStateTable has a row for each state, over all subtasks; "" if there is none.
func keyedStateTable(j web.Job, width int) string {
	var sums []web.KeyedState
	for _, v := range j.Vertices {
		for _, s := range v.Subtasks {
			for _, k := range s.KeyedStates {
				i := slices.IndexFunc(sums, func(r web.KeyedState) bool { return r.Operator == k.Operator && r.State == k.State })
				if i < 0 {
					sums = append(sums, k)
					continue
				}
				r := &sums[i]
				r.Memory, r.Disk, r.Pending, r.Remote = r.Memory+k.Memory, r.Disk+k.Disk, r.Pending+k.Pending, r.Remote+k.Remote
				r.Lookups, r.DiskReads = r.Lookups+k.Lookups, r.DiskReads+k.DiskReads
			}
		}
	}
	if len(sums) == 0 {
		return ""
	}
	header := []any{"Operator", "State", "Memory", "Disk", "To write", "Hit rate"}
	if slices.ContainsFunc(sums, func(r web.KeyedState) bool { return r.Remote > 0 }) {
		header = append(header, "Remote")
	}
	t, titles := newTable(header...), operatorTitles(j)
	for _, r := range sums {
		t.AppendRow(table.Row{cmp.Or(titles[r.Operator], r.Operator), r.State, units.Size(r.Memory), units.Size(r.Disk), units.Size(r.Pending),
			units.Percent(1 - float64(r.DiskReads)/float64(max(r.Lookups, r.DiskReads, 1))), units.Size(r.Remote)}[:len(header)])
	}
	alignRight(t, 3, len(header))
	return t.fit(width, "To write")
}

// operatorTitles has the titles of a job's running SQL operators, by UID. Those are unique, unlike the names that users choose.
func operatorTitles(j web.Job) map[string]string {
	titles := map[string]string{}
	for _, v := range j.Vertices {
		for _, o := range v.Operators {
			if o.UID != "" && o.Title != o.Name {
				titles[o.UID] = o.Title
			}
		}
	}
	return titles
}

// checkpointSize is what a checkpoint has written, and of an incremental one also what it consists of.
func checkpointSize(c web.Checkpoint) string {
	if c.Shared == 0 {
		return units.Size(c.Size)
	}
	return units.Size(c.Size) + " of " + units.Size(c.Size+c.Shared)
}

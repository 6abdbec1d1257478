package pipeline

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/checkpoint/inspect"
	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/cdcprogress"
	"github.com/weirstream/weir/internal/cdcreport"
	"github.com/weirstream/weir/internal/secretref"
	"github.com/weirstream/weir/state"
)

// outline is the definition without its secrets. It cannot connect.
func (p *Pipeline) outline() *definition {
	d, _ := p.define(func(string) (string, error) { return secretref.Placeholder, nil }) // Parse has returned its errors
	return d
}

// Status reads the state of the pipeline's tables from a checkpoint of its job.
func (p *Pipeline) Status(c *inspect.Checkpoint) (*cdcreport.Status, error) {
	s := &cdcreport.Status{Checkpoint: int64(c.ID), Completed: int64(c.Completed)}
	stops := map[uint64]replica.Stop{}
	var repairs repairStatus
	for i := range c.Vertices {
		if err := c.Files(&c.Vertices[i], func(_ int, f *state.SnapshotFile) error { return readSinkState(f, s, stops, &repairs) }); err != nil {
			return nil, err
		}
	}
	var progress cdcprogress.Progress
	for _, source := range c.Sources {
		splits := slices.Clone(source.Pending)
		for _, r := range source.Readers {
			splits = append(splits, r.Splits...)
		}
		for _, split := range splits {
			if found, ok := cdcprogress.Of(split.State); ok && len(found.Tables) >= len(progress.Tables) {
				progress, s.Position = found, split.State
			}
		}
	}
	s.Waits = slices.DeleteFunc(slices.Clone(progress.Warnings), func(w string) bool { return !capture.IsWait(w) })
	repairs.addTo(&progress)
	d := p.outline()
	s.Warnings = append(s.Warnings, progress.Warnings...)
	s.Stalled, s.Reloads, s.Tables = progress.Stalled, progress.Recopies, d.tablesOf(progress, stops)
	return s, nil
}

// tablesOf joins what the source and the other operators know. A table that has stopped at its Drop is no longer among the source's.
func (d *definition) tablesOf(progress cdcprogress.Progress, stops map[uint64]replica.Stop) (all []cdcreport.Table) {
	for _, u := range progress.Unfit {
		all = append(all, cdcreport.Table{
			Name: d.tableID(database.TableName{Schema: u.Schema, Name: u.Name}), Phase: cdcreport.Stopped, Since: u.Since,
			Reason: "its copy begins by itself once this is fixed: " + u.Reason, Resumes: true,
		})
	}
	for _, c := range progress.Tables {
		name := database.TableName{Schema: c.Schema, Name: c.Name}
		t := cdcreport.Table{
			Name: d.tableID(name), Phase: string(c.Phase), Rows: c.Rows, EstimatedRows: c.EstimatedRows, Changes: c.Changes, Changed: c.Changed,
			Lag: c.Lag, SchemaChange: c.SchemaChange, SchemaChanged: c.SchemaChanged,
		}
		targets, _ := d.targets(name) // the error is the reason of its stop
		t.Kind = string(d.kindOf(name, targets))
		for _, target := range targets {
			t.Targets = append(t.Targets, target.String())
		}
		if stop, stopped := stops[c.ID]; stopped {
			t.Phase, t.Reason, t.Since, t.Resumes = cdcreport.Stopped, stop.Reason, int64(stop.Since), stop.Recopies
			delete(stops, c.ID)
		}
		all = append(all, t)
	}
	for _, stop := range stops {
		all = append(all, cdcreport.Table{Name: stop.Source, Phase: cdcreport.Stopped, Reason: stop.Reason, Since: int64(stop.Since)})
	}
	slices.SortFunc(all, func(a, b cdcreport.Table) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Since, b.Since))
	})
	return all
}

// The sections in which the engine keeps the states of a sink's writers, and its committables. Both are lists of byte strings.
const writersSection, pendingSection = "sink.writers", "sink.pending"

// readSinkState adds the stopped tables, the warnings and the committables of one subtask.
func readSinkState(f *state.SnapshotFile, s *cdcreport.Status, stops map[uint64]replica.Stop, repairs *repairStatus) error {
	addStops := func(encoded []byte) error {
		prefilled, err := replica.DecodePrefilled(encoded)
		if err != nil {
			return err
		} else if prefilled != nil {
			s.Warnings = append(s.Warnings, prefilledWarning(prefilled))
		}
		all, err := replica.DecodeStops(encoded)
		for _, stop := range all {
			if old, known := stops[stop.Table]; !known || stop.Since < old.Since {
				stops[stop.Table] = stop
			}
		}
		return err
	}
	seen := map[[2]string]bool{}
	for _, section := range f.Sections() {
		var read func(body []byte) error
		switch section.Name {
		case replica.StopsSection:
			read = addStops
		case writersSection:
			read = func(body []byte) error { return cmp.Or(eachItem(body, addStops), eachItem(body, repairs.read)) }
		case pendingSection:
			read = func(body []byte) error {
				return eachItem(body, func(item []byte) error {
					s.Uncommitted = append(s.Uncommitted, flow.HashString(string(item)))
					return nil
				})
			}
		}
		id := [2]string{section.Operator, section.Name}
		if read == nil || seen[id] {
			continue
		}
		seen[id] = true
		if err := f.Each(section.Operator, section.Name, nil, func(_ state.Section, body []byte) error { return read(body) }); err != nil {
			return err
		}
	}
	return nil
}

func eachItem(list []byte, visit func(item []byte) error) error {
	for len(list) > 0 {
		n, width := binary.Uvarint(list)
		if width <= 0 || n > uint64(len(list)-width) {
			return state.ErrDamaged
		}
		if err := visit(list[width : width+int(n)]); err != nil {
			return err
		}
		list = list[width+int(n):]
	}
	return nil
}

// Reload asks the job that Job returns to copy a table again, unless the checkpoint that it restores has a request with this ID. The
// table is named as in a route. The tables that share a target with it are copied too.
func (p *Pipeline) Reload(id, table string) error {
	d, before := p.outline(), len(p.reloads)
	for i := range table { // a name may contain dots
		for from := 0; table[i] == '.' && from < i; from++ {
			name := database.TableName{Schema: table[from:i], Name: table[i+1:]}
			if d.tableID(name) != table || !d.capture.Filter(name) {
				continue
			}
			r := database.Recopy{ID: id + strings.Repeat("+", len(p.reloads)-before), Table: name}
			if d.keepsTables() || d.corrects() {
				r.Group = func(captured []database.TableName) []database.TableName { return d.sharing(name, captured) }
			}
			p.reloads = append(p.reloads, r)
		}
	}
	if len(p.reloads) == before {
		example := d.tableID(database.TableName{Schema: "SCHEMA", Name: "TABLE"})
		return fmt.Errorf("the pipeline does not select the table %.200s; a name has the form %s", table, example)
	}
	return nil
}

// sharing returns a table, and those of all that share a target with it or with another of the result.
func (d *definition) sharing(table database.TableName, all []database.TableName) []database.TableName {
	sources, targets := map[replica.Name][]database.TableName{}, map[database.TableName][]replica.Name{}
	for _, name := range all {
		targets[name], _ = d.targets(name) // without a route it shares nothing
		for _, target := range targets[name] {
			sources[target] = append(sources[target], name)
		}
	}
	group, found := []database.TableName{table}, map[database.TableName]bool{table: true}
	for i := 0; i < len(group); i++ {
		for _, target := range targets[group[i]] {
			for _, name := range sources[target] {
				if !found[name] {
					group, found[name] = append(group, name), true
				}
			}
			delete(sources, target)
		}
	}
	return group
}

// Leftovers says what the pipeline keeps on its source when its job has ended, and how to remove that. It is empty for nothing.
func (p *Pipeline) Leftovers() string {
	d, given := p.outline(), p.file.source.values()
	if d.capture.Slot == "" || d.capture.SnapshotOnly {
		return ""
	}
	slot := given["slot.name"]
	statements := fmt.Sprintf("SELECT pg_drop_replication_slot('%s');", slot)
	if d.capture.Publication == "" {
		statements += fmt.Sprintf(` DROP PUBLICATION IF EXISTS "%s";`, slot)
	}
	return fmt.Sprintf("the replication slot %s remains, and makes %s keep its log until the disk is full; unless you resume the pipeline, "+
		"run weir pipeline drop-slot with its file, or run in the database %s: %s", slot, given["hostname"], d.database, statements)
}

package journal

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/sql/types"
)

// target is the job's record of a table of the server.
type target struct {
	// ID is the version of the step that has created it.
	ID uint64 `json:"id"`
	replica.Target
	// Routed is Name as the routes spell it.
	Routed replica.Name `json:"routed"`
	// Copy is the table that gets the rows while a new copy is made. Copied is the version at which the last one began.
	Copy     replica.Name `json:"copy,omitzero"`
	Copied   uint64       `json:"copied,omitempty"`
	Reshaped bool         `json:"reshaped,omitempty"`
	// Requested says that a user has asked for the last copy, or for an incomplete one that it has replaced.
	Requested bool `json:"requested,omitempty"`
	// Shown has the fields of the table itself while a copy is made.
	Shown *shown `json:"shown,omitempty"`
}

func (t *target) copying() bool { return t.Copy.Table != "" }

// planner turns the decisions of its Lifecycle into steps. With the writer, it implements replica.Tables.
type planner struct {
	replica.Lifecycle[*target, *feed]
	server  Server
	warn    func(text string)
	version uint64 // of the next step
	steps   []*Step
}

// step appends a step for the table that gets the rows of t.
func (p *planner) step(a Action, t *target) *Step {
	s := &Step{Action: a, Version: p.version, Target: t.ID, Table: cmp.Or(t.Copy, t.Name), Copy: t.copying()}
	s.Shape = *(&shown{t.Fields, t.Key}).shape()
	p.version, p.steps = p.version+1, append(p.steps, s)
	return s
}

// named returns nil if there is no such target.
func (p *planner) named(name replica.Name) *target {
	t, _ := p.Named(name)
	return t
}

// refusal marks an error of the planner, all of which say that a target cannot take a table.
func refusal(err error) error {
	if err == nil {
		return nil
	}
	return replica.Refusal{Err: err}
}

func (p *planner) Route(b *replica.Batch) ([]replica.Name, error) {
	names, err := p.reroute(b.Table, b.Kind == replica.Reload)
	p.noteRoutes(b.Table)
	return names, refusal(err)
}

func (p *planner) Bind(b *replica.Batch, name replica.Name) error {
	defer p.noteRoutes(b.Table)
	return refusal(p.bind(b, name))
}

// noteRoutes sets Routed in the targets of a source.
func (p *planner) noteRoutes(source *replica.Table) {
	for _, name := range source.Targets {
		if t := p.named(p.server.Place(name)); t != nil && t.Sources[source.ID] != nil {
			t.Routed = name
		}
	}
}

// Confirm does nothing: the committer finds what has happened to a table.
func (*planner) Confirm(*target, *replica.Batch) error { return nil }

func (*planner) Failure(name replica.Name, err error) error { return fmt.Errorf("%s: %w", name, err) }
func (p *planner) Warn(_ replica.Name, text string)         { p.warn(text) }
func (p *planner) Truncate(_ *feed, t *target)              { p.step(Truncate, t) }
func (p *planner) Publish(_ *feed, t *target, _ bool)       { p.swap(t) }

func (p *planner) Drop(t *target) bool {
	p.abandonCopy(t)
	p.step(Drop, t)
	return true
}

// Left gives up a copy that is under way, unless the next source of the target must continue it.
func (p *planner) Left(t *target) {
	if !t.Reshaped && len(t.Awaited) == 0 {
		p.abandonCopy(t)
		t.Emptied = false
	}
}

// reroute returns the targets of a source, after it has renamed those that follow a renamed source.
func (p *planner) reroute(source *replica.Table, reloads bool) (names []replica.Name, _ error) {
	for _, name := range source.Targets {
		placed, err := place(p.server, name)
		if err != nil {
			return nil, err
		}
		if t := p.named(placed); t != nil && t.Routed != name && len(t.Sources) > 0 && t.Sources[source.ID] == nil && !t.superseded(source) {
			return nil, fmt.Errorf("the targets %s and %s are both %s on this server, so their rows would replace each other; add a route "+
				"to another name, or to the same one to merge them", t.Routed, name, placed)
		}
		if !slices.Contains(names, placed) {
			names = append(names, placed)
		}
	}
	bound := p.TargetsOf(source.ID)
	gone, fresh := p.Moves(source.ID, names)
	renamed := len(gone) > 0 && gone[0].Names[source.ID] != source.Source
	switch {
	case len(bound) == 0 || len(fresh) == 0:
	case renamed && p.Options.Behavior == replica.Exception:
		return nil, fmt.Errorf("%s was renamed to %s, and schema.change.behavior is 'exception'", gone[0].Names[source.ID], source.Source)
	case renamed && p.Options.Behavior == replica.Ignore:
		p.warn(fmt.Sprintf("%s was renamed to %s; its target keeps its name", gone[0].Names[source.ID], source.Source))
		names = nil
		for _, t := range bound {
			names = append(names, t.Name)
		}
		return names, nil
	case renamed && len(gone) == len(fresh) && p.mayRename(source, gone, fresh):
		for i, t := range gone {
			p.vacate(fresh[i])
			p.rename(t, fresh[i])
		}
		gone = nil
	case !reloads:
		return nil, fmt.Errorf("the earlier rows of %s are in %s, and it is now routed to %s, which lacks them", source.Source, bound[0].Name,
			fresh[0])
	}
	for _, t := range gone {
		p.Leave(t, source.ID)
	}
	for _, t := range p.TargetsOf(source.ID) {
		t.Names[source.ID] = source.Source
	}
	return names, nil
}

func (p *planner) mayRename(source *replica.Table, from []*target, to []replica.Name) bool {
	return !slices.ContainsFunc(from, func(t *target) bool { return t.Merged }) && !slices.ContainsFunc(to, func(name replica.Name) bool {
		t := p.named(name)
		return t != nil && len(t.Sources) > 0 && !t.superseded(source)
	})
}

// superseded reports whether the only source of t has lost its name to another table. Its new name is not announced yet.
func (t *target) superseded(by *replica.Table) bool {
	return !t.Merged && t.Sources[by.ID] == nil && slices.Contains(slices.Collect(maps.Values(t.Names)), by.Source)
}

// vacate frees a name. The table that has it keeps its rows under another.
func (p *planner) vacate(name replica.Name) {
	if t := p.named(name); t != nil {
		p.rename(t, replica.Name{Database: name.Database, Table: fmt.Sprintf("%.32s_old_%x", name.Table, t.ID)})
		p.warn(fmt.Sprintf("another table takes the name %s; the earlier one is now %s", name, t.Name))
	}
}

func (p *planner) rename(t *target, name replica.Name) {
	s := p.step(Rename, t)
	s.From, s.Table, s.Copy, t.Name = t.Name, name, false, name
}

func (p *planner) bind(b *replica.Batch, name replica.Name) error {
	source, t := b.Table, p.named(name)
	if t != nil && t.superseded(source) {
		if p.Options.Behavior == replica.Ignore || p.Options.Behavior == replica.Exception {
			return fmt.Errorf("it has the rows of the table that was named %s before; let schema.change.behavior rename it", source.Source)
		}
		p.vacate(name)
		t = nil
	}
	if t == nil {
		return p.create(b, name)
	}
	next, start, err := p.start(t, b)
	if err != nil {
		return err
	}
	visible := t.visible()
	edits, err := next.Follow(source, rules{}, p.Options.Policy, p.warn)
	if err != nil {
		return err
	}
	rekeyed := !slices.Equal(t.Key, next.Key)
	reshapes := len(edits) > 0 || rekeyed
	switch {
	case start == replica.CopiesRows, next.Emptied && t.copying() && reshapes:
		t.Layout = *next
		p.beginCopy(b, t, visible, reshapes)
	case rekeyed, next.Emptied && slices.ContainsFunc(edits, t.replaces):
		t.Layout = *next
		p.beginCopy(b, t, visible, true)
		p.swap(t)
	default:
		if start == replica.DeletesRows {
			p.step(Truncate, t)
		}
		p.alter(t, edits)
		t.Layout = *next
	}
	t.Names[source.ID] = cmp.Or(t.Names[source.ID], source.Source) // reroute follows a rename, unless that is ignored
	return nil
}

// start is Lifecycle.Start. It empties an archive whose first snapshot begins again: unlike a copy, that spares a table which the
// committer has refused to adopt.
func (p *planner) start(t *target, b *replica.Batch) (*replica.Layout, replica.Start, error) {
	next, start, err := p.Start(t, b)
	if start == replica.CopiesRows && next.Filling && p.Options.Archives(b.Table) {
		start = replica.DeletesRows
	}
	return next, start, err
}

// replaces reports whether an edit drops a field that identifies rows, or the only one, so that the table cannot be altered.
func (t *target) replaces(e replica.Edit) bool {
	return e.Change == replica.DropColumn && (slices.Contains(t.Key, e.Field.ID) || len(t.Fields) == 1)
}

func (p *planner) create(b *replica.Batch, name replica.Name) error {
	source := b.Table
	t := &target{ID: p.version, Target: replica.Target{Name: name, Names: map[uint64]string{source.ID: source.Source}}}
	t.Archive = replica.NewArchive(p.Options)
	for _, c := range source.Columns {
		f, err := rules{}.NewField(c.Field, &t.LastID)
		if err != nil {
			return err
		}
		f.Native = c.Native
		t.Fields = append(t.Fields, f)
	}
	next, start, err := p.start(t, b)
	if err != nil {
		return err
	}
	if _, err := next.Follow(source, rules{}, p.Options.Policy, p.warn); err != nil {
		return err
	}
	t.Layout, p.Targets = *next, append(p.Targets, t)
	created := p.step(Create, t)
	created.Owner = source.Owner
	if start == replica.CopiesRows {
		created.Replaced = b.Requested()
		p.beginCopy(b, t, t.visible(), false)
	}
	return nil
}

// alter appends a step for each edit, with the fields that it leaves.
func (p *planner) alter(t *target, edits []replica.Edit) {
	for _, e := range edits {
		switch at := t.IndexOf(e.Field.ID); e.Change {
		case replica.AddColumn:
			t.Fields = append(t.Fields, e.Field)
		case replica.DropColumn:
			t.Fields = slices.Delete(t.Fields, at, at+1)
		default:
			t.Fields[at] = e.Field
		}
		s := p.step(Alter, t)
		s.Edit, s.Was = &e, t.Shown.shape()
		t.Reshaped = t.copying()
	}
}

func (p *planner) abandonCopy(t *target) {
	if t.copying() {
		p.step(Drop, t)
		t.Copy, t.Shown = replica.Name{}, nil
	}
}

// beginCopy begins a copy with the fields of t. visible has those of the table that it will replace.
func (p *planner) beginCopy(b *replica.Batch, t *target, visible *shown, reshapes bool) {
	t.Requested = b.Requested() || t.Requested && t.copying()
	p.abandonCopy(t)
	t.Copy, t.Copied, t.Reshaped = p.server.Beside(t.Name, p.version), p.version, t.Reshaped || reshapes
	s := p.step(CreateCopy, t)
	s.From, t.Shown = t.Name, visible
	t.compare(s)
}

func (p *planner) swap(t *target) {
	if t.copying() {
		s := p.step(Swap, t)
		s.From, s.Table, s.Copy = t.Copy, t.Name, false
		t.compare(s)
		t.Copy, t.Reshaped, t.Shown = replica.Name{}, false, nil
	}
}

// write appends a step for n rows of a source, whose columns have some types.
func (p *planner) write(t *target, source uint64, ts []types.Type, n int) *Step {
	s := p.step(Write, t)
	s.Types, s.Complete = ts, p.Options.Snapshots || t.Copied > 0
	for i, f := range t.Fields {
		s.Columns = append(s.Columns, t.Sources[source].ColumnOf(f.ID))
		if len(t.Key) == 0 && s.Columns[i] < 0 && t.InUse(f.ID) {
			s.Nulls = append(s.Nulls, i)
		}
	}
	p.version += uint64(n)
	return s
}

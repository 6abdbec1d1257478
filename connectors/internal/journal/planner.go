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
	ID   uint64       `json:"id"`
	Name replica.Name `json:"name"`
	// Routed is Name as the routes spell it.
	Routed replica.Name `json:"routed"`
	replica.Layout
	// Names has the names of the sources, by ID.
	Names map[uint64]string `json:"names"`
	// Copy is the table that gets the rows while a new copy is made. Copied is the version at which the last one began.
	Copy     replica.Name `json:"copy,omitzero"`
	Copied   uint64       `json:"copied,omitempty"`
	Reshaped bool         `json:"reshaped,omitempty"`
	// Shown has the fields of the table itself while a copy is made.
	Shown *shown `json:"shown,omitempty"`
}

func (t *target) copying() bool { return t.Copy.Table != "" }

// planner turns the changes of source tables into steps. Its errors say that a target cannot take a table.
type planner struct {
	server  Server
	options replica.Options
	warn    func(text string)
	targets []*target // they are its state
	version uint64    // of the next step
	steps   []*Step
}

// step appends a step for the table that gets the rows of t.
func (p *planner) step(a Action, t *target) *Step {
	s := &Step{Action: a, Version: p.version, Target: t.ID, Table: cmp.Or(t.Copy, t.Name), Copy: t.copying()}
	s.Shape = *(&shown{t.Fields, t.Key}).shape()
	p.version, p.steps = p.version+1, append(p.steps, s)
	return s
}

func (p *planner) targetsOf(source uint64) (all []*target) {
	for _, t := range p.targets {
		if t.Sources[source] != nil {
			all = append(all, t)
		}
	}
	return all
}

func (p *planner) named(name replica.Name) *target {
	if at := slices.IndexFunc(p.targets, func(t *target) bool { return t.Name == name }); at >= 0 {
		return p.targets[at]
	}
	return nil
}

// announce binds the source table of a batch to its targets, and alters those. For a Reload it begins a new copy.
func (p *planner) announce(b *replica.Batch) error {
	names, err := p.reroute(b.Table, b.Kind == replica.Reload)
	for i := 0; err == nil && i < len(names); i++ {
		if err = p.bind(b, names[i]); err != nil {
			err = fmt.Errorf("%s: %w", names[i], err)
		}
	}
	for _, name := range b.Table.Targets {
		if t := p.named(p.server.Place(name)); t != nil && t.Sources[b.Table.ID] != nil {
			t.Routed = name
		}
	}
	return err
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
	bound := p.targetsOf(source.ID)
	gone := slices.DeleteFunc(slices.Clone(bound), func(t *target) bool { return slices.Contains(names, t.Name) })
	fresh := slices.DeleteFunc(slices.Clone(names), func(name replica.Name) bool { return slices.Contains(bound, p.named(name)) })
	renamed := len(gone) > 0 && gone[0].Names[source.ID] != source.Source
	switch {
	case len(bound) == 0 || len(fresh) == 0:
	case renamed && p.options.Behavior == replica.Exception:
		return nil, fmt.Errorf("%s was renamed to %s, and schema.change.behavior is 'exception'", gone[0].Names[source.ID], source.Source)
	case renamed && p.options.Behavior == replica.Ignore:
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
		p.leave(t, source)
	}
	for _, t := range p.targetsOf(source.ID) {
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
	source, reloads, t := b.Table, b.Kind == replica.Reload, p.named(name)
	if t != nil && t.superseded(source) {
		if p.options.Behavior == replica.Ignore || p.options.Behavior == replica.Exception {
			return fmt.Errorf("it has the rows of the table that was named %s before; let schema.change.behavior rename it", source.Source)
		}
		p.vacate(name)
		t = nil
	}
	if t == nil {
		return p.create(b, name)
	}
	if !reloads && t.Sources[source.ID].Matches(source) && !t.Sources[source.ID].Behind(p.options.Policy) {
		return nil
	}
	// A table that returns to the selection has a snapshot, and its readers keep the old rows until that ends.
	left, hasLeft := t.Left[source.Source]
	returns := hasLeft && left == source.ID && p.options.Snapshots
	next, visible := t.Clone(), t.visible()
	truncates, copies, err := p.join(next, b)
	if err != nil {
		return err
	}
	edits, err := next.Follow(source, rules{}, p.options.Policy, p.warn)
	if err != nil {
		return err
	}
	rekeyed := !slices.Equal(t.Key, next.Key)
	reshapes := len(edits) > 0 || rekeyed
	switch {
	case copies, returns && truncates, next.Emptied && t.copying() && reshapes:
		t.Layout = *next
		p.beginCopy(t, visible, reshapes)
	case rekeyed, next.Emptied && slices.ContainsFunc(edits, t.replaces):
		t.Layout = *next
		p.beginCopy(t, visible, true)
		p.swap(t)
	default:
		if truncates {
			p.step(Truncate, t)
		}
		p.alter(t, edits)
		t.Layout = *next
	}
	t.Names[source.ID] = cmp.Or(t.Names[source.ID], source.Source) // reroute follows a rename, unless that is ignored
	return nil
}

// join reports whether the rows of a target are deleted before those that follow a batch, and whether these begin a new copy.
func (p *planner) join(l *replica.Layout, b *replica.Batch) (truncates, copies bool, err error) {
	begins, joins, err := l.Regroup(b, p.warn)
	if err != nil || begins || joins {
		return false, begins, err
	}
	if truncates, err = l.Join(b.Table, p.options.Policy, p.warn); err == nil && b.Kind == replica.Reload {
		copies, err = l.Empty(b, p.options.Policy, p.warn)
	}
	if copies && l.Filling && p.options.Archives(b.Table) { // unlike a copy, this spares a table that the committer has refused to adopt
		return true, false, err
	}
	return truncates, copies, err
}

// replaces reports whether an edit drops a field that identifies rows, or the only one, so that the table cannot be altered.
func (t *target) replaces(e replica.Edit) bool {
	return e.Change == replica.DropColumn && (slices.Contains(t.Key, e.Field.ID) || len(t.Fields) == 1)
}

func (p *planner) create(b *replica.Batch, name replica.Name) error {
	source := b.Table
	t := &target{ID: p.version, Name: name, Names: map[uint64]string{source.ID: source.Source}}
	t.Archive = replica.NewArchive(p.options)
	for _, c := range source.Columns {
		f, err := rules{}.NewField(c.Field, &t.LastID)
		if err != nil {
			return err
		}
		f.Native = c.Native
		t.Fields = append(t.Fields, f)
	}
	if _, err := t.Follow(source, rules{}, p.options.Policy, p.warn); err != nil {
		return err
	}
	p.targets = append(p.targets, t)
	created := p.step(Create, t)
	_, copies, err := p.join(&t.Layout, b)
	if copies {
		created.Replaced = b.Requested()
		p.beginCopy(t, t.visible(), false)
	}
	return err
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
func (p *planner) beginCopy(t *target, visible *shown, reshapes bool) {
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

func (p *planner) truncate(b *replica.Batch) error {
	for _, t := range p.targetsOf(b.Table.ID) {
		emptied, err := t.Empty(b, p.options.Policy, p.warn)
		if err != nil {
			return fmt.Errorf("%s: %w", t.Name, err)
		} else if emptied {
			p.step(Truncate, t)
		}
	}
	return nil
}

// leave ends a source's part in a target. A copy that is under way stays unfinished, and the next source of the target continues it.
func (p *planner) leave(t *target, source *replica.Table) {
	t.Leave(source)
	if !t.Reshaped && len(t.Awaited) == 0 {
		p.abandonCopy(t)
		t.Emptied = false
	}
	delete(t.Names, source.ID)
}

// drop drops the targets of a source only if that is gone, so that no edit of the selection loses a table.
func (p *planner) drop(source *replica.Table, gone bool) error {
	what := source.Source + " is no longer selected"
	if gone {
		what = source.Source + " was dropped"
	}
	for _, t := range p.targetsOf(source.ID) {
		applies, err := p.options.Applies(replica.DropTable, what)
		switch {
		case err != nil:
			return err
		case applies && gone && !t.Merged:
			p.abandonCopy(t)
			p.step(Drop, t)
			p.targets = slices.DeleteFunc(p.targets, func(other *target) bool { return other == t })
		default:
			p.warn(fmt.Sprintf("%s; %s keeps its rows", what, t.Name))
			p.leave(t, source)
		}
	}
	return nil
}

// write appends a step for n rows of a source, whose columns have some types.
func (p *planner) write(t *target, source uint64, ts []types.Type, n int) *Step {
	s := p.step(Write, t)
	s.Types, s.Complete = ts, p.options.Snapshots || t.Copied > 0
	for i, f := range t.Fields {
		s.Columns = append(s.Columns, t.Sources[source].ColumnOf(f.ID))
		if len(t.Key) == 0 && s.Columns[i] < 0 && t.InUse(f.ID) {
			s.Nulls = append(s.Nulls, i)
		}
	}
	p.version += uint64(n)
	return s
}

package replica

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/weirstream/weir/sql/types"
)

// Edit is one change of a target's fields.
type Edit struct {
	// Change is AddColumn, DropColumn, RenameColumn or AlterColumnType.
	Change Change `json:"Change"`
	// Field is as the edit leaves it, and OldName is its name before a RenameColumn.
	Field   Field  `json:"Field"`
	OldName string `json:"OldName,omitempty"`
	// OldType is its type before an AlterColumnType.
	OldType *types.Type `json:"OldType,omitempty"`
	// OldNative is its Native before an AlterColumnType.
	OldNative string `json:"OldNative,omitempty"`
	// Initial is the value of an added field in the older rows, as in Column.
	Initial []byte `json:"Initial,omitempty"`
}

// follower applies one version of a source table to a Layout.
type follower struct {
	*Layout
	source  *Table
	old     *Mapping // nil for a new source
	rules   TypeRules
	policy  Policy
	warn    func(text string)
	edits   []Edit
	skipped []Skip
	late    []int // the IDs of the columns that are added after rows were written without them
}

// Follow changes l for a new or changed source table, and returns the edits of the target in an order in which they can be applied one
// by one. It also makes the fields nullable that may now get NULL, and sets the key if the target is new or Emptied. Before the first
// call, Fields must be those of the target.
//
// After an error l is as it was, and the target cannot take the table.
func (l *Layout) Follow(source *Table, rules TypeRules, p Policy, warn func(string)) ([]Edit, error) {
	f := &follower{Layout: l.Clone(), source: source, old: l.Sources[source.ID], rules: rules, policy: p, warn: warn}
	first := f.Sources == nil
	if first {
		f.Sources = map[uint64]*Mapping{}
	}
	f.Merged = f.Merged || f.old == nil && len(f.Sources) > 0
	f.Emptied = f.Emptied && (!f.Merged || len(f.Due) > 0) // the first source of a group shapes its copy
	if err := f.mapColumns(); err != nil {
		return nil, err
	}
	if err := f.mapKey(first); err != nil {
		return nil, err
	}
	for i := range f.Fields {
		at := f.Sources[source.ID].ColumnOf(f.Fields[i].ID)
		f.Fields[i].Type.NotNull = f.Fields[i].Type.NotNull && at >= 0 && source.Columns[at].Type.NotNull
	}
	if f.Merged && !l.Merged && len(f.Key) > 0 {
		warn(source.Source + " shares its target with other tables; their rows replace and delete each other if their keys are equal")
	}
	f.forgetOutdated()
	*l = *f.Layout
	return f.edits, nil
}

// applies asks the policy about a change of a column, and warns if it is not applied.
func (f *follower) applies(c Change, was MappedColumn, how string) (bool, error) {
	what := fmt.Sprintf("column %s of %s %s", was.Name, f.source.Source, how)
	applies, err := f.policy.Applies(c, what)
	if !applies && err == nil {
		f.warn(fmt.Sprintf("%s; the target stays as it is, because %s is not applied", what, c))
		f.skipped = append(f.skipped, Skip{c, was})
	}
	return applies, err
}

// keepsColumns reports whether a column stays in the target when the source drops or renames it.
func (f *follower) keepsColumns() bool { return f.policy.Behavior == Lenient || f.Merged }

func (f *follower) mapColumns() error {
	next := &Mapping{Key: f.source.Key}
	for _, c := range f.source.Columns {
		next.Columns = append(next.Columns, MappedColumn{ID: c.ID, Name: c.Name, Type: c.Type.String(), Native: c.Native})
	}
	var previous []MappedColumn
	if f.old != nil {
		previous = f.rewind()
	}
	f.Sources[f.source.ID] = next
	known := map[int]MappedColumn{}
	for _, was := range previous { // first those that give up a name, which another may take
		at := successor(was, previous, next.Columns)
		var err error
		if at < 0 {
			err = f.dropColumn(was)
		} else {
			known[next.Columns[at].ID] = was
			next.Columns[at].Field, err = f.keepColumn(was, at)
		}
		if err != nil {
			return err
		}
	}
	for i, c := range f.source.Columns {
		m := &next.Columns[i]
		was, isOld := known[c.ID]
		var err error
		if !isOld || m.Field == renamedAway {
			m.Field, err = f.addColumn(c, !isOld && f.old != nil)
			if isOld && m.Field != 0 {
				f.outdate(m.Field)
			}
		}
		if err == nil && m.Field != 0 && (was.Type != m.Type || was.Native != m.Native || was.Field != m.Field) {
			m.Field, err = f.retype(c, m.Field)
		}
		if err != nil {
			return err
		}
	}
	next.Skipped = f.skipped
	if f.old == nil {
		return f.dropVacated(next)
	}
	return nil
}

// dropVacated drops the fields of a dropped table that the table which replaces its rows lacks.
func (f *follower) dropVacated(next *Mapping) error {
	vacated := f.Vacated
	f.Vacated = nil
	for _, id := range vacated {
		at := f.IndexOf(id)
		if at < 0 || next.ColumnOf(id) >= 0 || !f.Emptied || f.keepsColumns() {
			continue
		}
		applies, err := f.applies(DropColumn, MappedColumn{Name: f.Fields[at].Name}, "is gone since the table was created again")
		if err != nil {
			return err
		} else if applies {
			f.remove(at)
		}
	}
	return nil
}

// rewind returns the source's previous columns, without the skipped changes that the policy now applies. These are then found again.
func (f *follower) rewind() []MappedColumn {
	previous := slices.Clone(f.old.Columns)
	for _, s := range f.old.Skipped {
		at := slices.IndexFunc(previous, func(c MappedColumn) bool { return c.ID == s.Was.ID })
		switch {
		case !f.policy.catchesUp(s):
			f.skipped = append(f.skipped, s)
		case s.Change == DropColumn && at < 0 && f.IndexOf(s.Was.Field) >= 0:
			previous = slices.Insert(previous, 0, s.Was)
		case at < 0:
		case s.Change == AddColumn && previous[at].Field == 0:
			previous, f.late = slices.Delete(previous, at, at+1), append(f.late, s.Was.ID)
		case s.Change == RenameColumn && previous[at].Field != 0:
			previous[at].Name = f.Fields[f.IndexOf(previous[at].Field)].Name
		case s.Change == AlterColumnType:
			previous[at].Type = ""
		}
	}
	return previous
}

// successor returns the index of a column in next, or -1. A column that becomes a computed one, or the reverse, keeps only its name.
func successor(was MappedColumn, previous, next []MappedColumn) int {
	if at := slices.IndexFunc(next, func(c MappedColumn) bool { return c.ID == was.ID }); at >= 0 {
		return at
	}
	return slices.IndexFunc(next, func(c MappedColumn) bool {
		isOld := slices.ContainsFunc(previous, func(old MappedColumn) bool { return old.ID == c.ID })
		return c.Name == was.Name && (c.ID < 0 || was.ID < 0) && !isOld
	})
}

func (f *follower) remove(at int) {
	f.edits = append(f.edits, Edit{Change: DropColumn, Field: f.Fields[at]})
	f.Fields = slices.Delete(f.Fields, at, at+1)
}

func (f *follower) rename(at int, name string) {
	old := f.Fields[at].Name
	f.Fields[at].Name = name
	f.edits = append(f.edits, Edit{Change: RenameColumn, Field: f.Fields[at], OldName: old})
}

// displace gives a field a name that no other has.
func (f *follower) displace(at int) {
	for n := 1; ; n++ {
		if free := fmt.Sprintf("%s_%d", f.Fields[at].Name, n); f.indexNamed(free) < 0 {
			f.rename(at, free)
			return
		}
	}
}

func (f *follower) dropColumn(was MappedColumn) error {
	applies, err := f.applies(DropColumn, was, "was dropped")
	switch {
	case was.Field == 0:
	case applies && !f.keepsColumns():
		f.remove(f.IndexOf(was.Field))
	case applies:
		f.warn(fmt.Sprintf("column %s of %s was dropped; the target keeps it, with NULL in new rows", was.Name, f.source.Source))
		fallthrough
	default:
		f.retire(was.Field)
	}
	return err
}

// retire keeps a later column from taking over a field by its name, unless other sources may need to.
func (f *follower) retire(id int) {
	f.outdate(id)
	if !f.Merged {
		f.Retired = append(f.Retired, id)
	}
}

// renamedAway is the field of a renamed column that is to get a new one.
const renamedAway = -1

// keepColumn returns the field of a column that the source still has, at an index.
func (f *follower) keepColumn(was MappedColumn, at int) (int, error) {
	name := f.source.Columns[at].Name
	if name == was.Name || was.Field == 0 {
		return was.Field, nil
	}
	applies, err := f.applies(RenameColumn, was, "was renamed to "+name)
	switch {
	case !applies, f.Fields[f.IndexOf(was.Field)].Name == name:
	case f.Merged && slices.Contains(f.source.Key, at): // the other sources still have the old name
	case f.Merged, f.keepsColumns() && !slices.Contains(f.source.Key, at) && len(f.source.Key) > 0: // what identifies rows must stay whole
		f.warn(fmt.Sprintf("column %s of %s was renamed to %s; its older values stay under the old name", was.Name, f.source.Source, name))
		f.retire(was.Field)
		return renamedAway, nil
	default:
		if other := f.indexNamed(name); other >= 0 {
			f.displace(other) // if it is renamed too, it gets its own name next
		}
		f.rename(f.IndexOf(was.Field), name)
	}
	return was.Field, err
}

// addColumn returns the field for a column that has none: the one with its name, or else a new one. added says that the source table
// has rows from before the column.
func (f *follower) addColumn(c Column, added bool) (int, error) {
	at := f.indexNamed(c.Name)
	late := slices.Contains(f.late, c.ID)
	if !added || f.Emptied || late {
		c.Initial = nil
	}
	if late && !f.Emptied {
		f.warn(fmt.Sprintf("column %s of %s was not copied so far, and is NULL in the target's older rows; to fill it, run: weir pipeline "+
			"reload JOB %[2]s", c.Name, f.source.Source))
	}
	if at >= 0 && c.Initial == nil && !slices.Contains(f.Retired, f.Fields[at].ID) && f.Sources[f.source.ID].ColumnOf(f.Fields[at].ID) < 0 {
		return f.Fields[at].ID, nil
	}
	if applies, err := f.applies(AddColumn, MappedColumn{ID: c.ID, Name: c.Name}, "is new"); !applies {
		return 0, err
	}
	if c.Initial != nil && f.Merged {
		return 0, fmt.Errorf("column %s was added to %s with a default, and its older rows cannot be told from those of the other tables that "+
			"are routed here; a requested copy reads them all", c.Name, f.source.Source)
	}
	if at >= 0 { // it has other values
		f.displace(at)
	}
	return f.newField(c, c.Initial, len(f.Fields))
}

// newField inserts a field at an index. It is nullable, because older rows lack it.
func (f *follower) newField(c Column, initial []byte, at int) (int, error) {
	c.Type = c.Type.Nullable()
	field, err := f.rules.NewField(c.Field, &f.LastID)
	if err != nil {
		return 0, err
	}
	field.Native = c.Native
	f.Fields, f.edits = slices.Insert(f.Fields, at, field), append(f.edits, Edit{Change: AddColumn, Field: field, Initial: initial})
	return field.ID, nil
}

// retype makes a field fit its column. It returns the field, or the one that takes its place.
func (f *follower) retype(c Column, id int) (int, error) {
	at := f.IndexOf(id)
	field := f.Fields[at]
	holds := f.rules.Holds(field, c.Type)
	if holds && (field.Native == "" || field.Native == c.Native) {
		return id, nil
	}
	how := fmt.Sprintf("has the type %s, where the target has %s", cmp.Or(c.Native, c.Type.Nullable().String()),
		cmp.Or(field.Native, field.Type.Nullable().String()))
	applies, err := f.applies(AlterColumnType, MappedColumn{ID: c.ID, Name: c.Name}, how)
	c.Name = field.Name
	switch {
	case !applies:
		return id, err
	case holds: // a plain string takes the older values and the new ones
		f.Fields[at].Native = ""
		if f.Emptied {
			f.Fields[at].Native = c.Native
		}
		f.edits = append(f.edits, Edit{Change: AlterColumnType, Field: f.Fields[at], OldType: &field.Type, OldNative: field.Native})
		return id, nil
	case f.rules.Widens(field, c.Type):
		c.Type.NotNull = field.Type.NotNull
		f.Fields[at].Type = c.Type
		f.edits = append(f.edits, Edit{Change: AlterColumnType, Field: f.Fields[at], OldType: &field.Type})
		return id, nil
	case f.Emptied:
		f.remove(at)
		return f.newField(c, nil, at)
	case f.policy.Behavior == Evolve && !f.archives(f.source, f.policy),
		f.Merged, f.old == nil, len(f.Key) == 0, slices.Contains(f.Key, id):
		err := fmt.Errorf("column %s of %s %s, and the target cannot convert that", c.Name, f.source.Source, how)
		if !f.Merged && f.old != nil && !f.archives(f.source, f.policy) {
			err = curable{err}
		}
		return 0, err
	}
	f.displace(at)
	f.warn(fmt.Sprintf("column %s of %s %s; its older values stay in the column %s", c.Name, f.source.Source, how, f.Fields[at].Name))
	return f.newField(c, nil, len(f.Fields))
}

func (f *follower) mapKey(first bool) error {
	var key []int
	for _, at := range f.source.Key {
		c, id := f.source.Columns[at], f.Sources[f.source.ID].Columns[at].Field
		if id == 0 || !c.Type.Comparable() {
			return fmt.Errorf("column %s of %s cannot be in the key: it is not written, or it is an array", c.Name, f.source.Source)
		}
		key = append(key, id)
	}
	if !first && !f.Emptied && !slices.Equal(slices.Sorted(slices.Values(key)), slices.Sorted(slices.Values(f.Key))) {
		return fmt.Errorf("%s has another key than the rows of its target; a requested copy replaces them all", f.source.Source)
	}
	if first || f.Emptied {
		f.Key = key
	}
	return nil
}

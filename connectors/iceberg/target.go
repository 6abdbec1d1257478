package iceberg

import (
	"fmt"
	"reflect"
	"slices"

	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// This file decides how a table of WriteTables follows the schemas of its sources. alter.go commits the changes.

// target is the job's record of a table. Checkpoints keep it as JSON. It is ahead of the catalog by the changes that are not
// committed yet.
type target struct {
	Name    replica.Name        `json:"name"`
	UUID    string              `json:"uuid"`
	Fields  []field             `json:"fields"`
	Key     []int               `json:"key,omitempty"` // field ids
	LastID  int                 `json:"last-id"`
	Sources map[uint64]*mapping `json:"sources"`
	// Left has the IDs of the sources that were dropped, by name. Their rows are still there.
	Left map[string]uint64 `json:"left,omitempty"`
	// Retired are the fields that have lost their columns. A new column with the name of one does not get its values.
	Retired []int `json:"retired,omitempty"`
	// Merged means that it has the rows of several sources. Emptied means that no row has followed its last truncation.
	Merged  bool `json:"merged,omitempty"`
	Emptied bool `json:"emptied,omitempty"`
}

// mapping has the columns of a source table, in their order.
type mapping struct {
	Columns []mappedColumn `json:"columns"`
	Key     []int          `json:"key,omitempty"`
}

type mappedColumn struct {
	ID    int    `json:"id"`
	Name  string `json:"name"`
	Type  string `json:"type"`
	Field int    `json:"field,omitempty"` // its id; 0 if the column is not written
}

// matches reports whether a source table is as it was. m may be nil.
func (m *mapping) matches(source *replica.Table) bool {
	same := func(a mappedColumn, b replica.Column) bool {
		return a.ID == b.ID && a.Name == b.Name && a.Type == b.Type.String()
	}
	return m != nil && slices.Equal(m.Key, source.Key) && slices.EqualFunc(m.Columns, source.Columns, same)
}

func (m *mapping) feeds(id int) bool {
	return slices.ContainsFunc(m.Columns, func(c mappedColumn) bool { return c.Field == id })
}

func (t *target) isFed(id int) bool {
	for _, m := range t.Sources {
		if m.feeds(id) {
			return true
		}
	}
	return false
}

// schemaChange is a change of a table's top-level fields. It leaves all others as they are, so other engines may add their own.
type schemaChange struct {
	Add   []field `json:"add,omitempty"`
	Alter []field `json:"alter,omitempty"`
	Drop  []int   `json:"drop,omitempty"`
	// Key has the new identifier fields, if it is not nil.
	Key    []int `json:"key"`
	LastID int   `json:"last-id"`
	// Initial has the values of added fields in the older rows, by id, as in replica.Column.
	Initial map[int][]byte `json:"initial,omitempty"`
}

// follower applies one version of a source table to a target.
type follower struct {
	*target
	source  *replica.Table
	old     *mapping // nil for a new source
	policy  replica.Policy
	warn    func(text string)
	initial map[int][]byte
}

// follow changes t for a new or changed source table. It returns the change of the table's schema, or nil.
func (t *target) follow(loaded *table, source *replica.Table, policy replica.Policy, warn func(string)) (*schemaChange, error) {
	first := t.Fields == nil
	for _, f := range loaded.schema(loaded.CurrentSchema).Fields {
		if f.ID > t.LastID { // another engine has added it
			t.Fields = append(t.Fields, f)
		}
	}
	t.LastID = max(t.LastID, loaded.lastFieldID())
	before, oldKey := slices.Clone(t.Fields), t.Key
	f := &follower{target: t, source: source, old: t.Sources[source.ID], policy: policy, warn: warn, initial: map[int][]byte{}}
	t.Merged = t.Merged || f.old == nil && len(t.Sources) > 0
	t.Emptied = t.Emptied && !t.Merged
	if err := f.mapColumns(); err != nil {
		return nil, err
	}
	if err := f.mapKey(first); err != nil {
		return nil, err
	}
	f.relax()
	c := &schemaChange{LastID: t.LastID, Initial: f.initial}
	for _, now := range t.Fields {
		if was := fieldWithID(before, now.ID); was == nil {
			c.Add = append(c.Add, now)
		} else if !reflect.DeepEqual(*was, now) {
			c.Alter = append(c.Alter, now)
		}
	}
	for _, was := range before {
		if fieldWithID(t.Fields, was.ID) != nil {
			continue
		}
		if slices.ContainsFunc(loaded.spec(loaded.DefaultSpec).Fields, func(p partitionField) bool { return p.Source == was.ID }) {
			return nil, fmt.Errorf("column %s of %s was dropped or has another type, and the table is partitioned by it", was.Name, source.Source)
		}
		c.Drop = append(c.Drop, was.ID)
	}
	if !first && !slices.Equal(oldKey, t.Key) {
		c.Key = append([]int{}, t.Key...)
	}
	if first && len(c.Add)+len(c.Alter)+len(c.Drop) == 0 {
		return nil, nil
	}
	return c, nil // even an empty one: the writers must learn which fields are written from now on
}

// applies asks the policy about a change of a column, and warns if it is not applied.
func (f *follower) applies(c replica.Change, column, how string) (bool, error) {
	what := fmt.Sprintf("column %s of %s %s", column, f.source.Source, how)
	applies, err := f.policy.Applies(c, what)
	if !applies && err == nil {
		f.warn(fmt.Sprintf("%s; the Iceberg table stays as it is, because %s is not applied", what, c))
	}
	return applies, err
}

// keepsColumns reports whether a column stays in the target when the source drops or renames it.
func (f *follower) keepsColumns() bool { return f.policy.Behavior == replica.Lenient || f.Merged }

func (f *follower) mapColumns() error {
	next := &mapping{Key: f.source.Key}
	for _, c := range f.source.Columns {
		next.Columns = append(next.Columns, mappedColumn{ID: c.ID, Name: c.Name, Type: c.Type.String()})
	}
	var previous []mappedColumn
	if f.old != nil {
		previous = f.old.Columns
	}
	f.Sources[f.source.ID] = next
	known := map[int]mappedColumn{}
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
		}
		if err == nil && m.Field != 0 && (was.Type != m.Type || was.Field != m.Field) {
			m.Field, err = f.retype(c, m.Field)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// successor returns the index of a column in next, or -1. A column that becomes a computed one, or the reverse, keeps only its name.
func successor(was mappedColumn, previous, next []mappedColumn) int {
	if at := slices.IndexFunc(next, func(c mappedColumn) bool { return c.ID == was.ID }); at >= 0 {
		return at
	}
	return slices.IndexFunc(next, func(c mappedColumn) bool {
		isOld := slices.ContainsFunc(previous, func(old mappedColumn) bool { return old.ID == c.ID })
		return c.Name == was.Name && (c.ID < 0 || was.ID < 0) && !isOld
	})
}

func (f *follower) remove(id int) {
	f.Fields = slices.DeleteFunc(f.Fields, func(field field) bool { return field.ID == id })
}

func (f *follower) dropColumn(was mappedColumn) error {
	applies, err := f.applies(replica.DropColumn, was.Name, "was dropped")
	if applies && !f.keepsColumns() {
		f.remove(was.Field)
		return nil
	}
	if applies && was.Field != 0 {
		f.warn(fmt.Sprintf("column %s of %s was dropped; the Iceberg table keeps it, with NULL in new rows", was.Name, f.source.Source))
	}
	f.retire(was.Field)
	return err
}

// retire keeps a later column from taking over a field by its name, unless other sources may need to.
func (f *follower) retire(id int) {
	if !f.Merged {
		f.Retired = append(f.Retired, id)
	}
}

// renamedAway is the field of a renamed column that is to get a new one.
const renamedAway = -1

// keepColumn returns the field of a column that the source still has, at an index.
func (f *follower) keepColumn(was mappedColumn, at int) (int, error) {
	name := f.source.Columns[at].Name
	if name == was.Name || was.Field == 0 {
		return was.Field, nil
	}
	applies, err := f.applies(replica.RenameColumn, was.Name, "was renamed to "+name)
	switch {
	case !applies:
	case f.Merged && slices.Contains(f.source.Key, at): // the other sources still have the old name
	case f.Merged, f.keepsColumns() && !slices.Contains(f.source.Key, at) && len(f.source.Key) > 0: // what identifies rows must stay whole
		f.warn(fmt.Sprintf("column %s of %s was renamed to %s; its older values stay under the old name", was.Name, f.source.Source, name))
		f.retire(was.Field)
		return renamedAway, nil
	default:
		if other := slices.IndexFunc(f.Fields, func(field field) bool { return field.Name == name }); other >= 0 {
			f.Fields[other].Name = f.freeName(name) // if it is renamed too, it gets its own name next
		}
		fieldWithID(f.Fields, was.Field).Name = name
	}
	return was.Field, err
}

// freeName returns a name for a field that must give up its own.
func (f *follower) freeName(name string) string {
	for n := 1; ; n++ {
		if free := fmt.Sprintf("%s_%d", name, n); indexByName(f.Fields, free) < 0 {
			return free
		}
	}
}

// addColumn returns the field for a column that has none: the one with its name, or else a new one. added says that the source table
// has rows from before the column.
func (f *follower) addColumn(c replica.Column, added bool) (int, error) {
	at := slices.IndexFunc(f.Fields, func(field field) bool { return field.Name == c.Name })
	backfill := added && c.Initial != nil && !f.Emptied
	if at >= 0 && !backfill && !slices.Contains(f.Retired, f.Fields[at].ID) && !f.Sources[f.source.ID].feeds(f.Fields[at].ID) {
		return f.Fields[at].ID, nil
	}
	if applies, err := f.applies(replica.AddColumn, c.Name, "is new"); !applies {
		return 0, err
	}
	if backfill && f.Merged {
		return 0, fmt.Errorf("column %s was added to %s with a default, and its older rows cannot be told from those of the other tables that "+
			"are routed here; list %s in exclude.schema.changes, or copy the tables again", c.Name, f.source.Source, replica.AddColumn)
	}
	if at >= 0 { // it has other values
		f.Fields[at].Name = f.freeName(c.Name)
	}
	id, err := f.newField(c, len(f.Fields))
	if backfill {
		f.initial[id] = c.Initial
	}
	return id, err
}

// newField inserts a field at an index. It is optional, because older files lack it.
func (f *follower) newField(c replica.Column, at int) (int, error) {
	c.Type = c.Type.Nullable()
	fields, err := newFields([]types.Field{c.Field}, &f.LastID)
	if err != nil {
		return 0, err
	}
	f.Fields = slices.Insert(f.Fields, at, fields[0])
	return fields[0].ID, nil
}

// holds reports whether a field can store every value of a type.
func holds(field *field, t types.Type) bool {
	switch to := field.sql(); {
	case t.Kind == types.Array:
		return to.Kind == types.Array && holds(&field.Type.children[0], *t.Elem)
	case t.Kind == types.Decimal:
		return to.Kind == types.Decimal && to.Scale >= t.Scale && to.Precision-to.Scale >= t.Precision-t.Scale
	case t.IsWhole():
		return to.IsWhole() && to.Kind >= t.Kind
	}
	return field.Type.kind == kindOf(t)
}

// promotes reports whether Iceberg lets a field get a type without rewriting files.
func promotes(from, to types.Type) bool {
	return from.Kind == types.Int && to.Kind == types.BigInt || from.Kind == types.Float && to.Kind == types.Double ||
		from.Kind == types.Decimal && to.Kind == types.Decimal && from.Scale == to.Scale
}

// retype makes a field fit its column. It returns the field, or the one that takes its place.
func (f *follower) retype(c replica.Column, id int) (int, error) {
	at := slices.IndexFunc(f.Fields, func(field field) bool { return field.ID == id })
	field := &f.Fields[at]
	if holds(field, c.Type) {
		return id, nil
	}
	how := fmt.Sprintf("has the type %s, where the table has %s", c.Type.Nullable(), field.Type.kind)
	applies, err := f.applies(replica.AlterColumnType, c.Name, how)
	switch {
	case !applies:
		return id, err
	case promotes(field.sql(), c.Type):
		field.Type.kind = kindOf(c.Type)
		return id, nil
	case f.Emptied:
		c.Name = field.Name
		f.remove(id)
		return f.newField(c, at)
	case f.policy.Behavior == replica.Evolve || f.Merged || f.old == nil || len(f.Key) == 0 || slices.Contains(f.Key, id):
		return 0, fmt.Errorf("column %s of %s %s, and Iceberg cannot convert that; drop the Iceberg table, and start the pipeline without its "+
			"checkpoint", c.Name, f.source.Source, how)
	}
	c.Name, field.Name = field.Name, f.freeName(field.Name)
	f.warn(fmt.Sprintf("column %s of %s %s; its older values stay in the column %s", c.Name, f.source.Source, how, field.Name))
	return f.newField(c, len(f.Fields))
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
		return fmt.Errorf("%s has another key than the rows of the table; route it to a table of its own", f.source.Source)
	}
	if first || f.Emptied {
		f.Key = key
	}
	return nil
}

// relax makes the fields optional that may now get NULL.
func (f *follower) relax() {
	own := f.Sources[f.source.ID]
	for i := range f.Fields {
		field := &f.Fields[i]
		at := slices.IndexFunc(own.Columns, func(c mappedColumn) bool { return c.Field == field.ID })
		field.Required = field.Required && at >= 0 && f.source.Columns[at].Type.NotNull
	}
}

// initialValue decodes an element of schemaChange.Initial.
func initialValue(f *field, encoded []byte) (types.Value, error) {
	var b column.Batch
	if _, err := (column.Codec{}).Read(encoded, &b); err != nil {
		return nil, err
	}
	return b.Columns[0].Value(f.sql(), 0), nil
}

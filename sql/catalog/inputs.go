package catalog

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/types"
)

// InputKind is the kind of object that an Input is.
type InputKind string

// The kinds of inputs. The definition of an InputOther is not kept: it is in an external catalog, or in a program.
const (
	InputView         InputKind = "view"
	InputTable        InputKind = "table"
	InputMaterialized InputKind = "materialized"
	InputOther        InputKind = "other"
)

// Input is a table or a view that the query of a materialized table reads, also through views, as it was defined then.
// The state of the table's job is valid only for these definitions.
type Input struct {
	Path []string  `json:"path"`
	Kind InputKind `json:"kind"`
	// Text is the definition. That of a table has no options, and that of a view with a secret is empty.
	Text string `json:"text,omitempty"`
	// Digest is of what Text omits and must not change: the text of a view, or the options of a table that select its data.
	Digest string `json:"digest,omitempty"`
	// Slots are the replication slots that the table is read through. Hints can make them several.
	Slots []plan.Slot `json:"slots,omitempty"`
	// Streams says that the job has an unbounded source for the table, whose rows it may not be able to read again.
	Streams bool `json:"streams,omitempty"`
	// Generated says that the rows are made up, usually at a rate that imitates a stream.
	Generated bool `json:"generated,omitempty"`
	// From names the stored table of the same dataflow whose changes are read in place of a source: the materialized table
	// itself, or the copy of a captured table. Capture is the scope of the source that writes such a copy.
	From    string `json:"from,omitempty"`
	Capture string `json:"capture,omitempty"`
	// WrittenAs is the path by which the query and Text name a table of the dataflow that has been renamed; otherwise nil.
	WrittenAs []string `json:"written-as,omitempty"`
	// Attached says that the table is in the catalog of an attached database.
	Attached bool `json:"attached,omitempty"`
	// Columns are those that the query needs of the copy; nil for all. The copy reads only what one of its readers needs.
	Columns []string `json:"columns,omitempty"`
	// Assumed has the text columns among those of an attached table.
	Assumed []plan.AssumedType `json:"assumed,omitempty"`
	// Keyless says that an attached table has no key. A delete finds its row by all Columns, so these are the same for each reader.
	Keyless bool `json:"keyless,omitempty"`
	// Borrows says that Slots are those of another input of the query, in place of the table's default slot.
	Borrows bool `json:"borrows,omitempty"`
	// Lost says that the job has continued without the copy, after a fault of its source table. The reader is detached.
	Lost bool `json:"lost,omitempty"`
	// Start replaces the start in the table's options, unless it is zero.
	Start Start `json:"start,omitzero"`

	// Temporary says that other sessions do not have the object. Plain says that the query needs only the table's rows and
	// their changes: no lookups, versions, event time or hints. Neither is stored.
	Temporary bool `json:"-"`
	Plain     bool `json:"-"`
	// DefaultSlot says that the table names neither a slot nor a publication, and ReservedSlot that it has the slot of an attached
	// database. Neither is stored.
	DefaultSlot  bool `json:"-"`
	ReservedSlot bool `json:"-"`

	hintsStart bool // the hint OPTIONS says where the table starts
}

// Name is catalog.database.table.
func (in Input) Name() string { return strings.Join(in.Path, ".") }

// SameDefinition reports whether two inputs of one name were defined alike.
func (in Input) SameDefinition(other Input) bool {
	return in.Text == other.Text && in.Digest == other.Digest && in.Start == other.Start
}

// selectingOptions say which data a table has. The others, such as addresses and passwords, may change under a job's state.
var selectingOptions = []string{
	"connector", "database-name", "schema-name", "table-name", "slot.name", "topic", "topic-pattern", "path", "format", "value.format",
}

// digestOf is Input.Digest.
func digestOf(e *Entry) string {
	text := e.Text
	if e.Table != nil {
		text = ""
		for _, key := range selectingOptions {
			text += quoteText(OptionOf(e.Table.Options, key))
		}
	}
	sum := sha256.Sum256([]byte(text))
	return fmt.Sprintf("%x", sum[:8])
}

// Inputs lists what the query of a materialized table reads, by the current definitions.
func (s *Session) Inputs(e *Entry) ([]Input, error) {
	all := map[string]*Input{}
	err := s.addInputs(all, e.Table.As)
	var list []Input
	for _, key := range slices.Sorted(maps.Keys(all)) {
		list = append(list, *all[key])
	}
	return list, err
}

func (s *Session) addInputs(all map[string]*Input, q *ast.Query) error {
	var w walker
	w.walk(reflect.ValueOf(q))
	for _, ref := range w.refs {
		path, err := s.Path(ref.Name)
		if err != nil {
			return err
		}
		e, err := s.Entry(path)
		if err != nil {
			return err
		} else if e == nil {
			continue // the planner reports it
		}
		key := keyOf(ofTable, path...)
		if all[key] == nil {
			all[key], err = s.newInput(e)
			if err == nil && e.View != nil {
				err = s.addInputs(all, e.View.Query)
			}
		}
		if err == nil && e.Table != nil {
			err = s.addUse(all[key], e, ref)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (s *Session) newInput(e *Entry) (*Input, error) {
	in := &Input{Path: e.Path, Kind: InputOther, Temporary: s.temporary[keyOf(ofTable, e.Path...)] != nil}
	external, err := s.external(e.Path[0])
	if !in.Temporary {
		_, in.Attached = external.catalog.(connector.SourceCatalog)
	}
	switch {
	case err != nil || external.catalog != nil && !in.Attached || e.given != nil:
	case e.View != nil:
		in.Kind, in.Digest = InputView, digestOf(e)
		if secret.Hide("", e.Text) == e.Text {
			in.Text = e.Text
		}
	case e.Materialized != nil:
		in.Kind, in.Text, in.Plain = InputMaterialized, e.replayText(), true
	default:
		def := *e.Table
		def.Options = nil
		in.Kind, in.Text, in.Digest = InputTable, tableText(e.Path, &def, e.texts), digestOf(e)
		in.Generated = OptionOf(e.Table.Options, "connector") == "datagen"
		in.Keyless = in.Attached && def.PrimaryKey == nil
		in.Plain = def.Watermark == nil && (def.PrimaryKey != nil || in.Keyless)
	}
	return in, err
}

// addUse notes how one reference reads a table.
func (s *Session) addUse(in *Input, e *Entry, ref ast.TableRef) error {
	hinted := slices.ContainsFunc(ref.Hints, func(h ast.Hint) bool { return h.Name == "OPTIONS" })
	in.Plain = in.Plain && ref.AsOf == nil && !hinted
	for _, h := range ref.Hints {
		in.hintsStart = in.hintsStart || slices.ContainsFunc(h.Options, isStartOption)
	}
	if !strings.HasSuffix(OptionOf(e.Table.Options, "connector"), "-cdc") { // it spares connecting the others
		return nil
	}
	r, err := s.Relation(ref.Name, ref.Hints)
	if err != nil {
		return err
	}
	if c, ok := r.Connector.(plan.SlotReader); ok && c.Slot() != (plan.Slot{}) && !slices.Contains(in.Slots, c.Slot()) {
		in.Slots = append(in.Slots, c.Slot())
		in.ReservedSlot = in.ReservedSlot || c.Slot().Name == OptionOf(r.Table.Options, "slot.reserved")
		in.DefaultSlot = !slices.ContainsFunc(r.Table.Options, func(o ast.Option) bool {
			return strings.HasSuffix(o.Key, "slot.name") || strings.HasSuffix(o.Key, "publication.name")
		})
	}
	if c, ok := r.Connector.(plan.MetadataKeyed); ok && len(c.KeyMetadata()) > 0 {
		in.Plain = false
	}
	return nil
}

// UseInputs makes the session see the inputs of a materialized table as they were defined, until undo is called.
// members are the tables of its dataflow, by their names.
func (s *Session) UseInputs(e *Entry, members map[string]*Entry) (undo func(), err error) {
	return s.useInputs(e, func(in Input) (*Entry, error) { return s.keptInput(in, members[in.From]) })
}

func (s *Session) useInputs(e *Entry, define func(Input) (*Entry, error)) (undo func(), err error) {
	kept := map[string]*Entry{}
	for _, in := range e.Materialized.Inputs {
		if in.Kind == InputOther {
			continue
		}
		written := in
		written.Path = in.writtenPath()
		kept[keyOf(ofTable, written.Path...)], err = define(written)
		if err != nil {
			return nil, fmt.Errorf("materialized table %s reads %s, %w", e.Path[2], in.Path[2], err)
		}
	}
	return s.overlay(kept), nil
}

// ConnectInput returns the connector of a table that a materialized table reads, with its present options.
func (s *Session) ConnectInput(in Input) (plan.Connector, error) {
	e, err := s.currentInput(in)
	if err != nil || e == nil || e.Table == nil {
		return nil, cmp.Or(err, fmt.Errorf("there is no table %s", in.Path[2]))
	} else if e.given != nil {
		return e.given, nil
	}
	return s.connect(in.Path, e.Table)
}

// overlay hides objects behind others, until undo is called.
func (s *Session) overlay(entries map[string]*Entry) (undo func()) {
	own := s.temporary
	s.temporary = maps.Clone(own)
	maps.Copy(s.temporary, entries)
	return func() { s.temporary = own }
}

const redefineAdvice = "restore it, or compute the table again with ALTER MATERIALIZED TABLE … AS"

// keptInput returns the entry that stands for an input. member is the table of the dataflow that it is read from, or nil.
func (s *Session) keptInput(in Input, member *Entry) (*Entry, error) {
	if in.Kind == InputView && in.Text != "" {
		return readEntry(in.Path, in.Text)
	}
	var kept *Entry
	var err error
	if in.Text != "" {
		if kept, err = readEntry(in.Path, in.Text); err != nil {
			return nil, fmt.Errorf("whose definition cannot be read: %w", err)
		}
	}
	switch {
	case in.Capture != "":
		return published(kept, *kept.Table, in.From)
	case member != nil:
		return keptMember(kept, member)
	}
	now, err := s.currentInput(in)
	switch {
	case err != nil:
		return nil, fmt.Errorf("which cannot be read: %w", err)
	case now == nil:
		return nil, fmt.Errorf("which does not exist, or which you may not use: %s", redefineAdvice)
	case in.Kind == InputMaterialized:
		return keptMaterialized(kept, now)
	case digestOf(now) != in.Digest:
		return nil, fmt.Errorf("which now selects other data: %s", redefineAdvice)
	case in.Kind == InputView:
		return now, nil
	}
	def := *kept.Table
	def.Options = now.Table.Options
	return readEntry(in.Path, tableText(in.Path, &def, kept.texts))
}

// keptMaterialized is a materialized table of another job, with the columns that it had.
func keptMaterialized(kept, now *Entry) (*Entry, error) {
	m, err := MaterializedOf(kept.Table)
	if err != nil {
		return nil, err
	}
	if m == nil || now.Materialized == nil || !now.Materialized.Serves(m.ID) {
		return nil, fmt.Errorf("whose columns or key have changed: %s", redefineAdvice)
	}
	return readEntry(kept.Path, kept.Text+"\nAS "+now.query)
}

// keptMember is a table of the same dataflow, with those columns that it had and still has.
func keptMember(kept, now *Entry) (*Entry, error) {
	m, err := MaterializedOf(kept.Table)
	if err != nil || m == nil {
		return nil, cmp.Or(err, fmt.Errorf("which was not a materialized table: %s", redefineAdvice))
	}
	var def ast.CreateTable
	for _, c := range kept.Table.Columns {
		at := columnAt(now.Table.Columns, c.Name)
		if at >= 0 && sameValues(now.Table.Columns[at].Type, c.Type) {
			c.Type.NotNull = c.Type.NotNull && now.Table.Columns[at].Type.NotNull // it differs only after a change that fills the reader again
			def.Columns = append(def.Columns, c)
		}
	}
	key := columnNames(kept.Table, m.Key)
	if len(def.Columns) == 0 || key != nil && !slices.Equal(key, columnNames(now.Table, now.Materialized.Key)) {
		return nil, errors.New("which must keep its key and the columns that are read: drop the reader first, and create it again afterwards")
	}
	return published(kept, def, now.Name())
}

func sameColumn(a, b ast.ColumnDef) bool { return a.Name == b.Name && a.Type.Full() == b.Type.Full() }

func columnNames(t *ast.CreateTable, positions []int) (names []string) {
	for _, k := range positions {
		names = append(names, t.Columns[k].Name)
	}
	return names
}

// published defines e as the changes of a stored table of the same job. That has the metadata as ordinary columns.
func published(e *Entry, def ast.CreateTable, from string) (*Entry, error) {
	def.Columns = withoutMetadata(def.Columns)
	def.Options = []ast.Option{{Key: "connector", Value: materializedConnector}, {Key: optionFrom, Value: from}}
	return readEntry(e.Path, tableText(e.Path, &def, e.texts))
}

func withoutMetadata(columns []ast.ColumnDef) []ast.ColumnDef {
	columns = slices.Clone(columns)
	for i := range columns {
		columns[i].Metadata, columns[i].Virtual = false, false
	}
	return columns
}

// Fields are the columns of a table that are not computed.
func Fields(t *ast.CreateTable) (fields []types.Field) {
	for _, c := range t.Columns {
		if c.As == nil {
			fields = append(fields, types.Field{Name: c.Name, Type: c.Type})
		}
	}
	return fields
}

package formats

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/internal/jsonscan"
	"github.com/weirstream/weir/operators"
)

// Changelog is how a tool writes the changes of a table as JSON.
type Changelog struct {
	Name string
	// Before and After are the keys of the rows, and Op that of the kind.
	Before, After, Op string
	// Inserts, Updates and Deletes are the kinds that change rows, and Skipped those that leave all rows as they are. Any other kind, such
	// as a truncate, is a bad record: skipping it would leave the table wrong.
	Inserts, Updates, Deletes, Skipped []string
	// Payload is the key of the object that has all that, where a schema may stand beside it; empty for none.
	Payload string
	// Lists says that After is a list of rows, and Before one of the fields that have changed.
	Lists bool
}

// The changelogs that Flink reads.
var (
	Debezium = Changelog{
		Name: "debezium-json", Before: "before", After: "after", Op: "op", Payload: "payload",
		Inserts: []string{"c", "r"}, Updates: []string{"u"}, Deletes: []string{"d"}, Skipped: []string{"m"},
	}
	Canal = Changelog{
		Name: "canal-json", Before: "old", After: "data", Op: "type", Lists: true,
		Inserts: []string{"INSERT", "INIT"}, Updates: []string{"UPDATE"}, Deletes: []string{"DELETE"},
		Skipped: []string{"CREATE", "ALTER", "RENAME", "CINDEX", "DINDEX", "QUERY", "GTID", "XACOMMIT", "XAROLLBACK", "MHEARTBEAT"},
	}
	Maxwell = Changelog{
		Name: "maxwell-json", Before: "old", After: "data", Op: "type",
		Inserts: []string{"insert", "bootstrap-insert"}, Updates: []string{"update"}, Deletes: []string{"delete"},
		Skipped: []string{"bootstrap-start", "bootstrap-complete", "database-create", "database-alter", "table-create", "table-alter"},
	}
	Ogg = Changelog{
		Name: "ogg-json", Before: "before", After: "after", Op: "op_type",
		Inserts: []string{"I"}, Updates: []string{"U"}, Deletes: []string{"D"},
	}
)

// Changes is the format of a changelog. schemaInclude says that Debezium writes its schema into each message.
func Changes(c Changelog, o JSONOptions, schemaInclude bool) *Format {
	return &Format{
		Name: c.Name, Changes: true,
		Decoder: func(s Schema) (Decoder, error) {
			d := &changeReader{Changelog: c, row: newJSONRow(o, s), schema: schemaInclude}
			d.row.format, d.row.eager = c.Name, d.row.eager || c.Before == "old"
			d.shape = newShape(c.parts())
			return func(data []byte, to *Rows) error {
				start := to.Len()
				err := d.decode(data, to)
				if d.row.text.release(); err == nil {
					return nil
				}
				to.Undo(start)
				if o.IgnoreParseErrors {
					return nil
				}
				return err
			}, nil
		},
		Encoder: func(s Schema) (Encoder, error) { return newChangeWriter(&c, newJSONWriter(o, s)).encode, nil },
	}
}

type changeReader struct {
	Changelog
	row     *jsonRow
	shape   *shape // of envelopes
	schema  bool
	logical logicalTypes
}

// envelope is what stands around the rows of a message.
type envelope struct {
	before, after jsonscan.Token
	op            string
	tombstone     bool           // the payload is null
	schema        jsonscan.Token // of Kafka Connect
}

func (d *changeReader) decode(data []byte, to *Rows) error {
	if !d.row.options.general && d.Before != "old" && !d.schema && d.quickChange(data, to) {
		return nil
	}
	s := scan(withoutBOM(data))
	if text := trim(s.Data); len(text) == 0 || string(text) == "null" {
		return nil // a tombstone, or how a console consumer prints one
	}
	for {
		e, err := d.envelope(&s, d.Payload != "")
		if err == nil && !e.tombstone {
			err = d.change(d.withLogicalTypes(e), to)
		}
		if err != nil {
			return err
		}
		if more, err := another(&s); !more {
			return err
		}
	}
}

// quickChange reads the usual message of Debezium and Ogg: one envelope without a schema. If it returns false, to is
// unchanged.
func (d *changeReader) quickChange(data []byte, to *Rows) bool {
	x := &d.row.text
	if d.row.options.FailOnMissingField || len(data) == 0 || data[0] != '{' || x.locate(data) != 0 {
		return false
	}
	var at [payloadPart]int // of the values; 0 for none
	i := 0
	for m := &d.shape.start; ; {
		if m = d.shape.follow(m, &x.JSON, i); m == nil || m.field >= payloadPart {
			return false
		}
		if i += m.size; m.field == closing {
			break
		}
		if m.field != unread {
			at[m.field] = i
		}
		if i = x.skip(i); i < 0 {
			return false
		}
	}
	kind, start, ok := x.Bytes(at[opPart]), to.Len(), false
	switch {
	case i < len(data) || kind[0] != '"' || kind[2] != '"':
	case hasLetter(d.Inserts, kind[1]):
		ok = d.quickRow(to, operators.Insert, at[afterPart])
	case hasLetter(d.Updates, kind[1]):
		ok = d.row.quickUpdate(to, at[beforePart], at[afterPart]) ||
			d.quickRow(to, operators.UpdateBefore, at[beforePart]) && d.quickRow(to, operators.UpdateAfter, at[afterPart])
	case hasLetter(d.Deletes, kind[1]):
		ok = d.quickRow(to, operators.Delete, at[beforePart])
	}
	if !ok {
		to.Undo(start)
	}
	return ok
}

func (d *changeReader) quickRow(to *Rows, op operators.Op, at int) bool {
	to.Begin(op)
	return at > 0 && d.row.text.Byte(at) == '{' && d.row.quickMembers(to, at) >= 0
}

func hasLetter(kinds []string, letter byte) bool {
	return slices.ContainsFunc(kinds, func(kind string) bool { return len(kind) == 1 && kind[0] == letter })
}

// change appends the rows of one message.
func (d *changeReader) change(e envelope, to *Rows) error {
	switch {
	case has(d.Inserts, e.op):
		return d.rows(e.after, to, operators.Insert, d.After, e.op)
	case has(d.Deletes, e.op):
		from, key := e.before, d.Before
		if d.Before == "old" { // the row that went stands where the new one would
			from, key = e.after, d.After
		}
		return d.rows(from, to, operators.Delete, key, e.op)
	case has(d.Updates, e.op):
		return d.update(e, to)
	case e.op == "":
		return fmt.Errorf("the message has no %q, so it is not %s", d.Op, d.Name)
	case has(d.Skipped, e.op):
		return nil
	}
	return fmt.Errorf("cannot apply a change with %q %.40q: %s has the operations %s; a truncated or dropped table cannot be expressed as rows",
		d.Op, e.op, d.Name, strings.Join(slices.Concat(d.Inserts, d.Updates, d.Deletes), ", "))
}

func has(all []string, s string) bool {
	for _, a := range all {
		if a == s {
			return true
		}
	}
	return false
}

// The members of an envelope that are read.
const (
	beforePart = iota
	afterPart
	opPart
	payloadPart
	schemaPart
	partCount
)

func (c *Changelog) parts() map[string]int {
	return map[string]int{c.Before: beforePart, c.After: afterPart, c.Op: opPart, c.Payload: payloadPart, "schema": schemaPart}
}

// quickParts is the fast path of finding the parts of the envelope that comes next.
func (d *changeReader) quickParts(s *jsonscan.Scanner, parts *[partCount]jsonscan.Token) bool {
	x := &d.row.text
	at := x.locate(s.Data)
	if at < 0 || s.Peek() != '{' {
		return false
	}
	for m, i := &d.shape.start, at+s.Pos; ; {
		if m = d.shape.follow(m, &x.JSON, i); m == nil || i+m.size-at > len(s.Data) {
			return false
		}
		from := i + m.size
		if m.field == closing {
			s.Pos = from - at
			return true
		}
		if i = x.skip(from); i < 0 || i-at > len(s.Data) {
			return false
		}
		if m.field == unread {
			continue
		}
		switch v := &parts[m.field]; x.Byte(from) {
		case '{':
			*v = jsonscan.Token{Kind: jsonscan.Object, Data: s.Data[from-at : i-at]}
		case '[':
			*v = jsonscan.Token{Kind: jsonscan.Array, Data: s.Data[from-at : i-at]}
		default:
			if one := scan(s.Data[from-at : i-at]); one.Value(v) != nil {
				return false
			}
		}
	}
}

// envelope reads a message. With unwrap it may be in a payload, but that cannot have another one.
func (d *changeReader) envelope(s *jsonscan.Scanner, unwrap bool) (envelope, error) {
	var parts [partCount]jsonscan.Token
	if d.row.options.general || !d.quickParts(s, &parts) {
		clear(parts[:])
		err := s.Members(func(key []byte, v jsonscan.Token) error {
			if part, ok := d.shape.fields[string(key)]; ok {
				parts[part] = v
			}
			return nil
		})
		if err != nil {
			return envelope{}, err
		}
	}
	e := envelope{before: parts[beforePart], after: parts[afterPart], op: str(parts[opPart].Data), schema: parts[schemaPart]}
	payload := parts[payloadPart]
	if !unwrap || !d.schema && e.op != "" {
		return e, nil
	}
	if payload.Kind == jsonscan.Object {
		inner := scan(payload.Data)
		wrapped, err := d.envelope(&inner, false)
		wrapped.schema = e.schema
		return wrapped, err
	}
	e.tombstone = e.op == "" && string(payload.Data) == "null" && payload.Kind == jsonscan.Null
	return e, nil
}

// rows appends the row of v, or the rows of a list.
func (d *changeReader) rows(v jsonscan.Token, to *Rows, op operators.Op, key, kind string) error {
	s := scan(v.Data)
	if d.Lists && v.Kind == jsonscan.Array {
		return s.Elements(func(v jsonscan.Token) error {
			one := scan(v.Data)
			return d.row.object(&one, to, op)
		})
	}
	if v.Kind != jsonscan.Object {
		return fmt.Errorf("a change %q has no row in %q", kind, key)
	}
	return d.row.object(&s, to, op)
}

var errNoBefore = errors.New(`an update has no "before": have the database write whole rows (for Postgres: ALTER TABLE … REPLICA IDENTITY FULL)`)

func (d *changeReader) update(e envelope, to *Rows) error {
	if d.Before != "old" {
		if e.before.Kind != jsonscan.Object {
			return errNoBefore
		}
		if err := d.rows(e.before, to, operators.UpdateBefore, d.Before, e.op); err != nil {
			return err
		}
		return d.rows(e.after, to, operators.UpdateAfter, d.After, e.op)
	}
	if !d.Lists {
		return d.changed(e.before, e.after, to)
	}
	var olds []jsonscan.Token
	s := scan(e.before.Data)
	if e.before.Kind == jsonscan.Array {
		if err := s.Elements(func(v jsonscan.Token) error { olds = append(olds, v); return nil }); err != nil {
			return err
		}
	}
	i := 0
	s = scan(e.after.Data)
	if e.after.Kind != jsonscan.Array {
		return fmt.Errorf("an update has no rows in %q", d.After)
	}
	return s.Elements(func(v jsonscan.Token) error {
		var old jsonscan.Token
		if i < len(olds) {
			old = olds[i]
		}
		i++
		return d.changed(old, v, to)
	})
}

// changed appends an update whose row before is after with the fields of old put over it.
func (d *changeReader) changed(old, after jsonscan.Token, to *Rows) error {
	s := scan(after.Data)
	if err := d.row.object(&s, to, operators.UpdateBefore); err != nil {
		return err
	}
	if old.Kind == jsonscan.Object {
		s := scan(old.Data)
		if err := s.Members(func(key []byte, v jsonscan.Token) error {
			if column, ok := d.row.index[string(key)]; ok {
				return d.row.set(to, column, v)
			}
			return nil
		}); err != nil {
			return err
		}
	}
	s = scan(after.Data)
	return d.row.object(&s, to, operators.UpdateAfter)
}

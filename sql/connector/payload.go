package connector

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/formats"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/types"
)

// KeyOptions are declared, beside MessageOptions, by a connector whose messages have a key.
var KeyOptions = []Option{
	{Key: "value.format", Description: "The [format](#formats) of values; another name for `format`."},
	{Key: "key.format", Description: "The format of keys."},
	{Key: "key.fields", Description: "The columns that the key holds, separated by `;`."},
	{Key: "key.fields-prefix", Description: "A prefix that these columns have in the table and not in the key."},
	{Key: "value.fields-include", Choices: []string{"ALL", "EXCEPT_KEY"}, Default: "ALL", Description: "Whether the value holds the key's columns too."},
}

// Payload converts between rows and the key, value and metadata of messages of type M. NewMessages uses it. A connector
// needs it directly only to decode inside its own source.
type Payload[M any] struct {
	key, value *formats.Format // key is nil for none
	fields     []types.Field
	keyFields  []int  // of fields, which the key holds
	keyPrefix  string // of their names, which the key has not
	exceptKey  bool   // the value has no fields of the key
	upserts    bool
	metadata   []Metadata[M]
	zone       *time.Location
}

// NewPayload reads 'format', and KeyOptions if the connector declares them. With upserts, the key of a message is the
// table's primary key, and a message without a value deletes it.
func NewPayload[M any](t *Table, metadata []Metadata[M], upserts bool) (_ *Payload[M], err error) {
	o := t.Options
	p := &Payload[M]{fields: t.Physical(), upserts: upserts, metadata: metadata, zone: t.Env.Zone}
	_, keyed := o.declaration("key.format")
	valueKey, prefix := "format", ""
	if upserts || keyed && o.Has("value.format") && !o.Has("format") { // of both, Flink takes 'format'
		valueKey, prefix = "value.format", "value."
	}
	if p.value, err = t.Format(valueKey, prefix); err != nil || !keyed {
		return p, err
	}
	if upserts || o.Has("key.format") {
		if p.key, err = t.Format("key.format", "key."); err != nil {
			return nil, err
		}
	}
	p.keyPrefix, p.exceptKey = o.String("key.fields-prefix"), o.String("value.fields-include") == "EXCEPT_KEY"
	for _, name := range o.List("key.fields", ";") {
		if at := IndexOf(p.fields, name); at >= 0 {
			p.keyFields = append(p.keyFields, at)
		} else {
			o.Failf("'key.fields' names %s, which is not a column", name)
		}
	}
	if !upserts && p.key != nil && len(p.keyFields) == 0 {
		o.Failf("'key.format' needs 'key.fields', the columns that the key holds")
	}
	if p.key == nil && len(p.keyFields) > 0 {
		o.Failf("'key.fields' needs 'key.format'")
	}
	if upserts {
		return p, p.keyByPrimaryKey(t)
	}
	return p, nil
}

func (p *Payload[M]) keyByPrimaryKey(t *Table) error {
	if t.Def.PrimaryKey == nil {
		return errors.New(t.Connector + " needs a primary key, by which newer rows replace older ones: declare PRIMARY KEY (…) NOT ENFORCED")
	}
	for _, name := range t.Def.PrimaryKey.Columns {
		p.keyFields = append(p.keyFields, IndexOf(p.fields, name))
	}
	if p.value.Changes {
		return fmt.Errorf("%s has its own way to write changes, and takes no '%s'; write 'connector' = '%s' for that",
			t.Connector, p.value.Name, strings.TrimPrefix(t.Connector, "upsert-"))
	}
	return nil
}

// Changelog says which changes the messages hold.
func (p *Payload[M]) Changelog() plan.Changelog {
	switch {
	case p.upserts:
		return plan.Upserts
	case p.value.Changes:
		return plan.Retracts
	}
	return plan.Appends
}

// HasKey reports whether the table has a format for keys.
func (p *Payload[M]) HasKey() bool { return p.key != nil }

// HasTwoKeyEncodings reports whether Encoder and PlainKeyEncoder may write different keys.
func (p *Payload[M]) HasTwoKeyEncodings() bool { return p.key != nil && p.key.KeyEncoder != nil }

// parts returns the fields of the key, in the order in which they are named, and those of the value.
func (p *Payload[M]) parts() (key, value []types.Field) {
	for i, f := range p.fields {
		if !p.exceptKey || !slices.Contains(p.keyFields, i) {
			value = append(value, f)
		}
	}
	for _, i := range p.keyFields {
		f := p.fields[i]
		f.Name = strings.TrimPrefix(f.Name, p.keyPrefix)
		key = append(key, f)
	}
	return key, value
}

// Decoder turns the messages of one reader into rows. The key and the value are decoded separately and then joined.
type Decoder[M any] struct {
	upserts, nilIsNull bool
	key, value         formats.Decoder
	keyRows, valueRows *formats.Rows
	keyTo, valueTo     []int                                  // the output column of each decoded one
	keyInValue         []int                                  // the value's column for each one of the key; -1 for none
	metadata           []func(m *M, value []byte) types.Value // by output column; nil for physical ones
}

// Decoder makes a decoder of the columns that a query reads.
func (p *Payload[M]) Decoder(columns []Column) (_ *Decoder[M], err error) {
	d := &Decoder[M]{upserts: p.upserts, nilIsNull: p.value.NilIsNull, metadata: make([]func(*M, []byte) types.Value, len(columns))}
	keyFields, valueFields := p.parts()
	keySchema, valueSchema := formats.Schema{Fields: keyFields, Wanted: []int{}}, formats.Schema{Fields: valueFields, Wanted: []int{}}
	var keyTypes, valueTypes []types.Type
	for i, c := range columns {
		if c.Metadata != "" {
			if d.metadata[i], err = p.metadataOf(c); err != nil {
				return nil, fmt.Errorf("column %s: %w", c.Name, err)
			}
			continue
		}
		inValue := -1
		if at := IndexOf(valueFields, c.Name); at >= 0 {
			inValue, valueSchema.Wanted = len(d.valueTo), append(valueSchema.Wanted, at)
			valueTypes, d.valueTo = append(valueTypes, c.Type), append(d.valueTo, i)
		}
		if at := slices.Index(p.keyFields, IndexOf(p.fields, c.Name)); at >= 0 && (inValue < 0 || p.upserts) {
			keySchema.Wanted, d.keyInValue = append(keySchema.Wanted, at), append(d.keyInValue, inValue)
			keyTypes, d.keyTo = append(keyTypes, c.Type), append(d.keyTo, i)
		}
	}
	for _, f := range []*formats.Format{p.key, p.value} {
		if f != nil && f.Decoder == nil {
			return nil, fmt.Errorf("the format '%s' is only written", f.Name)
		}
	}
	d.keyRows, d.valueRows = formats.NewRows(keyTypes), formats.NewRows(valueTypes)
	if d.value, err = p.value.Decoder(valueSchema); err == nil && p.key != nil {
		d.key, err = p.key.Decoder(keySchema)
	}
	return d, err
}

// metadataOf reads a column from the message, or from the envelope of its format.
func (p *Payload[M]) metadataOf(c Column) (func(*M, []byte) types.Value, error) {
	if key, ok := strings.CutPrefix(c.Metadata, "value."); ok {
		read, err := p.value.Metadata(key, c.Type)
		return func(_ *M, value []byte) types.Value { return read(value) }, err
	}
	read, err := metadataReader(p.metadata, c, p.zone)
	return func(m *M, _ []byte) types.Value { return read(m) }, err
}

// Decode appends the rows of a message. A column that both key and value have is taken from the value; a table of upserts
// falls back on the key where that is NULL. A nil value deletes its key in a table of upserts. In others it is skipped, or
// with the format raw read as NULL. After an error, to is as it was.
func (d *Decoder[M]) Decode(m *M, key, value []byte, to *formats.Rows) error {
	if value == nil && !d.upserts && !d.nilIsNull {
		return nil
	}
	if len(d.valueTo) == len(d.metadata) && !d.upserts { // there is nothing to join
		return d.value(value, to)
	}
	d.keyRows.Undo(0)
	d.valueRows.Undo(0)
	tombstone := value == nil && d.upserts
	if !tombstone {
		if err := d.value(value, d.valueRows); err != nil {
			return err
		}
	}
	if len(d.keyTo) > 0 && key != nil && (tombstone || d.needsKey()) {
		if err := d.key(key, d.keyRows); err != nil {
			return fmt.Errorf("the key: %w", err)
		}
	}
	if tombstone {
		keys := &d.keyRows.Batch
		if keys.N > 0 && !slices.ContainsFunc(keys.Columns, func(c column.Column) bool { return !c.Null(0) }) {
			return fmt.Errorf("cannot apply a tombstone: its key %.100q has no column of the primary key, whose names must match exactly", key)
		}
		to.Begin(operators.Delete)
		d.complete(m, value, to)
		return nil
	}
	values := &d.valueRows.Batch
	for i := range values.N {
		op := values.Op(i)
		if d.upserts {
			op = operators.UpdateAfter
		}
		to.Begin(op)
		d.complete(m, value, to)
		for c, at := range d.valueTo {
			if from := &values.Columns[c]; !from.Null(i) {
				to.SetFrom(at, from, i)
			}
		}
	}
	return nil
}

// needsKey reports whether the rows of the value lack a column of the key.
func (d *Decoder[M]) needsKey() bool {
	values := &d.valueRows.Batch
	for i := range values.N {
		for _, c := range d.keyInValue {
			if c < 0 || values.Columns[c].Null(i) {
				return true
			}
		}
	}
	return false
}

// complete fills in the key and the metadata of the last row.
func (d *Decoder[M]) complete(m *M, value []byte, to *formats.Rows) {
	if keys := &d.keyRows.Batch; keys.N > 0 {
		for c, at := range d.keyTo {
			to.SetFrom(at, &keys.Columns[c], 0)
		}
	}
	for i, read := range d.metadata {
		if read != nil {
			to.SetValue(i, read(m, value))
		}
	}
}

// Encoder turns the rows of one writer into messages.
type Encoder[M any] struct {
	upserts    bool
	columns    []Column
	key, value partEncoder
	metadata   []func(*M, types.Value) // by column; nil for physical ones
}

// partEncoder encodes some columns of a row.
type partEncoder struct {
	encode formats.Encoder // nil for no key
	from   []int
	room   []column.Column
	batch  column.Batch
	last   int    // the bytes of the previous result, from which the next one gets its capacity
	free   []byte // the unused end of the chunk that small results share
}

// A result of up to smallPart bytes is cut from a chunk. Formats are fastest with room to spare, which the next result then uses.
const smallPart, partChunk = 512, 8 << 10

func (e *partEncoder) bytes(b *column.Batch, i int) ([]byte, error) {
	if e.encode == nil {
		return nil, nil
	}
	e.batch = *b
	Narrow(&e.batch, e.from, e.room)
	buf := e.free
	if e.last > smallPart {
		buf = make([]byte, 0, e.last+e.last/8)
	} else if cap(buf) < 2*e.last+smallPart/4 {
		buf = make([]byte, 0, partChunk)
	}
	out, err := e.encode(buf, &e.batch, i)
	if e.last <= smallPart {
		e.free = buf[min(len(out), cap(buf)):cap(buf)][:0]
	}
	e.last = len(out)
	if len(out) == 0 && err == nil { // the format decides between nil, which is a tombstone, and an empty value
		return e.encode(nil, &e.batch, i)
	}
	return slices.Clip(out), err
}

// Encoder makes an encoder of the columns that an INSERT writes. Its keys have the bytes that Flink writes.
func (p *Payload[M]) Encoder(columns []Column) (*Encoder[M], error) { return p.encoder(columns, true) }

// PlainKeyEncoder is Encoder with the keys of earlier releases, which have no exponents in decimals.
func (p *Payload[M]) PlainKeyEncoder(columns []Column) (*Encoder[M], error) {
	return p.encoder(columns, false)
}

func (p *Payload[M]) encoder(columns []Column, flinkKeys bool) (_ *Encoder[M], err error) {
	e := &Encoder[M]{upserts: p.upserts, columns: columns, metadata: make([]func(*M, types.Value), len(columns))}
	for _, f := range []*formats.Format{p.key, p.value} {
		if f != nil && f.Encoder == nil {
			return nil, fmt.Errorf("the format '%s' is not written to topics or queues", f.Name)
		}
	}
	for i, c := range columns {
		if c.Metadata == "" {
			continue
		}
		if e.metadata[i], err = metadataWriter(p.metadata, c, p.zone); err != nil {
			return nil, fmt.Errorf("column %s: %w", c.Name, err)
		}
	}
	find := func(name string) int {
		return slices.IndexFunc(columns, func(c Column) bool { return c.Metadata == "" && c.Name == name })
	}
	keyFields, valueFields := p.parts()
	for _, f := range valueFields {
		e.value.from = append(e.value.from, find(f.Name))
	}
	for _, i := range p.keyFields { // by their whole names: without its prefix a name may be that of another column
		e.key.from = append(e.key.from, find(p.fields[i].Name))
	}
	e.key.room, e.value.room = make([]column.Column, len(keyFields)), make([]column.Column, len(valueFields))
	if e.value.encode, err = p.value.Encoder(formats.Schema{Fields: valueFields}); err != nil || p.key == nil {
		return e, err
	}
	if p.key.KeyEncoder != nil {
		e.key.encode, err = p.key.KeyEncoder(formats.Schema{Fields: keyFields}, flinkKeys)
	} else {
		e.key.encode, err = p.key.Encoder(formats.Schema{Fields: keyFields})
	}
	return e, err
}

// Encode sets the metadata of row i in m, and returns its key and value in new slices. The key is nil if the table has
// none, and the value is nil where a table of upserts deletes the key.
func (e *Encoder[M]) Encode(b *column.Batch, i int, m *M) (key, value []byte, err error) {
	if key, err = e.key.bytes(b, i); err != nil {
		return nil, nil, err
	}
	if op := b.Op(i); !e.upserts || op != operators.Delete && op != operators.UpdateBefore {
		if value, err = e.value.bytes(b, i); err != nil {
			return nil, nil, err
		}
	}
	for c, set := range e.metadata {
		if set != nil && !b.Columns[c].Null(i) {
			set(m, b.Columns[c].Value(e.columns[c].Type, i))
		}
	}
	return key, value, nil
}

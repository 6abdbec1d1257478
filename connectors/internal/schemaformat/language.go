package schemaformat

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors/format"
	"github.com/weirstream/weir/connectors/internal/schemaregistry"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/formats"
	"github.com/weirstream/weir/sql/types"
)

// Schema is a schema of the registry.
type Schema = schemaregistry.Schema

// Shape is a schema in SQL's types.
type Shape struct {
	// Type is a ROW for a record. It is nullable at every level, because messages have other versions of the schema too.
	Type types.Type
	// Approximate says that a STRING stands for a type that SQL lacks. Such a schema cannot be written.
	Approximate bool
}

// Language connects one language of schemas to SQL. Its decoders and encoders see messages without the schema ID.
type Language struct {
	Type schemaregistry.Type
	// Format and Description declare the SQL format.
	Format, Description string
	Shape               func(s *Schema) (Shape, error)
	// Derive returns the schema of a record with these fields.
	Derive func(fields []types.Field) (string, error)
	// Decoder reads the messages of writer. reader is the schema that the columns were taken from, or nil.
	Decoder func(writer, reader *Schema, columns formats.Schema) (formats.Decoder, error)
	Encoder func(s *Schema, columns formats.Schema) (formats.Encoder, error)
}

// MaxTypes bounds the types in one Shape. A short schema that uses each record twice in the next has billions.
const MaxTypes = 100_000

// ErrTooLarge is the error of a schema that exceeds MaxTypes.
var ErrTooLarge = fmt.Errorf("the schema expands to more than %d fields; declare the columns that you need in CREATE TABLE", MaxTypes)

var languages []*Language

// Register adds a language and its format. Call it in an init function.
func Register(l *Language) {
	languages = append(languages, l)
	connector.RegisterFormat(connector.FormatSpec{
		Name: l.Format, Description: l.Description, MessagesOnly: true, New: l.newFormat,
		Options: slices.Concat(ConnectionOptions, SubjectOptions, []connector.Option{{
			Key: "schema-id", Type: connector.Int, Min: 1,
			Description: "The schema to write with, and to resolve other versions to. By default it follows from the columns.",
		}}),
	})
}

// ByType returns the language of a schema.
func ByType(t schemaregistry.Type) (*Language, error) {
	for _, l := range languages {
		if l.Type == t {
			return l, nil
		}
	}
	return nil, fmt.Errorf("this binary has no format for %v schemas", t)
}

// ByFormat returns the language of a format.
func ByFormat(name string) (*Language, error) {
	var names []string
	for _, l := range languages {
		if names = append(names, l.Format); l.Format == name {
			return l, nil
		}
	}
	slices.Sort(names)
	return nil, fmt.Errorf("the format '%s' cannot be stored in the schema registry; use one of %s", name, strings.Join(names, ", "))
}

// registered is the format of one table's keys or values.
type registered struct {
	*Language
	client  *schemaregistry.Client
	subject string
	id      int // 0 without the option
}

func (l *Language) newFormat(t *connector.Table, o *connector.Options) (*formats.Format, error) {
	client, err := ConfigOf(o).Connect()
	r := registered{l, client, SubjectOf(t, o), int(o.Int("schema-id"))}
	return &formats.Format{Name: l.Format, Decoder: r.decoder, Encoder: r.encoder}, err
}

func (r registered) fetch(id int) (*Schema, error) {
	s, err := r.client.ByID(id)
	if err == nil {
		err = r.checkType(s)
	}
	return s, err
}

func (r registered) checkType(s *Schema) error {
	if s.Type != r.Type {
		return fmt.Errorf("its type is %v, and the format '%s' needs %v", s.Type, r.Format, r.Type)
	}
	return nil
}

func (r registered) decoder(columns formats.Schema) (formats.Decoder, error) {
	var reader *Schema
	decoders := schemaregistry.NewCache(r.client, func(writer *Schema) (formats.Decoder, error) {
		if err := r.checkType(writer); err != nil {
			return nil, err
		}
		return r.Decoder(writer, reader, columns)
	})
	return func(data []byte, to *formats.Rows) (err error) {
		id, payload, framed := format.CutRegistryHeader(data)
		if !framed {
			return errors.New("the message does not start with a zero byte and a schema ID, as Confluent's serializers write it")
		}
		if reader == nil && r.id != 0 {
			own, err := r.fetch(r.id)
			if err != nil { // not the fault of this message, which must not be skipped
				return format.Unavailable(fmt.Errorf("the table's schema %d: %w", r.id, err))
			}
			reader = own
		}
		decode, err := decoders.Get(id)
		if err != nil {
			return err
		}
		return decode(payload, to)
	}, nil
}

func (r registered) encoder(columns formats.Schema) (_ formats.Encoder, err error) {
	var derived string
	if r.id == 0 {
		if r.subject == "" {
			return nil, fmt.Errorf("writing needs the option '%s.subject'; it has a default only if 'topic' names exactly one topic", r.Format)
		}
		if derived, err = r.Derive(columns.Fields); err != nil {
			return nil, err
		}
	}
	var id int
	var encode formats.Encoder
	return func(buf []byte, b *column.Batch, i int) (_ []byte, err error) {
		if encode == nil {
			if id, encode, err = r.encoderOf(derived, columns); err != nil {
				return buf, err
			}
		}
		return encode(binary.BigEndian.AppendUint32(append(buf, 0), uint32(id)), b, i)
	}, nil
}

func (r registered) encoderOf(derived string, columns formats.Schema) (id int, encode formats.Encoder, err error) {
	s := &Schema{Type: r.Type, Text: derived}
	if r.id == 0 {
		s.ID, err = r.client.Register(r.subject, r.Type, derived)
	} else {
		s, err = r.fetch(r.id)
	}
	if err != nil {
		return 0, nil, fmt.Errorf("the table's schema: %w", err)
	}
	shape, err := r.Shape(s)
	if shape.Approximate {
		err = errors.New("it can only be read, because it has a type that SQL lacks, such as a union or a recursive record")
	}
	if err == nil {
		encode, err = r.Encoder(s, columns)
	}
	if err != nil {
		return 0, nil, fmt.Errorf("schema %d: %w", s.ID, err)
	}
	return s.ID, encode, nil
}

// Wanted returns the fields that a query reads.
func Wanted(s formats.Schema) []types.Field {
	if s.Wanted == nil {
		return s.Fields
	}
	fields := make([]types.Field, len(s.Wanted))
	for i, at := range s.Wanted {
		fields[i] = s.Fields[at]
	}
	return fields
}

// OnlyColumn returns the name of the column for a schema that is not a record.
func OnlyColumn(s formats.Schema) (string, error) {
	if len(s.Fields) != 1 {
		return "", fmt.Errorf("it is not a record, so it needs exactly one column, and the table has %d", len(s.Fields))
	}
	return s.Fields[0].Name, nil
}

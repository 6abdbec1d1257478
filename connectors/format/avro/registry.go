package avro

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/weirstream/weir/connectors/format"
	"github.com/weirstream/weir/connectors/internal/schemaregistry"
)

// Registry is a schema registry with the API of Confluent's.
type Registry struct {
	// URL has its addresses, which are tried in turn.
	URL []string
	// User and Password are for basic authentication; Token for a bearer token.
	User, Password, Token string
	// Client sets up TLS and proxies. The default is http.DefaultClient.
	Client *http.Client
	// LookUp makes a writer look its schema up instead of registering it. The schema must then be registered already.
	LookUp bool
}

func (r Registry) client() (*schemaregistry.Client, error) { return schemaregistry.Config(r).Connect() }

// Registered is the format of Confluent's Avro serializers: a zero byte, the ID of a schema in the registry, and a datum. Each message
// is read with the schema that it names. A writer registers its schema under subject, by convention "<topic>-value". A reader needs
// no subject.
func Registered[T any](r Registry, subject string, opts ...Option) format.Format[T] {
	return registered[T]{registry: r, subject: subject, options: optionsOf(opts)}
}

type registered[T any] struct {
	registry Registry
	subject  string
	options  options
}

func (m registered[T]) Name() string { return "avro-confluent" }

func (m registered[T]) Check() error {
	_, err := m.registry.client()
	if m.options.schema != "" {
		_, schemaErr := own[T](&m.options)
		err = errors.Join(err, schemaErr)
	}
	return err
}

// headerSize is the length of the header: a zero byte and a schema ID of four bytes.
const headerSize = 5

func (m registered[T]) Decoder() (format.Decoder[T], error) {
	client, err := m.registry.client()
	if err != nil {
		return nil, err
	}
	decoders := schemaregistry.NewCache(client, func(s *schemaregistry.Schema) (decodeDatum[T], error) {
		if s.Type != schemaregistry.Avro {
			return nil, fmt.Errorf("it is a %v schema, not an Avro schema; use the format '%s', which skips Confluent's header",
				s.Type, strings.ToLower(s.Type.String()))
		}
		decode, err := decoderOf[T](&m.options, s.Texts()...)
		if schemaregistry.IsBareBytes(s.Text) {
			return func(data []byte, v *T) ([]byte, error) { return decode(schemaregistry.WithLength(data), v) }, err
		}
		return decode, err
	})
	return func(data []byte, v *T) (bool, error) {
		if len(data) < headerSize || data[0] != 0 {
			return false, errors.New("the message does not start with a zero byte and a schema ID, as Confluent's serializers write it; " +
				"for Avro without that header use the format 'avro', or avro.Messages in Go")
		}
		decode, err := decoders.Get(binary.BigEndian.Uint32(data[1:]))
		if err != nil {
			return false, err
		}
		rest, err := decode(data[headerSize:], v)
		return whole(rest, err)
	}, nil
}

func (m registered[T]) Encoder() (format.Encoder[T], error) {
	client, err := m.registry.client()
	if err != nil {
		return nil, err
	}
	if m.subject == "" {
		return nil, errors.New("writing to a schema registry needs a subject")
	}
	encode, schema, err := encoderOf[T](&m.options)
	if err != nil {
		return nil, err
	}
	id, bare := -1, schemaregistry.IsBareBytes(schema.String())
	return func(buf []byte, v *T) ([]byte, error) {
		if id < 0 {
			n, err := client.Register(m.subject, schemaregistry.Avro, schema.String())
			if err != nil {
				return buf, err
			}
			id = n
		}
		out := binary.BigEndian.AppendUint32(append(buf, 0), uint32(id))
		out, err := encode(out, v)
		if err != nil {
			return buf, err
		}
		if bare {
			out = schemaregistry.WithoutLength(out, len(buf)+headerSize)
		}
		return out, nil
	}, nil
}

package table

import (
	"context"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/bufbuild/protocompile"
	"github.com/bufbuild/protocompile/parser"
	"github.com/bufbuild/protocompile/reporter"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"

	"github.com/weirstream/weir/connectors/format"
	"github.com/weirstream/weir/connectors/format/protobuf"
	"github.com/weirstream/weir/connectors/internal/schemaformat"
	"github.com/weirstream/weir/connectors/internal/schemaregistry"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/formats"
	"github.com/weirstream/weir/sql/types"
)

func init() {
	schemaformat.Register(&schemaformat.Language{
		Type: schemaregistry.Protobuf, Format: "proto-registry",
		Description: "Protocol Buffers with their schemas in a schema registry. It needs no descriptor set.",
		Shape:       shapeOf, Derive: deriveSchema, Decoder: registryDecoder, Encoder: registryEncoder,
	})
}

// compile returns the top-level messages of a schema. It opens no file.
func compile(s *schemaformat.Schema) (protoreflect.MessageDescriptors, error) {
	const own = "(schema)"
	sources := map[string]string{}
	for name, text := range implicitImports {
		sources[name] = `syntax = "proto3"; ` + text
	}
	for _, i := range s.Imports {
		sources[i.Name] = i.Text
	}
	sources[own] = s.Text
	resolver := protocompile.ResolverFunc(func(name string) (found protocompile.SearchResult, err error) {
		text, ok := sources[name]
		if known := googleType(name); !ok && known != nil {
			return protocompile.SearchResult{Proto: known}, nil
		} else if !ok {
			return found, fmt.Errorf("the import %s is not among the schema's references in the registry", name)
		}
		// Confluent's Python and .NET clients register a descriptor in Base64, which some registries return as it is.
		descriptor, notBase64 := base64.StdEncoding.DecodeString(text)
		if notBase64 != nil { // it is the text of a .proto file
			return sourceOf(name, text)
		}
		found.Proto = new(descriptorpb.FileDescriptorProto)
		err = proto.Unmarshal(descriptor, found.Proto)
		found.Proto.Name = &name
		setJSONNames(found.Proto.MessageType)
		return found, err
	})
	compiler := protocompile.Compiler{Resolver: protocompile.WithStandardImports(resolver), MaxParallelism: 1}
	compiled, err := compiler.Compile(context.Background(), own)
	if err != nil {
		return nil, fmt.Errorf("invalid Protobuf schema: %w", err)
	}
	if compiled[0].Messages().Len() == 0 {
		return nil, errors.New("the Protobuf schema has no message type")
	}
	return compiled[0].Messages(), nil
}

// sourceOf returns the text of a .proto file for the compiler. Confluent's registry prints a map as a repeated message
// with the option map_entry, which the compiler accepts only in a descriptor.
func sourceOf(name, text string) (found protocompile.SearchResult, err error) {
	if !strings.Contains(text, mapEntryOption) {
		return protocompile.SearchResult{Source: strings.NewReader(text)}, nil
	}
	handler := reporter.NewHandler(nil)
	file, err := parser.Parse(name, strings.NewReader(text), handler)
	if err != nil {
		return found, err
	}
	parsed, err := parser.ResultFromAST(file, false, handler)
	if err != nil {
		return found, err
	}
	found.Proto = parsed.FileDescriptorProto()
	markMapEntries(found.Proto.MessageType)
	return found, nil
}

const mapEntryOption = "map_entry"

func markMapEntries(messages []*descriptorpb.DescriptorProto) {
	for _, m := range messages {
		options := m.GetOptions().GetUninterpretedOption()
		at := slices.IndexFunc(options, func(o *descriptorpb.UninterpretedOption) bool {
			return len(o.Name) == 1 && !o.Name[0].GetIsExtension() && o.Name[0].GetNamePart() == mapEntryOption
		})
		if at >= 0 {
			m.Options.MapEntry = new(options[at].GetIdentifierValue() == "true")
			m.Options.UninterpretedOption = slices.Delete(options, at, at+1)
		}
		markMapEntries(m.NestedType)
	}
}

// setJSONNames supplies the names that generated code omits, and that the compiler requires to be distinct.
func setJSONNames(messages []*descriptorpb.DescriptorProto) {
	for _, m := range messages {
		for _, f := range m.Field {
			f.JsonName = f.Name
		}
		setJSONNames(m.NestedType)
	}
}

// mainMessage returns the type of a topic's messages, which the registry does not record. It takes the first one that
// is not a part of another.
func mainMessage(s *schemaformat.Schema) (protoreflect.MessageDescriptor, error) {
	all, err := compile(s)
	if err != nil {
		return nil, err
	}
	parts := map[protoreflect.FullName]bool{}
	for i := range all.Len() {
		addParts(parts, all.Get(i), all.Get(i).FullName())
	}
	for i := range all.Len() {
		if !parts[all.Get(i).FullName()] {
			return all.Get(i), nil
		}
	}
	return all.Get(0), nil
}

func addParts(parts map[protoreflect.FullName]bool, m protoreflect.MessageDescriptor, except protoreflect.FullName) {
	for i := range m.Fields().Len() {
		if part := m.Fields().Get(i).Message(); part != nil && part.FullName() != except {
			parts[part.FullName()] = true
		}
	}
	for i := range m.Messages().Len() {
		addParts(parts, m.Messages().Get(i), except)
	}
}

// cutType returns the message type that the start of data names, and the rest.
func cutType(all protoreflect.MessageDescriptors, data []byte) (m protoreflect.MessageDescriptor, rest []byte, err error) {
	var room [8]int64
	path, rest, ok := schemaregistry.CutIndexes(room[:0], data)
	if !ok {
		return nil, nil, errors.New("the message lacks the position of its type, which follows the schema ID")
	}
	for _, at := range path {
		if at >= int64(all.Len()) {
			return nil, nil, fmt.Errorf("the schema has no message type at position %v", slices.Clone(path))
		}
		m = all.Get(int(at))
		all = m.Messages()
	}
	return m, rest, nil
}

func registryDecoder(writer, reader *schemaformat.Schema, columns formats.Schema) (formats.Decoder, error) {
	var own protoreflect.MessageDescriptor
	all, err := compile(writer)
	if err == nil && reader != nil {
		own, err = mainMessage(reader)
	}
	row := types.Type{Kind: types.Row, Fields: schemaformat.Wanted(columns)}
	decoders := map[protoreflect.FullName]format.Decoder[map[string]any]{}
	return func(data []byte, to *formats.Rows) error {
		written, data, err := cutType(all, data)
		if err != nil {
			return err
		}
		decode := decoders[written.FullName()]
		if decode == nil {
			if decode, err = decoderFor(written, own); err != nil {
				return err
			}
			decoders[written.FullName()] = decode
		}
		var m map[string]any
		if _, err := decode(data, &m); err != nil {
			return err
		}
		schemaformat.NestedAsText(&row, m, plainValue)
		return addMessage(to, row.Fields, m, false)
	}, err
}

func plainValue(v any) any {
	if e, ok := v.(protobuf.Enum); ok {
		return fitting(types.Of(types.Varchar), e)
	}
	return v
}

func registryEncoder(s *schemaformat.Schema, columns formats.Schema) (formats.Encoder, error) {
	m, err := mainMessage(s)
	if err != nil {
		return nil, err
	}
	position := []byte{0}
	if m.Index() > 0 {
		position = binary.AppendVarint(binary.AppendVarint(nil, 1), int64(m.Index()))
	}
	encode, err := protobufOf(protobuf.TypeOf(m), false, false).Encoder(columns)
	return func(buf []byte, b *column.Batch, i int) ([]byte, error) {
		return encode(append(buf, position...), b, i)
	}, err
}

package protobuf

import (
	"fmt"
	"slices"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/weirstream/weir/connectors/format"
	"github.com/weirstream/weir/connectors/internal/schemaregistry"
)

// unframe skips the header that Confluent's Protobuf serializers write, if there is one. That is no guess: a plain message cannot start
// with a zero byte. The header ends with the position of the message's type in its .proto file, which must be that of want, because a
// message of another type would decode without an error.
func unframe(data []byte, want protoreflect.MessageDescriptor) ([]byte, error) {
	id, data, framed := format.CutRegistryHeader(data)
	if !framed {
		return data, nil
	}
	var room [2][8]int64
	path, payload, ok := schemaregistry.CutIndexes(room[0][:0], data)
	if !ok {
		return nil, fmt.Errorf("the message has the header of a Confluent schema registry (schema %d), but not that of a Protobuf message; "+
			"for Avro use the format 'avro-confluent'", id)
	}
	if own := indexesOf(room[1][:0], want); !slices.Equal(path, own) {
		return nil, fmt.Errorf("the message has the header of a Confluent schema registry (schema %d) for the message type at position %v "+
			"of its .proto file, but %s is at position %v", id, slices.Clone(path), want.FullName(), slices.Clone(own))
	}
	return payload, nil
}

// indexesOf appends to path the index of each message type that encloses d, and then that of d.
func indexesOf(path []int64, d protoreflect.Descriptor) []int64 {
	for ; d.Parent() != nil; d = d.Parent() {
		path = append(path, int64(d.Index()))
	}
	slices.Reverse(path)
	return path
}

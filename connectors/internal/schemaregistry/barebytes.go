package schemaregistry

import (
	"encoding/binary"
	"encoding/json"
	"slices"
)

// IsBareBytes reports whether an Avro schema is of the type bytes. Confluent's serializers write such a value without the
// length that precedes it in Avro.
func IsBareBytes(schema string) bool {
	var parsed any
	_ = json.Unmarshal([]byte(schema), &parsed) // the Avro parser reports an invalid schema
	if object, ok := parsed.(map[string]any); ok {
		parsed = object["type"]
	}
	return parsed == "bytes"
}

// WithLength returns bare bytes as an Avro datum.
func WithLength(value []byte) []byte {
	return append(binary.AppendVarint(make([]byte, 0, binary.MaxVarintLen32+len(value)), int64(len(value))), value...)
}

// WithoutLength turns the Avro datum that begins at an offset of a message into bare bytes.
func WithoutLength(message []byte, offset int) []byte {
	_, width := binary.Varint(message[offset:])
	return slices.Delete(message, offset, offset+width)
}

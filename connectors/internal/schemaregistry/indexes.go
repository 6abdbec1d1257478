package schemaregistry

import "encoding/binary"

// maxIndexes bounds how deep a message type is nested in its file.
const maxIndexes = 100

// CutIndexes appends to path the position of a Protobuf message type in its file, which follows the schema ID.
// A count of zero stands for the first message of the file.
func CutIndexes(path []int64, data []byte) (_ []int64, rest []byte, ok bool) {
	count, width := binary.Varint(data)
	if width <= 0 || count < 0 || count > maxIndexes {
		return nil, nil, false
	}
	if data = data[width:]; count == 0 {
		return append(path, 0), data, true
	}
	for range count {
		index, width := binary.Varint(data)
		if width <= 0 || index < 0 {
			return nil, nil, false
		}
		path, data = append(path, index), data[width:]
	}
	return path, data, true
}

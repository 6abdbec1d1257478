package avro

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"math"

	"github.com/linkedin/goavro/v2"
)

// goavroCodec makes the goavro codec of a type. goavro gets a schema with the same binary encoding and nothing else:
//
//   - No logical types. goavro converts only some of them, and the stored number is lost.
//   - No defaults, and only names that are valid. goavro refuses some that other libraries write.
//   - For writing, a map is a list of entries. goavro would write a Go map in random order, and equal Kafka keys need equal bytes.
func goavroCodec(n *node, writing bool) (*goavro.Codec, error) {
	s := wireSchema{writing: writing, defined: map[*node]bool{}}
	text, err := json.Marshal(s.of(n))
	if err != nil {
		return nil, err
	}
	c, err := goavro.NewCodec(string(text))
	if err != nil {
		return nil, fmt.Errorf("invalid Avro schema: %w", err)
	}
	return c, nil
}

type wireSchema struct {
	writing bool
	defined map[*node]bool
	maps    int
}

// writeTag is the name of a union's branch for writing. goavro lets a name be defined again, so all maps can share one.
func (n *node) writeTag() string {
	if n.kind == mapKind {
		return "entries"
	}
	return n.tag
}

type object = map[string]any

func recordSchema(name string, fields ...any) object {
	return object{"type": "record", "name": name, "fields": append([]any{}, fields...)}
}

func (s *wireSchema) of(n *node) any {
	if s.defined[n] {
		return n.tag
	}
	switch n.kind {
	case fixedKind:
		s.defined[n] = true
		return object{"type": "fixed", "name": n.tag, "size": n.size}
	case enumKind:
		s.defined[n] = true
		symbols := make([]string, len(n.symbols))
		for i, symbol := range n.symbols {
			symbols[i] = wireName(symbol, i)
		}
		return object{"type": "enum", "name": n.tag, "symbols": symbols}
	case arrayKind:
		return object{"type": "array", "items": s.of(n.elem)}
	case mapKind:
		if !s.writing {
			return object{"type": "map", "values": s.of(n.elem)}
		}
		s.maps++
		name := fmt.Sprint("entry", s.maps)
		entry := recordSchema(name, object{"name": "key", "type": "string"}, object{"name": "value", "type": s.of(n.elem)})
		// The record around the list lets a union hold both a map and an array.
		return recordSchema(n.writeTag(), object{"name": "entries", "type": object{"type": "array", "items": entry}})
	case recordKind:
		s.defined[n] = true
		var fields []any
		for _, f := range n.fields {
			fields = append(fields, object{"name": f.key, "type": s.of(f.of)})
		}
		return recordSchema(n.tag, fields...)
	case unionKind:
		var branches []any
		for _, b := range n.branches {
			branches = append(branches, s.of(b))
		}
		return branches
	}
	return n.tag
}

const (
	// maxDepth bounds how deep types and values are nested. goavro recurses without a limit, and a stack overflow ends the process.
	maxDepth = 1000
	// maxEmpty bounds the values of one datum that take no bytes, such as the items of an array of nulls. Nothing else limits the
	// memory that they take.
	maxEmpty = 1 << 20
)

var (
	errTooDeep   = fmt.Errorf("it is nested more than %d levels deep", maxDepth)
	errTruncated = errors.New("the data ends too early for its schema")
)

// scanner finds the end of a value without decoding it. Every value is scanned before goavro sees it: goavro allocates whatever
// length an array or map claims, and wraps an int that is too large.
type scanner struct{ empty int }

func readLong(data []byte) (int64, []byte, error) {
	n, width := binary.Varint(data)
	switch {
	case width == 0:
		return 0, nil, errTruncated
	case width < 0:
		return 0, nil, errors.New("a number has more than 64 bits")
	}
	return n, data[width:], nil
}

// readIndex reads which of count branches or symbols follows.
func readIndex(data []byte, count int, of kind) (int, []byte, error) {
	i, rest, err := readLong(data)
	if err == nil && (i < 0 || i >= int64(count)) {
		return 0, nil, fmt.Errorf("%v index %d is out of range: the schema has %d", of, i, count)
	}
	return int(i), rest, err
}

func skipBytes(data []byte, size int64) ([]byte, error) {
	switch {
	case size < 0:
		return nil, fmt.Errorf("a length of %d", size)
	case size > int64(len(data)):
		return nil, errTruncated
	}
	return data[size:], nil
}

func skipString(data []byte) ([]byte, error) {
	size, rest, err := readLong(data)
	if err != nil {
		return nil, err
	}
	return skipBytes(rest, size)
}

// skip returns what follows the value of type n at the start of data.
func (s *scanner) skip(n *node, data []byte, depth int) (rest []byte, err error) {
	if len(data) > 0 && data[0]&0x81 == 0 && int(data[0]>>1) < len(n.branches) { // a union's index in one byte
		n, data = n.branches[data[0]>>1], data[1:]
	}
	switch n.kind {
	case nullKind:
		return data, nil
	case booleanKind:
		if len(data) > 0 && data[0] > 1 {
			return nil, fmt.Errorf("%d is not a boolean", data[0])
		}
		return skipBytes(data, 1)
	case intKind, longKind:
		v, rest, err := readLong(data)
		if n.kind == intKind && (v < math.MinInt32 || v > math.MaxInt32) {
			return nil, fmt.Errorf("%d is too large for an Avro int", v)
		}
		return rest, err
	case floatKind:
		return skipBytes(data, 4)
	case doubleKind:
		return skipBytes(data, 8)
	case bytesKind, stringKind:
		if size, i := longAt(data, 0); i >= 0 && uint64(size) <= uint64(len(data)-i) {
			return data[i+int(size):], nil
		}
		return skipString(data)
	case fixedKind:
		return skipBytes(data, int64(n.size))
	case enumKind:
		_, rest, err = readIndex(data, len(n.symbols), enumKind)
		return rest, err
	case unionKind:
		i, rest, err := readIndex(data, len(n.branches), unionKind)
		if err != nil {
			return nil, err
		}
		return s.skip(n.branches[i], rest, depth)
	}
	if depth++; depth > maxDepth {
		return nil, errTooDeep
	}
	if n.kind != recordKind {
		return s.skipBlocks(n, data, depth)
	}
	for i := range n.fields {
		if data, err = s.skipMember(n.fields[i].of, data, depth); err != nil {
			if depth == 1 {
				err = fmt.Errorf("field %q: %w", n.fields[i].name, err)
			}
			return nil, err
		}
	}
	return data, nil
}

// skipMember skips a field or an item, and counts it if it is empty.
func (s *scanner) skipMember(n *node, data []byte, depth int) ([]byte, error) {
	rest, err := s.skip(n, data, depth)
	if err == nil && len(rest) == len(data) {
		if s.empty++; s.empty > maxEmpty {
			return nil, fmt.Errorf("it has more than %d empty values", maxEmpty)
		}
	}
	return rest, err
}

func (s *scanner) skipBlocks(n *node, data []byte, depth int) (_ []byte, err error) {
	for {
		var count int64
		if count, data, err = readLong(data); err != nil || count == 0 {
			return data, err
		}
		if count < 0 { // the size of the block follows
			if _, data, err = readLong(data); err != nil {
				return nil, err
			}
		}
		for range uint64(max(count, -count)) {
			if n.kind == mapKind {
				if data, err = skipString(data); err != nil {
					return nil, err
				}
			}
			if data, err = s.skipMember(n.elem, data, depth); err != nil {
				return nil, err
			}
		}
	}
}

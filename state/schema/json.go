package schema

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"math"
	"strconv"
	"time"
)

// AppendJSON appends the entry as a JSON object. Maps are lists of keys and values, and bytes are in base64. NaN and infinities are texts.
func (e Entry) AppendJSON(out []byte) ([]byte, error) {
	out = append(out, '{')
	if e.start != nil {
		out = fmt.Appendf(out, `"start":%d,`, e.Time())
	}
	return e.typ.appendMembers(out, e.bytes)
}

// appendJSON appends a checked value.
func (t *Type) appendJSON(out, value []byte) ([]byte, error) {
	switch t.kind {
	case boolKind:
		return strconv.AppendBool(out, value[0] != 0), nil
	case presentKind:
		return append(out, "true"...), nil
	case intKind:
		return strconv.AppendInt(out, int64(t.word(value)), 10), nil
	case uintKind:
		return strconv.AppendUint(out, t.word(value), 10), nil
	case varintKind:
		n, _ := binary.Varint(value)
		return strconv.AppendInt(out, n, 10), nil
	case uvarintKind:
		n, _ := binary.Uvarint(value)
		return strconv.AppendUint(out, n, 10), nil
	case floatKind:
		return appendFloat(out, value), nil
	case complexKind:
		out = appendFloat(append(out, '['), value[:t.size/2])
		return append(appendFloat(append(out, ','), value[t.size/2:]), ']'), nil
	case timeKind:
		at := time.Unix(int64(binary.LittleEndian.Uint64(value)), int64(binary.LittleEndian.Uint32(value[8:])))
		return appendMarshaled(out, at.UTC().Format(time.RFC3339Nano))
	case stringKind:
		return appendMarshaled(out, string(payload(value)))
	case blobKind:
		return appendMarshaled(out, payload(value))
	case familyKind:
		return t.family.AppendJSON(out, t.schema, payload(value))
	case framedKind:
		return t.elem.appendJSON(out, payload(value))
	case structKind:
		return t.appendMembers(append(out, '{'), value)
	}
	return t.appendElements(out, value)
}

// appendMembers appends the fields of a struct and the closing brace.
func (t *Type) appendMembers(out, value []byte) ([]byte, error) {
	first := len(out)
	_, err := t.eachField(value, func(i int, v []byte) (err error) {
		f := t.fields[i]
		if f.role == hidden || f.role == paneFlags {
			return nil
		}
		if len(out) > first {
			out = append(out, ',')
		}
		if out, err = appendMarshaled(out, f.name); err == nil {
			out, err = f.typ.appendJSON(append(out, ':'), v)
		}
		return err
	})
	return append(out, '}'), err
}

func (t *Type) appendElements(out, value []byte) ([]byte, error) {
	_, null, elements, err := t.length(value)
	switch {
	case err != nil || null:
		return append(out, "null"...), err
	case t.kind == pointerKind:
		return t.elem.appendJSON(out, elements)
	case t.kind == sliceKind && t.elem == byteType:
		return appendMarshaled(out, elements)
	}
	out = append(out, '[')
	first := len(out)
	_, err = t.eachElement(value, func(v []byte) (err error) {
		if len(out) > first {
			out = append(out, ',')
		}
		out, err = t.elem.appendJSON(out, v)
		return err
	})
	return append(out, ']'), err
}

// floatOf reads a float of 4 or 8 bytes.
func floatOf(value []byte) float64 {
	if len(value) == 4 {
		return float64(math.Float32frombits(binary.LittleEndian.Uint32(value)))
	}
	return math.Float64frombits(binary.LittleEndian.Uint64(value))
}

func appendFloat(out, value []byte) []byte {
	v, bits := floatOf(value), 8*len(value)
	if math.IsNaN(v) || math.IsInf(v, 0) {
		return strconv.AppendQuote(out, strconv.FormatFloat(v, 'g', -1, bits))
	}
	return strconv.AppendFloat(out, v, 'g', -1, bits)
}

func appendMarshaled(out []byte, v any) ([]byte, error) {
	b, err := json.Marshal(v)
	return append(out, b...), err
}

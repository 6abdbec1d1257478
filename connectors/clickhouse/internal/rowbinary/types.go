package rowbinary

import (
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Type encodes the values of one column.
type Type struct {
	name string
	// encode takes a plain value. It gets nil only if takesNull is set.
	encode    func(buf []byte, v any) ([]byte, error)
	takesNull bool
	zero      []byte
}

var (
	errKind  = errors.New("it has another type")
	errRange = errors.New("it is out of range")
	errNull  = errors.New("it is not Nullable")
)

// Append appends a value of Go, or one of OfSQL. NULL is an empty Array or Map, because those cannot be Nullable.
func (t *Type) Append(buf []byte, v any) ([]byte, error) {
	v, err := plain(v)
	switch {
	case err != nil:
		return nil, err
	case v == nil && !t.takesNull:
		return nil, fmt.Errorf("cannot write NULL as %s: %w", t.name, errNull)
	}
	if buf, err = t.encode(buf, v); err != nil {
		return nil, fmt.Errorf("cannot write %.60q as %s: %w", fmt.Sprint(v), t.name, err)
	}
	return buf, nil
}

// AppendZero appends a value for a column whose value does not matter.
func (t *Type) AppendZero(buf []byte) []byte { return append(buf, t.zero...) }

// AppendString appends a String.
func AppendString(buf []byte, s string) []byte {
	return append(binary.AppendUvarint(buf, uint64(len(s))), s...)
}

// Split returns the name and the arguments of a text such as "Map(String, Array(Int8))". It ignores what follows their parenthesis.
func Split(text string) (name string, arguments []string) {
	name, rest, _ := strings.Cut(text, "(")
	var quote byte
	for i, from, depth := 0, 0, 0; i < len(rest) && depth >= 0; i++ {
		switch c := rest[i]; {
		case quote != 0 && c == '\\':
			i++
		case c == quote:
			quote = 0
		case quote != 0:
		case c == '\'' || c == '`':
			quote = c
		case c == '(':
			depth++
		case c == ')' || c == ',':
			if argument := strings.TrimSpace(rest[from:i]); depth == 0 && argument != "" {
				arguments, from = append(arguments, argument), i+1
			}
			if c == ')' {
				depth--
			}
		}
	}
	return strings.TrimSpace(name), arguments
}

// Unquote returns the content of a quoted string or name. Other text stays as it is.
func Unquote(text string) string {
	if len(text) < 2 || text[0] != '\'' && text[0] != '`' {
		return text
	}
	return unescapes.Replace(text[1 : len(text)-1])
}

var unescapes = strings.NewReplacer(
	`\\`, `\`, `\'`, `'`, "\\`", "`", `\n`, "\n", `\t`, "\t", `\r`, "\r", `\0`, "\x00", `\b`, "\b", `\f`, "\f",
)

// maxFixedString is the server's limit, in bytes.
const maxFixedString = 1<<24 - 1

// Parse returns the Type with a name, as the server prints it. zone is the server's, for times without one.
func Parse(text string, zone *time.Location) (t *Type, err error) {
	name, arguments := Split(text)
	switch n := len(arguments); {
	case name == "LowCardinality" && n == 1, name == "SimpleAggregateFunction" && n == 2:
		return Parse(arguments[n-1], zone)
	case name == "Nullable" && n == 1, name == "Array" && n == 1, name == "Map" && n == 2, name == "Tuple" && n > 0:
		t, err = parseComposite(name, arguments, zone)
	case name == "String":
		t = &Type{encode: encodeString, zero: []byte{0}}
	case name == "JSON": // with the setting input_format_binary_read_json_as_string
		t = &Type{encode: encodeString, zero: AppendString(nil, "{}")}
	case name == "FixedString" && n == 1:
		// Any other size is reported below, as a type that is not supported.
		if size, err := strconv.Atoi(arguments[0]); err == nil && size > 0 && size <= maxFixedString {
			t = fromText(size, func(s string) ([]byte, bool) { return append([]byte(s), make([]byte, max(0, size-len(s)))...), true })
		}
	case name == "UUID":
		t = fromText(16, uuidBytes)
	case name == "IPv4":
		t = fromText(4, ipv4Bytes)
	case name == "IPv6":
		t = fromText(16, ipv6Bytes)
	case name == "Enum8" && n > 0:
		t = parseEnum(1, arguments)
	case name == "Enum16" && n > 0:
		t = parseEnum(2, arguments)
	case strings.HasPrefix(name, "Date"):
		t, err = parseTime(name, arguments, zone)
	default:
		t = parseNumber(name, arguments)
	}
	if err != nil {
		return nil, err
	} else if t == nil {
		return nil, fmt.Errorf("the type %s is not supported", text)
	}
	t.name = text
	return t, nil
}

// elementName matches the name of an element of a Tuple.
var elementName = regexp.MustCompile("^(?:\\w+|`(?:[^`\\\\]|\\\\.)*`)\\s+")

func parseComposite(name string, arguments []string, zone *time.Location) (_ *Type, err error) {
	parts := make([]*Type, len(arguments))
	for i, argument := range arguments {
		if parts[i], err = Parse(elementName.ReplaceAllString(argument, ""), zone); err != nil {
			return nil, err
		}
	}
	appendAll := func(buf []byte, list []any) (_ []byte, err error) {
		for i := 0; err == nil && i < len(list); i++ {
			buf, err = parts[i%len(parts)].Append(buf, list[i])
		}
		return buf, err
	}
	t := &Type{takesNull: name != "Tuple", zero: []byte{0}}
	switch name {
	case "Nullable":
		t.zero = []byte{1}
		t.encode = func(buf []byte, v any) ([]byte, error) {
			if v == nil {
				return append(buf, 1), nil
			}
			return parts[0].encode(append(buf, 0), v)
		}
	case "Tuple":
		t.zero = nil
		for _, part := range parts {
			t.zero = part.AppendZero(t.zero)
		}
		t.encode = func(buf []byte, v any) ([]byte, error) {
			if list, ok := v.([]any); ok && len(list) == len(parts) {
				return appendAll(buf, list)
			}
			return nil, errKind
		}
	default:
		t.encode = func(buf []byte, v any) ([]byte, error) {
			list, ok := v.([]any)
			if name == "Map" {
				list, ok = v.(entries)
			}
			if !ok && v != nil {
				return nil, errKind
			}
			return appendAll(binary.AppendUvarint(buf, uint64(len(list)/len(parts))), list)
		}
	}
	return t, nil
}

func encodeString(buf []byte, v any) ([]byte, error) {
	switch x := v.(type) {
	case string:
		return AppendString(buf, x), nil
	case time.Time:
		return AppendString(buf, x.Format(time.RFC3339Nano)), nil
	case []any, entries:
		return nil, errKind
	}
	return AppendString(buf, fmt.Sprint(v)), nil
}

// fromText returns a type of a fixed size whose values are given as strings.
func fromText(size int, parse func(string) ([]byte, bool)) *Type {
	return &Type{zero: make([]byte, size), encode: func(buf []byte, v any) ([]byte, error) {
		text, ok := v.(string)
		if !ok {
			return nil, errKind
		}
		b, ok := parse(text)
		if !ok || len(b) != size {
			return nil, errors.New("it is no such value")
		}
		return append(buf, b...), nil
	}}
}

// uuidBytes returns two little-endian halves.
func uuidBytes(text string) ([]byte, bool) {
	b, err := hex.DecodeString(strings.ReplaceAll(text, "-", ""))
	slices.Reverse(b[:len(b)/2])
	slices.Reverse(b[len(b)/2:])
	return b, err == nil
}

func ipv4Bytes(text string) ([]byte, bool) {
	address, err := netip.ParseAddr(text)
	b := address.Unmap().AsSlice()
	slices.Reverse(b)
	return b, err == nil
}

func ipv6Bytes(text string) ([]byte, bool) {
	address, err := netip.ParseAddr(text)
	b := address.As16()
	return b[:], err == nil
}

// parseEnum takes arguments such as "'a' = 1". It returns nil for others.
func parseEnum(size int, arguments []string) *Type {
	values := map[string][]byte{}
	t := fromText(size, func(s string) ([]byte, bool) { return values[s], values[s] != nil })
	for _, argument := range arguments {
		at := strings.LastIndex(argument, "=")
		n, err := strconv.Atoi(strings.TrimSpace(argument[at+1:]))
		if at < 0 || err != nil { // Parse reports the type
			return nil
		}
		t.zero = appendInteger(nil, int64(n), size)
		values[Unquote(strings.TrimSpace(argument[:at]))] = t.zero
	}
	return t
}

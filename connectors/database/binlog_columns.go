package database

import (
	"cmp"
	"encoding/hex"
	"fmt"
	"math"
	"net/netip"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"

	protocol "github.com/go-mysql-org/go-mysql/mysql"
	"github.com/go-mysql-org/go-mysql/replication"
)

// layout lists columns of a MySQL table. By default the log has values only by position, without names, signedness or
// character sets.
type layout []mysqlColumn

type mysqlColumn struct {
	Name     string   `json:"name"`
	Place    int      `json:"place"` // in a row; -1 for a column that the table lacks
	Type     string   `json:"type"`  // as in information_schema.columns.data_type
	Unsigned bool     `json:"unsigned,omitempty"`
	Charset  string   `json:"charset,omitempty"`
	Size     int      `json:"size,omitempty"`   // of a BINARY or a BIT
	Labels   []string `json:"labels,omitempty"` // of an ENUM or a SET
	Scale    int      `json:"scale,omitempty"`  // the digits after the point, of a number or of seconds
	// Length has the characters or bytes of a string type, or the digits of a DECIMAL. Releases up to 0.5 recorded neither it nor NotNull.
	Length  int  `json:"length,omitempty"`
	NotNull bool `json:"notNull,omitempty"`

	ID    int          `json:"id,omitempty"`    // see ColumnSchema; 0 until Capture has emitted the column
	Added *addedColumn `json:"added,omitempty"` // set by ALTER TABLE … ADD
}

// keepsValuesOf reports whether redefining a column from old to c leaves the text of its values as it is, provided that
// the server refuses values that do not fit, as it does in strict mode.
func (c *mysqlColumn) keepsValuesOf(old *mysqlColumn) bool {
	integer := func(c *mysqlColumn) bool { return strings.HasSuffix(c.Type, "int") }
	switch {
	case c.Type == "char", c.Type == "binary": // these trim or pad
		return old.Type == c.Type && (c.Type == "char" || c.Size == old.Size)
	case c.Labels != nil:
		return c.keepsLabelsOf(old)
	case c.isText():
		return old.isText() || old.Labels != nil
	case c.isBytes():
		return old.isBytes()
	case integer(c):
		return integer(old)
	case c.Type == "float", c.Type == "double": // a scale of 0 means no rounding
		return old.Type == c.Type && c.Scale == old.Scale
	}
	return old.Type == c.Type && c.Scale >= old.Scale
}

// integerBytes has the sizes of the integer types.
var integerBytes = map[string]int{"tinyint": 1, "smallint": 2, "mediumint": 3, "int": 4, "bigint": 8}

// holdsAllOf reports whether every value of old fits c, provided that keepsValuesOf holds.
func (c *mysqlColumn) holdsAllOf(old *mysqlColumn) bool {
	inBytes := func(c *mysqlColumn) bool { return strings.HasSuffix(c.Type, "text") }
	switch {
	case c.NotNull && !old.NotNull, c.Unsigned && !old.Unsigned:
		return false
	case integerBytes[c.Type] > 0:
		return integerBytes[c.Type] > integerBytes[old.Type] || c.Type == old.Type && c.Unsigned == old.Unsigned
	case c.Type == "bit":
		return c.Size >= old.Size
	case c.Length == 0:
		return true
	case old.Length == 0, c.Charset != old.Charset && c.Charset != "utf8mb4":
		return false
	case inBytes(c) && (!inBytes(old) || c.Charset != old.Charset): // a character has up to four bytes
		return c.Length/4 >= old.Length
	}
	return c.Length-c.Scale >= old.Length-old.Scale
}

// impliedLength is the Length that a type has by its name. sized says that its definition has a number.
func (c *mysqlColumn) impliedLength(sized bool) int {
	switch name := strings.TrimSuffix(strings.TrimSuffix(c.Type, "text"), "blob"); {
	case sized:
		return 0
	case c.Type == "decimal":
		return 10
	default:
		return map[string]int{"tiny": 1<<8 - 1, "": 1<<16 - 1, "medium": 1<<24 - 1, "long": math.MaxInt32}[name]
	}
}

// keepsLabelsOf is keepsValuesOf for an ENUM or a SET. The server matches values with labels by their collation, so it may change
// their case, and it prints the members of a SET in the order of its labels.
func (c *mysqlColumn) keepsLabelsOf(old *mysqlColumn) bool {
	if c.Type != old.Type {
		return false
	}
	places := make([]int, len(old.Labels))
	for i, label := range old.Labels {
		places[i] = slices.Index(c.Labels, label)
	}
	return !slices.Contains(places, -1) && (c.Type == "enum" || slices.IsSorted(places))
}

func (l layout) index(name string) int {
	return slices.IndexFunc(l, func(c mysqlColumn) bool { return strings.EqualFold(c.Name, name) })
}

func (l layout) has(name string) bool { return l.index(name) >= 0 }

// pick returns the columns of these names, and fails for one whose values cannot be decoded.
func (l layout) pick(names []string) (layout, error) {
	picked := make(layout, len(names))
	for i, name := range names {
		at := l.index(name)
		if at < 0 {
			picked[i] = mysqlColumn{Name: name, Place: -1}
			continue
		}
		picked[i] = l[at]
		if c := &picked[i]; c.loggedAs() == nil {
			return nil, fmt.Errorf("column %s has the type %s, which is not supported: leave the column out", name, c.Type)
		}
	}
	return picked, nil
}

// named returns the wanted columns at the places where names has them. It is nil without names, or if l lacks a type.
func (l layout) named(names, wanted []string) (found layout) {
	for place, name := range names {
		if slices.ContainsFunc(wanted, func(w string) bool { return strings.EqualFold(w, name) }) {
			at := l.index(name)
			if at < 0 {
				return nil
			}
			found = append(found, l[at])
			found[len(found)-1].Place = place
		}
	}
	return found
}

// fits reports whether there are columns, and a table map has a matching type at the place of each.
func (l layout) fits(m *replication.TableMapEvent) bool {
	return len(l) > 0 && !slices.ContainsFunc(l, func(c mysqlColumn) bool {
		types := c.loggedAs()
		return c.Place >= len(m.ColumnType) || types != nil && !slices.Contains(types, m.ColumnType[c.Place])
	})
}

var (
	loggedStrings = []byte{protocol.MYSQL_TYPE_STRING, protocol.MYSQL_TYPE_VARCHAR, protocol.MYSQL_TYPE_VAR_STRING, protocol.MYSQL_TYPE_BLOB}
	loggedFloats  = []byte{protocol.MYSQL_TYPE_FLOAT, protocol.MYSQL_TYPE_DOUBLE}
	loggedFixed   = []byte{protocol.MYSQL_TYPE_STRING}
	loggedTypes   = map[string][]byte{
		"tinyint": {protocol.MYSQL_TYPE_TINY}, "smallint": {protocol.MYSQL_TYPE_SHORT}, "mediumint": {protocol.MYSQL_TYPE_INT24},
		"int": {protocol.MYSQL_TYPE_LONG}, "bigint": {protocol.MYSQL_TYPE_LONGLONG}, "decimal": {protocol.MYSQL_TYPE_NEWDECIMAL},
		"float": loggedFloats, "double": loggedFloats, "bit": {protocol.MYSQL_TYPE_BIT}, "year": {protocol.MYSQL_TYPE_YEAR},
		"date": {protocol.MYSQL_TYPE_DATE, protocol.MYSQL_TYPE_NEWDATE}, "time": {protocol.MYSQL_TYPE_TIME2, protocol.MYSQL_TYPE_TIME},
		"datetime":  {protocol.MYSQL_TYPE_DATETIME2, protocol.MYSQL_TYPE_DATETIME},
		"timestamp": {protocol.MYSQL_TYPE_TIMESTAMP2, protocol.MYSQL_TYPE_TIMESTAMP},
		"json":      {protocol.MYSQL_TYPE_JSON}, "enum": loggedFixed, "set": loggedFixed,
		"uuid": loggedFixed, "inet4": loggedFixed, "inet6": loggedFixed,
	}
)

// loggedAs lists the type codes under which the log may have the column. It is nil for an unsupported type.
func (c *mysqlColumn) loggedAs() []byte {
	if c.isBytes() || c.isText() {
		return loggedStrings
	} else if c.isSpatial() {
		return []byte{protocol.MYSQL_TYPE_GEOMETRY}
	}
	return loggedTypes[c.Type]
}

func (c *mysqlColumn) isBytes() bool {
	return strings.HasSuffix(c.Type, "binary") || strings.HasSuffix(c.Type, "blob")
}

func (c *mysqlColumn) isText() bool {
	return strings.HasSuffix(c.Type, "char") || strings.HasSuffix(c.Type, "text")
}

func (l layout) encodings() []Encoding {
	all := make([]Encoding, len(l))
	for i := range l {
		if all[i].Hex = l[i].isBytes(); l[i].Type == "bit" {
			all[i].Bits = cmp.Or(l[i].Size, 64)
		}
	}
	return all
}

// selected is the expression whose text in a snapshot equals the text of the same value in the log. Bytes and spatial
// values are the exception: selectRows encodes them, because HEX returns NULL for a result above max_allowed_packet.
func (c *mysqlColumn) selected() string {
	switch name := enclose("`", c.Name); {
	case c.Place < 0:
		return "NULL"
	case c.Type == "bit":
		return "CAST(" + name + " AS UNSIGNED)"
	case c.Type == "decimal" && c.Unsigned: // ZEROFILL would pad it
		return name + " + 0"
	case c.Type == "timestamp":
		return "CONCAT(" + name + ", '+00')"
	default:
		return name
	}
}

// argument returns a placeholder and its value, which compare with the column as the value of this text does
// in ORDER BY.
func (c *mysqlColumn) argument(text string) (place string, value any) {
	switch integer := strings.HasSuffix(c.Type, "int") || c.Type == "bit" || c.Type == "year"; {
	case c.isBytes():
		value, _ = hex.DecodeString(strings.TrimPrefix(text, `\x`)) // it is our own encoding
	case c.Type == "enum":
		value = slices.Index(c.Labels, text) + 1
	case c.Type == "set":
		var members uint64
		for label := range strings.SplitSeq(text, ",") {
			if i := slices.Index(c.Labels, label); i >= 0 {
				members |= 1 << i
			}
		}
		value = members
	case c.Type == "decimal": // a string would be compared as a DOUBLE
		_, fraction, _ := strings.Cut(text, ".")
		return fmt.Sprintf("CAST(? AS DECIMAL(65, %d))", len(fraction)), text
	case c.Type == "float":
		value, _ = strconv.ParseFloat(text, 32) // the server has printed this number
	case c.Type == "timestamp":
		value = strings.TrimSuffix(text, "+00")
	case integer && strings.HasPrefix(text, "-"):
		value, _ = strconv.ParseInt(text, 10, 64) // the server has printed this number
	case integer:
		value, _ = strconv.ParseUint(text, 10, 64) // the server has printed this number
	default:
		value = text
	}
	return "?", value
}

// text formats a value of the log as the server prints it, but in the column's character set. meta is
// the column's metadata in the table map.
func (c *mysqlColumn) text(v any, meta uint16) (string, error) {
	switch x := v.(type) {
	case []byte:
		return c.stringText(string(x), meta)
	case string:
		return c.stringText(x, meta)
	case int8, int16, int32, int64:
		return c.integer(reflect.ValueOf(v).Int(), reflect.TypeOf(v).Bits()), nil
	case int, uint8, uint16, uint32, uint64, float32, float64:
		return fmt.Sprint(v), nil
	}
	return "", fmt.Errorf("cannot decode a logged value of the type %T", v)
}

// jsonToken matches a JSON string, or a separator outside of strings.
var jsonToken = regexp.MustCompile(`"(?:[^"\\]|\\.)*"|[,:]`)

func (c *mysqlColumn) stringText(s string, meta uint16) (string, error) {
	padded := func(size int) []byte { return append([]byte(s), make([]byte, max(0, size-len(s)))...) } // the log trims zeros
	switch c.Type {
	case "timestamp":
		return s + "+00", nil
	case "time": // the library leaves out a fraction of zero
		if meta > 0 && !strings.Contains(s, ".") {
			s += "." + strings.Repeat("0", int(meta))
		}
		return s, nil
	case "json": // the server prints a space after each separator
		return jsonToken.ReplaceAllStringFunc(cmp.Or(s, "null"), func(token string) string {
			if len(token) == 1 {
				return token + " "
			}
			return token
		}), nil
	case "uuid":
		b := padded(16)
		return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:]), nil
	case "inet4":
		return netip.AddrFrom4([4]byte(padded(4))).String(), nil
	case "inet6":
		return inet6Text([16]byte(padded(16))), nil
	}
	if c.isBytes() {
		return `\x` + hex.EncodeToString(padded(c.Size)), nil
	}
	if c.isSpatial() {
		return spatialText(s)
	}
	return s, nil
}

// inet6Text formats an address as MariaDB does. Unlike RFC 5952, that also abbreviates a single group of zeros.
func inet6Text(b [16]byte) string {
	groups := make([]string, 8)
	start, length := 0, 0
	for i, run := 0, 0; i < len(groups); i++ {
		if groups[i], run = fmt.Sprintf("%x", int(b[2*i])<<8|int(b[2*i+1])), run+1; groups[i] != "0" {
			run = 0
		} else if run > length {
			start, length = i+1-run, run
		}
	}
	switch {
	case length == 0:
		return strings.Join(groups, ":")
	case start == 0 && (length == 6 || length == 5 && groups[5] == "ffff"):
		groups = append(groups[:6], netip.AddrFrom4([4]byte(b[12:])).String())
	}
	return strings.Join(groups[:start], ":") + "::" + strings.Join(groups[start+length:], ":")
}

// integer formats a value that the log has as a signed integer of so many bits.
func (c *mysqlColumn) integer(n int64, bits int) string {
	switch {
	case c.Type == "enum" && n > 0 && n <= int64(len(c.Labels)):
		return c.Labels[n-1]
	case c.Type == "enum", c.Type == "set":
		var chosen []string
		for i, l := range c.Labels {
			if c.Type == "set" && n>>i&1 == 1 {
				chosen = append(chosen, l)
			}
		}
		return strings.Join(chosen, ",")
	case !c.Unsigned && c.Type != "bit":
		return strconv.FormatInt(n, 10)
	case c.Type == "mediumint":
		bits = 24
	}
	return strconv.FormatUint(uint64(n)&(1<<bits-1), 10)
}

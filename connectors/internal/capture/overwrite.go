package capture

import (
	"math/big"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/weirstream/weir/connectors/internal/dbserver"
)

// A consumer with CaptureConfig.Overwrites keeps the rows that a new snapshot lacks. So while a table waits for that snapshot, the changes
// that remove its rows are still emitted. They have the schema that was emitted last, although the logged rows may be older or newer.

// OverwritesTable reports whether the consumer keeps those rows of a table that a new snapshot lacks. s is nil for a table that the
// consumer does not have yet.
func (c *Options) OverwritesTable(s *TableSchema) bool {
	return c.Overwrites || s != nil && c.WantsOldRows(s)
}

// WantsOldRows reports whether the consumer needs whole rows, and not only keys, for the changes of a table that waits for its snapshot.
func (c *Options) WantsOldRows(s *TableSchema) bool {
	return c.NeedsOldRows != nil && c.NeedsOldRows(s)
}

// SkippedChange returns the event for an update or a delete, whose kind is 0 if the consumer needs none. row is nil for a delete. The
// values are in the order of the schema's columns, and are omitted if they are not known. sameType says which columns were logged with
// the type that the schema has.
func (c *Options) SkippedChange(s *TableSchema, old, row []*string, sameType func(column int) bool) Item {
	old, whole := fitRow(s, old, sameType)
	row, complete := fitRow(s, row, sameType)
	// moved says that the old key may be gone, so the snapshot cannot be relied on to overwrite its row.
	moved := row == nil || !HasKey(row, s.Key) || HasKey(old, s.Key) && !SameKey(old, row, s.Key)
	switch needed := c.WantsOldRows(s); {
	case !HasKey(old, s.Key): // the consumer has no such row
		return Item{}
	case needed && row != nil && complete && HasKey(row, s.Key):
		return Item{Kind: EventUpdate, Before: old, Row: row, Whole: whole, Replaces: true}
	case needed && (moved || whole): // the snapshot brings the new row
		return Item{Kind: EventDelete, Before: old, Whole: whole}
	case moved:
		return Item{Kind: EventDelete, Before: OnlyKey(old, s.Key)}
	}
	return Item{}
}

// fitRow converts a logged row to the types of a schema. A value that is omitted or does not fit becomes NULL, and whole is then false.
func fitRow(s *TableSchema, row []*string, sameType func(column int) bool) (_ []*string, whole bool) {
	row, whole = slices.Clone(row), true
	for i, value := range row {
		if value == nil {
			continue
		}
		text, fits := fitValue(*value, s.Columns[i].Type, sameType(i))
		row[i] = &text
		if !fits || value == Omitted {
			row[i], whole = nil, false
		}
	}
	return row, whole
}

var integerBits = map[string]int{"tinyint": 8, "smallint": 16, "mediumint": 24, "int": 32, "integer": 32, "bigint": 64}

// parsedTypes has the prefixes of type names whose values have a syntax that fitValue does not check. Such a value fits only if it was
// logged with the same type.
var parsedTypes = []string{
	"bool", "bit", "binary", "varbinary", "bytea", "date", "time", "year", "float", "double", "real", "oid", "geom", "point", "line", "poly",
	"multi",
}

// fitValue returns a value as a ColumnSchema.Type spells it, and reports whether that type can hold it.
func fitValue(value, declared string, sameType bool) (_ string, fits bool) {
	name := TypeName(declared)
	size, scale, _ := strings.Cut(strings.Trim(ArgumentsOf(declared), "()"), ",")
	isParsed := func(prefix string) bool { return strings.HasPrefix(name, prefix) }
	switch {
	case strings.HasSuffix(declared, "[]"), strings.HasSuffix(name, "blob"), slices.ContainsFunc(parsedTypes, isParsed):
		return value, sameType
	case integerBits[name] != 0:
		n, isNumber := new(big.Rat).SetString(value)
		if !isNumber {
			return value, false
		}
		_, err := strconv.ParseInt(n.RatString(), 10, integerBits[name])
		if strings.Contains(declared, "unsigned") {
			_, err = strconv.ParseUint(n.RatString(), 10, integerBits[name])
		}
		return n.RatString(), err == nil
	case name == "decimal" || name == "numeric":
		n, isNumber := new(big.Rat).SetString(value)
		if !isNumber || size == "" {
			return value, size == "" && (isNumber || sameType)
		}
		places := int(dbserver.ToNumber(&scale))
		needed, exact := n.FloatPrec()
		integer, _, _ := strings.Cut(strings.TrimLeft(n.FloatString(places), "-0"), ".")
		return n.FloatString(places), exact && needed <= places && len(integer) <= int(dbserver.ToNumber(&size))-places
	case name == "char" || name == "varchar":
		return value, size == "" || uint64(utf8.RuneCountInString(value)) <= dbserver.ToNumber(&size)
	}
	return value, true
}

var typeSize = regexp.MustCompile(`^\w+(\([\d,]+\))`)

// ArgumentsOf returns the arguments of a ColumnSchema.Type, if they are numbers.
func ArgumentsOf(declared string) string {
	if parts := typeSize.FindStringSubmatch(declared); parts != nil {
		return parts[1]
	}
	return ""
}

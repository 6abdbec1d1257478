package pipeline

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/weirstream/weir/connectors/jdbc"
	"github.com/weirstream/weir/sql/types"
)

var (
	text = types.Type{Kind: types.Varchar, Length: types.MaxLength}
	// plainTypes maps PostgreSQL's types, without their modifiers. All others become their text.
	plainTypes = map[string]types.Type{
		"boolean": {Kind: types.Boolean}, "smallint": {Kind: types.SmallInt}, "integer": {Kind: types.Int}, "bigint": {Kind: types.BigInt},
		"oid": {Kind: types.BigInt}, "real": {Kind: types.Float}, "double precision": {Kind: types.Double}, "date": {Kind: types.Date},
		"bytea": {Kind: types.Varbinary, Length: types.MaxLength}, "time without time zone": {Kind: types.Time, Precision: 6},
		"timestamp without time zone": {Kind: types.Timestamp, Precision: 6},
		"timestamp with time zone":    {Kind: types.TimestampLtz, Precision: 6},
	}
	modifier = regexp.MustCompile(`\(.*\)`)
)

// doubleDigits is how many decimal digits a double always keeps.
const doubleDigits = 15

// typeOf maps a type of PostgreSQL.
func (s postgres) typeOf(declared string) types.Type {
	if element, isArray := strings.CutSuffix(declared, "[]"); isArray {
		if element == "box" { // its elements are separated by semicolons
			return text
		}
		return types.Type{Kind: types.Array, Elem: new(s.typeOf(element))}
	}
	name := modifier.ReplaceAllString(declared, "")
	if t, ok := plainTypes[name]; ok {
		return t
	}
	switch {
	case declared == "bit(1)":
		return types.Of(types.Boolean)
	case name != "numeric" || s.decimals == "string":
		return text
	case s.decimals == "double":
		return types.Of(types.Double)
	}
	var precision, scale int
	if _, err := fmt.Sscanf(declared, "numeric(%d,%d)", &precision, &scale); err != nil {
		return text // it may have any number of digits
	}
	precision, scale = max(precision, scale, precision-scale), max(0, scale)
	if precision > types.MaxDigits {
		return text
	}
	return types.DecimalOf(precision, scale)
}

// nativeType returns the replica.Column.Native for a type of the source.
func (d *definition) nativeType(declared string) string {
	source, fromPostgres := d.system.(postgres)
	if sink, _ := d.sink.(storeSink); !fromPostgres || !sink.postgres {
		return ""
	}
	element, _ := strings.CutSuffix(declared, "[]")
	switch name := modifier.ReplaceAllString(element, ""); {
	case name == "uuid", name == "json", name == "jsonb":
		return declared
	case name == "numeric" && source.decimals != "string" && source.typeOf(element).IsText(): // without a precision it takes every value
		return name + declared[len(element):]
	}
	return ""
}

// rounds reports whether typeOf may map different values of a type to the same.
func (s postgres) rounds(declared string) bool {
	if s.decimals != "double" || modifier.ReplaceAllString(declared, "") != "numeric" {
		return false
	}
	var precision int
	_, err := fmt.Sscanf(declared, "numeric(%d", &precision)
	return err != nil || precision > doubleDigits
}

// parseValue converts a value as its server prints it.
func parseValue(t types.Type, printed string) (types.Value, error) {
	unsigned, negative := strings.CutPrefix(printed, "-")
	if unsigned == "infinity" && (t.Kind == types.Date || t.IsTimestamp()) { // beyond all real values, as DuckDB stores it
		limit := int64(math.MaxInt64)
		if t.Kind == types.Date {
			limit = math.MaxInt32
		}
		if negative {
			return -limit, nil
		}
		return limit, nil
	}
	if t.Kind == types.Binary && !strings.HasPrefix(printed, `\x`) { // a BIT of MySQL
		n, err := strconv.ParseUint(printed, 10, 64)
		return string(binary.BigEndian.AppendUint64(nil, n)[8-min(8, t.Length):]), err
	}
	if t.Kind == types.Boolean && strings.Trim(unsigned, "0123456789") == "" { // a TINYINT(1) or a BIT(1) of MySQL
		if printed != "0" && printed != "1" {
			return nil, fmt.Errorf("a BOOLEAN cannot keep the value %s; to copy it, set %s to false", printed, booleansKey)
		}
		return printed == "1", nil
	}
	v, err := jdbc.ParseValue(t, printed, time.UTC)
	if v == nil && err == nil && t.NotNull {
		err = errors.New("a zero date is NULL, which a key cannot be")
	}
	switch {
	case err == nil:
	case t.Kind == types.Decimal:
		err = fmt.Errorf("%w; to copy it, set debezium.decimal.handling.mode to string or double", err)
	case t.IsTemporal(), t.Kind == types.Time:
		err = fmt.Errorf("%w; to copy it from MySQL, list its type in %s", err, asTextKey)
	}
	return v, err
}

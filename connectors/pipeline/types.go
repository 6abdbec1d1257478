package pipeline

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/weirstream/weir/connectors/jdbc"
	"github.com/weirstream/weir/sql/types"
)

var text = types.Of(types.Varchar)

// nativeType returns the replica.Column.Native for a type of the source.
func (d *definition) nativeType(declared string) string {
	source, fromPostgres := d.system.(postgres)
	if sink, _ := d.sink.(storeSink); !fromPostgres || !sink.postgres {
		return ""
	}
	return source.mapper.Native(declared)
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

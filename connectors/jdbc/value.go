package jdbc

import (
	"encoding/hex"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/format"
	"github.com/weirstream/weir/sql/formats"
	"github.com/weirstream/weir/sql/types"
)

// selected are the expressions that read some columns.
//
// MySQL's times are read as text, because its driver turns a date with zeros into another date. The server prints an instant in the time
// zone of the session.
func selected(db *database.DB, columns []types.Field) string {
	var all []string
	for _, c := range columns {
		name := db.Names(c.Name)
		switch {
		case !db.IsMySQL():
		case c.Type.Kind == types.TimestampLtz:
			// Only UNIX_TIMESTAMP tells apart the two hours that share their local times when clocks go back.
			name = fmt.Sprintf("IF(UNIX_TIMESTAMP(%s) > 0, CAST(TIMESTAMP '1970-01-01 00:00:00' + INTERVAL UNIX_TIMESTAMP(%[1]s) SECOND AS CHAR), "+
				"CAST(CONVERT_TZ(%[1]s, @@session.time_zone, '+00:00') AS CHAR))", name)
		case c.Type.Kind == types.Timestamp:
			name = "CAST(CAST(" + name + " AS DATETIME(6)) AS CHAR)"
		case c.Type.Kind == types.Date:
			name = "CAST(CAST(" + name + " AS DATE) AS CHAR)"
		}
		all = append(all, name)
	}
	return strings.Join(all, ", ")
}

// fromDriver converts a driver's value to the type t.
func fromDriver(t types.Type, v any) (types.Value, error) {
	switch x := v.(type) {
	case nil:
		return nil, nil
	case bool:
		if t.Kind == types.Boolean {
			return x, nil
		}
		v = fmt.Sprint(x)
	case int64:
		switch {
		case t.Kind == types.BigInt, t.Kind == types.Int && x == int64(int32(x)): // others are checked as texts
			return x, nil
		case t.Kind == types.Boolean:
			return x != 0, nil
		}
	case float32:
		return fromDriver(t, float64(x))
	case float64:
		if t.IsNumber() {
			return formats.OfFloat(t, x)
		}
	case time.Time:
		switch x = x.UTC(); t.Kind { // the driver returns an instant in the zone of the process
		case types.Date:
			return types.Days(x.Year(), int(x.Month()), x.Day()), nil
		case types.TimestampLtz, types.Timestamp:
			return formats.OfTime(t, x)
		}
		v = x.Format(time.RFC3339Nano)
	case []byte:
		v = string(x)
	}
	text := fmt.Sprint(v)
	if t.IsText() || t.IsBytes() {
		return text, nil
	}
	if t.Kind == types.Boolean && len(text) == 1 && text[0] <= 1 { // BIT(1)
		return text[0] == 1, nil
	}
	return ParseValue(t, text, time.UTC)
}

// ParseValue converts a value as PostgreSQL or MySQL prints it to the type t. Scans, lookups and change data capture all use
// it. Bytes are in hexadecimal. zone converts between instants and local timestamps where the column and t differ in that.
func ParseValue(t types.Type, text string, zone *time.Location) (types.Value, error) {
	switch {
	case t.IsTemporal() && strings.HasPrefix(text, "0000-00-00"): // MySQL's zero date
		return nil, nil
	case t.Kind == types.Array:
		return parseArray(t, text, zone)
	case (t.IsTimestamp() || t.Kind == types.Date) && strings.HasSuffix(text, " BC"):
		return beforeEra(t, text)
	case t.IsTimestamp() && strings.Index(text, "-") >= len("2006"):
		at, err := format.ParseTime(text, time.UTC)
		if err != nil {
			return nil, err
		}
		if instant := strings.HasSuffix(text, "+00"); instant && t.Kind == types.Timestamp {
			at = sameClock(at.In(zone), time.UTC)
		} else if !instant && t.Kind == types.TimestampLtz && at.Location() == time.UTC {
			at = sameClock(at, zone)
		}
		return formats.OfTime(t, at)
	case t.IsBytes():
		b, err := hex.DecodeString(strings.TrimPrefix(text, `\x`))
		return string(b), err
	}
	return formats.OfText(t, text)
}

func sameClock(at time.Time, zone *time.Location) time.Time {
	return time.Date(at.Year(), at.Month(), at.Day(), at.Hour(), at.Minute(), at.Second(), at.Nanosecond(), zone)
}

// beforeEra reads a date or a timestamp that PostgreSQL prints with BC. The year 1 BC is the year 0.
func beforeEra(t types.Type, text string) (types.Value, error) {
	digits, rest, _ := strings.Cut(strings.TrimSuffix(text, " BC"), "-")
	year, err := strconv.Atoi(digits)
	const shift = 6000 // years, after which the calendar repeats
	at, err2 := format.ParseTime(fmt.Sprintf("%04d-%s", shift+1-year, rest), time.UTC)
	if err != nil || err2 != nil {
		return nil, fmt.Errorf("cannot parse %.60q as %s", text, t.Nullable())
	}
	if at = at.AddDate(-shift, 0, 0); t.Kind == types.Date {
		return types.Days(at.Year(), int(at.Month()), at.Day()), nil
	}
	return formats.OfTime(t, at)
}

// arguments converts a row for a driver.
func (c *Config) arguments(ts []types.Type, values []types.Value) []any {
	row := make([]any, len(ts))
	for i, v := range values {
		row[i] = toDriver(ts[i], v)
		if text, ok := row[i].(string); ok && ts[i].Kind == types.Date && c.isPostgres() {
			row[i] = withEra(text)
		}
	}
	return row
}

// withEra rewrites a date or timestamp whose year is 0 or negative as PostgreSQL spells it. It is the inverse of beforeEra.
func withEra(text string) string {
	if !strings.HasPrefix(text, "-") && !strings.HasPrefix(text, "0000") {
		return text
	}
	digits, rest, _ := strings.Cut(strings.TrimPrefix(text, "-"), "-")
	year, _ := strconv.Atoi(digits) // text was printed from a date
	return fmt.Sprintf("%04d-%s BC", year+1, rest)
}

// toDriver converts a value of the type t for a driver.
func toDriver(t types.Type, v types.Value) any {
	switch x := v.(type) {
	case nil, bool, float64:
		return v
	case types.Int128:
		return x.Text(t.Scale)
	case string:
		if t.IsBytes() {
			return []byte(x)
		}
		return x
	case int64:
		switch t.Kind {
		case types.Date:
			return types.DateText(x)
		case types.Time:
			return types.TimeText(x, 6)
		case types.Timestamp:
			return t.Std(x)
		case types.TimestampLtz:
			return database.Instant{Time: t.Std(x)}
		}
	case []types.Value:
		return arrayText(t, x)
	}
	return v
}

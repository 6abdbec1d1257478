package pgcatalog

import (
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgtype"
)

// This file has the times of pg_stat_activity. A timestamptz is a time.Time, shown in UTC, and an interval a time.Duration.

const timeLayout = "2006-01-02 15:04:05.999999-07"

func defineTimeFunctions() {
	define("now clock_timestamp statement_timestamp", pgtype.TimestamptzOID, 0, 0, func(r *run, _ []any) any { return r.now })
	define("age", pgtype.IntervalOID, 2, 2, func(_ *run, a []any) any { return toTime(a[0]).Sub(toTime(a[1])) })
}

// timeArithmetic returns the function for + or - on a timestamp.
func timeArithmetic(name string, args []expression) (_ function, ok bool) {
	if name != "+" && name != "-" || args[0].oid != pgtype.TimestamptzOID {
		return function{}, false
	}
	if name == "-" && args[1].oid != pgtype.IntervalOID {
		return functions["age"], true
	}
	return function{oid: pgtype.TimestamptzOID, of: func(_ *run, a []any) any {
		if name == "-" {
			return toTime(a[0]).Add(-toInterval(a[1]))
		}
		return toTime(a[0]).Add(toInterval(a[1]))
	}}, true
}

func toTime(v any) time.Time {
	if t, ok := v.(time.Time); ok {
		return t
	}
	for _, layout := range []string{timeLayout, "2006-01-02 15:04:05Z07:00", time.RFC3339} {
		if t, err := time.Parse(layout, toText(v)); err == nil { // else the next layout may fit
			return t
		}
	}
	panic(Errorf("22007", "cannot parse %.40q as a timestamp with a time zone", toText(v)))
}

var (
	clockInterval = regexp.MustCompile(`^(-?\d+):(\d\d):(\d\d(?:\.\d+)?)$`)
	unitInterval  = regexp.MustCompile(`^(-?[\d.]+) *(ms|[a-z]+?)s?$`)
	intervalUnits = map[string]time.Duration{
		"ms": time.Millisecond, "millisecond": time.Millisecond, "s": time.Second, "sec": time.Second, "second": time.Second,
		"m": time.Minute, "min": time.Minute, "minute": time.Minute, "h": time.Hour, "hour": time.Hour, "day": 24 * time.Hour,
	}
)

func toInterval(v any) time.Duration {
	if d, ok := v.(time.Duration); ok {
		return d
	}
	text := strings.ToLower(strings.TrimSpace(toText(v)))
	if d, err := time.ParseDuration(clockInterval.ReplaceAllString(text, "${1}h${2}m${3}s")); err == nil { // else it has units
		return d
	}
	if m := unitInterval.FindStringSubmatch(text); m != nil && intervalUnits[m[2]] != 0 {
		n, err := strconv.ParseFloat(m[1], 64)
		if nanos := n * float64(intervalUnits[m[2]]); err == nil && math.Abs(nanos) < math.MaxInt64 {
			return time.Duration(nanos)
		}
	}
	panic(Errorf("22007", "cannot parse %.40q as an interval: write one number and a unit up to days, such as '5 minutes'", text))
}

func intervalText(d time.Duration) string {
	if d < 0 {
		return "-" + intervalText(d.Abs())
	}
	return fmt.Sprintf("%02d", int64(d/time.Hour)) + time.Time{}.Add(d).Format(":04:05.999999")
}

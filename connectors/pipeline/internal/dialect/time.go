package dialect

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/weirstream/weir/internal/timepattern"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/types"
)

const defaultPattern = "yyyy-MM-dd HH:mm:ss"

// latest caches the result for the last argument, which is mostly constant.
func latest[T any](compute func(string) (*T, error)) func(types.Value) (*T, error) {
	var argument types.Value
	var result *T
	var err error
	return func(v types.Value) (*T, error) {
		if v != argument {
			argument = v
			result, err = compute(v.(string))
		}
		return result, err
	}
}

func patterns(d timepattern.Dialect) func(types.Value) (*timepattern.Pattern, error) {
	return latest(func(s string) (*timepattern.Pattern, error) { return timepattern.Compile(s, d) })
}

// clockOf returns the time in UTC that shows the same as at.
func clockOf(at time.Time) time.Time {
	_, offset := at.Zone()
	return at.UTC().Add(time.Duration(offset) * time.Second)
}

// inZone returns a timestamp in a zone: the same instant for a TIMESTAMP_LTZ, and otherwise the same clock.
func inZone(t types.Type, v types.Value, zone *time.Location) time.Time {
	if t.Kind == types.TimestampLtz {
		return t.Std(v.(int64)).In(zone)
	}
	return t.Std(t.Instant(v.(int64), zone)).In(zone)
}

// dateFormat formats timestamps with SimpleDateFormat, where SQL has DateTimeFormatter.
func (b *binder) dateFormat(args []expr.Expr) (expr.Expr, error) {
	if len(args) != 2 || !args[0].Type().IsTimestamp() || !areText(args[1]) {
		return nil, nil
	}
	return function("date_format", text, func() rowFunc {
		pattern := patterns(timepattern.SimpleDateFormat)
		return func(v []types.Value) (types.Value, error) {
			p, err := pattern(v[1])
			if err != nil {
				return nil, err
			}
			return p.Format(inZone(args[0].Type(), v[0], b.zone)), nil
		}
	}, args...), nil
}

func dateFormatInZone(args []expr.Expr) (expr.Expr, error) {
	if len(args) == 2 {
		args = slices.Insert(args, 1, literal(defaultPattern))
	}
	if len(args) != 3 || !args[0].Type().IsTimestamp() || !areText(args[1:]...) {
		return nil, nil
	}
	return function("date_format_tz", text, func() rowFunc {
		pattern, zoneOf := patterns(timepattern.DateTimeFormatter), latest(connector.ParseZone)
		return func(v []types.Value) (types.Value, error) {
			p, err := pattern(v[1])
			zone, err2 := zoneOf(v[2])
			if err := errors.Join(err, err2); err != nil {
				return nil, err
			}
			return p.Format(inZone(args[0].Type(), v[0], zone)), nil
		}
	}, args...), nil
}

// dateAdd returns a date as a string.
func (b *binder) dateAdd(args []expr.Expr) (expr.Expr, error) {
	if len(args) != 2 || !args[1].Type().IsWhole() {
		return nil, nil
	}
	switch t := args[0].Type(); {
	case t.IsText():
		return b.sql("CAST(TIMESTAMPADD(DAY, b, CAST(CAST(a AS TIMESTAMP) AS DATE)) AS STRING)", args...)
	case t.IsTimestamp() || t.Kind == types.Date:
		return b.sql("CAST(TIMESTAMPADD(DAY, b, CAST(a AS DATE)) AS STRING)", args...)
	}
	return nil, nil
}

var unitSeconds = map[string]int64{"SECOND": 1, "MINUTE": 60, "HOUR": 3600, "DAY": 86_400}

// timestampDiff counts the boundaries of months and years, and the elapsed time in the smaller units.
func (b *binder) timestampDiff(args []expr.Expr) (expr.Expr, error) {
	if len(args) != 3 || !args[1].Type().IsTimestamp() || !args[2].Type().IsTimestamp() {
		return nil, nil
	}
	unit := word(args[0])
	if unitSeconds[unit] == 0 && unit != "MONTH" && unit != "YEAR" {
		return nil, nil
	}
	timeOf := func(t types.Type, v types.Value) time.Time {
		if t.Kind == types.TimestampLtz {
			return inZone(t, v, time.UTC)
		}
		return inZone(t, v, b.zone)
	}
	return function("timestampdiff", types.Of(types.Int), stateless(func(v []types.Value) (types.Value, error) {
		from, to := timeOf(args[1].Type(), v[0]), timeOf(args[2].Type(), v[1])
		years := int64(to.Year() - from.Year())
		switch unit {
		case "YEAR":
			return years, nil
		case "MONTH":
			return 12*years + int64(to.Month()-from.Month()), nil
		}
		n := (to.UnixMilli() - from.UnixMilli()) / 1000 / unitSeconds[unit]
		if n != int64(int32(n)) {
			return nil, nil
		}
		return n, nil
	}), args[1:]...), nil
}

// timestampAdd adds elapsed time to a TIMESTAMP, whose clock may be moved meanwhile.
func (b *binder) timestampAdd(args []expr.Expr) (expr.Expr, error) {
	if len(args) != 3 || args[2].Type().Kind != types.Timestamp {
		return nil, nil
	}
	unit := word(args[0])
	if unitSeconds[unit] == 0 || unit == "DAY" {
		return nil, nil
	}
	const template = "CAST(TIMESTAMPADD(%s, a, CAST(b AS TIMESTAMP_LTZ(%d))) AS TIMESTAMP(%[2]d))"
	return b.sql(fmt.Sprintf(template, unit, args[2].Type().Precision), args[1:]...)
}

func (b *binder) toDate(args []expr.Expr) (expr.Expr, error) {
	if len(args) != 1 || !args[0].Type().IsTimestamp() {
		return nil, nil
	}
	t, date := args[0].Type(), types.Of(types.Date)
	if t.Kind != types.TimestampLtz {
		return b.sql("CAST(a AS DATE)", args...)
	}
	return function("to_date", date, stateless(func(v []types.Value) (types.Value, error) { // in UTC, whatever the zone
		const day = 24 * time.Hour
		return t.Std(v[0].(int64)).Truncate(day).Unix() / int64(day/time.Second), nil
	}), args...), nil
}

// toTimestamp parses with SimpleDateFormat, and fails where SQL's function returns NULL.
func (b *binder) toTimestamp(args []expr.Expr) (expr.Expr, error) {
	if len(args) == 1 {
		args = append(args, literal(defaultPattern))
	}
	if len(args) != 2 || !areText(args...) {
		return nil, nil
	}
	result := types.Type{Kind: types.Timestamp, Precision: 3}
	return function("to_timestamp", result, func() rowFunc {
		pattern := patterns(timepattern.SimpleDateFormat)
		return func(v []types.Value) (types.Value, error) {
			p, err := pattern(v[1])
			if err != nil {
				return nil, err
			}
			parsed, ok := p.Parse(v[0].(string), b.zone)
			return timestampOf(result, clockOf(parsed.In(b.zone).In(b.zone)), ok, v[0])
		}
	}, args...), nil
}

// toInstant is TO_TIMESTAMP_LTZ of a string, which fails where SQL's function returns NULL.
func (b *binder) toInstant(args []expr.Expr) (expr.Expr, error) {
	if len(args) == 0 || len(args) > 3 || !areText(args...) {
		return nil, nil
	}
	x, err := b.sql("TO_TIMESTAMP_LTZ("+"a, b, c"[:3*len(args)-2]+")", args...)
	if err != nil {
		return nil, err
	}
	failure := function("to_timestamp_ltz", x.Type(), stateless(func(v []types.Value) (types.Value, error) {
		return timestampOf(x.Type(), time.Time{}, false, v[0])
	}), args...)
	return b.sql("COALESCE(a, b)", x, failure)
}

package rowbinary

import (
	"fmt"
	"math"
	"strconv"
	"time"
)

const secondsPerDay = 24 * 60 * 60

// The range of Date32 and DateTime64, in seconds since 1970: the years 1900 to 2299. Most servers show other values as its ends.
const firstSecond, lastSecond = -2208988800, 10413791999

// parseTime returns nil if the type is no date or time.
func parseTime(name string, arguments []string, zone *time.Location) (_ *Type, err error) {
	digits := 0
	if name == "DateTime64" && len(arguments) > 0 {
		if digits, err = strconv.Atoi(arguments[0]); err != nil || digits < 0 || digits > 9 {
			return nil, fmt.Errorf("the precision %s is not from 0 to 9", arguments[0])
		}
		arguments = arguments[1:]
	}
	if len(arguments) > 0 {
		if zone, err = time.LoadLocation(Unquote(arguments[0])); err != nil {
			return nil, err
		}
	}
	switch name {
	case "Date":
		return date(2, 0, math.MaxUint16*secondsPerDay), nil
	case "Date32":
		return date(4, firstSecond, lastSecond), nil
	case "DateTime":
		return instant(4, 0, 0, math.MaxUint32, zone), nil
	case "DateTime64":
		return instant(8, digits, firstSecond, min(lastSecond, math.MaxInt64/int64(math.Pow10(digits))-1), zone), nil
	}
	return nil, nil
}

func checkRange(second, first, last int64) error {
	if second < first || second > last {
		day := func(s int64) string { return time.Unix(s, 0).UTC().Format(time.DateOnly) }
		return fmt.Errorf("%w, which is from %s to %s", errRange, day(first), day(last))
	}
	return nil
}

// date takes the day that a time has in its own zone.
func date(size int, first, last int64) *Type {
	return &Type{zero: make([]byte, size), encode: func(buf []byte, v any) ([]byte, error) {
		at, ok := v.(time.Time)
		if w, isWall := v.(wallClock); isWall {
			at = time.Time(w)
		} else if !ok {
			return nil, errKind
		}
		year, month, day := at.Date()
		second := time.Date(year, month, day, 0, 0, 0, 0, time.UTC).Unix()
		return appendInteger(buf, second/secondsPerDay, size), checkRange(second, first, last)
	}}
}

// instant reads a time without a zone in the zone of its column, so that the server shows it as it was.
func instant(size, digits int, first, last int64, zone *time.Location) *Type {
	perSecond := int64(math.Pow10(digits))
	return &Type{zero: make([]byte, size), encode: func(buf []byte, v any) ([]byte, error) {
		at, ok := v.(time.Time)
		if w, isWall := v.(wallClock); isWall {
			year, month, day := time.Time(w).Date()
			hour, minute, second := time.Time(w).Clock()
			at = time.Date(year, month, day, hour, minute, second, time.Time(w).Nanosecond(), zone)
			if at.Hour() != hour || at.Minute() != minute {
				return nil, fmt.Errorf("the clocks of %v skip it; give the column the zone UTC", zone)
			}
		} else if !ok {
			return nil, errKind
		}
		ticks := at.Unix()*perSecond + int64(at.Nanosecond())/(int64(time.Second)/perSecond)
		return appendInteger(buf, ticks, size), checkRange(at.Unix(), first, last)
	}}
}

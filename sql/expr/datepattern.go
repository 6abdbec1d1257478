package expr

import (
	"strconv"
	"strings"
	"time"

	"github.com/weirstream/weir/internal/timepattern"
)

// moment is a date and a time of day.
type moment struct {
	days   int64          // since 1970
	nanos  int64          // of the day
	zone   *time.Location // nil for UTC
	offset int            // of the zone, in seconds
}

func (m moment) std() time.Time {
	at := time.Unix(m.days*86_400-int64(m.offset), m.nanos)
	if m.zone == nil {
		return at.UTC()
	}
	return at.In(m.zone)
}

// lastInstant returns the TIMESTAMP_LTZ at which the clocks of a zone show m. In a repeated hour it is the later one, as in the
// functions for which Flink uses SimpleDateFormat. Casts take the earlier one.
func (m moment) lastInstant(zone *time.Location) int64 {
	local := ltz.At(m.days, m.nanos)
	if zone == time.UTC {
		return local
	}
	first := ltz.Instant(local, zone)
	nextDay := first + 86_400*ltz.PerSecond()
	offset := ltz.Local(nextDay, zone) - nextDay
	if last := local - offset; ltz.Local(last, zone) == local {
		return max(first, last)
	}
	return first
}

// standardPattern reads and writes standardForm.
var standardPattern = timepattern.MustCompile(standardForm, timepattern.SimpleDateFormat)

// parseMoment returns the date and time of day that s shows, whatever its zone.
func parseMoment(p *timepattern.Pattern, s string) (moment, bool) {
	parsed, ok := p.Parse(s, nil)
	return clockOf(parsed), ok
}

func clockOf(p timepattern.Parsed) moment {
	seconds := p.Clock.Unix()
	return moment{days: floorDiv(seconds, 86_400), nanos: floorMod(seconds, 86_400)*1e9 + int64(p.Clock.Nanosecond())}
}

// parseJDBC reads a date or a timestamp as valueOf of java.sql.Timestamp does. A field that is too large carries into the next one.
func parseJDBC(s string) (_ moment, ok bool) {
	ok = true
	number := func(text string, most int64) int {
		n, err := strconv.ParseInt(text, 10, 32)
		ok = ok && err == nil && (most == 0 || n >= 1 && n <= most && len(text) <= 2)
		return int(n)
	}
	date, clock, timed := strings.Cut(s, " ")
	year, date, _ := strings.Cut(date, "-")
	month, day, _ := strings.Cut(date, "-")
	if len(year) != len("yyyy") {
		return moment{}, false
	}
	var seconds, nanos int
	if timed {
		clock, fraction, fractional := strings.Cut(clock, ".")
		hour, clock, _ := strings.Cut(clock, ":")
		minute, second, _ := strings.Cut(clock, ":")
		seconds = 3600*number(hour, 0) + 60*number(minute, 0) + number(second, 0)
		if fractional {
			ok = ok && len(fraction) >= 1 && len(fraction) <= 9 && fraction[0] >= '0'
			nanos = number((fraction + "000000000")[:9], 0)
		}
	}
	at := time.Date(number(year, 0), time.Month(number(month, 12)), number(day, 31), 0, 0, seconds, nanos, time.UTC)
	return clockOf(timepattern.Parsed{Clock: at}), ok && at.Year() >= 1 && at.Year() <= 9999
}

// datePatterns caches the last pattern of a call.
type datePatterns struct {
	text string
	last *timepattern.Pattern
}

// of compiles a pattern. Flink's older functions are lenient: they use SimpleDateFormat.
func (c *datePatterns) of(r *row, s string, lenient bool) *timepattern.Pattern {
	if c.last != nil && c.text == s {
		return c.last
	}
	dialect := timepattern.DateTimeFormatter
	if lenient {
		dialect = timepattern.SimpleDateFormat
	}
	p, err := timepattern.Compile(s, dialect)
	if err != nil {
		r.call.fail("write it as in 'yyyy-MM-dd HH:mm:ss'", "'%s' is not a valid date pattern: %v", shorten(s), err)
		return standardPattern
	}
	c.text, c.last = s, p
	return p
}

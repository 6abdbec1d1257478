package expr

import (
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

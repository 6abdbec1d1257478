package timepattern

import (
	"math"
	"strings"
	"time"
)

// Parsed is a time as a text shows it. Fields that the pattern lacks are those of 1970-01-01 00:00.
type Parsed struct {
	// Clock has the date and the time of day, in UTC.
	Clock time.Time
	// Zone is the offset or the region in the text; nil for none.
	Zone *time.Location
}

// In returns the instant. loc is the zone of a text that has none.
func (p Parsed) In(loc *time.Location) time.Time {
	if p.Zone != nil {
		loc = p.Zone
	}
	year, month, day := p.Clock.Date()
	hour, minute, second := p.Clock.Clock()
	return time.Date(year, month, day, hour, minute, second, p.Clock.Nanosecond(), loc)
}

// The values that a text can hold.
const (
	year = iota
	weekYear
	era
	quarter
	month
	week
	weekOfMonth
	weekdayInMonth
	day
	dayOfYear
	julianDay
	weekday // 0 is Sunday
	half
	hour
	hourOfHalf
	minute
	second
	nano
	sinceMidnight // in nanoseconds
	ignored
	slots
)

// parser is the state of one call. It is copied to try an optional section.
type parser struct {
	dialect Dialect
	rest    string
	blanks  int // that were skipped before the current field
	values  [slots]int64
	order   [slots]int32 // numbers the values as they are read; 0 for a missing one
	count   int32
	zone    *time.Location
	named   namedZone // takes the place of zone until the date is known
	local   *time.Location
}

// Parse reads a time. local, which may be nil, resolves abbreviations such as CST that several zones use.
func (p *Pattern) Parse(text string, local *time.Location) (_ Parsed, ok bool) {
	if p.layout != nil {
		if at, ok := p.layout.parse(text, p.dialect); ok {
			return Parsed{Clock: at}, true
		}
	}
	s := parser{dialect: p.dialect, rest: text, local: local}
	s.values[year] = 1970
	for _, slot := range [...]int{era, month, week, weekdayInMonth, day} {
		s.values[slot] = 1
	}
	if !s.fields(p.fields) || s.rest != "" && p.dialect != SimpleDateFormat {
		return Parsed{}, false
	}
	var date time.Time
	var clock int64
	if p.dialect == SimpleDateFormat {
		date, clock, ok = s.calendarDate(), s.calendarClock(), true
	} else {
		date, ok = s.date()
		if ok {
			clock, ok = s.clock()
		}
	}
	at := time.Unix(date.Unix()+clock, s.values[nano]).UTC()
	if s.named.zone != nil {
		s.setOffset(s.named.offsetAt(at))
	}
	return Parsed{at, s.zone}, ok && max(at.Year(), -at.Year()) <= maxYear
}

// maxYear keeps the microseconds since 1970 within an int64.
const maxYear = 200_000

func (s *parser) fields(fields []field) bool {
	for i := 0; i < len(fields); i++ {
		f, ok := &fields[i], true
		s.blanks = 0
		if f.pad > 0 || s.dialect == SimpleDateFormat && f.letter != literal {
			rest := strings.TrimLeft(s.rest, " \t")
			s.rest, s.blanks = rest, len(s.rest)-len(rest)
		}
		switch {
		case f.letter == literal:
			if s.rest, ok = strings.CutPrefix(s.rest, f.text); s.dialect == Files && f.text == " " && !beginsWithSpace(fields[i+1:]) {
				s.rest = strings.TrimLeft(s.rest, " ")
			}
		case f.letter == optional:
			if before := *s; !s.fields(fields[i+1 : i+1+f.n]) {
				*s = before
			}
			i += f.n
		case f.numeric():
			if ok = s.number(f); f.letter == 's' && s.dialect == Files && !hasFraction(fields[i+1:]) {
				s.fraction()
			}
		default:
			ok = s.word(f)
		}
		if !ok {
			return false
		}
	}
	return true
}

func beginsWithSpace(fields []field) bool {
	return len(fields) > 0 && strings.HasPrefix(fields[0].text, " ")
}

// hasFraction reports whether the fields after the seconds may read a point or comma with digits themselves.
func hasFraction(fields []field) bool {
	for _, f := range fields {
		if f.letter != literal && f.letter != optional {
			return f.numeric()
		}
	}
	return false
}

// fraction reads a fraction of a second, if there is one.
func (s *parser) fraction() {
	if len(s.rest) > 1 && (s.rest[0] == '.' || s.rest[0] == ',') && countDigits(s.rest[1:]) > 0 {
		s.rest = s.rest[1:]
		s.number(&field{letter: 'S', n: 1})
	}
}

func countDigits(s string) (n int) {
	for n < len(s) && s[n] >= '0' && s[n] <= '9' {
		n++
	}
	return n
}

// take consumes n digits.
func (s *parser) take(n int) (v int64) {
	for i := range n {
		v = v*10 + int64(s.rest[i]-'0')
	}
	s.rest = s.rest[n:]
	return v
}

// set records a value. It reports false if the text has another value for the same field.
func (s *parser) set(slot int, v int64) bool {
	conflict := s.has(slot) && s.values[slot] != v && slot != ignored && s.dialect != SimpleDateFormat
	s.count++
	s.values[slot], s.order[slot] = v, s.count
	return !conflict
}

// digits reads the number of a field, and returns it with the count of its digits, which is 0 if there is none.
func (s *parser) digits(f *field) (v int64, n int) {
	isYear := f.letter == 'y' || f.letter == 'u' || f.letter == 'Y'
	least, most := f.width()
	sign, simple := byte(0), s.dialect == SimpleDateFormat
	signed := simple || isYear && f.n != 2 || f.letter == 'g' || f.letter == 'F'
	if r := s.rest; r != "" && (r[0] == '-' && signed || r[0] == '+' && !simple && isYear && f.n >= 4) {
		sign, s.rest = r[0], r[1:]
	}
	switch {
	case simple && f.abutsNext: // the width includes blanks and the sign
		least, most = 1, f.n-s.blanks
		if sign != 0 {
			most--
		}
	case simple:
		least, most = 1, maxDigits
	case s.dialect == Files && (isYear && f.n >= 4 && sign == 0 || f.abutsNext && f.reserved == 0):
		most = least
	case s.dialect == Files && f.letter == 'S' && !f.abutsPrevious && !f.abutsNext:
		least, most = 1, 9
	case s.dialect == Files && !isYear && !f.abutsPrevious && !f.abutsNext:
		least = 1
	}
	if n = countDigits(s.rest); !simple {
		n -= f.reserved
	}
	if n = min(n, most, maxDigits); n < least {
		return 0, 0
	}
	if s.dialect == DateTimeFormatter && isYear && f.n >= 4 && sign != '-' && (sign == '+') != (n > f.n) { // a long year has a plus
		return 0, 0
	}
	if v = s.take(n); sign == '-' {
		v = -v
	}
	return v, n
}

// lastShortYear is the latest year that two digits stand for, by dialect. SimpleDateFormat's is 20 years after the wall clock,
// which would change the results of a job that is replayed.
var lastShortYear = [...]int64{DateTimeFormatter: 2099, SimpleDateFormat: 2045, Files: 2068}

func (s *parser) number(f *field) bool {
	v, n := s.digits(f)
	simple := s.dialect == SimpleDateFormat
	if n == 0 || f.letter != 'N' && (f.letter != 'S' || simple) && max(v, -v) > math.MaxInt32 {
		return false
	}
	within := func(least, most int64) bool { return simple || v >= least && v <= most }
	switch f.letter {
	case 'y', 'u', 'Y':
		if f.letter == 'u' && simple && f.n < 4 {
			return s.set(weekday, (v%7+7)%7)
		}
		if n == 2 && v >= 0 && (f.n == 2 || f.n == 1 && simple) {
			if v += 2000; v > lastShortYear[s.dialect] {
				v -= 100
			}
		}
		if f.letter == 'Y' {
			return s.set(weekYear, v)
		}
		return (f.letter == 'u' || within(1, maxYear)) && s.set(year, v)
	case 'Q', 'q':
		return within(1, 4) && s.set(quarter, v)
	case 'M', 'L':
		return within(1, 12) && s.set(month, v)
	case 'w':
		return within(1, 53) && s.set(week, v)
	case 'W':
		return within(0, 6) && s.set(weekOfMonth, v)
	case 'F':
		if simple {
			return s.set(weekdayInMonth, v)
		}
	case 'd':
		return within(1, 31) && s.set(day, v)
	case 'D':
		return within(1, 366) && s.set(dayOfYear, v)
	case 'g':
		return s.set(julianDay, v)
	case 'e', 'c':
		return within(1, 7) && s.set(weekday, v-1)
	case 'H':
		return within(0, 24) && s.set(hour, v)
	case 'k':
		return within(0, 24) && s.set(hour, zeroAt(24, v))
	case 'h':
		return within(0, 12) && s.set(hourOfHalf, zeroAt(12, v))
	case 'K':
		return within(0, 11) && s.set(hourOfHalf, v)
	case 'm':
		return within(0, 59) && s.set(minute, v)
	case 's':
		return within(0, 59) && s.set(second, v)
	case 'S':
		if simple {
			return s.set(nano, v*1e6)
		}
		return s.set(nano, v*int64(math.Pow10(max(9-n, 0)))/int64(math.Pow10(max(n-9, 0))))
	case 'n':
		return within(0, 1e9-1) && s.set(nano, v)
	case 'A':
		return within(0, 86400e3-1) && s.set(sinceMidnight, v*1e6)
	case 'N':
		return within(0, 86400e9-1) && s.set(sinceMidnight, v)
	}
	return s.set(ignored, v)
}

// zeroAt converts the hour of a clock that shows top in place of 0.
func zeroAt(top, v int64) int64 {
	if v == top {
		return 0
	}
	return v
}

func (s *parser) word(f *field) bool {
	switch f.letter {
	case 'G':
		return s.name(eras, era, 0)
	case 'a':
		return s.name(halves, half, 0)
	case 'Q', 'q':
		return s.name(quarters, quarter, 1)
	case 'M', 'L':
		return s.name(months, month, 1)
	case 'E', 'e', 'c':
		return s.name(weekdays, weekday, 0)
	}
	return s.readZone(f)
}

// name reads a full or short name, in any case. first is the value of the first one.
func (s *parser) name(all names, slot, first int) bool {
	for i := range all {
		for _, name := range all[i] {
			if hasPrefixFold(s.rest, name) {
				s.rest = s.rest[len(name):]
				return s.set(slot, int64(first+i))
			}
		}
	}
	return false
}

package timepattern

import (
	"strings"
	"time"
	_ "time/tzdata" // the machine may have no time zones
)

// zoneHours has the offsets of the common abbreviations.
var zoneHours = map[string]int{
	"Z": 0, "UT": 0, "UTC": 0, "GMT": 0, "WET": 0, "WEST": 1, "CET": 1, "CEST": 2, "EET": 2, "EEST": 3, "MSK": 3, "HKT": 8, "SGT": 8,
	"JST": 9, "KST": 9, "AEST": 10, "AEDT": 11, "NZST": 12, "NZDT": 13, "HST": -10, "AKST": -9, "AKDT": -8, "PST": -8, "PDT": -7,
	"MST": -7, "MDT": -6, "CST": -6, "CDT": -5, "EST": -5, "EDT": -4,
}

// readZone reads an offset, an abbreviation or a region.
func (s *parser) readZone(f *field) bool {
	for _, prefix := range []string{"", "GMT", "UTC"} {
		if rest, ok := strings.CutPrefix(s.rest, prefix); ok && len(rest) > 1 && (rest[0] == '+' || rest[0] == '-') && countDigits(rest[1:]) > 0 {
			s.rest = rest
			return s.readOffset(f, prefix != "")
		}
	}
	region := s.rest[:len(s.rest)-len(strings.TrimLeft(s.rest, inRegions))]
	if (f.letter == 'V' || f.letter == 'z') && strings.Contains(region, "/") {
		zone, err := time.LoadLocation(region)
		s.zone, s.rest = zone, s.rest[len(region):]
		return err == nil
	}
	if s.dialect == SimpleDateFormat {
		return s.readSimpleZoneName(f)
	}
	long := *s
	known := s.readAbbreviation()
	if f.letter == 'z' && s.rest != "" && long.readZoneName() && len(long.rest) < len(s.rest) {
		*s, known = long, true
	}
	return known
}

// readSimpleZoneName reads a name as SimpleDateFormat does. Another one must end the text, because trailing text is not checked.
func (s *parser) readSimpleZoneName(f *field) bool {
	utc := "GMT"
	if f.letter == 'X' {
		utc = "Z"
	}
	if hasPrefixFold(s.rest, utc) {
		s.setOffset(0)
		s.rest = s.rest[len(utc):]
		return true
	}
	return f.letter != 'X' && s.readZoneName() || s.readAbbreviation() && s.rest == ""
}

// readAbbreviation reads one of zoneHours, or an abbreviation of the local zone.
func (s *parser) readAbbreviation() bool {
	name := s.rest[:len(s.rest)-len(strings.TrimLeft(s.rest, upper))]
	if s.dialect != Files && strings.HasPrefix(name, "Z") { // letters may follow it
		name = "Z"
	}
	hours, known := zoneHours[name]
	offset := hours * 3600
	if s.local != nil && name != "" && (!known || hours != 0) {
		for _, month := range []time.Month{time.January, time.July} {
			if abbreviation, seconds := time.Date(sampleYear, month, 1, 0, 0, 0, 0, s.local).Zone(); abbreviation == name {
				offset, known = seconds, true
			}
		}
	}
	if known {
		s.setOffset(offset)
		s.rest = s.rest[len(name):]
	}
	return known
}

const (
	upper     = "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
	inRegions = upper + "abcdefghijklmnopqrstuvwxyz0123456789/_+-"
	// sampleYear is the year whose abbreviations a zone is taken to have.
	sampleYear = 2025
)

func (s *parser) setOffset(seconds int) {
	s.zone, s.named = time.UTC, namedZone{}
	if seconds != 0 {
		s.zone = time.FixedZone("", seconds)
	}
}

// readOffset reads +08, +0800, +08:00 or +08:00:30. After GMT the hour may have one digit.
func (s *parser) readOffset(f *field, afterGMT bool) bool {
	negative := s.rest[0] == '-'
	s.rest = s.rest[1:]
	n := min(countDigits(s.rest), 2)
	if n < 2 && !afterGMT {
		return false
	}
	offset := s.take(n) * 3600
	// SimpleDateFormat does not check trailing text. So a spelling that Java rejects must end the text, or +05:3 would be +05.
	colon := strings.HasPrefix(s.rest, ":")
	minutes := countDigits(strings.TrimPrefix(s.rest, ":")) >= 2
	usual := f.letter == 'X' && f.n == 1 || minutes && colon == (afterGMT || f.letter == 'X' && f.n == 3)
	for _, unit := range []int64{60, 1} {
		rest := strings.TrimPrefix(s.rest, ":")
		if countDigits(rest) < 2 || unit == 1 && (s.dialect == SimpleDateFormat || f.n < 4 && strings.IndexByte("XxZ", f.letter) >= 0) {
			break
		}
		s.rest = rest
		v := s.take(2)
		if offset += v * unit; v > 59 {
			return false
		}
	}
	if offset >= 24*3600 || s.dialect == SimpleDateFormat && !usual && s.rest != "" {
		return false
	}
	if negative {
		offset = -offset
	}
	s.setOffset(int(offset))
	return true
}

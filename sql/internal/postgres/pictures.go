package postgres

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/weirstream/weir/sql/types"
)

// This file has the templates of to_char, to_date and to_timestamp.

// picturePart matches a pattern with its FM, a quoted string, or other characters. It includes the patterns that begin like a
// supported one, so that they are refused. Other letters must be quoted, except for Z.
var picturePart = regexp.MustCompile(`^(?:(FM|fm)?(MONTH|Month|month|MON|Mon|mon|DAY|Day|day|DY|Dy|dy|AM|PM|am|pm|` +
	`Y,YYY|y,yyy|SSSS|ssss|IDDD|iddd|YYYY|yyyy|YYY|yyy|IYYY|iyyy|HH24|hh24|HH12|hh12|DDD|ddd|` +
	`YY|yy|MM|mm|DD|dd|HH|hh|MI|mi|SS|ss|MS|ms|US|us|IW|iw|ID|id|WW|ww|Q|q|D|d)|"([^"\\]*)"|([^A-Za-z"\\]|Z|T(?:HH|$)))`)

type part struct {
	pattern, literal string // one of them
	compact          bool   // FM
}

func parsePicture(picture string) (parts []part, _ error) {
	for picture != "" {
		m := picturePart.FindStringSubmatch(picture)
		if m == nil || slices.Contains([]string{"Y,YYY", "SSSS", "IDDD", "YYY"}, strings.ToUpper(m[2])) {
			return nil, fmt.Errorf(`the pattern at %.20q is not supported: put other letters in "double quotes"`, picture)
		}
		parts, picture = append(parts, part{m[2], m[3] + m[4], m[1] != ""}), picture[len(m[0]):]
	}
	return parts, nil
}

func toChar(a arguments) (types.Value, error) {
	parts, err := keep(a, a.text(1), parsePicture)
	if err != nil || parts == nil {
		return nil, err
	}
	t := a.wall(0)
	var b strings.Builder
	for _, p := range parts {
		if p.pattern == "" {
			b.WriteString(p.literal)
		} else {
			b.WriteString(p.format(t))
		}
	}
	return b.String(), nil
}

var wordLayouts = map[string]string{"MONTH": "January", "MON": "Jan", "DAY": "Monday", "DY": "Mon", "AM": "PM", "PM": "PM"}

func (p part) format(t time.Time) string {
	upper := strings.ToUpper(p.pattern)
	if layout, ok := wordLayouts[upper]; ok {
		word := t.Format(layout)
		if len(layout) > 3 && !p.compact {
			word = fmt.Sprintf("%-9s", word)
		}
		switch p.pattern {
		case upper:
			return strings.ToUpper(word)
		case strings.ToLower(upper):
			return strings.ToLower(word)
		}
		return word
	}
	n, width := numberOf(upper, t)
	if p.compact && upper != "MS" && upper != "US" {
		width = 0
	}
	return fmt.Sprintf("%0*d", width, n)
}

func numberOf(pattern string, t time.Time) (n, width int) {
	isoYear, week := t.ISOWeek()
	switch pattern {
	case "YYYY":
		return t.Year(), 4
	case "IYYY":
		return isoYear, 4
	case "YY":
		return t.Year() % 100, 2
	case "Q":
		return (int(t.Month()) + 2) / 3, 1
	case "MM":
		return int(t.Month()), 2
	case "IW":
		return week, 2
	case "WW":
		return (t.YearDay() + 6) / 7, 2
	case "DDD":
		return t.YearDay(), 3
	case "DD":
		return t.Day(), 2
	case "D":
		return int(t.Weekday()) + 1, 1
	case "ID":
		return isoDay(t), 1
	case "HH24":
		return t.Hour(), 2
	case "HH", "HH12":
		return cmp.Or(t.Hour()%12, 12), 2
	case "MI":
		return t.Minute(), 2
	case "SS":
		return t.Second(), 2
	case "MS":
		return t.Nanosecond() / 1e6, 3
	}
	return t.Nanosecond() / 1e3, 6
}

// readFields has the place of each pattern that can be read among the fields of assemble.
var readFields = map[string]int{"YYYY": 0, "MM": 1, "DD": 2, "HH24": 3, "MI": 4, "SS": 5, "MS": 6, "US": 6}

// fromChar reads a text that matches its template exactly, with all digits of each field.
func fromChar(a arguments, k types.Kind) (types.Value, error) {
	parts, err := keep(a, a.text(1), parsePicture)
	if err != nil {
		return nil, err
	}
	mismatch := func() error {
		return fmt.Errorf("%.60q does not match %.60q exactly, which is not supported", a.text(0), a.text(1))
	}
	rest, fields, seen := a.text(0), [7]int{1: 1, 2: 1}, [7]bool{}
	for _, p := range parts {
		upper := strings.ToUpper(p.pattern)
		place, ok := readFields[upper]
		if p.pattern == "" {
			rest, ok = strings.CutPrefix(rest, p.literal)
			if !ok || strings.ContainsAny(p.literal, "0123456789") {
				return nil, mismatch()
			}
			continue
		}
		if !ok || seen[place] || p.compact {
			return nil, fmt.Errorf("reading the pattern %s is not supported here", p.pattern)
		}
		_, width := numberOf(upper, time.Time{})
		n, err := strconv.ParseUint(rest[:min(width, len(rest))], 10, 31)
		if err != nil || len(rest) < width {
			return nil, mismatch()
		}
		fields[place], seen[place], rest = int(n), true, rest[width:]
		if upper == "MS" {
			fields[place] *= 1000
		}
	}
	if rest != "" {
		return nil, mismatch()
	}
	return assemble(fields, k, a.zone)
}

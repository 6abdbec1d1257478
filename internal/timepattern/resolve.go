package timepattern

import "time"

// This file turns the values of a text into a date and a time of day.

func dateOf(year, month, day int64) time.Time {
	return time.Date(int(year), time.Month(month), int(day), 0, 0, 0, 0, time.UTC)
}

// inWeek returns a day of the nth week, where week 1 is the one with first.
func inWeek(first time.Time, n, weekday int64) time.Time {
	return first.AddDate(0, 0, int(7*(n-1)+weekday)-int(first.Weekday()))
}

func (s *parser) has(slot int) bool { return s.order[slot] > 0 }

// byWeekYear reports whether Y stands for the year of a week. In a pattern such as YYYY-MM-dd it is a mistake for y.
func (s *parser) byWeekYear() bool {
	return s.has(weekYear) && (s.has(week) || !s.has(month) && !s.has(day) && !s.has(dayOfYear))
}

func (s *parser) year() int64 {
	y := s.values[year]
	if s.has(weekYear) && !s.has(year) {
		y = s.values[weekYear]
	}
	if s.values[era] == 0 {
		return 1 - y
	}
	return y
}

// date resolves the date as DateTimeFormatter does, and reports whether the fields agree.
func (s *parser) date() (_ time.Time, ok bool) {
	v, y := &s.values, s.year()
	var date time.Time
	switch {
	case s.has(julianDay):
		date = time.Unix((v[julianDay]-modifiedJulianEpoch)*86400, 0).UTC()
	case s.has(month) && s.has(day):
		date = dateOf(y, v[month], v[day])
		if date.Day() != int(v[day]) { // the month is shorter
			return dateOf(y, v[month]+1, 0), s.dialect != Files && s.agrees(dateOf(y, v[month]+1, 0), day)
		}
	case s.has(dayOfYear):
		date = dateOf(y, 1, v[dayOfYear])
		if date.Year() != int(y) {
			return date, false
		}
	case s.has(week) && s.has(weekYear) && (s.has(weekday) || !s.has(month)):
		date = inWeek(dateOf(v[weekYear], 1, 1), v[week], v[weekday])
		if endOfWeek(date).Year() != int(v[weekYear]) { // it has no week 53
			return date.AddDate(0, 0, -7), s.agrees(date.AddDate(0, 0, -7), week)
		}
	case s.has(week) && !s.has(month):
		return inWeek(dateOf(y, 1, 1), v[week], v[weekday]), true
	case s.has(weekOfMonth) && s.has(month) && s.has(weekday):
		return inWeek(dateOf(y, v[month], 1), v[weekOfMonth], v[weekday]), true
	default:
		return dateOf(y, v[month], v[day]), true
	}
	return date, s.agrees(date, ignored)
}

// dated reports whether the text determines a day.
func (s *parser) dated() bool {
	inYear := s.has(month) && (s.has(day) || s.has(weekOfMonth) && s.has(weekday)) || s.has(dayOfYear) || s.has(week) && s.has(weekday)
	return s.has(julianDay) || inYear && (s.has(year) || s.has(weekYear))
}

// agrees reports whether all fields but one are those of a date.
func (s *parser) agrees(date time.Time, except int) bool {
	if !s.dated() {
		return true
	}
	for slot := year; slot <= weekday; slot++ {
		if !s.has(slot) || slot == except {
			continue
		}
		got := s.values[slot]
		switch slot {
		case year:
			got = s.year()
		case weekYear:
			if !s.has(year) && !s.byWeekYear() {
				continue
			}
		}
		if want, checked := dateValue(date, slot); checked && got != int64(want) {
			return false
		}
	}
	return true
}

func dateValue(date time.Time, slot int) (_ int, ok bool) {
	switch slot {
	case year:
		return date.Year(), true
	case weekYear:
		return endOfWeek(date).Year(), true
	case quarter:
		return (int(date.Month()) + 2) / 3, true
	case month:
		return int(date.Month()), true
	case week:
		return weekOf(date), true
	case weekOfMonth:
		return weekOfMonthOf(date), true
	case day:
		return date.Day(), true
	case dayOfYear:
		return date.YearDay(), true
	case weekday:
		return int(date.Weekday()), true
	}
	return 0, false
}

// clock resolves the time of day to seconds as DateTimeFormatter does, and reports whether the fields agree.
func (s *parser) clock() (seconds int64, ok bool) {
	v := &s.values
	if s.has(sinceMidnight) {
		n := v[sinceMidnight]
		if !s.set(hour, n/3600e9) || !s.set(minute, n/60e9%60) || !s.set(second, n/1e9%60) {
			return 0, false
		}
		if !s.has(nano) {
			v[nano] = n % 1e9
		}
	}
	switch {
	case s.has(hour):
	case s.has(half) && !s.has(hourOfHalf) && !s.has(minute) && !s.has(second) && !s.has(nano) && s.dialect != Files:
		v[hour] = 12*v[half] + 6 // the middle of that half
	case s.dialect == Files && s.has(hourOfHalf) && !s.has(half) && v[hourOfHalf] == 0: // hh is often meant as HH
		v[hour] = 12
	case s.has(hourOfHalf):
		v[hour] = v[hourOfHalf] + 12*v[half]
	}
	conflict := s.has(half) && (s.has(hour) && v[half] != v[hour]/12%2) || s.has(hourOfHalf) && v[hourOfHalf] != v[hour]%12
	pastMidnight := v[hour] == 24 && v[minute]+v[second]+v[nano] > 0
	if v[hour] == 24 && !s.dated() {
		v[hour] = 0
	}
	return (v[hour]*60+v[minute])*60 + v[second], !conflict && !pastMidnight
}

// latest returns when the last of two fields was read, or 0 unless the text has both.
func (s *parser) latest(a, b int) int32 {
	if !s.has(a) || !s.has(b) {
		return 0
	}
	return max(s.order[a], s.order[b])
}

// calendarDate resolves the date as SimpleDateFormat does. Of several ways to name a day, the one that the text completes last counts.
func (s *parser) calendarDate() time.Time {
	v, y, order := &s.values, s.year(), &s.order
	if s.byWeekYear() && order[weekYear] > order[year] {
		return inWeek(dateOf(v[weekYear], 1, 1), v[week], v[weekday])
	}
	inMonth, nth, inYear := s.latest(weekOfMonth, weekday), s.latest(weekdayInMonth, weekday), s.latest(week, weekday)
	if max(order[day], order[dayOfYear], inMonth, nth, inYear) == 0 {
		inMonth, nth, inYear = order[weekOfMonth], max(order[weekdayInMonth], order[weekday]), order[week]
	}
	first := dateOf(y, v[month], 1)
	switch last := max(order[day], order[dayOfYear], inMonth, nth, inYear); {
	case last == order[day]:
		return dateOf(y, v[month], v[day])
	case last == order[dayOfYear]:
		return dateOf(y, 1, v[dayOfYear])
	case last == inYear && (last != inMonth || order[weekOfMonth] < order[week]) && (last != nth || order[weekdayInMonth] < order[week]):
		return inWeek(dateOf(y, 1, 1), v[week], v[weekday])
	case last == inMonth && (last != nth || order[weekOfMonth] > order[weekdayInMonth]):
		return inWeek(first, v[weekOfMonth], v[weekday])
	}
	n := v[weekdayInMonth]
	if n < 0 { // from the end of the month
		first, n = first.AddDate(0, 1, 0), n+1
	}
	return first.AddDate(0, 0, int(7*(n-1)+(v[weekday]-int64(first.Weekday())+7)%7))
}

// calendarClock resolves the time of day to seconds as SimpleDateFormat does.
func (s *parser) calendarClock() int64 {
	v := &s.values
	if !s.has(hour) || s.latest(hourOfHalf, half) > s.order[hour] {
		v[hour] = v[hourOfHalf] + 12*v[half]
	}
	return (v[hour]*60+v[minute])*60 + v[second]
}

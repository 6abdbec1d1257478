package plainvalue

import "github.com/weirstream/weir/sql/types"

var powersOfTen = func() (all [types.SmallDecimal + 1]int64) {
	for i, p := 0, int64(1); i < len(all); i, p = i+1, 10*p {
		all[i] = p
	}
	return all
}()

// natural reads 1 to 19 digits, which cannot overflow.
func natural(text string) (n uint64, ok bool) {
	for i := range len(text) {
		digit := text[i] - '0'
		if digit > 9 {
			return 0, false
		}
		n = 10*n + uint64(digit)
	}
	return n, len(text) > 0 && len(text) <= 19
}

// integer reads an integer from -most to most.
func integer(text string, most uint64) (int64, bool) {
	if len(text) > 0 && text[0] == '-' {
		n, ok := natural(text[1:])
		return -int64(n), ok && n <= most
	}
	n, ok := natural(text)
	return int64(n), ok && n <= most
}

// fixed reads a number such as -12.50 of at most 18 digits. It returns those as an integer, and how many follow the point.
func fixed(text string) (digits int64, scale int, negative, ok bool) {
	negative = len(text) > 0 && text[0] == '-'
	if negative {
		text = text[1:]
	}
	for i := range len(text) {
		switch digit := text[i] - '0'; {
		case digit <= 9:
			digits = 10*digits + int64(digit)
		case text[i] == '.' && scale == 0 && i > 0 && i < len(text)-1:
			scale = len(text) - 1 - i
		default:
			return 0, 0, false, false
		}
	}
	return digits, scale, negative, len(text) > 0 && len(text)-min(1, scale) <= types.SmallDecimal
}

func decimal(t *types.Type, text string) (int64, bool) {
	n, scale, negative, ok := fixed(text)
	if !ok || scale != t.Scale || t.Precision > types.SmallDecimal {
		x, parsed, fits := types.ParseDecimal(text, t.Scale, t.Precision)
		return int64(x.Lo), parsed && fits && t.Precision <= types.SmallDecimal
	}
	if negative {
		return -n, n < powersOfTen[t.Precision]
	}
	return n, n < powersOfTen[t.Precision]
}

func double(text string) (float64, bool) {
	n, scale, negative, ok := fixed(text)
	if !ok || n >= 1<<53 {
		return types.ParseFloat(text, 64)
	}
	f := float64(n) / float64(powersOfTen[scale]) // both are exact, so the quotient is rounded correctly
	if negative {
		return -f, true
	}
	return f, true
}

// pair reads two digits. It returns a number above 9999 for anything else.
func pair(a, b byte) uint32 {
	if a-'0' > 9 || b-'0' > 9 {
		return 10_000
	}
	return 10*uint32(a-'0') + uint32(b-'0')
}

// date reads a day of the calendar such as 2025-01-31. MySQL can also store February 31.
func date(text string) (days int64, ok bool) {
	if len(text) != len("2025-01-31") || text[4] != '-' || text[7] != '-' {
		return 0, false
	}
	year, month, day := 100*pair(text[0], text[1])+pair(text[2], text[3]), pair(text[5], text[6]), pair(text[8], text[9])
	if year < 1 || year > 9999 || month < 1 || month > 12 || day < 1 || day > 28 && int(day) > types.DaysIn(int(year), int(month)) {
		return 0, false
	}
	if month <= 2 { // in a year that begins with March, the leap day is the last
		year, month = year-1, month+12
	}
	const daysTo1970 = 719_468
	return int64(365*year+year/4-year/100+year/400+(153*(month-3)+2)/5+day-1) - daysTo1970, true
}

// timestamp reads a time such as 2025-01-31 10:00:00.123.
func timestamp(t *types.Type, text string) (int64, bool) {
	const width, microDigits = len("2025-01-31 10:00:00"), 6
	if len(text) < width || text[10] != ' ' || text[13] != ':' || text[16] != ':' {
		return 0, false
	}
	days, ok := date(text[:10])
	hour, minute, second := pair(text[11], text[12]), pair(text[14], text[15]), pair(text[17], text[18])
	if !ok || hour > 23 || minute > 59 || second > 59 {
		return 0, false
	}
	micros := int64((hour*60+minute)*60+second) * 1e6
	if fraction := text[width:]; fraction != "" {
		n, ok := natural(fraction[1:])
		if !ok || fraction[0] != '.' || len(fraction) > 1+microDigits {
			return 0, false
		}
		micros += int64(n) * powersOfTen[1+microDigits-len(fraction)]
	}
	if t.Precision == microDigits {
		return days*24*60*60*1e6 + micros, true
	}
	return t.At(days, 1000*micros), t.Holds(days)
}

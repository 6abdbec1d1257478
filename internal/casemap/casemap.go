package casemap

import "unicode"

// later has the characters that have got a case after Unicode 15.
var later = &unicode.RangeTable{
	R16: []unicode.Range16{
		{Lo: 0x19b, Hi: 0x19b, Stride: 1},
		{Lo: 0x264, Hi: 0x264, Stride: 1},
		{Lo: 0x1c89, Hi: 0x1c8a, Stride: 1},
		{Lo: 0xa7cb, Hi: 0xa7cf, Stride: 1},
		{Lo: 0xa7d2, Hi: 0xa7d5, Stride: 1},
		{Lo: 0xa7da, Hi: 0xa7dc, Stride: 1},
	},
	R32: []unicode.Range32{
		{Lo: 0x10d50, Hi: 0x10d85, Stride: 1},
		{Lo: 0x16ea0, Hi: 0x16ed3, Stride: 1},
	},
}

// Upper returns the upper case of c, or c if it has none.
func Upper(c rune) rune { return unlessLater(c, unicode.ToUpper(c)) }

// Lower returns the lower case of c, or c if it has none.
func Lower(c rune) rune { return unlessLater(c, unicode.ToLower(c)) }

func unlessLater(c, converted rune) rune {
	if converted != c && c > unicode.MaxLatin1 && unicode.Is(later, c) {
		return c
	}
	return converted
}

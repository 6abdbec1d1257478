package javatext

import (
	"hash/crc32"
	"math/rand/v2"
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"
)

// The fast paths for ASCII agree with the standard library.
func TestASCIIFastPaths(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	letters := []rune("azAZ@[`{09äÄ東 ")
	for range 20_000 {
		s := make([]rune, r.IntN(20))
		for i := range s {
			s[i] = letters[r.IntN(len(letters)-r.IntN(2)*4)]
		}
		text, n := string(s), r.IntN(22)
		if Lower(text) != strings.ToLower(text) || Upper(text) != strings.ToUpper(text) {
			t.Fatalf("%q: %q, %q", text, Lower(text), Upper(text))
		}
		if want := string(s[:min(n, len(s))]); FirstRunes(text, n) != want || SkipRunes(text, n) != string(s[min(n, len(s)):]) {
			t.Fatalf("%q, %d: %q, not %q", text, n, FirstRunes(text, n), want)
		}
	}
}

func FuzzURLAndCase(f *testing.F) {
	for _, s := range []string{"https://u@[::1]:80/c/1?a=%zz&b=2?#x", "jar:file:/a!/b?c", "url:mailto:a?b", "@AZ[`az{ ABCDEFGHÄ", "AΣ\xce"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		if Lower(s) != lowerUnicode(s) || Upper(s) != upperUnicode(s) {
			t.Errorf("%q: got %q and %q", s, Lower(s), Upper(s))
		}
		var u url
		if u.parse(s) && (!strings.Contains(s, u.authority.text+u.file) || !strings.HasPrefix(u.file, u.path)) {
			t.Errorf("%q: got %+v", s, u)
		}
	})
}

func TestPlainURLsEqualOthers(t *testing.T) {
	parts, plain := []string{"", "a.b", "/", "//", "?", "q=1", "#", "@", ":", " ", "*_", "ü"}, 0
	for i := range 2 * 12 * 12 * 12 * 12 {
		s := []string{"http://", "https://"}[i%2] + parts[i/2%12] + parts[i/24%12] + parts[i/288%12] + parts[i/3456]
		var quick, general url
		if !quick.parsePlain(s) {
			continue
		}
		plain++
		if !general.parse(s) || quick != general {
			t.Fatalf("%q: got %+v, want %+v", s, quick, general)
		}
	}
	if plain == 0 {
		t.Error("no URL is plain")
	}
}

// The checksum comes from Python 3.12, which has Unicode 15. If a new Go changes it, add the characters to package casemap.
func TestCasesAreThoseOfUnicode15(t *testing.T) {
	var all []byte
	for c := range rune(unicode.MaxRune + 1) {
		if utf8.ValidRune(c) {
			all = append(all, Upper(string(c))+Lower(string(c))...)
		}
	}
	if got := crc32.ChecksumIEEE(all); got != 0x731525e3 {
		t.Errorf("the cases of all characters have the checksum %#x", got)
	}
}

package bytescan

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"
)

// randomText joins pieces, most of which are the first.
func randomText(random *rand.Rand, pieces ...string) []byte {
	var b []byte
	for n, rarity := random.IntN(200), 1+random.IntN(40); len(b) < n; {
		if random.IntN(rarity) == 0 {
			b = append(b, pieces[random.IntN(len(pieces))]...)
		} else {
			b = append(b, pieces[0]...)
		}
	}
	return b
}

// checkIndex compares both kernels with a scan of single bytes.
func checkIndex(t *testing.T, x *JSON, text []byte) {
	ok := x.Load(text)
	if words := slices.Clone(x.words); indexPortable(x.text[:(len(text)/block+1)*block], words) != ok || !slices.Equal(words, x.words) {
		t.Fatalf("%q: the kernels differ", text)
	}
	if string(x.Text()) != string(text) || *x.Bytes(len(text)) != [32]byte{} {
		t.Fatalf("%q: the copy is %q, or no zeros follow it", text, x.Text())
	}
	inside, escaped := false, false
	for i, c := range text {
		if c == '\\' && !inside {
			if ok {
				t.Fatalf("%q: the backslash at %d was accepted", text, i)
			}
			return
		}
		quote := c == '"' && !escaped
		inside, escaped = inside != quote, c == '\\' && !escaped
		bracket := !inside && strings.IndexByte("[]{}", c) >= 0
		if (x.Quote(i) == i) != quote || (x.Stop(i) == i) != (quote || c == '\\') || (x.brackets.next(i) == i) != bracket {
			t.Fatalf("%q: wrong at %d", text, i)
		}
	}
	if end := len(text); !ok || x.Byte(x.Quote(end)) != 0 || x.Byte(x.Stop(end)) != 0 {
		t.Fatalf("%q: refused, or something follows the end", text)
	}
}

var escapes = strings.NewReplacer(`"`, `\"`, `\`, `\\`, "\n", `\n`, "\r", `\r`, "\t", `\t`)

// testEscape writes the escapes of the kernels, and a mark for any other.
func testEscape(b []byte, c byte) []byte {
	if escaped := escapes.Replace(string(c)); len(escaped) > 1 {
		return append(b, escaped...)
	}
	return append(b, '<', c+'@', '>')
}

func checkQuoted(t *testing.T, s string) {
	want, plain := []byte(`x"`), len(s)
	for i, c := range []byte(s) {
		if c < ' ' || c == '"' || c == '\\' {
			want, plain = testEscape(want, c), min(plain, i)
		} else {
			want = append(want, c)
		}
	}
	for _, room := range []int{0, len(s) + QuotedRoom, 2*len(s) + QuotedRoom} {
		memory := []byte("x" + strings.Repeat("-", room+block))
		if b := AppendQuoted(memory[:1:1+room], s, testEscape); string(b) != string(want)+`"` {
			t.Fatalf("%q with room for %d bytes: got %q", s, room, b)
		}
		if strings.Trim(string(memory[1+room:]), "-") != "" {
			t.Fatalf("%q: written after the capacity", s)
		}
	}
	b := make([]byte, len(s)+1)
	if read, written := copyEscapedPortable(&b[0], s); read != plain || string(b[:written]) != s[:plain] {
		t.Fatalf("%q: the portable kernel reads %d bytes, and gives %q", s, read, b[:written])
	}
}

func checkMatch(t *testing.T, text []byte, x, y byte) {
	for i := 0; i <= len(text); i += block {
		var want [256]uint64
		for k, c := range text[i:min(i+block, len(text))] {
			want[c] |= 1 << k
		}
		if xs, ys := Match(text, i, x, y); xs != want[x] || ys != want[y] {
			t.Fatalf("%q at %d: got %x, %x", text, i, xs, ys)
		}
		if i+block <= len(text) {
			if xs, ys := matchPortable((*[block]byte)(text[i:]), x, y); xs != want[x] || ys != want[y] {
				t.Fatalf("%q at %d: the portable kernel gives %x, %x", text, i, xs, ys)
			}
		}
	}
}

func checkUTF8(t *testing.T, b []byte) {
	if got := ValidUTF8(b); got != utf8.Valid(b) {
		t.Fatalf("%q: got %v", b, got)
	}
}

func TestRandomTexts(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var x JSON
	for range 10_000 {
		checkIndex(t, &x, randomText(random, "a", `"`, `"\\"`, `"\""`, "{", "}", "[", "]", "\xfb", ";", "\x02"))
		checkIndex(t, &x, append([]byte{'"'}, randomText(random, `\\`, `\"`, "a", "{", `","`, `\`)...))
		checkQuoted(t, string(randomText(random, "a", `"`, `\`, "\x1f", "\x00", " ", "\x7f", "é", "\xa2", "\xdc")))
		checkQuoted(t, string(randomText(random, `"`, `\`, "\n", "\r", "\t", "\x19", "\x8a", "j", "\b")))
		checkMatch(t, randomText(random, "a", ",", "\x00", "\xac", "-"), ',', 0)
		b := randomText(random, "a", "é", "在", "😀", "\ud7ff", "\U0010ffff", "\u0800")
		if checkUTF8(t, b); len(b) > 0 {
			b[random.IntN(len(b))] = byte(random.Uint32())
			checkUTF8(t, b)
		}
	}
}

func TestUTF8AtTheEdgesOfChunks(t *testing.T) {
	edges := []byte{0x7f, 0x80, 0x8f, 0x90, 0x9f, 0xa0, 0xbf, 0xc0, 0xc1, 0xc2, 0xdf, 0xe0, 0xe1, 0xed, 0xef, 0xf0, 0xf1, 0xf4, 0xf5, 0xff}
	for _, at := range []int{0, 14, 29, 30, 31, 61, 62, 63, 66} {
		b := []byte(strings.Repeat("a", 70))
		for i := range 20 * 20 * 20 * 3 {
			b[at], b[at+1], b[at+2], b[at+3] = edges[i%20], edges[i/20%20], edges[i/400%20], "a\x80\xc2"[i/8000]
			checkUTF8(t, b)
			checkUTF8(t, b[:at+3])
		}
	}
}

func TestQuotedAtEveryPlaceOfAPage(t *testing.T) {
	s := strings.Repeat("a text that has é, and 40 more bytes before its only quote: \"", 140)
	for i := range len(s) - 40 {
		checkQuoted(t, s[i:i+i%40])
	}
}

func FuzzKernels(f *testing.F) {
	f.Add([]byte(`{"a":"b\\\"","c":[{"größe":"` + strings.Repeat(`\`, 70) + `"}]}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		checkIndex(t, &JSON{}, b)
		checkQuoted(t, string(b))
		checkMatch(t, b, ',', '"')
		checkUTF8(t, b)
	})
}

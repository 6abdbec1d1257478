package expr

import (
	"crypto/md5"
	"crypto/rand"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/base64"
	"encoding/hex"
	"math"
	"net/url"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/weirstream/weir/sql/expr/internal/javatext"
	"github.com/weirstream/weir/sql/types"
)

func init() {
	defineCases()
	defineParts()
	defineJoins()
	defineHashes()
	defineCodes()
}

// map1 is a function whose result is about as long as its argument.
func map1(f func(string) string) textFunc {
	return func(r *row) string {
		r.reserve(int64(len(r.text(0))))
		return f(r.text(0))
	}
}

func defineCases() {
	define("UPPER(text) first", map1(javatext.Upper))
	define("LOWER(text) first", map1(javatext.Lower))
	define("INITCAP(text) first", map1(initcap))
	define("REVERSE(text) text?", map1(reverse))
	define("CHAR_LENGTH(text) int", intFunc(func(r *row) int64 { return int64(javatext.RuneCount(r.text(0))) }))
	alias("CHARACTER_LENGTH", "CHAR_LENGTH")
	define("TRIM(word, text) varying", trimFunc("", 1, 1))
	define("TRIM(word, text, text)", textFunc(func(r *row) string {
		return trim(r.text(2), r.text(1), r.text(0) != "TRAILING", r.text(0) != "LEADING")
	}), returns(func(args []Expr) types.Type { return withNull(varying(args[2].Type()), allNotNull(args)) }))
	define("TRIM(text) varying", textFunc(func(r *row) string { return trim(r.text(0), " ", true, true) }))
	define("LTRIM(text[, text]) varying", trimFunc("LEADING", 0, 1))
	define("RTRIM(text[, text]) varying", trimFunc("TRAILING", 0, 1))
	define("BTRIM(text[, text]) text", trimFunc("BOTH", 0, 1))
}

// trimFunc trims argument x of the characters of argument set, or of blanks where there is none. side is fixed, or argument 0 says.
func trimFunc(side string, x, set int) textFunc {
	return func(r *row) string {
		s, chars := side, " "
		if s == "" {
			s = r.text(0)
		} else if set < len(r.args) {
			chars = r.text(set)
		}
		return trim(r.text(x), chars, s != "TRAILING", s != "LEADING")
	}
}

func trim(s, set string, left, right bool) string {
	if left {
		s = strings.TrimLeft(s, set)
	}
	if right {
		s = strings.TrimRight(s, set)
	}
	return s
}

// initcap makes the first letter of each word large and the others small. Only A to Z and digits make up words.
func initcap(s string) string {
	out, inside := []byte(s), false
	for i, c := range out {
		letter := c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z'
		switch {
		case letter && inside:
			out[i] = c | 0x20
		case letter:
			out[i] = c &^ 0x20
		}
		inside = letter || c >= '0' && c <= '9'
	}
	return string(out)
}

func reverse(s string) string {
	out := make([]byte, len(s))
	at := len(s)
	for i := 0; i < len(s); {
		_, n := utf8.DecodeRuneInString(s[i:])
		at -= n
		copy(out[at:], s[i:i+n])
		i += n
	}
	return string(out)
}

func defineParts() {
	whole := int64(math.MaxInt32)
	define("SUBSTRING(text, bigint) varying?", textFunc(func(r *row) string { return substring(r, r.text(0), r.int(1), whole) }))
	define("SUBSTRING(text, bigint, bigint) varying?", textFunc(func(r *row) string { return substring(r, r.text(0), r.int(1), r.int(2)) }))
	alias("SUBSTR", "SUBSTRING")
	define("LEFT(text, bigint) varying?", textFunc(func(r *row) string { return javatext.FirstRunes(r.text(0), int(max(r.int(1), 0))) }))
	define("RIGHT(text, bigint) varying?", textFunc(func(r *row) string {
		s := r.text(0)
		return javatext.SkipRunes(s, max(javatext.RuneCount(s)-int(max(r.int(1), 0)), 0))
	}))
	locate := intFunc(func(r *row) int64 {
		from := int64(1)
		if len(r.args) == 3 {
			from = r.int(2)
		}
		return find(r.text(1), r.text(0), from)
	})
	define("POSITION(text, text[, int]) int", locate)
	define("LOCATE(text, text[, int]) int", locate)
	define("INSTR(text, text[, int, int]) int", intFunc(func(r *row) int64 {
		from, nth := int64(1), int64(1)
		if len(r.args) > 2 {
			from = r.int(2)
		}
		if len(r.args) > 3 {
			nth = r.int(3)
		}
		if nth <= 0 {
			r.call.fail("", "the occurrence must be 1 or more, but is %d", nth)
		}
		if from < 0 { // instr reverses both
			r.reserve(int64(len(r.text(0)) + len(r.text(1))))
		}
		return instr(r.text(0), r.text(1), from, nth)
	}))
	define("OVERLAY(text, text, int[, int])", textFunc(func(r *row) string {
		n := int64(javatext.RuneCount(r.text(1)))
		if len(r.args) == 4 {
			n = r.int(3)
		}
		r.reserve(int64(len(r.text(0)) + len(r.text(1))))
		return overlay(r, r.text(0), r.text(1), r.int(2), n)
	}), returns(func(args []Expr) types.Type {
		a, b := args[0].Type(), args[1].Type()
		return types.Type{Kind: types.Varchar, Length: min(a.Length+b.Length, types.MaxLength), NotNull: allNotNull(args)}
	}))
	define("SPLIT_INDEX(text, text, int) text?", textFunc(func(r *row) string { return part(r, r.text(0), r.text(1), r.int(2)) }))
	define("SPLIT_INDEX(text, int, int) text?", textFunc(func(r *row) string {
		if r.int(1) < 1 || r.int(1) > 255 {
			r.setNull()
			return ""
		}
		return part(r, r.text(0), string(rune(r.int(1))), r.int(2))
	}))
	define("SPLIT(text, text) texts", textFunc(func(r *row) string {
		if len(r.text(0)) > r.uncountedBytes() {
			r.checkElements(strings.Count(r.text(0), r.text(1)) + 1)
			r.reserve(int64(len(r.text(0))))
		}
		if r.parts = r.parts[:0]; r.text(0) != "" {
			for part := range strings.SplitSeq(r.text(0), r.text(1)) {
				r.parts = append(r.parts, part)
			}
		}
		b := r.counted(len(r.parts))
		for _, part := range r.parts {
			b = appendText(b, part)
		}
		return r.finish(b)
	}))
	for name, has := range map[string]func(a, b string) bool{"STARTSWITH": strings.HasPrefix, "ENDSWITH": strings.HasSuffix} {
		define(name+"(text, text) bool", boolFunc(func(r *row) bool { return has(r.text(0), r.text(1)) }))
		define(name+"(bytes, bytes) bool", boolFunc(func(r *row) bool { return has(r.text(0), r.text(1)) }))
	}
}

// substring counts from 1; below 0 it counts from the end.
func substring(r *row, s string, from, n int64) string {
	if n < 0 || n > math.MaxInt32 || from > math.MaxInt32 {
		r.setNull()
		return ""
	}
	switch {
	case from > 0:
		from--
	case from < 0:
		from += int64(javatext.RuneCount(s))
		if from < 0 {
			return ""
		}
	}
	return javatext.FirstRunes(javatext.SkipRunes(s, int(from)), int(n))
}

// find is the place of part in s, counted in characters from 1, not before from; 0 for none.
func find(s, part string, from int64) int64 {
	if from < 1 {
		from = 1
	}
	head := javatext.FirstRunes(s, int(min(from-1, math.MaxInt32)))
	if int64(javatext.RuneCount(head)) < from-1 {
		return 0
	}
	i := strings.Index(s[len(head):], part)
	if i < 0 {
		return 0
	}
	return int64(javatext.RuneCount(s[:len(head)+i])) + 1
}

func instr(s, part string, from, nth int64) int64 {
	if from == 0 {
		return 0
	}
	if from < 0 {
		at := instr(reverse(s), reverse(part), -from, nth)
		if at == 0 {
			return 0
		}
		return int64(javatext.RuneCount(s)) + 2 - at - int64(javatext.RuneCount(part))
	}
	at := int64(0)
	for range nth {
		if at = find(s, part, from); at == 0 {
			return 0
		}
		from = at + 1
	}
	return at
}

func overlay(r *row, s, with string, from, n int64) string {
	length := int64(javatext.RuneCount(s))
	if from <= 0 || from > length {
		return s
	}
	tail := ""
	if n > 0 && from+n <= length {
		tail = javatext.SkipRunes(s, int(from-1+n))
	}
	head := javatext.FirstRunes(s, int(from-1))
	return frozen(append(append(append(r.alloc(len(head) + len(with) + len(tail))[:0], head...), with...), tail...))
}

func part(r *row, s, by string, i int64) string {
	if i < 0 || s == "" {
		r.setNull()
		return ""
	}
	if len(by) == 1 {
		head, ok := javatext.Part(s, by[0], i)
		r.null = !ok
		return head
	}
	for ; ; i-- {
		head, rest, more := cutAt(s, by)
		if i == 0 {
			return head
		}
		if !more {
			r.setNull()
			return ""
		}
		s = rest
	}
}

// cutAt cuts s at a text, or at any blank where the text is empty.
func cutAt(s, by string) (head, rest string, more bool) {
	if by != "" {
		return strings.Cut(s, by)
	}
	i := strings.IndexFunc(s, unicode.IsSpace)
	if i < 0 {
		return s, "", false
	}
	_, n := utf8.DecodeRuneInString(s[i:])
	return s[:i], s[i+n:], true
}

func defineJoins() {
	join := func(r *row) string {
		size := r.argumentBytes()
		r.reserve(size)
		out := r.alloc(int(size))[:0]
		for i := range r.args {
			out = append(out, r.text(i)...)
		}
		return frozen(out)
	}
	define("CONCAT(text, text…) text", textFunc(join))
	define("CONCAT(text) text", textFunc(join))
	define("CONCAT(bytes…) bytes", textFunc(join))
	sum := returns(func(args []Expr) types.Type {
		a, b := args[0].Type(), args[1].Type()
		t := types.Type{Kind: types.Varchar, Length: min(a.Length+b.Length, types.MaxLength), NotNull: allNotNull(args)}
		if a.IsBytes() {
			t.Kind = types.Varbinary
		}
		if a.Kind == types.Char && b.Kind == types.Char || a.Kind == types.Binary && b.Kind == types.Binary {
			t.Kind = a.Kind
		}
		return t
	})
	define("||(text, text)", textFunc(func(r *row) string {
		a, b := r.text(0), r.text(1)
		r.reserve(int64(len(a)) + int64(len(b)))
		return r.concat(a, b)
	}), sum)
	define("||(bytes, bytes)", textFunc(join), sum)
	define("CONCAT_WS(text, text…)", textFunc(func(r *row) string {
		if r.isNull(0) {
			r.setNull()
			return ""
		}
		out, separator := r.buffer(), ""
		for i := 1; i < len(r.args); i++ {
			if !r.isNull(i) {
				r.reserve(int64(len(out) + len(separator) + len(r.text(i))))
				out, separator = append(append(out, separator...), r.text(i)...), r.text(0)
			}
		}
		return r.finish(out)
	}), seesNulls, returns(func(args []Expr) types.Type { return withNull(types.Of(types.Varchar), allNotNull(args)) }))
	define("REPEAT(text, int) text", textFunc(func(r *row) string {
		n := max(r.int(1), 0)
		r.reserve(n * int64(len(r.text(0))))
		if s := r.text(0); n*int64(len(s)) <= longestShared {
			return frozen(appendRepeated(r.alloc(int(n) * len(s))[:0], s, int(n)))
		}
		return strings.Repeat(r.text(0), int(n))
	}))
	define("REPLACE(text, text, text) text", textFunc(replaceAll))
	define("TRANSLATE(text, text, text) text", prepared(translate), seesNulls)
	alias("TRANSLATE3", "TRANSLATE")
	define("LPAD(text, int, text) text", textFunc(func(r *row) string { return pad(r, true) }))
	define("RPAD(text, int, text) text", textFunc(func(r *row) string { return pad(r, false) }))
}

func replaceAll(r *row) string {
	s, old, with := r.text(0), r.text(1), r.text(2)
	i := strings.Index(s, old)
	if i < 0 {
		return s
	}
	n := replacedBytes(s, old, with)
	if old == "" {
		r.reserve(n)
		return strings.ReplaceAll(s, old, with)
	}
	b := r.bufferFor(n)
	for ; i >= 0; i = strings.Index(s, old) {
		b, s = append(append(b, s[:i]...), with...), s[i+len(old):]
	}
	return r.finish(append(b, s...))
}

func pad(r *row, left bool) string {
	s, n, with := r.text(0), r.int(1), r.text(2)
	if n < 0 || with == "" {
		r.setNull()
		return ""
	}
	s = javatext.FirstRunes(s, int(n))
	missing := int(n) - javatext.RuneCount(s)
	if missing == 0 {
		return s
	}
	each := javatext.RuneCount(with)
	times, rest := missing/each, javatext.FirstRunes(with, missing%each)
	b := r.bufferFor(int64(len(s)) + int64(times)*int64(len(with)) + int64(len(rest)))
	if left {
		return r.finish(append(append(appendRepeated(b, with, times), rest...), s...))
	}
	return r.finish(append(appendRepeated(append(b, s...), with, times), rest...))
}

func appendRepeated(b []byte, s string, times int) []byte {
	if times == 0 {
		return b
	}
	from, total := len(b), times*len(s)
	for b = append(b, s...); len(b)-from < total; {
		b = append(b, b[from:][:min(len(b)-from, total-(len(b)-from))]...)
	}
	return b
}

// translate replaces characters one by one; those without a counterpart go.
func translate(*Call, *Env) any {
	var from, to string
	var replace func(rune) rune
	return textFunc(func(r *row) string {
		if r.null = r.isNull(0); r.null {
			return ""
		}
		if r.isNull(1) {
			return r.text(0)
		}
		with := ""
		if !r.isNull(2) {
			with = r.text(2)
		}
		if replace == nil || from != r.text(1) || to != with {
			r.checkElements(max(len(r.text(1)), len(with)))
			from, to = strings.Clone(r.text(1)), strings.Clone(with)
			replace = translation([]rune(from), []rune(to))
		}
		if len(r.text(0)) > maxBuffer {
			var n int64
			for _, c := range r.text(0) {
				n += int64(max(0, utf8.RuneLen(replace(c))))
			}
			r.reserve(n)
		}
		return strings.Map(replace, r.text(0))
	})
}

func translation(from, to []rune) func(rune) rune {
	var ascii [utf8.RuneSelf]rune
	for c := range ascii {
		ascii[c] = rune(c)
	}
	others := map[rune]rune{}
	for i, c := range slices.Backward(from) { // the first counterpart of a character counts
		with := rune(-1)
		if i < len(to) {
			with = to[i]
		}
		if c < utf8.RuneSelf {
			ascii[c] = with
		} else {
			others[c] = with
		}
	}
	return func(c rune) rune {
		if c < utf8.RuneSelf {
			return ascii[c]
		}
		if with, has := others[c]; has {
			return with
		}
		return c
	}
}

type hashFunction struct {
	length int
	digits func(r *row, data []byte) string
}

func (h hashFunction) of(r *row) string { return h.digits(r, bytesOf(r.text(0))) }

func (r *row) hex(sum []byte) string {
	return frozen(javatext.AppendHex(r.alloc(2 * len(sum))[:0], sum, 'a'))
}

func defineHashes() {
	hashes := map[string]hashFunction{
		"MD5":    {32, func(r *row, b []byte) string { x := md5.Sum(b); return r.hex(x[:]) }},
		"SHA1":   {40, func(r *row, b []byte) string { x := sha1.Sum(b); return r.hex(x[:]) }},
		"SHA224": {56, func(r *row, b []byte) string { x := sha256.Sum224(b); return r.hex(x[:]) }},
		"SHA256": {64, func(r *row, b []byte) string { x := sha256.Sum256(b); return r.hex(x[:]) }},
		"SHA384": {96, func(r *row, b []byte) string { x := sha512.Sum384(b); return r.hex(x[:]) }},
		"SHA512": {128, func(r *row, b []byte) string { x := sha512.Sum512(b); return r.hex(x[:]) }},
	}
	sha2 := map[int64]hashFunction{224: hashes["SHA224"], 256: hashes["SHA256"], 384: hashes["SHA384"], 512: hashes["SHA512"]}
	for name, h := range hashes {
		define(name+"(string)", textFunc(h.of),
			returns(func(args []Expr) types.Type {
				return types.Type{Kind: types.Char, Length: h.length, NotNull: allNotNull(args)}
			}))
	}
	define("SHA2(string, int)", textFunc(func(r *row) string {
		h, ok := sha2[r.int(1)]
		if !ok {
			r.call.fail("", "there is no SHA2 of %d bits: write 224, 256, 384 or 512", r.int(1))
		}
		return h.of(r)
	}), returns(func(args []Expr) types.Type {
		return types.Type{Kind: types.Varchar, Length: 128, NotNull: allNotNull(args)}
	}))
	define("UUID()", textFunc(func(r *row) string {
		var b [16]byte
		_, _ = rand.Read(b[:]) // never fails
		b[6], b[8] = b[6]&0x0f|0x40, b[8]&0x3f|0x80
		out := hex.AppendEncode(r.buffer(), b[:4])
		for _, part := range [...][]byte{b[4:6], b[6:8], b[8:10], b[10:]} {
			out = hex.AppendEncode(append(out, '-'), part)
		}
		return r.finish(out)
	}), isVolatile, returns(func([]Expr) types.Type { return types.Type{Kind: types.Char, Length: 36, NotNull: true} }))
}

func defineCodes() {
	define("CURRENT_DATABASE() text!", prepared(func(_ *Call, env *Env) any {
		return textFunc(func(*row) string { return env.Database })
	}), isVolatile)
	define("CURRENT_CATALOG() text!", prepared(func(_ *Call, env *Env) any {
		return textFunc(func(*row) string { return env.Catalog })
	}), isVolatile)
	define("HEX(string) text", textFunc(func(r *row) string {
		return r.finish(javatext.AppendHex(r.bufferFor(2*int64(len(r.text(0)))), bytesOf(r.text(0)), 'A'))
	}))
	define("UNHEX(text) bytes?", textFunc(func(r *row) string {
		s := r.text(0)
		b, err := []byte{}, error(nil)
		if len(s)%2 == 1 { // Flink leaves the odd digit out, and keeps its byte
			_, err = hex.DecodeString("0" + s[:1])
			s = "00" + s[1:]
		}
		if err == nil {
			b, err = hex.DecodeString(s)
		}
		if err != nil {
			r.setNull()
		}
		return string(b)
	}))
	define("TO_BASE64(string) text", textFunc(func(r *row) string {
		b := r.bufferFor(int64(base64.StdEncoding.EncodedLen(len(r.text(0)))))
		return r.finish(base64.StdEncoding.AppendEncode(b, bytesOf(r.text(0))))
	}))
	define("FROM_BASE64(string) text", textFunc(func(r *row) string {
		s := r.text(0)
		b, err := base64.RawStdEncoding.DecodeString(strings.TrimRight(s, "="))
		if err != nil {
			r.call.fail("", "'%s' is not base64", shorten(s))
		}
		return string(b)
	}))
	define("ASCII(text) int", intFunc(func(r *row) int64 {
		if r.text(0) == "" {
			return 0
		}
		return int64(int8(r.text(0)[0]))
	}))
	var latin1 [256]string
	for c := range latin1 {
		latin1[c] = string(rune(c))
	}
	define("CHR(bigint) text?", textFunc(func(r *row) string {
		if r.int(0) < 0 {
			return ""
		}
		return latin1[r.int(0)&0xff]
	}))
	define("ENCODE(text, text) bytes", textFunc(func(r *row) string {
		r.reserveRecoded()
		b, ok := javatext.Encode(r.text(0), r.text(1))
		if !ok {
			r.call.fail("write 'UTF-8'", "unknown character set '%s'", shorten(r.text(1)))
		}
		return b
	}))
	define("DECODE(bytes, text) text", textFunc(func(r *row) string {
		r.reserveRecoded()
		s, ok := javatext.Decode(r.text(0), r.text(1))
		if !ok {
			r.call.fail("write 'UTF-8'", "unknown character set '%s'", shorten(r.text(1)))
		}
		return s
	}))
	define("URL_ENCODE(text) text?", textFunc(encodeURL))
	define("URL_DECODE(text) text?", textFunc(func(r *row) string {
		s, err := url.QueryUnescape(r.text(0))
		if err != nil {
			r.setNull()
		}
		return javatext.DecodeUTF8(s)
	}))
	define("PARSE_URL(text, text[, text]) text?", textFunc(parseURL))
	is := func(name string, text func(string) bool, number func(types.Type) bool) {
		define(name+"(text) bool!", boolFunc(func(r *row) bool { return !r.isNull(0) && text(r.text(0)) }), seesNulls)
		define(name+"(number) bool!", boolFunc(func(r *row) bool { return !r.isNull(0) && number(r.typeOf(0)) }), seesNulls)
	}
	is("IS_ALPHA", func(s string) bool {
		return s != "" && !strings.ContainsFunc(s, func(r rune) bool { return !unicode.IsLetter(r) })
	},
		func(types.Type) bool { return false })
	is("IS_DIGIT", func(s string) bool {
		return s != "" && !strings.ContainsFunc(s, func(r rune) bool { return !unicode.IsDigit(r) })
	},
		types.Type.IsWhole)
	is("IS_DECIMAL", func(s string) bool { _, ok := parseDouble(s); return ok }, types.Type.IsNumber)
}

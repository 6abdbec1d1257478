package expr

import (
	"unsafe"

	"github.com/weirstream/weir/sql/expr/internal/javatext"
)

// This file adapts the URL and character set functions of package javatext to SQL. Each function is called for one row:
// r.text(i) is its argument i, and setting r.null makes its result NULL. A function reserves memory before it builds a
// large result, so that a value that does not fit fails the row instead of the process. Arguments of up to maxBuffer
// bytes are too small to need that.

// parseURL is PARSE_URL(url, part[, key]). With a key, it returns that parameter of the query, and part must be QUERY.
// The result is NULL if the URL is malformed, or lacks the part or the key.
func parseURL(r *row) string {
	name := r.text(1)
	part, ok := javatext.URLPart(r.text(0), name)
	if ok && len(r.args) == 3 {
		if name != "QUERY" {
			r.null = true
			return ""
		}
		part, ok = javatext.QueryParameter(part, r.text(2))
	}
	r.null = !ok
	return part
}

// encodeURL is URL_ENCODE. It builds the result in the row's reusable buffer, which finish turns into a string.
func encodeURL(r *row) string {
	b, s := r.buffer(), r.text(0)
	if len(s) > maxBuffer {
		b = r.bufferFor(javatext.URLEncodedLen(s))
	}
	return r.finish(javatext.AppendURLEncoded(b, s))
}

// recodedGrowth estimates the bytes that ENCODE and DECODE need for each byte of input. The worst case is ENCODE of
// ASCII text to UTF-16: each byte becomes a rune (4 bytes), then a code unit (2), and then output (2). Nothing is
// reserved for the character set UTF-8, which is how strings are stored already.
const recodedGrowth = 8

// reserveRecoded reserves the memory to convert argument 0 from or to the character set in argument 1.
func (r *row) reserveRecoded() {
	if n := len(r.text(0)); n > maxBuffer && javatext.CanonicalCharset(r.text(1)) != "UTF-8" {
		r.reserve(recodedGrowth * int64(n))
	}
}

// bytesOf returns the bytes of s without copying them. The caller must not modify them.
func bytesOf(s string) []byte { return unsafe.Slice(unsafe.StringData(s), len(s)) }

package expr

import (
	"unsafe"

	"github.com/weirstream/weir/sql/expr/internal/javatext"
)

// parseURL is PARSE_URL(url, part[, key]). With a key, the only valid part is QUERY.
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

// encodeURL is URL_ENCODE. It reserves the memory of a large result first.
func encodeURL(r *row) string {
	b, s := r.buffer(), r.text(0)
	if len(s) > maxBuffer {
		b = r.bufferFor(javatext.URLEncodedLen(s))
	}
	return r.finish(javatext.AppendURLEncoded(b, s))
}

// recodedGrowth is the most memory that ENCODE and DECODE take for each byte of input, unless it is UTF-8.
const recodedGrowth = 8

// reserveRecoded reserves the memory to convert argument 0 from or to the character set in argument 1.
func (r *row) reserveRecoded() {
	if n := len(r.text(0)); n > maxBuffer && javatext.CanonicalCharset(r.text(1)) != "UTF-8" {
		r.reserve(recodedGrowth * int64(n))
	}
}

// bytesOf returns the bytes of s, which must not be modified.
func bytesOf(s string) []byte { return unsafe.Slice(unsafe.StringData(s), len(s)) }

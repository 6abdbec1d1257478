//go:build !amd64 || purego

package bytescan

import "unicode/utf8"

func (x *JSON) index(text []byte) bool { return indexPortable(x.fill(text), x.words) }

func validUTF8(b []byte) bool { return utf8.Valid(b) }

func copyPlain(out *byte, s string) (n int, ascii bool) { return copyPlainPortable(out, s) }

func match(b *[block]byte, x, y byte) (xs, ys uint64) { return matchPortable(b, x, y) }

func matchShort(text []byte, x, y byte) (xs, ys uint64) { return matchPadded(text, x, y) }

func copyEscaped(out []byte, s string) (read, written int, ascii bool) {
	read, ascii = copyPlain(&out[0], s)
	return read, read, ascii
}

//go:build !amd64 || purego

package bytescan

import "unicode/utf8"

func (x *JSON) index(text []byte) bool { return indexPortable(x.fill(text), x.words) }

func validUTF8(b []byte) bool { return utf8.Valid(b) }

func copyEscaped(out *byte, s string) (read, written int) { return copyEscapedPortable(out, s) }

func match(b *[block]byte, x, y byte) (xs, ys uint64) { return matchPortable(b, x, y) }

func matchShort(text []byte, x, y byte) (xs, ys uint64) { return matchPadded(text, x, y) }

//go:build !amd64 || purego

package bytescan

import "unicode/utf8"

func indexJSON(text []byte, words []uint64) bool { return indexPortable(text, words) }

func validUTF8(b []byte) bool { return utf8.Valid(b) }

func copyPlain(out *byte, s string) (n int, ascii bool) { return copyPlainPortable(out, s) }

func match(b *[block]byte, x, y byte) (xs, ys uint64) { return matchPortable(b, x, y) }

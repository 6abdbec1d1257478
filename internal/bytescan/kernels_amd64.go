//go:build !purego

package bytescan

import (
	"unicode/utf8"

	"golang.org/x/sys/cpu"
)

// vectors says that the processor has the instructions of the kernels. GODEBUG=cpu.avx2=off clears it.
var vectors = cpu.X86.HasAVX2 && cpu.X86.HasBMI1 && cpu.X86.HasBMI2 && cpu.X86.HasPCLMULQDQ

func indexJSON(text []byte, words []uint64) bool {
	if vectors {
		return indexAVX2(text, &words[0], len(words)/3)
	}
	return indexPortable(text, words)
}

func validUTF8(b []byte) bool {
	if vectors {
		return validAVX2(b)
	}
	return utf8.Valid(b)
}

// copyPlain continues in copyPlainPortable if the processor lacks AVX2, or if a short s is near the end of a page.
//
//go:noescape
func copyPlain(out *byte, s string) (n int, ascii bool)

//go:noescape
func indexAVX2(text []byte, words *uint64, stride int) bool

// validAVX2 needs vectorUTF8 bytes. It accepts a character that the end of b cuts off.
//
//go:noescape
func validAVX2(b []byte) bool

// match continues in matchPortable if the processor lacks AVX2.
//
//go:noescape
func match(b *[block]byte, x, y byte) (xs, ys uint64)

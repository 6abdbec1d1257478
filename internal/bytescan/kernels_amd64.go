//go:build !purego

package bytescan

import (
	"unicode/utf8"
	"unsafe"

	"golang.org/x/sys/cpu"
)

// vectors says that the processor has the instructions of the kernels. GODEBUG=cpu.avx2=off clears it.
var vectors = cpu.X86.HasAVX2 && cpu.X86.HasBMI1 && cpu.X86.HasBMI2 && cpu.X86.HasPCLMULQDQ && cpu.X86.HasPOPCNT

// wideVectors says that it also has AVX-512. Processors before VBMI2 lower their clock for that, so they do not use it.
var wideVectors = vectors && cpu.X86.HasAVX512BW && cpu.X86.HasAVX512VL && cpu.X86.HasAVX512VBMI2

func (x *JSON) index(text []byte) bool {
	switch {
	case wideVectors:
		return indexAVX512(text, &x.words[0], len(x.words)/3, unsafe.SliceData(x.text))
	case vectors:
		return indexAVX2(x.fill(text), &x.words[0], len(x.words)/3)
	}
	return indexPortable(x.fill(text), x.words)
}

// vectorUTF8 is the least length for validAVX2: one register, and the three bytes before it.
const vectorUTF8 = 32 + 3

func validUTF8(b []byte) bool {
	switch n := len(b); {
	case wideVectors && n > 0:
		return validAVX512(b)
	case vectors && n >= vectorUTF8:
		return validAVX2(b) && b[n-1] < 0xc0 && b[n-2] < 0xe0 && b[n-3] < 0xf0
	}
	return utf8.Valid(b)
}

// copyEscaped writes the inside of a JSON string, and stops at a control character other than \n, \r and \t. out needs room for
// twice s and a block. It continues in copyEscapedPortable if the processor lacks AVX2.
//
//go:noescape
func copyEscaped(out *byte, s string) (read, written int)

// expansions has a shuffle for each set of 8 bytes that get a backslash. Its input is those bytes, followed by a backslash.
var expansions = func() (shuffles [256][16]byte) { //nolint:unused // kernels_amd64.s reads it
	const backslash = 8
	for set := range shuffles {
		shuffle := shuffles[set][:0]
		for i := range byte(8) {
			if set>>i&1 != 0 {
				shuffle = append(shuffle, backslash)
			}
			shuffle = append(shuffle, i)
		}
	}
	return shuffles
}()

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

// indexAVX512 also copies text to out, fills its last block with zeros, and adds a block of them.
//
//go:noescape
func indexAVX512(text []byte, words *uint64, stride int, out *byte) bool

//go:noescape
func validAVX512(b []byte) bool

func matchShort(text []byte, x, y byte) (xs, ys uint64) {
	switch {
	case wideVectors:
		return matchAVX512(text, x, y)
	case vectors && len(text) > 0:
		return matchAVX2(text, x, y)
	}
	return matchPadded(text, x, y)
}

// matchAVX2 needs 1 to 63 bytes.
//
//go:noescape
func matchAVX2(text []byte, x, y byte) (xs, ys uint64)

//go:noescape
func matchAVX512(text []byte, x, y byte) (xs, ys uint64)

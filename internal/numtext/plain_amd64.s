//go:build !purego

#include "textflag.h"

// REPEATED defines a vector with the same 64 bits in both halves.
#define REPEATED(name, bits) \
	DATA  name+0(SB)/8, $bits; \
	DATA  name+8(SB)/8, $bits; \
	GLOBL name(SB), RODATA|NOPTR, $16

// A product with a reciprocal, shifted right, is a quotient.
REPEATED(by1e4<>, 109951163)          // 2^40 / 1e4
REPEATED(by100<>, 0x147b147b147b147b) // 2^19 / 100, in 16 bits each
REPEATED(by10<>, 0x199a199a199a199a)  // 2^16 / 10, likewise
REPEATED(times1e4<>, 10000)
REPEATED(times100<>, 0x0064006400640064)
REPEATED(times10<>, 0x000a000a000a000a)
REPEATED(zeros<>, 0x3030303030303030)

// The 16 bytes from offset n on are the shuffle that drops the first n bytes of a vector.
DATA dropping<>+0(SB)/8, $0x0706050403020100
DATA dropping<>+8(SB)/8, $0x0f0e0d0c0b0a0908
DATA dropping<>+16(SB)/8, $0x8080808080808080
GLOBL dropping<>(SB), RODATA|NOPTR, $24

// func writePlain(out *[longestPlain]byte, digits uint64, scale int) int
TEXT ·writePlain(SB), NOSPLIT, $0-32
	MOVQ out+0(FP), DI
	MOVQ digits+8(FP), BX

	// There are 16 or 17 digits. Append a zero to 16, and set CX to the number of digits before the point, which is -2 to 7.
	MOVL    $17, CX
	SUBQ    scale+16(FP), CX
	LEAQ    (BX)(BX*4), AX
	ADDQ    AX, AX
	MOVQ    $10000000000000000, DX
	CMPQ    BX, DX
	CMOVQCS AX, BX
	SBBQ    $0, CX

	// Split them into the first (R8), the next eight (SI) and the last eight (BX).
	MOVQ   $0xabcc77118461cefd, AX // 2^90 / 1e8
	MULQ   BX
	SHRQ   $26, DX
	MOVQ   DX, SI
	IMUL3Q $100000000, SI, AX
	SUBQ   AX, BX
	IMUL3Q $1441151881, SI, R8     // 2^57 / 1e8
	SHRQ   $57, R8
	IMUL3Q $100000000, R8, AX
	SUBQ   AX, SI
	ADDL   $'0', R8

	// Each step halves the groups of digits: it replaces a number by its quotient, followed by its remainder.
	VMOVQ    SI, X0
	VPINSRQ  $1, BX, X0, X0
	VPMULUDQ by1e4<>(SB), X0, X1
	VPSRLQ   $40, X1, X1
	VPMULUDQ times1e4<>(SB), X1, X2
	VPSUBQ   X2, X0, X0
	VPSLLQ   $32, X0, X0
	VPOR     X1, X0, X0

	VPMULHUW by100<>(SB), X0, X1
	VPSRLW   $3, X1, X1
	VPMULLW  times100<>(SB), X1, X2
	VPSUBW   X2, X0, X0
	VPSLLD   $16, X0, X0
	VPOR     X1, X0, X0

	VPMULHUW by10<>(SB), X0, X1
	VPMULLW  times10<>(SB), X1, X2
	VPSUBW   X2, X0, X0
	VPSLLW   $8, X0, X0
	VPOR     X1, X0, X0

	// Set BX to the number of digits without the trailing zeros.
	VPXOR     X1, X1, X1
	VPCMPGTB  X1, X0, X1
	VPMOVMSKB X1, AX
	LEAL      1(AX)(AX*1), AX // so that BSR finds a bit
	BSRL      AX, BX
	INCL      BX
	VPOR      zeros<>(SB), X0, X0

	TESTQ CX, CX
	JLE   small

	// Write all digits, and those of the fraction again after the point.
	MOVB    R8, (DI)
	VMOVDQU X0, 1(DI)
	LEAQ    dropping<>(SB), AX
	VPSHUFB -1(AX)(CX*1), X0, X0
	MOVB    $'.', (DI)(CX*1)
	VMOVDQU X0, 1(DI)(CX*1)
	INCQ    BX
	MOVQ    BX, ret+24(FP)
	RET

small:
	MOVL    $0x30302e30, (DI) // 0.00
	SUBQ    CX, DI
	MOVB    R8, 2(DI)
	VMOVDQU X0, 3(DI)
	SUBQ    CX, BX
	ADDQ    $2, BX
	MOVQ    BX, ret+24(FP)
	RET

//go:build !purego

#include "textflag.h"

// Bytes to broadcast, four of each.
#define QUOTE bytes<>+0(SB)
#define BACKSLASH bytes<>+4(SB)
#define CASE bytes<>+8(SB)
#define OPENING bytes<>+12(SB)
#define CLOSING bytes<>+16(SB)
#define CONTROL bytes<>+20(SB)
#define NIBBLE bytes<>+24(SB)
#define THIRD bytes<>+28(SB)
#define FOURTH bytes<>+32(SB)
#define HIGH bytes<>+36(SB)

DATA bytes<>+0(SB)/4, $0x22222222
DATA bytes<>+4(SB)/4, $0x5c5c5c5c
DATA bytes<>+8(SB)/4, $0x20202020
DATA bytes<>+12(SB)/4, $0x7b7b7b7b
DATA bytes<>+16(SB)/4, $0x7d7d7d7d
DATA bytes<>+20(SB)/4, $0x1f1f1f1f
DATA bytes<>+24(SB)/4, $0x0f0f0f0f
DATA bytes<>+28(SB)/4, $0x60606060
DATA bytes<>+32(SB)/4, $0x70707070
DATA bytes<>+36(SB)/4, $0x80808080
GLOBL bytes<>(SB), RODATA|NOPTR, $40

// MASK sets out to the high bits of the 64 bytes in Y2 and Y3.
#define MASK(out) \
	VPMOVMSKB Y2, out; \
	VPMOVMSKB Y3, DX;  \
	SHLQ      $32, DX; \
	ORQ       DX, out

// func indexAVX2(text []byte, words *uint64, stride int) bool
//
// It has the steps of indexPortable: R9 is carry, R10 inside, and R11 stray.
TEXT ·indexAVX2(SB), NOSPLIT, $0-41
	MOVQ         text_base+0(FP), SI
	MOVQ         text_len+8(FP), R13
	ADDQ         SI, R13
	MOVQ         words+24(FP), DI
	MOVQ         stride+32(FP), R8
	SHLQ         $3, R8
	VPBROADCASTD QUOTE, Y8
	VPBROADCASTD BACKSLASH, Y9
	VPBROADCASTD CASE, Y10
	VPBROADCASTD OPENING, Y11
	VPBROADCASTD CLOSING, Y12
	VPCMPEQB     X13, X13, X13
	XORL         R9, R9
	XORL         R10, R10
	XORL         R11, R11
	MOVQ         $0xaaaaaaaaaaaaaaaa, R12

block:
	VMOVDQU  (SI), Y0
	VMOVDQU  32(SI), Y1
	VPCMPEQB Y0, Y8, Y2
	VPCMPEQB Y1, Y8, Y3
	MASK(AX)
	VPCMPEQB Y0, Y9, Y2
	VPCMPEQB Y1, Y9, Y3
	MASK(BX)

	// Remove the escaped quotes from AX.
	ANDNQ BX, R9, CX
	LEAQ  (CX)(CX*1), DX
	ORQ   R12, DX
	SUBQ  CX, DX
	XORQ  R12, DX
	ORQ   BX, R9
	XORQ  DX, R9
	ANDNQ AX, R9, AX
	MOVQ  DX, R9
	ANDQ  BX, R9
	SHRQ  $63, R9

	// A carry-less product with ones is the parity of all lower bits.
	VMOVQ      AX, X2
	VPCLMULQDQ $0, X13, X2, X2
	VMOVQ      X2, CX
	SARQ       $63, R10
	XORQ       CX, R10
	ANDNQ      BX, R10, CX
	ORQ        CX, R11
	MOVQ       AX, (DI)
	ORQ        BX, AX
	MOVQ       AX, (DI)(R8*1)

	VPOR     Y0, Y10, Y0
	VPOR     Y1, Y10, Y1
	VPCMPEQB Y0, Y11, Y2
	VPCMPEQB Y1, Y11, Y3
	VPCMPEQB Y0, Y12, Y0
	VPCMPEQB Y1, Y12, Y1
	VPOR     Y0, Y2, Y2
	VPOR     Y1, Y3, Y3
	MASK(AX)
	ANDNQ    AX, R10, AX
	MOVQ     AX, (DI)(R8*2)

	ADDQ $8, DI
	ADDQ $64, SI
	CMPQ SI, R13
	JB   block

	MOVQ  $-1, (DI)
	MOVQ  $-1, (DI)(R8*1)
	MOVQ  $-1, (DI)(R8*2)
	TESTQ R11, R11
	SETEQ ret+40(FP)
	VZEROUPPER
	RET

// func match(b *[block]byte, x, y byte) (xs, ys uint64)
TEXT ·match(SB), NOSPLIT, $0-32
	CMPB         ·vectors(SB), $0
	JEQ          portable
	MOVQ         b+0(FP), SI
	VPBROADCASTB x+8(FP), Y8
	VPBROADCASTB y+9(FP), Y9
	VPCMPEQB     (SI), Y8, Y2
	VPCMPEQB     32(SI), Y8, Y3
	MASK(AX)
	VPCMPEQB     (SI), Y9, Y2
	VPCMPEQB     32(SI), Y9, Y3
	MASK(BX)
	MOVQ         AX, xs+16(FP)
	MOVQ         BX, ys+24(FP)
	VZEROUPPER
	RET

portable:
	JMP ·matchPortable(SB)

// PLAIN copies 32 bytes at the offset AX. It sets BX to those that JSON escapes, and DX to those that are not ASCII.
#define PLAIN \
	VMOVDQU   (SI)(AX*1), Y0; \
	VMOVDQU   Y0, (DI)(AX*1); \
	VPCMPEQB  Y0, Y8, Y1;     \
	VPCMPEQB  Y0, Y9, Y2;     \
	VPMINUB   Y0, Y10, Y3;    \
	VPCMPEQB  Y0, Y3, Y3;     \
	VPOR      Y1, Y2, Y1;     \
	VPOR      Y1, Y3, Y1;     \
	VPMOVMSKB Y1, BX;         \
	VPMOVMSKB Y0, DX

// func copyPlain(out *byte, s string) (n int, ascii bool)
TEXT ·copyPlain(SB), NOSPLIT, $0-33
	CMPB  ·vectors(SB), $0
	JEQ   portable
	MOVQ  out+0(FP), DI
	MOVQ  s_base+8(FP), SI
	MOVQ  s_len+16(FP), CX
	CMPQ  CX, $32
	JAE   start
	TESTQ CX, CX
	JEQ   portable
	MOVL  SI, AX
	ANDL  $4095, AX
	CMPL  AX, $(4096-32)
	JA    portable

start:
	VPBROADCASTD QUOTE, Y8
	VPBROADCASTD BACKSLASH, Y9
	VPBROADCASTD CONTROL, Y10
	XORL         AX, AX
	XORL         R8, R8
	SUBQ         $32, CX
	JLE          last

chunk:
	PLAIN
	TESTL BX, BX
	JNE   found
	ORL   DX, R8
	ADDQ  $32, AX
	CMPQ  AX, CX
	JLT   chunk
	MOVQ  CX, AX  // the last chunk overlaps the previous one

last:
	PLAIN
	ADDQ $32, CX
	SUBQ AX, CX
	BTSQ CX, BX  // the end of s

found:
	TZCNTQ BX, BX
	BZHIQ  BX, DX, DX
	ADDQ   BX, AX
	MOVQ   AX, n+24(FP)
	ORL    DX, R8
	SETEQ  ascii+32(FP)
	VZEROUPPER
	RET

portable:
	JMP ·copyPlainPortable(SB)

// The tables of Keiser and Lemire, "Validating UTF-8 in less than one instruction per byte". Each bit is a kind of error. A pair of
// bytes has it if it is set for both nibbles of the first byte, and for the high one of the second.
DATA firstHigh<>+0(SB)/8, $0x0202020202020202
DATA firstHigh<>+8(SB)/8, $0x4915012180808080
GLOBL firstHigh<>(SB), RODATA|NOPTR, $16
DATA firstLow<>+0(SB)/8, $0xcbcbcb8b8383a3e7
DATA firstLow<>+8(SB)/8, $0xcbcbdbcbcbcbcbcb
GLOBL firstLow<>(SB), RODATA|NOPTR, $16
DATA secondHigh<>+0(SB)/8, $0x0101010101010101
DATA secondHigh<>+8(SB)/8, $0x01010101babaaee6
GLOBL secondHigh<>(SB), RODATA|NOPTR, $16

// CHECK adds the errors of the bytes in Y0 to Y7. Y1, Y2 and Y3 have the bytes that are one, two and three places before them.
#define CHECK \
	VPSRLW   $4, Y1, Y4;  \
	VPAND    Y4, Y11, Y4; \
	VPSHUFB  Y4, Y8, Y4;  \
	VPAND    Y1, Y11, Y1; \
	VPSHUFB  Y1, Y9, Y1;  \
	VPSRLW   $4, Y0, Y0;  \
	VPAND    Y0, Y11, Y0; \
	VPSHUFB  Y0, Y10, Y0; \
	VPAND    Y4, Y1, Y1;  \
	VPAND    Y1, Y0, Y0;  \
	VPSUBUSB Y12, Y2, Y2; \
	VPSUBUSB Y13, Y3, Y3; \
	VPOR     Y2, Y3, Y2;  \
	VPAND    Y2, Y14, Y2; \
	VPXOR    Y2, Y0, Y0;  \
	VPOR     Y0, Y7, Y7

// func validAVX2(b []byte) bool
TEXT ·validAVX2(SB), NOSPLIT, $0-25
	MOVQ    b_base+0(FP), SI
	MOVQ    b_len+8(FP), CX
	LEAQ    -32(SI)(CX*1), CX // the last chunk, which overlaps the previous one
	VMOVDQU (CX), Y0
	MOVQ    SI, AX

ascii:
	VPOR      (AX), Y0, Y0
	ADDQ      $32, AX
	CMPQ      AX, CX
	JB        ascii
	VPMOVMSKB Y0, AX
	TESTL     AX, AX
	JEQ       done

	VBROADCASTI128 firstHigh<>(SB), Y8
	VBROADCASTI128 firstLow<>(SB), Y9
	VBROADCASTI128 secondHigh<>(SB), Y10
	VPBROADCASTD   NIBBLE, Y11
	VPBROADCASTD   THIRD, Y12
	VPBROADCASTD   FOURTH, Y13
	VPBROADCASTD   HIGH, Y14
	VPXOR          Y7, Y7, Y7

	// Zeros precede the first chunk.
	VMOVDQU    (SI), Y0
	VPERM2I128 $0x08, Y0, Y0, Y4
	VPALIGNR   $15, Y4, Y0, Y1
	VPALIGNR   $14, Y4, Y0, Y2
	VPALIGNR   $13, Y4, Y0, Y3
	CHECK

chunk:
	ADDQ    $32, SI
	CMPQ    SI, CX
	CMOVQHI CX, SI
	VMOVDQU (SI), Y0
	VMOVDQU -1(SI), Y1
	VMOVDQU -2(SI), Y2
	VMOVDQU -3(SI), Y3
	CHECK
	CMPQ    SI, CX
	JB      chunk
	VPTEST  Y7, Y7

done:
	SETEQ ret+24(FP)
	VZEROUPPER
	RET

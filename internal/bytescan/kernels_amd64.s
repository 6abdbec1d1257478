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
#define TO_HIGH bytes<>+32(SB) // the same bytes as FOURTH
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

// STRINGS stores the words of quotes and of stops, given the quotes of a block in AX and its backslashes in BX. It removes the
// escaped quotes first. A carry-less product with ones then gives the parity of all lower bits, which marks the strings in R10.
#define STRINGS \
	ANDNQ      BX, R9, CX;      \
	LEAQ       (CX)(CX*1), DX;  \
	ORQ        R12, DX;         \
	SUBQ       CX, DX;          \
	XORQ       R12, DX;         \
	ORQ        BX, R9;          \
	XORQ       DX, R9;          \
	ANDNQ      AX, R9, AX;      \
	MOVQ       DX, R9;          \
	ANDQ       BX, R9;          \
	SHRQ       $63, R9;         \
	VMOVQ      AX, X2;          \
	VPCLMULQDQ $0, X13, X2, X2; \
	VMOVQ      X2, CX;          \
	SARQ       $63, R10;        \
	XORQ       CX, R10;         \
	ANDNQ      BX, R10, CX;     \
	ORQ        CX, R11;         \
	MOVQ       AX, (DI);        \
	ORQ        BX, AX;          \
	MOVQ       AX, (DI)(R8*1)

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

	STRINGS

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

// func matchAVX2(text []byte, x, y byte) (xs, ys uint64)
//
// It loads the block that begins with text. If that reaches into the next page, which may not exist, it loads the block that
// ends with text, R8 bytes earlier.
TEXT ·matchAVX2(SB), NOSPLIT, $0-48
	MOVQ         text_base+0(FP), SI
	MOVQ         text_len+8(FP), CX
	XORL         R8, R8
	MOVL         $64, R9
	SUBQ         CX, R9
	MOVL         SI, AX
	ANDL         $4095, AX
	CMPL         AX, $(4096-64)
	CMOVQHI      R9, R8
	SUBQ         R8, SI
	VPBROADCASTB x+24(FP), Y8
	VPBROADCASTB y+25(FP), Y9
	VPCMPEQB     (SI), Y8, Y2
	VPCMPEQB     32(SI), Y8, Y3
	MASK(AX)
	VPCMPEQB     (SI), Y9, Y2
	VPCMPEQB     32(SI), Y9, Y3
	MASK(BX)
	SHRXQ        R8, AX, AX
	SHRXQ        R8, BX, BX
	BZHIQ        CX, AX, AX
	BZHIQ        CX, BX, BX
	MOVQ         AX, xs+32(FP)
	MOVQ         BX, ys+40(FP)
	VZEROUPPER
	RET

// The letter that escapes each of the first 16 characters, or 0.
DATA letters<>+0(SB)/8, $0
DATA letters<>+8(SB)/8, $0x00007200006e7400
GLOBL letters<>(SB), RODATA|NOPTR, $16

// EXPAND writes the first 8 bytes of x to R8, with a backslash before those that the low byte of BX marks, and advances both.
#define EXPAND(x) \
	MOVBLZX BX, AX;              \
	SHRL    $8, BX;              \
	POPCNTL AX, DX;              \
	SHLL    $4, AX;              \
	VPSHUFB (R9)(AX*1), x, x;    \
	VMOVDQU x, (R8);             \
	LEAQ    8(R8)(DX*1), R8

// func copyEscaped(out *byte, s string) (read, written int)
//
// R13 is how many bytes of s remain, and CX how many of them are in the current chunk of 32.
TEXT ·copyEscaped(SB), NOSPLIT, $0-40
	CMPB         ·vectors(SB), $0
	JEQ          portable
	MOVQ         out+0(FP), DI
	MOVQ         s_base+8(FP), SI
	MOVQ         s_len+16(FP), R13
	TESTQ        R13, R13
	JEQ          done
	VPBROADCASTD QUOTE, Y8
	VPBROADCASTD BACKSLASH, Y9
	VPBROADCASTD CONTROL, Y10

chunk:
	MOVL    $32, CX
	CMPQ    R13, CX
	CMOVQLT R13, CX
	MOVL    SI, AX
	ANDL    $4095, AX
	CMPL    AX, $(4096-32)
	JA      edge
	VMOVDQU (SI), Y0

loaded:
	VPCMPEQB  Y0, Y8, Y1
	VPCMPEQB  Y0, Y9, Y2
	VPMINUB   Y0, Y10, Y3
	VPCMPEQB  Y0, Y3, Y3 // control characters
	VPOR      Y1, Y2, Y1
	VPOR      Y1, Y3, Y1
	VPMOVMSKB Y1, BX
	BZHIQ     CX, BX, BX
	JNE       escapes
	VMOVDQU   Y0, (DI)

copied:
	ADDQ CX, DI
	ADDQ CX, SI
	SUBQ CX, R13
	JNE  chunk

done:
	SUBQ s_base+8(FP), SI
	SUBQ out+0(FP), DI
	MOVQ SI, read+24(FP)
	MOVQ DI, written+32(FP)
	VZEROUPPER
	RET

escapes:
	// Replace each control character by its letter, or by 0 if it has none. The sum has the high bit set from 16 on.
	VBROADCASTI128 letters<>(SB), Y4
	VPBROADCASTD   TO_HIGH, Y5
	VPADDUSB       Y0, Y5, Y5
	VPSHUFB        Y5, Y4, Y4
	VPBLENDVB      Y3, Y4, Y0, Y0
	VPXOR          Y4, Y4, Y4
	VPCMPEQB       Y0, Y4, Y4
	VPMOVMSKB      Y4, AX
	BZHIQ          CX, AX, AX
	JEQ            expand
	TZCNTL         AX, CX // this is the last chunk, and it ends before that character
	MOVQ           CX, R13
	BZHIQ          CX, BX, BX

expand:
	MOVQ         DI, R8
	POPCNTL      BX, AX
	ADDQ         AX, DI
	LEAQ         ·expansions(SB), R9
	VPUNPCKLQDQ  Y9, Y0, Y1
	VPUNPCKHQDQ  Y9, Y0, Y2
	VEXTRACTI128 $1, Y1, X3
	VEXTRACTI128 $1, Y2, X4
	EXPAND(X1)
	EXPAND(X2)
	EXPAND(X3)
	EXPAND(X4)
	JMP          copied

edge:
	// The next page may not exist. Load the 32 bytes that end with the chunk, and shift them by way of the output.
	VMOVDQU -32(SI)(CX*1), Y0
	VMOVDQU Y0, (DI)
	MOVQ    DI, AX
	SUBQ    CX, AX
	VMOVDQU 32(AX), Y0
	JMP     loaded

portable:
	JMP ·copyEscapedPortable(SB)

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

// LOAD sets Z0 to the block at SI, of which R13 bytes exist, or more. The others are not read, and are zero.
#define LOAD \
	MOVL       $64, AX;    \
	CMPQ       R13, AX;    \
	CMOVQLT    R13, AX;    \
	MOVQ       $-1, BX;    \
	BZHIQ      AX, BX, BX; \
	KMOVQ      BX, K1;     \
	VMOVDQU8.Z (SI), K1, Z0

// func indexAVX512(text []byte, words *uint64, stride int, out *byte) bool
TEXT ·indexAVX512(SB), NOSPLIT, $0-49
	MOVQ         text_base+0(FP), SI
	MOVQ         text_len+8(FP), R13
	MOVQ         words+24(FP), DI
	MOVQ         stride+32(FP), R8
	SHLQ         $3, R8
	MOVQ         out+40(FP), R14
	VPBROADCASTD QUOTE, Z8
	VPBROADCASTD BACKSLASH, Z9
	VPBROADCASTD CASE, Z10
	VPBROADCASTD OPENING, Z11
	VPBROADCASTD CLOSING, Z12
	VPCMPEQB     X13, X13, X13
	XORL         R9, R9
	XORL         R10, R10
	XORL         R11, R11
	MOVQ         $0xaaaaaaaaaaaaaaaa, R12

block:
	LOAD
	VMOVDQU64 Z0, (R14)
	VPCMPEQB  Z0, Z8, K2
	VPCMPEQB  Z0, Z9, K3
	KMOVQ     K2, AX
	KMOVQ     K3, BX
	STRINGS

	VPORQ    Z0, Z10, Z0
	VPCMPEQB Z0, Z11, K2
	VPCMPEQB Z0, Z12, K3
	KORQ     K2, K3, K2
	KMOVQ    K2, AX
	ANDNQ    AX, R10, AX
	MOVQ     AX, (DI)(R8*2)

	ADDQ $8, DI
	ADDQ $64, SI
	ADDQ $64, R14
	SUBQ $64, R13
	JGE  block

	VPXOR     X0, X0, X0
	VMOVDQU64 Z0, (R14)
	MOVQ      $-1, (DI)
	MOVQ      $-1, (DI)(R8*1)
	MOVQ      $-1, (DI)(R8*2)
	TESTQ     R11, R11
	SETEQ     ret+48(FP)
	VZEROUPPER
	RET

// func validAVX512(b []byte) bool
//
// It has the steps of CHECK. Z6 is the previous block. At least one zero follows b, which shows a character that is cut off.
TEXT ·validAVX512(SB), NOSPLIT, $0-25
	MOVQ            b_base+0(FP), SI
	MOVQ            b_len+8(FP), R13
	VBROADCASTI32X4 firstHigh<>(SB), Z8
	VBROADCASTI32X4 firstLow<>(SB), Z9
	VBROADCASTI32X4 secondHigh<>(SB), Z10
	VPBROADCASTD    NIBBLE, Z11
	VPBROADCASTD    THIRD, Z12
	VPBROADCASTD    FOURTH, Z13
	VPBROADCASTD    HIGH, Z14
	VPXOR           X6, X6, X6
	VPXOR           X7, X7, X7

block:
	LOAD
	VPORQ    Z0, Z6, Z4
	VPMOVB2M Z4, K2
	KORTESTQ K2, K2
	JEQ      next       // both blocks are ASCII

	VALIGNQ    $6, Z6, Z0, Z4
	VPALIGNR   $15, Z4, Z0, Z1
	VPALIGNR   $14, Z4, Z0, Z2
	VPALIGNR   $13, Z4, Z0, Z3
	VPSRLW     $4, Z1, Z4
	VPANDQ     Z4, Z11, Z4
	VPSHUFB    Z4, Z8, Z4
	VPANDQ     Z1, Z11, Z1
	VPSHUFB    Z1, Z9, Z1
	VPSRLW     $4, Z0, Z5
	VPANDQ     Z5, Z11, Z5
	VPSHUFB    Z5, Z10, Z5
	VPTERNLOGD $0x80, Z4, Z1, Z5  // Z5 & Z1 & Z4
	VPSUBUSB   Z12, Z2, Z2
	VPSUBUSB   Z13, Z3, Z3
	VPTERNLOGD $0xa8, Z14, Z3, Z2 // (Z2 | Z3) & Z14
	VPTERNLOGD $0xf6, Z5, Z2, Z7  // Z7 | (Z2 ^ Z5)

next:
	VMOVDQA64 Z0, Z6
	ADDQ      $64, SI
	SUBQ      $64, R13
	JGE       block

	VPTESTMB Z7, Z7, K2
	KORTESTQ K2, K2
	SETEQ    ret+24(FP)
	VZEROUPPER
	RET

// func matchAVX512(text []byte, x, y byte) (xs, ys uint64)
TEXT ·matchAVX512(SB), NOSPLIT, $0-48
	MOVQ         text_base+0(FP), SI
	MOVQ         text_len+8(FP), R13
	LOAD
	VPBROADCASTB x+24(FP), Z8
	VPBROADCASTB y+25(FP), Z9
	VPCMPEQB     Z0, Z8, K1, K2
	VPCMPEQB     Z0, Z9, K1, K3
	KMOVQ        K2, xs+32(FP)
	KMOVQ        K3, ys+40(FP)
	VZEROUPPER
	RET

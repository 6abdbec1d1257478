//go:build !purego

#include "textflag.h"

// func lines(address, n uintptr)
TEXT ·lines(SB), NOSPLIT, $0-16
	MOVQ address+0(FP), AX
	MOVQ n+8(FP), BX
	LEAQ -1(AX)(BX*1), BX

	// The number of rounds does not depend on the alignment, so that it is predictable.
	PREFETCHT0 (BX)

line:
	PREFETCHT0 (AX)
	ADDQ       $64, AX
	CMPQ       AX, BX
	JB         line
	RET

// func ends(texts []string, rows []int32)
TEXT ·ends(SB), NOSPLIT, $0-48
	MOVQ texts_base+0(FP), SI
	MOVQ texts_len+8(FP), DX
	MOVQ rows_base+24(FP), DI
	MOVQ rows_len+32(FP), CX

row:
	MOVL       (DI), AX
	CMPQ       AX, DX
	JAE        next
	SHLQ       $4, AX
	MOVQ       8(SI)(AX*1), BX
	MOVQ       (SI)(AX*1), AX
	SUBQ       $1, BX
	CMOVQCS    DI, AX          // an empty string may be nil, and an unmapped address costs a walk of the page table
	PREFETCHT0 (AX)
	PREFETCHT0 (AX)(BX*1)

next:
	ADDQ $4, DI
	DECQ CX
	JNE  row
	RET

//go:build !purego

#include "textflag.h"

// func lines(address, n uintptr)
TEXT ·lines(SB), NOSPLIT, $0-16
	MOVD address+0(FP), R0
	MOVD n+8(FP), R1
	ADD  R0, R1
	SUB  $1, R1
	PRFM (R1), PLDL1KEEP

line:
	PRFM (R0), PLDL1KEEP
	ADD  $64, R0
	CMP  R1, R0
	BLO  line
	RET

// func ends(texts []string, rows []int32)
TEXT ·ends(SB), NOSPLIT, $0-48
	MOVD texts_base+0(FP), R0
	MOVD texts_len+8(FP), R1
	MOVD rows_base+24(FP), R2
	MOVD rows_len+32(FP), R3

row:
	MOVWU.P 4(R2), R4
	CMP     R1, R4
	BHS     next
	ADD     R4<<4, R0, R4
	LDP     (R4), (R5, R6)
	CBZ     R6, next
	PRFM    (R5), PLDL1KEEP
	ADD     R6, R5
	SUB     $1, R5
	PRFM    (R5), PLDL1KEEP

next:
	SUB  $1, R3
	CBNZ R3, row
	RET

package match

import (
	"encoding/binary"
	"unsafe"

	"github.com/weirstream/weir/sql/exec/rowdata"
)

// A condition such as B.price < AVG(B.price) depends on the rows that a run has mapped so far. The NFA keeps one
// immutable string for each run, its memory, and this file encodes it.
//
// The memory is a list of length-prefixed parts, one register for each such read in x.registers. The register of an
// aggregate is its encoded accumulator. That of FIRST or LAST is again a list of length-prefixed parts: the first or
// last maxValues packed values of a column. A read covers a variable if it considers the rows mapped to that variable.

// splitMemory sets parts to the registers of a run's memory.
func (x *evaluator) splitMemory(memory string) {
	for i := range x.parts {
		x.parts[i], memory = cutPart(memory)
	}
}

// remember returns the memory of a run after a row has been mapped to a variable.
func (x *evaluator) remember(memory string, variable int, row *matchRow) string {
	x.load(row.Row)
	x.splitMemory(memory)
	x.buf = x.buf[:0]
	for i, r := range x.registers {
		part, added := x.parts[i], x.part[:0] // the new register is part followed by added
		switch {
		case !r.Covers(variable): // unchanged
		case r.aggs != nil:
			const withCurrentRow = true
			added = r.aggs.Append(added, x.accumulated(r, part, withCurrentRow))
			part = "" // the new accumulator replaces the old one
		case r.First && countParts(part) == r.maxValues: // the first values are complete
		default: // append the row's value, and drop the oldest one if the list is full
			if countParts(part) == r.maxValues {
				_, part = cutPart(part)
			}
			added = r.form.Append(added, &x.row, []int{r.Column}, 0)
			// Encode the value again with its length in front, in the same buffer.
			size := len(added)
			added = append(binary.AppendUvarint(added, uint64(size)), added[:size]...)
			x.part = added // keeps the grown buffer
			added = added[size:]
		}
		x.buf = append(append(binary.AppendUvarint(x.buf, uint64(len(part)+len(added))), part...), added...)
	}
	if string(x.buf) == memory { // saves an allocation
		return memory
	}
	return string(x.buf)
}

// accumulated decodes the accumulator in a register, and adds the row in x.row to it if withCurrentRow is set.
func (x *evaluator) accumulated(r *boundRead, part string, withCurrentRow bool) (accs unsafe.Pointer) {
	if part == "" {
		accs = r.aggs.NewGroup()
	} else {
		accs = r.aggs.Read(&rowdata.Decoder{Buf: []byte(part)})
	}
	if withCurrentRow {
		r.aggs.SetInput(&x.row)
		r.aggs.AddRow(accs, &x.row, 0)
	}
	return accs
}

// cutPart splits off the first length-prefixed part. An empty list has only empty parts.
func cutPart(list string) (part, rest string) {
	if list == "" {
		return "", ""
	}
	size, w := rowdata.Uvarint(list)
	return list[w : w+size], list[w+size:]
}

func countParts(list string) (n int) {
	for ; list != ""; n++ {
		_, list = cutPart(list)
	}
	return n
}

//go:build !purego

package numtext

import "golang.org/x/sys/cpu"

// vectors says that the processor has the instructions of writePlain.
var vectors = cpu.X86.HasAVX2 && cpu.X86.HasBMI1

// writePlain writes a result of Shortest that is not an integer as appendPlain does, and returns its length. It does not branch
// on the number of significant digits, which varies from value to value.
//
//go:noescape
func writePlain(out *[longestPlain]byte, digits uint64, scale int) int

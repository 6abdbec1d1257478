//go:build !amd64 || purego

package numtext

const vectors = false

func writePlain(*[longestPlain]byte, uint64, int) int {
	panic("numtext: this platform has no vector kernel")
}

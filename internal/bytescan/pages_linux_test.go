package bytescan

import (
	"os"
	"strings"
	"syscall"
	"testing"
	"unsafe"
)

// The input lies at either end of a page whose neighbours cannot be read (I2).
func TestKernelsStayWithinThePagesOfTheirInput(t *testing.T) {
	size := os.Getpagesize()
	memory, err := syscall.Mmap(-1, 0, 3*size, syscall.PROT_NONE, syscall.MAP_ANON|syscall.MAP_PRIVATE)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := syscall.Munmap(memory); err != nil {
			t.Error(err)
		}
	})
	page := memory[size : 2*size]
	if err := syscall.Mprotect(page, syscall.PROT_READ|syscall.PROT_WRITE); err != nil {
		t.Fatal(err)
	}
	copy(page, strings.Repeat("a,\"b\" and é,\n", size))
	for n := range 2 * block {
		for gap := range block + 2 {
			for _, text := range [][]byte{page[gap:][:n], page[size-gap-n:][:n]} {
				checkQuoted(t, unsafe.String(unsafe.SliceData(text), n))
				checkMatch(t, text, ',', '"')
				checkUTF8(t, text)
			}
		}
	}
}

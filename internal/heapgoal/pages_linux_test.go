package heapgoal

import (
	"bytes"
	"os"
	"syscall"
	"testing"
	"unsafe"
)

func TestKernelTakesTheAdvice(t *testing.T) {
	if !takesAdvice() {
		t.Skip("transparent huge pages are not in the mode madvise")
	}
	advised := func(huge bool) int {
		adviseHeap(huge)
		smaps, err := os.ReadFile("/proc/self/smaps")
		if err != nil {
			t.Fatal(err)
		}
		return bytes.Count(smaps, []byte(" hg "))
	}
	if with, without := advised(true), advised(false); with <= without {
		t.Errorf("%d mappings are advised, and %d after the advice is withdrawn", with, without)
	}
}

func TestOnlyDensePagesAreCollapsed(t *testing.T) {
	if !takesAdvice() || os.Getpagesize() != smallPage {
		t.Skip("transparent huge pages are not in the mode madvise, or have another size")
	}
	memory, err := syscall.Mmap(-1, 0, 2*hugePage, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_ANON|syscall.MAP_PRIVATE)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = syscall.Munmap(memory) }() // or it goes with the process
	page := memory[-uintptr(unsafe.Pointer(&memory[0]))%hugePage:]
	address := uintptr(unsafe.Pointer(&page[0]))
	for _, c := range []struct{ touched, want int }{{256, 256}, {500, 512}} {
		for i := range c.touched {
			page[i*smallPage] = 1
		}
		if collapse(address) != nil {
			t.Skip("the kernel has no huge page to give")
		}
		if got := residentPages(address); got != c.want {
			t.Errorf("%d pages were touched, and %d are resident, want %d", c.touched, got, c.want)
		}
	}
}

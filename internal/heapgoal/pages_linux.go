package heapgoal

import (
	"os"
	"strings"
	"sync"
	"syscall"
	"time"
	"unsafe"
)

// takesAdvice reports whether the machine leaves the choice to the process, and the user has not made it.
var takesAdvice = sync.OnceValue(func() bool {
	mode, _ := os.ReadFile("/sys/kernel/mm/transparent_hugepage/enabled") // only speed depends on it
	return strings.Contains(string(mode), "[madvise]") && !strings.Contains(os.Getenv("GODEBUG"), "disablethp=1")
})

// adviseHeap ignores errors, since only speed depends on it.
func adviseHeap(huge bool) {
	if !takesAdvice() {
		return
	}
	from, to := heapRegion()
	advice := uintptr(syscall.MADV_NOHUGEPAGE)
	if huge {
		advice = syscall.MADV_HUGEPAGE
	}
	_, _, _ = syscall.Syscall(syscall.SYS_MADVISE, from, to-from, advice)
}

func heapRegion() (from, to uintptr) {
	maps, _ := os.ReadFile("/proc/self/maps") // only speed depends on it
	return regionAround(string(maps), uintptr(unsafe.Pointer(unsafe.SliceData(maps))))
}

const smallPage = 4 << 10 // bytes; with another size, that of a huge page differs too

// startCollapser returns the function to call after each collection.
var startCollapser = sync.OnceValue(func() func() {
	c := &collapser{heap: heapRegion, collapse: collapse, collected: make(chan struct{}, 1), cpuTime: cpuTime}
	if takesAdvice() && os.Getpagesize() == smallPage {
		go c.run() // ends with the process
	}
	return c.wake
})

func cpuTime() time.Duration {
	var usage syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &usage) // only speed depends on it
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// collapse is collapser.collapse. Linux refuses it before version 6.1, and where the advice was withdrawn.
func collapse(address uintptr) error {
	const madviseCollapse = 25
	if residentPages(address) < hugePage/smallPage*7/8 {
		return nil
	}
	if _, _, errno := syscall.Syscall(syscall.SYS_MADVISE, address, hugePage, madviseCollapse); errno != 0 {
		return errno
	}
	return nil
}

// residentPages counts those in the huge page at an address.
func residentPages(address uintptr) (n int) {
	var pages [hugePage / smallPage]byte
	_, _, _ = syscall.Syscall(syscall.SYS_MINCORE, address, hugePage, uintptr(unsafe.Pointer(&pages))) // after an error, none counts
	for _, p := range pages {
		n += int(p & 1)
	}
	return n
}

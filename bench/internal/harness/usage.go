package harness

import (
	"fmt"
	"os"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"time"
)

func rusage() (u syscall.Rusage) {
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &u) // it fails only for wrong arguments
	return u
}

// CPUTime is the user and system time of this process so far.
func CPUTime() time.Duration {
	u := rusage()
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// CPUOf is the CPU time of the whole process during work.
func CPUOf(work func()) time.Duration {
	before := CPUTime()
	work()
	return CPUTime() - before
}

// CPUSeconds is the user and system time of another process so far. It needs Linux.
func CPUSeconds(pid int) (float64, error) {
	const userField, ticksPerSecond = 11, 100 // the fields are counted after the command's name
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return 0, err
	}
	var user, system float64
	fields := strings.Fields(string(stat[strings.LastIndexByte(string(stat), ')')+1:]))
	_, err = fmt.Sscan(strings.Join(fields[userField:], " "), &user, &system)
	return (user + system) / ticksPerSecond, err
}

// PeakResidentOf is the most bytes of another process that were resident. It needs Linux.
func PeakResidentOf(pid int) (bytes int64, err error) {
	_, err = fmt.Sscan(field(fmt.Sprintf("/proc/%d/status", pid), "VmHWM"), &bytes)
	return bytes << 10, err
}

// PeakResident is the most bytes of this process that were resident since its start, or since ResetPeak.
func PeakResident() (bytes int64) {
	if _, err := fmt.Sscan(field("/proc/self/status", "VmHWM"), &bytes); err == nil {
		return bytes << 10
	}
	if bytes = int64(rusage().Maxrss); runtime.GOOS != "darwin" {
		bytes <<= 10
	}
	return bytes
}

// ResetPeak resets PeakResident, where the kernel allows it.
func ResetPeak() { _ = os.WriteFile("/proc/self/clear_refs", []byte("5"), 0) }

// field is the value of the first line "name: value" of a file, or "".
func field(file, name string) string {
	text, _ := os.ReadFile(file) // only Linux has these files
	for line := range strings.Lines(string(text)) {
		if k, v, ok := strings.Cut(line, ":"); ok && strings.TrimSpace(k) == name {
			return strings.TrimSpace(v)
		}
	}
	return ""
}

// Share loads all cores briefly, and returns the share of them that this process got. It is 1 on a quiet machine.
func Share() float64 {
	const length = 300 * time.Millisecond
	cores, begun := runtime.GOMAXPROCS(0), time.Now()
	var all sync.WaitGroup
	cpu := CPUOf(func() {
		for range cores {
			all.Go(func() {
				for time.Since(begun) < length {
					continue
				}
			})
		}
		all.Wait()
	})
	return float64(cpu) / float64(time.Since(begun)) / float64(cores)
}

// Rounds runs the sides in turn, each after a garbage collection, so that a change of the machine's speed affects all
// alike. It returns the results of each side by round.
func Rounds[T any](rounds int, sides ...func() (T, error)) ([][]T, error) {
	results := make([][]T, len(sides))
	for range rounds {
		for i, side := range sides {
			runtime.GC()
			r, err := side()
			if err != nil {
				return nil, err
			}
			results[i] = append(results[i], r)
		}
	}
	return results, nil
}

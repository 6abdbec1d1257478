package runner

import "time"

// Usage returns the processor time of this process so far, and the most bytes of it that were resident. Each is 0 where the system
// does not tell.
func Usage() (cpu time.Duration, resident int64) { return processorTime(), peak() }

// ProcessorTime is the first result of Usage. It reads no file, so it suits short measurements.
func ProcessorTime() time.Duration { return processorTime() }

//go:build !(linux || darwin || freebsd || netbsd || openbsd)

package node

import "time"

// processTime is not known here.
func processTime() time.Duration { return 0 }

// machineMemory is not known here.
func machineMemory() (total, free int64) { return 0, 0 }

// dataLimit is not known here.
func dataLimit() int64 { return 0 }

//go:build (amd64 || arm64) && !purego

package prefetch

// lines prefetches the cache lines of n bytes.
func lines(address, n uintptr)

// ends is Strings for at least one row.
//
//go:noescape
func ends(texts []string, rows []int32)

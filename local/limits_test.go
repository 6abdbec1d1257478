package local_test

import (
	"fmt"
	"os"
	"runtime/debug"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/disk"
	"github.com/weirstream/weir/stream"
)

// largeValue stores a value for key 0, evicts it by other keys, and emits its length when it has read it again.
// With inMap the value is two entries of a map whose keys are floating-point numbers, which is evicted whole.
func largeValue(size int, inMap bool) (*stream.Job, *memory.Collector[int]) {
	job, out, keys := stream.NewJob("large"), memory.Collect[int](), make([]int, 200_000)
	for i := range len(keys) - 1 {
		keys[i] = i
	}
	in := stream.KeyBy(stream.From(job, memory.Source(keys, nil), stream.NoWatermarks[int]()), func(k *int) int { return *k })
	stream.ProcessKeyed(in, func() stream.KeyedProcessSpec[int, int, int] {
		var value state.Value[string]
		var entries state.Map[float64, string]
		set := func(c *stream.KeyedContext[int, int], v string) {
			if inMap {
				entries.Put(c, 0.5, v[:len(v)/2])
				entries.Put(c, 1.5, v[len(v)/2:])
			} else {
				value.Set(c, v)
			}
		}
		return stream.KeyedProcessSpec[int, int, int]{
			Open: func(o *stream.OpenContext) error {
				value, entries = state.NewValue[string](o, "value"), state.NewMap[float64, string](o, "entries")
				return nil
			},
			Process: func(c *stream.KeyedContext[int, int], k *int) {
				old := len(value.Get(c))
				for _, v := range entries.All(c) {
					old += len(v)
				}
				switch {
				case old > 0:
					c.Emit(old)
				case *k == 0:
					set(c, strings.Repeat("x", size))
				default:
					set(c, "small")
				}
			},
		}
	}).To(out)
	return job, out
}

// docs/operate/state-backends.md allows 1 GiB for one key and state on disk.
func TestLimitOfOneKey(t *testing.T) {
	if os.Getenv("WEIR_TEST_LIMITS") == "" {
		t.Skip("needs 6 GB of memory: make test-limits runs it")
	}
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(4 << 30))
	const encoding = 64 // bytes at most
	for _, c := range []struct {
		backend string
		inMap   bool
	}{{"runs", false}, {"pebble", false}, {"runs", true}} {
		for _, size := range []int{1<<30 - encoding, 1<<30 + 1} {
			t.Run(fmt.Sprintf("%s/map=%t/%d", c.backend, c.inMap, size), func(t *testing.T) {
				job, out := largeValue(size, c.inMap)
				_, err := local.Run(t.Context(), job, local.Config{StateBackend: c.backend, StateDir: t.TempDir(), StateMemory: disk.MinBudget})
				if size < 1<<30 && (err != nil || !slices.Equal(out.Values(), []int{size})) {
					t.Errorf("%v, %v", out.Values(), err)
				}
				if size > 1<<30 && (err == nil || !strings.Contains(err.Error(), "one key has more than 1073741824 bytes")) {
					t.Errorf("past the limit: %v", err)
				}
			})
		}
	}
}

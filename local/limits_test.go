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
func largeValue(size int) (*stream.Job, *memory.Collector[int]) {
	job, out, keys := stream.NewJob("large"), memory.Collect[int](), make([]int, 200_000)
	for i := range len(keys) - 1 {
		keys[i] = i
	}
	in := stream.KeyBy(stream.From(job, memory.Source(keys, nil), stream.NoWatermarks[int]()), func(k *int) int { return *k })
	stream.ProcessKeyed(in, func() stream.KeyedProcessSpec[int, int, int] {
		var value state.Value[string]
		return stream.KeyedProcessSpec[int, int, int]{
			Open: func(o *stream.OpenContext) error {
				value = state.NewValue[string](o, "value")
				return nil
			},
			Process: func(c *stream.KeyedContext[int, int], k *int) {
				old := value.Get(c)
				switch {
				case old != "":
					c.Emit(len(old))
				case *k == 0:
					value.Set(c, strings.Repeat("x", size))
				default:
					value.Set(c, "small")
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
	const encoding = 16 // bytes at most
	for _, backend := range []string{"runs", "pebble"} {
		for _, size := range []int{1<<30 - encoding, 1<<30 + 1} {
			t.Run(fmt.Sprint(backend, "/", size), func(t *testing.T) {
				job, out := largeValue(size)
				_, err := local.Run(t.Context(), job, local.Config{StateBackend: backend, StateDir: t.TempDir(), StateMemory: disk.MinBudget})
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

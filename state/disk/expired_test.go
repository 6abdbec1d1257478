package disk_test

import (
	"bytes"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/disk"
	"github.com/weirstream/weir/timeservice"
)

// openExpiring makes a subtask whose states live for ttl of event time, or for ever if that is 0.
func openExpiring(t *testing.T, from *state.Restore, onDisk bool, ttl time.Duration, watermark flow.Time) *task {
	key, err := codec.KeyFor[string]()
	if err != nil {
		t.Fatal(err)
	}
	s := &task{b: state.NewBackend(key, flow.KeyGroupRange{To: groups}, groups, timeservice.NewManual(0))}
	if onDisk {
		s.cold = disk.InMemory(state.NewBudget(0))
		t.Cleanup(func() { s.cold.Close() })
	}
	s.b.Cool(s.cold)
	s.b.AdvanceTo(watermark)
	if err := s.b.Restore(from, "op"); err != nil {
		t.Fatal(err)
	}
	var opts []state.Option
	if ttl > 0 {
		opts = append(opts, state.WithEventTimeTTL(state.TTL{Duration: ttl}))
	}
	s.value, s.list, s.table = state.NewValue[int64](s, "value", opts...), state.NewList[int64](s, "list", opts...), state.NewMap[string, int64](s, "map", opts...)
	if err := s.b.Err(); err != nil {
		t.Fatal(err)
	}
	return s
}

// inRuns takes an incremental checkpoint.
func inRuns(t *testing.T, old *task) *state.Restore {
	var snap state.Snapshot
	var out bytes.Buffer
	old.cold.Share(&snap, 1, 1)
	old.b.Snapshot(&snap, "op")
	if _, _, err := snap.WriteFile(&out); err != nil {
		t.Fatal(err)
	}
	file, err := state.OpenSnapshot("1", bytes.NewReader(out.Bytes()), int64(out.Len()))
	if err != nil {
		t.Fatal(err)
	}
	return &state.Restore{Files: []*state.SnapshotFile{file}}
}

// Runs still have values that had expired at the checkpoint. No restore brings them back.
func TestExpiredValuesStayAwayAfterARestore(t *testing.T) {
	const keys, ttl, watermark, lastExpired = 20, 100 * time.Millisecond, 110, 10
	old := openExpiring(t, nil, true, ttl, 0)
	for k := range keys {
		old.b.SetTimestamp(flow.Time(k))
		old.value.Set(old.at(fmt.Sprint(k)), 1)
		old.list.Append(old, 1)
		old.table.Put(old, "entry", 1)
		old.cold.MakeRoom()
	}
	old.b.AdvanceTo(watermark)
	from := inRuns(t, old)
	for _, c := range []struct {
		name      string
		ttl       time.Duration
		watermark flow.Time
		adopts    bool
	}{
		{"unchanged", ttl, watermark, true},
		{"longer time to live", time.Hour, watermark, false},
		{"no time to live", 0, watermark, false},
		{"lower watermark", ttl, flow.MinTime, false},
	} {
		for _, onDisk := range []bool{false, true} {
			t.Run(fmt.Sprint(c.name, ", on disk ", onDisk), func(t *testing.T) {
				s := openExpiring(t, from, onDisk, c.ttl, c.watermark)
				if onDisk && c.adopts && s.cold.Adopted() == 0 {
					t.Error("the runs were not adopted")
				}
				for k := range keys {
					want := "0 0 0"
					if k > lastExpired {
						want = "1 1 1"
					}
					if got := fmt.Sprint(s.value.Get(s.at(fmt.Sprint(k))), s.list.Len(s), s.table.Len(s)); got != want {
						t.Fatalf("key %d has %s, want %s", k, got, want)
					}
				}
			})
		}
	}
}

// Runs are not adopted when a time to live was removed. A long list in them is read chunk by chunk all the same.
func TestLongListInRunsIsNotReadAtOnce(t *testing.T) {
	const elements, firstAlive, ttl = 30_000, 1001, time.Minute
	old := openExpiring(t, nil, true, ttl, 0)
	var want []int64
	for i := range int64(elements) {
		old.b.SetTimestamp(flow.Time(i))
		old.list.Append(old.at("key"), i)
		want = append(want, i)
	}
	old.b.AdvanceTo(flow.Duration(ttl) + firstAlive - 1)
	s := openExpiring(t, inRuns(t, old), true, 0, 0)
	if n := s.b.Bytes(); n > 4*elements {
		t.Errorf("%d bytes are in memory", n)
	}
	if got := slices.Collect(s.list.All(s.at("key"))); !slices.Equal(got, want[firstAlive:]) {
		t.Errorf("the %d elements are not the %d that were alive", len(got), elements-firstAlive)
	}
}

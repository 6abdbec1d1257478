package disk_test

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/timeservice"
)

func keyFor[K comparable](t *testing.T) codec.Key[K] {
	key, err := codec.KeyFor[K]()
	if err != nil {
		t.Fatal(err)
	}
	return key
}

// function is a process function without states so far. A budget of 0 is the heap.
func function(t *testing.T, budget int64, clock timeservice.Clock, from *state.Restore) *task {
	f := &task{b: state.NewBackend(keyFor[string](t), all, groups, clock)}
	if budget > 0 {
		f.cold = open(t).SubtaskWith(state.NewBudget(budget))
		t.Cleanup(func() { f.cold.Close() })
		f.b.Cool(f.cold)
	}
	if err := f.b.Restore(from, "op"); err != nil {
		t.Fatal(err)
	}
	return f
}

func (t *task) reading() state.Reading { return t.cold.Readings()[0] }

// TestLongList has one key with 20 times the budget, appended in one call. It goes from disk to heap and back by snapshots, which must be the same.
func TestLongList(t *testing.T) {
	const budget, n = 256 << 10, 50_000
	element := func(i int) string { return fmt.Sprint(i, strings.Repeat("x", i%200)) }
	var from *state.Restore
	var first, file []byte
	for round, memory := range []int64{budget, 0, budget} {
		f := function(t, memory, timeservice.NewManual(0), from)
		list := state.NewList[string](f, "list")
		f.at("key")
		for i := 0; round == 0 && i < n; i++ {
			list.Append(f, element(i))
		}
		if memory > 0 && f.b.Bytes() > budget {
			t.Errorf("round %d: the rows take %d bytes", round, f.b.Bytes())
		}
		read := 0
		for e := range list.All(f.at("key")) {
			if e != element(read) {
				t.Fatalf("round %d: element %d is %q", round, read, e)
			}
			read++
		}
		if read != n || list.Len(f) != n {
			t.Fatalf("round %d: %d elements were read of %d: %v", round, read, list.Len(f), f.b.Err())
		}
		s := &state.Snapshot{}
		f.b.Snapshot(s, "op")
		if list.Clear(f.at("key")); memory > 0 && f.reading().Disk > budget/10 {
			t.Errorf("round %d: a cleared list has %+v", round, f.reading())
		}
		var out bytes.Buffer
		size, _, err := s.WriteFile(&out)
		if round == 0 {
			first = out.Bytes()
		}
		file = out.Bytes()
		opened, openErr := state.OpenSnapshot("test", bytes.NewReader(file), size)
		if err != nil || openErr != nil || !bytes.Equal(first, file) {
			t.Fatalf("round %d: the snapshot differs: %v, %v", round, err, openErr)
		}
		from = &state.Restore{Files: []*state.SnapshotFile{opened}}
	}
	file[bytes.Index(file, []byte("xxxx"))] = 'y'
	f := function(t, budget, timeservice.NewManual(0), from)
	if state.NewList[string](f, "list"); !errors.Is(f.b.Err(), state.ErrDamaged) {
		t.Errorf("a damaged list is restored with %v", f.b.Err())
	}
}

// A snapshot and an eviction encode what memory has of a list in one piece. So that part must be small at every moment, with one append for each record too.
func TestLongListHasAShortTail(t *testing.T) {
	const budget = 16 << 20
	for perRecord := 1; perRecord <= 3; perRecord++ {
		f := function(t, budget, timeservice.NewManual(0), nil)
		list := state.NewList[[16]int64](f, "list")
		for i := range 2 * budget / 128 / perRecord {
			f.at("key")
			for range perRecord {
				list.Append(f, [16]int64{})
			}
			if i%1000 == 0 && f.b.Bytes() > budget/16 {
				t.Fatalf("%d appends a record: the rows take %d bytes after %d records", perRecord, f.b.Bytes(), i)
			}
		}
	}
}

// TestHugeMap: a key that is larger than the budget must not go to the disk and back for each record.
func TestHugeMap(t *testing.T) {
	f := function(t, 1<<20, timeservice.NewManual(0), nil)
	m := state.NewMap[int64, int64](f, "map")
	const n = 50_000
	for i := range int64(n) {
		if m.Put(f.at("key"), i, i); i%100 == 99 && f.reading().DiskReads > 20 {
			t.Fatalf("after %d records: %+v", i, f.reading())
		}
	}
	if m.Len(f) != n || f.reading().DiskReads == 0 {
		t.Errorf("%d entries, %+v", m.Len(f), f.reading())
	}
}

// TestExpiryKeepsUp has ever new keys and no watermark. The disk must have about those that are alive.
func TestExpiryKeepsUp(t *testing.T) {
	clock := timeservice.NewManual(0)
	f := function(t, 128<<10, clock, nil)
	v := state.NewValue[[8]int64](f, "value", state.WithTTL(state.TTL{Duration: 4 * time.Second}))
	for i := range flow.Time(60_000) {
		clock.Set(i)
		v.Set(f.at(fmt.Sprint(int64(i))), [8]int64{})
		f.cold.MakeRoom()
	}
	const alive = 4000 * 100 // bytes
	if r := f.reading(); r.Disk > 4*alive || r.Disk == 0 {
		t.Errorf("%+v", r)
	}
}

// sameOrder fires timers of these keys from the heap and from the disk.
func sameOrder[K comparable](t *testing.T, keys ...K) {
	key, ns := keyFor[K](t), keyFor[int16](t)
	onDisk := open(t).SubtaskWith(state.NewBudget(0))
	defer onDisk.Close()
	var fired [2][]string
	for i, cold := range []*state.Cold{nil, onDisk} {
		ts := timeservice.NewTimers(key.Compare, ns.Compare)
		state.CoolTimers(cold, "op", "timers", ts, timeservice.TimerCodec[K, int16]{Key: key.Codec, NS: ns.Codec, Hash: key.Hash})
		for _, at := range []flow.Time{5, flow.MaxTime, -5, 5} {
			for _, k := range keys {
				for _, n := range []int16{256, -1, 1} {
					ts.Register(at, key.Hash(&k), k, n)
				}
			}
		}
		for tm, ok := ts.PopLast(); ok; tm, ok = ts.PopLast() {
			fired[i] = append(fired[i], fmt.Sprint(tm, ts.Len()))
		}
	}
	if !slices.Equal(fired[0], fired[1]) || onDisk.Readings()[0].DiskReads == 0 {
		t.Errorf("from the heap\n%q\nfrom the disk\n%q", fired[0], fired[1])
	}
}

func TestTimersFireInTheSameOrder(t *testing.T) {
	type pair struct {
		S string
		N int32
	}
	sameOrder(t, 1, -1, 256, math.MinInt, 0)
	sameOrder[uint16](t, 256, 1, 65535)
	sameOrder(t, true, false)
	sameOrder(t, 1.5, 0, math.Copysign(0, -1), -2, -1, math.NaN(), math.Inf(-1))
	sameOrder(t, "b", "", "a\x00", "a", "a\x00\x00", "a\x01", "aa")
	sameOrder(t, pair{"b", 1}, pair{"aa", 2}, pair{"b", 256}, pair{"", -1})
}

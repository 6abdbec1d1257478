package keyed_test

import (
	"bytes"
	"cmp"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/disk"
	"github.com/weirstream/weir/state/keyed"
	"github.com/weirstream/weir/timeservice"
)

const keyGroups = 32

// timerTask is the timers of one subtask.
type timerTask struct {
	*timeservice.Timers[int64, struct{}]
	store *keyed.Store
	cold  *state.Cold
}

// countedKeys counts the keys that are decoded.
type countedKeys struct {
	flow.Codec[int64]
	reads *int
}

func (c countedKeys) Read(buf []byte, k *int64) ([]byte, error) {
	*c.reads++
	return c.Codec.Read(buf, k)
}

// timerJob is all subtasks.
type timerJob struct {
	t       *testing.T
	key     codec.Key[int64]
	tasks   []timerTask
	decoded int // by the last rescale
}

func newTimerJob(t *testing.T) *timerJob {
	j := &timerJob{t: t}
	key, err := codec.KeyFor[int64]()
	j.must(err)
	j.key, j.key.Codec = key, countedKeys{key.Codec, &j.decoded}
	return j
}

func (j *timerJob) must(err error) {
	if j.t.Helper(); err != nil {
		j.t.Fatal(err)
	}
}

func (j *timerJob) of(key int64) (timerTask, uint64) {
	hash := j.key.Hash(&key)
	return j.tasks[flow.SubtaskOf(flow.KeyGroup(hash, keyGroups), len(j.tasks), keyGroups)], hash
}

// rescale goes on from a checkpoint, with a subtask for each budget.
func (j *timerJob) rescale(incremental bool, budgets []int64) {
	from := new(state.Restore)
	for _, task := range j.tasks {
		var snap state.Snapshot
		var out bytes.Buffer
		if incremental {
			task.cold.Share(&snap, 1, 1)
		}
		j.must(task.store.Snapshot(&snap))
		size, _, err := snap.WriteFile(&out)
		j.must(cmp.Or(err, task.cold.Close()))
		f, err := state.OpenSnapshot("checkpoint", bytes.NewReader(out.Bytes()), size)
		j.must(err)
		from.Files = append(from.Files, f)
	}
	j.tasks, j.decoded = nil, 0
	for i, budget := range budgets {
		cold := disk.InMemory(state.NewBudget(budget))
		store := keyed.NewStore(keyed.Config{Operator: "op", Groups: flow.Range(i, len(budgets), keyGroups), MaxGroups: keyGroups, Restore: from, Cold: cold})
		timers, err := keyed.OpenTimers(store, "timers", j.key)
		j.must(err)
		j.tasks = append(j.tasks, timerTask{timers, store, cold})
	}
}

func TestRescaleDecodesNoTimers(t *testing.T) {
	const timers = 2000
	j := newTimerJob(t)
	j.rescale(true, []int64{0})
	for key := range int64(timers) {
		task, hash := j.of(key)
		task.Register(flow.Time(key%100), hash, key, struct{}{})
	}
	for _, parallelism := range []int{2, 3, 3, 1, 4, 8, 32} {
		copies := parallelism == 32 // too many timers of others have piled up
		j.rescale(true, make([]int64, parallelism))
		n := 0
		for _, task := range j.tasks {
			n += task.Len()
		}
		if n != timers || (j.decoded > 0) != copies {
			t.Fatalf("parallelism %d has %d timers, and has decoded %d", parallelism, n, j.decoded)
		}
	}
}

// Timers live through many rescales. One that a subtask has deleted or fired must not come back from the runs that another has adopted too.
func TestRescaledTimersAgainstModel(t *testing.T) {
	type timer [2]int64 // time, key
	compare := func(a, b timer) int { return slices.Compare(a[:], b[:]) }
	for seed := range uint64(8) {
		rng, j, model := rand.New(rand.NewPCG(seed, 1)), newTimerJob(t), map[timer]bool{}
		for now := int64(0); now < 100; now++ {
			if now%4 == 0 {
				budgets := make([]int64, []int{1, 1, 2, 2, 3, 4, 5, 20}[rng.IntN(8)])
				for i := range budgets {
					budgets[i] = []int64{0, 0, 16 << 10, 1 << 30}[rng.IntN(4)]
				}
				j.rescale(rng.IntN(8) > 0, budgets)
			}
			for range rng.IntN(200) {
				tm, register := timer{now + rng.Int64N(30), rng.Int64N(100)}, rng.IntN(3) > 0
				task, hash := j.of(tm[1])
				change := task.Delete
				if register {
					change = task.Register
				}
				if changed := change(flow.Time(tm[0]), hash, tm[1], struct{}{}); changed != (model[tm] != register) {
					t.Fatalf("seed %d: timer %v was there: %v, registered: %v, changed: %v", seed, tm, model[tm], register, changed)
				}
				if model[tm] = true; !register {
					delete(model, tm)
				}
				task.store.Trim()
			}
			all, left := slices.SortedFunc(maps.Keys(model), compare), 0
			for _, want := range slices.DeleteFunc(all, func(tm timer) bool { return tm[0] > now }) {
				task, _ := j.of(want[1])
				if got, ok := task.PopDue(flow.Time(now)); !ok || want != (timer{int64(got.Time), got.Key}) {
					t.Fatalf("seed %d: %v fires (%v), want %v", seed, got, ok, want)
				}
				delete(model, want)
			}
			for _, task := range j.tasks {
				left += task.Len()
			}
			if left != len(model) {
				t.Fatalf("seed %d: %d timers at %d, want %d", seed, left, now, len(model))
			}
		}
	}
}

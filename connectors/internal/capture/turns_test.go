package capture

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

func TestNextSnapshot(t *testing.T) {
	large, blocked := new(int64(2*smallTable)), snapshotWait{retryAt: 11}
	for name, c := range map[string]struct {
		pending []Snapshot
		turns   turns
		want    int
	}{
		"in order":                   {[]Snapshot{{Table: "a", Estimate: large}, {Table: "b"}}, turns{All: true}, 0},
		"past a blocked one":         {[]Snapshot{{Table: "a", Wait: blocked}, {Table: "b", Estimate: large}}, turns{All: true}, 1},
		"past one that is not due":   {[]Snapshot{{Table: "a", NotBefore: 101}, {Table: "b"}}, turns{All: true}, 1},
		"not past its own table":     {[]Snapshot{{Table: "a", Wait: blocked}, {Table: "a", Partition: 7}}, turns{All: true}, -1},
		"a small one goes ahead":     {[]Snapshot{{Table: "a", Paused: true}, {Table: "b", Estimate: large}, {Table: "c"}}, turns{All: true}, 2},
		"a large one does not":       {[]Snapshot{{Table: "a", Paused: true}, {Table: "b", Estimate: large}}, turns{All: true}, 0},
		"an open one goes ahead":     {[]Snapshot{{Table: "a", Paused: true}, {Table: "b", Paused: true, Open: true}}, turns{All: true}, 1},
		"the log has its turn":       {[]Snapshot{{Table: "a"}}, turns{All: true, ResumeAt: Place{Offset: 101}}, -1},
		"without turns, only first":  {[]Snapshot{{Table: "a", NotBefore: 101}, {Table: "b"}}, turns{}, -1},
		"without turns, before log":  {[]Snapshot{{Table: "a"}}, turns{ResumeAt: Place{Offset: 101}}, 0},
		"only those that yield pass": {[]Snapshot{{Table: "a", Yields: true, Wait: blocked}, {Table: "b"}}, turns{}, -1},
	} {
		if got := c.turns.next(&Position{LSN: 100, Snapshots: c.pending}, 10); got != c.want {
			t.Errorf("%s: got %d, want %d", name, got, c.want)
		}
	}
}

// All snapshots end, in each table's order, although one table stays locked until the others have ended.
func TestTurnsEndEverySnapshot(t *testing.T) {
	for seed := range uint64(200) {
		rng, schedule := rand.New(rand.NewPCG(seed, 0)), newTurns(true, time.Second)
		var at Position
		left := map[uint64]int{} // turns, by Partition, which numbers the snapshots here
		for n := range uint64(12) {
			at.Schedule(Snapshot{Table: fmt.Sprint(rng.IntN(5)), Partition: n, NotBefore: rng.Uint64N(9), Estimate: new(rng.Int64N(3 * smallTable))})
			left[n] = 1 + rng.IntN(4)
		}
		last := map[string]uint64{}
		for now := int64(0); len(at.Snapshots) > 0; now, at.LSN = now+int64(firstRetry), at.LSN+1 {
			if now > int64(10*time.Minute) {
				t.Fatalf("seed %d: %+v never end", seed, at.Snapshots)
			}
			i := schedule.next(&at, now)
			if i < 0 {
				continue
			}
			if at.Snapshots[i].Table == "0" && slices.ContainsFunc(at.Snapshots, func(s Snapshot) bool { return s.Table != "0" }) {
				at.Change(i, func(s *Snapshot) { s.block("a lock", seed%2 == 0, now) })
				now -= int64(firstRetry) // that takes no turn
				continue
			}
			at.bringForward(i)
			s := &at.Snapshots[0]
			if s.Partition < last[s.Table] || !at.isDue(s) {
				t.Fatalf("seed %d: %+v is read too early or too late", seed, *s)
			}
			s.Paused, last[s.Table] = true, s.Partition
			left[s.Partition]--
			if left[s.Partition] == 0 {
				at.Snapshots = at.Snapshots[1:]
			}
		}
	}
}

func TestBlockedSnapshotIsReportedOnce(t *testing.T) {
	at := Position{Snapshots: []Snapshot{{Table: "1"}}, Captured: map[string]*Table{"1": {QualifiedName: QualifiedName{"s", "t"}}}}
	s := &at.Snapshots[0]
	for second, want := range []bool{false, false, true, false} {
		if got := s.block("a lock", false, int64(second)*int64(time.Second)); got != want {
			t.Errorf("after %d s, block reports %v", second, got)
		}
	}
	if got := at.waits(); !slices.Equal(got, []string{"the snapshot of s.t waits for a lock"}) {
		t.Errorf("the waits are %q", got)
	}
	s.unblock()
	if at.waits() != nil {
		t.Errorf("%q remain", at.waits())
	}
}

package sim

import (
	"flag"
	"io"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
)

var (
	seed  = flag.Uint64("seed", 0, "run this seed only, and print its trace")
	seeds = flag.Uint64("seeds", 40, "run so many seeds")
	first = flag.Uint64("first", 1, "the first of them")
	only  = flag.Bool("damage", false, "skip the seeds without damaged files")
)

// found are seeds that have found a bug: checkpoints that an old leader deleted under its successor (91), a slot that came
// back to life while its TaskManager was being restarted (138), a source that was restored before its first look (314), slots
// that were given to a master that had just failed (5039), a slot that the master before had released (5380), one that was
// started for a master that was gone (10167); clocks that were set: deadlines that passed hours late (5076) or at once
// (5239), a source that nobody polled any more (5311); a slot whose release was lost (1011); one that a worker process had lost (1085);
// messages for a slot in a worker process that went to the place before (1473); the stored watermark of one forward edge,
// which a rescale applied to all producers (2000); a slot that a stopping TaskManager started (3120); a checkpoint that was
// recorded without an answer and then missing from a stale listing (12704, 29224), or recorded for a master that had died (22350); a
// rescale that aborted the last checkpoint (21705); a slot whose end was reported only to the previous master (29155); a new
// term that a worker's actor missed because it was killed (40593); a master that died just after its job had ended (6122); a backup
// from between a failure and the completion of a checkpoint (706984); a delayed release for a slot whose worker process had died (1601361);
// a checkpoint that completed after its job was cancelled (2001146).
var found = []uint64{
	91, 138, 314, 5039, 5380, 10167, 5076, 5239, 5311, 1011, 1085, 1473, 429, 2000, 3120, 12704, 22350, 29224, 21705, 29155,
	40593, 6122, 706984, 1601361, 2001146,
}

// TestSeeds runs whole clusters under many seeds: every one has to finish its job with the output of a plain loop.
func TestSeeds(t *testing.T) {
	if *seed != 0 {
		r, err := Run(*seed, os.Stdout)
		t.Log(r)
		if err != nil {
			t.Fatal(err)
		}
		return
	}
	if testing.Short() {
		*seeds = min(*seeds, 3)
	}
	var restarts, checkpoints, faults, replays, adoptions int
	kinds, outcomes := map[string]int{}, map[string]int{}
	rescales := Rescales{Struck: map[string]int{}}
	var all []uint64
	for n := *first; len(all) < int(*seeds); n++ {
		if !*only || damageOf(n) {
			all = append(all, n)
		}
	}
	if !*only {
		all = append(all, found...)
	}
	if testing.Short() {
		all = append(all, 33, 34, 35) // the first with damage
	}
	for _, n := range all {
		r, err := Run(n, nil)
		if err != nil {
			t.Errorf("%v\n%v", err, r)
		}
		restarts, checkpoints, faults = restarts+r.Status.Restarts, checkpoints+int(r.Status.Completed), faults+r.Faults
		rescales.add(r.Rescales)
		if r.Outcome != "" {
			outcomes[r.Outcome]++
		}
		replays, adoptions = replays+r.Replays, adoptions+r.Adoptions
		for kind, n := range r.Kinds {
			kinds[kind] += n
		}
	}
	logCounts(t, "fault", kinds)
	logCounts(t, "outcome", outcomes)
	t.Logf("%d adoptions", adoptions)
	if *seeds >= 40 && adoptions == 0 {
		t.Error("no running job was adopted")
	}
	t.Logf("%d seeds: %d faults, %d restarts, %d checkpoints, %d restores of in-flight data", *seeds, faults, restarts, checkpoints, replays)
	if *seeds >= 40 && replays == 0 {
		t.Error("no unaligned checkpoint with in-flight data was restored")
	}
	rescales.check(t, *seeds)
	if *seeds >= 10 && (restarts == 0 || checkpoints == 0 || faults == 0) {
		t.Errorf("nothing was disturbed: %d faults, %d restarts, %d checkpoints", faults, restarts, checkpoints)
	}
}

// logCounts logs a line for each count, so that those of several processes can be summed.
func logCounts(t *testing.T, what string, counts map[string]int) {
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		t.Logf("count|%s: %s|%d", what, name, counts[name])
	}
}

// TestSeedRepeats runs seeds twice: the trace must be the same (I2), and another seed's must not.
func TestSeedRepeats(t *testing.T) {
	if *seed != 0 {
		t.Skip("one seed is looked at")
	}
	hashes, all := map[uint64]uint64{}, []uint64{1, 810, 2, 3, 4, 5, 6} // 810 has damage, an operator, and state on disk
	if testing.Short() {
		all = all[:2]
	}
	for _, n := range all {
		var first, second strings.Builder
		a, _ := Run(n, &first) // whether it is right is TestSeeds' question
		b, _ := Run(n, io.Writer(&second))
		if a.Hash != b.Hash {
			t.Errorf("seed %d has two traces, %016x and %016x; they part at\n%s", n, a.Hash, b.Hash, parting(first.String(), second.String()))
		}
		if other, taken := hashes[a.Hash]; taken {
			t.Errorf("seeds %d and %d have the same trace %016x", other, n, a.Hash)
		}
		hashes[a.Hash] = n
	}
}

// parting is where two traces begin to differ.
func parting(a, b string) string {
	x, y := strings.Split(a, "\n"), strings.Split(b, "\n")
	for i := range min(len(x), len(y)) {
		if x[i] != y[i] {
			return x[i] + "\n" + y[i]
		}
	}
	return "no line that is printed"
}

// TestCompareFinds makes sure that a wrong output is seen.
func TestCompareFinds(t *testing.T) {
	want := []string{"b", "a", "a"}
	for _, c := range []struct {
		got  []string
		says string
	}{
		{[]string{"a", "b"}, "a is missing"},
		{[]string{"a", "a", "b", "b"}, "b is 1 times too many"},
		{[]string{"a", "a", "c"}, "b is missing; c is 1 times too many"},
	} {
		if err := compare("x", c.got, append([]string(nil), want...)); err == nil || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%v: %v, want %q", c.got, err, c.says)
		}
	}
	if err := compare("x", []string{"a", "a", "b"}, want); err != nil {
		t.Error(err)
	}
}

package join

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/exec/internal/exectest"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/internal/rowstore"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/state/keyed"
)

// TinyPages makes a side of four rows move to pages of three, until the test ends.
func TinyPages(t *testing.T) {
	rows, split := pageRows, pagingThreshold
	pageRows, pagingThreshold = 3, func(s *keyed.Store) int {
		if !s.Budgeted() {
			return split(s)
		}
		return 200
	}
	t.Cleanup(func() { pageRows, pagingThreshold = rows, split })
}

// pagedJoin opens joins, and remembers the latest one.
type pagedJoin struct {
	spec opspec.JoinSpec
	last *symmetricJoin
}

func (p *pagedJoin) new() operators.Operator {
	p.last = New(p.spec).(*symmetricJoin)
	return exectest.InBatches(exectest.JoinByRow(p.last, p.spec.Kind))
}

func (p *pagedJoin) entries() int {
	return p.last.pages.pages.Rows.Count() + p.last.pages.index.Rows.Count()
}

// Pages do not change the output, across restores of each kind, onto the heap, and with a different append-only side.
func TestJoinPagesChangeNothing(t *testing.T) {
	TinyPages(t)
	for kind := opspec.Inner; kind <= opspec.FullOuter; kind++ {
		for _, shape := range []string{"keys", "condition", "ttl", "append-only"} {
			if testing.Short() && kind != opspec.FullOuter {
				continue
			}
			t.Run(fmt.Sprint(kind, "/", shape), func(t *testing.T) {
				rng, p := rand.New(rand.NewPCG(uint64(kind), 11)), &pagedJoin{spec: exectest.JoinOf(kind)}
				row := func() string { return fmt.Sprintf("%d %d %c", rng.IntN(8)/7, rng.IntN(12), 'a'+rng.IntN(2)) }
				script := exectest.Interleaved(exectest.Churn(rng, 0, 200, row), exectest.Churn(rng, 1, 120, row))
				switch shape {
				case "condition":
					p.spec.Condition = near(1, 4, new(int))
				case "ttl":
					p.spec.Left.TTL, p.spec.Right.TTL = 1200, 400
					script = exectest.EveryTenth(script, func(i int) []ot.Event { return []ot.Event{ot.Clock(flow.Time(10_000 + 30*i))} })
				}
				const every = 13
				want, _ := exectest.Play(t, p.new, script, every)
				var got []exectest.Change
				s, round, most := ot.Setup{New: p.new, Start: 10_000, Kept: true}, 0, 0
				for events := range slices.Chunk(script, every) {
					s.Disk, s.Incremental, s.Native = round%5 != 3, round%5 < 2, round%5 == 2
					p.spec.Left.AppendOnly = shape == "append-only" && round%2 == 0
					h := ot.Open(t, s)
					h.Do(events...)
					most = max(most, p.entries())
					round = round + 1
					s.Restore, s.Start = []*ot.Snapshot{h.Snapshot()}, h.Now()
					got = append(got, ot.Take[exectest.Change](h, 0)...)
				}
				if most < 5 || !slices.Equal(got, want) {
					t.Fatalf("%d changes, want %d; at most %d pages and index entries", len(got), len(want), most)
				}
				if shape == "ttl" {
					ot.Open(t, s).Do(ot.Clock(1 << 40))
					if p.entries() != 0 || p.last.table.Rows.Count() != 0 {
						t.Errorf("%d pages and index entries, and %d keys, have not expired", p.entries(), p.last.table.Rows.Count())
					}
				}
			})
		}
	}
}

func TestVerifyWithJoinPages(t *testing.T) {
	if testing.Short() {
		t.Skip("it repeats other tests")
	}
	TinyPages(t)
	t.Run("join", TestJoin)
	t.Run("ttl", TestJoinTimeToLive)
}

// One side of one key is many times the budget. Its rows are inserted, joined after a restore, and retracted in another
// order.
func TestJoinSideLargerThanMemory(t *testing.T) {
	const memory, together = 1 << 20, 500
	const rows = 15_000
	if testing.Short() {
		t.Skip("it reads and writes many pages")
	}
	p, text := &pagedJoin{spec: exectest.JoinOf(opspec.LeftOuter)}, strings.Repeat("x", 300)
	s := ot.Setup{New: p.new, Disk: true, Incremental: true, Kept: true, Memory: memory}
	h := ot.Open(t, s)
	feedAll := func(op func(string) exectest.Change, step int) (changes int) {
		for from := 0; from < rows; from += together {
			var batch []exectest.Change
			for i := from; i < from+together; i++ {
				batch = append(batch, op(fmt.Sprintf("7 %d %s", i*step%rows, text)))
			}
			h.Do(ot.Record(0, batch, 0))
			changes += len(ot.Take[exectest.Change](h, 0))
			if v := p.last.table.Find(p.last.batchKeys.Keys[0]); v != nil && v.sides[0].Len()*len(text) > memory/2 {
				t.Fatalf("the key's own value has %d rows", v.sides[0].Len())
			}
		}
		return changes
	}
	feedAll(exectest.Inserted, 1)
	h = exectest.Restart(t, h, s)
	h.Do(exectest.OneRow(1, "7 0 y"))
	if got := len(ot.Take[exectest.Change](h, 0)); got != 2*rows {
		t.Errorf("a right row gave %d changes, want %d", got, 2*rows)
	}
	if cached := p.last.pages.pages.Rows.Len() * pageBytes; cached > 3*memory/2 {
		t.Errorf("%d bytes of pages are in memory", cached)
	}
	visits := p.last.side[0].layout.Visits
	const prime = 7919
	if got := feedAll(exectest.Deleted, prime); got != rows || p.entries() != 0 {
		t.Errorf("%d retractions, want %d; %d pages and index entries are left", got, rows, p.entries())
	}
	if each := (p.last.side[0].layout.Visits - visits) / rows; each > 2*pageRows {
		t.Errorf("a retraction visits %d rows", each)
	}
}

// Checkpoints depend on both hashes.
func TestPageHashesAreFrozen(t *testing.T) {
	l := rowstore.NewLayout(rowdata.FormOf(exectest.JoinTypes...), 1)
	r, key := l.NullRow(), "key\x00\x00\x00\x00\x00\x00\x00\x03"
	*r.Text(0) = "text"
	if got := fmt.Sprintf("%x %x", opstate.PageHash(&key), l.IndexHash(r)); got != "c16bb3a6df21bf4b 7c72368e" {
		t.Errorf("the hashes are %s", got)
	}
}

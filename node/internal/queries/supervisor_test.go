package queries

import (
	"errors"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/internal/scratch"
)

const mib = 1 << 20

func newSupervisor(t *testing.T) *Supervisor {
	return New(Config{
		Memory: 64 * mib, Disk: 4 * mib, QueueTime: time.Minute, Dir: t.TempDir(), Log: slog.New(slog.DiscardHandler),
		Fits: func(int64) bool { return true }, Spawn: func(actors.Query) func() { return func() {} },
	})
}

// holding begins a query with one operator that holds so many bytes.
func holding(t *testing.T, s *Supervisor, bytes int64) (*Query, *scratch.Space) {
	t.Helper()
	q, err := s.Begin(t.Context(), Statement{})
	if err != nil {
		t.Fatal(err)
	}
	space := q.Pool().Open(func(error) {}, nil)
	t.Cleanup(func() { _ = space.Close() })
	space.Take(bytes)
	return q, space
}

func expectEnd(t *testing.T, q *Query, want error) {
	t.Helper()
	if err := q.End(nil); !errors.Is(err, want) {
		t.Errorf("query %d has ended with %v, want %v", q.id, err, want)
	}
}

func TestOnlyTheLargestQueryPaysForTheBudget(t *testing.T) {
	s := newSupervisor(t)
	small, space := holding(t, s, mib)
	large, _ := holding(t, s, 50*mib)
	space.Take(20 * mib)
	space.Take(mib) // the large one has not released its memory yet
	expectEnd(t, large, ErrMemory)
	expectEnd(t, small, nil)
}

func TestALargeValueIsRefusedBeforeItIsBuilt(t *testing.T) {
	s := newSupervisor(t)
	q, _ := holding(t, s, 0)
	hold := q.Pool().Holder()
	if err := errors.Join(hold(40*mib), hold(40*mib)); err != nil {
		t.Errorf("a buffer that is used again: %v", err)
	}
	if err := hold(65 * mib); !errors.Is(err, ErrMemory) {
		t.Errorf("a buffer beyond the budget: %v", err)
	}
	expectEnd(t, q, ErrMemory)
	if used := s.pool.Used(); used != 0 {
		t.Errorf("%d bytes are still counted", used)
	}
}

func TestMemoryThatNothingCountsEndsAQuery(t *testing.T) {
	s := newSupervisor(t)
	q, space := holding(t, s, 0)
	s.cfg.Fits = func(int64) bool { return false }
	for range smallChecks + 1 {
		space.Check()
	}
	expectEnd(t, q, ErrMemory)
}

func TestQueriesLeaveHalfOfTheFreeDisk(t *testing.T) {
	s := newSupervisor(t)
	q, space := holding(t, s, 30*mib)
	space.NewLog().Append(make([]byte, 2*mib))
	s.FreeDisk = func() (int64, bool) { return mib, true }
	q.watch()
	expectEnd(t, q, ErrDisk)
	if err := space.Close(); err != nil || s.pool.OnDisk() != 0 {
		t.Errorf("%d bytes are still counted: %v", s.pool.OnDisk(), err)
	}
}

func TestWaitingQueries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, outcomes := newSupervisor(t), make(chan error)
		full, _ := holding(t, s, 60*mib)
		for _, c := range []struct {
			act  func()
			want error
		}{{func() {}, ErrMemory}, {func() { s.List()[1].Cancel("a test") }, ErrCanceled}, {func() { expectEnd(t, full, nil) }, nil}} {
			go func() {
				_, err := s.Begin(t.Context(), Statement{})
				outcomes <- err
			}()
			synctest.Wait()
			if got := s.Totals(); got.Waiting != 1 || got.Running != 1 {
				t.Errorf("the totals are %+v", got)
			}
			c.act()
			if err := <-outcomes; !errors.Is(err, c.want) {
				t.Errorf("got %v, want %v", err, c.want)
			}
		}
	})
}

func TestSheddingBeginsWithTheLargestQuery(t *testing.T) {
	s := newSupervisor(t)
	small, _ := holding(t, s, mib)
	large, _ := holding(t, s, 30*mib)
	s.Shed(10*mib, false)
	expectEnd(t, large, ErrMemory)
	expectEnd(t, small, nil)
	subscription, err := s.Begin(t.Context(), Statement{Subscription: true})
	if err != nil {
		t.Fatal(err)
	}
	s.Shed(10*mib, false)
	expectEnd(t, subscription, nil)
}

func TestASecretIsMaskedWhereTheTextIsCut(t *testing.T) {
	text := ShownText(strings.Repeat("x", maxShown-20) + " 'db://ann:made-up-word-of-some-length@host'")
	if strings.Contains(text, "made") {
		t.Errorf("the text ends in %s", text[maxShown-20:])
	}
}

func TestASmallQueryRunsOnAFullHeap(t *testing.T) {
	s := newSupervisor(t)
	s.cfg.Fits = func(int64) bool { return false }
	small, _ := holding(t, s, mib)
	large, _ := holding(t, s, 5*mib)
	expectEnd(t, small, nil)
	expectEnd(t, large, ErrMemory)
}

func TestABufferOfASmallerQueryEndsTheLargest(t *testing.T) {
	s := newSupervisor(t)
	small, _ := holding(t, s, 0)
	large, _ := holding(t, s, 60*mib)
	hold := small.Pool().Holder()
	if err := errors.Join(hold(8*mib), hold(9*mib)); err != nil { // the second finds the large query canceled
		t.Error(err)
	}
	expectEnd(t, large, ErrMemory)
	expectEnd(t, small, nil)
}

func TestIdleQueriesBlockNoOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSupervisor(t)
		for range 100 {
			q, _ := holding(t, s, 0)
			q.Measure(nil)
			time.Sleep(startTime)
		}
	})
}

func TestASystemQueryDoesNotWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSupervisor(t)
		holding(t, s, 60*mib)
		ctx := AsSystem(WithConnection(t.Context(), 7, "SELECT * FROM pg_stat_activity"))
		q, err := s.Begin(ctx, StatementOf(ctx, ""))
		if err != nil || q.Info().Connection != 7 {
			t.Errorf("got %v, %v", q, err)
		}
	})
}

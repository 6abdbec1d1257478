package queries

import (
	"errors"
	"testing"

	"github.com/weirstream/weir/internal/scratch"
)

func holds(bytes int64) func(*scratch.Pool) error {
	return func(pool *scratch.Pool) error { return pool.Holder()(bytes) }
}

func TestQueriesYieldToAnAcceptedJob(t *testing.T) {
	s := newSupervisor(t)
	small, _ := holding(t, s, mib)
	large, _ := holding(t, s, 30*mib)
	if err := s.PlanJob(holds(50 * mib)); err != nil {
		t.Fatal(err)
	}
	expectEnd(t, large, ErrMemory)
	expectEnd(t, small, nil)
	if err := s.PlanJob(holds(100 * mib)); err != nil {
		t.Errorf("the budget has failed the job: %v", err)
	}
	if got := s.Totals(); len(s.plans) > 0 || got.Memory != 0 {
		t.Errorf("the totals are %+v", got)
	}
}

func TestANewJobDoesNotWaitAndFailsIfItIsTheLargest(t *testing.T) {
	s := newSupervisor(t)
	query, _ := holding(t, s, 60*mib)
	if err := s.PlanNewJob(t.Context(), "", holds(mib)); err != nil {
		t.Error(err)
	}
	if err := s.PlanNewJob(t.Context(), "", holds(70*mib)); !errors.Is(err, ErrMemory) {
		t.Errorf("got %v, want %v", err, ErrMemory)
	}
	expectEnd(t, query, nil)
}

// Dropping a table frees memory, but the job of the other tables must be planned first.
func TestOnlyALargePlanFailsOnAFullHeap(t *testing.T) {
	s := newSupervisor(t)
	s.cfg.Fits = func(int64) bool { return false }
	for bytes, want := range map[int64]error{mib: nil, 10 * mib: ErrMemory} {
		err := s.PlanNewJob(t.Context(), "", func(pool *scratch.Pool) error {
			err := holds(bytes)(pool)
			s.Shed(100*mib, true)
			for range 1000 {
				err = errors.Join(err, pool.Check())
			}
			return err
		})
		if !errors.Is(err, want) {
			t.Errorf("with %d bytes: got %v, want %v", bytes, err, want)
		}
	}
}

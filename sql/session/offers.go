package session

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/weirstream/weir/sql/catalog"
)

// Each change restarts the job of a dataflow, so concurrent CREATE statements of one user share a change. Statements on
// one dataflow take turns (turns.go), and this file lets the one that has the turn work for those that wait:
//
//   - A statement offers its table, and waits for its turn (offerUntilTurn).
//   - The statement that has the turn takes the offers, and adds their tables together with its own (joinWithOffers).
//   - If the leader has recorded that change, each of those offers gets its outcome, and the waiting statement returns
//     that as its own.
//   - Otherwise each statement continues alone, and so gets its own error.
//
// An offer is removed from Turns exactly once: by its own statement, or by one that takes it. A statement that finds
// its offer taken must wait until the offer is settled.

// offer is a new table whose statement waits for its turn.
type offer struct {
	dataflow, user string
	table          *catalog.Entry
	wake           func()        // ends the wait for the turn
	settled        chan struct{} // closed when the statement that has taken the offer has set the next fields

	joined   *dataflow // nil if the table was not part of a change
	job      string
	warnings []string
	err      error
}

// canShareChange excludes a table with a START_MODE, which needs a checkpoint of its own, and one with a private replication slot,
// because conflicts over those are found among the stored tables.
func canShareChange(e *catalog.Entry) bool {
	hasPrivateSlot := func(in catalog.Input) bool { return in.Slots != nil && !isCopied(in) }
	return e.Materialized.Start == nil && !slices.ContainsFunc(e.Materialized.Inputs, hasPrivateSlot)
}

func (o *offer) warn(text string) { o.warnings = append(o.warnings, text) }

func (t *Turns) addOffer(o *offer) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.offers = append(t.offers, o)
}

// takeOffers removes and returns the offers that match.
func (t *Turns) takeOffers(matches func(*offer) bool) (taken []*offer) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.offers = slices.DeleteFunc(t.offers, func(o *offer) bool {
		if matches(o) {
			taken = append(taken, o)
		}
		return matches(o)
	})
	return taken
}

// maxGathering bounds the time for which a statement that has its turn waits for further offers.
const maxGathering = 300 * time.Millisecond

// offerUntilTurn is awaitTurn for a new table. It returns the offer if another statement has made the table part of its change.
func (s *Session) offerUntilTurn(ctx context.Context, dataflow string, e *catalog.Entry) (accepted *offer, waited bool) {
	waiting, wake := context.WithCancel(ctx)
	defer wake()
	own, began := &offer{dataflow: dataflow, user: s.config.User, table: e, wake: wake, settled: make(chan struct{})}, time.Now()
	s.config.Turns.addOffer(own)
	waited = s.awaitTurn(waiting, dataflow)
	withdrawn := s.config.Turns.takeOffers(func(o *offer) bool { return o == own })
	if len(withdrawn) == 0 {
		<-own.settled // also if the statement was cancelled, because it must report whether the table exists
	}
	if own.joined != nil {
		for _, text := range own.warnings {
			s.warn(text)
		}
		return own, waited
	}
	if waited { // the clients of the previous change are about to send their next statements
		select {
		case <-time.After(min(time.Since(began)/10, maxGathering)):
		case <-ctx.Done():
		}
	}
	return nil, waited
}

// joinWithOffers adds the new table e to d, together with the tables that the same user has offered for d, and settles
// those offers. If a change with offered tables is refused, one of those may be the cause. It then returns errLocked,
// so that the statement is tried again without them.
func (s *Session) joinWithOffers(ctx context.Context, engine Materializer, d *dataflow, e *catalog.Entry, all catalog.Tables) (
	id string, err error) {
	taken := s.config.Turns.takeOffers(func(o *offer) bool { return o.dataflow == d.ID && o.user == s.config.User })
	defer func() {
		for _, o := range taken {
			close(o.settled)
		}
	}()
	d.offers = map[string]*offer{}
	for _, o := range taken {
		name := o.table.Name()
		home, _, _ := s.homeOf(o.table, all) // its own statement reports the error
		if home != nil && d.Member(home.Name()) != nil && name != e.Name() && all.ByName[name] == nil && d.offers[name] == nil {
			guest := s.quietSession()
			guest.config.Unused, d.offers[name] = o.warn, o
			guest.connectMember(d, o.table)
		}
	}
	s.connectMember(d, e)
	id, err = s.applyChange(ctx, engine, d)
	recorded := err == nil || errors.Is(err, ErrPending) || errors.Is(err, ErrRolledBack) || errors.Is(err, ErrSuspended)
	if !recorded && len(d.offers) > 0 {
		return "", cmp.Or(ctx.Err(), errLocked)
	}
	for _, o := range d.offers {
		o.joined, o.job, o.err = d, id, err
		o.wake()
	}
	return id, err
}

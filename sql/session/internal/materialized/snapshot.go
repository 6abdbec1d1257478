package materialized

import (
	"cmp"
	"context"
	"errors"
	"sync"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/scratch"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/matview"
	"github.com/weirstream/weir/sql/plan"
)

// spoolBudget, in bytes, is the budget of a spool's pool. A quarter of it stays in memory, and the rest goes to a file.
const spoolBudget = 32 << 20

// Snapshot is a materialized table as one query sees it. It is a plan.Connector.
type Snapshot struct {
	*Table
	needs []Read // of the scans in the plan

	once sync.Once
	err  error // of the fetch

	mu     sync.Mutex // guards what follows
	space  *scratch.Space
	spool  *scratch.Log
	closed bool
}

// Scan implements plan.Connector. Nothing is fetched before a job reads.
func (s *Snapshot) Scan() (*plan.Scan, error) {
	return s.scan(func(columns []int, need Read) connectors.Source[column.Batch] {
		s.needs = append(s.needs, need)
		return &source{s, columns}
	}), nil
}

// scan is a bounded scan with pushdown.
func (t *Table) scan(source func(columns []int, need Read) connectors.Source[column.Batch]) *plan.Scan {
	unplanned := fetcher{bounded: true, run: func(context.Context, func(...column.Batch) error) error {
		return connectors.Permanent(errors.New("this is a bug: the plan has not narrowed its scan of a materialized table"))
	}}
	return &plan.Scan{
		Source: func([]plan.Column) (connectors.Source[column.Batch], error) { return unplanned, nil },
		Lookup: t.lookup,
		Narrowed: func(columns []plan.Column, used plan.Filter, limit int) (connectors.Source[column.Batch], []string) {
			need, notes := t.need(columns, used, limit)
			return source(t.positions(columns), need), notes
		},
	}
}

// Batch is a materialized table in a batch job on the cluster. Each scan fetches a Snapshot on the node where it runs.
type Batch struct{ *Table }

// Scan implements plan.Connector.
func (b Batch) Scan() (*plan.Scan, error) {
	return b.scan(func(columns []int, need Read) connectors.Source[column.Batch] {
		return fetcher{bounded: true, run: func(ctx context.Context, send func(...column.Batch) error) error {
			s := &Snapshot{Table: b.Table, needs: []Read{need}}
			defer s.Close()
			blocks, err := s.load(ctx)
			r := &splitReader{source: &source{s, columns}, left: blockRange{0, blocks}, rows: matview.NewStoredRows(s.Types, nil)}
			var stopped error
			for status := connectors.More; status == connectors.More && err == nil && stopped == nil; {
				status, _, err = r.Poll(0, func(b *column.Batch, _ flow.Time) { stopped = send(*b) }) // its errors are permanent
			}
			return cmp.Or(err, stopped)
		}}
	}), nil
}

// load fetches the rows (I1), and returns the number of blocks in the spool.
func (s *Snapshot) load(ctx context.Context) (blocks int, err error) {
	s.once.Do(func() {
		r := union(s.needs)
		var failed error
		r.Restart = func() {
			failed = s.withSpool(func() {
				s.spool.Free()
				s.spool = s.space.NewLog()
			})
		}
		r.Add = func(rows []byte) error { return s.withSpool(func() { s.spool.Append(rows) }) }
		_, s.err = s.Fetch(ctx, r)
		s.err = errors.Join(s.err, failed)
	})
	if s.err != nil {
		return 0, s.err
	}
	err = s.withSpool(func() { blocks = s.spool.Len() })
	return blocks, err
}

// spoolError carries an error out of the methods of a scratch.Space.
type spoolError struct{ error }

// withSpool calls use while it may use the spool.
func (s *Snapshot) withSpool(use func()) (err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	defer func() {
		r := recover()
		if failed, ok := r.(spoolError); ok {
			err = failed.error
		} else if r != nil {
			panic(r)
		}
	}()
	if s.closed {
		return errors.New("the statement has ended")
	}
	if s.space == nil {
		pool := scratch.NewPool("", spoolBudget)
		pool.Encrypt() // the checkpoints may be encrypted
		s.space = pool.Open(func(err error) { panic(spoolError{err}) }, nil)
		s.spool = s.space.NewLog()
	}
	use()
	return nil
}

// Close deletes the spool. Scans that still run fail.
func (s *Snapshot) Close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed = true; s.space != nil {
		_ = s.space.Close() // the file has no name, and nobody needs its content
		s.space, s.spool = nil, nil
	}
}

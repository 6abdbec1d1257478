package materialized

import (
	"context"
	"errors"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/plan"
)

// Snapshot is a materialized table as one query sees it. It is a plan.Connector.
type Snapshot struct {
	*Table
	scans   []*source
	looksUp bool // a lookup join reads it too
}

// Scan implements plan.Connector. Nothing is fetched before a job reads.
func (s *Snapshot) Scan() (*plan.Scan, error) {
	scan := s.scan(func(need need) connectors.Source[column.Batch] {
		made := newSource(s.Table, need)
		made.shares = func() bool { return len(s.scans) > 1 || s.looksUp }
		s.scans = append(s.scans, made)
		return made
	})
	scan.Lookup = func(columns []plan.Column, keys []int) (plan.Lookup, error) {
		s.looksUp = true
		return s.lookup(columns, keys)
	}
	scan.Indexed = s.Key != nil || s.Indexes != nil
	return scan, nil
}

// Close deletes what the scans have fetched. Those that still run fail.
func (s *Snapshot) Close() {
	for _, scan := range s.scans {
		scan.spool.close()
	}
}

// scan is a bounded scan with pushdown.
func (t *Table) scan(source func(need) connectors.Source[column.Batch]) *plan.Scan {
	unplanned := fetcher{bounded: true, run: func(context.Context, func(...column.Batch) error) error {
		return connectors.Permanent(errors.New("this is a bug: the plan has not narrowed its scan of a materialized table"))
	}}
	return &plan.Scan{
		Source: func([]plan.Column) (connectors.Source[column.Batch], error) { return unplanned, nil },
		Lookup: t.lookup,
		Narrowed: func(columns []plan.Column, used plan.Filter, limit int) (connectors.Source[column.Batch], []string) {
			need, notes := t.need(columns, used, limit)
			return source(need), notes
		},
	}
}

// Batch is a materialized table in a batch job on the cluster. Each scan fetches its rows on the node where it runs.
type Batch struct{ *Table }

// Scan implements plan.Connector.
func (b Batch) Scan() (*plan.Scan, error) {
	return b.scan(func(need need) connectors.Source[column.Batch] {
		return fetcher{bounded: true, run: func(ctx context.Context, send func(...column.Batch) error) error {
			s := newSource(b.Table, need)
			defer s.spool.close()
			err := s.load(ctx)
			if err != nil {
				return err
			}
			var stopped error
			err = s.eachBatch(func(rows *column.Batch) bool {
				stopped = send(*rows)
				return stopped == nil
			})
			if err != nil {
				return connectors.Permanent(err)
			}
			return stopped
		}}
	}), nil
}

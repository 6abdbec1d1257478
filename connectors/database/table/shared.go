package table

import (
	"crypto/sha256"
	"errors"
	"fmt"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/plan"
)

// pollBytes is about the most text that one poll of a shared source reads.
const pollBytes = 8 << 20

// sharedScan lets the tables that name one slot share it. It is nil for MySQL.
func (p *changesTable) sharedScan() *plan.SharedScan {
	if p.pgName == "" {
		return nil
	}
	return &plan.SharedScan{
		Server: p.config.Server.String(), Log: "slot " + p.config.Slot + " of " + p.pgName, Always: p.shared, Table: p, Source: newSharedSource,
	}
}

// sharedSource reads the changes of several tables as one stream, and divides them among the readers that each table would have alone.
type sharedSource struct {
	connectors.Source[database.SharedChange]
	members []plan.SharedMember
	places  map[string]int // of the members, by their IDs
}

func newSharedSource(members []plan.SharedMember) (connectors.Source[column.Batch], error) {
	s, configs := &sharedSource{members: members, places: map[string]int{}}, map[string]database.ChangesConfig{}
	for i, m := range members {
		c := m.Table.(*changesTable).configOf(m.Columns)
		// Checkpoints have these IDs. A table whose definition changes gets another, and so a new snapshot.
		definition := fmt.Sprintf("%q %q %q %q", c.Table, c.Tables.Schema, c.Tables.Table, c.Key)
		for _, read := range m.Columns {
			definition += fmt.Sprintf(" %q %q %s", read.Name, read.Metadata, read.Type.Nullable())
		}
		digest := sha256.Sum256([]byte(definition))
		id := fmt.Sprintf("%s#%x", m.Name, digest[:6])
		configs[id], s.places[id] = c, i
	}
	s.Source = database.SharedChanges(configs)
	return s, nil
}

func (s *sharedSource) Reader(ctx connectors.ReaderContext) (connectors.Reader[column.Batch], error) {
	changes, err := s.Source.Reader(ctx)
	if err != nil {
		return nil, err
	}
	r := &sharedReader{changes: changes, places: s.places, ctx: ctx}
	for _, m := range s.members {
		table, in := m.Table.(*changesTable), &inbox{}
		rows, err := table.onError.Guard(table.gathering(func(database.ChangesConfig) connectors.Source[database.Change] {
			return in
		}))(m.Columns)
		var reader connectors.Reader[column.Batch]
		if err == nil {
			reader, err = rows.Reader(ctx)
		}
		if err != nil {
			return nil, errors.Join(err, r.Close())
		}
		if lender, ok := reader.(interface{ LendBatches() }); ok { // no operator keeps a batch
			lender.LendBatches()
		}
		r.inboxes, r.readers = append(r.inboxes, in), append(r.readers, reader)
	}
	return r, nil
}

// sharedReader implements exec.MemberReader.
type sharedReader struct {
	changes connectors.Reader[database.SharedChange]
	places  map[string]int
	ctx     connectors.ReaderContext
	inboxes []*inbox
	readers []connectors.Reader[column.Batch]
	member  int
	rows    int64
}

func (r *sharedReader) Member() int { return r.member }

func (r *sharedReader) RowsRead() int64 { return r.rows }

func (r *sharedReader) Open(s connectors.Split) (connectors.SplitReader[column.Batch], error) {
	changes, err := r.changes.Open(s)
	if err != nil {
		return nil, err
	}
	split := &sharedSplit{SplitReader: changes, of: r}
	for _, reader := range r.readers {
		rows, err := reader.Open(s)
		if err != nil {
			return nil, errors.Join(err, split.Close())
		}
		split.members = append(split.members, rows)
	}
	return split, nil
}

func (r *sharedReader) Close() error {
	err := r.changes.Close()
	for _, reader := range r.readers {
		err = errors.Join(err, reader.Close())
	}
	return err
}

type sharedSplit struct {
	connectors.SplitReader[database.SharedChange]
	of      *sharedReader
	members []connectors.SplitReader[column.Batch]
	width   int // bytes of text in a row of the previous poll
}

// Poll emits all that one poll of the changes gives, table by table, so that the position is that after it.
func (s *sharedSplit) Poll(most int, emit func(*column.Batch, flow.Time)) (connectors.Status, flow.Time, error) {
	r, rows, bytes := s.of, 0, 0
	limit := min(r.ctx.BatchRows(column.BatchRows), max(1, pollBytes/max(1, s.width)))
	status, next, err := s.SplitReader.Poll(limit, func(c *database.SharedChange, _ flow.Time) {
		in := r.inboxes[r.places[c.Member]]
		in.changes, rows = append(in.changes, *c), rows+1
		for _, v := range c.Values {
			if v != nil {
				bytes += len(*v)
			}
		}
	})
	r.rows += int64(rows)
	if rows > 0 {
		s.width = bytes / rows
	}
	for r.member = 0; err == nil && r.member < len(s.members); {
		var drained connectors.Status
		var due flow.Time // of its dead letters
		if drained, due, err = s.members[r.member].Poll(most, emit); drained == connectors.Idle {
			r.member, next = r.member+1, min(next, due)
		}
	}
	return status, next, err
}

func (s *sharedSplit) Close() error {
	err := s.SplitReader.Close()
	for _, m := range s.members {
		err = errors.Join(err, m.Close())
	}
	return err
}

// inbox is the source, the reader and the split of the changes that the current poll has read for one table.
type inbox struct {
	connectors.Source[database.Change] // nil: only Reader is called
	reject                             func(connectors.Reject) error
	changes                            []database.SharedChange
	next                               int
}

func (in *inbox) Reader(ctx connectors.ReaderContext) (connectors.Reader[database.Change], error) {
	in.reject = ctx.Reject
	return in, nil
}

func (in *inbox) Open(connectors.Split) (connectors.SplitReader[database.Change], error) {
	return in, nil
}

func (in *inbox) Poll(most int, emit func(*database.Change, flow.Time)) (connectors.Status, flow.Time, error) {
	for ; in.next < len(in.changes); most-- {
		if most == 0 {
			return connectors.More, flow.MinTime, nil
		}
		c := &in.changes[in.next]
		in.next++
		if c.Reject != nil {
			return connectors.More, flow.MinTime, in.reject(*c.Reject)
		}
		emit(&c.Change, flow.MinTime)
	}
	clear(in.changes)
	in.changes, in.next = in.changes[:0], 0
	return connectors.Idle, flow.MaxTime, nil
}

func (in *inbox) Position() []byte { return nil }

func (in *inbox) Close() error { return nil }

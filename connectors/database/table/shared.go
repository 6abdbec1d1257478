package table

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/cdcprogress"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/plan"
)

// pollBytes is about the most text that one poll of a shared source reads.
const pollBytes = 8 << 20

// sharedScan lets the tables that name one slot share it. The tables of MySQL must ask for that, because jobs of earlier releases have
// a source for each.
func (p *changesTable) sharedScan() *plan.SharedScan {
	switch {
	case p.pgName != "":
	case p.binlog == "":
		return nil
	default:
		return &plan.SharedScan{Log: "binlog " + p.binlog, Always: true, Table: p, Source: newSharedSource}
	}
	return &plan.SharedScan{
		Server: p.config.Server.String(), Log: "slot " + p.config.Slot + " of " + p.pgName, Always: p.shared, Table: p, Source: newSharedSource,
	}
}

// Definition is a digest of what a shared source reads for the table. A table whose definition changes gets a new snapshot.
func (p *changesTable) Definition(columns []plan.Column) string {
	c := p.config
	definition := fmt.Sprintf("%q %q %q %q", c.Table, c.Tables.Schema, c.Tables.Table, c.Key)
	for _, read := range columns {
		definition += fmt.Sprintf(" %q %q %s", read.Name, read.Metadata, read.Type.Nullable())
	}
	digest := sha256.Sum256([]byte(definition))
	return hex.EncodeToString(digest[:6])
}

// sharedSource reads the changes of several tables as one stream, and divides them among the readers that each table would have alone.
type sharedSource struct {
	connectors.Source[database.SharedChange]
	members []plan.SharedMember
	places  map[string]int // of the members, by their IDs
	states  []combinedState
}

// combinedState is the state of an operator that has the rows of several members.
type combinedState struct {
	members     []int
	description string
}

// Combine is called by the planner for each combinedState.
func (s *sharedSource) Combine(members []int, state string) {
	s.states = append(s.states, combinedState{members, state})
}

// checkResume refuses a position that has some members of a combinedState and lacks others. That state starts empty, and would never
// get the rows that were already read.
func (s *sharedSource) checkResume(split connectors.Split) error {
	progress, _ := cdcprogress.Of(split.State) // without it, no member continues
	continues := make([]bool, len(s.members))
	for id, i := range s.places {
		continues[i] = slices.Contains(progress.Members, id)
	}
	for _, state := range s.states {
		fresh := slices.IndexFunc(state.members, func(i int) bool { return !continues[i] })
		old := slices.IndexFunc(state.members, func(i int) bool {
			return continues[i] && !s.members[i].Table.(*changesTable).config.SkipSnapshot
		})
		if fresh >= 0 && old >= 0 {
			return connectors.Permanent(fmt.Errorf("the table %s is new in the job or declared differently, so the state of %q starts empty, "+
				"and would lack the rows that were already read of %s: start the job without its state, or declare that table under "+
				"a new name, so that it is read again too",
				s.members[state.members[fresh]].Name, state.description, s.members[state.members[old]].Name))
		}
	}
	return nil
}

func newSharedSource(members []plan.SharedMember) (connectors.Source[column.Batch], error) {
	s, configs := &sharedSource{members: members, places: map[string]int{}}, map[string]database.ChangesConfig{}
	for i, m := range members {
		table := m.Table.(*changesTable)
		id := m.Name + "#" + table.Definition(m.Columns) // checkpoints have these IDs
		config := table.configOf(m.Columns)
		config.FollowsTruncate = m.Truncate != nil && !config.SkipSnapshot && config.Table != ""
		config.Reloads = config.FollowsTruncate && table.attached
		if config.Reloads {
			config.CheckType, config.ReloadsAfterStatements = table.checkType, table.reloadsIndirect
		}
		configs[id], s.places[id] = config, i
	}
	s.Source = database.SharedChanges(configs)
	return s, nil
}

func (s *sharedSource) Reader(ctx connectors.ReaderContext) (connectors.Reader[column.Batch], error) {
	r := &sharedReader{source: s, ctx: ctx}
	changes, err := s.Source.Reader(r.withTypeChecks(ctx))
	if err != nil {
		return nil, err
	}
	r.changes = changes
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
	source  *sharedSource
	ctx     connectors.ReaderContext
	inboxes []*inbox
	readers []connectors.Reader[column.Batch]
	member  int
	rows    int64

	// These are set by watchTypes.
	outdated  atomic.Pointer[error]
	unchecked atomic.Bool
}

func (r *sharedReader) Member() int { return r.member }

func (r *sharedReader) RowsRead() int64 { return r.rows }

func (r *sharedReader) Open(s connectors.Split) (connectors.SplitReader[column.Batch], error) {
	if err := r.source.checkResume(s); err != nil {
		return nil, err
	}
	changes, err := r.changes.Open(s)
	if err != nil {
		return nil, err
	}
	split := &sharedSplit{SplitReader: changes, of: r, stopWatching: r.watchTypes()}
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

	stopWatching func()
}

// Poll emits all that one poll of the changes gives, table by table, so that the position is that after it.
func (s *sharedSplit) Poll(most int, emit func(*column.Batch, flow.Time)) (connectors.Status, flow.Time, error) {
	r, rows, bytes := s.of, 0, 0
	if failure := r.outdated.Load(); failure != nil {
		return connectors.Idle, flow.MaxTime, *failure
	}
	limit := min(r.ctx.BatchRows(column.BatchRows), max(1, pollBytes/max(1, s.width)))
	status, next, err := s.SplitReader.Poll(limit, func(c *database.SharedChange, _ flow.Time) {
		place := r.source.places[c.Member]
		in := r.inboxes[place]
		if c.Reject != nil && c.Deleted && r.source.members[place].Truncate != nil {
			in.truncate()
			return
		}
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
		m, in := &r.source.members[r.member], r.inboxes[r.member]
		if in.truncated {
			in.truncated = false
			m.Truncate(func(b *column.Batch) { emit(b, flow.MinTime) })
		}
		drained, due, err = s.members[r.member].Poll(most, emit)
		if err != nil {
			err = (&capture.Selection{Member: m.Name}).Blame(err)
		} else if drained == connectors.Idle {
			r.member, next = r.member+1, min(next, due)
		}
	}
	return status, next, err
}

func (s *sharedSplit) Close() error {
	s.stopWatching()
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
	truncated                          bool // a TRUNCATE precedes the changes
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

// truncate discards the changes so far. It keeps the gaps, because one may also concern later rows.
func (in *inbox) truncate() {
	in.changes = slices.DeleteFunc(in.changes, func(c database.SharedChange) bool { return c.Reject == nil })
	in.truncated = true
}

func (in *inbox) Position() []byte { return nil }

func (in *inbox) Close() error { return nil }

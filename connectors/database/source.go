package database

import (
	"cmp"
	"context"
	"database/sql"
	"encoding/binary"
	"errors"
	"fmt"
	"reflect"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
)

const (
	// pageRows is how many rows a reader asks for at once.
	pageRows = 2000
	// maxSplits bounds the ranges of a source.
	maxSplits = 1 << 12
)

// SourceConfig says what a source reads. A record is a struct, and its fields are the columns: by their tag db, or their name in lower
// case. A column that may be NULL needs a pointer, or a type such as sql.NullString. A row that does not fit is a reject.
type SourceConfig[T any] struct {
	Server Server
	// Table is read, or what Query selects.
	Table, Query string
	// Range is a column of whole numbers that tells every row from all others, such as the primary key. Reading goes along it, so rows that are
	// added or changed meanwhile are read if they lie ahead.
	Range string
	// Splits is into how many ranges of equal width the rows are cut, to be read side by side; 1 for 0.
	Splits int
}

// Source reads rows, once, in ranges.
func Source[T any](c SourceConfig[T]) connectors.Source[T] { return &source[T]{c} }

type source[T any] struct{ SourceConfig[T] }

func (s *source[T]) Check() error {
	_, err := columnsOf(reflect.TypeFor[T]())
	switch {
	case err != nil:
		return err
	case (s.Table == "") == (s.Query == ""):
		return errors.New("database: one of Table and Query must say what to read")
	case s.Range == "":
		return errors.New("database: Range must name a column of whole numbers that tells the rows apart")
	case s.Splits < 0 || s.Splits > maxSplits:
		return fmt.Errorf("database: Splits %d is not from 0 to %d", s.Splits, maxSplits)
	}
	return s.Server.check()
}

func (s *source[T]) Bounded() bool { return true }

// from is what stands behind FROM.
func (s *source[T]) from(d dialect) string {
	if s.Query != "" {
		return "(" + s.Query + ") AS q"
	}
	return d.quote(s.Table)
}

func (s *source[T]) Enumerator() (connectors.Enumerator, error) {
	db, d, err := s.Server.open()
	if err != nil {
		return nil, err
	}
	column := d.quote(s.Range)
	return &enumerator{server: &s.Server, db: db, splits: max(s.Splits, 1),
		query: fmt.Sprintf("SELECT MIN(%s), MAX(%[1]s), COUNT(*) - COUNT(%[1]s) FROM %s", column, s.from(d))}, nil
}

// enumerator cuts the rows into ranges.
type enumerator struct {
	server *Server
	db     *sql.DB
	query  string
	splits int
	found  bool
}

func (e *enumerator) Assignment() connectors.Assignment { return connectors.Pull }

func (e *enumerator) Discover(ctx context.Context) ([]connectors.Split, bool, error) {
	if e.found {
		return nil, true, nil
	}
	var low, high sql.NullInt64
	var without int64
	err := e.server.again(ctx, "look for ranges", func(ctx context.Context) error {
		return e.db.QueryRowContext(ctx, e.query).Scan(&low, &high, &without)
	})
	switch {
	case err != nil:
		return nil, false, err
	case without > 0:
		return nil, false, connectors.Permanent(fmt.Errorf("database: %d rows have NULL in the Range column, by which rows are told apart", without))
	}
	e.found = true
	if !low.Valid {
		return nil, true, nil
	}
	var splits []connectors.Split
	width := uint64(high.Int64-low.Int64)/uint64(e.splits) + 1
	for from := low.Int64; ; from += int64(width) {
		to := high.Int64
		if uint64(high.Int64-from) >= width {
			to = from + int64(width) - 1
		}
		splits = append(splits, connectors.Split{ID: fmt.Sprintf("%d..%d", from, to), State: span{from, to, false}.encode(), Watermark: flow.MinTime})
		if to == high.Int64 {
			return splits, true, nil
		}
	}
}

func (e *enumerator) Snapshot() ([]byte, error) {
	if e.found {
		return []byte{1}, nil
	}
	return []byte{0}, nil
}

func (e *enumerator) Restore(state []byte) error {
	if len(state) != 1 || state[0] > 1 {
		return errors.New("database: the enumerator's state is damaged")
	}
	e.found = state[0] == 1
	return nil
}

func (e *enumerator) Close() error { return e.db.Close() }

// span is the rows of a split that are left: those from next to last.
type span struct {
	next, last int64
	done       bool
}

func (s span) encode() []byte {
	b := binary.AppendVarint(binary.AppendVarint([]byte{1}, s.next), s.last)
	if s.done {
		return append(b, 1)
	}
	return append(b, 0)
}

func decodeSpan(b []byte) (span, error) {
	if len(b) > 0 && b[0] == 1 {
		next, n := binary.Varint(b[1:])
		if n > 0 {
			last, m := binary.Varint(b[1+n:])
			if m > 0 && len(b) == 2+n+m && b[1+n+m] <= 1 {
				return span{next, last, b[1+n+m] == 1}, nil
			}
		}
	}
	return span{}, errors.New("database: the state of a split was not written by this connector: the checkpoint is damaged or of another step")
}

func (s *source[T]) Reader(ctx connectors.ReaderContext) (connectors.Reader[T], error) {
	db, d, err := s.Server.open()
	if err != nil {
		return nil, err
	}
	columns, err := columnsOf(reflect.TypeFor[T]())
	if err != nil {
		return nil, errors.Join(err, db.Close())
	}
	by := d.quote(s.Range)
	query := fmt.Sprintf("SELECT %[1]s, %[2]s FROM %[3]s WHERE %[1]s >= %[4]s AND %[1]s <= %[5]s ORDER BY %[1]s LIMIT %[6]d",
		by, d.quoteAll(namesOf(columns)), s.from(d), d.holder(1), d.holder(2), pageRows+1)
	r := &reader[T]{server: &s.Server, db: db, query: query, columns: columns, ctx: ctx, name: cmp.Or(s.Table, "the query")}
	r.life, r.stop = context.WithCancel(context.Background())
	return r, nil
}

type reader[T any] struct {
	server  *Server
	db      *sql.DB
	query   string
	columns []column
	ctx     connectors.ReaderContext
	name    string // of what is read
	life    context.Context
	stop    context.CancelFunc
}

func (r *reader[T]) Open(s connectors.Split) (connectors.SplitReader[T], error) {
	rest, err := decodeSpan(s.State)
	if err != nil {
		return nil, err
	}
	return &splitReader[T]{reader: r, span: rest}, nil
}

func (r *reader[T]) Close() error {
	r.stop()
	return r.db.Close()
}

// page is the next rows of a split.
type page[T any] struct {
	rows []T
	at   []int64           // the rows' values of the Range column
	more bool              // behind these
	bad  map[int64]*BadRow // by their values of the Range column
	err  error
}

func (r *reader[T]) fetch(s span) (p page[T]) {
	p.err = r.server.again(r.life, "read", func(ctx context.Context) error {
		p.rows, p.at, p.more = p.rows[:0], p.at[:0], false
		p.bad = map[int64]*BadRow{}
		rows, err := r.db.QueryContext(ctx, r.query, s.next, s.last)
		if err != nil {
			return err
		}
		defer rows.Close()
		for rows.Next() {
			var v T
			var at int64
			if err := rows.Scan(append([]any{&at}, placesOf(r.columns, &v)...)...); err != nil {
				cells, places := make([]any, len(r.columns)), []any{&at}
				for i := range cells {
					places = append(places, &cells[i])
				}
				if rows.Scan(places...) != nil { // it is not the fault of the fields
					return err
				}
				p.bad[at] = NewBadRow(r.name, at, namesOf(r.columns), cells, err)
			}
			if n := len(p.at); n > 0 && p.at[n-1] == at {
				return connectors.Permanent(fmt.Errorf("two rows have %d in the Range column, which must tell the rows apart", at))
			}
			p.rows, p.at = append(p.rows, v), append(p.at, at)
		}
		if len(p.rows) > pageRows {
			p.rows, p.at, p.more = p.rows[:pageRows], p.at[:pageRows], true
		}
		return rows.Err()
	})
	return p
}

// splitReader reads one range, a page after the other. The next one is asked for when the last was taken.
type splitReader[T any] struct {
	*reader[T]
	span
	page   page[T]
	coming chan page[T] // nil when no page was asked for
}

func (r *splitReader[T]) Poll(most int, emit func(v *T, t flow.Time)) (connectors.Status, flow.Time, error) {
	for n := 0; n < most; n++ {
		if len(r.page.rows) == 0 {
			if r.done {
				return connectors.SplitDone, flow.MaxTime, nil
			}
			if r.coming == nil {
				coming, from := make(chan page[T], 1), r.span
				r.coming = coming
				// Ends by itself, at the latest when the reader's Close has ended its query.
				go func() {
					coming <- r.fetch(from)
					r.ctx.Wake()
				}()
			}
			select {
			case r.page = <-r.coming:
				r.coming = nil
			default:
				return connectors.Idle, flow.MaxTime, nil
			}
			if r.page.err != nil {
				return connectors.Idle, flow.MaxTime, r.page.err
			}
			if len(r.page.rows) == 0 {
				r.done = true
				return connectors.SplitDone, flow.MaxTime, nil
			}
		}
		at := r.page.at[0]
		if bad := r.page.bad[at]; bad == nil {
			emit(&r.page.rows[0], flow.MinTime)
		} else if err := r.ctx.RejectWhole(bad.Reject, bad.JSON); err != nil {
			return connectors.Idle, flow.MaxTime, err
		}
		r.page.rows, r.page.at = r.page.rows[1:], r.page.at[1:]
		if r.done = at == r.last || len(r.page.rows) == 0 && !r.page.more; !r.done {
			r.next = at + 1
		}
	}
	return connectors.More, flow.MinTime, nil
}

func (r *splitReader[T]) Position() []byte { return r.encode() }

func (r *splitReader[T]) Close() error { return nil }

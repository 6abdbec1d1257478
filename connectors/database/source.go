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
	"github.com/weirstream/weir/connectors/internal/dbserver"
	"github.com/weirstream/weir/flow"
)

// maxSplits bounds the ranges of a source.
const maxSplits = 1 << 12

// SourceConfig configures Source. T is a struct whose fields are the columns, named by their db tag or by their name
// in lower case. A nullable column needs a pointer or a type such as sql.NullString. A row that does not fit T is
// rejected.
type SourceConfig[T any] struct {
	Server Server
	// Set either Table or Query.
	Table, Query string
	// Range names a unique integer column, such as the primary key. Rows are read in its order, so concurrent changes
	// are seen in the part that has not been read yet.
	Range string
	// Splits is the number of equally wide ranges that can be read in parallel; 1 for 0.
	Splits int
}

// Source returns a bounded source that reads each row once.
func Source[T any](c SourceConfig[T]) connectors.Source[T] { return &source[T]{c} }

type source[T any] struct{ SourceConfig[T] }

func (s *source[T]) Check() error {
	_, err := columnsOf(reflect.TypeFor[T]())
	switch {
	case err != nil:
		return err
	case (s.Table == "") == (s.Query == ""):
		return errors.New("database: set either Table or Query")
	case s.Range == "":
		return errors.New("database: Range must name a unique integer column")
	case s.Splits < 0 || s.Splits > maxSplits:
		return fmt.Errorf("database: Splits %d must be from 0 to %d", s.Splits, maxSplits)
	}
	return s.Server.Check()
}

func (s *source[T]) Bounded() bool { return true }

// from returns the text after FROM.
func (s *source[T]) from(d syntax) string {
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

// enumerator divides the rows into ranges.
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
	watch := dbserver.NewWatchdog(e.server.endpoint())
	err := e.server.endpoint().Retry(ctx, "find the bounds of the Range column", func(ctx context.Context) error {
		return watch.Run(ctx, func(ctx context.Context) error {
			return e.db.QueryRowContext(ctx, watch.Tag+e.query).Scan(&low, &high, &without)
		})
	})
	switch {
	case err != nil:
		return nil, false, err
	case without > 0:
		return nil, false, connectors.Permanent(fmt.Errorf("database: %d rows have NULL in the Range column, which must be a key", without))
	}
	e.found = true
	if !low.Valid {
		return nil, true, nil
	}
	var splits []connectors.Split
	for _, r := range (Range{low.Int64, high.Int64}).Split(e.splits) {
		state := span{r.From, r.To, false}.encode()
		splits = append(splits, connectors.Split{ID: fmt.Sprintf("%d..%d", r.From, r.To), State: state, Watermark: flow.MinTime})
	}
	return splits, true, nil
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

// span is the state of a split: the keys from next to last remain to be read.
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
	return span{}, errors.New("database: cannot read the state of a split: the checkpoint is damaged or belongs to another operator")
}

func (s *source[T]) Reader(ctx connectors.ReaderContext) (connectors.Reader[T], error) {
	columns, err := columnsOf(reflect.TypeFor[T]())
	if err != nil {
		return nil, err
	}
	db, err := s.Server.Open()
	if err != nil {
		return nil, err
	}
	by := db.syntax.quote(s.Range)
	q := Selection{Columns: db.syntax.quoteAll(namesOf(columns)), Key: by, Partition: by, From: s.from(db.syntax)}
	return &reader[T]{ctx: ctx, scan: Scan[T]{
		DB: db, Name: cmp.Or(s.Table, "the query"), Columns: namesOf(columns), Key: []string{s.Range}, Paged: true,
		Select:     func(context.Context, *sql.Conn) (Selection, error) { return q, nil },
		NewDecoder: func() Decoder[T] { return &structDecoder[T]{columns: columns} },
	}}, nil
}

type reader[T any] struct {
	scan Scan[T]
	ctx  connectors.ReaderContext
}

func (r *reader[T]) Open(s connectors.Split) (connectors.SplitReader[T], error) {
	rest, err := decodeSpan(s.State)
	if err != nil {
		return nil, err
	}
	from := Position{Range: Range{rest.next, rest.last}, Bounded: true}
	if rest.done {
		from.After = []KeyValue{{Column: r.scan.Key[0], Number: &rest.last}}
	}
	return r.scan.Open(r.ctx, from, func(p Position) []byte {
		switch {
		case p.After == nil:
			return rest.encode()
		case *p.After[0].Number == p.To:
			return span{p.To, p.To, true}.encode()
		}
		return span{*p.After[0].Number + 1, p.To, false}.encode()
	}), nil
}

func (r *reader[T]) Close() error { return r.scan.DB.Close() }

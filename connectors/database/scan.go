package database

import (
	"cmp"
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/internal/dbserver"
	"github.com/weirstream/weir/connectors/kit"
	"github.com/weirstream/weir/flow"
)

// Scan reads splits of a table or query into records. Source and the SQL connector jdbc are built on it.
type Scan[T any] struct {
	DB *DB
	// Name identifies the table in errors and rejects.
	Name string
	// Columns are the names of the selected columns.
	Columns []string
	// Key orders the rows, so that the scan can resume after the last one. It may be empty.
	Key []string
	// Paged reads with short queries instead of a single one. Key must then be one unique integer column.
	Paged bool
	// Select returns the parts of the query. It is called before each query, and may use c to inspect the table.
	Select func(ctx context.Context, c *sql.Conn) (Selection, error)
	// NewDecoder returns an empty Decoder.
	NewDecoder func() Decoder[T]
}

// Selection is the SQL text of the parts of a query.
type Selection struct {
	// Columns and Key are lists of expressions, for Scan.Columns and Scan.Key.
	Columns, Key string
	// From follows the keyword FROM.
	From string
	// Partition is the column that Position.Range limits.
	Partition string
	// Where has further conditions.
	Where []string
	// Floats says that the query selects floating-point numbers. MySQL rounds these to six digits, except in the
	// result of a prepared statement.
	Floats bool
}

// TypedDecoder is a Decoder that is told the types of the selected columns before its first row.
type TypedDecoder interface {
	SetColumnTypes([]*sql.ColumnType)
}

// Decoder turns rows into records. A record may hold several rows.
type Decoder[T any] interface {
	// Targets returns the arguments of sql.Rows.Scan for the next row.
	Targets() []any
	// Add adds the row that was scanned. An error rejects the row.
	Add() error
	// Size returns how many rows make a record.
	Size() int
	// Take returns the record of the rows added since the last call; nil if there are none.
	Take() *T
}

// pageRows is the number of rows in one query of a paged scan.
const pageRows = 2000

// piece is a record, the rejected rows among its rows, and the position after both.
type piece[T any] struct {
	record *T
	bad    []*BadRow
	after  Position
}

// Open starts reading a split at a position. encode turns a position into the split's state.
func (s *Scan[T]) Open(ctx connectors.ReaderContext, from Position, encode func(Position) []byte) connectors.SplitReader[T] {
	life, cancel := context.WithCancel(context.Background())
	r := &splitReader[T]{scan: s, ctx: ctx, encode: encode, at: from, cancel: cancel, fetched: make(chan []piece[T], 1)}
	// fetch ends after the last row, or when Close cancels it.
	go r.fetch(life, from)
	return r
}

// splitReader emits what its goroutine has read ahead.
type splitReader[T any] struct {
	scan    *Scan[T]
	ctx     connectors.ReaderContext
	encode  func(Position) []byte
	cancel  context.CancelFunc
	fetched chan []piece[T] // closed by fetch
	err     error           // of fetch; valid once fetched is closed
	pending []piece[T]
	at      Position
}

func (r *splitReader[T]) fetch(ctx context.Context, from Position) {
	defer r.ctx.Wake()
	defer close(r.fetched)
	watch := dbserver.NewWatchdog(r.scan.DB.server.endpoint())
	send := func(pieces []piece[T]) error {
		if len(pieces) == 0 {
			return nil
		}
		from = pieces[len(pieces)-1].after
		watch.Pause()
		defer watch.Heard()
		select {
		case r.fetched <- pieces:
			r.ctx.Wake()
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	for more := true; more && r.err == nil; {
		r.err = r.scan.DB.Again(ctx, "read "+r.scan.Name, func(ctx context.Context) error {
			before := from.Read
			var rest []piece[T]
			err := watch.Run(ctx, func(ctx context.Context) error {
				return kit.Guard(func() (err error) {
					rest, err = r.scan.query(ctx, watch, from, send)
					return err
				})
			})
			if err = r.scan.DB.dropIdleAfter(err); err != nil {
				if errors.Is(err, dbserver.ErrSilent) && r.ctx.Log != nil {
					r.ctx.Log.Warn("a scan connects again", "table", r.scan.Name, "reason", err)
				}
				if from.Read > before && dbserver.Temporary(err) { // progress restarts the time allowed for retries
					watch.Doublings = 0
					return nil
				} else if watch.MorePatient() {
					return nil
				}
				return err
			}
			more = r.scan.Paged && len(rest) > pageRows
			return send(rest[:min(len(rest), pageRows)])
		})
	}
}

// statement selects the rows after a position: first the columns, then the key.
func (s *Scan[T]) statement(q Selection, p Position) (text string, args []any) {
	list := slices.DeleteFunc([]string{q.Columns, q.Key}, func(s string) bool { return s == "" })
	text = "SELECT " + cmp.Or(strings.Join(list, ", "), "1") + " FROM " + q.From
	where := slices.Clip(q.Where)
	if p.Bounded {
		where = append(where, fmt.Sprintf("%s BETWEEN %s AND %s", q.Partition, s.DB.Place(1), s.DB.Place(2)))
		args = []any{p.From, p.To}
	}
	if p.byKey(s.Key) {
		places := make([]string, len(p.After))
		for i, c := range p.After {
			args = append(args, c.value())
			places[i] = s.DB.Place(len(args))
		}
		where = append(where, "("+q.Key+") > ("+strings.Join(places, ", ")+")")
	}
	if q.Floats && args == nil && s.DB.IsMySQL() { // the driver prepares only statements with arguments
		where, args = append(where, "1 = ?"), []any{1}
	}
	if len(where) > 0 {
		text += " WHERE " + strings.Join(where, " AND ")
	}
	if len(s.Key) > 0 {
		text += " ORDER BY " + q.Key
	}
	if s.Paged { // one more row shows whether the page is the last, and whether its last key is unique
		text += fmt.Sprint(" LIMIT ", pageRows+1)
	}
	return text, args
}

// query runs one query. It passes records to send while it reads, and returns the rest. A page is returned whole.
func (s *Scan[T]) query(ctx context.Context, watch *dbserver.Watchdog, from Position, send func([]piece[T]) error) ([]piece[T], error) {
	connect := s.DB.Steady
	if len(s.Key) > 0 {
		connect = s.DB.Conn
	}
	c, err := connect(ctx)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	q, err := s.Select(ctx, c)
	if err != nil {
		return nil, err
	}
	text, args := s.statement(q, from)
	rows, err := c.QueryContext(ctx, watch.Tag+text, args...)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	for skip := from.Read; skip > 0 && !from.byKey(s.Key) && rows.Next(); {
		watch.Heard()
		skip--
	}
	if err := rows.Err(); err != nil {
		return nil, err
	}
	return s.decode(rows, watch, from, send)
}

func (s *Scan[T]) decode(rows *sql.Rows, watch *dbserver.Watchdog, at Position, send func([]piece[T]) error) (pieces []piece[T], _ error) {
	var (
		decoder      = s.NewDecoder()
		width        = len(s.Columns)
		cells, plain = ScanTargets(max(1, width+len(s.Key)))
		targets      = slices.Clone(plain)
		types        []*sql.ColumnType
		number       int64 // the key of a paged scan
		bad          []*BadRow
		count        int // rows since the last piece
	)
	if s.Paged {
		plain[width], targets[width] = &number, &number
	}
	finish := func() {
		at.After = keyOf(s.Key, types[width:], cells[width:])
		pieces, bad, count = append(pieces, piece[T]{decoder.Take(), bad, at}), nil, 0
	}
	for rows.Next() {
		watch.Heard()
		if types == nil {
			var err error
			if types, err = rows.ColumnTypes(); err != nil {
				return nil, err
			}
			if typed, ok := decoder.(TypedDecoder); ok {
				typed.SetColumnTypes(types)
			}
		}
		copy(targets, decoder.Targets())
		err := rows.Scan(targets...)
		if err == nil {
			err = decoder.Add()
		}
		offset := at.Read
		if err != nil && rows.Scan(plain...) != nil { // the decoder is not the cause
			return nil, err
		}
		if s.Paged {
			if cells[width] == any(number) {
				return nil, fmt.Errorf("two rows have %d in the Range column, which must be unique", number)
			}
			cells[width], offset = number, number
		}
		if err != nil {
			bad = append(bad, NewBadRow(s.Name, offset, s.Columns, cells, err))
		}
		at.Read++
		if count++; count < decoder.Size() {
			continue
		}
		if finish(); !s.Paged {
			if err := send(pieces); err != nil {
				return nil, err
			}
			pieces = nil
		}
	}
	if count > 0 {
		finish()
	}
	return pieces, rows.Err()
}

// ScanTargets returns n cells, and pointers to them for sql.Rows.Scan.
func ScanTargets(n int) (cells, targets []any) {
	cells, targets = make([]any, n), make([]any, n)
	for i := range cells {
		targets[i] = &cells[i]
	}
	return cells, targets
}

func (r *splitReader[T]) Poll(most int, emit func(*T, flow.Time)) (connectors.Status, flow.Time, error) {
	if len(r.pending) == 0 {
		var open bool
		select {
		case r.pending, open = <-r.fetched:
		default:
			return connectors.Idle, flow.MaxTime, nil
		}
		if !open && r.err != nil {
			return connectors.Idle, flow.MaxTime, r.err
		} else if !open {
			return connectors.SplitDone, flow.MaxTime, nil
		}
	}
	for ; most > 0 && len(r.pending) > 0; most-- {
		p := r.pending[0]
		for _, row := range p.bad {
			if err := r.ctx.RejectWhole(row.Reject, row.JSON); err != nil {
				return connectors.Idle, flow.MaxTime, err
			}
		}
		if r.pending, r.at = r.pending[1:], p.after; p.record != nil {
			emit(p.record, flow.MinTime)
		}
	}
	return connectors.More, flow.MinTime, nil
}

func (r *splitReader[T]) Position() []byte { return r.encode(r.at) }

func (r *splitReader[T]) Close() error {
	r.cancel()
	for open := true; open; {
		_, open = <-r.fetched
	}
	return nil
}

// BadRow is a row that does not fit the records of its source.
type BadRow struct {
	Reject connectors.Reject
	// JSON is an object with the row's values as strings.
	JSON []byte
}

// NewBadRow describes the row at a position of a table. cells has the driver's values.
func NewBadRow(table string, at int64, names []string, cells []any, why error) *BadRow {
	row := map[string]connectors.Payload{}
	for i, name := range names {
		switch cell := cells[i].(type) {
		case nil:
			row[name] = nil
		case []byte:
			row[name] = cell
		case time.Time:
			row[name] = cell.AppendFormat(nil, time.RFC3339Nano)
		default:
			row[name] = []byte(fmt.Sprint(cell))
		}
	}
	text, _ := json.Marshal(row) // strings cannot fail
	return &BadRow{connectors.Reject{Source: table, Offset: at, Reason: why.Error()}, text}
}

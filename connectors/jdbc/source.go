package jdbc

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/formats"
	"github.com/weirstream/weir/sql/types"
)

// Scan configures Source.
type Scan struct {
	Config
	Columns []types.Field
	// Key orders the rows, so that the scan can resume after the last one. Without a key of integers, strings or UUIDs
	// it skips a number of rows instead, which is correct only if no rows are added or deleted during the scan.
	Key []string
	// Partition names an integer column that divides the rows from Lower to Upper into Parts splits; empty for a
	// single split.
	Partition    string
	Parts        int
	Lower, Upper int64
	// Where has filters to push down. The source may still return rows that fail them.
	Where []Condition
}

// Source returns a bounded source that reads each row once.
func Source(s Scan) connectors.Source[column.Batch] { return &source{s} }

type source struct{ Scan }

// part is the state of a split.
type part struct {
	database.Position
	Where []Condition `json:"Where,omitempty"`
}

func (p part) encode() []byte {
	state, _ := json.Marshal(p) // numbers and strings cannot fail
	return state
}

func (s *source) Check() error { return errors.Join(s.Config.Check(), s.checkTypes(s.Columns)) }

func (s *source) Bounded() bool { return true }

func (s *source) Enumerator() (connectors.Enumerator, error) {
	parts := []part{{}}
	if s.Partition != "" {
		parts = nil
		for _, r := range (database.Range{From: s.Lower, To: s.Upper}).Split(max(s.Parts, 1)) {
			parts = append(parts, part{Position: database.Position{Range: r, Bounded: true}})
		}
	}
	var splits []connectors.Split
	for i, p := range parts {
		splits = append(splits, connectors.Split{ID: fmt.Sprintf("%s:%d", s.Table, i), State: p.encode(), Watermark: flow.MinTime})
	}
	return connectors.Fixed(connectors.Pull, splits), nil
}

func (s *source) Reader(ctx connectors.ReaderContext) (connectors.Reader[column.Batch], error) {
	db, err := s.open()
	if err != nil {
		return nil, err
	}
	return &reader{source: s, db: db, ctx: ctx}, nil
}

type reader struct {
	source *source
	db     *database.DB
	ctx    connectors.ReaderContext
}

func (r *reader) Close() error { return r.db.Close() }

func (r *reader) Open(split connectors.Split) (connectors.SplitReader[column.Batch], error) {
	var p part
	if err := json.Unmarshal(split.State, &p); err != nil {
		return nil, fmt.Errorf("the state of split %s: %w", split.ID, err)
	}
	s := r.source
	if err := p.adopt(s.Where); err != nil {
		return nil, fmt.Errorf("split %s: %w", split.ID, err)
	}
	scan := &database.Scan[column.Batch]{
		DB: r.db, Name: s.Table, Columns: namesOf(s.Columns), Key: s.Key,
		Select: func(ctx context.Context, c *sql.Conn) (database.Selection, error) {
			where, err := r.where(ctx, c, p.Where)
			return database.Selection{
				Columns: selected(r.db, s.Columns), Key: r.db.Names(s.Key...), From: r.db.Table(s.Table), Partition: r.db.Names(s.Partition), Where: where,
				Floats: slices.ContainsFunc(s.Columns, func(c types.Field) bool { return c.Type.Kind == types.Float || c.Type.Kind == types.Double }),
			}, err
		},
		NewDecoder: func() database.Decoder[column.Batch] { return newDecoder(s.Columns, &r.ctx) },
	}
	return scan.Open(r.ctx, p.Position, func(at database.Position) []byte { return part{at, p.Where}.encode() }), nil
}

// decoder collects rows in a batch.
type decoder struct {
	columns        []types.Field
	ctx            *connectors.ReaderContext // nil in a lookup
	rows           *formats.Rows
	cells, targets []any
	stored         []*sql.ColumnType
	bytes          int // of the strings in rows
}

// batchBytes is from how many bytes of strings on a batch takes no more rows.
const batchBytes = 8 << 20

func newDecoder(columns []types.Field, ctx *connectors.ReaderContext) *decoder {
	d := &decoder{columns: columns, ctx: ctx, rows: formats.NewRows(typesOf(columns))}
	if ctx != nil && ctx.RejectNulls {
		names := make([]string, len(columns))
		for i, c := range columns {
			names[i] = c.Name
		}
		d.rows.Require(names)
	}
	d.cells, d.targets = database.ScanTargets(len(columns))
	return d
}

func (d *decoder) Targets() []any { return d.targets }

func (d *decoder) Size() int {
	if d.bytes >= batchBytes {
		return d.rows.Len()
	}
	return d.ctx.BatchRows(column.BatchRows)
}

// SetColumnTypes implements database.TypedDecoder.
func (d *decoder) SetColumnTypes(stored []*sql.ColumnType) { d.stored = stored }

func (d *decoder) Add() error { return d.rows.Checked(d.add) }

func (d *decoder) add() error {
	d.rows.Begin(0)
	for i, c := range d.columns {
		v, err := fromDriver(c.Type, asPrinted(c.Type, d.stored[i], d.cells[i]))
		if err != nil {
			d.rows.Undo(d.rows.Len() - 1)
			return fmt.Errorf("column %s: %w", c.Name, err)
		}
		d.rows.SetValue(i, v)
		switch cell := d.cells[i].(type) {
		case string:
			d.bytes += len(cell)
		case []byte:
			d.bytes += len(cell)
		}
	}
	return nil
}

func (d *decoder) Take() *column.Batch {
	d.bytes = 0
	if d.rows.Len() == 0 {
		return nil
	}
	return new(d.rows.Take())
}

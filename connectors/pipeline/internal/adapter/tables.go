package adapter

import (
	"context"
	"errors"
	"fmt"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/internal/journal"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/connectors/pipeline/target"
	"github.com/weirstream/weir/sql/types"
)

// Server lets package journal write to a registered sink. That package plans the steps of each checkpoint and applies
// them, as it does for the built-in sinks. Server and store only translate its calls to the smaller interfaces of
// package target.
type Server struct{ target.Tables }

// Place implements journal.Server.
func (Server) Place(name replica.Name) replica.Name { return name }

// Beside implements journal.Server.
func (Server) Beside(name replica.Name, id uint64) replica.Name {
	return replica.Name{Database: name.Database, Table: fmt.Sprintf("_weir_%x", id)}
}

// Open implements journal.Server.
func (s Server) Open(ctx connectors.WriterContext) (journal.Store, error) {
	inner, err := s.Tables.Open(ctx)
	if err != nil {
		return nil, err
	}
	return store{inner, ctx.AwaitLease}, nil
}

// store implements journal.Store. Each write first waits for the lease of its attempt of the job
// (connectors.WriterContext.AwaitLease). A target.Store has no transactions or locks, so nothing else would keep a
// superseded attempt from writing.
type store struct {
	target.Store
	lease func() error
}

func (store) Transactional() bool   { return false }
func (store) Keeps(types.Type) bool { return true }

func (store) Obstacle(err error) journal.Obstacle {
	if errors.Is(err, target.ErrBlocked) {
		return journal.Locked
	}
	return journal.NoObstacle
}

func (store) Do(ctx context.Context, _ string, work func(context.Context) error) error {
	return work(ctx)
}

func (s store) Save(ctx context.Context, key string, value []byte) error {
	if err := s.lease(); err != nil {
		return err
	}
	return s.Store.Save(ctx, key, value)
}

func (s store) Describe(ctx context.Context, name replica.Name) (*journal.Stored, error) {
	columns, key, err := s.Store.Describe(ctx, name)
	if err != nil || len(columns) == 0 {
		return nil, err
	}
	return &journal.Stored{Columns: columns, Key: key}, nil
}

// errHasRows ends the Read in HasRows at the first row.
var errHasRows = errors.New("the table has rows")

func (s store) HasRows(ctx context.Context, name replica.Name) (bool, error) {
	err := s.Read(ctx, name, nil, func([]types.Value) error { return errHasRows })
	if errors.Is(err, errHasRows) {
		return true, nil
	}
	return false, err
}

var (
	actions = map[journal.Action]target.Action{
		journal.Create: target.CreateTable, journal.CreateCopy: target.CreateTable, journal.Write: target.WriteRows,
		journal.Truncate: target.TruncateTable, journal.Rename: target.RenameTable, journal.Swap: target.ReplaceTable,
		journal.Drop: target.DropTable,
	}
	columnActions = map[replica.Change]target.Action{
		replica.AddColumn: target.AddColumn, replica.DropColumn: target.DropColumn, replica.RenameColumn: target.RenameColumn,
		replica.AlterColumnType: target.WidenColumn,
	}
)

// Apply translates a step, and applies it.
//
// A new copy of a table is written to a separate table, which CreateCopy creates, and Swap puts in the place of the
// original. The journal may repeat both steps after a failure, but a target.Store is promised that it does not get them
// twice. So CreateCopy is skipped if the copy exists, and Swap if the copy no longer does.
func (s store) Apply(ctx context.Context, in *journal.Step) (err error) {
	step := &target.Step{Action: actions[in.Action], Table: in.Table, From: in.From, Columns: in.Fields, Key: in.Key, Rows: in.Rows}
	if len(in.Key) == 0 && (step.Action == target.CreateTable || step.Action == target.WriteRows) {
		return journal.Refusef("its source has no key, and the sink writes rows by key; give it primary-keys in a transform")
	}
	switch in.Action {
	case journal.CreateCopy:
		if copied, err := s.Describe(ctx, in.Table); err != nil || copied != nil {
			return err
		}
		if model, err := s.Describe(ctx, in.From); err != nil {
			return err
		} else if model == nil {
			step.From = replica.Name{}
		}
	case journal.Swap:
		if copied, err := s.Describe(ctx, in.From); err != nil || copied == nil {
			return err
		}
	case journal.Alter:
		e := in.Edit
		step.Action, step.Column, step.OldColumn = columnActions[e.Change], e.Field.Field, e.Field.Field
		if e.Change == replica.RenameColumn {
			step.OldColumn.Name = e.OldName
		} else if e.Change == replica.AlterColumnType {
			step.OldColumn.Type = *e.OldType
		}
		if step.Initial, err = in.Initial(); err != nil {
			return err
		}
	}
	if err := s.lease(); err != nil {
		return err
	}
	return s.Store.Apply(ctx, step)
}

package journal

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"log/slog"
	"slices"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/timeservice"
)

// Sink keeps tables of a server equal to those of a source, exactly once. It must have one subtask. It implements connectors.Sink and
// replica.TargetReader.
type Sink struct {
	Server  Server
	Options replica.Options
	// Budget limits the bytes of uncommitted steps that are kept in memory and in checkpoints. Steps that do not fit
	// are staged in the store.
	//   - A positive value is the limit. Small steps may exceed it by another 16 MB in total.
	//   - Zero selects the default limit of 16 MB.
	//   - A negative value stages every step that has rows.
	Budget int
	// Backlog is how many bytes may wait behind a running commit before the source is slowed; 64 MB for 0. The job fails at 128 times that.
	// The queues of postponed tables may have as much again.
	Backlog int64
	// Patience is the longest that the source then waits at a time; 10 s for 0.
	Patience time.Duration
}

// Check implements connectors.Sink. A connector checks its configuration when it makes the Server.
func (Sink) Check() error { return nil }

// Committer implements connectors.Sink.
func (s Sink) Committer(ctx connectors.WriterContext) (connectors.Committer, error) {
	store, err := s.Server.Open(ctx)
	if err != nil {
		return nil, err
	}
	return &committer{
		id: attemptID(ctx), store: store, options: s.Options, log: ctx.Log, clock: ctx.Clock,
		maxQueued: maxBacklogs * cmp.Or(s.Backlog, defaultBacklog), retryAt: map[uint64]int64{},
	}, nil
}

func place(s Server, name replica.Name) (replica.Name, error) {
	name = s.Place(name)
	if name.Table == Table {
		return name, fmt.Errorf("%s: the sink keeps its progress in a table with this name; add a route", name)
	}
	if checker, ok := s.(NameChecker); ok {
		if err := checker.CheckName(name); err != nil {
			return name, fmt.Errorf("%s: %w", name, err)
		}
	}
	return name, nil
}

// withTarget opens a temporary store that belongs to no job, and calls work with it and with the description of the
// target table. The error wraps fs.ErrNotExist if the table does not exist.
func (s Sink) withTarget(ctx context.Context, target replica.Name, work func(Store, *Stored) error) error {
	target, err := place(s.Server, target)
	if err != nil {
		return err
	}
	store, err := s.Server.Open(connectors.WriterContext{Clock: timeservice.Wall{}, Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		return err
	}
	defer store.Close()
	var stored *Stored
	err = store.Do(ctx, "", func(ctx context.Context) (err error) {
		stored, err = store.Describe(ctx, target)
		return err
	})
	if err != nil {
		return err
	} else if stored == nil {
		return fmt.Errorf("%s at %v: %w", target, s.Server, fs.ErrNotExist)
	}
	return work(store, stored)
}

// CheckTarget returns the reason for which a job would not take over a table, whatever its source is. The error wraps fs.ErrNotExist if
// there is no such table.
func (s Sink) CheckTarget(ctx context.Context, target replica.Name) error {
	return s.withTarget(ctx, target, func(store Store, stored *Stored) error {
		if stored.Check == nil {
			return nil
		}
		return store.Do(ctx, "", func(ctx context.Context) error { return stored.Check(ctx, nil) })
	})
}

// Uncompared implements replica.TargetReader.
func (s Sink) Uncompared(ctx context.Context, t *replica.Table, target replica.Name) (names []string, err error) {
	err = s.withTarget(ctx, target, func(store Store, stored *Stored) error {
		for _, c := range t.Columns {
			if !store.Keeps(c.Type) || !stored.Schemaless && !slices.Contains(stored.Columns, c.Name) {
				names = append(names, c.Name)
			}
		}
		return nil
	})
	return names, err
}

// ReadTarget implements replica.TargetReader.
func (s Sink) ReadTarget(ctx context.Context, t *replica.Table, target replica.Name, each func(rows *column.Batch) error) error {
	var fields []types.Field
	for _, c := range t.Columns {
		fields = append(fields, c.Field)
	}
	rows, size := column.Builder{Types: t.Types()}, 0
	err := s.withTarget(ctx, target, func(store Store, _ *Stored) error {
		return store.Read(ctx, s.Server.Place(target), fields, func(values []types.Value) error {
			for _, v := range values {
				if text, ok := v.(string); ok {
					size += len(text)
				}
			}
			rows.Row(operators.Insert, values...)
			if rows.N < column.BatchRows && size < maxHeldBytes {
				return nil
			}
			size = 0
			return each(new(rows.Take()))
		})
	})
	if err != nil || rows.N == 0 {
		return err
	}
	return each(new(rows.Take()))
}

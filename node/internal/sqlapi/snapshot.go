package sqlapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/weirstream/weir/internal/longlock"
	"github.com/weirstream/weir/node/internal/tables"
	"github.com/weirstream/weir/node/sqlengine"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/session"
	"github.com/weirstream/weir/web"
)

// postgresEngine is the engine of one connection to PostgreSQL's port: pgwire.Engine.
type postgresEngine struct {
	*sqlengine.Cluster
	queryAccess
	tableOwners
	read     tables.ReadFunc // with the rights of the cluster
	reader   bool            // the user may only query
	snapshot atomic.Pointer[snapshot]
}

// MayRun implements pgwire.Engine.
func (e *postgresEngine) MayRun(st ast.Statement) error {
	if e.reader {
		return readerMayRun(st)
	}
	return nil
}

// Start implements session.Engine.
func (e *postgresEngine) Start(ctx context.Context, j session.Job) (session.Execution, error) {
	switch {
	case !j.Query && e.reader:
		return nil, errOnlyReads
	case !j.Query || j.Bounded:
	case e.snapshot.Load() != nil:
		return nil, errors.New("a query of an unbounded table cannot be repeated: run it outside the REPEATABLE READ transaction")
	default:
		j.Dropped("this query reads an unbounded table, so it runs until it is canceled or reaches its LIMIT, and psql shows no rows " +
			"until then: use COPY (query) TO STDOUT or a cursor, or query a materialized table")
	}
	return e.Cluster.Start(ctx, j)
}

// RepeatReads implements pgwire.Engine.
func (e *postgresEngine) RepeatReads(ctx context.Context) (end func()) {
	ctx, cancel := context.WithCancel(ctx)
	s := &snapshot{ctx: ctx, read: e.read, locations: map[string]string{}}
	e.snapshot.Store(s)
	return func() {
		e.snapshot.Store(nil)
		cancel()
		s.holders.Wait()
	}
}

// checkpointFunc is the signature of snapshot.checkpoint. It must be an alias, because package session finds
// TransactionCheckpoint by a type assertion that needs the identical type.
type checkpointFunc = func(keys []string, tables map[string]string, latest func() (string, error)) (string, error)

// TransactionCheckpoint returns the function by which package session chooses the checkpoints of a REPEATABLE READ
// transaction. It returns nil outside such a transaction.
func (e *postgresEngine) TransactionCheckpoint() checkpointFunc {
	if s := e.snapshot.Load(); s != nil {
		return s.checkpoint
	}
	return nil
}

// snapshot is the checkpoints that one transaction reads.
type snapshot struct {
	ctx     context.Context // ends with the transaction, or at its limit
	read    tables.ReadFunc
	holders sync.WaitGroup

	mu        longlock.Mutex    // guards locations, and is held while one is being chosen
	locations map[string]string // by the keys of the reads
}

// holdAttempts bounds how often a checkpoint may be deleted between being chosen and being held.
const holdAttempts = 5

// checkpoint returns the location of the checkpoint from which the transaction reads some tables of one job. tables has
// their IDs by name, and must not be empty.
//
// keys are opaque labels for these tables and for the other tables of their job. Reads that have a key in common get
// the same checkpoint. If all keys are new, latest chooses the checkpoint, which is held until the transaction ends.
func (s *snapshot) checkpoint(keys []string, tables map[string]string, latest func() (string, error)) (location string, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	// The tables share their checkpoints, so any one can stand for all. Min only makes the choice deterministic.
	name := slices.Min(slices.Collect(maps.Keys(tables)))
	for _, key := range keys {
		old := s.locations[key]
		if old != "" && location != "" && old != location {
			return "", fmt.Errorf("the job of %s was replaced during the transaction: run that again", name)
		}
		location = cmp.Or(location, old)
	}
	if location == "" {
		if location, err = s.hold(web.TableQuery{Table: name, ID: tables[name]}, latest); err != nil {
			return "", err
		}
	}
	for _, key := range keys {
		s.locations[key] = location
	}
	return location, nil
}

// hold keeps the latest checkpoint of a table until the snapshot ends. The leader does so for holdTime after each read.
func (s *snapshot) hold(q web.TableQuery, latest func() (string, error)) (_ string, err error) {
	for range holdAttempts {
		if q.At, err = latest(); err != nil {
			return "", err
		}
		if _, err = s.read.Checkpoint(s.ctx, q); err == nil {
			break
		}
	}
	if err != nil {
		return "", fmt.Errorf("cannot keep a checkpoint of %s for the transaction: %w", q.Table, err)
	}
	s.holders.Go(func() { s.read.Renew(s.ctx, q) }) // ends with s.ctx
	return q.At, nil
}

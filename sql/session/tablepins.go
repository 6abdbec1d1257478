package session

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/weirstream/weir/internal/longlock"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/session/internal/materialized"
)

// pin makes one query read all tables of a job from one checkpoint, however often it fetches them.
type pin struct {
	tables map[string]string // their ids, by their names; complete when the query is planned
	// released is set for a query without an end, before it starts. Its lookup joins read the latest checkpoint.
	released bool

	repeat transactionCheckpoint // nil unless the query is in a transaction that repeats its reads
	keys   []string              // for repeat

	mu       longlock.Mutex // guards location, and is held while that is being chosen
	location string
}

// transactionCheckpoint returns one checkpoint for all reads of a transaction that have a key in common, and calls latest
// if it has none yet. tables are those of a pin.
type transactionCheckpoint = func(keys []string, tables map[string]string, latest func() (string, error)) (string, error)

// transactional is an Engine whose queries may share their checkpoints.
type transactional interface {
	// TransactionCheckpoint returns nil if the next query chooses its own.
	TransactionCheckpoint() transactionCheckpoint
}

// transaction returns nil unless queries share their checkpoints.
func (s *Session) transaction() transactionCheckpoint {
	if engine, ok := s.config.Engine.(transactional); ok {
		return engine.TransactionCheckpoint()
	}
	return nil
}

// pinOf returns the pin of the current statement for a table.
func (s *Session) pinOf(path []string, m *catalog.Materialized) (*pin, error) {
	name := strings.Join(path, ".")
	key, connected := name, []catalog.Member{{Name: name}}
	if member := m.Dataflow.Member(name); member != nil && !member.Detached {
		key, connected = m.Dataflow.ID, m.Dataflow.Members
	}
	if s.pins[key] == nil {
		s.pins[key] = &pin{tables: map[string]string{}, repeat: s.transaction()}
	}
	p := s.pins[key]
	s.notePlanned(name, m.ID)
	p.tables[name] = m.ID
	if p.repeat == nil {
		return p, nil
	}
	// A table may join or leave a dataflow during the transaction, so its neighbours are keys too.
	p.keys = append(p.keys, "table "+name)
	e, err := s.Catalog.Materialized(path)
	if e != nil && e.Materialized.Previous != nil && e.Materialized.Previous.Apart {
		return p, nil // its rows are not yet those of the dataflow
	}
	for _, member := range connected {
		if !member.Detached {
			p.keys = append(p.keys, "connected "+member.Name)
		}
	}
	return p, err
}

// noteUnpinned tells a transaction of the tables whose reads it cannot repeat.
func (s *Session) noteUnpinned() {
	if s.transaction() == nil || s.config.Dropped == nil {
		return
	}
	for _, name := range slices.Sorted(maps.Keys(s.unpinned)) {
		s.config.Dropped("REPEATABLE READ does not apply to " + name + ", whose rows are in another system: each query reads its current rows")
	}
}

// pinned is a TableReader that obeys a pin.
type pinned struct {
	TableReader
	*pin
	store catalog.Store
}

// ReadTable implements TableReader.
func (p pinned) ReadTable(ctx context.Context, r TableRead) (version, stale string, err error) {
	if p.released {
		return p.TableReader.ReadTable(ctx, r)
	}
	p.TableReader = renameFollower{p.TableReader, p.store}
	p.mu.Lock()
	if p.location == "" && len(p.tables) == 1 && p.repeat == nil { // the first read chooses
		defer p.mu.Unlock()
		p.location, stale, err = p.TableReader.ReadTable(ctx, r)
		return p.location, stale, err
	}
	if p.location == "" && p.repeat != nil {
		p.location, err = p.repeat(p.keys, p.tables, func() (string, error) { return p.choose(ctx) })
	} else if p.location == "" {
		p.location, err = p.choose(ctx)
	}
	r.At = p.location
	p.mu.Unlock()
	if err != nil {
		return "", "", err
	}
	return p.TableReader.ReadTable(ctx, r)
}

// choose returns a checkpoint in which all tables are complete. It waits for one after the other, as they stay complete.
func (p pinned) choose(ctx context.Context) (location string, err error) {
	nothing := materialized.Read{NoRows: true, Restart: func() {}, Add: func([]byte) error { return nil }}
	for _, name := range slices.Sorted(maps.Keys(p.tables)) {
		if location, _, err = p.TableReader.ReadTable(ctx, TableRead{Table: name, ID: p.tables[name], Read: nothing}); err != nil {
			return "", err
		}
	}
	return location, nil
}

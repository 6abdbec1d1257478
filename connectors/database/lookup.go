package database

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"sync"
	"time"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/timeservice"
)

// Defaults of LookupConfig.
const (
	// DefaultCache is how many keys are remembered.
	DefaultCache = 10_000
	// DefaultFresh is for how long.
	DefaultFresh = time.Minute
	// together is how long a key waits for others, to be asked for with them, and maxTogether how many go at once.
	together    = time.Millisecond
	maxTogether = 500
)

// LookupConfig says what rows are looked up.
type LookupConfig struct {
	Server Server
	Table  string
	// Key is the column by which rows are found. It needs an index.
	Key string
	// Cache is how many keys are remembered, those without rows too; DefaultCache for 0, none for less.
	Cache int
	// Fresh is for how long they are; DefaultFresh for 0.
	Fresh time.Duration
}

// Lookup finds rows of V by a key. Any number of goroutines may use it at a time, as the calls of stream.Async do: what they miss at about
// the same time is asked for in one query.
type Lookup[K comparable, V any] struct {
	config  LookupConfig
	db      *sql.DB
	dialect dialect
	columns []column
	clock   timeservice.Clock

	// mu guards what is below.
	mu    sync.Mutex
	cache map[K]known[V]
	next  *question[K, V] // that is still being gathered; nil for none
}

type known[V any] struct {
	rows  []V
	until flow.Time
}

// question is one query for many keys.
type question[K comparable, V any] struct {
	keys    []K
	asked   map[K]bool
	full    chan struct{}
	answer  map[K][]V
	err     error
	settled chan struct{}
}

// NewLookup makes a Lookup. It connects when it is first used, and must be closed.
func NewLookup[K comparable, V any](c LookupConfig) (*Lookup[K, V], error) {
	columns, err := columnsOf(reflect.TypeFor[V]())
	if err != nil {
		return nil, err
	}
	if c.Table == "" || c.Key == "" {
		return nil, errors.New("database: a lookup needs a Table and the Key column")
	}
	if c.Cache == 0 {
		c.Cache = DefaultCache
	}
	if c.Fresh == 0 {
		c.Fresh = DefaultFresh
	}
	db, d, err := c.Server.open()
	if err != nil {
		return nil, err
	}
	return &Lookup[K, V]{config: c, db: db, dialect: d, columns: columns, clock: timeservice.Wall{}, cache: map[K]known[V]{}}, nil
}

// Find returns the rows that have key, none if there are none. They must not be changed.
func (l *Lookup[K, V]) Find(ctx context.Context, key K) ([]V, error) {
	now := l.clock.Now()
	l.mu.Lock()
	if k, ok := l.cache[key]; ok && k.until > now {
		l.mu.Unlock()
		return k.rows, nil
	}
	q := l.next
	if q == nil {
		q = &question[K, V]{asked: map[K]bool{}, full: make(chan struct{}), settled: make(chan struct{})}
		l.next = q
		// Ends by itself after one query.
		go l.ask(q)
	}
	if !q.asked[key] {
		q.asked[key] = true
		if q.keys = append(q.keys, key); len(q.keys) == maxTogether {
			l.next = nil
			close(q.full)
		}
	}
	l.mu.Unlock()
	select {
	case <-q.settled:
		return q.answer[key], q.err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// ask gathers keys for a moment, asks for them and remembers the answers.
func (l *Lookup[K, V]) ask(q *question[K, V]) {
	defer close(q.settled)
	over := make(chan struct{})
	alarm := l.clock.AfterFunc(together, func() { close(over) })
	select {
	case <-over:
	case <-q.full:
		alarm.Stop()
	}
	l.mu.Lock()
	if l.next == q {
		l.next = nil
	}
	l.mu.Unlock()
	q.err = l.config.Server.again(context.Background(), "look up in "+l.config.Table, func(ctx context.Context) error {
		return l.config.Server.inTime(ctx, len(q.keys), func(ctx context.Context) error { return l.query(ctx, q) })
	})
	if q.err != nil || l.config.Cache < 0 {
		return
	}
	until := l.clock.Now().Add(flow.Duration(l.config.Fresh))
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, k := range q.keys {
		if len(l.cache) >= l.config.Cache {
			l.forget()
		}
		l.cache[k] = known[V]{q.answer[k], until}
	}
}

// forget makes room: what is out of date goes, and a part of the rest if that is not enough.
func (l *Lookup[K, V]) forget() {
	now := l.clock.Now()
	for k, v := range l.cache {
		if v.until <= now {
			delete(l.cache, k)
		}
	}
	for k := range l.cache {
		if len(l.cache) <= l.config.Cache*9/10 {
			return
		}
		delete(l.cache, k)
	}
}

func (l *Lookup[K, V]) query(ctx context.Context, q *question[K, V]) error {
	q.answer = make(map[K][]V, len(q.keys))
	holders, args := make([]string, len(q.keys)), make([]any, len(q.keys))
	for i, k := range q.keys {
		holders[i], args[i] = l.dialect.holder(i+1), k
	}
	key := l.dialect.quote(l.config.Key)
	rows, err := l.db.QueryContext(ctx, fmt.Sprintf("SELECT %s, %s FROM %s WHERE %[1]s IN (%[4]s)",
		key, l.dialect.quoteAll(namesOf(l.columns)), l.dialect.quote(l.config.Table), strings.Join(holders, ", ")), args...)
	if err != nil {
		return err
	}
	defer rows.Close()
	for rows.Next() {
		var k K
		var v V
		if err := rows.Scan(append([]any{&k}, placesOf(l.columns, &v)...)...); err != nil {
			return err
		}
		q.answer[k] = append(q.answer[k], v)
	}
	return rows.Err()
}

// Close ends the connections.
func (l *Lookup[K, V]) Close() error { return l.db.Close() }

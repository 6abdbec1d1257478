package chaos

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// This file is the workload of Options.Tables. The table base counts the rows of a growing directory. Statements create, index, suspend,
// resume and drop further tables, which read base in the same job. No statement names base, so it must keep running by itself.

const (
	// feedKeys is the number of rows in each file: one for each key from 1 on.
	feedKeys = 20
	// liveTables is how many tables the statements work on at a time.
	liveTables = 4
	// steadyTables are never changed. With them, the job is large enough to queue the last of the live tables, and no other.
	steadyTables = 12
	// maxIndexes of one table are well below the product's limit.
	maxIndexes = 3
	// tablePause is the time between two files, two statements or two queries.
	tablePause = time.Second
)

// The states of a table that statements lead to.
const absent, running, suspended = "", "RUNNING", "SUSPENDED"

// tableModel holds the possible states of one table. Names are never reused.
type tableModel struct {
	name    string
	modulus int      // of its groups
	state   string   // after the last statement that has succeeded
	doubts  []string // the states after the statements that have failed, which may take effect at any time
	indexes []string // those whose CREATE has succeeded
	tried   int      // the number of CREATE INDEX statements
}

// tableLoad is the state of the workload.
type tableLoad struct {
	*Run
	files  atomic.Int64  // counts a file before it appears
	tables []*tableModel // all that there have been; only prepare, changer and the checks after it use them
}

func (l *tableLoad) feedDir() string { return filepath.Join(l.options.Dir, "feed") }

// prepare creates base, before the first fault.
func (l *tableLoad) prepare(ctx context.Context) error {
	if err := os.Mkdir(l.feedDir(), 0o755); err != nil {
		return err
	}
	if err := l.addFile(); err != nil {
		return err
	}
	_, err := l.cluster.sql(ctx, fmt.Sprintf(`
		CREATE TABLE feed (k INT) WITH ('connector' = 'filesystem', 'path' = '%s', 'format' = 'csv', 'source.monitor-interval' = '500 ms');
		CREATE TABLE slow (n INT) WITH ('connector' = 'datagen', 'number-of-rows' = '%d', 'rows-per-second' = '10');
		SET 'parallelism.default' = '%d';
		CREATE MATERIALIZED TABLE base FRESHNESS = INTERVAL '1' SECOND AS SELECT k, COUNT(*) AS n FROM feed GROUP BY k`,
		strings.ReplaceAll(l.feedDir(), "'", "''"), slowRows, l.options.tableSlots()))
	for i := 0; i < steadyTables && err == nil; i++ {
		t := &tableModel{name: fmt.Sprint("t", i), modulus: 2 + i, state: running}
		l.tables = append(l.tables, t)
		_, err = l.cluster.sql(ctx, t.create())
	}
	return err
}

func (t *tableModel) create() string {
	return fmt.Sprintf("CREATE MATERIALIZED TABLE %s AS SELECT k %% %d AS g, SUM(k * n) AS total FROM base GROUP BY k %% %[2]d",
		t.name, t.modulus)
}

func (l *tableLoad) addFile() error {
	var rows []byte
	for k := range feedKeys {
		rows = fmt.Appendln(rows, k+1)
	}
	hidden := filepath.Join(l.feedDir(), ".next")
	if err := os.WriteFile(hidden, rows, 0o600); err != nil {
		return err
	}
	return os.Rename(hidden, filepath.Join(l.feedDir(), fmt.Sprint(l.files.Add(1))))
}

// work runs statements and queries until the faults are over, and then checks the tables.
func (l *tableLoad) work(ctx context.Context) {
	var all sync.WaitGroup
	for _, step := range []func(context.Context) error{
		func(context.Context) error { return l.addFile() }, l.changer(), l.reader(), l.slowQuery,
	} {
		all.Go(func() {
			for ; ctx.Err() == nil && !l.calm(); pause(ctx, tablePause) {
				l.judge(ctx, step(ctx))
			}
		})
	}
	all.Wait()
	l.judge(ctx, l.addFile()) // a table that has stopped lacks at least this file
	l.judge(ctx, l.eventually(ctx, l.checkAll))
}

func (l *tableLoad) judge(ctx context.Context, err error) {
	if err != nil && ctx.Err() == nil {
		l.problem("materialized tables: %v", err)
	}
}

// try runs a statement that a fault may make fail, and counts it.
func (l *tableLoad) try(ctx context.Context, kind, statement string) (rows [][]string, ok bool) {
	rows, err := l.cluster.sql(ctx, statement)
	if ctx.Err() != nil {
		return nil, false
	}
	l.report.statement(kind, err == nil)
	if err != nil {
		l.note("%s: %v", statement, err)
	}
	return rows, err == nil
}

// changer returns a step that runs one statement on one of the live tables.
func (l *tableLoad) changer() func(context.Context) error {
	rng := rand.New(rand.NewPCG(l.options.Seed, 1))
	var live [liveTables]*tableModel
	return func(ctx context.Context) error {
		listed, ok := l.try(ctx, "SHOW", "SHOW MATERIALIZED TABLES")
		if !ok {
			return nil
		}
		i := rng.IntN(liveTables)
		if live[i] == nil || stateIn(listed, live[i].name) == absent {
			live[i] = &tableModel{name: fmt.Sprint("t", len(l.tables)), modulus: 2 + rng.IntN(feedKeys/2)}
			l.tables = append(l.tables, live[i])
		}
		if l.change(ctx, live[i], stateIn(listed, live[i].name), rng.IntN(3)) {
			return nil
		}
		// The next statement restarts the job, which would hide that this one has left it stopped.
		files := l.files.Load()
		return l.eventually(ctx, func(ctx context.Context) error { return l.checkAdvanced(ctx, files) })
	}
}

// change runs a statement that suits the state of t, and reports whether it has succeeded.
func (l *tableLoad) change(ctx context.Context, t *tableModel, state string, choice int) bool {
	kind, statement, next := "DROP", "DROP MATERIALIZED TABLE "+t.name, absent
	switch {
	case state == absent:
		kind, statement, next = "CREATE", t.create(), running
	case choice == 0:
	case state == suspended:
		kind, statement, next = "RESUME", "ALTER MATERIALIZED TABLE "+t.name+" RESUME", running
	case choice == 1 && t.tried < maxIndexes:
		t.tried++
		index := fmt.Sprint(t.name, "_", t.tried)
		_, ok := l.try(ctx, "CREATE INDEX", "CREATE INDEX "+index+" ON "+t.name+" (total)")
		if ok {
			t.indexes = append(t.indexes, index)
		}
		return ok
	default:
		kind, statement, next = "SUSPEND", "ALTER MATERIALIZED TABLE "+t.name+" SUSPEND", suspended
	}
	_, ok := l.try(ctx, kind, statement)
	if ok {
		t.state = next
	} else {
		t.doubts = append(t.doubts, next)
	}
	return ok
}

// stateIn finds a table in the result of SHOW MATERIALIZED TABLES.
func stateIn(listed [][]string, name string) string {
	if i := slices.IndexFunc(listed, func(row []string) bool { return row[0] == name }); i >= 0 {
		return listed[i][1]
	}
	return absent
}

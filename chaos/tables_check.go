package chaos

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

const (
	inBatchMode = "SET 'execution.runtime-mode' = 'batch'; "
	countBase   = inBatchMode + "SELECT COALESCE(SUM(n), 0) FROM base"
	// slowRows make a query last for seconds, so that faults find it in the actor tree.
	slowRows = 50
)

// countIn returns the only value of a result, or -1.
func countIn(rows [][]string) int64 {
	if len(rows) != 1 {
		return -1
	}
	n, err := strconv.ParseInt(rows[0][0], 10, 64)
	if err != nil { // no check accepts -1
		return -1
	}
	return n
}

// reader returns a step that queries base. The count must never go back, nor exceed the input.
func (l *tableLoad) reader() func(context.Context) error {
	var last int64
	return func(ctx context.Context) error {
		rows, ok := l.try(ctx, "SELECT", countBase)
		if !ok {
			return nil
		}
		n, written := countIn(rows), l.files.Load()*feedKeys
		if n < last || n > written {
			return fmt.Errorf("base counts %v rows, but an earlier query saw %d, and %d were written", rows, last, written)
		}
		last = n
		return nil
	}
}

// slowQuery may fail, but must not return a part of its result.
func (l *tableLoad) slowQuery(ctx context.Context) error {
	rows, ok := l.try(ctx, "slow SELECT", inBatchMode+"SELECT COUNT(*) FROM slow")
	if ok && countIn(rows) != slowRows {
		return fmt.Errorf("a query has counted %v of %d rows, and has reported no error", rows, slowRows)
	}
	return nil
}

// eventually repeats a check until it passes. Its time limit begins after the last fault.
func (l *tableLoad) eventually(ctx context.Context, check func(context.Context) error) error {
	for since := time.Now(); ; pause(ctx, tablePause) {
		err := check(ctx)
		switch {
		case err == nil || ctx.Err() != nil:
			return err
		case !l.calm():
			since = time.Now()
		case time.Since(since) > l.options.calmLimit():
			return fmt.Errorf("%v after the last fault, %w", l.options.calmLimit(), err)
		}
	}
}

// checkAdvanced returns an error unless base runs, and has the rows of so many files.
func (l *tableLoad) checkAdvanced(ctx context.Context, files int64) error {
	listed, err := l.cluster.sql(ctx, "SHOW MATERIALIZED TABLES")
	if err != nil {
		return err
	}
	if stateIn(listed, "base") != running {
		return fmt.Errorf("base is not running: %v", listed)
	}
	return l.checkRows(ctx, fmt.Sprintf("SELECT COUNT(*) FROM base WHERE n >= %d", files), [][]int64{{feedKeys}})
}

func (l *tableLoad) checkRows(ctx context.Context, query string, want [][]int64) error {
	rows, err := l.cluster.sql(ctx, inBatchMode+query)
	if err == nil && fmt.Sprint(rows) != fmt.Sprint(want) {
		err = fmt.Errorf("%s returns %v, and must return %v", query, rows, want)
	}
	return err
}

// checkAll compares all tables with their models and the input. It changes nothing.
func (l *tableLoad) checkAll(ctx context.Context) error {
	files := l.files.Load()
	if err := l.checkAdvanced(ctx, files); err != nil {
		return err
	}
	if err := l.checkRows(ctx, "SELECT COUNT(*), MAX(n) FROM base", [][]int64{{feedKeys, files}}); err != nil {
		return err
	}
	listed, err := l.cluster.sql(ctx, "SHOW MATERIALIZED TABLES")
	if err != nil {
		return err
	}
	for _, t := range l.tables {
		if err := l.checkTable(ctx, t, stateIn(listed, t.name)); err != nil {
			return err
		}
	}
	return l.cluster.ask(0, func(cl *client.Client) error {
		jobs, err := cl.Jobs(ctx)
		jobs = slices.DeleteFunc(jobs, func(j web.Job) bool { return j.State.Terminal() || !strings.HasPrefix(j.Name, web.TableJobPrefix) })
		if err == nil && len(jobs) != 1 {
			err = fmt.Errorf("the tables have %d jobs, and must have one", len(jobs))
		}
		return err
	})
}

func (l *tableLoad) checkTable(ctx context.Context, t *tableModel, state string) error {
	if state != t.state && !slices.Contains(t.doubts, state) {
		return fmt.Errorf("%s is %q, but its statements lead to %q, and those that have failed to %q", t.name, state, t.state, t.doubts)
	}
	if state != running {
		return nil
	}
	indexes, err := l.cluster.sql(ctx, "SHOW INDEXES FROM "+t.name)
	if err != nil {
		return err
	}
	for _, name := range t.indexes {
		if !slices.ContainsFunc(indexes, func(row []string) bool { return row[0] == name && slices.Contains(row, "READY") }) {
			return fmt.Errorf("the index %s is missing or incomplete: %v", name, indexes)
		}
	}
	// The condition holds for all rows. It makes the query use an index, if there is one.
	return l.checkRows(ctx, "SELECT g, total FROM "+t.name+" WHERE total > 0 ORDER BY g", t.rows(l.files.Load()))
}

// rows returns the content of the table after so many files.
func (t *tableModel) rows(files int64) (rows [][]int64) {
	for g := range t.modulus {
		rows = append(rows, []int64{int64(g), 0})
	}
	for k := 1; k <= feedKeys; k++ {
		rows[k%t.modulus][1] += int64(k) * files
	}
	return rows
}

package storetest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/stream"
)

// Job returns the job of a SQL script.
func Job(script string) *stream.Job {
	j, _ := Query(script, "")
	return j
}

// Plan returns the error of planning a script.
func Plan(script string) error {
	_, err := Job(script).Build()
	return err
}

// Run runs a script to its end.
func Run(t testing.TB, script string) error {
	_, err := local.Run(t.Context(), Job(script), local.Config{Parallelism: 2})
	return err
}

// Result is the table that a query has produced so far.
type Result struct {
	changes *memory.Collector[change]
}

// query selects columns, which are separated by ";", as one string. from is the rest of the statement.
func query(tables, columns, from string) (*stream.Job, Result) {
	var texts []string
	for c := range strings.SplitSeq(columns, ";") {
		texts = append(texts, "COALESCE(CAST("+c+" AS STRING), 'NULL')")
	}
	return Query(tables, "SELECT "+strings.Join(texts, " || '|' || ")+" FROM "+from)
}

// Rows returns the rows in sorted order, with "|" between their columns.
func (r Result) Rows() (rows []string) {
	counts := map[string]int{}
	for _, c := range r.changes.Values() {
		if c.Retracts {
			counts[c.Line]--
		} else {
			counts[c.Line]++
		}
	}
	for row, n := range counts {
		if n < 0 {
			rows = append(rows, "retracted, but never added: "+row)
		}
		rows = append(rows, slices.Repeat([]string{row}, max(n, 0))...)
	}
	slices.Sort(rows)
	return rows
}

// TrySelect runs a bounded query over the tables of a script. columns are separated by ";".
func TrySelect(t testing.TB, tables, columns, from string) ([]string, error) {
	j, r := query(tables, columns, from)
	_, err := local.Run(t.Context(), j, local.Config{Parallelism: 2})
	return r.Rows(), err
}

// Select is TrySelect for a query that must succeed.
func Select(t testing.TB, tables, columns, from string) []string {
	t.Helper()
	rows, err := TrySelect(t, tables, columns, from)
	Must(t, err)
	return rows
}

// Running is an unbounded query, which ends with its test.
type Running struct {
	Result
	*local.Execution
	t testing.TB
}

// Follow starts a query, and waits for its first checkpoint, by which its sources have their start positions.
func Follow(t testing.TB, tables, columns, from string) Running {
	t.Helper()
	j, result := query(tables, columns, from)
	x, err := local.Start(j, local.Config{Parallelism: 2, CheckpointInterval: 100 * time.Millisecond})
	Must(t, err)
	t.Cleanup(x.Close)
	r := Running{result, x, t}
	r.until("a checkpoint", func() bool { return x.Status().Completed > 0 })
	return r
}

func (r Running) until(what string, holds func() bool) {
	r.t.Helper()
	wait.Until(r.t, what, func() bool {
		select {
		case <-r.Done():
			_, err := r.Wait()
			r.t.Fatalf("the job has ended before %s: %v", what, err)
		default:
		}
		return holds()
	})
}

// Becomes waits until the result has exactly these rows.
func (r Running) Becomes(rows ...string) {
	r.t.Helper()
	defer func() {
		if r.t.Failed() {
			r.t.Logf("the result is %q", r.Rows())
		}
	}()
	r.until(fmt.Sprintf("%q", rows), func() bool { return slices.Equal(r.Rows(), rows) })
}

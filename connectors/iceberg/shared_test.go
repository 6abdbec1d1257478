package iceberg

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// This file has tables that several kinds of sinks write.

// prepareRows passes batches to a new RowSink for the table of c, and returns its committables.
func (c reportCase) prepareRows(config SinkConfig, batches ...column.Batch) [][]byte {
	config.Table = Table{c.sink.catalog, "db", "t"}
	columns := []types.Field{c.source.Columns[0].Field, c.source.Columns[1].Field}
	w, err := RowSink(config, columns).Writer(connectors.WriterContext{Fresh: true, Log: quiet}, nil)
	check(c.t, err)
	for i := range batches {
		check(c.t, w.Write(&batches[i], flow.MinTime))
	}
	prepared, err := w.Prepare(1, false)
	check(c.t, errors.Join(err, w.Close()))
	return prepared
}

func (c reportCase) commitRows(prepared [][]byte) {
	committer, err := c.sink.destination("db", "t").Committer(connectors.WriterContext{Log: quiet})
	check(c.t, err)
	check(c.t, errors.Join(committer.Commit(c.t.Context(), prepared), committer.Close()))
}

// randomChanges returns a batch, and the value that it leaves for each of its ids; "" for none.
func (c reportCase) randomChanges(r *rand.Rand, v string) (column.Batch, map[int64]string) {
	b, left := column.Builder{Types: c.source.Types()}, map[int64]string{}
	for range 4 {
		id, op := r.Int64N(8), operators.Insert
		left[id] = v
		if r.IntN(4) == 0 {
			op, left[id] = operators.Delete, ""
		}
		b.Row(op, id, v)
	}
	return b.Take(), left
}

// Two jobs with an index, jobs with equality deletes, batch jobs and compactions share a table. The last commit of a key wins.
func TestSinksShareTable(t *testing.T) {
	seeds, steps := *tableSeeds, min(12**tableSeeds, 100)
	if testing.Short() {
		seeds = 1
	}
	for seed := range uint64(seeds) {
		r, first := rand.New(rand.NewPCG(seed, 1)), newReportCase(t, 2+int(seed%2), [][]string{nil, {"truncate(1, v)"}}[seed/2%2]...)
		second := reportCase{newTablesJob(t, replica.Evolve), first.source}
		second.sink, second.attempt = first.sink, 1000 // another series
		second.start(2, false)
		first.announce(first.source)
		jobs, rows := []reportCase{first, second}, map[int64]string{}
		var pending [2][]map[int64]string
		for step := range steps {
			b, left := first.randomChanges(r, fmt.Sprint(step%3, "-", step))
			switch at, how := r.IntN(2), r.IntN(10); {
			case step < 2 || how < 2:
				first.commitRows(first.prepareRows(SinkConfig{Upsert: true, PositionDeletes: step >= 2 && how == 0}, b))
				maps.Copy(rows, left)
			case how == 2:
				first.compact("t", at == 0)
			case how == 3:
				jobs[at].start(1+r.IntN(2), false)
			case how < 7 && len(pending[at]) > 0:
				jobs[at].commitOldest()
				maps.Copy(rows, pending[at][0])
				pending[at] = pending[at][1:]
			default:
				jobs[at].send(replica.Rows, first.source, b)
				jobs[at].barrier(false)
				pending[at] = append(pending[at], left)
			}
			var want []string
			for _, id := range slices.Sorted(maps.Keys(rows)) {
				if rows[id] != "" {
					want = append(want, fmt.Sprint([]any{id, rows[id]}))
				}
			}
			first.has(want...)
		}
	}
}

// A batch job cannot find the positions of rows in an ORC file, which another engine may have written.
func TestUnreadableFilesGetEqualityDeletes(t *testing.T) {
	c := newReportCase(t, 2)
	c.announce(c.source)
	row := func() column.Batch {
		b := column.Builder{Types: c.source.Types()}
		b.Row(operators.Insert, int64(1), "a")
		return b.Take()
	}
	old := c.prepareRows(SinkConfig{}, row())
	c.commitRows([][]byte{bytes.Replace(old[0], []byte(parquetFormat), []byte("ORC"), 1)})
	c.commitRows(c.prepareRows(SinkConfig{Upsert: true, PositionDeletes: true}, row()))
	if n := c.total("equality-deletes"); n != "1" {
		t.Errorf("the table has %s equality deletes", n)
	}
}

// A column that is all NULL may have no values.
func TestNullColumnWithoutValues(t *testing.T) {
	c := newReportCase(t, 2)
	c.announce(c.source)
	b := column.Batch{N: column.BatchRows, Columns: []column.Column{{Ints: make([]int64, column.BatchRows)}, {}}}
	for row := range b.N {
		b.Columns[1].SetNull(row)
	}
	const batches = openAtRows/column.BatchRows + 1
	c.commitRows(c.prepareRows(SinkConfig{}, slices.Repeat([]column.Batch{b}, batches)...))
	c.has(slices.Repeat([]string{"[0 <nil>]"}, batches*b.N)...)
}

// The writers would take the files of a part that a barrier has overtaken for committed.
func TestOvertakenPartIsRefused(t *testing.T) {
	c := newReportCase(t, 2)
	c.put(1, 1, "a")
	c.writers[0].Snapshot()
	_, err := c.gatherer.Prepare(1, false)
	check(t, err)
	if err := c.gatherer.Write(&operatortest.Take[commitPart](c.writers[0], 0)[0], flow.MinTime); !errors.Is(err, errUnaligned) {
		t.Errorf("got the error %v", err)
	}
}

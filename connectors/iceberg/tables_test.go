package iceberg

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"log/slog"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

var tableSeeds = flag.Int("tables.seeds", 2, "how many random histories TestTablesEqualModel tries")

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// tablesJob runs the operators of WriteTables step by step.
type tablesJob struct {
	t       testing.TB
	sink    *tablesSink
	options replica.Options
	attempt int
	log     strings.Builder // of the distributor

	own         *distributor
	distributor *operatortest.Harness
	writers     []*operatortest.Harness
	operators   []*indexedWriter // of writers
	gatherer    connectors.Writer[commitPart]
	committer   connectors.Committer
	snapshots   []*operatortest.Snapshot // of the last checkpoint: the distributor's, then the writers'
	saved, next flow.CheckpointID        // the last checkpoint, and the last barrier
	held        [][]byte                 // the state of the gatherer
	pending     [][][]byte               // by checkpoint
}

var quiet = slog.New(slog.DiscardHandler)

func newTablesJob(t testing.TB, behavior replica.Behavior) *tablesJob {
	j := &tablesJob{t: t, sink: &tablesSink{catalog: Catalog{Warehouse: t.TempDir()}}}
	j.options = replica.Options{Policy: replica.Policy{Behavior: behavior}, Snapshots: true}
	j.options.Properties = map[string]string{"write.parquet.compression-codec": "uncompressed"}
	return j
}

// start begins an attempt at the last checkpoint. Its commits stay pending.
func (j *tablesJob) start(parallelism int, disk bool) {
	for _, w := range j.writers {
		w.Close()
	}
	j.attempt, j.next = j.attempt+1, j.saved
	var own, ofWriters []*operatortest.Snapshot
	if j.snapshots != nil {
		own, ofWriters = j.snapshots[:1], j.snapshots[1:]
	}
	d := &distributor{sink: j.sink, options: j.options}
	j.operators = nil
	j.distributor, j.writers = operatortest.Open(j.t, operatortest.Setup{New: func() operators.Operator { return d }, Restore: own}), nil
	j.own = d
	d.ctx.Log = slog.New(slog.NewTextHandler(&j.log, nil))
	d.out.writers, d.out.groups = parallelism, flow.DefaultMaxParallelism
	for i := range parallelism {
		j.writers = append(j.writers, operatortest.Open(j.t, operatortest.Setup{
			New: func() operators.Operator {
				j.operators = append(j.operators, &indexedWriter{sink: j.sink, series: fmt.Sprint("series", j.attempt)})
				return j.operators[len(j.operators)-1]
			},
			Subtask: i, Parallelism: parallelism, Restore: ofWriters, Disk: disk,
		}))
		j.writers[i].TakeAll(0) // the checkpoint's own parts
	}
	ctx := connectors.WriterContext{Attempt: flow.Attempt(j.attempt), Log: quiet}
	j.gatherer, _ = j.sink.Writer(ctx, j.held)
	j.committer, _ = j.sink.Committer(ctx)
}

func (j *tablesJob) send(kind replica.Kind, table *replica.Table, rows column.Batch) {
	j.pass(replica.Batch{Kind: kind, Table: table, Rows: rows})
}

func (j *tablesJob) pass(b replica.Batch) {
	operatortest.Push(j.distributor, 0, b, flow.MinTime)
	j.distributor.Flush()
	for _, sent := range operatortest.Take[piece](j.distributor, 0) {
		encoded, err := pieceCodec{}.Append(nil, &sent)
		check(j.t, err)
		var p piece
		_, err = pieceCodec{}.Read(encoded, &p)
		check(j.t, err)
		operatortest.Push(j.writers[p.Subtask], 0, p, flow.MinTime)
	}
}

func (j *tablesJob) announce(table *replica.Table) { j.send(replica.Schema, table, column.Batch{}) }

func (j *tablesJob) row(table *replica.Table, op operators.Op, values ...types.Value) {
	b := column.Builder{Types: table.Types()}
	b.Row(op, values...)
	j.send(replica.Rows, table, b.Take())
}

// barrier passes a barrier through all operators. The gatherer does not get that of an aborted checkpoint.
func (j *tablesJob) barrier(aborted bool) {
	snapshots := []*operatortest.Snapshot{j.distributor.Snapshot()}
	for _, w := range j.writers {
		snapshots = append(snapshots, w.Snapshot())
		for _, part := range operatortest.Take[commitPart](w, 0) {
			check(j.t, j.gatherer.Write(&part, flow.MinTime))
		}
	}
	j.next++
	if !aborted {
		prepared, err := j.gatherer.Prepare(j.next, false)
		check(j.t, err)
		j.held, _ = j.gatherer.Snapshot()
		j.saved, j.snapshots, j.pending = j.next, snapshots, append(j.pending, prepared)
	}
}

func (j *tablesJob) commitOldest() {
	check(j.t, j.committer.Commit(context.Background(), j.pending[0]))
	j.pending = j.pending[1:]
}

func (j *tablesJob) commitAll() {
	for j.barrier(false); len(j.pending) > 0; {
		j.commitOldest()
	}
}

func (j *tablesJob) load(name string) *table {
	t, err := j.sink.catalog.connect().load(context.Background(), "db", name)
	check(j.t, err)
	return t
}

// compact rewrites all files of a table, as another engine would, and may expire all snapshots but the newest.
func (j *tablesJob) compact(name string, expire bool) {
	to := j.sink.destination("db", name)
	to.Properties = map[string]string{
		RewriteProperty: "true", "flink-maintenance.rewrite.min-input-files": "1", ExpireProperty: "true",
		"flink-maintenance.expire-snapshots.max-snapshot-age-seconds": "0",
	}
	c := &committer{destination: to, ctx: connectors.WriterContext{Log: quiet}, catalog: j.sink.catalog.connect()}
	check(j.t, c.maintain(context.Background(), j.load(name).UUID, tasks{Rewrite: true, Expire: expire, Last: true}))
}

// lines returns the names of a table's columns, and then its rows in order.
func (j *tablesJob) lines(name string) []string {
	t := j.load(name)
	scan := keyScan{table: t, key: t.schema(t.CurrentSchema).Fields}
	defer scan.deletes.close()
	var rows []string
	if head := t.head(mainBranch); head != nil {
		files, _, err := t.liveFiles(head)
		check(j.t, err)
		for _, f := range files {
			if f.Content == equalityDeletes && strings.Contains(f.Path, "-series") {
				j.t.Fatalf("%s has equality deletes", f.Path)
			}
			if f.Content == dataContent {
				check(j.t, scan.each(context.Background(), f, func(b *column.Batch, _ int64) error {
					for _, row := range b.Selected() {
						rows = append(rows, fmt.Sprint(b.Values(sqlTypes(scan.key), int(row))))
					}
					return nil
				}))
			}
		}
	}
	return append([]string{namesOf(scan.key)}, slices.Sorted(slices.Values(rows))...)
}

func (j *tablesJob) want(name string, lines ...string) {
	j.t.Helper()
	if got := j.lines(name); !slices.Equal(got, lines) {
		j.t.Fatalf("table %s:\ngot  %q\nwant %q", name, got, lines)
	}
}

// sourceTable makes a table of columns such as "3 name string". The column id is the key.
func sourceTable(id uint64, target string, columns ...string) *replica.Table {
	t := &replica.Table{ID: id, Source: fmt.Sprint("public.s", id), Targets: []replica.Name{{Database: "db", Table: target}}}
	for i, text := range columns {
		var c replica.Column
		var kind string
		fmt.Sscan(text, &c.ID, &c.Name, &kind)
		if c.Type = primitives[kind]; c.Name == "id" {
			c.Type.NotNull, t.Key = true, []int{i}
		}
		t.Columns = append(t.Columns, c)
	}
	return t
}

func withInitial(c *replica.Column, v types.Value) {
	b := column.Builder{Types: []types.Type{c.Type}}
	b.Row(operators.Insert, v)
	c.Initial, _ = column.Codec{}.Append(nil, new(b.Take()))
}

// modelTable is a source table. Its methods return changed copies.
type modelTable struct {
	*replica.Table
	rows   [][]types.Value
	lastID int
	shown  *modelTable // while it is copied again
}

func (m modelTable) lines() []string {
	if m.shown != nil {
		return m.shown.lines()
	}
	var names, rows []string
	for _, c := range m.Columns {
		names = append(names, c.Name)
	}
	for _, row := range m.rows {
		rows = append(rows, fmt.Sprint(row))
	}
	return append([]string{strings.Join(names, ", ")}, slices.Sorted(slices.Values(rows))...)
}

func (m modelTable) changeRows(j *tablesJob, r *rand.Rand) modelTable {
	b := column.Builder{Types: m.Types()}
	m.rows = slices.Clone(m.rows)
	for range 1 + r.IntN(12) {
		row := []types.Value{r.Int64N(24)}
		for range m.Columns[1:] {
			row = append(row, r.Int64N(3))
		}
		at, deletes := slices.IndexFunc(m.rows, func(old []types.Value) bool { return old[0] == row[0] }), r.IntN(3) == 0
		if at >= 0 && deletes {
			b.Row(operators.Delete, m.rows[at]...)
		} else {
			b.Row(operators.Insert, row...)
			m.rows = append(m.rows, row)
		}
		if at >= 0 && (deletes || m.Key != nil) {
			m.rows = slices.Delete(m.rows, at, at+1)
		}
	}
	j.send(replica.Rows, m.Table, b.Take())
	return m
}

// copyAgain begins a new copy, or mostly ends the one that is under way.
func (m modelTable) copyAgain(j *tablesJob, r *rand.Rand) modelTable {
	if m.shown != nil && r.IntN(5) > 0 {
		j.send(replica.SnapshotEnd, m.Table, column.Batch{})
		return modelTable{m.Table, m.rows, m.lastID, nil}
	}
	j.send(replica.Reload, m.Table, column.Batch{})
	return modelTable{m.Table, nil, m.lastID, &m}.changeRows(j, r)
}

// alter adds, drops, renames or widens a column. The first two stay.
func (m modelTable) alter(j *tablesJob, r *rand.Rand) modelTable {
	next := *m.Table
	m.Table, next.Columns, m.rows = &next, slices.Clone(next.Columns), slices.Clone(m.rows)
	m.lastID++
	switch last, how := len(next.Columns)-1, r.IntN(5); {
	case how == 0 && last > 1:
		next.Columns = next.Columns[:last]
		for i, row := range m.rows {
			m.rows[i] = row[:last]
		}
	case how == 1:
		next.Columns[last].Name = fmt.Sprint("r", m.lastID)
	case how == 2:
		next.Columns[r.IntN(last+1)].Type.Kind = types.BigInt
	default:
		c := replica.Column{ID: m.lastID, Field: types.Field{Name: fmt.Sprint("c", last), Type: types.Of(types.Int)}}
		var initial types.Value
		if how == 3 {
			initial = int64(7)
			withInitial(&c, initial)
		}
		next.Columns = append(next.Columns, c)
		for i, row := range m.rows {
			m.rows[i] = append(slices.Clone(row), initial)
		}
	}
	j.announce(m.Table)
	return m
}

// After each commit the tables are as the source had them at that checkpoint, whatever happens between the barrier and the commit.
func TestTablesEqualModel(t *testing.T) {
	seeds, steps := *tableSeeds, 120
	if testing.Short() {
		seeds, steps = 1, 50
	}
	for seed := range uint64(seeds) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) { runModel(t, rand.New(rand.NewPCG(seed, 0)), steps, 3-int(seed%2)) })
	}
}

func runModel(t *testing.T, r *rand.Rand, steps, version int) {
	j := newTablesJob(t, replica.Evolve)
	j.options.Properties["format-version"] = fmt.Sprint(version)
	j.options.Partitioning = map[replica.Name][]string{{Database: "db", Table: "parts"}: {"a"}}
	now := map[string]modelTable{
		"plain":   {Table: sourceTable(1, "plain", "1 id int", "2 a int"), lastID: 2},
		"parts":   {Table: sourceTable(2, "parts", "1 id int", "2 a int"), lastID: 2},
		"keyless": {Table: sourceTable(3, "keyless", "1 n int", "2 a int"), lastID: 2},
	}
	names, saved := slices.Sorted(maps.Keys(now)), maps.Clone(now)
	var expected []map[string]modelTable // for each of j.pending
	restart := func() {
		j.start(1+r.IntN(3), r.IntN(2) == 0)
		now = maps.Clone(saved)
		for _, name := range names {
			j.announce(now[name].Table)
		}
	}
	commit := func() {
		if r.IntN(4) == 0 { // and fail before the subtask hears of it
			check(t, j.committer.Commit(context.Background(), j.pending[0]))
		}
		j.commitOldest()
		for _, name := range names {
			j.want(name, expected[0][name].lines()...)
			j.wantValidVectors(name)
		}
		expected = expected[1:]
	}
	restart()
	for range steps {
		switch name, n := names[r.IntN(len(names))], r.IntN(108); {
		case n >= 100:
			now[name] = now[name].copyAgain(j, r)
		case n < 45:
			now[name] = now[name].changeRows(j, r)
		case n < 60:
			j.barrier(false)
			saved, expected = maps.Clone(now), append(expected, maps.Clone(now))
		case n < 75 && len(j.pending) > 0:
			commit()
		case n < 87:
			j.compact(name, r.IntN(2) == 0)
		case n < 91:
			restart()
		case n < 93:
			j.barrier(true)
		case n < 95:
			j.send(replica.Truncate, now[name].Table, column.Batch{})
			now[name] = modelTable{now[name].Table, nil, now[name].lastID, now[name].shown}
		default:
			now[name] = now[name].alter(j, r)
		}
	}
	j.barrier(false)
	for expected = append(expected, now); len(j.pending) > 0; {
		commit()
	}
}

func TestTablesCommitOncePerCheckpoint(t *testing.T) {
	j := newTablesJob(t, replica.Lenient)
	j.start(3, false)
	busy, idle := sourceTable(1, "busy", "1 id long"), sourceTable(2, "idle", "1 id long")
	j.announce(busy)
	j.announce(idle)
	for range 2 {
		for id := range int64(30) {
			j.row(busy, operators.Insert, id)
		}
		j.row(busy, operators.Delete, int64(0))
		j.commitAll()
	}
	j.commitAll()
	loaded := j.load("busy")
	summary := loaded.head(mainBranch).Summary
	if len(loaded.Snapshots) != 2 || summary["added-data-files"] != "3" || summary["added-position-deletes"] != "30" {
		t.Errorf("%d snapshots, and the last has %v", len(loaded.Snapshots), summary)
	}
	if n := len(j.load("idle").Snapshots); n != 0 {
		t.Errorf("the idle table has %d snapshots", n)
	}
	if left, _ := filepath.Glob(filepath.Join(j.sink.catalog.Warehouse, "db/busy/data/*-deletes.parquet")); len(left) > 0 {
		t.Errorf("the deleted keys are still there: %q", left)
	}
}

// The table has equality deletes and a repeated key before the job starts. Later it is rolled back.
func TestTablesWithOtherWriters(t *testing.T) {
	j := newTablesJob(t, replica.Lenient)
	source := sourceTable(1, "t", "1 id long", "2 v string")
	write := func(upsert bool, values ...types.Value) {
		sink := RowSink(SinkConfig{Table: Table{j.sink.catalog, "db", "t"}, Create: true, Key: []string{"id"}, Upsert: upsert},
			[]types.Field{source.Columns[0].Field, source.Columns[1].Field})
		ctx := connectors.WriterContext{Fresh: true, Log: quiet}
		w, err := sink.Writer(ctx, nil)
		check(t, err)
		b := column.Builder{Types: source.Types()}
		b.Row(operators.Insert, values...)
		check(t, w.Write(new(b.Take()), flow.MinTime))
		prepared, err := w.Prepare(1, false)
		check(t, err)
		c, _ := sink.Committer(ctx)
		check(t, c.Commit(context.Background(), prepared))
	}
	write(true, int64(1), "a")
	write(true, int64(1), "b")
	write(false, int64(2), "a")
	write(false, int64(2), "b")
	j.start(2, false)
	j.announce(source)
	for _, id := range []int64{1, 2, 3} {
		j.row(source, operators.Insert, id, "own")
	}
	j.barrier(false)
	write(false, int64(3), "before the commit")
	j.commitOldest()
	j.want("t", "id, v", "[1 own]", "[2 own]", "[3 own]")

	kept := j.load("t").head(mainBranch)
	j.row(source, operators.Insert, int64(1), "lost")
	j.commitAll()
	loaded := j.load("t")
	check(t, newHadoop(j.sink.catalog).update(context.Background(), loaded, loaded.LastUpdated, func(m map[string]json.RawMessage) {
		m["current-snapshot-id"], m["refs"] = mustJSON(kept.ID), mustJSON(map[string]ref{mainBranch: loaded.moved(mainBranch, kept)})
	}))
	j.row(source, operators.Insert, int64(1), "after")
	j.commitAll()
	j.want("t", "id, v", "[1 after]", "[2 own]", "[3 own]")
}

// A restored writer cannot read the manifests, while the table has no commit that it lacks.
func TestTablesFailWithoutTheirManifests(t *testing.T) {
	j, source := newTablesJob(t, replica.Lenient), sourceTable(1, "t", "1 id long", "2 v string")
	j.start(1, false)
	j.announce(source)
	j.row(source, operators.Insert, int64(1), "old")
	j.commitAll()
	j.commitAll()
	j.row(source, operators.Insert, int64(2), "other")
	j.barrier(false)
	update := func() {
		j.announce(source)
		j.row(source, operators.UpdateAfter, int64(1), "new")
	}
	list := strings.TrimPrefix(j.load("t").head(mainBranch).ManifestList, "file:")
	check(t, os.Rename(list, list+".away"))
	j.start(1, false)
	if j.writers[0].Fails(update) == nil {
		t.Error("the writer goes on without the table's files")
	}
	check(t, os.Rename(list+".away", list))
	j.start(1, false)
	update()
	j.commitAll()
	j.want("t", "id, v", "[1 new]", "[2 other]")
}

func TestSchemaChangeBehaviors(t *testing.T) {
	before := []string{"1 id long", "2 a int", "3 b string"}
	added, dropped := append(slices.Clone(before), "4 c string"), before[:2]
	renamed, widened := []string{before[0], before[1], "3 c string"}, []string{before[0], "2 a long", before[2]}
	retyped, readded := []string{before[0], "2 a string", before[2]}, []string{before[0], before[1], "4 b string"}
	for _, c := range []struct {
		behavior replica.Behavior
		after    []string
		reload   bool
		want     string // the lines, or a part of the error
	}{
		{replica.Evolve, added, false, "id, a, b, c|[1 1 old <nil>]|[2 2 new new]"},
		{replica.Ignore, added, false, "id, a, b|[1 1 old]|[2 2 new]"},
		{replica.Exception, added, false, "column c of public.s1 is new, and schema.change.behavior is 'exception'"},
		{replica.Evolve, dropped, false, "id, a|[1 1]|[2 2]"},
		{replica.Lenient, dropped, false, "id, a, b|[1 1 old]|[2 2 <nil>]"},
		{replica.Evolve, renamed, false, "id, a, c|[1 1 old]|[2 2 new]"},
		{replica.Lenient, renamed, false, "id, a, b, c|[1 1 old <nil>]|[2 2 <nil> new]"},
		{replica.Ignore, renamed, false, "id, a, b|[1 1 old]|[2 2 new]"},
		{replica.Lenient, widened, false, "id, a, b|[1 1 old]|[2 2 new]"},
		{replica.Evolve, retyped, true, "id, a, b|[2 new new]"},
		{replica.Evolve, retyped, false, "where the target has INT, and the target cannot convert that"},
		{replica.TryEvolve, retyped, false, "id, a_1, b, a|[1 1 old <nil>]|[2 <nil> new new]"},
		{replica.Ignore, retyped, false, "let schema.change.behavior apply alter.column.type"},
		{replica.Evolve, readded, false, "id, a, b|[1 1 <nil>]|[2 2 new]"},
		{replica.Lenient, readded, false, "id, a, b_1, b|[1 1 old <nil>]|[2 2 <nil> new]"},
	} {
		j := newTablesJob(t, c.behavior)
		j.start(1, false)
		old, next := sourceTable(1, "t", before...), sourceTable(1, "t", c.after...)
		j.announce(old)
		j.row(old, operators.Insert, int64(1), int64(1), "old")
		if c.reload {
			j.send(replica.Reload, old, column.Batch{})
		}
		if c.behavior == replica.Exception {
			err := j.distributor.Fails(func() { j.announce(next) })
			if !connectors.IsPermanent(err) || !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %v, want %s", err, c.want)
			}
			continue
		}
		j.announce(next)
		if j.own.life.Stops.Stopped(next.ID) {
			j.wantStop(c.want)
			continue
		}
		var row []types.Value
		for _, of := range next.Types() {
			row = append(row, map[bool]types.Value{true: "new", false: int64(2)}[of.IsText()])
		}
		j.row(next, operators.Insert, row...)
		j.send(replica.SnapshotEnd, next, column.Batch{})
		j.commitAll()
		if got := strings.Join(j.lines("t"), "|"); got != c.want {
			t.Errorf("%s to %q: got %s, want %s", c.behavior, c.after, got, c.want)
		}
	}
}

func (j *tablesJob) wantStop(text string) {
	j.t.Helper()
	if got := fmt.Sprintf("%s", j.own.life.Stops.States()); !strings.Contains(got, text) {
		j.t.Errorf("no table was stopped for %q: %s", text, got)
	}
}

// wantValidVectors checks I10, and that no two rows have one id.
func (j *tablesJob) wantValidVectors(name string) {
	j.t.Helper()
	t := j.load(name)
	if t.Version < vectorsVersion {
		return
	}
	files, err := t.headFiles()
	check(j.t, err)
	vectors := map[any]int{}
	for _, f := range files {
		if f.Content == dataContent {
			vectors[f.Path] = 0
		}
	}
	for _, f := range files {
		if n, live := vectors[f.referenced]; f.Content == positionDeletes && (f.blob == nil || n > 0 || !live) {
			j.t.Fatalf("%s is not the only vector of a live file: %v", f.id(), f.referenced)
		}
		vectors[f.referenced]++
	}
	ids := map[types.Value]bool{}
	for _, row := range j.lineage(name) {
		if row[1] == nil || ids[row[1]] || row[1].(int64) >= t.NextRow {
			j.t.Fatalf("the row id %v is repeated, or not below %d", row[1], t.NextRow)
		}
		ids[row[1]] = true
	}
}

// lineage returns the first column, the id and the sequence number of each row.
func (j *tablesJob) lineage(name string) (rows [][]types.Value) {
	t := j.load(name)
	if t.head(mainBranch) == nil {
		return nil
	}
	scan := keyScan{table: t, key: slices.Concat(t.schema(t.CurrentSchema).Fields[:1], lineageFields)}
	defer scan.deletes.close()
	files, _, err := t.liveFiles(t.head(mainBranch))
	check(j.t, err)
	for _, f := range slices.DeleteFunc(files, func(f liveFile) bool { return f.Content != dataContent }) {
		check(j.t, scan.each(context.Background(), f, func(b *column.Batch, first int64) error {
			inheritLineage(b, f, first)
			for _, row := range b.Selected() {
				rows = append(rows, b.Values(sqlTypes(scan.key), int(row)))
			}
			return nil
		}))
	}
	return rows
}

func (j *tablesJob) wantWarning(text string) {
	j.t.Helper()
	if !strings.Contains(j.log.String(), text) {
		j.t.Errorf("the log lacks %q:\n%s", text, &j.log)
	}
}

// A table that was dropped, or was not selected for a while, comes back with a snapshot.
func TestTablesComeBack(t *testing.T) {
	for _, c := range []struct {
		behavior      replica.Behavior
		id            uint64
		before, after string // the first column
		want, warning string
	}{
		{replica.Evolve, 1, "1 n int", "1 n int", "n|[2]", ""},
		{replica.Lenient, 1, "1 n int", "1 n int", "n|[1]|[2]", ""}, // it is stopped
		{replica.Lenient, 1, "1 id int", "1 id int", "id|[1]|[2]", "those that the source no longer has stay"},
		{replica.Lenient, 2, "1 id int", "1 id int", "id|[1]|[2]", "was dropped and created again; the target keeps its rows"},
		{replica.TryEvolve, 2, "1 id int", "1 id long", "id|[2]", ""},
		{replica.TryEvolve, 2, "1 n int", "1 id int", "id|[2]", ""},
	} {
		j := newTablesJob(t, c.behavior)
		j.options.Excluded = map[replica.Behavior][]replica.Change{replica.Lenient: {replica.TruncateTable}}[c.behavior]
		j.start(1, false)
		old, next := sourceTable(1, "t", c.before), sourceTable(c.id, "t", c.after)
		next.Source = old.Source
		j.row(old, operators.Insert, int64(1))
		j.row(old, operators.Insert, int64(2))
		j.send(replica.Drop, old, column.Batch{})
		j.commitAll()
		j.start(2, false)
		j.row(next, operators.Insert, int64(2))
		j.send(replica.SnapshotEnd, next, column.Batch{})
		j.commitAll()
		j.want("t", strings.Split(c.want, "|")...)
		j.wantWarning(c.warning)
	}
}

func TestTruncationSparesRowsOfDroppedTable(t *testing.T) {
	j := newTablesJob(t, replica.TryEvolve)
	j.start(1, false)
	old, next := sourceTable(1, "t", "1 id int"), sourceTable(2, "t", "1 id int")
	j.row(old, operators.Insert, int64(1))
	j.send(replica.Drop, old, column.Batch{})
	j.send(replica.Truncate, next, column.Batch{})
	j.wantStop("cannot be told from those of the other tables")
}

func TestLenientKeepsValuesOfOldColumns(t *testing.T) {
	j := newTablesJob(t, replica.Lenient)
	j.start(1, false)
	j.row(sourceTable(1, "t", "1 id int", "2 a string", "3 gone string"), operators.Insert, int64(1), "a", "g")
	j.announce(sourceTable(1, "t", "1 id int", "2 b string"))
	j.announce(sourceTable(1, "t", "1 id int", "2 b string", "4 a string"))
	j.commitAll()
	j.want("t", "id, a_1, gone, b, a", "[1 a g <nil> <nil>]")
	j.wantWarning("column gone of public.s1 was dropped")
	j.wantWarning("column a of public.s1 was renamed to b")
}

func TestColumnKeepsValuesWhenItsTransformChanges(t *testing.T) {
	j := newTablesJob(t, replica.Evolve)
	j.start(1, false)
	for i, c := range []string{"2 a string", "-9 a string", "2 a string"} {
		source := sourceTable(1, "t", "1 id int", c)
		j.announce(source)
		j.row(source, operators.Insert, int64(i), "v")
	}
	j.commitAll()
	j.want("t", "id, a", "[0 v]", "[1 v]", "[2 v]")
}

func TestKeylessTableDeletesRowsWithListsAndNaN(t *testing.T) {
	j := newTablesJob(t, replica.Evolve)
	j.start(1, false)
	source := sourceTable(1, "t", "1 x double", "2 l int")
	source.Columns[1].Type = types.Type{Kind: types.Array, Elem: new(types.Of(types.Int))}
	lists := []types.Value{nil, []types.Value{}, []types.Value{nil}, []types.Value{int64(1), int64(2)}}
	for _, list := range lists {
		j.row(source, operators.Insert, math.NaN(), list)
	}
	j.row(source, operators.Delete, math.NaN(), lists[1])
	j.row(source, operators.Delete, math.NaN(), lists[3])
	j.commitAll()
	j.want("t", "x, l", "[NaN <nil>]", "[NaN [<nil>]]")
}

func TestTablesStop(t *testing.T) {
	keyed, keyless := sourceTable(1, "t", "1 id int"), sourceTable(2, "u", "1 n int")
	for want, do := range map[string]func(j *tablesJob){
		"it is now routed to [db.other]":       func(j *tablesJob) { j.announce(sourceTable(1, "other", "1 id int")) },
		"directory; add a route":               func(j *tablesJob) { j.announce(sourceTable(4, "odd/name", "1 id int")) },
		"has another key than the rows":        func(j *tablesJob) { j.announce(sourceTable(3, "t", "1 n int")) },
		"so its snapshot would add them again": func(j *tablesJob) { j.announce(sourceTable(3, "full", "1 n int")) },
		"is not valid UTF-8": func(j *tablesJob) { // half of a surrogate pair
			j.row(sourceTable(4, "texts", "1 id int", "2 s string"), operators.Insert, int64(1), "\xed\xa0\x80")
		},
		"cannot be told from those of the other tables": func(j *tablesJob) {
			j.announce(sourceTable(3, "t", "1 id int"))
			j.send(replica.Truncate, keyed, column.Batch{})
		},
	} {
		j := newTablesJob(t, replica.Evolve)
		j.start(1, false)
		j.row(sourceTable(3, "full", "1 n int"), operators.Insert, int64(1))
		j.commitAll()
		j.saved, j.snapshots = 0, nil
		j.start(1, false)
		j.announce(keyed)
		j.announce(keyless)
		do(j)
		j.wantStop(want)
		j.row(keyless, operators.Insert, int64(7))
		j.commitAll()
		j.want("u", "n", "[7]")
	}
}

package journaltest

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/internal/journal"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/partialcommit"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/timeservice"
)

// Database is the database or schema of all targets.
const Database = "lake"

// Target is a sink, with a reader that is not the sink's.
type Target struct {
	// Server is set for a journal.Sink. Any other sink has Sink, which returns it for one attempt, and Reader if it keeps tables.
	Server journal.Server
	Sink   func(t *testing.T, o replica.Options) connectors.Sink[replica.Batch]
	Reader replica.TargetReader
	// Read returns the rows of a table of Database, without the sink's own columns and without NULLs. It fails t if there is no such table.
	Read func(t *testing.T, table string) []map[string]string
	// Tables returns the names of the tables of Database, and Staged the number of a Server's entries that have rows.
	Tables func(t *testing.T) []string
	Staged func(t *testing.T) int
	// NeedsKeys says that it deletes no rows of tables without a key. RefusesKeyless says that it takes none of their rows either.
	NeedsKeys, RefusesKeyless bool
	// KeepsTables says that it neither renames nor drops a table. A renamed source must get a new copy instead.
	KeepsTables bool
	// KeepsScales says that it converts no integer to a decimal, and no decimal to another scale. It must ask for a new copy instead.
	KeepsScales bool
}

// appended returns a table of integers to which rows are only added. If it can, it has no key, so that a repeated row shows.
func (x Target) appended(id uint64, name string) *replica.Table {
	if x.RefusesKeyless {
		return Table(id, name, "a:int*")
	}
	return Table(id, name, "a:int")
}

// Has fails t unless a table has some rows, in any order. A row is such as "id=1 name=a", with its names sorted.
func (x Target) Has(t *testing.T, table string, want ...string) {
	t.Helper()
	var got []string
	for _, row := range x.Read(t, table) {
		got = append(got, rowText(row))
	}
	slices.Sort(got)
	want = slices.Sorted(slices.Values(want))
	if !slices.Equal(got, want) {
		t.Fatalf("%s has\n%.2000q, and not\n%.2000q", table, got, want)
	}
}

func rowText(row map[string]string) string {
	var parts []string
	for name, value := range row {
		parts = append(parts, name+"="+value)
	}
	slices.Sort(parts)
	return strings.Join(parts, " ")
}

var typeNames = map[string]types.Type{
	"bool": types.Of(types.Boolean), "int": types.Of(types.Int), "bigint": types.Of(types.BigInt), "float": types.Of(types.Float),
	"double": types.Of(types.Double), "money": types.DecimalOf(10, 2), "huge": types.DecimalOf(38, 10), "date": types.Of(types.Date),
	"text": {Kind: types.Varchar, Length: types.MaxLength}, "bytes": {Kind: types.Varbinary, Length: types.MaxLength},
	"time": {Kind: types.Time, Precision: 6}, "timestamp": {Kind: types.Timestamp, Precision: 6},
	"instant": {Kind: types.TimestampLtz, Precision: 6},
}

// Table returns a source table whose target has the same name. A column is "NAME:TYPE", with * after it if it is in the key, or
// with "=DEFAULT". Its ID is its position, and an empty one leaves a position out.
func Table(id uint64, name string, columns ...string) *replica.Table {
	t := &replica.Table{ID: id, Source: "src." + name, Targets: []replica.Name{{Database: Database, Table: name}}}
	for i, text := range columns {
		if text == "" {
			continue
		}
		c := replica.Column{ID: i + 1}
		text, initial, hasInitial := strings.Cut(text, "=")
		text, isKey := strings.CutSuffix(text, "*")
		text, isArray := strings.CutSuffix(text, "[]")
		name, kind, _ := strings.Cut(text, ":")
		c.Name, c.Type = name, typeNames[kind]
		if isArray {
			c.Type = types.Type{Kind: types.Array, Elem: new(c.Type)}
		}
		if isKey {
			t.Key, c.Type.NotNull = append(t.Key, len(t.Columns)), true
		}
		if hasInitial {
			rows := Rows(&replica.Table{Columns: []replica.Column{c}}, "+"+initial).Rows
			c.Initial = must(column.Codec{}.Append(nil, &rows))
		}
		t.Columns = append(t.Columns, c)
	}
	return t
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

var ops = map[byte]operators.Op{'+': operators.Insert, '-': operators.Delete, '<': operators.UpdateBefore, '>': operators.UpdateAfter}

// Rows returns a batch of rows such as "+1|a" and "-2|null", whose values are as in journal.Text. "<" and ">" begin the
// old and the new row of an update.
func Rows(t *replica.Table, rows ...string) replica.Batch {
	b := column.Builder{Types: t.Types()}
	for _, row := range rows {
		values := make([]types.Value, len(t.Columns))
		for i, text := range strings.Split(row[1:], "|") {
			if text != "null" {
				values[i] = must(journal.ParseText(b.Types[i], text))
			}
		}
		b.Row(ops[row[0]], values...)
	}
	return replica.Batch{Table: t, Rows: b.Take()}
}

// Event returns a batch without rows. The table of a Drop is gone.
func Event(kind replica.Kind, t *replica.Table) replica.Batch {
	return replica.Batch{Kind: kind, Gone: kind == replica.Drop, Table: t}
}

// Job drives a sink.
type Job struct {
	// Sink is the sink of a Server. Any other gets its Options. A change takes effect at the next restart.
	Sink journal.Sink
	Log  strings.Builder
	x    Target
	t    *testing.T
	ctx  connectors.WriterContext
	// fuse counts down the requests that change the server. The job is killed after the one that makes it 0.
	fuse      int
	locked    map[string]bool      // the tables whose steps fail as if they were locked
	rest      *partialcommit.Error // of the last commit, or nil
	writer    connectors.Writer[replica.Batch]
	committer connectors.Committer
	barrier   flow.CheckpointID
	// The last completed checkpoint.
	states, committables [][]byte
}

// Start starts a pipeline without a checkpoint.
func (x Target) Start(t *testing.T, behavior replica.Behavior, excluded ...replica.Change) *Job {
	j := &Job{x: x, t: t, ctx: connectors.WriterContext{UID: "sink", Parallelism: 1, Clock: timeservice.Wall{}}}
	j.ctx.Log = slog.New(slog.NewTextHandler(&j.Log, nil))
	j.ctx.Run, j.ctx.CheckpointInterval = fmt.Sprintf("%x", flow.HashString(fmt.Sprint(t.Name(), j.ctx.Clock.Nanos()))), time.Second
	j.Sink = journal.Sink{Server: fusedServer{x.Server, j}}
	j.Sink.Options = replica.Options{Policy: replica.Policy{Behavior: behavior, Excluded: excluded}, Snapshots: true}
	t.Cleanup(j.kill)
	j.Restart()
	return j
}

func (j *Job) kill() {
	if j.writer != nil {
		j.check(j.writer.Close())
	}
	if j.committer != nil {
		j.check(j.committer.Close())
	}
}

func (j *Job) check(err error) {
	j.t.Helper()
	if err != nil {
		j.t.Fatal(err)
	}
}

// Restart restores the last completed checkpoint, and commits it again.
func (j *Job) Restart() {
	j.t.Helper()
	j.check(j.restart())
}

func (j *Job) restart() error {
	j.kill()
	j.ctx.Attempt++
	j.ctx.Fresh, j.ctx.Restored = j.states == nil, &connectors.Recovery{States: j.states, Committables: j.committables}
	var sink connectors.Sink[replica.Batch] = j.Sink
	if j.x.Server == nil {
		sink = j.x.Sink(j.t, j.Sink.Options)
	}
	j.writer, j.committer = must(sink.Writer(j.ctx, j.states)), must(sink.Committer(j.ctx))
	if recoverer, ok := j.committer.(connectors.Recoverer); ok {
		if err := recoverer.Recover(j.t.Context(), *j.ctx.Restored); err != nil {
			return err
		}
	}
	return j.commit()
}

func (j *Job) commit() error {
	if len(j.committables) == 0 {
		return nil
	}
	err := j.committer.Commit(j.t.Context(), j.committables)
	j.rest, _ = errors.AsType[*partialcommit.Error](err)
	if j.rest != nil {
		err = nil
	}
	if hearer, ok := j.writer.(connectors.CommitHearer); ok && err == nil {
		hearer.Committed(j.committables)
	}
	return err
}

func (j *Job) write(batches []replica.Batch) error {
	for _, b := range batches {
		if err := j.writer.Write(&b, flow.MinTime); err != nil {
			return err
		}
	}
	return nil
}

// prepare passes a barrier to the writer.
func (j *Job) prepare() ([][]byte, error) {
	j.barrier++
	committables, err := j.writer.Prepare(j.barrier, false)
	if settler, ok := j.writer.(connectors.Settler); ok && err == nil {
		if settle := settler.Settle(); settle != nil {
			err = settle()
		}
	}
	return committables, err
}

// checkpoint completes a checkpoint, without committing it.
func (j *Job) checkpoint() error {
	committables, err := j.prepare()
	if j.rest != nil {
		committables = slices.Concat(j.rest.Rest, committables)
	}
	if err == nil {
		j.states, j.committables = must(j.writer.Snapshot()), committables
	}
	return err
}

// Try writes batches, and commits a checkpoint.
func (j *Job) Try(batches ...replica.Batch) error {
	if err := j.write(batches); err != nil {
		return err
	}
	if err := j.checkpoint(); err != nil {
		return err
	}
	return j.commit()
}

// Commit is Try, which must succeed without a stopped table.
func (j *Job) Commit(batches ...replica.Batch) {
	j.t.Helper()
	j.check(j.Try(batches...))
	if stopped := j.Stopped(); stopped != "" {
		j.t.Fatal(stopped)
	}
}

// Stops is Try, after which a table must be stopped for a reason.
func (j *Job) Stops(reason string, batches ...replica.Batch) {
	j.t.Helper()
	j.check(j.Try(batches...))
	if stopped := j.Stopped(); !strings.Contains(stopped, reason) {
		j.t.Fatalf("the stopped tables are %q, without %q", stopped, reason)
	}
}

// Stopped returns the stopped tables with their reasons, as the next checkpoint would have them.
func (j *Job) Stopped() (text string) {
	for _, state := range must(j.writer.Snapshot()) {
		for _, stop := range must(replica.DecodeStops(state)) {
			text += stop.Source + ": " + stop.Reason + "\n"
		}
	}
	return text
}

// ReadsBack fails unless the sink reads the inserted rows of a batch from their target, in the columns that it compares.
func (j *Job) ReadsBack(b replica.Batch) {
	j.t.Helper()
	reader := j.x.Reader
	if reader == nil {
		reader = j.Sink
	}
	skipped, err := reader.Uncompared(j.t.Context(), b.Table, b.Table.Targets[0])
	j.check(err)
	part := *b.Table
	part.Columns = slices.DeleteFunc(slices.Clone(part.Columns), func(c replica.Column) bool { return slices.Contains(skipped, c.Name) })
	texts := func(t *replica.Table, rows *column.Batch) (all []string) {
		for _, i := range rows.Selected() {
			var row []string
			for at, c := range t.Columns {
				if !slices.Contains(skipped, c.Name) {
					row = append(row, fmt.Sprintf("%#v", rows.Columns[at].Value(c.Type, int(i))))
				}
			}
			all = append(all, strings.Join(row, " "))
		}
		return all
	}
	var got []string
	j.check(reader.ReadTarget(j.t.Context(), &part, part.Targets[0], func(rows *column.Batch) error {
		got = append(got, texts(&part, rows)...)
		return nil
	}))
	slices.Sort(got)
	if want := slices.Sorted(slices.Values(texts(b.Table, &b.Rows))); !slices.Equal(got, want) {
		j.t.Fatalf("read\n%.3000s\nand not\n%.3000s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

var errKilled = connectors.Permanent(errors.New("the job is killed"))

type fusedServer struct {
	journal.Server
	job *Job
}

func (s fusedServer) Open(ctx connectors.WriterContext) (journal.Store, error) {
	store, err := s.Server.Open(ctx)
	return fusedStore{store, s.job}, err
}

type fusedStore struct {
	journal.Store
	job *Job
}

func (s fusedStore) burn(err error) error {
	s.job.fuse--
	if s.job.fuse == 0 && err == nil {
		return errKilled
	}
	return err
}

func (s fusedStore) Apply(ctx context.Context, step *journal.Step) error {
	if s.job.locked[step.Table.Table] || s.job.locked[step.From.Table] {
		return errLocked
	}
	return s.burn(s.Store.Apply(ctx, step))
}

func (s fusedStore) Save(ctx context.Context, key string, value []byte) error {
	return s.burn(s.Store.Save(ctx, key, value))
}

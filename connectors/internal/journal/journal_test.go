package journal_test

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/internal/journal"
	jt "github.com/weirstream/weir/connectors/internal/journal/journaltest"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/timeservice"
)

type row = map[string]types.Value

// table is never modified, and neither are its rows.
type table struct {
	fields []types.Field
	key    []string
	rows   []row
}

// memory is a server that behaves like MySQL: rows and entries are transactional, and a change of a definition commits.
type memory struct {
	contents
	committed contents
}

type contents struct {
	tables  map[string]table
	entries map[string][]byte
}

func (c contents) clone() contents { return contents{maps.Clone(c.tables), maps.Clone(c.entries)} }

func (m *memory) String() string                                       { return "memory" }
func (m *memory) Open(connectors.WriterContext) (journal.Store, error) { return m, nil }
func (m *memory) Transactional() bool                                  { return true }
func (m *memory) Keeps(types.Type) bool                                { return true }
func (m *memory) Obstacle(error) journal.Obstacle                      { return journal.NoObstacle }
func (m *memory) Close() error                                         { return nil }

func (m *memory) Place(name replica.Name) replica.Name {
	return replica.Name{Database: name.Database, Table: strings.ToLower(name.Table)}
}

func (m *memory) Beside(name replica.Name, id uint64) replica.Name {
	return replica.Name{Database: name.Database, Table: fmt.Sprint("_weir_", id)}
}

func (m *memory) Do(ctx context.Context, _ string, work func(context.Context) error) error {
	m.committed = m.clone()
	err := work(ctx)
	if err != nil {
		m.contents = m.committed
	}
	return err
}

func (m *memory) Load(_ context.Context, key string) ([]byte, error) { return m.entries[key], nil }

func (m *memory) Save(_ context.Context, key string, value []byte) error {
	m.entries[key] = value
	return nil
}

func (m *memory) Discard(_ context.Context, from, to string) error {
	maps.DeleteFunc(m.entries, func(key string, _ []byte) bool { return key >= from && key < to })
	return nil
}

func (m *memory) Describe(_ context.Context, name replica.Name) (*journal.Stored, error) {
	if t, ok := m.tables[name.Table]; ok {
		return &journal.Stored{Columns: (&journal.Step{Shape: journal.Shape{Fields: t.fields}}).Names(nil), Key: t.key}, nil
	}
	return nil, nil
}

func (m *memory) HasRows(_ context.Context, name replica.Name) (bool, error) {
	return len(m.tables[name.Table].rows) > 0, nil
}

func (m *memory) Read(_ context.Context, name replica.Name, columns []types.Field, each func([]types.Value) error) error {
	for _, r := range m.tables[name.Table].rows {
		var values []types.Value
		for _, c := range columns {
			values = append(values, r[c.Name])
		}
		each(values)
	}
	return nil
}

func (m *memory) Apply(_ context.Context, s *journal.Step) error {
	name := s.Table.Table
	t, exists := m.tables[name]
	switch s.Action {
	case journal.Write:
		if !exists || len(t.fields) != len(s.Fields) {
			return journal.Refusef("it has the columns %v", t.fields)
		}
		return m.write(s, t)
	case journal.Truncate:
		m.tables[name] = table{t.fields, t.key, nil}
		return nil
	case journal.Create, journal.CreateCopy:
		m.tables[name] = table{s.Fields, s.KeyNames(), nil}
		if model := m.tables[s.From.Table]; s.Action == journal.CreateCopy && !s.Reshaped {
			m.tables[name] = table{model.fields, model.key, nil}
		}
	case journal.Drop:
		delete(m.tables, name)
	case journal.Rename, journal.Swap:
		if from, ok := m.tables[s.From.Table]; ok {
			m.tables[name] = from
			delete(m.tables, s.From.Table)
		}
	case journal.Alter:
		m.tables[name] = table{s.Fields, s.KeyNames(), altered(s, t.rows)}
	}
	m.committed = m.clone()
	return nil
}

func altered(s *journal.Step, rows []row) (all []row) {
	initial, _ := s.Initial()
	for _, r := range rows {
		r = maps.Clone(r)
		switch e := s.Edit; e.Change {
		case replica.AddColumn, replica.DropColumn:
			r[e.Field.Name] = initial
		case replica.RenameColumn:
			r[e.Field.Name], r[e.OldName] = r[e.OldName], nil
		case replica.AlterColumnType:
			if v := r[e.Field.Name]; v != nil && e.Field.Type.Kind == types.Decimal {
				r[e.Field.Name], _ = journal.ParseText(e.Field.Type, journal.Text(*e.OldType, v))
			}
		}
		all = append(all, r)
	}
	return all
}

func (m *memory) write(s *journal.Step, t table) error {
	t.rows = slices.Clone(t.rows)
	identity := t.key
	if identity == nil {
		identity = s.Names(s.Compared())
	}
	for _, change := range s.Rows {
		r := row{}
		for i, v := range change.Values {
			r[s.Fields[i].Name] = v
		}
		at := slices.IndexFunc(t.rows, func(old row) bool {
			return !slices.ContainsFunc(identity, func(name string) bool { return fmt.Sprint(old[name]) != fmt.Sprint(r[name]) })
		})
		if at >= 0 && (change.Deletes || t.key != nil) {
			t.rows = slices.Delete(t.rows, at, at+1)
		} else if change.Deletes && t.key == nil && s.Missing() != nil {
			return s.Missing()
		}
		if !change.Deletes {
			t.rows = append(t.rows, r)
		}
	}
	m.tables[s.Table.Table] = t
	return nil
}

func newTarget() jt.Target {
	m := &memory{contents: contents{map[string]table{}, map[string][]byte{}}}
	return jt.Target{
		Server: m,
		Tables: func(*testing.T) []string { return slices.Collect(maps.Keys(m.tables)) },
		Staged: func(*testing.T) int {
			return strings.Count(strings.Join(slices.Collect(maps.Keys(m.entries)), " "), journal.StagedPrefix)
		},
		Read: func(t *testing.T, name string) (all []map[string]string) {
			found, exists := m.tables[name]
			if !exists {
				t.Fatal("there is no table ", name)
			}
			for _, r := range found.rows {
				texts := map[string]string{}
				for _, f := range found.fields {
					if r[f.Name] != nil {
						texts[f.Name] = journal.Text(f.Type, r[f.Name])
					}
				}
				all = append(all, texts)
			}
			return all
		},
	}
}

func TestInMemory(t *testing.T) { newTarget().Verify(t) }

func TestQueues(t *testing.T) { newTarget().Queues(t) }

func TestNarrowRowsFillSeveralSteps(t *testing.T) {
	x, narrow := newTarget(), jt.Table(1, "narrow", "id:int*")
	batch := jt.Rows(narrow, slices.Repeat([]string{"-1"}, 1000)...)
	x.Start(t, replica.Evolve).Commit(append(slices.Repeat([]replica.Batch{batch}, 70), jt.Rows(narrow, "+2"))...)
	x.Has(t, "narrow", "id=2")
}

func TestTextOfFarYears(t *testing.T) {
	for text, kind := range map[string]string{
		"-0043-03-15": "date", "0000-02-29": "date", "12345-01-02": "date",
		"-0043-03-15 12:00:00.000001": "timestamp", "0000-02-29 12:00:00.000001": "timestamp", "12345-01-02 03:04:05.500000": "instant",
	} {
		typ := jt.Table(1, "t", "c:"+kind).Columns[0].Type
		if v, err := journal.ParseText(typ, text); err != nil {
			t.Error(err)
		} else if got := journal.Text(typ, v); got != text {
			t.Errorf("%s becomes %s", text, got)
		}
	}
}

func TestRoutes(t *testing.T) {
	x := newTarget()
	j, a := x.Start(t, replica.Lenient, replica.DropTable, replica.TruncateTable), jt.Table(1, "a", "id:int*")
	j.Commit(jt.Rows(a, "+1"), jt.Rows(jt.Table(2, "b", "id:int*"), "+2"))

	j.Commit(jt.Event(replica.Drop, a), jt.Event(replica.Schema, jt.Table(2, "a", "id:int*")))
	x.Has(t, "a", "id=2")
	x.Has(t, slices.Max(x.Tables(t)), "id=1") // a_old_…

	moved := jt.Table(2, "c", "id:int*")
	moved.Source = a.Source
	j.Stops("it is now routed to lake.c", jt.Event(replica.Schema, moved), jt.Rows(moved, "+3"))
	j.Commit(jt.Event(replica.Reload, moved), jt.Rows(moved, "+2", "+3"), jt.Event(replica.SnapshotEnd, moved))
	x.Has(t, "a", "id=2")
	x.Has(t, "c", "id=2", "id=3")

	j.Stops("keeps its progress", jt.Rows(jt.Table(3, journal.Table, "id:int*"), "+1"))
}

func TestNamesThatTheServerTakesForOne(t *testing.T) {
	x := newTarget()
	j, upper := x.Start(t, replica.Evolve), jt.Table(1, "T", "id:int*", "v:int")
	j.Commit(jt.Rows(jt.Table(1, "t", "id:int*", "v:int"), "+1|1"), jt.Event(replica.Schema, upper), jt.Rows(upper, "+2|1"))
	j.Restart()
	j.Stops("lake.T and lake.t are both lake.t", jt.Rows(jt.Table(2, "t", "id:int*", "v:int"), "+1|2"))
	x.Has(t, "t", "id=1 v=1", "id=2 v=1")
}

func TestRenameOntoAnotherTable(t *testing.T) {
	x := newTarget()
	x.Start(t, replica.Evolve).Commit(jt.Rows(jt.Table(1, "theirs", "id:int*"), "+1"))
	j, renamed := x.Start(t, replica.Evolve), jt.Table(1, "theirs", "id:int*")
	j.Stops("another table has it", jt.Rows(jt.Table(1, "ours", "id:int*"), "+2"), jt.Event(replica.Schema, renamed), jt.Rows(renamed, "+3"))
	j.Stops("another table has it", jt.Event(replica.Reload, renamed), jt.Rows(renamed, "+3"), jt.Event(replica.SnapshotEnd, renamed))
	x.Has(t, "theirs", "id=1")
	j.Commit(jt.Event(replica.Drop, renamed))
	x.Has(t, "theirs", "id=1")
}

func TestChangesThatWereIgnored(t *testing.T) {
	x := newTarget()
	j, changed := x.Start(t, replica.Ignore), jt.Table(1, "t", "id:int*", "n:money", "v:text")
	j.Commit(jt.Rows(jt.Table(1, "t", "id:int*", "n:int"), "+1|1"), jt.Event(replica.Schema, changed), jt.Rows(changed, "+2|2.00|a"))
	j.Stops("2.50 does not fit column n", jt.Rows(changed, "+3|2.50|b"))
	x.Has(t, "t", "id=1 n=1", "id=2 n=2")
	j.Sink.Options.Behavior = replica.Evolve
	j.Restart()
	j.Commit(jt.Event(replica.Reload, changed), jt.Rows(changed, "+3|2.50|b"), jt.Event(replica.SnapshotEnd, changed))
	x.Has(t, "t", "id=3 n=2.50 v=b")
}

func TestTableCreatedAgainWithFewerColumns(t *testing.T) {
	x := newTarget()
	j, old, next := x.Start(t, replica.Evolve), jt.Table(1, "t", "id:int*", "v:int"), jt.Table(2, "t", "id:int*")
	j.Commit(jt.Rows(old, "+1|1"), replica.Batch{Kind: replica.Drop, Table: old}, jt.Rows(next, "+2"))
	x.Has(t, "t", "id=2")
	if lacking, err := j.Sink.Uncompared(t.Context(), old, old.Targets[0]); err != nil || !slices.Equal(lacking, []string{"v"}) {
		t.Errorf("the target lacks %q: %v", lacking, err)
	}
}

func TestTableThatIsNoLongerSelected(t *testing.T) {
	x := newTarget()
	j, table := x.Start(t, replica.Evolve), jt.Table(1, "t", "id:int*")
	j.Commit(jt.Rows(table, "+1", "+2"), replica.Batch{Kind: replica.Drop, Table: table})
	j.Restart()
	x.Has(t, "t", "id=1", "id=2")
	j.Commit(jt.Event(replica.Schema, table), jt.Rows(table, "+2"))
	x.Has(t, "t", "id=1", "id=2")
	j.Restart()
	j.Commit(jt.Event(replica.Schema, table), jt.Rows(table, "+3"), jt.Event(replica.SnapshotEnd, table))
	x.Has(t, "t", "id=2", "id=3")
}

func TestSmallStepsBeyondTheBudget(t *testing.T) {
	x := newTarget()
	j, table := x.Start(t, replica.Evolve), jt.Table(1, "t", "id:int*", "s:text")
	w, err := j.Sink.Writer(connectors.WriterContext{Clock: timeservice.Wall{}, CheckpointInterval: time.Second}, nil)
	rows := jt.Rows(table, "+1|"+strings.Repeat("x", 30_000))
	for i := 0; err == nil && i < 1200; i++ { // checkpoints that are not committed
		if err = w.Write(&rows, 0); err == nil {
			_, err = w.Prepare(1, false)
		}
	}
	if n := x.Staged(t); err != nil || n == 0 || n > 100 {
		t.Errorf("%d steps are staged: %v", n, err)
	}
}

func TestCheckpointsThatNeverComplete(t *testing.T) {
	sink, ctx := journal.Sink{Server: newTarget().Server, Backlog: 1000}, connectors.WriterContext{Clock: timeservice.Wall{}}
	if _, err := sink.Writer(ctx, nil); !connectors.IsPermanent(err) || !strings.Contains(err.Error(), "execution.checkpointing.interval") {
		t.Errorf("without checkpoints: %v", err)
	}
	ctx.CheckpointInterval = time.Second
	w, err := sink.Writer(ctx, nil)
	rows := jt.Rows(jt.Table(1, "t", "id:int*", "s:text"), "+1|"+strings.Repeat("x", 4000))
	for i := 0; err == nil && i < 40; i++ {
		if err = w.Write(&rows, 0); err == nil {
			_, err = w.Prepare(1, false)
		}
	}
	if !connectors.IsPermanent(err) || !strings.Contains(err.Error(), "do not complete") {
		t.Errorf("at the limit: %v", err)
	}
}

// stuck is a server whose commits wait until release is closed.
type stuck struct {
	*memory
	release chan struct{}
}

func (s stuck) Open(connectors.WriterContext) (journal.Store, error) { return s, nil }

func (s stuck) Do(ctx context.Context, lock string, work func(context.Context) error) error {
	if lock != "" {
		<-s.release
	}
	return s.memory.Do(ctx, lock, work)
}

// slow is a server that takes an hour to create a table.
type slow struct{ *memory }

func (s slow) Open(connectors.WriterContext) (journal.Store, error) { return s, nil }

func (s slow) Apply(ctx context.Context, step *journal.Step) error {
	if step.Action == journal.Create {
		wait.Elapse(time.Hour) // a simulated latency, on the clock of synctest
	}
	return s.memory.Apply(ctx, step)
}

func TestLongCommitIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		sink := journal.Sink{Server: slow{newTarget().Server.(*memory)}}
		ctx := connectors.WriterContext{Clock: timeservice.Wall{}, Log: slog.New(slog.NewTextHandler(&log, nil)), CheckpointInterval: time.Second}
		w, _ := sink.Writer(ctx, nil)
		c, _ := sink.Committer(ctx)
		w.Write(new(jt.Rows(jt.Table(1, "t", "id:int*"), "+1")), 0)
		committables, _ := w.Prepare(1, false)
		err := c.Commit(t.Context(), committables)
		synctest.Wait()
		if err != nil || !strings.Contains(log.String(), `doing="create lake.t"`) {
			t.Errorf("%v, and the log has %q", err, &log)
		}
	})
}

func TestStuckTargetSlowsTheSource(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		check := func(err error) {
			t.Helper()
			if err != nil {
				t.Fatal(err)
			}
		}
		server := stuck{newTarget().Server.(*memory), make(chan struct{})}
		sink := journal.Sink{Server: server, Backlog: 10_000, Patience: time.Hour}
		ctx := connectors.WriterContext{Run: "first", Clock: timeservice.Wall{}, Log: slog.New(slog.DiscardHandler)}
		ctx.CheckpointInterval = time.Second
		w, err := sink.Writer(ctx, nil)
		check(err)
		rows := jt.Rows(jt.Table(1, "t", "id:int*", "s:text"), "+1|"+strings.Repeat("x", 4000))
		var first [][]byte
		checkpoint := func() (time.Duration, error) {
			start := time.Now()
			if err := w.Write(&rows, 0); err != nil {
				return 0, err
			}
			committables, err := w.Prepare(1, false)
			if first == nil {
				first = committables
			}
			return time.Since(start), err
		}
		waits := func(want time.Duration) {
			t.Helper()
			if got, err := checkpoint(); got != want || err != nil {
				t.Fatalf("it has waited for %v, and not %v: %v", got, want, err)
			}
		}
		commit := func() {
			c, err := sink.Committer(ctx)
			check(err)
			go func() {
				if err := c.Commit(t.Context(), first); err != nil {
					t.Error(err)
				}
			}()
			synctest.Wait()
		}
		waits(0)
		commit()
		for range 3 {
			waits(0)
		}
		waits(time.Hour)
		for i := 0; err == nil && i < 400; i++ {
			_, err = checkpoint()
		}
		if !connectors.IsPermanent(err) || !strings.Contains(err.Error(), "too slow or stuck") {
			t.Errorf("at the limit: %v", err)
		}
		close(server.release)
		synctest.Wait()

		states, err := w.Snapshot()
		check(err)
		ctx.Run, server.release = "second", make(chan struct{})
		sink.Server = server
		w, err = sink.Writer(ctx, states)
		check(err)
		commit()
		time.AfterFunc(time.Minute, func() { close(server.release) })
		waits(time.Minute)
		waits(0)
	})
}

package sql_test

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors/blackhole"
	"github.com/weirstream/weir/connectors/generator"
	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/sql"
	"github.com/weirstream/weir/stream"
)

type inner struct {
	Name string
	Size *int64
}

type embedded struct{ Note string }

// all has a field of each kind.
type all struct {
	embedded
	B      bool
	I8     int8
	I16    int16
	I32    int32
	I64    int64
	I      int `json:"i"`
	U8     uint8
	U16    uint16
	U32    uint32
	U64    uint64
	F32    float32
	F64    float64
	Text   string
	Bytes  []byte
	At     time.Time
	Event  stream.Time
	Took   time.Duration
	Maybe  *string
	Never  *float64
	List   []string
	Counts map[string]int32
	Inner  inner
	Inners []inner
	Left   func() `json:"-"`
}

func pointer[T any](v T) *T { return &v }

// everything are values at the edges of their types.
func everything() []all {
	at := time.Date(1969, 12, 31, 23, 59, 59, 123456000, time.UTC)
	return []all{
		{
			embedded{"é"}, true, -128, -1 << 15, -1 << 31, -1 << 63, -5, 255, 1<<16 - 1, 1<<32 - 1, 1<<64 - 1, 0.1, 0.1, "x", []byte{0, 255}, at, -1, -time.Second,
			pointer("p"), nil, []string{"a", ""}, map[string]int32{"b": 2, "a": 1}, inner{"in", pointer(int64(7))}, []inner{{"x", nil}, {"", pointer(int64(0))}}, nil,
		},
		{Bytes: []byte{}, At: time.Time{}.UTC(), List: []string{}, Counts: map[string]int32{}, Inners: []inner{}},
	}
}

// collected runs a job that ends.
func collected[T any](t *testing.T, s stream.Stream[T], job *stream.Job, parallelism int) []memory.Timed[T] {
	t.Helper()
	to := memory.Collect[T]()
	s.To(to)
	if _, err := local.Run(t.Context(), job, local.Config{Parallelism: parallelism}); err != nil {
		t.Fatal(err)
	}
	return to.Committed()
}

func values[T any](records []memory.Timed[T]) (all []T) {
	for _, r := range records {
		all = append(all, r.Value)
	}
	return all
}

func TestTypes(t *testing.T) {
	for _, parallelism := range []int{1, 2} {
		job := stream.NewJob("types")
		env := sql.NewEnvironment(job)
		sql.Table(env, "t", stream.From(job, memory.Source(everything(), nil), stream.NoWatermarks[all]()))
		got := values(collected(t, sql.Query[all](env, "SELECT * FROM t"), job, parallelism))
		slices.SortFunc(got, func(a, b all) int { return strings.Compare(b.Text, a.Text) })
		if want := everything(); !reflect.DeepEqual(got, want) {
			t.Errorf("at parallelism %d:\n got %+v\nwant %+v", parallelism, got, want)
		}
	}
}

// TestWidened turns results into larger types.
func TestWidened(t *testing.T) {
	type row struct {
		A int64
		B float64
		C time.Time
		D *string
	}
	job := stream.NewJob("widened")
	env := sql.NewEnvironment(job)
	got := values(collected(t, sql.Query[row](env, "SELECT CAST(1 AS TINYINT) AS a, 1.25 AS b, TIMESTAMP '2026-01-02 03:04:05' AS c, CAST(NULL AS STRING) AS d"), job, 1))
	want := []row{{1, 1.25, time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC), nil}}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestEventTime(t *testing.T) {
	job := stream.NewJob("times")
	env := sql.NewEnvironment(job)
	sql.Table(env, "orders", orders(job), sql.Rowtime("ts"))
	plain := sql.Query[float64](env, "SELECT amount FROM (SELECT amount, ts FROM orders)")
	type timed struct {
		Amount  float64
		Rowtime time.Time
	}
	kept := sql.Query[timed](env, "SELECT amount, ts AS rowtime FROM orders WHERE amount > 5")
	ends := sql.Query[timed](env, "SELECT SUM(amount) AS amount, window_end AS rowtime FROM TABLE(TUMBLE(TABLE orders, DESCRIPTOR(ts), INTERVAL '1' HOUR)) GROUP BY window_start, window_end")
	noTime, toEnds := memory.Collect[float64](), memory.Collect[timed]()
	plain.To(noTime)
	ends.To(toEnds)
	for _, r := range collected(t, kept, job, 1) {
		if r.Time.Std() != r.Value.Rowtime {
			t.Errorf("%v has the time %v", r.Value, r.Time.Std())
		}
	}
	got := toEnds.Committed()
	if len(got) != 2 || got[0].Time.Std() != noon.Add(time.Hour-time.Millisecond) || got[0].Value.Amount != 17.5 {
		t.Errorf("windows: got %v", got)
	}
	if n := len(noTime.Committed()); n != 4 {
		t.Errorf("without a time: %d rows", n)
	}
}

// TestOrder sends changes over several subtasks: no row may go before it has come.
func TestOrder(t *testing.T) {
	type count struct {
		K int64 `json:"k"`
		N int64 `json:"n"`
	}
	job := stream.NewJob("order")
	env := sql.NewEnvironment(job)
	numbers := stream.From(job, generator.New(20_000, func(n int64, v *int64) stream.Time { *v = n; return 0 }, generator.Splits(4)), stream.NoWatermarks[int64]())
	sql.Table(env, "numbers", numbers)
	counts := sql.QueryChanges[count](env, "SELECT f0 % 7 AS k, COUNT(*) AS n FROM numbers GROUP BY f0 % 7", stream.Parallelism(2))
	sql.TableChanges(env, "counts", counts)
	totals := sql.QueryChanges[int64](env, "SELECT SUM(n) FROM counts")
	last := int64(0)
	for _, c := range values(collected(t, totals, job, 3)) {
		if !c.Op.Retracts() {
			last = c.Value
		}
	}
	if last != 20_000 {
		t.Errorf("the counts come to %d", last)
	}
}

type unfit struct{ C chan int }

type missing struct {
	Customer string
	Total    float64
}

type narrow struct{ Amount int32 }

func TestMistakes(t *testing.T) {
	for _, c := range []struct {
		name string
		add  func(job *stream.Job, env *sql.Environment) stream.Stream[string]
		want string
	}{
		{"field type", func(job *stream.Job, env *sql.Environment) stream.Stream[string] {
			sql.Table(env, "t", stream.From(job, memory.Source([]unfit{{}}, nil), stream.NoWatermarks[unfit]()))
			return sql.Query[string](env, "VALUES 'x'")
		}, "table t: sql_test.unfit: field C: a chan int has no SQL type"},
		{"missing column", query[missing]("SELECT customer FROM orders"), "the query has no column Total, which is for field Total of sql_test.missing"},
		{"missing field", query[narrow]("SELECT CAST(1 AS INT) AS amount, customer FROM orders"), "the query has a column customer, and there is no field for it"},
		{"type", query[narrow]("SELECT amount FROM orders"), "column amount is DOUBLE, and field Amount of sql_test.narrow takes INT: write CAST(… AS INT) AS amount"},
		{"changes", query[float64]("SELECT SUM(amount) FROM orders"), "an insert-only stream cannot retract them: GroupAggregate"},
		{"syntax", query[float64]("SELEC amount FROM orders"), "line 1, column 1"},
		{"column", query[float64]("SELECT amout FROM orders"), "did you mean amount?"},
		{"no query", query[float64]("SET 'a' = 'b'"), "a query is needed here"},
		{"no rowtime", query[float64]("SELECT amount FROM TABLE(TUMBLE(TABLE orders, DESCRIPTOR(ts), INTERVAL '1' HOUR))"), `sql.Rowtime("ts")`},
		{"run", func(_ *stream.Job, env *sql.Environment) stream.Stream[string] {
			env.Run("SELECT 1")
			return sql.Query[string](env, "VALUES 'x'")
		}, "use sql.Query"},
		{"write", func(_ *stream.Job, env *sql.Environment) stream.Stream[string] {
			env.Run("INSERT INTO orders SELECT * FROM orders")
			return sql.Query[string](env, "VALUES 'x'")
		}, "which is only read"},
		{"twice", func(job *stream.Job, env *sql.Environment) stream.Stream[string] {
			sql.Table(env, "orders", orders(job))
			return sql.Query[string](env, "SELECT customer FROM orders")
		}, "orders already exists"},
		{"function's arguments", query[string]("SELECT capital(1) FROM orders"), "capital does not take (INT): it is capital(STRING)"},
		{"named argument", query[float64]("SELECT discount(amount => 1, percnt => 2) FROM orders"), "needs a value for Percent"},
		{"aggregate's arguments", query[string]("SELECT longest(amount) FROM orders GROUP BY customer"), "it is longest(STRING)"},
		{"no retraction", func(_ *stream.Job, env *sql.Environment) stream.Stream[string] {
			changes := sql.QueryChanges[string](env, "SELECT longest(c) FROM (SELECT customer AS c, COUNT(*) FROM orders GROUP BY customer)")
			return stream.Map(changes, func(c *stream.Change[string]) string { return c.Value })
		}, "LONGEST cannot retract rows"},
	} {
		t.Run(c.name, func(t *testing.T) {
			job := stream.NewJob("mistakes")
			env := sql.NewEnvironment(job)
			sql.Table(env, "orders", orders(job))
			c.add(job, env).To(memory.Collect[string]())
			_, err := job.Build()
			if err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %v\nwant %s", err, c.want)
			}
		})
	}
}

// query asks for rows of T.
func query[T any](text string) func(*stream.Job, *sql.Environment) stream.Stream[string] {
	return func(_ *stream.Job, env *sql.Environment) stream.Stream[string] {
		return stream.Map(sql.Query[T](env, text), func(v *T) string { return fmt.Sprint(*v) })
	}
}

// TestNull has a row that does not fit.
func TestNull(t *testing.T) {
	job := stream.NewJob("null")
	sql.Query[string](sql.NewEnvironment(job), "SELECT CAST(NULL AS STRING) AS name").To(memory.Collect[string]())
	_, err := local.Run(t.Context(), job, local.Config{})
	if err == nil || !strings.Contains(err.Error(), "make it a pointer, or write COALESCE") {
		t.Errorf("got %v", err)
	}
}

func TestNames(t *testing.T) {
	same := func(text string) string { return text }
	for name, want := range map[string]string{
		"upper": "SQL already has a function UPPER", "sum": "an aggregate function sum", "capital": "already registered",
		"a b": "use letters, digits and _", "": "needs a name",
	} {
		if err := sql.Function(name, same); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v", name, err)
		}
	}
	if err := sql.Function("unfit", func(chan int) int { return 0 }); err == nil || !strings.Contains(err.Error(), "its argument") {
		t.Errorf("got %v", err)
	}
}

// TestSavepoint stops a job with a savepoint. Another version of it, whose query has one more column, goes on counting.
func TestSavepoint(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	type count struct {
		N   int64
		Top *int64 // begins empty when it is new
	}
	dir := t.TempDir()
	start := func(query, restore string) (*local.Execution, *memory.Collector[stream.Change[count]]) {
		job := stream.NewJob("savepoint")
		env := sql.NewEnvironment(job)
		numbers := stream.From(job, generator.New(0, func(n int64, v *int64) stream.Time { *v = n; return 0 }, generator.Rate(5000)), stream.NoWatermarks[int64](), stream.UID("numbers"))
		sql.Table(env, "numbers", numbers)
		to := memory.Collect[stream.Change[count]]()
		sql.QueryChanges[count](env, query, stream.UID("counts")).To(to, stream.UID("out"))
		x, err := local.Start(job, local.Config{CheckpointDir: dir, Restore: restore})
		if err != nil {
			t.Fatal(err)
		}
		return x, to
	}
	first, to := start("SELECT COUNT(*) AS n, 0 AS top FROM numbers", "")
	defer first.Close()
	changed(ctx, t, first, to)
	savepoint, err := first.StopWithSavepoint(ctx, "savepoint", false)
	if err != nil {
		t.Fatal(err)
	}
	written := to.Written()
	last := written[len(written)-1].Value.Value.N

	second, to := start("SELECT COUNT(*) AS n, MAX(f0) AS top FROM numbers", savepoint)
	defer second.Close()
	changed(ctx, t, second, to)
	second.Stop()
	next := to.Written()
	for _, c := range next {
		if c.Value.Op.Retracts() {
			continue
		}
		if v := c.Value.Value; v.N != last+1 || *v.Top != v.N-1 {
			t.Errorf("after %d came %d with %d", last, v.N, *v.Top)
		}
		break
	}
}

// changed waits until something has come.
func changed[T any](ctx context.Context, t *testing.T, x *local.Execution, c *memory.Collector[T]) {
	t.Helper()
	for len(c.Written()) < 2 {
		select {
		case <-c.Changed():
		case <-x.Done():
			_, err := x.Wait()
			t.Fatalf("the job has ended: %v", err)
		case <-ctx.Done():
			t.Fatal("nothing came")
		}
	}
}

// TestPanic says where a function has panicked.
func TestPanic(t *testing.T) {
	job := stream.NewJob("panic")
	sql.Query[string](sql.NewEnvironment(job), "SELECT capital('')").To(memory.Collect[string]())
	_, err := local.Run(t.Context(), job, local.Config{})
	if err == nil || !strings.Contains(err.Error(), "panic in sql/example_test.go:") {
		t.Errorf("got %v", err)
	}
}

// BenchmarkMix has records become rows, meet a function in Go, and become records again. One iteration is one record.
func BenchmarkMix(b *testing.B) {
	type reading struct {
		Sensor int64
		Value  float64
		Name   string
	}
	b.ReportAllocs()
	job := stream.NewJob("bench")
	env := sql.NewEnvironment(job)
	source := generator.New(int64(b.N), func(n int64, v *reading) stream.Time {
		*v = reading{n % 100, float64(n), "a"}
		return stream.Time(n)
	})
	sql.Table(env, "readings", stream.From(job, source, stream.Monotonous[reading]()), sql.Rowtime("ts"))
	type row struct {
		Sensor int64
		Price  float64
	}
	sql.Query[row](env, "SELECT Sensor, discount(`Value`, 10) AS Price FROM readings").To(blackhole.Sink[row]())
	b.ResetTimer()
	if _, err := local.Run(b.Context(), job, local.Config{}); err != nil {
		b.Fatal(err)
	}
}

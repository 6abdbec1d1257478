package pipeline

import (
	"context"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/internal/cdcreport"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
)

func TestChecksumsRevealDifferingKeys(t *testing.T) {
	r, c := rand.New(rand.NewPCG(1, 2)), newChecksums(256)
	for _, n := range []int{0, 1, 400, 2000, 3} {
		var want []uint64
		for i := range 3000 {
			key, row := r.Uint64N(prime), r.Uint64()
			c.add(key, row, false)
			switch {
			case i >= n:
				c.add(key, row, true)
				continue
			case i%3 == 0:
				c.add(key, row+1, true)
			case i%3 == 1: // the target has three equal rows
				c.add(key, row, true)
				c.add(key, row, true)
				c.add(key, row, true)
			}
			want = append(want, key)
		}
		slices.Sort(want)
		if got, all := c.differing(); all != (n < 1000) || all && !slices.Equal(slices.Sorted(slices.Values(got)), want) {
			t.Errorf("of %d keys, %d were found; all: %t", n, len(got), all)
		}
	}
}

// lake is a source, a job that lags behind it, and a target. Rows are such as "1,5", and all values are integers.
type lake struct {
	postgres
	schemas        []*database.TableSchema
	source, target map[string][]string // by table
	// write changes the source, before each reading and checkpoint. commit derives the target from an earlier state of the source.
	write  func()
	commit func(source map[string][]string)

	position, checkpoints int
	uncommitted           map[string][]string
	phase                 string
	scans                 int

	unlisted  []cdcreport.Table // the job has them, and the source does not list them
	lacking   []string          // columns of the targets
	losesKeys bool              // no row is found by its key
}

func (l *lake) advance() {
	if l.write != nil {
		l.write()
	}
	l.position++
}

func (l *lake) describe(context.Context, database.CaptureConfig) (database.CapturePlan, error) {
	return database.CapturePlan{Tables: l.schemas}, nil
}

func (l *lake) mark(context.Context, database.CaptureConfig) (func([]byte) bool, error) {
	now := l.position
	return func(split []byte) bool { n, _ := strconv.Atoi(string(split)); return n >= now }, nil
}

func (l *lake) read(
	_ context.Context, _ database.CaptureConfig, name database.TableName, keys [][]string, emit func(*database.Event) error,
) error {
	l.advance()
	s := l.schemas[slices.IndexFunc(l.schemas, func(s *database.TableSchema) bool { return s.TableName == name })]
	if keys == nil {
		l.scans++
	}
	err := emit(&database.Event{Kind: database.EventSchema, Table: s})
	if keys != nil && l.losesKeys {
		return err
	}
	for _, row := range l.source[name.Name] {
		e := rowEvent(database.EventRead, s, row)
		if err == nil && (keys == nil || slices.ContainsFunc(keys, func(key []string) bool { return key[0] == *e.Values[0] })) {
			err = emit(&e)
		}
	}
	return err
}

// next takes a checkpoint. Every third commits the previous checkpoint, and the job reads the source only then.
func (l *lake) next(context.Context) (*cdcreport.Status, error) {
	l.checkpoints++
	s := &cdcreport.Status{Uncommitted: []uint64{uint64(l.checkpoints / 3)}}
	if l.checkpoints%3 == 0 {
		if l.uncommitted != nil && l.commit != nil {
			l.commit(l.uncommitted)
		}
		l.uncommitted, s.Position = maps.Clone(l.source), []byte(strconv.Itoa(l.position))
	}
	l.advance()
	for _, schema := range l.schemas {
		s.Tables = append(s.Tables, cdcreport.Table{Name: "public." + schema.Name, Phase: l.phase, Reason: "a reason"})
	}
	s.Tables = append(s.Tables, l.unlisted...)
	return s, nil
}

func (l *lake) Uncompared(_ context.Context, _ *replica.Table, name replica.Name) ([]string, error) {
	if l.target[name.Table] == nil {
		return nil, fs.ErrNotExist
	}
	return l.lacking, nil
}

func (*lake) Preview(context.Context, *replica.Table, replica.Name) (replica.Existing, error) {
	return replica.Existing{}, nil
}

func (l *lake) ReadTarget(ctx context.Context, t *replica.Table, name replica.Name, each func(*column.Batch) error) error {
	if _, err := l.Uncompared(ctx, t, name); err != nil {
		return err
	}
	b := column.Builder{Types: t.Types()}
	for _, row := range l.target[name.Table] {
		var values []any
		for text := range strings.SplitSeq(row, ",") {
			n, err := strconv.ParseInt(text, 10, 64)
			values = append(values, map[bool]any{true: n}[err == nil])
		}
		b.Row(operators.Insert, values...)
	}
	return each(new(b.Take()))
}

func (l *lake) verify(t *testing.T, rules string, names ...string) string {
	t.Helper()
	d := define(t, onlySource+"sink: {type: values}\n"+rules)
	d.system = l
	if l.phase == "" {
		l.phase = "following"
	}
	v := &verifier{definition: d, target: l, next: l.next, report: func(cdcreport.Progress) {}, sums: newChecksums(64)}
	all, err := v.run(t.Context(), names)
	if err != nil {
		return err.Error()
	}
	var lines []string
	for _, c := range all {
		lines = append(lines, strings.TrimSpace(fmt.Sprint(c.Target, " ", c.Differences, c.Uncompared, " ", c.Problem)))
		if c.Partial || c.Differing != int64(len(c.Differences)) {
			lines[len(lines)-1] = fmt.Sprint(c.Target, " partial: ", c.Partial)
		}
	}
	return strings.Join(lines, "; ")
}

func numbered(n int) (rows []string) {
	for i := range n {
		rows = append(rows, fmt.Sprintf("%d,0", i))
	}
	return rows
}

func TestVerifyNamesDifferences(t *testing.T) {
	type tables = map[string][]string
	a, b, keyless := schemaOf(1, "a", "id integer", "n integer"), schemaOf(2, "b", "id bigint", "m integer"), schemaOf(3, "k", "x integer")
	const merged = "route: [{source-table: public.(a|b), sink-table: public.ab}]"
	for _, c := range []struct {
		name, rules    string
		schemas        []*database.TableSchema
		source, target tables
		want           string
	}{
		{"equal", "", []*database.TableSchema{a, keyless}, tables{"a": {"1,null"}}, tables{"a": {"1,null"}}, "public.a [] []; public.k [] []"},
		{"keys", "", []*database.TableSchema{a}, tables{"a": {"1,1", "2,null", "3,3", "10,0"}},
			tables{"a": {"1,1", "2,0", "4,4", "10,0", "10,0"}}, "public.a [{id = 2 1 1} {id = 3 1 0} {id = 4 0 1} {id = 10 1 2}] []"},
		{"swapped values", "", []*database.TableSchema{a}, tables{"a": {"1,1", "2,2"}}, tables{"a": {"1,2", "2,1"}},
			"public.a [{id = 1 1 1} {id = 2 1 1}] []"},
		{"no target", "", []*database.TableSchema{a}, tables{"a": {"1,1"}}, nil, "public.a [{id = 1 1 0}] []"},
		{"no key", "", []*database.TableSchema{keyless}, tables{"k": {"1", "1", "1", "2", "2"}}, tables{"k": {"1", "2", "2", "null"}},
			"public.k [{x = 1 3 1} {x = NULL 0 1}] []"},
		{"merged", merged, []*database.TableSchema{a, b}, tables{"a": {"1,5", "3,5"}, "b": {"2,6", "3,6"}},
			tables{"ab": {"1,5,null", "2,null,6", "3,null,6"}}, "public.ab [{id = 3 2 1}] []"},
		{"transform", "transform: [{source-table: public.a, projection: 'id, n * 2 AS d, NOW() AS seen', filter: n > 0}]",
			[]*database.TableSchema{a}, tables{"a": {"1,0", "2,2", "3,3"}}, tables{"a": {"2,4", "3,3"}}, "public.a [{id = 3 1 1}] [seen]"},
		{"more than the checksums reveal", "", []*database.TableSchema{a}, tables{"a": numbered(3000)}, nil, "public.a partial: true"},
	} {
		l := &lake{schemas: c.schemas, source: c.source, target: c.target}
		if got := l.verify(t, c.rules); got != c.want {
			t.Errorf("%s:\ngot  %s\nwant %s", c.name, got, c.want)
		}
	}
	l := &lake{schemas: []*database.TableSchema{a, b}, source: tables{"a": {"1,1"}}, target: tables{"a": {"1,2"}}}
	if got := l.verify(t, "", "public.a"); got != "public.a [{id = 1 1 1}] []" || l.scans != 1 {
		t.Errorf("one table gives %s, in %d scans", got, l.scans)
	}
	if got := l.verify(t, "", "public.c"); !strings.Contains(got, "no table public.c") {
		t.Errorf("an unknown table gives %s", got)
	}
	l.phase = cdcreport.Stopped
	if got := l.verify(t, "", "public.b"); got != "public.b [] [] public.b is stopped: a reason" {
		t.Errorf("a stopped table gives %s", got)
	}
}

func TestVerifyPassesOverNothing(t *testing.T) {
	type tables = map[string][]string
	for want, l := range map[string]*lake{
		"public.a [] [n] the target lacks the columns n": {target: tables{"a": {"1"}}, lacking: []string{"n"}},
		"public.a [{id = 1 1 0}]":                        {losesKeys: true},
		"lake.z [] [] the source has not listed it": {
			target: tables{"a": {"1,1"}}, unlisted: []cdcreport.Table{{Name: "public.z", Targets: []string{"lake.z"}, Phase: "following"}},
		},
	} {
		l.schemas, l.source = []*database.TableSchema{schemaOf(1, "a", "id integer", "n integer")}, tables{"a": {"1,1"}}
		if got := l.verify(t, ""); !strings.HasPrefix(got, want) {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

// Rows are updated, deleted and inserted again, and flip between two values. Only the one that the target has wrong is reported.
func TestVerifyIgnoresChangesInFlight(t *testing.T) {
	for seed := range uint64(5) {
		r := rand.New(rand.NewPCG(seed, 0))
		l := &lake{schemas: []*database.TableSchema{schemaOf(1, "a", "id integer", "n integer")}}
		l.source, l.target = map[string][]string{"a": numbered(400)}, map[string][]string{}
		l.write = func() {
			rows := slices.Clone(l.source["a"][:400])
			for range 1 + seed*40 {
				id := 1 + r.IntN(399)
				rows[id] = fmt.Sprintf("%d,%d", id, l.position)
			}
			for id := 400; id < 410; id++ {
				if n := r.IntN(3); n > 0 {
					rows = append(rows, fmt.Sprintf("%d,%d", id, n))
				}
			}
			l.source["a"] = rows
		}
		l.commit = func(source map[string][]string) { l.target["a"] = append([]string{"0,-1"}, source["a"][1:]...) }
		if got := l.verify(t, ""); got != "public.a [{id = 0 1 1}] []" {
			t.Errorf("seed %d: %s", seed, got)
		}
	}
}

func TestReloadFindsTable(t *testing.T) {
	p, err := Parse("p.yaml", valid)
	if err != nil {
		t.Fatal(err)
	}
	if err := p.Reload("1", "public.with.dot"); err != nil || len(p.reloads) != 1 || p.reloads[0].Table.Name != "with.dot" {
		t.Errorf("the requests are %v: %v", p.reloads, err)
	}
	if err := p.Reload("2", "orders"); err == nil || !strings.Contains(err.Error(), "SCHEMA.TABLE") {
		t.Errorf("a name without its schema gives %v", err)
	}
}

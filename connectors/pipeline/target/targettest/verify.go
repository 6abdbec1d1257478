package targettest

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/internal/journal"
	"github.com/weirstream/weir/connectors/internal/journal/journaltest"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/connectors/pipeline/internal/adapter"
	"github.com/weirstream/weir/connectors/pipeline/target"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/timeservice"
)

// construct calls a constructor with the keys of a sink.
func construct[T any](t *testing.T, spec target.Spec, keys map[string]string, constructor func(*connector.Options) (T, error)) (made T) {
	t.Helper()
	if err := spec.Check(); err != nil || constructor == nil {
		t.Fatalf("the sink '%s' is not of the kind that this test is for: %v", spec.Name, err)
	}
	var err error
	findings := connector.Section{Owner: "the sink '" + spec.Name + "'", Values: keys}.Read(func(o *connector.Options) {
		o.Declare(spec.Options...)
		made, err = constructor(o)
	})
	for _, f := range findings {
		if f.Kind != connector.IgnoredOption {
			err = errors.Join(err, f.Err)
		}
	}
	must(t, err)
	return made
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// VerifyTables tests a mirror or an archive with some keys. It writes all types, changes schemas under each behavior, merges, stops and
// copies tables, and follows random histories in which the job is killed after any request. It reads the tables with Store.Read.
func VerifyTables(t *testing.T, spec target.Spec, keys map[string]string) {
	w := &watched{construct(t, spec, keys, spec.NewTables), map[target.Name]map[string]types.Type{}, map[string]bool{}}
	reader, err := w.Tables.Open(connectors.WriterContext{Clock: timeservice.Wall{}, Log: slog.New(slog.DiscardHandler)})
	must(t, err)
	t.Cleanup(func() { must(t, reader.Close()) })
	journaltest.Target{
		Server: adapter.Server{Tables: w}, NeedsKeys: true, RefusesKeyless: true,
		Read: func(t *testing.T, table string) []map[string]string { return w.read(t, reader, table) },
		Tables: func(t *testing.T) (all []string) {
			for name := range w.columns {
				columns, _, err := reader.Describe(t.Context(), name)
				must(t, err)
				if len(columns) > 0 {
					all = append(all, name.Table)
				}
			}
			return all
		},
		Staged: func(t *testing.T) (n int) {
			for key := range w.entries {
				value, err := reader.Load(t.Context(), key)
				must(t, err)
				if value != nil && strings.HasPrefix(key, journal.StagedPrefix) {
					n++
				}
			}
			return n
		},
	}.Verify(t)
}

// watched remembers the names that a sink was asked to write, and the types of the columns. A Store can list neither.
type watched struct {
	target.Tables
	columns map[target.Name]map[string]types.Type
	entries map[string]bool
}

func (w *watched) Open(ctx connectors.WriterContext) (target.Store, error) {
	store, err := w.Tables.Open(ctx)
	return watchedStore{store, w}, err
}

func (w *watched) read(t *testing.T, reader target.Store, table string) (rows []map[string]string) {
	name := target.Name{Database: journaltest.Database, Table: table}
	have, _, err := reader.Describe(t.Context(), name)
	must(t, err)
	if len(have) == 0 {
		t.Fatal("there is no table ", name)
	}
	var fields []types.Field
	for _, column := range slices.Sorted(slices.Values(have)) {
		if of, written := w.columns[name][column]; written { // any other is the sink's own
			fields = append(fields, types.Field{Name: column, Type: of})
		}
	}
	must(t, reader.Read(t.Context(), name, fields, func(values []types.Value) error {
		row := map[string]string{}
		for i, v := range values {
			if v != nil {
				row[fields[i].Name] = target.Text(fields[i].Type, v)
			}
		}
		rows = append(rows, row)
		return nil
	}))
	return rows
}

type watchedStore struct {
	target.Store
	*watched
}

func (s watchedStore) Save(ctx context.Context, key string, value []byte) error {
	s.entries[key] = true
	return s.Store.Save(ctx, key, value)
}

func (s watchedStore) Apply(ctx context.Context, step *target.Step) error {
	if s.columns[step.Table] == nil {
		s.columns[step.Table] = map[string]types.Type{}
	}
	if step.Action == target.RenameTable || step.Action == target.ReplaceTable {
		maps.Copy(s.columns[step.Table], s.columns[step.From])
	} else {
		for _, c := range step.Columns {
			s.columns[step.Table][c.Name] = c.Type
		}
	}
	return s.Store.Apply(ctx, step)
}

// Entry is a change that a reader of a log sees. Before and After have the columns that are not NULL, by name, as target.Text prints them.
type Entry struct {
	Op            target.Op
	Before, After map[string]string
}

// Log says how to read a log, and what it guarantees.
type Log struct {
	// Read returns the entries that a reader sees now in the log of a target, in order.
	Read func(t *testing.T, name target.Name) []Entry
	// ExactlyOnce says that a reader never sees the entries of a failed attempt. Otherwise they may be repeated.
	ExactlyOnce bool
}

// VerifyLog tests a log with some keys. It checks the sequence of its entries through failed attempts, schema changes and stopped
// tables, and that they add up to the tables in random histories.
func VerifyLog(t *testing.T, spec target.Spec, keys map[string]string, log Log) {
	changes := construct(t, spec, keys, spec.NewLog)
	must(t, changes.Check())
	journaltest.Log{
		ExactlyOnce: log.ExactlyOnce,
		Sink:        func(_ *testing.T, o replica.Options) connectors.Sink[replica.Batch] { return adapter.Log(changes, o) },
		Read: func(t *testing.T, table string) (all []journaltest.Entry) {
			for _, e := range log.Read(t, target.Name{Database: journaltest.Database, Table: table}) {
				all = append(all, journaltest.Entry{Op: string(e.Op), Before: e.Before, After: e.After})
			}
			return all
		},
	}.Verify(t)
}

package tablebridge

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/weirstream/weir/jars"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/session"
	"github.com/weirstream/weir/sql/types"
)

func TestMistakesBeforeAJVMStarts(t *testing.T) {
	jar := filepath.Join(t.TempDir(), "text.jar")
	os.WriteFile(jar, []byte("not a zip file"), 0o600)
	add := "ADD JAR '" + jar + "';"
	const table, lake = "CREATE TABLE t (n INT) WITH ('connector' = 'lake');", "CREATE CATALOG c WITH ('type' = 'lake')"
	forbidden := errors.New("no right to upload")
	for _, c := range []struct {
		script string
		right  error
		want   string
	}{
		{table + "SELECT * FROM t", forbidden, "there is no connector 'lake'"},
		{add + table + "SELECT * FROM t", forbidden, "no right"},
		{add + table + "EXPLAIN INSERT INTO t VALUES (1)", forbidden, "no right"},
		{"SET 'pipeline.jars' = 'file://" + jar + "';" + lake, forbidden, "no right"},
		{add + lake, nil, "is not a jar"},
		{"ADD JAR 'absent.jar';" + table + "SELECT * FROM t", nil, "there is no local file absent.jar"},
		{add + "REMOVE JAR '" + jar + "';" + lake, nil, "catalogs of type lake are not supported"},
		{add + table + "SELECT * FROM t /*+ OPTIONS('password' = '${env:LAKE}') */", nil, "cannot take a reference to a secret"},
	} {
		s := session.New(session.Config{Store: catalog.NewMemory(), Jars: InOwnJVM(func() error { return c.right }, nil)})
		if err := s.Run(context.Background(), c.script); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", c.script, err, c.want)
		}
	}
}

func TestANodeAsksNoJVM(t *testing.T) {
	const script = "ADD JAR 'a.jar'; CREATE TABLE t (n INT) WITH ('connector' = 'lake'); INSERT INTO t VALUES (1)"
	if _, err := session.Replay("job", script, nil); err == nil || !strings.Contains(err.Error(), "there is no connector 'lake'") {
		t.Error(err)
	}
	_, err := planQuery(jars.Query{Script: script, Tables: []byte("{}")}, "")
	if err == nil || !strings.Contains(err.Error(), "not describe") {
		t.Error(err)
	}
}

// A record that can be decoded has the same values after it was encoded again.
func FuzzRecords(f *testing.F) {
	rows := column.Builder{Types: []types.Type{types.Of(types.BigInt), types.Of(types.Varchar), types.Of(types.Double)}}
	rows.Row(operators.Delete, int64(-1), "ü", 0.5)
	rows.Row(operators.Insert, nil, "", nil)
	forms := column.Forms(rows.Types)
	recode := func(data []byte) []byte {
		b := column.Batch{Columns: make([]column.Column, len(forms))}
		if decode(&b, forms, []jars.Record{{Data: data}}) != nil {
			return nil
		}
		return appendRecord(nil, forms, &b, 0, false)
	}
	for i := range rows.N {
		data := appendRecord(nil, forms, &rows.Batch, i, false)
		if f.Add(data); !bytes.Equal(recode(data), data) || recode(data[:len(data)-1]) != nil {
			f.Fatalf("row %d: %x", i, data)
		}
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		if once := recode(data); !bytes.Equal(recode(once), once) {
			t.Fatalf("%x", once)
		}
	})
}

func TestCanceledStatementDoesNotWaitForTheJVM(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	b := newBridge(session.JarEnv{Paths: func() []string { return nil }, Settings: func() session.Settings { return nil }})
	b.dialog = jars.NewDialog(nil)
	b.Begin(ctx)
	if err := b.ask(question{}, nil); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v during the statement", err)
	}
	b.End()
	b.dialog.Close()
	if err := b.ask(question{}, nil); errors.Is(err, context.Canceled) {
		t.Errorf("got %v after the statement", err)
	}
}

package target_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors/pipeline"
	"github.com/weirstream/weir/connectors/pipeline/target"
	"github.com/weirstream/weir/connectors/pipeline/target/targettest"
	"github.com/weirstream/weir/internal/testing/servertest"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/sql/connector"
)

// The sinks of these tests use only what another module can import. The internal packages start a server, and wait.

func init() {
	archive := folderSpec
	archive.Name, archive.Kind = "folder-archive", target.Archive
	pipeline.RegisterSink(archive)
	for range 2 {
		pipeline.RegisterSink(target.Spec{Name: "twice", Kind: target.Log, NewLog: linesSpec.NewLog})
	}
	pipeline.RegisterSink(target.Spec{
		Name: "picky", Kind: target.Mirror,
		Options: slices.Concat(connector.TLSOptions, connector.RefusedBecause("it would lose rows", "sample.*"), []connector.Option{
			{Key: "shards", Type: connector.Int, Min: 1, Max: 8, Default: "2"}, {Key: "unread"}, {Key: "passphrase", Secret: true},
		}),
		NewTables: func(o *connector.Options) (target.Tables, error) {
			if target.TLS(o); o.Int("shards")%2 == 1 {
				return nil, errors.New("'shards' must be even")
			}
			return folder(o.String("passphrase")), nil
		},
	})
}

func TestFolderKeepsContract(t *testing.T) {
	targettest.VerifyTables(t, folderSpec, map[string]string{"path": t.TempDir()})
}

func entriesOf(path string, name target.Name) (all []targettest.Entry, _ error) {
	text, err := os.ReadFile(path)
	for encoded := range strings.Lines(string(text)) {
		var l line
		err = errors.Join(err, json.Unmarshal([]byte(encoded), &l))
		if l.Table == name.String() {
			all = append(all, targettest.Entry{Op: l.Op, Before: l.Before, After: l.After})
		}
	}
	return all, err
}

func TestLinesKeepContract(t *testing.T) {
	path := filepath.Join(t.TempDir(), "log")
	read := func(t *testing.T, name target.Name) []targettest.Entry {
		all, err := entriesOf(path, name)
		if err != nil {
			t.Fatal(err)
		}
		return all
	}
	targettest.VerifyLog(t, linesSpec, map[string]string{"path": path}, targettest.Log{Read: read})
}

func TestKeysOfRegisteredSinks(t *testing.T) {
	for keys, want := range map[string]string{
		"picky\n  shards: 9":                       "line 4: sink: 'shards' takes an integer from 1 to 8",
		"picky\n  shards: 3":                       "line 4: sink: 'shards' must be even",
		"picky\n  sample.rate: 3":                  "line 4: sink: the key 'sample.rate' is not supported: it would lose rows",
		"picky\n  unread: 3":                       "line 4: sink: the key 'unread' is ignored",
		"picky\n  ssl.truststore.location: absent": "[]",
		"picky\n  passphrase: ${env:UNSET}":        "[]",
		"twice":                                    "2 pipeline sinks are named 'twice', registered at ",
		"absent":                                   "elasticsearch, values, folder, lines, ",

		"folder-archive\n  path: a\n  include.schema.changes: [all]\n  exclude.schema.changes: []": "the targets of this sink are archives",
	} {
		p, err := pipeline.Parse("p.yaml", "source: {type: mysql, hostname: db, username: weir, tables: a.b}\nsink:\n  type: "+keys)
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprint(p.Ignored())
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", keys, got, want)
		}
	}
	if !strings.Contains(pipeline.Reference(), "### folder-archive\n\nKeeps each table as a JSON file. Its targets are archives.") {
		t.Error("the reference lacks a registered sink")
	}
}

func TestContradictionsPanic(t *testing.T) {
	for want, spec := range map[string]target.Spec{
		"its Kind must be":  {Name: "a", NewLog: linesSpec.NewLog},
		"only NewTables":    {Name: "a", Kind: target.Mirror, NewLog: linesSpec.NewLog},
		"needs a name":      {Kind: target.Log, NewLog: linesSpec.NewLog},
		"is declared twice": {Name: "a", Kind: target.Log, NewLog: linesSpec.NewLog, Options: []connector.Option{{Key: "name"}}},
	} {
		func() {
			defer func() {
				if got := fmt.Sprint(recover()); !strings.Contains(got, want) {
					t.Errorf("got %s, want %s", got, want)
				}
			}()
			pipeline.RegisterSink(spec)
		}()
	}
}

// run runs a pipeline file until the test has seen what it waits for.
func run(t *testing.T, file string, config local.Config, while func()) {
	p, err := pipeline.Parse("p.yaml", file)
	if err != nil {
		t.Fatal(err)
	}
	job, err := p.Job()
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { _, err := local.Run(ctx, job, config); ended <- err }()
	defer func() {
		stop()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	}()
	while()
}

// Each kind of sink follows a table through a snapshot, a restore, a new column and a truncation.
func TestPipelinesIntoRegisteredSinks(t *testing.T) {
	db := servertest.Postgres(t)
	exec := func(t *testing.T, statements string) {
		if _, err := db.DB.Exec(statements); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct{ sink, name, keys, first, last string }{
		{"folder", "mirror", "", "[map[id:1 v:a]]", "[map[id:3 n:7 v:d]]"},
		{"folder-archive", "archive", "", "[map[id:1 v:a]]", "[map[id:2 n:7 v:c] map[id:3 n:7 v:d]]"},
		{"lines", "log", ", exclude.schema.changes: [truncate]", "[{insert map[] map[id:1 v:a]}]", "[{insert map[] map[id:1 v:a]} " +
			"{update map[id:1 v:a] map[id:1 v:c]} {delete map[id:1 v:c] map[]} {insert map[] map[id:2 v:c]} {insert map[] map[id:3 n:7 v:d]}]"},
	} {
		t.Run(c.name, func(t *testing.T) {
			path, name := t.TempDir(), target.Name{Database: "public", Table: c.name}
			read := func() (any, error) {
				stored, err := folder(path).table(t.Context(), name)
				return stored.Rows, err
			}
			if c.sink == "lines" {
				path += "/log"
				read = func() (any, error) { // at least once, so the snapshot may be repeated
					all, err := entriesOf(path, name)
					return slices.CompactFunc(all, func(a, b targettest.Entry) bool { return fmt.Sprint(a) == fmt.Sprint(b) }), err
				}
			}
			await := func(want string) {
				wait.For(t, "the target is current", func() error {
					if got, err := read(); err != nil || fmt.Sprint(got) != want {
						return fmt.Errorf("%v: it has %v, and not %s", err, got, want)
					}
					return nil
				})
			}
			file := fmt.Sprintf(`
source: {type: postgres, hostname: 127.0.0.1, port: %d, username: weir, tables: postgres.public.%s, slot.name: %[2]s}
sink: {type: %s, path: '%s'%s}
pipeline: {schema.change.behavior: evolve}`, db.Port, c.name, c.sink, path, c.keys)
			named := strings.NewReplacer("@", c.name).Replace
			exec(t, named("CREATE TABLE @ (id int PRIMARY KEY, v text); ALTER TABLE @ REPLICA IDENTITY FULL; INSERT INTO @ VALUES (1, 'a')"))
			config := local.Config{CheckpointDir: t.TempDir(), CheckpointInterval: 50 * time.Millisecond}
			if c.sink != "lines" { // a log shows its rows before there is a checkpoint to restore
				run(t, file, config, func() { await(c.first) })
				config.Restore = "latest"
			}
			run(t, file, config, func() {
				await(c.first)
				exec(t, named("UPDATE @ SET v = 'c'; UPDATE @ SET id = 2"))
				exec(t, named("ALTER TABLE @ ADD n int DEFAULT 7"))
				exec(t, named("TRUNCATE @; INSERT INTO @ VALUES (3, 'd')"))
				await(c.last)
			})
		})
	}
}

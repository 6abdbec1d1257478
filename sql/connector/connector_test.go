package connector_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weirstream/weir/connectors"
	_ "github.com/weirstream/weir/connectors/files/table"
	_ "github.com/weirstream/weir/connectors/format/table"
	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/formats"
	"github.com/weirstream/weir/sql/results"
	"github.com/weirstream/weir/sql/session"
)

// mail is a message of the connector 'mailbox', a fake queue in memory.
type mail struct {
	Number     int64
	Key, Value []byte
	Subject    string
}

// mailboxes has a *mailbox for each name.
var mailboxes sync.Map

type mailbox struct {
	in  []mail
	out *memory.Collector[mail]
}

func newMailbox(t *testing.T, values ...string) *mailbox {
	box := &mailbox{out: memory.Collect[mail]()}
	for i, v := range values {
		box.in = append(box.in, mail{Number: int64(i), Value: []byte(v), Subject: fmt.Sprint("s", i)})
	}
	mailboxes.Store(t.Name(), box)
	return box
}

var mailMetadata = []connector.Metadata[mail]{
	connector.IntMetadata("number", "Its place.", func(m *mail) (int64, bool) { return m.Number, true }, nil),
	connector.TextMetadata("subject", "Its subject.",
		func(m *mail) (string, bool) { return m.Subject, m.Subject != "" }, func(m *mail, s string) { m.Subject = s }),
}

var mailBatching = connector.Batching{Default: connector.Batch{Rows: 10, Bytes: 1 << 20, Interval: 1500 * time.Millisecond}}

func newMailTable(t *connector.Table) (connector.Connector, error) {
	o := t.Options
	o.TLS()
	if o.Retry(); o.Bool("describe") {
		return nil, fmt.Errorf("%v %v %v %q", mailBatching.Read(o), o.Retry(), o.Size("quota"), o.String("mode"))
	}
	if o.Bool("undeclared") {
		o.String("forgotten")
	}
	box := func() *mailbox {
		found, _ := mailboxes.Load(o.String("name"))
		return found.(*mailbox)
	}
	return connector.NewMessages(t, connector.Messages[mail]{
		Source:   func() (connectors.Source[mail], error) { return memory.Source(box().in, nil), nil },
		Sink:     func() (connectors.Sink[mail], error) { return box().out, nil },
		Get:      func(m *mail) (key, value []byte) { return m.Key, m.Value },
		Set:      func(m *mail, key, value []byte) { m.Key, m.Value = key, value },
		Origin:   func(m *mail) (string, int64) { return "inbox", m.Number },
		Metadata: mailMetadata,
	})
}

// shelf is a catalog of a fixed set of tables.
type shelf struct{ box string }

func (shelf) Databases() ([]string, error) { return []string{"post", "archive"}, nil }

func (shelf) Tables(database string) ([]string, error) {
	if database != "post" {
		return nil, errors.New("the archive is closed")
	}
	return []string{"letters", "broken"}, nil
}

func (s shelf) Table(_, name string) (string, error) {
	return map[string]string{
		"letters": "(n INT) WITH ('connector' = 'mailbox', 'format' = 'csv', 'name' = '" + s.box + "')", "broken": "(n INT",
	}[name], nil
}

func init() {
	connector.Register(connector.Spec{
		Name: "mailbox", Description: "A fake queue.", New: newMailTable, Metadata: connector.Describe(mailMetadata),
		Options: slices.Concat([]connector.Option{
			{Key: "name", Required: true},
			{Key: "combination", Type: connector.Int, Secret: true},
			{Key: "stamps.*", Secret: true},
			{Key: "mode", Choices: []string{"Fast", "Slow"}, Default: "Slow"},
			{Key: "quota", Type: connector.Size, Default: "1 kb"},
			{Key: "only-sometimes", Conditional: true},
			{Key: "describe", Type: connector.Bool},
			{Key: "undeclared", Type: connector.Bool},
		}, connector.MessageOptions, connector.KeyOptions, connector.TLSOptions, connector.RetryOptions, mailBatching.Options()),
	})
	for range 2 {
		connector.Register(connector.Spec{Name: "twin", New: newMailTable})
	}
	connector.RegisterFormat(connector.FormatSpec{
		Name: "shout", Options: []connector.Option{{Key: "suffix", Default: "!"}, {Key: "cipher", Secret: true}},
		New: func(_ *connector.Table, o *connector.Options) (*formats.Format, error) {
			suffix := o.String("suffix")
			return &formats.Format{Name: "shout", Decoder: func(formats.Schema) (formats.Decoder, error) {
				return func(data []byte, to *formats.Rows) error {
					to.Begin(operators.Insert)
					to.SetValue(0, strings.ToUpper(string(data))+suffix)
					return nil
				}, nil
			}}, nil
		},
	})
	connector.RegisterCatalog(connector.CatalogSpec{
		Type: "shelf", Options: []connector.Option{{Key: "box", Required: true}},
		New: func(_ string, o *connector.Options) (connector.Catalog, error) { return shelf{o.String("box")}, nil },
	})
}

// engine runs each job in this process, planned again from its script as a node plans it.
type engine struct{ session.Engine }

func (engine) Start(_ context.Context, j session.Job) (_ session.Execution, err error) {
	if j.Script != "" {
		if j.Graph, err = session.Replay(j.Name, j.Script, nil); err != nil {
			return nil, err
		}
	}
	x, err := local.Start(j.Graph, local.Config{})
	return execution{x}, err
}

type execution struct{ *local.Execution }

func (execution) ID() string { return "j" }

func (x execution) Wait(context.Context) error {
	defer x.Close()
	_, err := x.Execution.Wait()
	return err
}

// run returns what a script prints, and its error. BOX stands for the options that name the test's mailbox.
func run(t *testing.T, script string) string {
	var out bytes.Buffer
	s := session.New(session.Config{
		Store: catalog.NewMemory(), Engine: engine{}, Out: io.Discard, Err: io.Discard, Notes: func(string) {},
		Output: func(s session.Settings, _ bool) (results.Output, error) { return results.New("csv", &out, s.Display()) },
	})
	script = strings.ReplaceAll(script, "BOX", "'connector' = 'mailbox', 'name' = '"+t.Name()+"'")
	if err := s.Run(t.Context(), "SET 'parallelism.default' = '1'; SET 'table.dml-sync' = 'true';"+script); err != nil {
		out.WriteString("error: " + err.Error())
	}
	return out.String()
}

func contains(t *testing.T, got string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(got, part) {
			t.Errorf("%q is not in:\n%s", part, got)
		}
	}
}

func TestMessagesGetEveryFormat(t *testing.T) {
	for _, format := range []string{"json", "csv", "avro", "debezium-json", "canal-json", "maxwell-json", "ogg-json"} {
		t.Run(format, func(t *testing.T) {
			box := newMailbox(t)
			create := `CREATE TABLE t (id INT, name STRING, subject STRING METADATA) WITH (BOX, 'value.format' = '` + format + `',
				'key.format' = 'csv', 'key.fields' = 'id', 'value.fields-include' = 'EXCEPT_KEY');`
			if got := run(t, create+`INSERT INTO t VALUES (1, 'ann', 'hi'), (2, 'bob', CAST(NULL AS STRING))`); strings.Contains(got, "error") {
				t.Fatal(got)
			}
			if box.in = box.out.Values(); len(box.in) != 2 || string(box.in[0].Key) != "1" || box.in[0].Subject != "hi" {
				t.Fatalf("%+v", box.in)
			}
			contains(t, run(t, create+`SELECT id, name, COALESCE(subject, 'none') FROM t`), "1,ann,hi\n", "2,bob,none\n")
		})
	}
}

func TestBadMessages(t *testing.T) {
	long := "\xff" + strings.Repeat("x", 2*connectors.MaxRejectData)
	newMailbox(t, `{"n":1}`, long, `{"n":"three"}`, `{"n":4}`)
	query := func(options string) string {
		return run(t, "CREATE TABLE t (n INT, `number` BIGINT METADATA VIRTUAL) WITH (BOX, 'format' = 'json'"+options+"); SELECT * FROM t")
	}
	contains(t, query(""), "error: ", "inbox, at 1", "'scan.on-error' = 'skip'", "'json.ignore-parse-errors'")
	contains(t, query(", 'scan.on-error' = 'skip'"), "1,0\n4,3\n")
	dir := t.TempDir()
	contains(t, query(", 'scan.dead-letter.path' = '"+dir+"'"), "1,0\n4,3\n")
	parts, _ := filepath.Glob(dir + "/part-*")
	var got []string
	for _, part := range parts {
		data, err := os.ReadFile(part)
		if err != nil {
			t.Fatal(err)
		}
		for line := range bytes.Lines(data) {
			var l connectors.DeadLetter
			if err := json.Unmarshal(line, &l); err != nil {
				t.Fatal(err)
			}
			got = append(got, fmt.Sprint(l.Source, " ", l.Offset, " ", string(l.Value)))
		}
	}
	if want := []string{"inbox 1 " + long, `inbox 2 {"n":"three"}`}; !slices.Equal(got, want) {
		t.Errorf("dead letters: %q", got)
	}
}

func TestOwnFormatServesMessagesAndFiles(t *testing.T) {
	newMailbox(t, "hello")
	file := filepath.Join(t.TempDir(), "lines")
	if err := os.WriteFile(file, []byte("a\nb\n"), 0o666); err != nil {
		t.Fatal(err)
	}
	contains(t, run(t, `CREATE TABLE m (s STRING) WITH (BOX, 'format' = 'shout');
		CREATE TABLE f (s STRING) WITH ('connector' = 'filesystem', 'path' = '`+file+`', 'format' = 'shout', 'shout.suffix' = '?');
		SELECT * FROM m; SELECT * FROM f; INSERT INTO m VALUES ('x')`), "HELLO!\n", "A?\nB?\n", "the format 'shout' is not written")
}

func TestDeclarationsValidate(t *testing.T) {
	newMailbox(t)
	for options, want := range map[string][]string{
		"'describe' = 'true'": {`{10 1048576 1.5s} {50ms 2s 1m0s} 1024 "Slow"`},
		"'describe' = 'TRUE', 'mode' = 'fast', 'sink.buffer-flush.max-rows' = '3', 'retry.initial-delay' = '5 s'": {
			`{3 1048576 1.5s} {5s 5s 1m0s} 1024 "Fast"`,
		},
		"'mode' = 'idle', 'quota' = '9999999 tb', 'qota' = '1'": {"takes Fast, Slow", "does not fit", "did you mean 'quota'?"},
		"'only-sometimes' = 'x'":                                {"has no option 'only-sometimes'"},
		"'csv.quote-character' = '|'":                           {"has no option 'csv.quote-character'"},
		"'combination' = '12ab34'":                              {"'combination' is '******'"},
		"'undeclared' = 'true'":                                 {"reads the option 'forgotten', which it does not declare"},
		"'ssl.truststore.certificates' = 'none'":                {"no certificate in PEM"},
		"'ssl.truststore.locaton' = 'x'":                        {"did you mean 'ssl.truststore.location'?"},
		"'retry.initial-delay' = '0 s'":                         {"must be positive"},
		"'scan.on-error' = 'dead-letter'":                       {"needs 'scan.dead-letter.path' or 'scan.dead-letter.topic'"},
		"'scan.dead-letter.topic' = 'd'":                        {"'scan.dead-letter.properties.bootstrap.servers' is missing"},
	} {
		contains(t, run(t, "CREATE TABLE t (n INT) WITH (BOX, 'format' = 'json', "+options+"); SELECT * FROM t"), want...)
	}
	contains(t, run(t, "CREATE TABLE t (n INT) WITH ('connector' = 'mailbox'); SELECT * FROM t"), "'name' is missing", "'format' is missing")
	contains(t, run(t, "CREATE TABLE t (n INT, x INT METADATA) WITH (BOX, 'format' = 'json'); SELECT * FROM t"),
		"no metadata 'x'; there are number BIGINT, subject STRING")
}

// Tables that only read or only write say so, and an empty message is not taken for a missing one.
func TestHalvesAndEmptyMessages(t *testing.T) {
	contains(t, run(t, `CREATE TABLE t (s STRING) WITH ('connector' = 'inline', 'messages' = 'a', 'format' = 'raw');
		INSERT INTO t VALUES ('b')`), "the connector 'inline' is only read")
	box := newMailbox(t, "a", "", "c")
	box.in = append(box.in, mail{})
	contains(t, run(t, `CREATE TABLE t (s STRING) WITH (BOX, 'format' = 'raw'); SET 'execution.runtime-mode' = 'batch';
		SELECT COUNT(*), COUNT(s) FROM t; INSERT OVERWRITE t VALUES ('x')`), "4,3\n", "messages cannot be overwritten")
}

func TestTwoConnectorsWithOneName(t *testing.T) {
	got := run(t, "CREATE TABLE t (n INT) WITH ('connector' = 'twin'); SELECT * FROM t")
	if contains(t, got, "2 connectors are named 'twin'"); strings.Count(got, "connector_test.go:") != 2 {
		t.Errorf("it does not say where both were registered: %s", got)
	}
}

func TestContradictoryDeclarationsPanic(t *testing.T) {
	for want, options := range map[string][]connector.Option{
		"declared twice":      {{Key: "a"}, {Key: "a"}},
		"its default is 'x'":  {{Key: "a", Type: connector.Int, Default: "x"}},
		"has no default":      {{Key: "a", Required: true, Default: "x"}},
		"only strings":        {{Key: "a", Type: connector.Int, Choices: []string{"1"}}},
		"with at most one * ": {{Key: "a.*.*"}},
	} {
		func() {
			defer func() { contains(t, fmt.Sprint(recover(), " "), want) }()
			connector.Register(connector.Spec{Name: "never", New: newMailTable, Options: options})
		}()
	}
}

func TestDeclaredSecretsAreMasked(t *testing.T) {
	create := `CREATE TABLE t (s STRING) WITH (BOX, 'combination' = '31415926', 'stamps.blue' = 'mauritius',
		'value.format' = 'shout', 'value.shout.cipher' = 'caesar13', 'mode' = 'Fast');`
	for _, shown := range []string{run(t, create+"SHOW CREATE TABLE t"), secret.Scrub(create)} {
		contains(t, shown, "Fast", "stamps.blue", secret.Mask)
		for _, value := range []string{"31415926", "mauritius", "caesar13"} {
			if strings.Contains(shown, value) {
				t.Errorf("%s is shown: %s", value, shown)
			}
		}
	}
	if secret.IsName("cipher") || secret.IsName("recombination") {
		t.Error("a name that only resembles a declared one is a secret")
	}
}

func TestExternalCatalog(t *testing.T) {
	box := newMailbox(t, "7", "8")
	create := "CREATE CATALOG c WITH ('type' = 'shelf', 'box' = '" + t.Name() + "', 'default-database' = 'post'); USE CATALOG c;"
	for script, want := range map[string]string{
		"SHOW DATABASES":                     "archive\npost\n",
		"SHOW TABLES":                        "broken\nletters\n",
		"SELECT n + 1 FROM letters":          "8\n9\n",
		"SELECT * FROM leters":               "did you mean letters?",
		"SELECT * FROM broken":               "catalog c, table post.broken",
		"USE archive; SHOW TABLES":           "catalog c: the archive is closed",
		"CREATE VIEW v AS SELECT 1 AS uno":   "the catalog c is read-only",
		"DROP TABLE letters":                 "the catalog c is read-only",
		"CREATE DATABASE d":                  "the catalog c is read-only",
		"DROP DATABASE archive":              "the catalog c is read-only",
		"ALTER CATALOG c SET ('bx' = 'b')":   "did you mean 'box'?",
		"CREATE CATALOG d WITH ('type'='x')": "there are generic_in_memory, iceberg, jdbc, kafka, mysql-cdc, postgres-cdc, shelf",

		"CREATE TEMPORARY VIEW v AS SELECT n * 2 AS m FROM letters; SELECT * FROM v": "14\n16\n",
		"USE CATALOG default_catalog; DROP CATALOG c; SELECT * FROM c.post.letters":  "there is no catalog c",
	} {
		contains(t, run(t, create+script), want)
	}
	if got := run(t, create+"INSERT INTO letters SELECT n * 10 FROM letters"); len(box.out.Values()) != 2 {
		t.Errorf("a node cannot plan the job: %s", got)
	}
}

func TestRetry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, away := connector.Retry{InitialDelay: time.Second, MaxDelay: 4 * time.Second, Timeout: time.Minute}, errors.New("away")
		start, tries := time.Now(), 0
		err := r.Do(t.Context(), func() error { tries++; return away })
		if !errors.Is(err, away) || time.Since(start) != time.Minute || tries < 15 || tries > 35 {
			t.Errorf("%d tries in %v: %v", tries, time.Since(start), err)
		}
		tries = 0
		if err := r.Do(t.Context(), func() error { tries++; return connectors.Permanent(away) }); !errors.Is(err, away) || tries != 1 {
			t.Errorf("a permanent error was tried %d times: %v", tries, err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		if err := r.Do(ctx, func() error { cancel(); return away }); !errors.Is(err, context.Canceled) {
			t.Error(err)
		}
	})
}

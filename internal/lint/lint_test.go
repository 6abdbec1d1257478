package lint

import (
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/fstest"
)

// repository parses the source once for all tests.
var repository = sync.OnceValues(func() (*Repo, error) { return Load(os.DirFS("../..")) })

// TestRepository is where the house rules hold or fail.
func TestRepository(t *testing.T) {
	r, err := repository()
	if err != nil {
		t.Fatal(err)
	}
	if len(r.Files) < 50 {
		t.Fatalf("only %d files were found: is this still the root of the repository?", len(r.Files))
	}
	for _, f := range Run(r) {
		t.Error(f)
	}
	for _, f := range LongFiles(r) {
		t.Logf("%s has %d lines: %s", f.Path, f.Line, f.Text)
	}
}

const head = "// Package x is a snippet.\npackage x\n\n"

// imports is the line that imports a folder of this module.
func imports(dir string) string { return `import _ "` + module + "/" + dir + "\"\n" }

// inTest is a test file that has a statement in line 6.
func inTest(statement string) string {
	return "package node\n\nimport \"time\"\nimport \"" + waitPackage + "\"\n\nfunc f() { " + statement + " }\n"
}

// longBody is a function of n lines.
func longBody(n int) string { return "func f() {\n" + strings.Repeat("\t_ = 0\n", n-2) + "}\n" }

// TestRules shows that every rule can fail, where, and that it lets the like pass.
func TestRules(t *testing.T) {
	covered := map[string]bool{}
	for _, c := range []struct {
		name string
		path string
		src  string
		want string // the beginning of a finding; "" for none
	}{
		{"upward", "flow/doc.go", head + imports("state"), "flow/doc.go:4: [layers] flow (ground) imports state (storage)"},
		{"downward", "state/doc.go", head + imports("flow"), ""},
		{"later in its layer", "checkpoint/doc.go", head + imports("cluster"), "checkpoint/doc.go:4: [layers] checkpoint (runtime)"},
		{"internal is ground", "internal/x/doc.go", head + imports("codec"), "internal/x/doc.go:4: [layers]"},
		{"new package", "sql/internal/x/doc.go", head + imports("sql/internal/y"), ""},
		{"the contract", "operators/doc.go", head + imports("connectors"), ""},
		{"toolkit imports a connector", "connectors/files/doc.go", head + imports("connectors/kafka"), "connectors/files/doc.go:4: [layers]"},
		{"toolkit imports sql", "connectors/kit/doc.go", head + imports("sql/column"), "connectors/kit/doc.go:4: [layers]"},
		{"sibling connectors", "connectors/redis/doc.go", head + imports("connectors/kafka"), "connectors/redis/doc.go:4: [layers]"},
		{"new connector", "connectors/nats/table/doc.go", head + imports("connectors/nats"), ""},
		{"never", "sql/doc.go", head + imports("cluster"), "sql/doc.go:4: [layers] sql must never import cluster"},
		{"web", "web/doc.go", head + imports("actors"), "web/doc.go:4: [layers] web must never import actors"},
		{"import of no layer", "node/doc.go", head + imports("stuff"), "node/doc.go:4: [layers] node (server) imports stuff"},
		{"no layer", "stuff/doc.go", head, "stuff/doc.go:2: [layers] folder stuff is in no layer"},
		{"test inside", "stream/a_test.go", "package stream\n\n" + imports("local"), "stream/a_test.go:3: [layers] stream (dataflow)"},
		{"test outside", "stream/a_test.go", "package stream_test\n\n" + imports("local"), ""},
		{"list of connectors in sql", "sql/bundle.go", leanTag + "\n\n" + head + imports("connectors/kafka/table"),
			"sql/bundle.go:6: [layers]"},

		{"core imports a plugin", "node/doc.go", head + `import _ "github.com/weirstream/weir/filesystem/s3"` + "\n", "node/doc.go:4: [direction] node imports the plugin"},
		{"plugin in a bundle", "sql/bundle.go", leanTag + "\n\n" + head + imports(builtin), ""},
		{"code in a bundle", "sql/bundle.go", leanTag + "\n\n" + head + "var _ = 0\n", "sql/bundle.go:4: [direction] a bundle.go has"},
		{"tag outside a bundle", "state/lean.go", "//go:build weir_lean\n\n" + head + "var _ = 0\n", "state/lean.go:1: [tags]"},
		{"tag in a bundle file", "state/bundle_sql.go", "//go:build weir_sql\n\n" + head + "var _ = 0\n", ""},
		{"plugin imports the registry", "connectors/nats/table/doc.go", head + `import _ "github.com/weirstream/weir/sql/connector"` + "\n", ""},

		{"msgpack", "state/doc.go", head + `import _ "github.com/vmihailenco/msgpack/v5"` + "\n", "state/doc.go:4: [owners] github.com/vmihailenco/msgpack/v5 belongs to codec"},
		{"msgpack at home", "codec/doc.go", head + `import _ "github.com/vmihailenco/msgpack/v5"` + "\n", ""},
		{"actors in a command", "cmd/node/main.go", "// Command node.\npackage main\n\n" + `import _ "github.com/asynkron/protoactor-go/actor"` + "\n", ""},
		{"flow imports nothing", "flow/doc.go", head + `import _ "github.com/asynkron/protoactor-go/actor"` + "\n", "flow/doc.go:4: [owners]"},
		{"rapid outside tests", "state/doc.go", head + `import _ "pgregory.net/rapid"` + "\n", "state/doc.go:4: [owners] pgregory.net/rapid belongs to tests"},
		{"rapid in a test", "state/a_test.go", "package state\n\n" + `import _ "pgregory.net/rapid"` + "\n", ""},
		{"rapid in a test package", "operators/operatortest/doc.go", head + `import _ "pgregory.net/rapid"` + "\n", ""},
		{"unknown dependency", "node/doc.go", head + `import _ "example.org/x"` + "\n", "node/doc.go:4: [owners] example.org/x has no owner"},

		{"os in scheduler", "scheduler/doc.go", head + `import _ "os"` + "\n", "scheduler/doc.go:4: [pure] scheduler imports os"},
		{"net/http in scheduler", "scheduler/doc.go", head + `import _ "net/http"` + "\n", "scheduler/doc.go:4: [pure] scheduler imports net/http"},
		{"os in node", "node/doc.go", head + `import _ "os"` + "\n", ""},

		{"file", "state/string_util.go", head, "state/string_util.go:2: [names] file string_util.go is named \"util\""},
		{"file ok", "state/database.go", head + "var _ = 0\n", ""},
		{"package", "state/common/doc.go", "// Package common.\npackage common\n", "state/common/doc.go:2: [names]"},
		{"type", "state/doc.go", head + "type OperatorImpl struct{}\n", "state/doc.go:4: [names] type OperatorImpl is named \"impl\""},
		{"type ok", "state/doc.go", head + "type Baseline struct{}\n\ntype helper struct{}\n", ""},

		{"disk in an operator", "sql/exec/doc.go", head + "var _ = ctx.Cold\n", "sql/exec/doc.go:4: [seam] Cold in an operator"},
		{"disk in the seam", "operators/context.go", head + "var _ = ctx.Cold\n", ""},
		{"disk imported", "operators/doc.go", head + `import _ "github.com/weirstream/weir/state/disk"` + "\n", "operators/doc.go:4: [seam] state/disk"},
		{"type of the disk", "operators/doc.go", head + "import s \"github.com/weirstream/weir/state\"\n\nvar _ s.Space\n", "operators/doc.go:6: [seam] state.Space"},
		{"unlisted cache", "operators/doc.go", head + "var _ = store.Budgeted()\n", "operators/doc.go:4: [seam] Budgeted"},

		{"go", "operators/doc.go", head + "func f() {\n\t// stopped by Close\n\tgo f()\n}\n", "operators/doc.go:6: [concurrency] a go statement below actors"},
		{"go in actors", "actors/doc.go", head + "func f() { go f() }\n", ""},
		{"go without a word", "cluster/doc.go", head + "func f() {\n\tgo f()\n}\n", "cluster/doc.go:5: [concurrency] a go statement without a comment"},
		{"go with a word", "cluster/doc.go", head + "func f() {\n\t// ended by Close\n\tgo f()\n}\n", ""},
		{"mutex", "state/doc.go", head + "import \"sync\"\n\nvar mu sync.RWMutex\n", "state/doc.go:6: [concurrency] sync.RWMutex below actors"},
		{"renamed sync", "state/doc.go", head + "import s \"sync\"\n\nvar mu s.Mutex\n", "state/doc.go:6: [concurrency] sync.Mutex below actors"},
		{"mutex without a word", "connectors/files/doc.go", head + "import \"sync\"\n\nvar wg sync.WaitGroup\n", "connectors/files/doc.go:6: [concurrency] sync.WaitGroup without a comment"},
		{"once", "state/doc.go", head + "import \"sync\"\n\nvar o sync.Once\n", ""},

		{"loop in a node", "node/a.go", head + "func f() { s.Go(w.watch) }\n\nfunc (w W) watch() {\n\tfor {\n\t}\n}\n",
			"node/a.go:4: [goroutines] w.watch loops"},
		{"literal loop", "node/a.go", head + "func f() { go func() { for ok() {} }() } // ends\n", "node/a.go:4: [goroutines] f loops"},
		{"listener", "node/a.go", head + "func f() { go func() { h.Serve(l) }() } // ends\n", "node/a.go:4: [goroutines] h.Serve loops"},
		{"task without an end", "node/a.go", head + "func f() { go g() }\n", "node/a.go:4: [goroutines] a goroutine without"},
		{"task", "node/a.go", head + "func f() { go g() } // ends with the answer\n", ""},
		{"stale exemption", "node/logging/outlet.go", head, "node/logging/outlet.go:1: [goroutines] the exemption"},

		{"now", "state/doc.go", head + "import \"time\"\n\nvar t = time.Now()\n", "state/doc.go:6: [clocks] time.Now below actors"},
		{"timer", "connectors/doc.go", head + "import \"time\"\n\nvar t = time.NewTimer(0)\n", "connectors/doc.go:6: [clocks] time.NewTimer"},
		{"the clock", "timeservice/clock.go", head + "import \"time\"\n\nvar t = time.Now()\n", "timeservice/clock.go:2: [doc]"},
		{"now in actors", "actors/doc.go", head + "import \"time\"\n\nvar t = time.Now()\n", ""},
		{"duration", "state/doc.go", head + "import \"time\"\n\nconst d = time.Second\n", ""},
		{"rand", "operators/doc.go", head + "import \"math/rand/v2\"\n\nvar n = rand.IntN(3)\n", "operators/doc.go:6: [clocks] rand.IntN uses the global generator"},
		{"seeded rand", "operators/doc.go", head + "import \"math/rand/v2\"\n\nvar r = rand.New(rand.NewPCG(1, 2))\n", ""},

		{"sleep", "node/a_test.go", "package node\n\nimport \"time\"\n\nfunc f() { time.Sleep(1) }\n", "node/a_test.go:5: [sleep] time.Sleep in a test"},
		{"sleep on a timer", "node/a_test.go", inTest("<-time.After(1)"), "node/a_test.go:6: [sleep] a test sleeps"},
		{"timer's channel", "node/a_test.go", inTest("<-time.NewTimer(1).C"), "node/a_test.go:6: [sleep] a test sleeps"},
		{"ticker", "node/a_test.go", inTest("for range time.Tick(1) {}"), "node/a_test.go:6: [sleep] a ticker"},
		{"polling", "node/a_test.go", inTest("for !done() { select { case <-c: case <-time.After(1): } }"),
			"node/a_test.go:6: [sleep] a test sleeps"},
		{"sleep in a case", "node/a_test.go", inTest("select { case <-c: <-time.After(1) }"), "node/a_test.go:6: [sleep] a test sleeps"},
		{"deadline", "node/a_test.go", inTest("for end := time.Now().Add(1); ; {}"), "node/a_test.go:6: [sleep] a loop with"},
		{"pause without a reason", "node/a_test.go", inTest("wait.Elapse(1)"), "node/a_test.go:6: [sleep] wait.Elapse without"},
		{"timeout", "node/a_test.go", inTest("_ = 0") + "\nfunc g() {\n\tfor {\n\t\tselect {\n\t\tcase <-c:\n" +
			"\t\tcase <-time.After(1):\n\t\t\treturn\n\t\t}\n\t}\n}\n", ""},
		{"pause", "node/a_test.go", inTest("wait.Elapse(1) /* the latency */"), ""},
		{"random seed", "state/a_test.go", "package state\n\nimport \"pgregory.net/rapid\"\n\nvar _ = rapid.Check\n",
			"state/a_test.go:5: [seeds]"},
		{"sleep in a bubble", "node/a_test.go", "package node\n\nimport (\n\t\"testing/synctest\"\n\t\"time\"\n)\n\nfunc f() { synctest.Test(nil, func() { time.Sleep(1) }) }\n", ""},

		{"no doc.go", "state/table.go", head, "state/table.go:2: [doc] package state has no doc.go"},
		{"no comment", "state/doc.go", "package state\n", "state/doc.go:1: [doc]"},
		{"a file that is gone", "state/doc.go", "// Read rows.go first.\npackage state\n", "state/doc.go:1: [doc] the package comment names rows.go"},
		{"program", "examples/wordcount/main.go", "// Command wordcount counts.\npackage main\n", ""},

		{"no example", "stream/doc.go", head + "func Map() {}\n", "stream/doc.go:4: [examples] no Example uses Map"},
		{"method without example", "stream/doc.go", head + "type Stream[T any] struct{}\n\nfunc (s *Stream[T]) To() {}\n", "stream/doc.go:6: [examples] no Example uses To"},
		{"needs no example", "stream/doc.go", head + "type job struct{}\n\nfunc (job) Run() {}\n", ""},

		{"long file", "state/doc.go", head + strings.Repeat("var _ = 0\n", maxFileLines), "state/doc.go:1: [size] 803 lines, the limit is 800"},
		{"long function", "state/doc.go", head + longBody(101), "state/doc.go:4: [size] state.f has 101 lines, the limit is 100"},
		{"function at the limit", "state/doc.go", head + longBody(100), ""},
		{"long test", "state/a_test.go", "package state\n\n" + longBody(101), ""},

		{"format", "state/doc.go", head + "var  x = 0\n", "state/doc.go:4: [gofmt] not formatted: run gofmt -w state/doc.go"},
	} {
		t.Run(c.name, func(t *testing.T) {
			r, err := Load(fstest.MapFS{c.path: {Data: []byte(c.src)}})
			if err != nil {
				t.Fatal(err)
			}
			var got []string
			for _, f := range Run(r) {
				// A snippet is one file: where doc.go is not what the case is about, its absence says nothing.
				if f.Rule == "doc" && !strings.Contains(c.want, "[doc]") {
					continue
				}
				got = append(got, f.String())
				covered[f.Rule] = true
			}
			switch {
			case c.want == "" && len(got) > 0:
				t.Errorf("got %q, want nothing", got)
			case c.want != "" && (len(got) == 0 || !slices.ContainsFunc(got, func(g string) bool { return strings.HasPrefix(g, c.want) })):
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
	t.Run("aliases", func(t *testing.T) {
		r, err := Load(fstest.MapFS{
			"stream/doc.go": {Data: []byte("// Package x is a snippet.\npackage x\n\nimport \"github.com/weirstream/weir/state\"\n\n// Row has a Key.\ntype Row = state.Row\n")},
			"state/doc.go":  {Data: []byte("// Package x is a snippet.\npackage x\n\n// Row is a row.\ntype Row struct{ Key, Value, hidden int }\n")},
		})
		if err != nil {
			t.Fatal(err)
		}
		got := Run(r)
		if len(got) != 1 || !strings.Contains(got[0].Text, "Row has Value") {
			t.Errorf("got %v", got)
		}
		covered["aliases"] = len(got) > 0
	})
	t.Run("library of a connector", func(t *testing.T) {
		r, err := Load(fstest.MapFS{
			"connectors/nats/doc.go":       {Data: []byte(head + "import _ \"example.org/nats/go\"\n")},
			"connectors/nats/table/doc.go": {Data: []byte(head + "import _ \"example.org/nats/go/streams\"\n")},
			"connectors/redis/doc.go":      {Data: []byte(head + "import _ \"example.org/nats/go\"\n")},
		})
		if err != nil {
			t.Fatal(err)
		}
		got := Run(r)
		if len(got) != 1 || got[0].Path != "connectors/redis/doc.go" || !strings.Contains(got[0].Text, "belongs to connectors/nats") {
			t.Errorf("got %v", got)
		}
	})
	t.Run("rooms", func(t *testing.T) {
		r, err := Load(fstest.MapFS{
			"operators/doc.go":          {Data: []byte(strings.TrimSpace(head) + "\n")},
			"operators/window_a.go":     {Data: []byte("package x\n\ntype slices struct{}\n")},
			"operators/table_b.go":      {Data: []byte("package x\n\nvar _ slices\n")},
			"operators/process_c.go":    {Data: []byte("package x\n\nvar _ slices\n")},
			"operators/process_test.go": {Data: []byte("package x\n\nvar _ slices\n")},
		})
		if err != nil {
			t.Fatal(err)
		}
		got := Run(r)
		if len(got) != 1 || got[0].Path != "operators/process_c.go" || !strings.Contains(got[0].Text, "slices is of room window") {
			t.Errorf("got %v", got)
		}
		covered["rooms"] = len(got) > 0
	})
	for _, rule := range Rules() {
		if !covered[rule.Name] {
			t.Errorf("rule %s has no snippet that breaks it (I1)", rule.Name)
		}
	}
}

// TestExemptions shows that an exemption works, and that one too many is noticed.
func TestExemptions(t *testing.T) {
	defer func(old map[string]string) { longFunctions = old }(longFunctions)
	longFunctions = map[string]string{"state.table.f": "a reason", "state.g": "not needed any more"}
	src := head + "type table[K any] struct{}\n\n" + strings.Replace(longBody(101), "func f", "func (t *table[K]) f", 1)
	r, err := Load(fstest.MapFS{"state/doc.go": {Data: []byte(src)}})
	if err != nil {
		t.Fatal(err)
	}
	got := Run(r)
	if len(got) != 1 || !strings.Contains(got[0].Text, "state.g is short enough now") {
		t.Errorf("got %v", got)
	}
}

func TestLoadSkips(t *testing.T) {
	bad := &fstest.MapFile{Data: []byte("not Go")}
	r, err := Load(fstest.MapFS{
		"tools/go.mod": {Data: []byte("module tools\n")}, "tools/a.go": bad, "a/testdata/b.go": bad, ".hidden/c.go": bad, "_d/d.go": bad,
		"flow/doc.go": {Data: []byte(head)},
	})
	if err != nil || len(r.Files) != 1 || r.Files[0].Path != "flow/doc.go" {
		t.Errorf("got %v, %v", r.Files, err)
	}
	if _, err := Load(fstest.MapFS{"flow/bad.go": bad}); err == nil {
		t.Error("a file that does not parse was passed over")
	}
}

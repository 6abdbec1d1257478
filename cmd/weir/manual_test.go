//go:build unix

package main

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/weirstream/weir/internal/portblock"
	"github.com/weirstream/weir/node/programs"
)

// root is the checkout.
const root = "../.."

// pages are the pages of the manual whose commands are run, besides the recipes.
var pages = []string{
	"README.md", "docs/start/getting-started.md", "docs/start/install.md",
	"docs/sql/guide.md", "docs/start/from-flink.md", "docs/operate/cluster.md", "docs/operate/production.md",
	"docs/operate/recovery.md",
	"docs/sql/statements.md", "docs/sql/queries.md", "docs/sql/types.md", "docs/sql/multi-way-joins.md",
}

// pipelineRecipe needs a database, and has a test of its own.
const pipelineRecipe = "docs/recipes/copy-a-database.md"

// asWeir makes this test's binary the command weir.
const asWeir = "TEST_AS_WEIR"

func TestMain(m *testing.M) {
	// Copies on other hosts and in containers lack the variable. They get a command, where a test gets flags.
	if os.Getenv(asWeir) != "" || programs.Asked() || len(os.Args) > 1 && !strings.HasPrefix(os.Args[1], "-") {
		main()
	}
	os.Exit(m.Run())
}

// block is a ```sh or ```sql block of a page, as a shell script.
type block struct {
	line   int
	script string
	// output is the ```text block that directly follows, if any. The script must print each of its lines.
	output string
	// isSQL is true for a ```sql block. Its output must be complete, though its lines may come in another order.
	isSQL bool
	// mark is the word in a comment <!-- test: WORD … --> on the line before. "compiles" is for blocks that need the go command, which
	// only make test-install runs. "skip" is for blocks that another test covers, and the comment says which. "postgres" is
	// for blocks that only a user with a database runs.
	mark string
}

var blockPattern = regexp.MustCompile("(?ms)^(?:<!-- test: (\\w+)[^\n]*-->\n)?```(sh|sql)\n(.*?)^```\n(?:\n```text\n(.*?)^```\n)?")

func readPage(t *testing.T, page string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, page))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func blocksOf(t *testing.T, page string) (blocks []block) {
	t.Helper()
	text := readPage(t, page)
	for _, at := range blockPattern.FindAllStringIndex(text, -1) {
		m := blockPattern.FindStringSubmatch(text[at[0]:at[1]])
		if !slices.Contains([]string{"", "compiles", "skip", "postgres"}, m[1]) {
			t.Fatalf("%s: unknown mark %q", page, m[1])
		}
		b := block{line: 1 + strings.Count(text[:at[0]], "\n"), mark: m[1], script: m[3], output: m[4]}
		if m[2] == "sql" {
			b.script, b.isSQL = sqlScript(b.script), true
		}
		blocks = append(blocks, b)
	}
	if len(blocks) != strings.Count(text, "```sh\n")+strings.Count(text, "```sql\n") {
		t.Fatalf("%s: %d blocks were found, but it has more", page, len(blocks))
	}
	return blocks
}

// sqlScript runs statements in a session that has the tables of the page's earlier CREATE blocks.
// It prints their results, and standard error only if they fail.
func sqlScript(statements string) string {
	if strings.HasPrefix(statements, "CREATE") {
		return "cat >> created.sql <<'BLOCK'\n" + statements + "BLOCK\n"
	}
	return "touch created.sql\ncat > block.sql <<'BLOCK'\n" + statements + "BLOCK\n" +
		"weir sql --local --output csv -i created.sql -f block.sql 2> block.err || { cat block.err; false; }\n"
}

// user is somebody's shell: a directory and an environment in which nodes and brokers take free ports.
type user struct {
	t     *testing.T
	dir   string
	env   []string
	ports *strings.Replacer // replaces the default addresses of Kafka, gossip and PostgreSQL's protocol
	// hasPostgres says that psql reaches a server of the test.
	hasPostgres bool
}

// newUser makes a user who has the programs in bin on the PATH.
func newUser(t *testing.T, bin string, env ...string) *user {
	port := portblock.For(t)
	u := &user{t: t, dir: t.TempDir()}
	u.ports = strings.NewReplacer("127.0.0.1:9092", portblock.Address(port+5), "127.0.0.1:7946", portblock.Address(port+1),
		"PGPORT=5433", fmt.Sprint("PGPORT=", port+6), "port=5433", fmt.Sprint("port=", port+6))
	u.env = slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "WEIR_") || strings.HasPrefix(v, "MAKE") })
	u.env = append(u.env, "PATH="+bin+":"+os.Getenv("PATH"), "WEIR_NODE="+portblock.Address(port))
	for i, name := range []string{"REST", "GOSSIP", "CONTROL", "RAFT", "TASKMANAGER_DATA"} {
		u.env = append(u.env, fmt.Sprintf("WEIR_%s_PORT=%d", name, port+i))
	}
	u.env = append(u.env, env...)
	return u
}

// shell runs a script, which must succeed, and returns what it has printed. What it leaves in the background is ended.
func (u *user) shell(script string) string {
	u.t.Helper()
	limit := 4 * time.Minute // a loop that waits for a node must not wait for ever
	if os.Getenv("WEIR_TEST_DIST") != "" {
		limit = 30 * time.Minute // for compiling
	}
	ctx, cancel := context.WithTimeout(u.t.Context(), limit)
	defer cancel()
	log, err := os.Create(filepath.Join(u.t.TempDir(), "output"))
	if err != nil {
		u.t.Fatal(err)
	}
	defer log.Close()
	c := exec.CommandContext(ctx, "bash", "-ec", "trap 'echo \"failed: $BASH_COMMAND\"' ERR\ntrap 'kill $(jobs -p) 2>/dev/null || :; wait' EXIT\n"+script)
	c.Dir, c.Env, c.Stdout, c.Stderr, c.SysProcAttr = u.dir, u.env, log, log, &syscall.SysProcAttr{Setpgid: true}
	c.Cancel = func() error { return syscall.Kill(-c.Process.Pid, syscall.SIGKILL) }
	err = c.Run()
	out, _ := os.ReadFile(log.Name())
	if err != nil {
		u.t.Fatalf("%v\n%s", err, out)
	}
	return string(out)
}

// follow runs the blocks of a page in one shell, as they are printed, and compares their output with the page.
func (u *user) follow(page string, compile bool) {
	u.t.Helper()
	const separator = "=== next block ==="
	blocks := slices.DeleteFunc(blocksOf(u.t, page), func(b block) bool {
		return b.mark == "skip" || b.mark == "compiles" && !compile || b.mark == "postgres" && !u.hasPostgres
	})
	var script strings.Builder
	for _, b := range blocks {
		script.WriteString(u.ports.Replace(b.script) + "echo '" + separator + "'\n")
	}
	outputs := strings.Split(u.shell(script.String()), separator)
	for i, b := range blocks {
		if b.isSQL && b.output != "" && !slices.Equal(sortedLines(outputs[i]), sortedLines(b.output)) {
			u.t.Errorf("%s:%d: the block does not print\n%sbut%s", page, b.line, b.output, outputs[i])
			continue
		}
		for line := range strings.Lines(b.output) {
			if !strings.Contains(outputs[i], line) {
				u.t.Errorf("%s:%d: the block does not print %q, but\n%s", page, b.line, line, outputs[i])
				break
			}
		}
	}
}

func sortedLines(output string) []string {
	return slices.Sorted(strings.SplitSeq(strings.TrimSpace(output), "\n"))
}

// The commands of the README and the guides work as printed.
func TestManual(t *testing.T) {
	if testing.Short() {
		t.Skip("starts nodes and a broker")
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	bin := t.TempDir()
	if err := os.Symlink(self, filepath.Join(bin, "weir")); err != nil {
		t.Fatal(err)
	}
	recipes, err := fs.Glob(os.DirFS(root), "docs/recipes/[a-z]*.md")
	if err != nil || len(recipes) == 0 {
		t.Fatalf("no recipes were found: %v", err)
	}
	recipes = slices.DeleteFunc(recipes, func(page string) bool { return page == pipelineRecipe })
	for _, page := range slices.Concat(pages, recipes) {
		t.Run(filepath.Base(page), func(t *testing.T) {
			for _, tool := range []string{"openssl", "psql"} {
				uses := func(b block) bool { return b.mark != "postgres" && strings.Contains("\n"+b.script, "\n"+tool+" ") }
				if _, err := exec.LookPath(tool); err != nil && slices.ContainsFunc(blocksOf(t, page), uses) {
					t.Skip("needs " + tool)
				}
			}
			newUser(t, bin, asWeir+"=1").follow(page, false)
		})
	}
}

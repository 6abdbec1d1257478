package sqlengine_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/internal/testing/servertest"
	"github.com/weirstream/weir/internal/testing/wait"
)

// tools runs programs against the gateway of a node, in a copy of testdata/tools.
type tools struct {
	bin, dir      string
	rest, gateway int // ports
}

// toolLimit is how long a program may take on a busy machine.
const toolLimit = 5 * time.Minute

func (x tools) command(ctx context.Context, args ...string) *exec.Cmd {
	c := exec.CommandContext(ctx, args[0], args[1:]...)
	c.Dir = x.dir
	c.Env = append(os.Environ(), "HOME="+x.dir, "FLINK_CONF_DIR="+x.dir, "DBT_PROFILES_DIR="+x.dir, "DO_NOT_TRACK=1",
		fmt.Sprint("GATEWAY_PORT=", x.gateway), "WEIR_NODE="+servertest.Address(x.rest))
	return c
}

// run wants a program to print some texts, in their order. Runs of blanks count as one.
func (x tools) run(t *testing.T, args []string, want ...string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), toolLimit)
	defer cancel()
	out, err := x.command(ctx, args...).CombinedOutput()
	rest := strings.Join(strings.Fields(string(out)), " ")
	for _, text := range want {
		var found bool
		if _, rest, found = strings.Cut(rest, text); !found {
			t.Fatalf("%q did not print %q (%v):\n%s", args, text, err, out)
		}
	}
}

func (x tools) java(args ...string) []string {
	return append([]string{"java", "-XX:TieredStopAtLevel=1", "-Duser.home=" + x.dir, "-cp", filepath.Join(x.bin, "flink-sql", "*")}, args...)
}

func startNode(t *testing.T) tools {
	t.Helper()
	x := tools{bin: os.Getenv("WEIR_TEST_SQL_TOOLS"), dir: t.TempDir()}
	if x.bin == "" {
		t.Skip("make test-gateway runs this with Flink's SQL client, its JDBC driver and dbt")
	}
	if err := errors.Join(os.CopyFS(x.dir, os.DirFS("testdata/tools")), os.Mkdir(filepath.Join(x.dir, ".dbt"), 0o777)); err != nil {
		t.Fatal(err)
	}
	x.rest = servertest.Ports(t)
	x.gateway = x.rest + 1
	args := []string{filepath.Join(x.bin, "node"), "start", "--slots", "4"}
	for i, key := range []string{"rest", "sql-gateway.endpoint.rest", "weir.gossip", "weir.control", "weir.raft", "taskmanager.data"} {
		args = append(args, fmt.Sprintf("-D%s.port=%d", key, x.rest+i))
	}
	node := x.command(t.Context(), args...)
	if err := node.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = node.Wait() }) // the end of the test's context kills it
	wait.For(t, "the gateway listens", func() error {
		c, err := net.Dial("tcp", servertest.Address(x.gateway))
		if err != nil {
			return err
		}
		return c.Close()
	})
	return x
}

func TestFlinkTools(t *testing.T) {
	x := startNode(t)
	address := servertest.Address(x.gateway)
	t.Run("sql-client", func(t *testing.T) {
		x.run(t, x.java("org.apache.flink.table.client.SqlClient", "gateway", "--endpoint", address, "-f", "client.sql"),
			"| amount | DECIMAL(8, 2) | TRUE | | | |", "`who` VARCHAR", "TableSourceScan", "| +U | ada | 3.50 | 2025-01-31 11:00:00.000 |",
			"| 3 | [1, 2] | (1, ) |", "| <NULL> |", "there is no column woh")
	})
	t.Run("jdbc", func(t *testing.T) {
		x.run(t, x.java("Query.java", "jdbc:flink://"+address, "SELECT a, 1.50 AS d, DATE '2025-01-31' AS since FROM (VALUES 'x', 'y') AS t (a)"),
			"a=x d=1.50 since=2025-01-31", "a=y")
	})
	t.Run("dbt", func(t *testing.T) {
		dbt := filepath.Join(x.bin, "dbt", "bin", "dbt")
		x.run(t, []string{dbt, "build"}, "PASS=4 WARN=0 ERROR=0")
		for range 2 { // each stops the job with a savepoint, and starts the model from that
			x.run(t, []string{dbt, "run"}, "execution.savepoint.path", "PASS=2 WARN=0 ERROR=0")
		}
		x.run(t, []string{filepath.Join(x.bin, "node"), "sql", "-e", "SHOW JOBS"}, "clicks by kind", "clicks by kind | FINISHED", "clicks by kind | FINISHED")
	})
}

package node

import (
	"archive/zip"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/portblock"
)

// The tables in a data directory of release 0.4 go on, each in its own job. testdata/released.sql has created them.
func TestTablesOfTheLastRelease(t *testing.T) {
	if testing.Short() {
		t.Skip("it waits for checkpoints")
	}
	archive, err := zip.OpenReader("testdata/released.zip")
	if err != nil {
		t.Fatal(err)
	}
	t.Chdir(t.TempDir()) // its paths are relative
	if err := errors.Join(os.CopyFS(".", archive), archive.Close(), os.Mkdir("in", 0o700)); err != nil {
		t.Fatal(err)
	}
	port := portblock.For(t)
	startNode(t, nil, "weir.node.data-dir=data", "taskmanager.numberOfTaskSlots=5", fmt.Sprint("weir.postgres.port=", port))
	s := pgConnect(t, port, "")
	s.await("TABLE total; TABLE once; SELECT * FROM bag ORDER BY g", "3 c|Cy a|1 b|2")
	awaitState(s, "bag", "SUSPENDED")
	addInput(t, "in", "2", "a,10\nc,20\n")
	s.await("TABLE total; TABLE named", "33 Cy|20")

	s.expect("ALTER MATERIALIZED TABLE sums SUSPEND; ALTER MATERIALIZED TABLE named SUSPEND", "")
	awaitNotice(s, "TABLE total", "total is stale: it reads sums, where job")
	awaitState(s, "total", "STALE")
	addInput(t, "in", "3", "c,100\n")
	for _, table := range []string{"sums", "bag", "named"} { // a new table could not have the join of the last
		s.expect("ALTER MATERIALIZED TABLE "+table+" RESUME", "")
	}
	s.expect("CREATE MATERIALIZED TABLE counted"+eachSecond+"SELECT COUNT(*) AS n FROM sums", "")
	for _, notice := range []string{"counted follows sums from another job", "its results stay wrong"} {
		if !strings.Contains(s.notices, notice) {
			t.Errorf("no notice %q in %s", notice, s.notices)
		}
	}
	s.await("TABLE total; SELECT SUM(n) FROM bag; SELECT SUM(n) FROM named; TABLE counted", "133 133 120 3")
	s.expect("DROP MATERIALIZED TABLE sums", "!is read by counted, total")
}

package node

import (
	"archive/zip"
	"errors"
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/weirstream/weir/internal/portblock"
)

// The tables of one shared job of release 0.5 resume, from its data directory and from its backup. testdata/released-0.5.sh has created
// them. They have an index, a filter on the clock, a multi-way join, and a MIN, a MAX and a Top-N whose rows are in pages.
func TestSharedJobOfRelease05(t *testing.T) {
	if testing.Short() {
		t.Skip("it waits for checkpoints")
	}
	if offersChange := time.Unix(1798815764, 0); time.Now().Before(offersChange) {
		t.Skip("the clock is earlier than the timers in the archive, which are due at ", offersChange)
	}
	t.Run("data directory", func(t *testing.T) {
		unpackArchive(t, "testdata/released-0.5.zip")
		resumeRelease05(t, "weir.node.data-dir=data")
	})
	t.Run("backup", func(t *testing.T) {
		unpackArchive(t, "testdata/released-0.5.zip")
		if code, _, errOut := node(t, nil, "restore", "weir.backup", "--data-dir", "restored"); code != 0 {
			t.Fatal(errOut)
		}
		resumeRelease05(t, "weir.node.data-dir=restored", "execution.checkpointing.dir=data/checkpoints")
	})
}

// unpackArchive changes to a new folder that has the files of an archive, and an empty folder "in".
func unpackArchive(t *testing.T, path string) {
	archive, err := zip.OpenReader(path)
	if err != nil {
		t.Fatal(err)
	}
	t.Chdir(t.TempDir()) // its paths are relative
	if err := errors.Join(os.CopyFS(".", archive), archive.Close(), os.Mkdir("in", 0o700)); err != nil {
		t.Fatal(err)
	}
}

// resumeRelease05 begins with the keys 1 to 3000, whose sums equal them.
func resumeRelease05(t *testing.T, settings ...string) {
	port := portblock.For(t)
	startNode(t, nil, append(settings, "taskmanager.numberOfTaskSlots=4", fmt.Sprint("weir.postgres.port=", port))...)
	s := pgConnect(t, port, "")
	s.await("SELECT COUNT(*) FROM bag; TABLE extremes", "3001 1|3000|3000")
	s.await("SELECT * FROM open_offers ORDER BY k", "1|1 3|3 5|5") // offer 2 has closed since, and offer 3 has opened
	const byIndex = "SELECT k FROM sums WHERE n BETWEEN 2997 AND 3000 ORDER BY k"
	s.expect("EXPLAIN "+byIndex, "~by_n")
	s.expect(byIndex, "2997 2998 2999 3000")

	// The lowest and the two highest sums become equal to others, so their successors come from the pages.
	addInput(t, "in", "3", "1,9\n3000,-2000\n2999,-2\n")
	s.await("SELECT COUNT(*) FROM bag; TABLE extremes", "3004 2|2998|2997")
	s.expect("SELECT * FROM best ORDER BY k", "2997|2997 2998|2998 2999|2997")
	s.expect("SELECT * FROM chain ORDER BY k", "2997|2997|2997 2998|2998|2998 2999|2997|2997")
	s.expect("SELECT * FROM open_offers ORDER BY k", "1|10 3|3 5|5")
	s.expect(byIndex, "2997 2998 2999")
	s.expect("SELECT k FROM sums WHERE n = 1000 ORDER BY k", "1000 3000")

	// The job can still be changed, and a new table is filled from its state.
	s.expect("CREATE MATERIALIZED TABLE total AS SELECT SUM(n) AS n FROM sums; DROP MATERIALIZED TABLE chain", "")
	addInput(t, "in", "4", "2998,-2998\n")
	s.await("TABLE total; TABLE extremes", "4496509 0|2997|2997")
}

package node

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"testing"

	"github.com/weirstream/weir/internal/portblock"
)

// startFromArchive starts a node on the data directory in an archive. The scripts testdata/formats-*.sh have written those.
func startFromArchive(t *testing.T, path string, settings ...string) *pgSession {
	if testing.Short() {
		t.Skip("it waits for checkpoints")
	}
	unpackArchive(t, path)
	port := portblock.For(t)
	settings = append(settings, "weir.node.data-dir=data", "taskmanager.numberOfTaskSlots=4", fmt.Sprint("weir.postgres.port=", port))
	startNode(t, nil, settings...)
	return pgConnect(t, port, "")
}

// The sums of the keys 1 to 4 begin as 2, 3, -1 and 10^18.
func TestTablesOfRelease06(t *testing.T) {
	s := startFromArchive(t, "testdata/formats-0.6.zip")
	s.await("TABLE chain; TABLE tags", "1|-1 4")
	s.expect("TABLE ratios", "!division by zero")

	// Only exact sums still have the small values after the large one is retracted. Only remembered tags can be retracted.
	addInput(t, "in", "3", "3,6\n4,-999999999999999998\n")
	s.await("SELECT * FROM ratios ORDER BY k", "1|4 2|3 3|2 4|4")
	s.expect("TABLE floats; TABLE tags; SELECT * FROM chain ORDER BY k", "12.0|1.5 4 1|5 4|5")
}

func TestEncryptedDataOfRelease05(t *testing.T) {
	key, err := os.ReadFile("testdata/encrypted-0.5.keys")
	keyFile := t.TempDir() + "/state.keys"
	if err := errors.Join(err, os.WriteFile(keyFile, key, 0o600)); err != nil {
		t.Fatal(err)
	}
	s := startFromArchive(t, "testdata/encrypted-0.5.zip", "weir.encryption.key.file="+keyFile)
	addInput(t, "in", "2", "2,5\n")
	s.await("SELECT * FROM sums ORDER BY k", "1|10 2|25 3|30")
}

// One job has a compressed script, and upserts into Iceberg through an index of keys. The other has a window of plan version 2.
func TestJobsOfRelease05(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("the table's paths begin with /proc/self/cwd")
	}
	s := startFromArchive(t, "testdata/jobs-0.5.zip")
	addInput(t, "in", "2", "3,20\n4,40\n100,0\n")
	s.await("SELECT * FROM lake.shop.sums ORDER BY k", "1|10 2|20 3|50 4|40 100|0")
	s.await("SELECT * FROM lake.shop.windows ORDER BY different", "1 1 3 3 4")
}

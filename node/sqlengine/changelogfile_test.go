package sqlengine

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors/files"
	"github.com/weirstream/weir/sql/catalog"
	sql "github.com/weirstream/weir/sql/session"
)

// A changelog that is larger than a split is still read in order.
func TestLargeChangelogFileKeepsItsOrder(t *testing.T) {
	const padding = 1 << 14
	var log, want, out bytes.Buffer
	for id := range files.DefaultSplitSize/padding + 100 {
		fmt.Fprintf(&log, `{"op":"c","after":{"id":%d,"other":"%s"}}`+"\n", id, strings.Repeat("x", padding))
		fmt.Fprintf(&want, "+I[%d]\n", id)
	}
	path := filepath.Join(t.TempDir(), "changes.json")
	if err := os.WriteFile(path, log.Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}
	s := sql.New(sql.Config{Store: catalog.NewMemory(), Engine: &Local{}, Out: &out, Settings: sql.Settings{"parallelism.default": "2"}})
	err := s.Run(t.Context(), `CREATE TABLE t (id INT) WITH ('connector' = 'filesystem', 'path' = '`+path+`', 'format' = 'debezium-json');
		CREATE TABLE o (id INT) WITH ('connector' = 'print', 'sink.parallelism' = '1');
		INSERT INTO o SELECT id FROM t;`)
	if err != nil {
		t.Fatal(err)
	}
	if got := out.String(); got != want.String() {
		t.Errorf("the changes are out of order, and begin with\n%.100s", got)
	}
}

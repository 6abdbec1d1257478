package sqlengine

import (
	"bytes"
	"strings"
	"testing"

	"github.com/weirstream/weir/sql/catalog"
	sql "github.com/weirstream/weir/sql/session"
)

// Release 0.5 wrote testdata/released-unaligned, which must not be written again. It ran job.sql on a node at parallelism 2, with
// unaligned checkpoints. This one has partial aggregates in flight, without which the sums would be too small.
func TestReleasedUnalignedCheckpoint(t *testing.T) {
	var out bytes.Buffer
	s := sql.New(sql.Config{Store: catalog.NewMemory(), Engine: &Local{}, Out: &out, Settings: sql.Settings{
		"execution.state-recovery.path": "testdata/released-unaligned/checkpoint", "parallelism.default": "2",
	}})
	if err := s.Run(t.Context(), released(t, "../released-unaligned/job.sql")); err != nil {
		t.Fatal(err)
	}
	if strings.Contains(out.String(), "+I") {
		t.Error("a group has lost its state")
	}
	for _, row := range []string{"[0, 1500001500000]", "[1, 1499999500000]", "[2, 1500000500000]"} {
		if !strings.Contains(out.String(), "+U"+row) || strings.Contains(out.String(), "-U"+row) {
			t.Errorf("the result lacks %s", row)
		}
	}
}

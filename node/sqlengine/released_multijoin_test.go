package sqlengine

import (
	"bytes"
	"regexp"
	"strings"
	"testing"

	"github.com/weirstream/weir/sql/catalog"
	sql "github.com/weirstream/weir/sql/session"
)

// Release 0.5 wrote testdata/released-multijoin, which must not be written again. It ran job.sql on a node at parallelism 2, and
// "weir stop" took the savepoint after about two thirds of the input. before.txt has the rows that the printed changes had left by then.
// result.txt is what that release prints for the job in batch mode.
func TestReleasedMultiJoinsKeepTheirState(t *testing.T) {
	const dir = "../released-multijoin/"
	subtask := regexp.MustCompile(`(?m)^\d+> `)
	for _, c := range [][2]string{{"hashmap", "2"}, {"hashmap", "1"}, {"pebble", "3"}, {"runs", "2"}} {
		t.Run(c[0]+"/"+c[1], func(t *testing.T) {
			var out bytes.Buffer
			s := sql.New(sql.Config{Store: catalog.NewMemory(), Engine: &Local{}, Out: &out, Settings: sql.Settings{
				"execution.state-recovery.path": "testdata/released-multijoin/savepoint", "state.backend.type": c[0], "parallelism.default": c[1],
			}})
			if err := s.Run(t.Context(), strings.Replace(released(t, dir+"job.sql"), "second' = '40'", "second' = '2000'", 1)); err != nil {
				t.Fatal(err)
			}
			wantResult(t, released(t, dir+"before.txt")+subtask.ReplaceAllString(out.String(), ""), released(t, dir+"result.txt"))
		})
	}
}

package iterate_test

import (
	"path/filepath"
	"testing"

	"github.com/weirstream/weir/iterate"
	harness "github.com/weirstream/weir/iterate/superstep/supersteptest"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/stream"
)

// Release 0.5 wrote the savepoint, in TestSavepointResumesWithinTheIteration.
func TestSavepointFixture(t *testing.T) {
	const stoppedAfter, last = 3, 6 // supersteps
	spec, updates := fold(last), 0
	spec.Update = func(superstep int, model, sum *int) (bool, error) {
		updates++
		return fold(0).Update(superstep, model, sum)
	}
	savepoint, err := filepath.Abs("testdata/savepoint-0.5")
	if err != nil {
		t.Fatal(err)
	}
	cfg := local.Config{Parallelism: 3, CheckpointDir: t.TempDir(), Restore: savepoint}
	got, err := harness.Run(t, cfg, func(job *stream.Job) stream.Stream[int] { return iterate.Bulk(harness.From(job, numbers(100)), spec) })
	expect(t, got, err, plainFold(numbers(100), last))
	if updates != last-stoppedAfter {
		t.Errorf("the restored job has run %d supersteps, want %d", updates, last-stoppedAfter)
	}
}

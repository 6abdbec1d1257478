package checkpoint

import (
	"path/filepath"
	"testing"

	"github.com/weirstream/weir/flow"
)

// TestUnfinishedFilesAreDeleted has writers that never end, as those of killed processes.
func TestUnfinishedFilesAreDeleted(t *testing.T) {
	d, err := NewDir(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	now, later := flow.Term(1).Floor()+1, flow.Term(2).Floor()+1
	var last Writer
	for _, name := range []string{
		SharedStateFile(4, flow.SubtaskID{}, now), "chk-5/" + StateFile(flow.SubtaskID{}, now), // given up
		SharedStateFile(6, flow.SubtaskID{}, now), "chk-6/" + StateFile(flow.SubtaskID{}, now), // under way
		SharedStateFile(5, flow.SubtaskID{}, later),
	} {
		if last, err = d.Create("job/" + name); err != nil {
			t.Fatal(err)
		}
		defer last.Abort()
	}
	expect := func(want int, err error) {
		t.Helper()
		if left, _ := filepath.Glob(filepath.Join(d.Root(), "job", "*", tempPattern)); len(left) != want || err != nil {
			t.Errorf("%q are left, want %d: %v", left, want, err)
		}
	}
	expect(3, Remove(d, "job", 5, 1))
	_, err = CleanUp(d, "job", 1)
	expect(1, err)
	expect(0, last.Commit())
}

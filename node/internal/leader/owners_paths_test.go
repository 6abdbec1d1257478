package leader

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestCanonical(t *testing.T) {
	dir, err := filepath.EvalSymlinks(t.TempDir())
	root := dir + "/store"
	if err := errors.Join(err, os.MkdirAll(root+"/job/chk-1", 0o700), os.Symlink(root, dir+"/link"),
		os.Symlink("job/chk-1", root+"/good"), os.Symlink(dir+"/unmounted", dir+"/dangling"), os.Symlink("loop", root+"/loop")); err != nil {
		t.Fatal(err)
	}
	for place, want := range map[string]string{
		"./job": "job", "job/chk-9": "job/chk-9", "gone/chk-1": "gone/chk-1", "s3://bucket/job": "s3://bucket/job",
		"good": "job/chk-1", dir + "/link/job": "job", dir + "/link/good": "job/chk-1", dir + "/link/job/chk-9": "job/chk-9",
		dir + "/deleted": dir + "/deleted",
		// These may be any directory.
		"loop": "", dir + "/dangling": "", dir + "/dangling/job": "", dir + "/unmounted/job": "",
	} {
		for _, spelling := range []string{root, dir + "/link"} {
			if got, err := canonical(spelling, place); got != want || (err != nil) != (want == "") {
				t.Errorf("%s in %s is %q, want %q: %v", place, spelling, got, want, err)
			}
		}
	}
}

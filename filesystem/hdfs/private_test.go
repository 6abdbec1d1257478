package hdfs_test

import (
	"errors"
	"io/fs"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/filesystem"
	"github.com/weirstream/weir/local"
	"github.com/weirstream/weir/sql/storetest"
)

// I4, for each spelling that a NameNode accepts.
func testStaging(t *testing.T, c cluster) {
	const home, app = "/private/ann", "/.weir/application_1_0001"
	const file = home + app + "/files/secret"
	must(t, put(c, root+file, "hidden\n"))
	must(t, put(c, root+home+"/data/rows", "open\n"))
	c.Do(t, "snapshot "+home)
	c.Do(t, "link "+home+app+"/files /private/link")
	for _, url := range []string{
		root + file, "hdfs://" + file, "hdfs://weir:8020" + file, "hdfs://" + c.Address + file, root + strings.ReplaceAll(file, "/", "//"),
		root + "/other/.." + home + "/." + app + "/files/secret", root + "/.reserved/raw" + file,
		root + home + "/.snapshot/s" + app + "/files/secret", root + "/.reserved/.inodes/" + c.Do(t, "inode "+file),
		root + "/.reserved/.inodes/" + c.Do(t, "inode "+home+"/.weir") + "/application_1_0001/files/secret",
	} {
		in, err := filesystem.For(url)
		must(t, err)
		_, stat := in.Stat(url)
		_, open := in.Open(url)
		_, stage := in.Stage(url)
		for i, err := range []error{stat, open, stage, put(in, url, "x"), in.CreateIfAbsent(url, nil), in.Delete(url), in.Publish(url, 0, nil)} {
			if !errors.Is(err, fs.ErrPermission) || !strings.Contains(err.Error(), "staging directories") {
				t.Errorf("%s: call %d: %v", url, i, err)
			}
		}
	}
	in, err := filesystem.For(root)
	must(t, err)
	for _, url := range []string{root + "/private/link/secret", root + home + "/%2Eweir/application_1_0001/files/secret"} {
		if _, err := in.Open(url); err == nil {
			t.Errorf("%s is opened", url)
		}
	}
	wantError(t, in.Walk(root+home, func(string) bool { return true }, func(string, fs.FileInfo) error { return nil }), "staging directories")
	wantError(t, in.(filesystem.TreeDeleter).DeleteAll(root+"/private"), "staging directories")

	copyRows := func(path string) error {
		job := storetest.Job(`CREATE TABLE a (s STRING) WITH ('connector' = 'filesystem', 'format' = 'csv', 'path' = '` + path + `');
			CREATE TABLE b (s STRING) WITH ('connector' = 'filesystem', 'format' = 'csv', 'path' = 'hdfs:///copied');
			INSERT INTO b SELECT * FROM a`)
		_, err := local.Run(t.Context(), job, local.Config{})
		return err
	}
	must(t, copyRows(root+home))
	must(t, copyRows(root+home+"/*/*"))
	if got := strings.Fields(c.Do(t, "cat /copied")); !slices.Equal(got, []string{"open", "open"}) {
		t.Errorf("the tables of the home directory have %q", got)
	}
	if got := c.Do(t, "cat "+home+app); got != "hidden\n" {
		t.Errorf("the staging directory has %q", got)
	}
	must(t, in.(filesystem.TreeDeleter).DeleteAll(root+home+"/data/rows"))
	must(t, in.(filesystem.TreeDeleter).DeleteAll(root+home+"/data"))
}

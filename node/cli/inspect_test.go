package cli

import (
	"bufio"
	"bytes"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/checkpoint/s3"
)

// TestInspect looks into a savepoint of the first release.
func TestInspect(t *testing.T) {
	const path = "../../local/testdata/released/savepoint"
	for _, c := range []struct {
		args []string
		code int
		want string // parts, "|" between them
	}{
		{[]string{path}, 0, "job released, |fold-1cd2182|accumulators|entries1(w1:float64,w1:float64)|state/last"},
		{[]string{path, "--json"}, 0, `"state": "state/seen",|"entries": `},
		{[]string{path, "fold", "accumulators"}, 0, `{"key":2,"value":240}`},
		{[]string{path, "process", "last"}, 0, `{"key":0,"value":[{"User":0,"Item":0,"Price":0},`},
		{[]string{path, "fold", "x"}, 1, `there is no state "x" of operator "fold"`},
		{[]string{path, "fold", "--key", "3"}, 0, `{"key":3,"value":111}`},
		{[]string{path, "--key", "3"}, 2, "its operator and name"},
		{[]string{"s3://"}, 1, "bucket"},
		{[]string{"released/savepoint", "-D", "execution.checkpointing.dir=../../local/testdata"}, 0, "job released, "},
		{[]string{"released/savepoint"}, 1, "no such file|-D execution.checkpointing.dir=DIR"},
		{[]string{t.TempDir()}, 1, "give the directory of a savepoint"},
	} {
		var out bytes.Buffer
		if code := Execute(nil, nil, append([]string{"inspect"}, c.args...), &out, &out); code != c.code {
			t.Errorf("%v: code %d, want %d: %s", c.args, code, c.code, out.String())
		}
		for want := range strings.SplitSeq(c.want, "|") {
			if !strings.Contains(out.String(), want) {
				t.Errorf("%v: no %q in\n%s", c.args, want, out.String())
			}
		}
	}
}

// TestInspectBucket looks into an incremental checkpoint and a savepoint in a real S3 server.
func TestInspectBucket(t *testing.T) {
	binary := os.Getenv("WEIR_S3_SERVER")
	if binary == "" {
		t.Skip("needs a real S3 server: run make test-all, or name its binary in WEIR_S3_SERVER")
	}
	cmd := exec.Command(binary, "-bucket", "kept")
	in, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() {
		_ = in.Close() // it ends when its stdin does
		_ = cmd.Wait()
	}()
	line, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		t.Fatal(err)
	}
	endpoint := strings.TrimSpace(line)
	t.Setenv("AWS_ACCESS_KEY_ID", "weir")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "weir-secret")
	t.Setenv("AWS_REGION", "us-east-1")
	store, err := s3.New(s3.Options{URL: "s3://kept", Endpoint: endpoint, PathStyle: true})
	if err != nil {
		t.Fatal(err)
	}
	copyTo(t, store, "../../checkpoint/inspect/testdata/incremental", "weir/keeper")
	copyTo(t, store, "../../local/testdata/released/savepoint", "saved")
	for at, want := range map[string]string{
		"s3://kept/weir/keeper":        "job keeper, chk-3",
		"s3://kept/weir/keeper/chk-3/": "state/last",
		"s3://kept/saved":              "job released",
		"s3://kept/nothing":            "give the directory of a savepoint",
	} {
		var out bytes.Buffer
		Execute(nil, nil, []string{"inspect", at, "-D", "s3.endpoint=" + endpoint, "-D", "s3.path.style.access=true"}, &out, &out)
		if !strings.Contains(out.String(), want) {
			t.Errorf("%s: no %q in\n%s", at, want, out.String())
		}
	}
}

func copyTo(t *testing.T, store checkpoint.Store, dir, at string) {
	t.Helper()
	err := filepath.WalkDir(dir, func(file string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		data, err := os.ReadFile(file)
		if err != nil {
			return err
		}
		in, err := filepath.Rel(dir, file)
		if err != nil {
			return err
		}
		return store.CreateIfAbsent(path.Join(at, filepath.ToSlash(in)), data)
	})
	if err != nil {
		t.Fatal(err)
	}
}

package cli

import (
	"archive/zip"
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"strings"
	"testing"
	"testing/fstest"
)

// The go command finds every import of a new project and of its test, without changing go.mod or go.sum.
func TestNewProject(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "two words", "orders")
	if code, out, errOut := node(t, nil, "new", dir); code != 0 || !strings.Contains(out, "cd '"+dir+"'") {
		t.Fatalf("status %d\n%s%s", code, out, errOut)
	}
	list := exec.Command("go", "list", "-mod=readonly", "-deps", "-test", ".")
	list.Dir, list.Env = dir, append(os.Environ(), "GOWORK=off")
	if out, err := list.CombinedOutput(); err != nil || !strings.Contains(string(out), "\norders.test\n") {
		t.Errorf("go list: %v\n%s", err, out)
	}
}

func TestNewProjectRefusals(t *testing.T) {
	used := t.TempDir()
	mine := filepath.Join(used, "main.go")
	if err := os.WriteFile(mine, []byte("mine"), 0o666); err != nil {
		t.Fatal(err)
	}
	for want, args := range map[string][]string{
		"give one directory":                {},
		"is not empty":                      {used},
		"not a directory":                   {filepath.Join(mine, "orders")},
		`"my job" cannot be the path of`:    {filepath.Join(used, "my job")},
		`"main" cannot be the path of`:      {filepath.Join(used, "main")},
		"has no go.mod of " + weirModule:    {filepath.Join(used, "orders"), "--source", used},
		`"a/../b" cannot be the path of a `: {filepath.Join(used, "orders"), "--module", "a/../b"},
	} {
		code, _, errOut := node(t, nil, append([]string{"new"}, args...)...)
		if code != ExitUsage || !strings.Contains(errOut, want) || strings.Count(errOut, "\n") != 1 {
			t.Errorf("%q: status %d, %s", args, code, errOut)
		}
	}
	left, _ := os.ReadDir(used)
	if text, _ := os.ReadFile(mine); string(text) != "mine" || len(left) != 1 {
		t.Errorf("the directory has %v, and main.go has %q", left, text)
	}
}

// A failed download leaves no half project behind.
func TestNewProjectWithoutDownload(t *testing.T) {
	t.Setenv("GOPROXY", "off")
	t.Setenv("GONOPROXY", "none")
	dir := filepath.Join(t.TempDir(), "orders")
	err := createProject(dir, "orders", weirOrigin{version: "v0.99.0"}, new(strings.Builder))
	if _, gone := os.Stat(dir); err == nil || !strings.Contains(err.Error(), "--source DIR") || gone == nil {
		t.Errorf("%v; the directory: %v", err, gone)
	}
}

// The module proxy has a fake Weir, and lacks a version that only the unpruned module graph includes.
func TestNewProjectDownloadsOnlyWhatItUses(t *testing.T) {
	const weirMod = "module " + weirModule + "\ngo 1.27.0\nrequire example.com/unused v1.0.0\n"
	packages, err := exec.Command("go", "list", "-f", `{{join .Imports " "}} {{join .TestImports " "}}`, "./starter").Output()
	if err != nil {
		t.Fatal(err)
	}
	source := map[string]string{"/go.mod": weirMod}
	for path := range strings.FieldsSeq(string(packages)) {
		if folder, ok := strings.CutPrefix(path, weirModule); ok {
			source[folder+"/fake.go"] = "package fake\n"
		}
	}
	var archive bytes.Buffer
	w := zip.NewWriter(&archive)
	for name, text := range source {
		f, err := w.Create(weirModule + "@v0.99.0" + name)
		if err == nil {
			_, err = f.Write([]byte(text))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	proxy := t.TempDir()
	if err := os.CopyFS(proxy, fstest.MapFS{
		weirModule + "/@v/v0.99.0.mod":     {Data: []byte(weirMod)},
		weirModule + "/@v/v0.99.0.zip":     {Data: archive.Bytes()},
		"example.com/unused/@v/v1.0.0.mod": {Data: []byte("module example.com/unused\ngo 1.21\nrequire example.com/missing v1.0.0\n")},
	}); err != nil {
		t.Fatal(err)
	}
	for name, value := range map[string]string{
		"GOPROXY": "file://" + proxy, "GONOPROXY": "none", "GOSUMDB": "off", "GOMODCACHE": t.TempDir(), "GOFLAGS": "-modcacherw",
	} {
		t.Setenv(name, value)
	}

	dir := filepath.Join(t.TempDir(), "orders")
	var log strings.Builder
	if err := createProject(dir, "orders", weirOrigin{version: "v0.99.0"}, &log); err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(log.String(), "downloading "+weirModule) {
		t.Errorf("no progress in %q", &log)
	}
	if mod, err := os.ReadFile(filepath.Join(dir, "go.mod")); !strings.Contains(string(mod), "\ngo 1.27.0\n") {
		t.Errorf("the project does not have the Go version of Weir: %v\n%s", err, mod)
	}
}

func TestFindWeir(t *testing.T) {
	clone, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	main := func(version, sum string) *debug.BuildInfo {
		return &debug.BuildInfo{Main: debug.Module{Path: weirModule, Version: version, Sum: sum}}
	}
	replaced := &debug.BuildInfo{Deps: []*debug.Module{{Path: weirModule, Version: "v0.0.0", Replace: &debug.Module{Path: clone}}}}
	for name, c := range map[string]struct {
		info       *debug.BuildInfo
		candidates []string
		want       weirOrigin
	}{
		"downloaded":                {main("v1.2.3", "h1:x"), []string{clone}, weirOrigin{version: "v1.2.3"}},
		"built in a clone":          {main("v1.2.3", ""), []string{t.TempDir(), clone}, weirOrigin{dir: clone}},
		"copied out of a clone":     {main("v1.2.3", ""), nil, weirOrigin{version: "v1.2.3"}},
		"built with local changes":  {main("v1.2.3+dirty", ""), nil, weirOrigin{}},
		"a program with a replace":  {replaced, nil, weirOrigin{dir: clone}},
		"of no version that exists": {main("(devel)", ""), nil, weirOrigin{}},
	} {
		if got, err := findWeir("", c.info, c.candidates); got != c.want || (err != nil) != (c.want == weirOrigin{}) {
			t.Errorf("%s: %+v, %v", name, got, err)
		}
	}
}

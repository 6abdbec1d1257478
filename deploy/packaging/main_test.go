package main

import (
	"archive/tar"
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	oci "github.com/opencontainers/image-spec/specs-go/v1"
)

const stubNotices = "the notices of a test"

func stubRelease(t *testing.T, version string) *release {
	t.Helper()
	r, err := newRelease("../..", t.TempDir(), version)
	if err != nil {
		t.Fatal(err)
	}
	r.notices = filepath.Join(writeFiles(t, map[string]string{noticesName: stubNotices}), noticesName)
	return r
}

// packed makes a release for all platforms, with a stub in the place of each binary.
func packed(t *testing.T) *release {
	t.Helper()
	r := stubRelease(t, "v1.2.3-rc.1")
	r.source = r.source[:10]
	work := t.TempDir()
	var binaries []binary
	for _, p := range supported {
		b := binary{path: filepath.Join(work, strings.ReplaceAll(p, "/", "-"))}
		b.os, b.arch, _ = strings.Cut(p, "/")
		if err := os.WriteFile(b.path, []byte("stub for "+p), 0o755); err != nil {
			t.Fatal(err)
		}
		binaries = append(binaries, b)
	}
	if err := r.pack(binaries, work); err != nil {
		t.Fatal(err)
	}
	return r
}

func TestReleaseIsCompleteAndReproducible(t *testing.T) {
	first, _ := os.ReadFile(filepath.Join(packed(t).out, "SHA256SUMS"))
	second, _ := os.ReadFile(filepath.Join(packed(t).out, "SHA256SUMS"))
	if string(first) != string(second) {
		t.Errorf("two runs differ:\n%s\n%s", first, second)
	}
	for _, name := range strings.Fields(`linux_amd64.tar.gz linux_arm64.tar.gz darwin_amd64.tar.gz darwin_arm64.tar.gz
		linux_amd64.deb linux_arm64.deb linux_amd64.rpm linux_arm64.rpm image.tar`) {
		if !strings.Contains(string(first), "  weir_1.2.3-rc.1_"+name+"\n") {
			t.Errorf("no %s in\n%s", name, first)
		}
	}
}

func TestScriptsAreBesideTheBinary(t *testing.T) {
	r := stubRelease(t, "v1.2.3")
	r.source = slices.DeleteFunc(r.source, func(f file) bool { return !strings.HasPrefix(f.name, "deploy/") })
	b := binary{os: "linux", arch: "amd64", path: "main.go"}
	if err := r.pack([]binary{b}, t.TempDir()); err != nil {
		t.Fatal(err)
	}
	for format, list := range map[string][]string{"tar.gz": {"tar", "tvzf"}, "deb": {"dpkg-deb", "--contents"}} {
		if _, err := exec.LookPath(list[0]); err != nil {
			t.Log(err)
			continue
		}
		out, err := exec.Command(list[0], list[1], filepath.Join(r.out, "weir_1.2.3_linux_amd64."+format)).CombinedOutput()
		if found := regexp.MustCompile(`(?m)^-rwxr-xr-x .*/bin/(weir|start-cluster.sh|stop-cluster.sh)$`).FindAll(out, -1); len(found) != 3 {
			t.Errorf("%s: %v\n%s", format, err, out)
		}
	}
}

func TestImageHasEachArchitecture(t *testing.T) {
	f, err := os.Open(filepath.Join(packed(t).out, "weir_1.2.3-rc.1_image.tar"))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	files := map[string][]byte{}
	for archive := tar.NewReader(f); ; {
		h, err := archive.Next()
		if err != nil {
			break
		}
		files[h.Name], _ = io.ReadAll(archive)
	}
	var top, index oci.Index
	if err := json.Unmarshal(files["index.json"], &top); err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(files[blobPath(top.Manifests[0])], &index); err != nil {
		t.Fatal(err)
	}
	if m := index.Manifests; len(m) != 2 || m[0].Platform.Architecture != "amd64" || m[1].Platform.Architecture != "arm64" {
		t.Errorf("%+v", m)
	}
}

func TestDebOfAnotherArchitectureIsRefused(t *testing.T) {
	if _, err := exec.LookPath("dpkg"); err != nil {
		t.Skip(err)
	}
	other, system := "arm64", t.TempDir()
	if runtime.GOARCH == other {
		other = "amd64"
	}
	if err := os.MkdirAll(filepath.Join(system, "var/lib/dpkg"), 0o755); err != nil {
		t.Fatal(err)
	}
	deb := filepath.Join(packed(t).out, "weir_1.2.3-rc.1_linux_"+other+".deb")
	out, err := exec.Command("dpkg", "--root="+system, "--log=/dev/null", "--force-not-root", "--install", deb).CombinedOutput()
	_, missing := os.Stat(filepath.Join(system, "usr"))
	if err == nil || !strings.Contains(string(out), "("+other+") does not match") || missing == nil {
		t.Errorf("%v\n%s", err, out)
	}
}

func TestBadArguments(t *testing.T) {
	if err := run("../..", t.TempDir(), "", []string{"linux/x86"}); err == nil || !strings.Contains(err.Error(), "choose from linux/amd64") {
		t.Errorf("an unknown platform: %v", err)
	}
	if err := run("../..", t.TempDir(), "latest", nil); err == nil || !strings.Contains(err.Error(), "not of the form 1.2.3") {
		t.Errorf("a bad version: %v", err)
	}
}

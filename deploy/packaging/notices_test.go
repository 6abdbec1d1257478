package main

import (
	"archive/zip"
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// writeFiles returns a new directory with files, by their paths.
func writeFiles(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, content := range files {
		os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o755)
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func zipped(name, content string) string {
	var b bytes.Buffer
	z := zip.NewWriter(&b)
	w, _ := z.Create(name)
	w.Write([]byte(content))
	z.Close()
	return b.String()
}

func bsdLicense(t *testing.T) string {
	text, err := dataLicenses.ReadFile("licenses/networkx.txt")
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestNoticesOfWeir(t *testing.T) {
	wheels := writeFiles(t, map[string]string{"some-1.0.whl": zipped("some-1.0.dist-info/licenses/LICENSE", bsdLicense(t))})
	text, err := program{"../../cmd/weir", supported, wheels}.notices()
	if err != nil {
		t.Fatal(err)
	}
	want := []string{
		`The standard library: BSD-3-Clause \[`, `github.com/hashicorp/memberlist@v.*: MPL-2.0 \[`, `preact@.*: MIT \[`,
		`some-1.0.whl: BSD-3-Clause \[`, `org.apache.flink:flink-core:1.20.*: Apache-2.0`, `org.apache.flink:flink-core:2.*: Apache-2.0`,
		`Copyright .* The Go Authors`, `.*Marijn Haverbeke`,
	}
	for _, data := range dataSources {
		want = append(want, regexp.QuoteMeta(data.name))
	}
	for _, line := range want {
		if !regexp.MustCompile("(?m)^" + line).Match(text) {
			t.Errorf("the notices have no line %s", line)
		}
	}
	attributes, _ := os.ReadFile("../../.gitattributes")
	for _, m := range regexp.MustCompile(`(?m)^\S+/(\w+\.\w+) .*linguist-vendored`).FindAllSubmatch(attributes, -1) {
		if _, ok := dataSources[string(m[1])]; !ok {
			t.Errorf("%s comes from others: add it to dataSources", m[1])
		}
	}
}

func TestUnknownLicenseFails(t *testing.T) {
	const sums, flink = "java/sdk/sdk.sha256", "00 org/some/sdk/1/sdk-1.jar\n"
	for _, c := range []struct {
		name, want string
		changes    map[string]string // an empty file is removed
	}{
		{"all known", "", nil},
		{"module without a licence", "example.com/lib@v1.0.0: its licence is unknown", map[string]string{"lib/LICENSE": ""}},
		{"module with its own terms", "lib/LICENSE is unknown", map[string]string{"lib/LICENSE": "All rights reserved. Ask us."}},
		{"package with its own terms", "part/COPYING is unknown", map[string]string{"lib/part/COPYING": "Do not copy."}},
		{"library of the UI without one", "chart@1.0: its licence is unknown", map[string]string{"ui/LICENSES.txt": "## chart - 1.0\n"}},
		{"copyleft in the UI", "GPL-3.0 is not accepted", map[string]string{"ui/LICENSES.txt": "## chart - 1.0 (GPL-3.0)\n"}},
		{"report of another format", "lists no library", map[string]string{"ui/LICENSES.txt": "chart: MIT\n"}},
		{"wheel without one", "a.whl: its licence is unknown", map[string]string{"python/a.whl": zipped("a/main.py", "")}},
		{"class of a library", "org/Other.class is unknown", map[string]string{"java/own.jar": zipped("org/Other.class", "")}},
		{"jar without a report", "make jars-licenses", map[string]string{sums: flink + "00 org/new/1/new-1.jar\n"}},
		{"jar with copyleft", "GPL 2 is not accepted", map[string]string{"java/sdk/sdk.licenses": " (GPL 2) Sdk (org.some:sdk:1 - url)\n"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			files := map[string]string{
				"go.mod": "module " + weirModule + "\ngo 1.26\nrequire example.com/lib v1.0.0\nreplace example.com/lib => ./lib\n",
				"main.go": "package main\nimport (\n\"embed\"\n_ \"example.com/lib/part\"\n)\n" +
					"//go:embed ui python java\nvar files embed.FS\nfunc main() {}\n",
				"lib/go.mod": "module example.com/lib\n", "lib/part/part.go": "package part\n",
				"lib/LICENSE": bsdLicense(t), "lib/NOTICE": "Thanks to Ann.",
				"ui/LICENSES.txt":         "## chart - 1.0 (MIT)\n\nBy Bob.\n",
				"python/requirements.txt": "a", "python/a.whl": zipped("a.dist-info/LICENSE", bsdLicense(t)),
				"java/Own.java": "class Own {}", "java/own.jar": zipped("weir/Own$1.class", ""),
				sums: flink, "java/sdk/sdk.licenses": " (GPL 2) (Apache-2.0) Sdk (Java) (org.some:sdk:1 - url)\n",
			}
			for name, content := range c.changes {
				if files[name] = content; content == "" {
					delete(files, name)
				}
			}
			dir := writeFiles(t, files)
			text, err := program{dir, supported[:1], filepath.Join(dir, "python")}.notices()
			if c.want == "" {
				if err != nil || !bytes.Contains(text, []byte("Thanks to Ann.")) || bytes.Count(text, []byte("NetworkX Developers\n")) != 1 {
					t.Errorf("%v\n%s", err, text)
				}
			} else if err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %v, want an error with %q", err, c.want)
			}
		})
	}
}

func TestEveryFileHasTheNotices(t *testing.T) {
	const path = "share/doc/weir/" + noticesName
	out := packed(t).out
	for _, c := range []struct {
		tool, script string
		files        int
	}{
		{"tar", `for f in *.tar.gz; do tar xzOf $f ${f%.tar.gz}/` + path + `; done`, 4},
		{"dpkg-deb", `for f in *.deb; do dpkg-deb --fsys-tarfile $f | tar xO ./usr/` + path + `; done`, 2},
		{"rpm2archive", `for f in *.rpm; do rpm2archive - <$f | tar xzO ./usr/` + path + `; done`, 2},
		{"gzip", `tar xf *image.tar; for f in blobs/*/*; do ! gzip -t $f 2>/dev/null || tar xzOf $f usr/` + path + `; done`, 2},
	} {
		if _, err := exec.LookPath(c.tool); err != nil {
			t.Log(err)
			continue
		}
		shell := exec.Command("sh", "-ec", c.script)
		shell.Dir = out
		if got, err := shell.CombinedOutput(); err != nil || string(got) != strings.Repeat(stubNotices, c.files) {
			t.Errorf("%s: %v\n%s", c.script, err, got)
		}
	}
}

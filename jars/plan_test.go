package jars

import (
	"archive/zip"
	"bytes"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/weirstream/weir/flow"
)

func TestGroupHashKeepsTheKeyGroup(t *testing.T) {
	for _, groups := range []int{1, 3, 128, 720, 32_749, flow.MaxKeyGroups} {
		for group := range groups {
			if got := flow.KeyGroup(groupRoute(groups)(&record{Group: uint16(group)}), groups); got != group {
				t.Fatalf("key group %d of %d is routed to %d", group, groups, got)
			}
			for _, rest := range []uint64{0, 1<<64 - 1, flow.HashUint64(uint64(group))} {
				if got := flow.KeyGroup(groupHash(group, groups, rest), groups); got != group {
					t.Fatalf("key group %d of %d became %d", group, groups, got)
				}
			}
		}
	}
}

func TestRunnerIsBuiltFromItsSources(t *testing.T) {
	for version, release := range releases {
		sum := sha256.New()
		for _, root := range []string{"java/src", "java/flink" + version + "/src"} {
			filepath.WalkDir(root, func(path string, _ fs.DirEntry, _ error) error {
				source, _ := os.ReadFile(path) // a directory adds nothing
				sum.Write(source)
				return nil
			})
		}
		runner := bundled(release, "runner.jar")
		jar, err := zip.NewReader(bytes.NewReader(runner), int64(len(runner)))
		if err != nil {
			t.Fatal(err)
		}
		if built, err := fs.ReadFile(jar, "sources.sha256"); string(built) != fmt.Sprintf("%x\n", sum.Sum(nil)) {
			t.Errorf("the runner.jar of Flink %s is stale (%v): run make jars-runner", release, err)
		}
	}
}

func TestArchiveNamesItsClassAndItsSDK(t *testing.T) {
	t.Setenv(libEnv, "")
	t.Setenv(homeEnv, "")
	for _, c := range []struct{ text, given, want string }{
		{"", "", "1.20"},
		{"", "2.0.1", "2.3"},
		{"", "3", ""},
		{"<groupId>org.apache.flink</groupId><artifactId>flink-connector-kafka</artifactId><version>4.0.1-2.0</version>", "", "2.3"},
		{"org/apache/flink/streaming/api/functions/source/legacy/SourceFunction", "", "2.3"},
		{"org/apache/flink/streaming/api/functions/source/SourceFunction org/apache/flink/util/ParameterTool", "", "1.20"},
		{"<flink.version>2.1.0</flink.version>", "", "2.3"},
		{"<flink.version>2.1.0</flink.version>", "1.17", "1.20"},
		{"<!-- <flink.version>2.1.0</flink.version> --><flink.version>1.16.0</flink.version>", "", "1.20"},
	} {
		var content bytes.Buffer
		z, path := zip.NewWriter(&content), filepath.Join(t.TempDir(), "job.jar")
		z.AddFS(fstest.MapFS{
			"META-INF/MANIFEST.MF":       {Data: []byte("Manifest-Version: 1.0\r\nMain-Class: com.exam\r\n ple.Job\r\n")},
			"META-INF/maven/a/b/pom.xml": {Data: []byte(c.text)},
			"Job.class":                  {Data: []byte(c.text)},
		})
		z.Close()
		os.WriteFile(path, content.Bytes(), 0o600)
		archive, err := ReadArchive(path)
		if got, _ := chooseRelease(c.given, archive); err != nil || archive.MainClass != "com.example.Job" || got != c.want {
			t.Errorf("%+v: %+v runs on %q: %v", c, archive, got, err)
		}
	}
}

func TestDownloadChecksDigestsAndFetchesOnce(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "classes") }))
	defer server.Close()
	d := download{repository: server.URL, dir: t.TempDir(), log: slog.New(slog.DiscardHandler)}
	if _, err := d.all(t.Context(), strings.Repeat("0", 64)+" a/b.jar"); err == nil || !strings.Contains(err.Error(), "SHA-256") {
		t.Fatalf("a jar with another digest: %v", err)
	}
	for range 2 {
		paths, err := d.all(t.Context(), fmt.Sprintf("%x a/b.jar", sha256.Sum256([]byte("classes"))))
		if err != nil || len(paths) != 1 || paths[0] != filepath.Join(d.dir, "b.jar") {
			t.Fatal(paths, err)
		}
		server.Close()
	}
}

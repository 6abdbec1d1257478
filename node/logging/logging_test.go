package logging

import (
	"bytes"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestTheMostSpecificComponentDecides(t *testing.T) {
	var out bytes.Buffer
	root := New(slog.NewTextHandler(&out, &slog.HandlerOptions{Level: slog.LevelDebug}), slog.LevelInfo, nil)
	log := root.With("job", "j")
	for _, c := range []struct {
		components map[string]slog.Level
		lines      int
	}{
		{nil, 2},
		{map[string]slog.Level{"node": slog.LevelDebug}, 3},
		{map[string]slog.Level{"node": slog.LevelDebug, "node/logging": slog.LevelWarn}, 1},
		{map[string]slog.Level{"actors": slog.LevelDebug, "node/log": slog.LevelDebug}, 2},
	} {
		out.Reset()
		SetLevels(root, slog.LevelInfo, c.components)
		log.Debug("d")
		log.Info("i")
		log.Warn("w")
		if got := strings.Count(out.String(), "\n"); got != c.lines {
			t.Errorf("%v: want %d lines:\n%s", c.components, c.lines, &out)
		}
	}
}

func TestPackageOf(t *testing.T) {
	for function, want := range map[string]string{
		module + "connectors/kafka.(*reader).poll.func1":       "connectors/kafka",
		module + "operators.(*Source[example.com/a/b.T]).Open": "operators",
		"example.com/jobs/fraud.build":                         "example.com/jobs/fraud",
		"main.main":                                            "main",
	} {
		if got := packageOf(function); got != want {
			t.Errorf("%s: %s, want %s", function, got, want)
		}
	}
}

func TestRotationLosesNoLine(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "log")
	f, err := OpenFile(filepath.Join(dir, "weir.log"), 1<<20, 5)
	if err != nil {
		t.Fatal(err)
	}
	const lines = 1500
	for range lines {
		if _, err := f.Write([]byte(strings.Repeat("x", 999) + "\n")); err != nil {
			t.Fatal(err)
		}
	}
	if err := f.Close(); err != nil {
		t.Fatal(err)
	}
	files, _ := filepath.Glob(filepath.Join(dir, "weir*.log"))
	found := 0
	for _, name := range files {
		text, _ := os.ReadFile(name)
		found += bytes.Count(text, []byte("\n"))
	}
	if len(files) != 2 || found != lines {
		t.Errorf("%d lines in %v", found, files)
	}
	if _, err := OpenFile(filepath.Join(files[0], "below-a-file.log"), 1<<20, 5); err == nil {
		t.Error("a path that cannot be written was accepted")
	}
}

package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestReport(t *testing.T) {
	var out strings.Builder
	r := newReport(&out, 2, func() time.Time { return time.Time{} })
	for _, e := range []event{
		{"start", "a", "", "", 0},
		{"output", "a", "TestFine", "=== RUN   TestFine\n", 0},
		{"output", "a", "TestFine", "    a_test.go:1: not shown\n", 0},
		{"pass", "a", "TestFine", "", 2},
		{"output", "a", "TestHalf/real", "    a_test.go:2: make test-all runs this\n", 0},
		{"output", "a", "TestHalf/real", "    --- SKIP: TestHalf/real (0.00s)\n", 0},
		{"skip", "a", "TestHalf/real", "", 0},
		{"pass", "a", "TestHalf", "", 1},
		{"output", "a", "", "PASS\n", 0},
		{"output", "a", "", "ok  \ta\t3s\n", 0},
		{"pass", "a", "", "", 3},
		{"start", "b", "", "", 0},
		{"output", "b", "TestWrong", "    b_test.go:3: got 1\n", 0},
		{"output", "b", "TestWrong", "--- FAIL: TestWrong (0.00s)\n", 0},
		{"fail", "b", "TestWrong", "", 0},
		{"output", "b", "TestHangs", "panic: test timed out\n", 0},
		{"output", "b", "", "FAIL\tb\t9s\n", 0},
		{"fail", "b", "", "", 9},
	} {
		e.Package = module + e.Package
		line, _ := json.Marshal(e)
		r.take(line)
	}
	r.summary(1, "times")
	want := "ok  \ta\t3s\n--- FAIL: TestWrong (0.00s)\n    b_test.go:3: got 1\npanic: test timed out\nFAIL\tb\t9s\n\n" +
		"Skipped, by what runs them: make test-all (1)\nSlowest packages: b 9s\nSlowest tests: a TestFine 2s\nTook 0s. times\n" +
		"2 passed, 1 failed, 0 skipped\n"
	if out.String() != want {
		t.Errorf("got\n%s\nwant\n%s", &out, want)
	}
	if got := r.complete(); !slices.Equal(got, []testID{{"a", "TestFine"}}) {
		t.Errorf("complete: %v", got)
	}
}

func TestRemaining(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, source := range map[string]string{
		"kittest/kit.go": `func Verify() { rounds() }; func rounds() { testing.Short() }; func Plain() {}`,
		"a/a_test.go": `import "` + module + `kittest"
			var sizes = func() { testing.Short() }
			func (s scene) start() { os.Getenv("WEIR_TEST_DATABASES") }
			func TestSame() { kittest.Plain(); os.Getenv("HOME") }
			func TestSkipped() {}
			func TestShort() { sizes() }
			func TestServer() { scene{}.start() }
			func TestKit() { kittest.Verify() }`,
		"b/b_test.go": `func TestDone() {}; func ExampleDone() {}`,
		"c/c_test.go": `func TestMain() { testing.Short() }; func TestBelowMain() {}`,
		"d/d_test.go": `func FuzzNeverRun() {}`,
	} {
		os.MkdirAll(filepath.Dir(name), 0o755)
		os.WriteFile(name, []byte("package p\n"+source), 0o644)
	}
	if err := writeRecord("out/done", []testID{
		{"a", "TestSame"}, {"a", "TestShort"}, {"a", "TestServer"}, {"a", "TestKit"},
		{"b", "TestDone"}, {"b", "ExampleDone"}, {"c", "TestBelowMain"},
	}); err != nil {
		t.Fatal(err)
	}
	dirs, pattern, err := remaining([]string{"a", "b", "c", "d"}, "out/done", notRun)
	if err != nil || !slices.Equal(dirs, []string{"a", "d"}) || pattern != "^(FuzzNeverRun|TestServer|TestSkipped)$" {
		t.Errorf("not run: %v, %s, %v", dirs, pattern, err)
	}
	dirs, pattern, err = remaining([]string{"a", "b", "c", "d"}, "out/done", larger)
	if err != nil || !slices.Equal(dirs, []string{"a", "c"}) || pattern != "^(TestBelowMain|TestKit|TestShort)$" {
		t.Errorf("larger: %v, %s, %v", dirs, pattern, err)
	}
}

func TestOnlyTestsWithoutBenchmarksLoseInlining(t *testing.T) {
	dir := t.TempDir()
	write := func(name, source string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(source), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	check := func(want bool, args ...string) {
		t.Helper()
		if got, err := withoutInlining(args); got != want || err != nil {
			t.Errorf("%q: got %v, %v", args, got, err)
		}
	}
	code, test := write("a.go", "package a\n"), write("a_test.go", "package a\n\nfunc TestA() {}\n")
	check(false, "-V=full")
	check(false, "-pack", code)
	check(true, "-pack", code, test)
	write("speed_test.go", "package a_test\n\nfunc BenchmarkA() {}\n") // measures the code that a_test.go is compiled with
	check(false, "-pack", code, test)
}

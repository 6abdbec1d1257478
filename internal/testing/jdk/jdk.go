package jdk

import (
	_ "embed" // for Lines.java
	"flag"
	"fmt"
	"math/rand/v2"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/subprocess"
)

var (
	record = flag.Bool("jdk.record", false, "store the JDK's answers in testdata")
	scale  = flag.Int("jdk.scale", 1, "multiplies the number of questions for the JDK")
	seed   = flag.Uint64("jdk.seed", 2, "selects the questions for the JDK")

	//go:embed Lines.java
	linesClass string
)

// Case is a question with Java's answer.
type Case struct {
	Question []string
	Answer   string
}

// Comparison is a differential test.
type Comparison struct {
	// Source is the Java file. The recorded answers are beside it, with the extension .tsv.
	Source string
	// Questions returns the fixed questions and n random ones.
	Questions func(r *rand.Rand, n int) [][]string
	// Recorded and Live are the values of n for the two subtests.
	Recorded, Live int
	Check          func(t *testing.T, cases []Case)
}

// Run checks the recorded answers, which needs only Go, and then those of the installed JDK.
func (c Comparison) Run(t *testing.T) {
	t.Run("recorded", func(t *testing.T) {
		file := strings.TrimSuffix(c.Source, ".java") + ".tsv"
		if *record {
			var text strings.Builder
			for _, one := range Ask(t, c.Source, c.Questions(rand.New(rand.NewPCG(1, 1)), c.Recorded)) {
				text.WriteString(encode(append(one.Question, one.Answer)))
			}
			must(t, os.WriteFile(file, []byte(text.String()), 0o600))
		}
		data, err := os.ReadFile(file)
		must(t, err)
		var cases []Case
		for line := range strings.Lines(string(data)) {
			fields := decode(t, line)
			cases = append(cases, Case{fields[:len(fields)-1], fields[len(fields)-1]})
		}
		c.Check(t, cases)
	})
	t.Run("live", func(t *testing.T) {
		c.Check(t, Ask(t, c.Source, c.Questions(rand.New(rand.NewPCG(*seed, 1)), c.Live**scale)))
	})
}

// Ask runs a Java file on the questions. It skips the test under -short, and without the JDK 17.
func Ask(t *testing.T, source string, questions [][]string) (cases []Case) {
	t.Helper()
	java := find(t)
	code, err := os.ReadFile(source)
	must(t, err)
	file := filepath.Join(t.TempDir(), filepath.Base(source))
	must(t, os.WriteFile(file, append(code, linesClass...), 0o600))
	var input, problems strings.Builder
	for _, q := range questions {
		input.WriteString(encode(q))
	}
	cmd := exec.CommandContext(t.Context(), java, "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Dfile.encoding=UTF-8", file)
	cmd.Stdin, cmd.Stderr = strings.NewReader(input.String()), &problems
	output, err := cmd.Output()
	if err != nil || strings.Count(string(output), "\n") != len(questions) {
		t.Fatalf("%s has not answered all questions: %v\n%s", source, err, problems.String())
	}
	for line := range strings.Lines(string(output)) {
		cases = append(cases, Case{questions[len(cases)], decode(t, line)[0]})
	}
	return cases
}

func find(t *testing.T) string {
	t.Helper()
	if testing.Short() {
		t.Skip("starts Java")
	}
	java, err := subprocess.FindJava(map[string]string{subprocess.JavaHome: os.Getenv("WEIR_TEST_JAVA17")})
	if err != nil {
		t.Skipf("%v: make test-all installs a JDK 17", err)
	}
	modules, err := exec.CommandContext(t.Context(), java, "--list-modules").Output()
	if err != nil || !strings.Contains(string(modules), "jdk.compiler@17") {
		t.Skipf("%s is not that of a JDK 17: make test-all installs one, and names it in WEIR_TEST_JAVA17", java)
	}
	return java
}

func encode(fields []string) string {
	var line []byte
	for i, field := range fields {
		if i > 0 {
			line = append(line, '\t')
		}
		for _, c := range []byte(field) {
			if c < ' ' || c == '%' {
				line = fmt.Appendf(line, "%%%02X", c)
			} else {
				line = append(line, c)
			}
		}
	}
	return string(line) + "\n"
}

func decode(t *testing.T, line string) (fields []string) {
	for field := range strings.SplitSeq(strings.TrimSuffix(line, "\n"), "\t") {
		text, err := url.PathUnescape(field)
		must(t, err)
		fields = append(fields, text)
	}
	return fields
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// Pick returns one of its arguments.
func Pick(r *rand.Rand, from ...string) string { return from[r.IntN(len(from))] }

// Join returns up to most random arguments, one after the other.
func Join(r *rand.Rand, most int, from ...string) string {
	var text strings.Builder
	for range r.IntN(most + 1) {
		text.WriteString(Pick(r, from...))
	}
	return text.String()
}

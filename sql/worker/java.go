package worker

import (
	_ "embed"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/internal/subprocess"
)

// javaWorker is built from the folder java by "make java-worker". It is committed, so that building Weir needs only Go.
//
//go:embed java/worker.jar
var javaWorker []byte

// Flink's settings that name jars.
const (
	keyClassPaths = "pipeline.classpaths"
	keyJars       = "pipeline.jars"
)

func init() {
	jvm := Language{Settings: append(subprocess.JavaSettings(), keyClassPaths), Command: javaCommand}
	Register("JAVA", jvm)
	Register("SCALA", jvm)
}

func javaCommand(s *Stage) (*exec.Cmd, error) {
	java, err := subprocess.FindJava(s.Settings)
	if err != nil {
		return nil, connectors.Permanent(fmt.Errorf("cannot start Java: %v; install Java 25 where the statement and its job run, "+
			"or set %s", err, subprocess.JavaHome))
	}
	jar := filepath.Join(s.Dir, "worker.jar")
	if err := s.Once(jar, func() error { return os.WriteFile(jar, javaWorker, 0o600) }); err != nil {
		return nil, err
	}
	path := slices.Clone(s.Jars)
	for _, entry := range list(s.Settings[keyClassPaths], ";") {
		path = append(path, localPath(entry))
	}
	options := subprocess.JavaOptions(s.Settings)
	return exec.Command(java, slices.Concat(collector(options), options, []string{"-cp", jar, "weir.worker.Main"}, path)...), nil
}

// collector chooses the serial garbage collector, since a worker has one thread. The JVM would refuse two choices.
func collector(options []string) []string {
	all := slices.Concat(options, strings.Fields(os.Getenv("JAVA_TOOL_OPTIONS")), strings.Fields(os.Getenv("JDK_JAVA_OPTIONS")))
	if slices.ContainsFunc(all, func(o string) bool { return strings.HasPrefix(o, "-XX:+Use") && strings.HasSuffix(o, "GC") }) {
		return nil
	}
	return []string{"-XX:+UseSerialGC"}
}

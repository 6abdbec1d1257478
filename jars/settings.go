package jars

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/weirstream/weir/internal/jobconfig"
	"github.com/weirstream/weir/internal/subprocess"
)

const (
	unalignedKey = "execution.checkpointing.unaligned.enabled"
	// releaseKey names the release of Flink that a jar was built for.
	releaseKey = "weir.jar.flink-version"
	// nodeBackendKey tells the planner in the JVM that the nodes have RocksDB's counterpart, and confDirKey where
	// the client has Flink's configuration.
	nodeBackendKey = "weir.jar.node-state-backend"
	confDirKey     = "weir.jar.conf-dir"
	// clientOptionsKey takes the place of subprocess.TaskJavaOptions in the JVM that runs main().
	clientOptionsKey = "env.java.opts.client"
	// oldOptionsKey is the name of subprocess.AllJavaOptions before Flink 1.17.
	oldOptionsKey = "env.java.opts"
)

// clusterPrefixes begin the settings that Flink's runtime would read. The SDK or the program reads all others.
var clusterPrefixes = []string{
	jobconfig.CheckpointPrefix, "execution.state-recovery.", "execution.savepoint", "restart-strategy", "state.",
	"jobmanager.", "taskmanager.", "metrics.", "rest.", "high-availability", "security.", "classloader.", "pipeline.jars",
	"pipeline.classpaths", "io.tmp.",
}

// jobSettings divides the configuration of a program into the settings of a Weir job, and the keys that have no effect.
func jobSettings(config map[string]string) (own map[string]string, ignored []string) {
	config = jobconfig.Normalize(config)
	own = map[string]string{unalignedKey: "false"}
	for _, key := range slices.Sorted(maps.Keys(config)) {
		value := config[key]
		switch backend, known := jobconfig.BackendOf(value); {
		case key == unalignedKey && strings.EqualFold(value, "false"):
		case key == "execution.checkpointing.mode" && strings.EqualFold(value, "exactly_once"):
		case key == jobconfig.StateBackend && known:
			own[key] = backend.NameFor(value)
		case key != unalignedKey && key != jobconfig.StateBackend && jobconfig.Lookup(key).In(jobconfig.Node|jobconfig.Job):
			own[key] = value
		case slices.ContainsFunc(clusterPrefixes, func(prefix string) bool { return strings.HasPrefix(key, prefix) }):
			ignored = append(ignored, key)
		}
	}
	return own, ignored
}

// ConfDir returns the folder in which "flink run" would find its configuration; "" for none.
func ConfDir() string {
	if dir := os.Getenv("FLINK_CONF_DIR"); dir != "" || os.Getenv(homeEnv) == "" {
		return dir
	}
	return filepath.Join(os.Getenv(homeEnv), "conf")
}

// javaSettings returns the settings of the JVMs.
func javaSettings(config map[string]string) map[string]string {
	java := maps.Clone(config)
	if old := config[oldOptionsKey]; old != "" && java[subprocess.AllJavaOptions] == "" {
		java[subprocess.AllJavaOptions] = old
	}
	maps.DeleteFunc(java, func(key, _ string) bool { return !slices.Contains(subprocess.JavaSettings(), key) })
	return java
}

// clientSettings returns those of a JVM on the client. config may be nil.
func clientSettings(config map[string]string) map[string]string {
	java := map[string]string{}
	maps.Copy(java, javaSettings(config))
	java[subprocess.TaskJavaOptions] = config[clientOptionsKey]
	return java
}

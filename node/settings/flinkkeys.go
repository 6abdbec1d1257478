package settings

import (
	_ "embed"
	"slices"
	"strings"
	"sync"

	"github.com/weirstream/weir/internal/jobconfig"
	"github.com/weirstream/weir/internal/nearest"
)

// flinkKeyList has the option names of Flink 1.20 and 2.3, deprecated ones included, outside of openPrefixes. It tells a
// typing error from a key that is not needed.
//
//go:embed flinkkeys.txt
var flinkKeyList string

var flinkKeys = sync.OnceValue(func() []string { return strings.Fields(flinkKeyList) })

// renamed are Flink's other names of Weir's keys. The current name wins over them, and an earlier one over a later.
var renamed = append(olderJobKeys(), olderNodeKeys...)

type renaming struct{ from, to string }

// olderJobKeys are the older keys of the job settings that nodes have.
func olderJobKeys() (all []renaming) {
	for _, s := range jobconfig.All() {
		for _, old := range s.Older {
			if s.In(jobconfig.Node) {
				all = append(all, renaming{old, s.Key})
			}
		}
	}
	return all
}

var olderNodeKeys = []renaming{
	{"pipeline.operator-chaining", "pipeline.operator-chaining.enabled"},
	{"taskmanager.hostname", "taskmanager.host"},
	{"web.port", "rest.port"},
	{"jobmanager.web.port", "rest.port"},
	{"web.address", "rest.bind-address"},
	{"jobmanager.web.address", "rest.bind-address"},
	{"jobmanager.web.submit.enable", "web.submit.enable"},
	{"security.ssl.enabled", "security.ssl.internal.enabled"},
	{"security.ssl.enabled", "security.ssl.rest.enabled"},
	{"env.log.level", "weir.log.level"},
	{"s3.path-style-access", "s3.path.style.access"},
	{"s3.path.style-access", "s3.path.style.access"},
	{"s3.region", "s3.endpoint.region"},
	{"s3.access.key", accessKey},
	{"s3.secret.key", secretKey},
	{"s3.session.token", sessionToken},
}

// Flink's keys for S3 credentials. Only a Flink file may hold them.
const accessKey, secretKey, sessionToken = "s3.access-key", "s3.secret-key", "s3.session-token"

// s3Prefixes are the names under which Flink's two S3 file systems take the options that begin with "s3.".
var s3Prefixes = []string{"s3a.", "fs.s3a.", "fs.s3.", "presto.s3.", "flink.hadoop.fs.s3a."}

// Why a key of Flink has no effect. Each begins one line of the log.
const (
	notNeeded    = "not needed, because Weir has no JVM, ZooKeeper or RocksDB, and sizes its own buffers"
	forSQL       = "options of SQL sessions, not of nodes: give them with SET, or with -D of the command sql"
	forJobs      = "options of a job, not of nodes: set them in the job, or when it is submitted"
	forClusters  = "options of YARN, Kubernetes or Mesos deployments, which a node does not read"
	forKeystores = "Java's keystores are not read: TLS uses weir.secret.file or weir.tls.*, and version 1.3"
	forHadoop    = "set HADOOP_CONF_DIR instead"
	forKerberos  = "not needed, because Kafka with GSSAPI and HDFS always use the node's Kerberos login"
	noEquivalent = "Weir has no equivalent"
	jmxReporter  = "JMX clients read /jolokia on the HTTP port: see docs/operate/monitoring.md"
	noReporter   = "Weir has no such reporter: see docs/operate/monitoring.md"
	overridden   = "another key takes precedence"
	forOtherRole = "they are for the other role"
	withoutValue = "they have no value, or one that means the default"
	notFlinks    = "neither Weir nor Flink has them"
)

// reasons are by prefix; the first that fits counts. Other keys of Flink have no equivalent.
var reasons = []struct {
	reason   string
	prefixes []string
}{
	{forSQL, []string{"table.", "sql-client."}},
	{forJobs, []string{
		runtimeModeKey, shuffleModeKey,
		"pipeline.name", "pipeline.max-parallelism", "pipeline.global-job-parameters", "pipeline.jobvertex-", "pipeline.auto-watermark",
		"execution.savepoint", "execution.state-recovery.", "python.",
	}},
	{forClusters, []string{"yarn.", "kubernetes.", "mesos.", "containerized.", "execution.target", "$internal.", "slotmanager."}},
	{forHadoop, []string{"env.hadoop.conf.dir", "fs.hdfs."}},
	{forKerberos, []string{"security.kerberos.login.contexts"}},
	{forKeystores, []string{"security.ssl."}},
	{notNeeded, []string{
		"env.java.", "classloader.", "plugin.", "akka.", "pekko.", "blob.", "high-availability", "recovery.", "zookeeper.",
		"jobmanager.memory.", "jobmanager.heap.", "taskmanager.memory.", "taskmanager.heap.", "taskmanager.jvm-", "taskmanager.net",
		"state.backend.rocksdb.", "state.backend.forst.", "state.checkpoint-storage", "execution.checkpointing.storage",
		"pipeline.jars", "pipeline.classpaths", "pipeline.force-", "pipeline.registered-", "pipeline.default-kryo", "pipeline.generic-types",
		"pipeline.object-reuse", "pipeline.serialization-config", "pipeline.closure-",
	}},
}

// openPrefixes begin the keys of Flink's plugins and tools, and keys that have a name of the user's in them. Any key may follow.
var openPrefixes = []string{
	"table.", "sql-client.", "sql-gateway.", "python.", "yarn.", "kubernetes.", "mesos.", "containerized.", "$internal.", "env.", "plugin.",
	"akka.", "pekko.", "high-availability.", "recovery.", "zookeeper.", "state.backend.rocksdb.", "state.backend.forst.", "state.changelog.",
	"dstl.", "fs.", "s3.", "gs.", "hadoop.", "flink.hadoop.", "flink.yarn.", "historyserver.", "query.", "queryable-state.", "jmx.", "client.",
	"jobstore.", "job-result-store.", "job.autoscaler.", "external-resource", "events.", "statefun.", "cleanup-strategy.", "local.",
	"pipeline.global-job-parameters.", "pipeline.jobvertex-parallelism-overrides.", "pipeline.serialization-config",
}

func hasPrefix(key string, prefixes ...string) bool {
	return slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(key, p) })
}

// isFlinkKey reports whether Flink has a key. Weir may have it too.
func isFlinkKey(key string) bool {
	return slices.Contains(flinkKeys(), key) || hasPrefix(key, openPrefixes...) || hasPrefix(key, s3Prefixes...)
}

func reasonOf(key string) string {
	for _, r := range reasons {
		if hasPrefix(key, r.prefixes...) {
			return r.reason
		}
	}
	return noEquivalent
}

// unenforced returns advice if a key asks for protection that Weir does not give, and otherwise "". Keystores need no
// entry: the keys that turn TLS on are Weir's too, and are refused without certificates.
func unenforced(key, value string) string {
	switch {
	case strings.EqualFold(value, "false"):
	case hasPrefix(key, "security.keytab", "security.principal"):
		return "use security.kerberos.login.keytab and security.kerberos.login.principal"
	case strings.HasPrefix(key, "security.ssl.") && strings.HasSuffix(key, ".fingerprint"):
		return "certificates cannot be pinned; use weir.secret.file, or a dedicated CA in weir.tls.ca.file, and remove the key"
	case strings.HasPrefix(key, "s3.") && (strings.Contains(key, "encryption") || hasPrefix(key, "s3.sse.", "s3.kms")):
		return "requests do not ask for encryption; set the bucket's default encryption, and remove the key"
	case hasPrefix(key, "s3.iam-role"):
		return "give the role in s3.assumed.role.arn, and remove the key"
	case hasPrefix(key, "s3.assumed.role.policy"):
		return "a session has all rights of its role; restrict the role itself, and remove the key"
	case strings.HasPrefix(key, "security.") && (!isFlinkKey(key) || strings.HasSuffix(key, ".factory.classes")),
		hasPrefix(key, "rest.auth", "web.auth"):
		return "Java security modules cannot be loaded; see weir.secret.file and docs/operate/security.md, and remove the key"
	}
	return ""
}

// misspelt returns the key that an unknown one was meant to be, or "". Flink's files often have keys of the user's own, so
// only a few edits count as a typing error.
func misspelt(key string) string {
	var names []string
	for _, r := range rows() {
		names = append(names, r.name)
	}
	for _, r := range renamed {
		names = append(names, r.from)
	}
	names = append(names, accessKey, secretKey, "table.local-time-zone", "table.exec.state.ttl")
	if slices.Contains(names, key) || slices.Contains(flinkKeys(), key) {
		return ""
	}
	if isFlinkKey(key) {
		return nearest.Of(key, names, nearest.Typo)
	}
	names = append(names, flinkKeys()...)
	if i := slices.IndexFunc(names, func(n string) bool { return strings.HasSuffix(n, "."+key) }); i >= 0 && len(key) >= shortestSuffix {
		return names[i] // a level of nesting is missing
	}
	return nearest.Of(key, names, min(max(nearest.Typo, len(key)/7), 2*nearest.Typo))
}

// shortestSuffix is in bytes. A shorter key, such as "name", ends one of Flink's by chance.
const shortestSuffix = 12

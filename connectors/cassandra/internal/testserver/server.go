package testserver

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/weirstream/weir/internal/testing/servertest"
)

// Cassandra is a node of Apache Cassandra with the keyspace shop. Its user and password are both "cassandra".
type Cassandra struct {
	*servertest.Server
	jars string
	port int
}

const cassandraConfig = `cluster_name: test
num_tokens: 4
partitioner: org.apache.cassandra.dht.Murmur3Partitioner
endpoint_snitch: SimpleSnitch
listen_address: 127.0.0.1
rpc_address: 127.0.0.1
native_transport_port: %d
storage_port: %d
seed_provider: [{class_name: org.apache.cassandra.locator.SimpleSeedProvider, parameters: [{seeds: "127.0.0.1:%[2]d"}]}]
authenticator: PasswordAuthenticator
commitlog_sync: batch
commitlog_segment_size: 8MiB
auto_snapshot: false
key_cache_size: 0MiB
counter_cache_size: 0MiB
read_request_timeout: 60s
range_request_timeout: 60s
write_request_timeout: 60s
request_timeout: 60s
client_encryption_options:
  enabled: true
  optional: true
  keystore: %s
  ssl_context_factory: {class_name: org.apache.cassandra.security.PEMBasedSslContextFactory}
`

// CassandraNode starts a node. It takes TLS and plain connections on one port. certificate is a PEM file with the key.
func CassandraNode(t testing.TB, certificate string) *Cassandra {
	t.Helper()
	s, jars, port := servertest.New(t, "WEIR_TEST_CASSANDRA", "test-connectors ONLY=cassandra")
	config, logging := filepath.Join(s.Dir, "cassandra.yaml"), filepath.Join(s.Dir, "logback.xml")
	if err := errors.Join(os.WriteFile(config, fmt.Appendf(nil, cassandraConfig, port, port+1, certificate), 0o600),
		os.WriteFile(logging, []byte(`<configuration><appender name="out" class="ch.qos.logback.core.ConsoleAppender">
<encoder><pattern>%level %msg%n</pattern></encoder></appender><root level="WARN"><appender-ref ref="out"/></root></configuration>`), 0o600),
	); err != nil {
		t.Fatal(err)
	}
	s.Args = servertest.Java17("-Xmx768m", "-XX:+UseSerialGC", "-Djava.net.preferIPv4Stack=true", "-Dlogback.configurationFile="+logging)
	agents, _ := filepath.Glob(filepath.Join(jars, "jamm-*.jar"))
	for _, agent := range agents {
		s.Args = append(s.Args, "-javaagent:"+agent)
	}
	for name := range strings.FieldsSeq(`java.io java.lang java.lang.reflect java.nio java.util java.util.concurrent
		java.util.concurrent.atomic jdk.internal.misc jdk.internal.ref sun.nio.ch`) {
		s.Args = append(s.Args, "--add-opens=java.base/"+name+"=ALL-UNNAMED")
	}
	for _, property := range []string{"config=file://" + config, "storagedir=" + s.Dir, "triggers_dir=" + s.Dir, "ring_delay_ms=0",
		"skip_wait_for_gossip_to_settle=0", "superuser_setup_delay_ms=0", "auth_bcrypt_gensalt_log2_rounds=4"} {
		s.Args = append(s.Args, "-Dcassandra."+property)
	}
	s.Args = append(s.Args, "-Dcassandra-foreground=yes", "-cp", filepath.Join(jars, "*"), "org.apache.cassandra.service.CassandraDaemon")
	s.Ready = servertest.Listens(s.Address)
	s.Start()
	c := &Cassandra{s, jars, port}
	c.Python(t, `run("CREATE KEYSPACE shop WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}")`)
	return c
}

// Python runs a script in which run executes CQL with DataStax's driver. It returns the lines of the output.
func (c *Cassandra) Python(t testing.TB, script string) []string {
	t.Helper()
	return servertest.Python(t, filepath.Join(c.jars, "python"), fmt.Sprintf(`import time
from cassandra.auth import PlainTextAuthProvider
from cassandra.cluster import Cluster, NoHostAvailable
for attempt in range(300):  # the user is created after the node has begun to listen
	try:
		session = Cluster(["127.0.0.1"], %d, auth_provider=PlainTextAuthProvider("cassandra", "cassandra"), protocol_version=4,
			connect_timeout=60, control_connection_timeout=60, schema_metadata_enabled=False).connect()
		break
	except NoHostAvailable: time.sleep(0.2)
def run(cql, *args): return list(session.execute(cql, args, timeout=120))
%s`, c.port, script))
}

// CQL runs statements in the keyspace shop, and returns their rows with "|" between the values, as Python prints them.
func (c *Cassandra) CQL(t testing.TB, statements ...string) []string {
	t.Helper()
	list, _ := json.Marshal(statements) // strings cannot fail
	return c.Python(t, `run("USE shop")
for cql in `+string(list)+`:
	for row in run(cql): print(*row, sep="|")`)
}

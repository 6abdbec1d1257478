package servertest

import (
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// Hadoop is a mini cluster with the nameservice "weir". Address is that of the NameNode that is active at first.
type Hadoop struct {
	*Server
	// ConfDir is for HADOOP_CONF_DIR.
	ConfDir string
	control string
}

// HDFS starts the cluster of tools/testservers/hadoop. Each property is KEY=VALUE, for its servers and its clients.
func HDFS(t testing.TB, properties ...string) *Hadoop {
	t.Helper()
	s, jars, port := New(t, "WEIR_TEST_HADOOP_JARS", "test-connectors ONLY=hdfs")
	h := &Hadoop{Server: s, ConfDir: s.Dir, control: Address(port + 4)}
	s.Ready = Listens(h.control)
	s.Args = Java17("-Xmx768m", "--add-opens", "java.base/java.lang=ALL-UNNAMED", "-XX:+UseSerialGC", "-Djava.net.preferIPv4Stack=true")
	if config := os.Getenv("KRB5_CONFIG"); config != "" {
		s.Args = append(s.Args, "-Djava.security.krb5.conf="+config)
	}
	// The NodeManager's downloads use the configuration on the class path.
	s.Args = append(append(s.Args, "-cp", s.Dir+":"+jars+":"+jars+"/*", "Cluster", s.Dir, fmt.Sprint(port)), properties...)
	s.Start()
	return h
}

// YARN is like HDFS, and also starts two ResourceManagers and a NodeManager.
func YARN(t testing.TB, properties ...string) *Hadoop {
	t.Helper()
	h := HDFS(t, append(properties, fmt.Sprintf("weir.yarn.ports=%d,%d", Ports(t), Ports(t)))...)
	t.Cleanup(func() { // containers would outlive the NodeManager
		h.Do(t, "rm-stop")
		h.Do(t, "kill container_")
	})
	return h
}

// Do runs a command of Cluster.java or Yarn.java, and returns its output.
func (h *Hadoop) Do(t testing.TB, command string) string {
	t.Helper()
	conn, err := net.Dial("tcp", h.control)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close() }()
	_, _ = fmt.Fprintln(conn, command) // there is no "ok" if it fails
	answer, _ := io.ReadAll(conn)
	out, ok := strings.CutSuffix(string(answer), "ok")
	if !ok {
		t.Fatalf("%s: %s", command, h.process.Tail())
	}
	return out
}

// KDC is MIT Kerberos with the realm WEIR.TEST.
type KDC struct {
	*Server
	// Config is its krb5.conf.
	Config string
}

const kerberosConfig = `[libdefaults]
default_realm = WEIR.TEST
dns_lookup_kdc = false
udp_preference_limit = 1
renew_lifetime = 7d
[kdcdefaults]
kdc_listen = %[1]s
kdc_tcp_listen = %[1]s
[realms]
WEIR.TEST = {
kdc = %[1]s
database_name = %[2]s/db
key_stash_file = %[2]s/stash
max_renewable_life = 7d
}
`

// Kerberos starts a KDC, and points the environment of the test at it and at an empty ticket cache.
func Kerberos(t testing.TB) *KDC {
	t.Helper()
	s, _, _ := New(t, "WEIR_TEST_KERBEROS", "test-connectors ONLY=hdfs")
	k := &KDC{Server: s, Config: filepath.Join(s.Dir, "krb5.conf")}
	if err := os.WriteFile(k.Config, fmt.Appendf(nil, kerberosConfig, s.Address, s.Dir), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("KRB5_CONFIG", k.Config)
	t.Setenv("KRB5_KDC_PROFILE", k.Config)
	t.Setenv("KRB5CCNAME", filepath.Join(s.Dir, "cache"))
	k.Run(t, "kdb5_util", "create", "-s", "-P", "master-password")
	s.Args, s.Ready = []string{"krb5kdc", "-n"}, Listens(s.Address)
	s.Start()
	return k
}

// Run runs a tool of MIT Kerberos.
func (k *KDC) Run(t testing.TB, args ...string) {
	t.Helper()
	if out, err := exec.Command(args[0], args[1:]...).CombinedOutput(); err != nil {
		t.Fatalf("%v: %v\n%s", args, err, out)
	}
}

// Keytab creates principals with the options of addprinc, and returns a new keytab that has their keys.
func (k *KDC) Keytab(t testing.TB, options string, principals ...string) string {
	t.Helper()
	keytab := filepath.Join(t.TempDir(), "keytab")
	for _, p := range principals {
		k.Run(t, "kadmin.local", "-q", "addprinc -randkey "+options+" "+p)
		k.Run(t, "kadmin.local", "-q", "ktadd -k "+keytab+" "+p)
	}
	return keytab
}

// ForHadoop creates the principals of Hadoop's servers, and returns the property that makes a mini cluster use them.
func (k *KDC) ForHadoop(t testing.TB) string {
	t.Helper()
	return "weir.keytab=" + k.Keytab(t, "", "hadoop/localhost", "HTTP/localhost")
}

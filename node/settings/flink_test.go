package settings

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func flinkFile(t *testing.T, name, text string) string {
	t.Helper()
	name = filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

func migrated(t *testing.T, s *Settings) string {
	t.Helper()
	var b strings.Builder
	if err := s.PrintFile(&b); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

func inForce(s *Settings) (all []string) {
	for _, v := range s.Values() {
		all = append(all, v.Key+"="+v.Value)
	}
	return all
}

// TestFlinkFiles: each file is migrated to the expected one, and that has the same effect.
func TestFlinkFiles(t *testing.T) {
	for _, name := range []string{flinkConf, flinkConfig} {
		s := read(t, Sources{Config: "testdata/flink/" + name})
		got, golden := migrated(t, s), "testdata/flink/migrated-"+name
		if *rewrite {
			if err := os.WriteFile(golden, []byte(got), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		want, err := os.ReadFile(golden)
		if d := cmp.Diff(string(want), got); err != nil || d != "" {
			t.Errorf("%s: %v\n%s", name, err, d)
		}
		again := read(t, Sources{Config: golden})
		if d := cmp.Diff(inForce(s), inForce(again)); d != "" || len(again.Ignored()) > 0 {
			t.Errorf("%s: the migrated file ignores %v, and differs:\n%s", name, again.Ignored(), d)
		}
	}
}

func TestSecretsOfAFlinkFileAreUsedAndNeverShown(t *testing.T) {
	s := read(t, Sources{Config: "testdata/flink"}) // a directory
	influx := s.Reporters[slices.IndexFunc(s.Reporters, func(r Reporter) bool { return r.Name == "influx" })]
	if s.S3.AccessKey != "flink" || s.S3.SecretKey != "topsecret" || influx.Password != "topsecret" {
		t.Errorf("S3 has %q and %q, InfluxDB %q", s.S3.AccessKey, s.S3.SecretKey, influx.Password)
	}
	var b strings.Builder
	if err := s.Print(&b, PrintOptions{All: true}); err != nil {
		t.Fatal(err)
	}
	warnings := strings.Join(s.Warnings(), "\n")
	if shown := b.String() + migrated(t, s) + warnings; strings.Contains(shown, "topsecret") {
		t.Errorf("a secret is shown:\n%s", shown)
	}
	for _, key := range []string{"env.java.opts", "high-availability.zookeeper.quorum", "table.local-time-zone"} {
		if strings.Count(warnings, key) != 1 || !strings.Contains(b.String(), key) {
			t.Errorf("%s is not listed once:\n%s", key, warnings)
		}
	}
}

func TestKerberosContextsAreReportedAsNotNeeded(t *testing.T) {
	s := read(t, Sources{Config: flinkFile(t, "config.yaml", "security.kerberos.login.keytab: /etc/flink.keytab\n"+
		"security.kerberos.login.contexts: Client,KafkaClient\n")})
	warnings := strings.Join(s.Warnings(), "\n")
	if s.Keytab != "/etc/flink.keytab" || !strings.Contains(warnings, "security.kerberos.login.contexts") ||
		!strings.Contains(warnings, forKerberos) {
		t.Errorf("the keytab is %q, and the warnings are:\n%s", s.Keytab, warnings)
	}
}

func TestFlinkFilesThatAreRefused(t *testing.T) {
	for line, want := range map[string]string{
		"taskmanager.numberOfTaskSlot: 4":                  "did you mean taskmanager.numberOfTaskSlots?",
		"taskmanager.memory.proces.size: 2g":               "did you mean taskmanager.memory.process.size?",
		"jobmanger.rpc.address: a":                         "did you mean jobmanager.rpc.address?",
		"state.checkpoint.dir: /a":                         "did you mean state.checkpoints.dir?",
		"execution.checkpoint.interval: 1s":                "did you mean execution.checkpointing.interval?",
		"numberOfTaskSlots: 4":                             "did you mean taskmanager.numberOfTaskSlots?",
		"s3.endpont: a":                                    "did you mean s3.endpoint?",
		"s3.secretkey: topsecret":                          "did you mean s3.secret",
		"restart-strategy.fixed-delay.attempt: 3":          "did you mean restart-strategy.fixed-delay.attempts?",
		"weir.secret.file:":                                "has no value",
		"weir.nothing.like.it: 1":                          "unknown setting",
		"security.ssl.internal.enable: false":              "did you mean security.ssl.internal.enabled?",
		"s3.secret-key:topsecret":                          ":2: write it as KEY: VALUE",
		"s3.secret-key: topsecret":                         "must be set together",
		"state.backend: rockdsb":                           ":2, as state.backend) is invalid",
		"state.backend: com.example.OwnBackendFactory":     "one of heap, pebble",
		"state.checkpoints.dir: ftp://a/b":                 "execution.checkpointing.dir",
		"taskmanager.memory.process.size: 1728":            "a size such as 1728m",
		"metrics.reporter.g.factory.class: graphit":        "is not supported",
		"security.ssl.enabled: true":                       "as security.ssl.enabled): set weir.tls.cert.file",
		"security.ssl.rest.enabled: true":                  "set weir.tls.cert.file",
		"security.ssl.internal.cert.fingerprint: 00:11":    "cannot honour",
		"security.keytab: /etc/flink.kt":                   "cannot honour",
		"security.basic.auth.enabled: true":                "cannot honour",
		"fs.s3a.assumed.role.policy: read-only":            "restrict the role",
		"fs.s3a.server-side-encryption-algorithm: SSE-KMS": "cannot honour",
	} {
		src := Sources{Config: flinkFile(t, flinkConf, "blob.server.port: 6124\n"+line+"\n")}
		refused(t, src, want)
		if _, err := Read(src); strings.Contains(fmt.Sprint(err), "topsecret") {
			t.Errorf("the value was printed: %v", err)
		}
	}
	refused(t, Sources{Config: flinkFile(t, flinkConfig, "jobmanager:\n  rpc:\n address: a\n   port: 1\n")}, "yaml")
	refused(t, Sources{Config: flinkFile(t, flinkConfig, "weir.log.level: info\nacme.topic: a\n")}, "unknown setting acme.topic")
}

func TestFlinkTLSWithWeirsCertificates(t *testing.T) {
	name := flinkFile(t, "prod.yaml", "security.ssl.enabled: true\nsecurity.ssl.keystore: a.jks\nsecurity.spnego.auth.enabled: false\n")
	s := read(t, Sources{Config: name, Define: []string{"weir.secret.file=secret"}})
	if !s.TLS.Internal || !s.TLS.REST || !strings.Contains(fmt.Sprint(s.Ignored()), "keystores are not read") {
		t.Errorf("%+v, ignored %v", s.TLS, s.Ignored())
	}
}

// TestEveryFlinkKeyIsAccountedFor: no key of Flink is taken for a typing error.
func TestEveryFlinkKeyIsAccountedFor(t *testing.T) {
	var text strings.Builder
	for _, key := range flinkKeys() {
		text.WriteString(key + ": false\n")
	}
	_, err := Read(Sources{Config: flinkFile(t, flinkConf, text.String())})
	if strings.Contains(fmt.Sprint(err), "unknown setting") {
		t.Error(err)
	}
	for _, r := range renamed {
		if rowOf(r.from) != nil || rowOf(r.to) == nil && !slices.Contains([]string{accessKey, secretKey, sessionToken}, r.to) {
			t.Errorf("%s is renamed to %s", r.from, r.to)
		}
	}
}

func TestFlinkAddresses(t *testing.T) {
	const open = "jobmanager.bind-host: 0.0.0.0\ntaskmanager.bind-host: 0.0.0.0\nrest.bind-address: 0.0.0.0\n"
	const shipped = "jobmanager.rpc.address: localhost\njobmanager.bind-host: localhost\ntaskmanager.bind-host: localhost\n" +
		"taskmanager.host: localhost\nrest.address: localhost\nrest.bind-address: localhost\n"
	for _, c := range []struct{ text, roles, want string }{
		{shipped, "", "[] {127.0.0.1:7946 127.0.0.1:7946} {127.0.0.1:6121 127.0.0.1:6121} {127.0.0.1:8081 127.0.0.1:8081}"},
		{shipped, "taskmanager", "[127.0.0.1:7946] {127.0.0.1:0 } {127.0.0.1:0 } {127.0.0.1:0 }"},
		{"jobmanager.rpc.address: jm\nrest.address: jm\ntaskmanager.host: tm\n", "",
			"[] {127.0.0.1:7946 127.0.0.1:7946} {127.0.0.1:6121 127.0.0.1:6121} {127.0.0.1:8081 127.0.0.1:8081}"},
		{"rest.bind-address: 0.0.0.0\nrest.address: 0.0.0.0\nrest.port: 8089\nrest.bind-port: 8080-8090\n", "",
			"[] {127.0.0.1:7946 127.0.0.1:7946} {127.0.0.1:6121 127.0.0.1:6121} {0.0.0.0:8089 127.0.0.1:8089}"},
		{open + "jobmanager.rpc.address: jm\nrest.address: localhost\n", "jobmanager",
			"[] {0.0.0.0:7946 172.17.0.1:7946} {0.0.0.0:6121 172.17.0.1:6121} {0.0.0.0:8081 172.17.0.1:8081}"},
		{open + "jobmanager.rpc.address: 10.0.0.1\ntaskmanager.host: localhost\ntaskmanager.data.port: 0\n", "taskmanager",
			"[10.0.0.1:7946] {0.0.0.0:7946 10.0.0.5:7946} {0.0.0.0:6121 10.0.0.5:6121} {0.0.0.0:8081 10.0.0.5:8081}"},
		{open + "jobmanager.rpc.address: jm\ntaskmanager.host: tm-1\ntaskmanager.data.bind-port: 7000-7010\n", "taskmanager",
			"[jm:7946] {0.0.0.0:7946 tm-1:7946} {0.0.0.0:7000 tm-1:7000} {0.0.0.0:8081 tm-1:8081}"},
	} {
		src := Sources{Config: flinkFile(t, flinkConf, c.text), Addresses: []string{"127.0.0.1/8", "fe80::1/64", "172.17.0.1/16", "10.0.0.5/24"}}
		if c.roles != "" {
			src.Flags = []Flag{{"--roles", "weir.node.roles", c.roles}}
		}
		s := read(t, src)
		if got := fmt.Sprint(s.Join, s.Gossip, s.Data, s.HTTP); got != c.want {
			t.Errorf("%s as %q:\n got %s\nwant %s", c.text, c.roles, got, c.want)
		}
		if d := cmp.Diff(inForce(s), inForce(read(t, Sources{Config: file(t, migrated(t, s))}))); d != "" {
			t.Errorf("%s as %q: the migrated file differs:\n%s", c.text, c.roles, d)
		}
	}
}

func TestFlinkMemory(t *testing.T) {
	name := flinkFile(t, flinkConf, "jobmanager.rpc.address: localhost\njobmanager.heap.mb: 1024\ntaskmanager.memory.process.size: 2g\n")
	for define, want := range map[string]int64{
		"weir.node.roles=both": 3 << 30, "weir.node.roles=jobmanager": 1 << 30, "weir.node.roles=taskmanager": 2 << 30, "weir.memory.size=5g": 5 << 30,
	} {
		if s := read(t, Sources{Config: name, Define: []string{define}}); s.Memory != want {
			t.Errorf("%s: %d bytes, want %d", define, s.Memory, want)
		}
	}
	refused(t, Sources{Define: []string{"weir.memory.size=1728"}}, "weir.memory.size", "at least 64 mb")
}

// TestWeirsFileIsNotTranslated: a valid file keeps its meaning, whatever its name.
func TestWeirsFileIsNotTranslated(t *testing.T) {
	s := read(t, Sources{Config: flinkFile(t, flinkConfig, "rest.address: proxy.example\n")})
	if s.HTTP.Advertise != "proxy.example:8081" {
		t.Errorf("HTTP is at %v", s.HTTP)
	}
}

func FuzzFlinkFile(f *testing.F) {
	for _, name := range []string{flinkConf, flinkConfig} {
		text, err := os.ReadFile("testdata/flink/" + name)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(string(text))
	}
	f.Add("a: &x [*x]\nrest.bind-port: -\nmetrics.reporter..: 1\nmetrics.reporter.a.class: \"")
	f.Fuzz(func(t *testing.T, text string) {
		all, _, _ := parseFlinkFile(flinkConf, text)
		out, _ := defaults().translate(all, nil, func() []string { return nil })
		for _, g := range out {
			if g.key == "" || g.source.Where == "" {
				t.Errorf("%+v", g)
			}
		}
	})
}

package kafka_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/weirstream/weir/connectors/kafka"
	"github.com/weirstream/weir/internal/testing/servertest"
	"github.com/weirstream/weir/internal/testing/wait"
)

// TestKerberos reads from Apache Kafka with tickets of MIT Kerberos. It runs in make test-security.
func TestKerberos(t *testing.T) {
	if os.Getenv("WEIR_TEST_KERBEROS") == "" {
		t.Skip("it needs MIT Kerberos: make test-security")
	}
	const lifetime = 4 * time.Second // of the user's tickets
	dir, kdc := t.TempDir(), servertest.Address(servertest.Ports(t))
	config, users, brokers := filepath.Join(dir, "krb5.conf"), filepath.Join(dir, "users.keytab"), filepath.Join(dir, "kafka.keytab")
	text := fmt.Sprintf("[libdefaults]\ndefault_realm = WEIR.TEST\ndns_lookup_kdc = false\n[kdcdefaults]\nkdc_listen = %[1]s\n"+
		"kdc_tcp_listen = %[1]s\n[realms]\nWEIR.TEST = {\nkdc = %[1]s\ndatabase_name = %[2]s/db\nkey_stash_file = %[2]s/stash\n}\n", kdc, dir)
	if err := os.WriteFile(config, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("KRB5_CONFIG", config)
	t.Setenv("KRB5_KDC_PROFILE", config)
	t.Setenv("KRB5CCNAME", filepath.Join(dir, "cache"))
	run := func(args ...string) {
		t.Helper()
		if out, err := exec.Command(args[0], args[1:]...).CombinedOutput(); err != nil {
			t.Fatalf("%v: %v\n%s", args, err, out)
		}
	}
	run("kdb5_util", "create", "-s", "-P", "master-password")
	for _, query := range []string{
		"addprinc -randkey broker/127.0.0.1", "ktadd -k " + brokers + " broker/127.0.0.1", "addprinc -randkey other",
		fmt.Sprintf("addprinc -randkey +requires_preauth -maxlife %v job", lifetime), "ktadd -k " + users + " other job",
	} {
		run("kadmin.local", "-q", query)
	}
	server := exec.Command("krb5kdc", "-n")
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = server.Process.Kill(), server.Wait() })
	t.Setenv("JAVA_TOOL_OPTIONS", "-Djava.security.krb5.conf="+config)
	s := &apache{t: t}
	s.Server, s.withTokens = servertest.Kafka(t, 1, "sasl.enabled.mechanisms=GSSAPI", "sasl.kerberos.service.name=broker",
		"listener.name.sasl_plaintext.gssapi.sasl.jaas.config=com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true "+
			`storeKey=true isInitiator=false keyTab="`+brokers+`" principal="broker/127.0.0.1@WEIR.TEST";`)
	s.await()
	producer, _ := kgo.NewClient(kgo.SeedBrokers(s.Address), kgo.AllowAutoTopicCreation())
	defer producer.Close()
	if err := producer.ProduceSync(t.Context(), &kgo.Record{Topic: "in", Value: []byte("hello")}).FirstErr(); err != nil {
		t.Fatal(err)
	}
	expect := func(jaas, service, want string) {
		t.Helper()
		c, err := kafka.ClusterOf(map[string]string{
			"bootstrap.servers": s.withTokens, "security.protocol": "SASL_PLAINTEXT", "sasl.kerberos.service.name": service,
			"sasl.jaas.config": "com.sun.security.auth.module.Krb5LoginModule required " + jaas + ";",
		})
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		var got string
		if err == nil {
			err = kafka.Tail(ctx, c, []string{"in"}, false, func(m *kafka.Message) bool { got = string(m.Value); return false })
		}
		if got = fmt.Sprint(got, err); !strings.Contains(got, want) || ctx.Err() != nil {
			t.Errorf("%s: got %s, want %s", jaas, got, want)
		}
	}
	job := `useKeyTab=true keyTab="` + users + `" principal="job@WEIR.TEST"`
	expect(job, "broker", "hello")
	wait.Elapse(lifetime + time.Second) // the tickets expire
	expect(job, "broker", "hello")      // with new tickets
	run("kadmin.local", "-q", "ktadd -k "+users+" job")
	expect(job, "broker", "hello") // with a new key
	expect(job, "kafka", "KDC_ERR_S_PRINCIPAL_UNKNOWN")
	expect(`keyTab="`+users+`" principal="absent"`, "broker", "cannot log in with Kerberos")
	expect(`keyTab="`+config+`"`, "broker", "is not a keytab")
	expect("useTicketCache=true", "broker", "run kinit")
	run("kinit", "-kt", users, "other")
	expect(`useTicketCache=true serviceName="broker"`, "", "hello")
	run("kdestroy")
	t.Setenv("WEIR_SECURITY_KERBEROS_LOGIN_KEYTAB", users)
	expect("", "broker", "hello")
}

package kafka_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kfake"

	"github.com/weirstream/weir/connectors/kafka"
)

func TestSASL(t *testing.T) {
	b, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.EnableSASL(), kfake.AllowAutoTopicCreation(), kfake.DefaultNumPartitions(1),
		kfake.Superuser("PLAIN", "ann", `se"cret`), kfake.Superuser("SCRAM-SHA-256", "bob", "hidden"), kfake.Superuser("SCRAM-SHA-512", "eve", "hidden"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(b.Close)
	properties := map[string]string{"bootstrap.servers": b.ListenAddrs()[0], "security.protocol": "SASL_PLAINTEXT"}
	var want []string
	for _, c := range []struct{ mechanism, user, password string }{
		{"PLAIN", "ann", `se\"cret`}, {"SCRAM-SHA-256", "bob", "hidden"}, {"SCRAM-SHA-512", "eve", "hidden"},
	} {
		properties["sasl.mechanism"] = c.mechanism
		properties["sasl.jaas.config"] = fmt.Sprintf(`org.apache.kafka.common.security.plain.PlainLoginModule required username="%s" password="%s";`, c.user, c.password)
		cluster, err := kafka.ClusterOf(properties)
		if err != nil {
			t.Fatal(err)
		}
		if s := fmt.Sprintf("%v %+v %#v", cluster.SASL, *cluster.SASL, cluster.SASL); strings.Contains(s, "cret") || strings.Contains(s, "hidden") {
			t.Errorf("the password is printed: %s", s)
		}
		write(t, cluster, "in", c.user)
		if want = append(want, c.user); !slices.Equal(readCommitted(t, cluster, "in"), want) {
			t.Errorf("%s: %q came back, want %q", c.mechanism, readCommitted(t, cluster, "in"), want)
		}
	}
	properties["sasl.jaas.config"] = `x required username="bob" password="wrong";`
	cluster, err := kafka.ClusterOf(properties)
	if err != nil {
		t.Fatal(err)
	}
	if err := kafka.Tail(t.Context(), cluster, []string{"in"}, false, func(*kafka.Message) bool { return true }); err == nil {
		t.Error("a wrong password is taken")
	}
}

func TestClusterOf(t *testing.T) {
	for _, c := range []struct{ key, value, want string }{
		{"security.protocol", "TLS", `security.protocol "TLS" is not one of`},
		{"sasl.mechanism", "", "set sasl.mechanism"},
		{"ssl.truststore.location", "a.jks", "ssl.truststore.location: open a.jks"},
		{"ssl.truststore.location", "testdata/trust.jks", "ssl.truststore.password is wrong"},
		{"ssl.keystore.location", "testdata/key.p12", "ssl.keystore.password is wrong"},
		{"sasl.mechanism", "OAUTHBEARER", "needs sasl.oauthbearer.token.endpoint.url"},
		{"ssl.truststore.certificates", "nothing", "no certificate in PEM"},
		{"ssl.keystore.certificate.chain", "nothing", "ssl.keystore:"},
	} {
		p := map[string]string{"bootstrap.servers": "a:1, SASL_SSL://b:2", "security.protocol": "SASL_SSL", "sasl.mechanism": "PLAIN", "sasl.jaas.config": "x username=u password='p';"}
		if got, err := kafka.ClusterOf(p); err != nil || !slices.Equal(got.Brokers, []string{"a:1", "b:2"}) || got.TLS == nil || got.SASL.Password != "p" {
			t.Errorf("%+v, %v", got, err)
		}
		p[c.key] = c.value
		if c.key == "sasl.mechanism" {
			p["security.protocol"] = "SASL_PLAINTEXT"
		}
		if _, err := kafka.ClusterOf(p); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s = %q: %v, want %q", c.key, c.value, err, c.want)
		}
	}
}

package kafka

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors/tlsconfig"
	"github.com/weirstream/weir/internal/confine"
	"github.com/weirstream/weir/internal/krblogin"
)

// ClusterOf builds a Cluster from the properties of Kafka's Java clients. It understands:
//
//   - bootstrap.servers, client.id, security.protocol and sasl.mechanism;
//   - sasl.jaas.config, with username and password, or with clientId, clientSecret, scope and extension_* together with
//     sasl.oauthbearer.token.endpoint.url;
//   - for Kerberos, sasl.kerberos.service.name, and keyTab and principal in sasl.jaas.config;
//   - for Amazon MSK, the options of IAMLoginModule in sasl.jaas.config, such as awsRoleArn;
//   - ssl.truststore.* and ssl.keystore.*, as files in PEM, JKS or PKCS #12 format, or as inline PEM;
//   - default.api.timeout.ms and delivery.timeout.ms, the longer of which becomes GiveUp;
//   - the tuning properties client.rack, fetch.*, max.partition.fetch.bytes, metadata.max.age.ms,
//     connections.max.idle.ms, socket.connection.setup.timeout.ms, acks, compression.type, linger.ms and
//     max.request.size. As in Java, and unlike a Cluster that is written as a literal, the default is no compression.
//
// Sources and sinks log the tuning properties that have no equivalent here. Properties that do not configure the
// client, such as group.id, are left to the caller. Errors name the property and never include a secret.
func ClusterOf(properties map[string]string) (Cluster, error) {
	c := Cluster{ClientID: properties["client.id"]}
	for _, b := range strings.Split(properties["bootstrap.servers"], ",") {
		if _, address, ok := strings.Cut(b, "://"); ok { // as the listeners of a broker are written
			b = address
		}
		if b = strings.TrimSpace(b); b != "" {
			c.Brokers = append(c.Brokers, b)
		}
	}
	protocol := strings.ToUpper(properties["security.protocol"])
	if !slices.Contains([]string{"", "PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"}, protocol) {
		return c, fmt.Errorf("security.protocol %q is not one of PLAINTEXT, SSL, "+
			"SASL_PLAINTEXT, SASL_SSL", properties["security.protocol"])
	}
	var err error
	if c.tuning, err = tuningOf(properties); err != nil {
		return c, err
	}
	c.GiveUp = c.tuning.giveUp
	if strings.HasSuffix(protocol, "SSL") {
		if c.TLS, err = tlsconfig.FromProperties(properties); err != nil {
			return c, err
		}
	}
	if strings.HasPrefix(protocol, "SASL") {
		if c.SASL, err = saslOf(properties); err != nil {
			return c, err
		}
		for _, name := range ignoredIAMOptions {
			if strings.Contains(properties["sasl.jaas.config"], name) {
				c.tuning.ignored = append(c.tuning.ignored, name)
			}
		}
	}
	return c, nil
}

// option finds key="value" in a line of JAAS.
var option = regexp.MustCompile(`([\w.]+)\s*=\s*(?:"((?:[^"\\]|\\.)*)"|'([^']*)'|([^\s;]+))`)

func saslOf(properties map[string]string) (s *SASL, err error) {
	jaas, extensions := map[string]string{}, map[string]string{}
	for _, m := range option.FindAllStringSubmatch(properties["sasl.jaas.config"], -1) {
		jaas[m[1]] = strings.NewReplacer(`\"`, `"`, `\\`, `\`).Replace(m[2]) + m[3] + m[4]
		if name, ok := strings.CutPrefix(m[1], "extension_"); ok {
			extensions[name] = jaas[m[1]]
		}
	}
	if usesIAM(properties) {
		return iamOf(jaas)
	}
	s = &SASL{Mechanism: cmp.Or(properties["sasl.mechanism"], "GSSAPI"), User: jaas["username"], Password: jaas["password"]} // GSSAPI is Kafka's default
	if s.Mechanism == "OAUTHBEARER" {
		s.Extensions = extensions
		s.Token, err = tokensOf(properties, jaas)
		return s, err
	}
	if s.Mechanism == "GSSAPI" {
		if s.Password != "" {
			return nil, errors.New("sasl.jaas.config has a password, which the default mechanism GSSAPI does not use: set sasl.mechanism")
		}
		s.User, s.Keytab, s.Service = jaas["principal"], jaas["keyTab"], cmp.Or(properties["sasl.kerberos.service.name"], jaas["serviceName"])
		if s.Keytab != (krblogin.Login{}).OrDefault().Keytab { // every job may log in with the node's own
			if err := confine.Check(s.Keytab); err != nil {
				return nil, fmt.Errorf("keyTab in sasl.jaas.config: %w", err)
			}
		}
	}
	if _, err := s.mechanism(); err != nil {
		return nil, fmt.Errorf("sasl.mechanism and sasl.jaas.config: %w", err)
	}
	return s, nil
}

package pipeline

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/weirstream/weir/connectors/jdbc"
	"github.com/weirstream/weir/internal/testing/servertest"
	st "github.com/weirstream/weir/sql/storetest"
)

func TestSourceMySQLIgnoresUnusedStores(t *testing.T) {
	c := jdbc.Config{URL: "jdbc:mysql://127.0.0.1/shop?sslMode=VERIFY_CA&trustCertificateKeyStoreUrl=classpath:ca.jks"}
	st.Equal(t, c.IgnoredParameters(), "trustCertificateKeyStoreUrl")

	withoutTLS := "--skip-ssl"
	if os.Getenv("WEIR_TEST_MYSQLD") != "" { // MySQL 8.4 has removed that option
		withoutTLS = "--tls-version="
	}
	s := servertest.MariaDB(t, "--log-bin=log", "--server-id=1", "--binlog-format=ROW", withoutTLS)
	_, err := s.DB.Exec("CREATE DATABASE shop; CREATE TABLE shop.t (id INT PRIMARY KEY); CREATE USER ann@'127.0.0.1'; " +
		"GRANT ALL ON *.* TO ann@'127.0.0.1'")
	st.Must(t, err)
	plan, err := define(t, fmt.Sprintf(`source:
  type: mysql
  hostname: 127.0.0.1
  port: %d
  username: ann
  tables: shop.t
  jdbc.properties.trustCertificateKeyStoreUrl: file:absent.jks
sink: {type: values}
`, s.Port)).describeSource(t.Context()) // it also connects to the log
	st.Must(t, errors.Join(append(plan.Problems, err)...))
}

// The server's certificate is its own authority and that of its clients. It has the name 127.0.0.1, but not localhost.
func TestSourceMySQLWithCertificates(t *testing.T) {
	own, other := st.Certificate(t), st.Certificate(t)
	for _, path := range []string{own, filepath.Dir(own), filepath.Dir(filepath.Dir(own))} {
		st.Must(t, os.Chmod(path, 0o755)) // the server has another user
	}
	s := servertest.MariaDB(t, "--log-bin=log", "--server-id=1", "--binlog-format=ROW", "--ssl-ca="+own, "--ssl-cert="+own, "--ssl-key="+own)
	_, err := s.DB.Exec("CREATE DATABASE shop; CREATE TABLE shop.t (id INT PRIMARY KEY); CREATE USER ann@'127.0.0.1' REQUIRE X509; " +
		"GRANT ALL ON *.* TO ann@'127.0.0.1'")
	st.Must(t, err)
	for _, c := range []struct{ host, mode, authority, client, failure string }{
		{"127.0.0.1", "VERIFY_IDENTITY", own, "file://" + own, ""},
		{"localhost", "VERIFY_CA", own, own, ""},
		{"localhost", "REQUIRED", other, own, ""},
		{"localhost", "VERIFY_IDENTITY", own, own, "localhost"},
		{"127.0.0.1", "VERIFY_CA", other, own, "unknown authority"},
		{"127.0.0.1", "VERIFY_CA", own, "classpath:client.jks", "Access denied"},
		{"127.0.0.1", "VERIFY_CA", own, "", "Access denied"},
		{"127.0.0.1", "VERIFY_CA", own + ".absent", own, "no such file"},
	} {
		d := define(t, fmt.Sprintf(`source:
  type: mysql
  hostname: %s
  port: %d
  username: ann
  tables: shop.t
  jdbc.properties.sslMode: %s
  jdbc.properties.trustCertificateKeyStoreUrl: file:%s
  jdbc.properties.clientCertificateKeyStoreUrl: %q
sink: {type: values}
`, c.host, s.Port, c.mode, c.authority, c.client))
		plan, err := d.describeSource(t.Context()) // it also connects to the log
		source := errors.Join(append(plan.Problems, err)...)
		pool, err := d.capture.Server.Open() // as the sink jdbc does
		st.Must(t, err)
		for _, err := range []error{source, errors.Join(pool.PingContext(t.Context()), pool.Close())} {
			if c.failure == "" {
				st.Must(t, err)
			} else {
				st.Fails(t, err, c.failure)
			}
		}
	}
}

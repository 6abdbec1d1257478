package testserver

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/weirstream/weir/internal/testing/servertest"
)

const catalogsVariable, catalogsTarget = "WEIR_TEST_ICEBERG_CATALOGS", "test-iceberg-catalogs"

// Python returns the environment that has PyIceberg with its catalogs, or skips the test.
func Python(t testing.TB) string {
	if os.Getenv(catalogsVariable) == "" {
		t.Skipf("make %s runs this", catalogsTarget)
	}
	return filepath.Join(os.Getenv(catalogsVariable), "python")
}

// Hive starts Hive Metastore on PostgreSQL. On Derby, concurrent requests for a lock get no answer.
func Hive(t testing.TB) *servertest.Server {
	t.Helper()
	s, dir, port := servertest.New(t, catalogsVariable, catalogsTarget)
	db := servertest.Postgres(t)
	schema, err := os.ReadFile(dir + "/scripts/metastore/upgrade/postgres/hive-schema-4.0.0.postgres.sql")
	if err == nil {
		_, err = db.DB.Exec(string(schema))
	}
	if err != nil {
		t.Fatal(err)
	}
	const jdo = "-Djavax.jdo.option.Connection"
	const pack = "org.apache.hadoop.hive.metastore."
	java := servertest.Java17("-XX:+UseSerialGC", "-cp", dir+"/*", "--add-opens=java.base/java.net=ALL-UNNAMED",
		jdo+"URL=jdbc:postgresql://"+db.Address+"/postgres", jdo+"DriverName=org.postgresql.Driver", jdo+"UserName=weir",
		"-Dmetastore.warehouse.dir=file:"+s.Dir+"/warehouse", "-Dmetastore.thrift.bind.host=127.0.0.1",
		"-Dmetastore.task.threads.always="+pack+"events.EventCleanerTask",
		"-Dmetastore.expression.proxy="+pack+"DefaultPartitionExpressionProxy")
	s.Args, s.Ready = append(java, pack+"HiveMetaStore", "-p", strconv.Itoa(port)), servertest.Listens(s.Address)
	t.Cleanup(func() {
		if log, _ := os.ReadFile(s.Dir + "/log"); t.Failed() {
			t.Logf("the metastore's log ends with:\n%s", log[max(0, len(log)-8000):])
		}
	})
	s.Start()
	return s
}

// FakeGlue starts moto, which imitates AWS.
func FakeGlue(t testing.TB) *servertest.Server {
	t.Helper()
	s, _, port := servertest.New(t, catalogsVariable, catalogsTarget)
	s.Args, s.Ready = []string{Python(t) + "/bin/moto_server", "-H", "127.0.0.1", "-p", strconv.Itoa(port)}, servertest.Listens(s.Address)
	s.Start()
	return s
}

// Nessie starts Nessie with a warehouse in an S3 server.
func Nessie(t testing.TB, warehouse, endpoint, key, password string) *servertest.Server {
	t.Helper()
	s, dir, port := servertest.New(t, catalogsVariable, catalogsTarget)
	const s3 = "-Dnessie.catalog.service.s3.default-options."
	s.Args = servertest.Java("-XX:+UseSerialGC", "-Dquarkus.http.host=127.0.0.1", fmt.Sprint("-Dquarkus.http.port=", port),
		"-Dquarkus.management.host=127.0.0.1", fmt.Sprint("-Dquarkus.management.port=", port+1), "-Dquarkus.otel.sdk.disabled=true",
		"-Daws.disableEc2Metadata=true", "-Dnessie.version.store.persist.cache-capacity-mb=0",
		"-Dnessie.catalog.default-warehouse=w", "-Dnessie.catalog.warehouses.w.location="+warehouse,
		s3+"endpoint="+endpoint, s3+"region=us-east-1", s3+"path-style-access=true", s3+"auth-type=STATIC",
		s3+"access-key=urn:nessie-secret:quarkus:test-key", "-Dtest-key.name="+key, "-Dtest-key.secret="+password,
		"-jar", dir+"/nessie/nessie-quarkus-runner.jar")
	s.Args[0] = dir + "/jdk/bin/java" // it needs Java 21
	s.Ready = func() bool { return servertest.Answers("http://" + s.Address + "/api/v2/config") }
	s.Start()
	return s
}

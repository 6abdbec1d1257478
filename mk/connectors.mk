# File systems against their servers. A connector has such rules in its own testdata/server.mk.

STOREBENCH = -run '^$$' -bench Speed -benchtime 3x $(if $(ROWS),-rows $(ROWS))

CONNECTOR_SUITES += azure
bin/azurite: tools/testservers/azurite/package.json
	$(NPM)
test-azure: bin/azurite ## abfss:// against Azurite. Needs Node.js
	WEIR_TEST_AZURITE=$(CURDIR)/$< go test -count=1 ./filesystem/azure ./filesystem/internal/...

CONNECTOR_SUITES += gcs
bin/gcs:
	GOBIN=$(CURDIR)/$@ go install github.com/fsouza/fake-gcs-server@v1.54.0
test-gcs: bin/gcs ## gs:// against fake-gcs-server
	WEIR_TEST_FAKE_GCS=$(CURDIR)/$< go test -count=1 ./filesystem/gcs ./filesystem/internal/...

CONNECTOR_SUITES += hdfs
CONNECTOR_BENCHES += hdfs
test-hdfs: bin/hadoop kerberos ## hdfs:// against Hadoop, with and without Kerberos. Needs Maven and Java 25
	WEIR_TEST_KERBEROS=1 WEIR_TEST_HADOOP_JARS=$(CURDIR)/$< go test -count=1 ./filesystem/hdfs/...
bench-hdfs: bin/hadoop ## jobs against a bare loop over the client: ROWS=100000. Needs Maven and Java 25
	WEIR_TEST_HADOOP_JARS=$(CURDIR)/$< go test ./filesystem/hdfs $(STOREBENCH)

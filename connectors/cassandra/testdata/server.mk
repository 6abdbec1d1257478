# The Makefile includes this file. Paths are relative to the root of the repository.

CONNECTOR_SUITES += cassandra
CONNECTOR_BENCHES += cassandra
bin/cassandra: connectors/cassandra/testdata/server/pom.xml | java17
	$(MAVEN)
	python3 -m venv $@/python && $@/python/bin/pip install -q cassandra-driver && touch $@
test-cassandra: bin/cassandra ## Cassandra against its server. Needs Maven, Java 25 and Python
	WEIR_TEST_CASSANDRA=$(CURDIR)/$< go test -count=1 -timeout 20m ./connectors/cassandra/...
bench-cassandra: bin/cassandra ## jobs against a bare loop over the client: ROWS=100000. Needs Maven, Java 25 and Python
	WEIR_TEST_CASSANDRA=$(CURDIR)/$< go test ./connectors/cassandra $(STOREBENCH)

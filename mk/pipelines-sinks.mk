CONNECTOR_SUITES += pipeline-sinks
test-pipeline-sinks: databases bin/opensearch bin/chdb ## a pipeline's sinks jdbc, clickhouse and elasticsearch under random changes and kills: SEEDS=2. Needs Maven, Java 17 and Python
	WEIR_TEST_PIPELINES=1 WEIR_TEST_DATABASES=1 WEIR_TEST_CHDB=$(CURDIR)/bin/chdb WEIR_TEST_OPENSEARCH_JARS=$(CURDIR)/bin/opensearch \
		go test -count=1 -p 1 -timeout=1h ./connectors/jdbc ./connectors/clickhouse ./connectors/elasticsearch -run '^TestTables' -journal.seeds=$(or $(SEEDS),2)
	WEIR_TEST_PIPELINES=1 WEIR_TEST_DATABASES=1 go test -count=1 ./connectors/pipeline -run '^TestTablesEqual'

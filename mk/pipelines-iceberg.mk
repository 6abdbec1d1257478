test-pipelines-iceberg: bin/iceberg ## the Iceberg sinks of pipelines and SQL against its REST catalog, its Java library, PyIceberg and DuckDB; 1,000 tables
	WEIR_TEST_PIPELINES=1 WEIR_TEST_ICEBERG=$(CURDIR)/$< go test -count=1 ./connectors/iceberg -run 'InRESTCatalog|ThousandTables'

test-transforms: databases ## shards of PostgreSQL pass a transform into one topic, across restores
	WEIR_TEST_PIPELINES=1 WEIR_TEST_DATABASES=1 go test ./connectors/pipeline -run '^TestShardsIntoKafka$$' -count=1 -timeout=10m

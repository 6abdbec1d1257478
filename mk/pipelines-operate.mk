test-pipeline-commands: databases ## the recipe of pipelines, and their status, reload, verification, upgrade and submission. Needs PostgreSQL, pgbench and MariaDB
	WEIR_TEST_PIPELINES=1 WEIR_TEST_DATABASES=1 go test ./cmd/weir -run '^TestOperatePipeline' -count=1 -v -timeout=20m

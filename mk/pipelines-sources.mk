# The sources of pipelines against their servers.

bin/mysql:
	$(CONDA) mysql-server=8.4
bin/postgresql:
	$(CONDA) 'postgresql>=17'

SOURCE_TESTS = WEIR_TEST_PIPELINES=$(CURDIR)/bin/iceberg WEIR_TEST_DATABASES=1 WEIR_TEST_MONGODB=$(CURDIR)/bin/mongodb \
	WEIR_TEST_POSTGRESQL=$(CURDIR)/bin/postgresql
ON_MYSQL     = WEIR_TEST_MYSQLD=$(CURDIR)/bin/mysql/bin/mysqld

test-pipeline-sources: databases bin/mysql bin/postgresql bin/mongodb ## the sources of pipelines: types, start positions, failovers, pt-online-schema-change. Needs micromamba
	@which pt-online-schema-change >/dev/null || $(call install,percona-toolkit)
	$(SOURCE_TESTS) go test -count=1 -p 1 ./connectors/database ./connectors/mongodb ./connectors/pipeline -run '^TestSource(MySQL|Postgres|OfPipelines)'
	$(SOURCE_TESTS) $(ON_MYSQL) go test -count=1 -p 1 ./connectors/database ./connectors/pipeline -run '^TestSourceMySQL'

test-pipeline-histories: bin/iceberg databases bin/mysql bin/mongodb ## random DDL and transactions through a pipeline that is killed; PyIceberg compares: ONLY=postgres|mariadb|mysql|mongodb SEED=1 DURATION=2m RATE=5
	for source in $(or $(ONLY),postgres mariadb mysql mongodb); do \
		env $(SOURCE_TESTS) $$(test $$source = mysql && echo $(ON_MYSQL)) go test ./cmd/weir -run '^TestRandomHistory$$' -count=1 -v -timeout=0 \
			-history.source=$$source -history.seed=$(or $(SEED),1) -history.duration=$(or $(DURATION),2m) -history.rate=$(or $(RATE),5) || exit; \
	done

# The suites and the benchmark of pipeline files.

test-pipelines: bin/iceberg bin/kafka databases ## a pipeline file from PostgreSQL into Iceberg, with pgbench and killed nodes; PyIceberg and DuckDB compare the tables. Needs the same as test-all
	WEIR_TEST_PIPELINES=$(CURDIR)/$< WEIR_TEST_KAFKA_JARS=$(CURDIR)/bin/kafka WEIR_TEST_DATABASES=1 \
		go test ./cmd/weir -run '^TestPipeline' -count=1 -v -timeout=45m

test-pipeline-commands: databases ## the recipe of pipelines, and their status, reload, verification, upgrade and submission. Needs PostgreSQL, pgbench and MariaDB
	WEIR_TEST_PIPELINES=1 WEIR_TEST_DATABASES=1 go test ./cmd/weir -run '^TestOperatePipeline' -count=1 -v -timeout=20m

# CI runs this one.
test-pipeline-basics: databases ## the README's examples, a pipeline whose node is killed, and the sink jdbc. Needs PostgreSQL, pgbench and MariaDB
	@WEIR_TEST_PIPELINES=1 WEIR_TEST_DATABASES=1 $(GOTEST) -slowest 4 -- -count=1 -timeout=20m \
		-run '^Test(OperatePipeline(OfTheReadme|Job|CommitLag|Resync)|TablesIn(Postgres|MySQL))$$' ./cmd/weir ./connectors/jdbc

test-released-pipelines: databases bin/opensearch bin/chdb bin/mongodb ## the checkpoints of earlier releases resume, with each source and sink. Needs Maven, Java 25, Python and micromamba
	WEIR_TEST_DATABASES=1 WEIR_TEST_CHDB=$(CURDIR)/bin/chdb WEIR_TEST_OPENSEARCH_JARS=$(CURDIR)/bin/opensearch WEIR_TEST_MONGODB=$(CURDIR)/bin/mongodb \
		go test ./cmd/weir -run '^TestReleasedPipelines$$' -count=1 -v -timeout=20m

test-pipeline-operator: databases kubernetes-binaries ## the Kubernetes operator starts, suspends and resumes a pipeline file. Needs Linux and micromamba
	cd kubernetes && WEIR_TEST_KUBERNETES=$(CURDIR)/bin WEIR_TEST_DATABASES=1 go test -count=1 -v ./e2e -run '^TestPipeline$$'

test-pipeline-ui: databases ## a pipeline file and materialized tables in chromium. Needs Node.js
	@which chromium >/dev/null || $(call install,chromium)
	$(BUILD) -o bin/e2e-node ./cmd/e2e-node
	cd web/e2e && npm ci --omit=optional && node --test --test-concurrency=1 --test-reporter=spec pipeline.test.js tables.test.js

bin/mysql:
	$(CONDA) mysql-server=8.4
bin/postgresql:
	$(CONDA) 'postgresql>=18'

SOURCE_TESTS = WEIR_TEST_PIPELINES=$(CURDIR)/bin/iceberg WEIR_TEST_DATABASES=1 WEIR_TEST_MONGODB=$(CURDIR)/bin/mongodb \
	WEIR_TEST_POSTGRESQL=$(CURDIR)/bin/postgresql
ON_MYSQL     = WEIR_TEST_MYSQLD=$(CURDIR)/bin/mysql/bin/mysqld

test-pipeline-sources: databases bin/mysql bin/postgresql bin/mongodb ## the sources of pipelines: types, start positions, failovers, pt-online-schema-change. Needs micromamba
	@which pt-online-schema-change >/dev/null || $(call install,percona-toolkit)
	@test -x /usr/sbin/pgbouncer || $(call install,pgbouncer)
	$(SOURCE_TESTS) go test -count=1 -p 1 ./connectors/database ./connectors/mongodb ./connectors/pipeline -run '^TestSource(MySQL|Postgres|OfPipelines)'
	$(SOURCE_TESTS) $(ON_MYSQL) go test -count=1 -p 1 ./connectors/database ./connectors/pipeline -run '^TestSourceMySQL'
	$(SOURCE_TESTS) go test -count=1 ./cmd/weir -run '^TestSourceVerified'

HISTORIES = $(SOURCE_TESTS) WEIR_TEST_MYSQL=$(CURDIR)/bin/mysql WEIR_TEST_KAFKA_JARS=$(CURDIR)/bin/kafka WEIR_TEST_CHDB=$(CURDIR)/bin/chdb \
	WEIR_TEST_OPENSEARCH_JARS=$(CURDIR)/bin/opensearch WEIR_TEST_SPARK=$(CURDIR)/bin/spark \
	go test ./cmd/weir -run '^TestRandomHistory$$' -count=1 -v -timeout=0 -history.seed=$(or $(SEED),1) \
	-history.rounds=$(or $(ROUNDS),3) -history.duration=$(or $(DURATION),0) -history.rate=$(or $(RATE),5)

# ONLY, SINKS and BEHAVIORS are lists with spaces. A history has ROUNDS rounds of 40 steps, and further ones until DURATION has passed.
test-pipeline-histories: bin/iceberg databases bin/postgresql bin/mysql bin/mongodb bin/kafka bin/chdb bin/opensearch ## random histories through killed pipelines, for each source, sink and schema behavior: ONLY=mysql SINKS=kafka BEHAVIORS=lenient SEED=1 ROUNDS=3 DURATION=0 RATE=5. Needs Maven, Java 25, Python and micromamba
	$(HISTORIES) -history.sources='$(or $(ONLY),postgres postgres18 mariadb mysql mongodb)' \
		-history.sinks='$(or $(SINKS),iceberg kafka jdbc-postgres jdbc-mariadb clickhouse elasticsearch)' \
		-history.behaviors='$(or $(BEHAVIORS),evolve try_evolve lenient ignore exception)'

bin/spark: tools/testservers/spark/pom.xml | java17
	$(MAVEN) -DexcludeTransitive
	python3 -m venv $@/python && $@/python/bin/pip install -q --no-compile pyspark==4.1.4 && touch $@

test-pipeline-spark: bin/spark databases ## Spark reads and alters the Iceberg tables of random histories: SEED=1. Needs Maven, Java 25 and Python
	$(HISTORIES) -history.sources=postgres -history.sinks=spark -history.behaviors='$(or $(BEHAVIORS),evolve lenient)'

test-transforms: databases ## shards of PostgreSQL pass a transform into one topic, across restores
	WEIR_TEST_PIPELINES=1 WEIR_TEST_DATABASES=1 go test ./connectors/pipeline -run '^TestShardsIntoKafka$$' -count=1 -timeout=10m

CONNECTOR_SUITES += pipeline-sinks
test-pipeline-sinks: databases bin/mysql bin/opensearch bin/chdb ## a pipeline's sinks jdbc, clickhouse and elasticsearch under random changes and kills: SEEDS=2. Needs Maven, Java 25, Python and micromamba
	WEIR_TEST_PIPELINES=1 WEIR_TEST_DATABASES=1 WEIR_TEST_CHDB=$(CURDIR)/bin/chdb WEIR_TEST_OPENSEARCH_JARS=$(CURDIR)/bin/opensearch \
		go test -count=1 -p 1 -timeout=1h ./connectors/jdbc ./connectors/clickhouse ./connectors/elasticsearch -run '^TestTables' -journal.seeds=$(or $(SEEDS),2)
	WEIR_TEST_PIPELINES=1 WEIR_TEST_DATABASES=1 $(ON_MYSQL) go test -count=1 ./connectors/jdbc -run '^Test(Tables|Copies)InMySQL$$'
	WEIR_TEST_PIPELINES=1 WEIR_TEST_DATABASES=1 go test -count=1 ./connectors/pipeline -run '^TestTablesEqual|^TestCheck'
	WEIR_TEST_PIPELINES=1 WEIR_TEST_DATABASES=1 WEIR_TEST_OPENSEARCH_JARS=$(CURDIR)/bin/opensearch \
		go test -count=1 -timeout=20m ./cmd/weir -run '^TestTablesAreVerified'

test-pipelines-iceberg: bin/iceberg ## the Iceberg sinks of pipelines and SQL against its REST catalog, its Java library, PyIceberg and DuckDB; 1,000 tables. Needs Maven, Java 25 and Python
	WEIR_TEST_PIPELINES=1 WEIR_TEST_ICEBERG=$(CURDIR)/$< go test -count=1 ./connectors/iceberg -run 'InRESTCatalog|ThousandTables'

test-snapshots: databases ## parallel snapshots of PostgreSQL and MariaDB under restores, and copying a table again
	WEIR_TEST_PIPELINES=1 WEIR_TEST_DATABASES=1 go test ./connectors/database -run '^TestSnapshots$$' -count=1 -timeout=10m

test-flat-memory: databases ## a transaction and a snapshot of ROWS=10000000 rows pass in flat memory. Needs 10 GB of disk
	WEIR_TEST_PIPELINES=1 WEIR_TEST_DATABASES=1 go test ./connectors/database -run '^TestFlatMemory$$' -count=1 -v -timeout=2h \
		-flat.rows=$(or $(ROWS),10000000)

bin/debezium: bench/pipelines/pom.xml bench/pipelines/Changes.java
	$(MAVEN)
	javac -proc:none -nowarn -cp '$@/*' -d $@ $(word 2,$^) && touch $@

bin/pipeline-peers: bench/pipelines/requirements.txt
	python3 -m venv $@ && $@/bin/pip install -q -r $< && touch $@

bench-pipelines: build bin/debezium bin/pipeline-peers databases ## PostgreSQL into Iceberg, beside DuckDB, dlt and Debezium: BENCHARGS="--scenes snapshots --rows 500000". Needs Maven and Java 25
	bin/pipeline-peers/bin/python bench/pipelines/run.py $(BENCHARGS)

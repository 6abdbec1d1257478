# The suites of `make test-suite`.

# packages-with lists the packages of the main module whose tests match a regular expression. Linking the tests of all others would take minutes.
packages-with = $$(git grep -lE --untracked '$(1)' -- '*_test.go' ':!deploy' ':!kubernetes' ':!tools' \
	| xargs -n1 dirname | sort -u | sed 's|^|./|' | xargs)

compat: ## the API of the users' packages against the last release, the rules for new lines, and that the commit is a valid module archive
	cd tools && go vet ./compat && go test ./compat
	@if git cat-file -e $(RELEASE) && git cat-file -e $(LINES_SINCE); then \
	  cd tools && go run ./compat -root .. -release $(RELEASE) -lines-since $(LINES_SINCE); \
	else echo "make compat: SKIPPED, because this clone lacks the history: git fetch --unshallow"; fi

golden: ## golden jobs and scripts: REWRITE=1 takes the output as expected
ifdef REWRITE
	go test $(call packages-with,cockroachdb/datadriven) -count=1 -run 'Scripts|Golden' -rewrite
else
	go test $(call packages-with,^func Test.*(Scripts|Golden)) -count=1 -run 'Scripts|Golden'
endif

bin/short-tests:
	@$(MAKE) --no-print-directory test

test-large: bin/short-tests ## those tests of make test that do more without -short, such as every combination of crashes
	@$(GOTEST) -after bin/short-tests -larger -slowest 10 -- -count=1 -timeout 30m $(PARALLEL) $(PKG)

# The long tests that take the most CPU time. CI has no room for them.
SLOW_TESTS = TestAJoinWithTheClock TestBadPrograms TestBinlogIntoLog TestChangedQueriesKeepTheirGroups \
	TestEncryptedFilesHaveNoPlantedValue TestEncryptionIsTurnedOn TestErrorsAreRetracted TestIndexesEqualScans TestJoinWithIndexes \
	TestNativeCheckpoints TestNondeterministicValuesAreRetracted TestProgramForTwoPlatforms TestProgramKilledAtEachMoment \
	TestReplaceWithRenamedField TestSinksExactlyOnce TestStateLargerThanMemory TestStateOfAJob TestStateThatOutgrowsTheHeapMovesToDisk \
	TestStatementsDoNotRewriteState TestTablesOverLargeJoinKeys TestTeamsSeeNoRowsInErrors TestTwentyCarelessQueriesRestartNoJob \
	TestVerifyWithJoinPages
SLOW_NAMES = $(shell echo $(SLOW_TESTS) | tr ' ' '|')

test-slow: ## the tests of test-all that CI leaves out, because they take the most CPU time. Needs the same as test-all
	@$(MAKE) --no-print-directory test-all SLOW=run PKG="$(call packages-with,^func ($(SLOW_NAMES))\b)"

test-sql: ## every query of sql/suite in every configuration, or those of some files: ONLY=joins
	go test ./node/sqlsuite -count=1 -timeout 60m -suite.all -run 'TestSuite$(if $(ONLY),/$(ONLY))'

test-dialect: databases ## PostgreSQL's dialect against a real PostgreSQL, on generated queries: ARGS='-dialect.seed 2'
	WEIR_TEST_DATABASES=1 go test ./node/internal/pgwire -count=1 -v -run TestDialectAgainstPostgres -dialect.queries 5000 $(ARGS)

# These need neither SQL nor a connector. The race detector would have to compile those again, which takes longer than the tests.
race-core: ## the short tests of the actors, the cluster and checkpoints, under the race detector. Needs a C compiler
	@$(MAKE) --no-print-directory race \
		PKG='./actors/... ./cluster/... ./checkpoint ./web/... ./metrics ./connectors/kit ./node/logging ./node/crashguard'

race-all: ## the short tests of all packages with goroutines, under the race detector. Needs a C compiler
	$(MAKE) race PKG='$(RACY)'

properties: ## the packages with property tests, with random seeds in place of the fixed one
	go test -count=1 -short $$(git grep -l '_ ".*/internal/testing/seedtest"' -- '*_test.go' | xargs -n1 dirname | sort -u | sed 's|^|./|') -rapid.seed=0

# Go's fuzzer sometimes reports the end of its own time as a failure, without an input. Only then is a test run again.
FUZZ = go test -C $$(dirname $$f) -run '^$$' -fuzz "^$$t\$$" -fuzztime $(FUZZTIME) -fuzzminimizetime 10x

fuzz: ## every fuzz test for FUZZTIME=10s
	@failed=; for f in $$(git ls-files '*_test.go' | xargs grep -l '^func Fuzz'); do \
	  for t in $$(sed -n 's/^func \(Fuzz[A-Za-z0-9_]*\)(.*/\1/p' $$f); do \
	    echo "$$t in $$(dirname $$f)"; \
	    out=$$($(FUZZ) 2>&1); status=$$?; printf '%s\n' "$$out"; \
	    case $$status:$$out in 0:*) ;; *'Failing input'*) false ;; *'    context deadline exceeded'*) $(FUZZ) ;; *) false ;; esac || \
	      failed="$$failed $$t"; \
	  done; done; test -z "$$failed" || { echo "FAIL:$$failed"; exit 1; }

sim: ## simulate a cluster: SEED=n for one schedule and its trace, else SEEDS=200 of them
ifdef SEED
	go test ./sim -run '^TestSeed' -count=1 -v -seed=$(SEED)
else
	go test ./sim -run '^TestSeed' -count=1 -seeds=$(or $(SEEDS),200)
endif

sim-scale: ## what the control plane of 10, 100 and 1,000 nodes costs, simulated: FLEETARGS="-nodes 30 -joined"
	go run ./sim/cmd $(FLEETARGS)

chaos: build ## a job in one process while KILLS=200 of its actors are killed, then a cluster of processes under faults: CHAOSARGS
	go test ./local -run '^TestChaos' -count=1 -timeout=20m -chaos.kills=$(KILLS)
	go run ./chaos/cmd -node bin/node $(CHAOSARGS)

chaos-damage: build ## the same cluster with damaged files, cloned nodes, blocked logs and an operator's commands: CHAOSARGS
	go run ./chaos/cmd -node bin/node -damage $(CHAOSARGS)

chaos-tables: build ## statements on materialized tables and queries on three nodes, under FAULTS=100 faults of actors and nodes: CHAOSARGS
	go run ./chaos/cmd -node bin/node -tables -nodes 3 -slots 4 -network plain -rate 500 -round 20s \
		-kinds actor,kill-leader,kill-taskmanager,leave -faults $(or $(FAULTS),100) -duration $$((3 * $(or $(FAULTS),100)))s $(CHAOSARGS)

test-limits: build bin/s3server ## the limits that the manual states, at each and past it, on three nodes: LIMITSARGS="--only Avro --slow". Needs Python and 6 GB
	python3 tools/limits/run.py --node bin/node $(LIMITSARGS); cases=$$?; $(if $(LIMITSARGS),,$(LIMIT_TESTS) &&) exit $$cases
LIMIT_TESTS = WEIR_TEST_LIMITS=1 WEIR_S3_SERVER=$(CURDIR)/bin/s3server go test -p 1 ./cep ./ml ./local ./connectors/files -run '^TestLimit'

test-multi-join: build ## multi-way joins at parallelism 4 on two nodes under kill -9, against SQLite: JOINARGS=--measure compares state and CPU instead. Needs Python and Linux
	python3 tools/limits/multijoin.py --node bin/node $(JOINARGS)

test-overload: build ## a job on three nodes beside 50 busy processes, for five minutes; it must not restart
	go test ./chaos -run '^TestOverload$$' -count=1 -v -overload.node=$(CURDIR)/bin/node

chaos-jars: build bin/jars/flink1/sdk bin/jars/flink1/test.jar ## a Flink job jar on a cluster under FAULTS=30 faults. Needs Maven and Java 25
	FLINK_LIB_DIR=$(CURDIR)/bin/jars/flink1/sdk go run ./chaos/cmd -node bin/node -jar bin/jars/flink1/test.jar \
		$(CHAOSARGS) -nodes 3 -faults $(or $(FAULTS),30) -duration 5m -round 30s

chaos-pipelines: bin/kafka databases ## jobs from PostgreSQL and MariaDB into tables and topics, under kill -9: SEED=1 is the first of PIPELINES=50 seeds. Needs the same as test-all
	WEIR_TEST_KAFKA_JARS=$(CURDIR)/bin/kafka WEIR_TEST_DATABASES=1 go test ./chaos -run '^TestPipeline$$' -count=1 -v -timeout=2h \
		-pipeline.seed=$(or $(SEED),1) -pipeline.seeds=$(or $(PIPELINES),50)

test-costs: ## the rows visited and the bytes written for a change, for each kind of query at two sizes, on each backend
	go test -timeout 30m ./sql/statebounds -run TestAChangeCosts -all-costs

test-tables: databases ## stacked materialized tables and random graphs of them over PostgreSQL and MariaDB, with migrations, whose every read is checked while transactions run and FAULTS=10 nodes are killed: SEED=1
	WEIR_TEST_DATABASES=1 go test ./node -run '^Test(TransfersUnderKills|Random(Graphs|Migrations)|WaitForLSN|BackupsRestoreDataflows|TablesAdvanceDuringSnapshots)$$' \
		-count=1 -v -timeout=1h \
		-transfers.kills=$(or $(FAULTS),10) -transfers.seed=$(or $(SEED),1)

# The binary of the last release, from the git history. RELEASED_NODE names one that exists already.
RELEASED_NODE ?= bin/weir-$(RELEASE)
bin/weir-$(RELEASE):
	mkdir -p bin && tree=$$(mktemp -d) && trap 'rm -rf "$$tree"' EXIT && git archive $(RELEASE) | tar -x -C "$$tree" && \
		cd "$$tree" && $(BUILD) -o $(CURDIR)/$@ ./cmd/weir

MATRIX = WEIR_TEST_NODE=$(CURDIR)/bin/node WEIR_TEST_DATABASES=1 WEIR_TEST_JAR=$(CURDIR)/bin/jars/flink2/test.jar \
	FLINK_LIB_DIR=$(CURDIR)/bin/jars/flink2/sdk go test -C chaos/matrix -count=1 -timeout=2h -matrix.kinds='$(KINDS)' -matrix.operations='$(ONLY)'

test-matrix: build databases $(SAMPLE_JAR) $(RELEASED_NODE) ## every kind of job with every operation, as a table: KINDS="sql jar" ONLY=upgrade. Needs the same as test-all
	WEIR_TEST_RELEASED_NODE=$(abspath $(RELEASED_NODE)) $(MATRIX) -matrix.seed=$(or $(SEED),1)

# CI runs this one. Each commit gets another sample, of the operations that need no earlier release.
test-matrix-sample: build databases $(SAMPLE_JAR) ## two kinds of jobs with two operations: SEED=1. Needs the same as test-all
	$(MATRIX) -matrix.sample=2 -matrix.seed=$(or $(SEED),0x$$(git rev-parse --short=8 HEAD))

DRILLS = { which prometheus kcat >/dev/null || $(call install,prometheus kcat); } && \
	WEIR_TEST_NODE=$(CURDIR)/bin/node WEIR_TEST_DATABASES=1 WEIR_TEST_DRILLS=1 go test -C chaos/drills -count=1 -timeout=0

drills: build databases ## incidents with their alerts, diagnoses and cures, as a table: ONLY=locked. Needs Debian and root
	$(DRILLS) -run 'TestRules|TestDrills/$(ONLY)'

drills-calm: build databases ## upgrades and rescales raise no alert: DURATION=1h uses the unscaled rules. Needs Debian
	$(DRILLS) -run TestCalm -drills.calm=$(or $(DURATION),3m)

# The list of suites has its two parts instead.
test-drills: drills drills-calm

soak: build ## SQL jobs on three nodes for two hours; fails if memory, files or checkpoints grow: SOAKARGS="-duration 10m -jobs 500". Needs Linux
	go run ./chaos/soak/cmd -node bin/node $(SOAKARGS)

test-graph: build ## PageRank on a cluster of processes, with a rescale and kill -9. LDBC=DIR adds the validation graphs of LDBC Graphalytics
	go test ./examples/graphs -count=1 -v -node $(CURDIR)/bin/node $(if $(LDBC),-ldbc $(abspath $(LDBC)))

# The SQL connector of another module reads its rows, skips the garbled ones, and has its secret masked.
own-connector = $(1) sql --local --output csv -f examples/ownnode/thermometers.sql > bin/own.out && grep -x 990,495,19771610 bin/own.out && grep -F "'site-code' = '******'" bin/own.out

# In a workspace the example shares Weir's compiled packages. `go list` checks its go.mod without one, and `make lint` vets it.
bin/ownnode.work:
	mkdir -p bin && GOWORK=$(CURDIR)/$@ go work init $(CURDIR) $(CURDIR)/examples/ownnode

test-ownnode: bin/ownnode.work ## a program and a SQL connector in a module of their own, as a user would write them
	cd examples/ownnode && go list -deps . >/dev/null && GOWORK=$(CURDIR)/$< $(BUILD) -o ../../bin/ownnode .
	bin/ownnode try temperatures --kill-after 5s --param readings=1000000 --param output=$$(mktemp -d)
	$(call own-connector,bin/ownnode)

test-lean: ## binaries built with -tags weir_lean: SQL has only the connectors that are imported. Prints the size of the word count
	$(BUILD) -tags grpcnotrace,weir_lean -o bin/first-lean ./examples/first
	out=$$(mktemp -d) && bin/first-lean run words --local --param input=examples/first/main.go --param output=$$out && grep -q '"package"' $$out/part-*
	cd examples/ownnode && $(BUILD) -tags grpcnotrace,weir_lean,weir_sql -o ../../bin/ownnode-lean .
	$(call own-connector,bin/ownnode-lean)
	bin/ownnode-lean sql --local -e "CREATE TABLE t (n INT) WITH ('connector' = 'kafka'); SELECT * FROM t" 2>&1 | grep 'there are thermometers$$'
	wc -c bin/first-lean

test-install: ## installs the last commit from a git URL, and the packages into temporary directories, and follows the manual. Needs root on Debian
	@which rpm skopeo umoci bwrap jq systemd-sysusers >/dev/null || $(call install,rpm skopeo umoci bubblewrap jq systemd)
	cd deploy/packaging && go vet . && go test -count=1 . && rm -rf ../../out/dist && go run . -platforms linux/$$(go env GOARCH) -out ../../out/dist
	WEIR_TEST_DIST=$(CURDIR)/out/dist go test -count=1 -timeout 60m -v -run TestInstall ./cmd/weir

# These read stored formats that were written on amd64, have assembly there, or compute with floating point, which arm64 may fuse.
EMULATED = ./flow ./codec ./checkpoint ./state ./state/keyed ./internal/bytescan ./sql/expr/... ./sql/session ./ml

test-platforms: ## builds the release for all four platforms, and runs linux/arm64 and some packages' tests in QEMU. Needs root on Debian
	@which rpm skopeo umoci qemu-aarch64 >/dev/null || $(call install,rpm skopeo umoci qemu-user)
	cd deploy/packaging && rm -rf ../../out/platforms && go run . -out ../../out/platforms
	WEIR_TEST_PLATFORMS=$(CURDIR)/out/platforms go test -count=1 -v -run TestPlatforms ./cmd/weir
	GOARCH=arm64 go test -exec qemu-aarch64 -short -timeout 30m $(EMULATED)

test-workflows: ## checks .github/workflows with actionlint
	go run github.com/rhysd/actionlint/cmd/actionlint@v1.7.12

test-docs-site: docs-site ## the site in chromium: links, anchors, search, light and dark. Screenshots go to out/site-shots. Needs Python and Node.js
	@which chromium >/dev/null || $(call install,chromium)
	cd web/e2e && npm ci --omit=optional && node --test --test-reporter=spec site.test.js

test-python: build ## the Python package, installed from its wheel: ruff, mypy and pytest, or only some files: PYTESTS=tests/test_run.py. Needs Python
	python3 -m venv bin/pytest && bin/pytest/bin/pip install -q --no-compile ruff mypy pytest pandas nbclient ipykernel
	rm -rf python/build bin/wheel && bin/pytest/bin/pip wheel -q --no-deps -w bin/wheel ./python
	bin/pytest/bin/pip install -q --force-reinstall bin/wheel/weir-*.whl
	cd python && ../bin/pytest/bin/ruff check . && ../bin/pytest/bin/ruff format --check . && ../bin/pytest/bin/mypy
	cd python && WEIR_EXECUTABLE=$(CURDIR)/bin/node ../bin/pytest/bin/pytest -q -rs $(PYTESTS)

test-pyflink: ## test-python, and its programs on the real PyFlink, which is installed in bin/pyflink. Needs Python, Java 25 and micromamba
	$(INSTALL_PYFLINK)
	WEIR_TEST_PYFLINK=$(CURDIR)/bin/pyflink/bin/python $(MAKE) test-python

test-python-connectors: build bin/kafka databases ## Python streams against Apache Kafka and PostgreSQL. Needs the same as test-all
	WEIR_EXECUTABLE=$(CURDIR)/bin/node WEIR_TEST_KAFKA_JARS=$(CURDIR)/bin/kafka WEIR_TEST_DATABASES=1 go test -count=1 ./python

test-java: build bin/flink-sql bin/scala ## functions in Java and Scala, and the JDBC examples. Needs Maven, Java 25 and Python; PYFLINK=python also checks the answers on Flink
	python3 -m venv bin/pytest && bin/pytest/bin/pip install -q --no-compile pytest
	cd python && $(if $(PYFLINK),WEIR_TEST_PYFLINK=$(abspath $(PYFLINK))) WEIR_TEST_JAVA=$(CURDIR)/bin WEIR_EXECUTABLE=$(CURDIR)/bin/node ../bin/pytest/bin/pytest -q -rs tests/test_java.py

test-jars: build jars-lint jars-unit bin/jars/connectors bin/kafka databases $(TEST_JARS) ## Job jars, compared with Flink and under kills. Needs Linux, Maven and Java 25
	WEIR_TEST_JARS=$(CURDIR)/bin WEIR_TEST_KAFKA_JARS=$(CURDIR)/bin/kafka WEIR_TEST_DATABASES=1 go test -count=1 -timeout 2h -v ./jars

test-jar: build bin/kafka $(SAMPLE_JAR) ## one job jar from Kafka to Kafka, taken over from Flink and then killed. Needs Linux, Maven and Java 25
	WEIR_TEST_JARS=$(CURDIR)/bin WEIR_TEST_KAFKA_JARS=$(CURDIR)/bin/kafka $(GOTEST) -- -count=1 -run '^TestKafkaWithKills$$/flink2' ./jars

test-jar-frameworks: build databases bin/jars/flink1/sdk bin/jars/flink1/frameworks.jar ## job jars with Beam's runner and with Flink CDC, under kills. Needs Linux, Maven and Java 25
	WEIR_TEST_JARS=$(CURDIR)/bin WEIR_TEST_DATABASES=1 go test -count=1 -timeout 20m -v -run '^TestFramework' ./jars

GENERATED = WEIR_TEST_JARS=$(CURDIR)/bin go test -count=1 -timeout 1h -v ./jars -generated.programs 72

test-jar-programs: build $(SDKS:=/sdk) $(SDKS:=/test.jar) ## 1,008 random programs go from Flink to Weir and back: FIRST=21 is the first of 14 jobs. Needs Linux, Maven and Java 25
	$(GENERATED) -run TestGenerated/flink1 -generated.first $(or $(FIRST),21)
	$(GENERATED) -run TestGenerated/flink2 -generated.first $$(($(or $(FIRST),21) + 7))

test-jar-takeover: build bin/kafka bin/jars/flink1/sdk bin/jars/flink1/lake.jar ## a job jar from Kafka to Iceberg, taken over from Flink with a backlog, rescaled and killed. Needs Linux, Maven and Java 25
	WEIR_TEST_JARS=$(CURDIR)/bin WEIR_TEST_KAFKA_JARS=$(CURDIR)/bin/kafka go test -count=1 -timeout 20m -v -run '^TestTakeOver' ./jars

test-connectors: $(addprefix test-,$(or $(ONLY),$(CONNECTOR_SUITES))) ## all connectors against their servers, or ONLY=redis. Needs what their own suites need

test-formats: ## pyarrow and fastavro read Parquet and Avro files of Weir. Needs Python
	python3 -m venv bin/python && bin/python/bin/pip install -q 'pyarrow>=20' fastavro cramjam
	WEIR_TEST_PYTHON=$(CURDIR)/bin/python/bin/python go test -count=1 ./connectors/files ./sql/table -run ReadByOthers

test-services: bin/registry bin/opensearch ## connectors against OpenSearch, and Apicurio's schema registry, with Confluent's client from PyPI. Needs Maven, Java 25 and Python
	python3 -m venv bin/python && bin/python/bin/pip install -q 'confluent-kafka[avro]'
	WEIR_TEST_PYTHON=$(CURDIR)/bin/python/bin/python WEIR_TEST_REGISTRY_JARS=$(CURDIR)/bin/registry go test -count=1 ./connectors/format/avro -run Real
	WEIR_TEST_OPENSEARCH_JARS=$(CURDIR)/bin/opensearch go test -count=1 -p 1 ./connectors/elasticsearch/... -run Real

test-mysql: bin/mysql databases ## change data capture against MySQL 8.4 in place of MariaDB. Needs micromamba
	WEIR_TEST_DATABASES=1 $(ON_MYSQL) go test -count=1 ./connectors/database/... -run 'Binlog|EveryType|RepeatedHour|Upserts'
	WEIR_TEST_DATABASES=1 $(ON_MYSQL) go test -count=1 ./connectors/database ./node -run 'Collations|WithoutAKey'

test-gateway: build bin/flink-sql bin/dbt/bin/dbt ## Flink's SQL client, its JDBC driver and dbt against the SQL gateway of a node. Needs Maven, Java 25 and micromamba
	WEIR_TEST_SQL_TOOLS=$(CURDIR)/bin go test -count=1 -v ./node/sqlengine -run FlinkTools

test-pgclients: bin/pgclients databases ## psql, drivers, ORMs, Polars, DuckDB, postgres_fdw and dbt against PostgreSQL's protocol. Needs micromamba, Node.js, Maven and Java 25
	WEIR_TEST_DATABASES=1 WEIR_TEST_PGCLIENTS=$(CURDIR)/$< go test -count=1 -v ./node -run '^TestPostgres'

test-superset: ## Superset draws a chart over time of a materialized table. Needs micromamba
	$(call older-python,bin/superset,3.11) && bin/superset/bin/pip install -q --no-compile -r tools/testservers/pgclients/superset.txt
	WEIR_TEST_SUPERSET=$(CURDIR)/bin/superset/bin/python go test -count=1 -v ./node -run '^TestPostgresSuperset'

test-yarn: $(SAMPLE_JAR)
test-yarn: bin/hadoop kerberos ## weir yarn on Hadoop's mini cluster, with and without Kerberos. Needs Linux, Maven and Java 25
	WEIR_TEST_KERBEROS=1 WEIR_TEST_HADOOP_JARS=$(CURDIR)/$< WEIR_TEST_JARS=$(CURDIR)/bin \
		go test -count=1 -p 1 -timeout 40m ./node/yarn ./cmd/weir -run 'YARN|Metadata'

test-standalone: ## weir cluster with OpenSSH's server on the loopback. Needs Linux
	@test -x /usr/sbin/sshd || $(call install,openssh-server)
	test $$(id -u) != 0 || mkdir -p /run/sshd
	WEIR_TEST_SSHD=/usr/sbin/sshd go test -count=1 ./cmd/weir -run Standalone

test-jmx: bin/jmx ## Java's JMX client reads a node's metrics. Needs Maven and Java 25
	WEIR_TEST_JMX_JARS=$(CURDIR)/$< go test -count=1 ./cmd/weir -run JMX

test-watch: $(if $(filter page,$(ONLY)),,$(SAMPLE_JAR))
test-watch: $(if $(filter page,$(ONLY)),,bin/jaeger bin/flink-dashboard) ## the page and Flink's dashboard in chromium; Prometheus, InfluxDB, Graphite, StatsD and Jaeger as receivers. Needs Node.js and Maven: ONLY=page
	@which chromium $(if $(filter page,$(ONLY)),,prometheus influxd carbon-cache) >/dev/null || $(call install,chromium prometheus influxdb graphite-carbon)
	$(BUILD) -o bin/e2e-node ./cmd/e2e-node
	cd web/e2e && npm ci --omit=optional && node --test --test-concurrency=1 --test-reporter=spec $(addsuffix .test.js,$(or $(ONLY),flink jars page receivers))

test-traces: bin/jaeger-all-in-one databases ## a row of PostgreSQL is traced through tables and pipelines, and read back from Jaeger. Needs Linux, PostgreSQL and micromamba
	WEIR_TEST_JAEGER=$(CURDIR)/$< WEIR_TEST_PIPELINES=1 WEIR_TEST_DATABASES=1 go test -count=1 -v ./cmd/weir -run '^TestTraceThrough'

test-vault: bin/vault ## references to secrets and encryption at rest against HashiCorp Vault. Needs micromamba
	WEIR_TEST_VAULT=$(CURDIR)/$</bin/vault go test -count=1 ./internal/secretref ./security/encryption
	WEIR_TEST_VAULT=$(CURDIR)/$</bin/vault go test -count=1 ./node -run 'Reference|Vault|PlantedValue'

test-security: build test-vault bin/ranger bin/kafka ## test-vault, logins with MIT Kerberos and an OpenID Connect provider, policies against Ranger's library, and chaos with everything on. Needs Node.js, micromamba, Maven and Java 25
	@which chromium krb5kdc kadmin.local kinit curl >/dev/null || $(call install,chromium curl krb5-kdc krb5-admin-server krb5-user)
	WEIR_TEST_RANGER_JARS=$(CURDIR)/bin/ranger go test -count=1 ./security/...
	WEIR_TEST_KERBEROS=1 WEIR_TEST_KAFKA_JARS=$(CURDIR)/bin/kafka go test -count=1 ./connectors/kafka -run TestKerberos
	$(BUILD) -o bin/e2e-node ./cmd/e2e-node
	cd web/e2e && npm ci --omit=optional && node --test --test-reporter=spec security.test.js
	go run ./chaos/cmd -node bin/node -secure -faults 60 -duration 2m -round 30s

test-operator: ## the quick tests of the Kubernetes operator, which is a module of its own
	cd kubernetes && go test ./...

test-kubernetes: $(SAMPLE_JAR)
test-kubernetes: kubernetes-binaries ## the operator on a real control plane with a stand-in kubelet: ONLY=Ledger. Needs Linux, Python, micromamba, Maven and Java 25
	cd kubernetes && WEIR_TEST_KUBERNETES=$(CURDIR)/bin go test -count=1 -timeout 30m -parallel 3 -v ./e2e -run '$(ONLY)'

# The benchmarks of `make bench`. BENCHARGS are passed to the program. bench/README.md describes them.
# For the programs in bench/, BENCHARGS=--record also publishes the figures.

bench-ratios: ## a table of ratios against plain loops, all from one run: BENCHARGS=-quick for a short one
	go run ./bench/cmd $(BENCHARGS)

bench-flink: ## Nexmark on Weir and on Apache Flink, in turns; needs a JDK and Maven: QUICK=1 for 10 minutes, QUERIES=q0,q5 ENGINES=weir,flink-sql
	go run ./bench/versus/cmd -suite nexmark $(if $(QUICK),-quick) -queries "$(QUERIES)" -engines "$(ENGINES)" $(BENCHARGS)

bench-peers: ## the core patterns on Weir, as bare loops, on Flink, Hazelcast Jet and timely dataflow: QUICK=1 QUERIES=sum1M ENGINES=weir,jet
	go run ./bench/versus/cmd -suite peers $(if $(QUICK),-quick) -queries "$(QUERIES)" -engines "$(ENGINES)" $(BENCHARGS)

bench-recovery: ## kill -9, starts and memory of clusters, Weir's and Apache Flink's in turns: QUICK=1 for 4 minutes, ROUNDS=10 ENGINES=weir,flink SCENES=worker,node,leader
	go run ./bench/recovery/cmd $(if $(QUICK),-quick) -rounds "$(or $(ROUNDS),0)" -engines "$(ENGINES)" -scenes "$(SCENES)" $(BENCHARGS)

bench-small-jobs: build ## the CPU and memory of 100 small or idle jobs on one node: BENCHARGS="-jobs 1000 -inputs datagen -baseline BINARY". Needs Linux
	go run ./bench/smalljobs $(BENCHARGS)

bench-sharing: build ## a small job and look-ups beside a job that saturates their node: BENCHARGS="-baseline BINARY". Needs Linux
	go run ./bench/sharing $(BENCHARGS)

bench-jars: build bin/jars/flink2/sdk ## the same job jars on Weir and on Flink: BENCHARGS="-queries q0,sum -seconds 20 -kills 0". Needs Maven and Java 25
	FLINK_LIB_DIR=$(CURDIR)/bin/jars/flink2/sdk go run ./bench/jars $(BENCHARGS)

bench-load: build ## checkpoints under backpressure, rescaling and autoscaling, beside Flink: ONLY=checkpoints or rescale. Needs Java 25 and Maven
ifneq ($(ONLY),rescale)
	test -n "$(PYFLINK)" || $(INSTALL_PYFLINK)
	go run ./bench/load/checkpoints -python $(FLINK_PYTHON) $(if $(ONLY),$(BENCHARGS))
endif
ifneq ($(ONLY),checkpoints)
	go run ./bench/load/rescale $(if $(ONLY),$(BENCHARGS))
endif

bench-jar-tables: build bin/jars/flink2/sdk bin/jars/flink2/test.jar ## a Table program against its SQL script. Needs Maven and Java 25
	FLINK_LIB_DIR=$(CURDIR)/bin/jars/flink2/sdk go run ./bench/jartables $(BENCHARGS)

bench-state: ## the state backends pebble and runs against plain Pebble, the heap and their memory budget
	CGO_ENABLED=0 go run ./bench/state $(BENCHARGS)

bench-state-short: ## the benchmark state with less state, in about three minutes
	CGO_ENABLED=0 go run ./bench/state -keys 3000000 -records 2000000 -list 128 -large 300 $(BENCHARGS)

bench-remote-state: build bin/s3server ## recovery of 5 GB from an S3 server on an empty node, with a large and a small disk: BENCHARGS="-state 500"
	go run ./bench/remote $(BENCHARGS)

bin/flink-plugins: bench/remote/pom.xml
	mvn -q -B -f $< dependency:copy-dependencies -DexcludeTransitive -Dmdep.stripVersion -DoutputDirectory=$(CURDIR)/$@/s3
	touch $@

bench-remote-state-flink: build bin/s3server bin/flink-plugins ## the same beside Flink's ForSt and RocksDB. Needs Maven and Java 25
	$(INSTALL_PYFLINK)
	go run ./bench/remote -engines weir,forst,rocksdb -skewed -scenes fifth -state 200 -memory 64 -after 20s $(BENCHARGS)

bench-tables: build bin/pgclients databases ## materialized tables: lookups with pgbench beside PostgreSQL, visibility and cost: BENCHARGS="--rows 100000"
	bin/pgclients/bin/python bench/tables/run.py $(BENCHARGS)

bench-serving: build bin/pgclients databases ## materialized tables over PostgreSQL: indexes, scans, stacked changes and idle tables: BENCHARGS="--rows 1000000"
	bin/pgclients/bin/python bench/tables/serving.py $(BENCHARGS)

bench-statements: build bin/pgclients databases ## the cost of CREATE in a shared job, and the pause of its tables: BENCHARGS="--tables 50 --megabytes 500"
	bin/pgclients/bin/python bench/tables/statements.py $(BENCHARGS)

bench-project: build bin/pgclients databases ## 200 models built as dbt does, beside PostgreSQL: BENCHARGS="--models 40 --rows 100000"
	bin/pgclients/bin/python bench/tables/project.py $(BENCHARGS)

bench-changes: build ## filling a materialized table, and one change of a small and a large one: BENCHARGS="--rows 100000 1000000"
	python3 bench/tables/changes.py $(BENCHARGS)

bench-joinplans: build ## the default plan of random joins against the better of two: BENCHARGS="--joins 20"
	python3 bench/tables/joinplans.py $(BENCHARGS)

bench-state-flink: build ## one GROUP BY on pebble, runs and Flink's RocksDB: BENCHARGS="--rows 4000000 --keys 2000000 --memory 32mb". Needs Java 25
	$(INSTALL_PYFLINK)
	bin/pyflink/bin/python bench/state/flink.py $(BENCHARGS)

BATCH_FLINK = --flink $(FLINK_PYTHON) --suite tpch,tpcds,tpch-csv,json,kafka
bench-batch: build $(if $(FLINK),bin/flink-batch bin/kafka) ## TPC-H, TPC-DS and a window over JSON against DuckDB: BENCHARGS="--suite tpch --scale 0.1". FLINK=1 adds Flink and Kafka (Maven, Java 17)
	python3 -m venv bin/duckdb && bin/duckdb/bin/pip install -q -r bench/batch/requirements.txt
	test -z "$(FLINK)" -o -n "$(PYFLINK)" || $(INSTALL_PYFLINK)
	bin/duckdb/bin/python bench/batch/run.py $(if $(FLINK),$(BATCH_FLINK)) $(BENCHARGS)

bench-maintained: build ## TPC-H kept up to date under inserts and deletes, beside Flink: BENCHARGS="--queries 3,9 --baseline OLD-BINARY". PATHWAY=1 adds Pathway
	test -n "$(PYFLINK)" || $(INSTALL_PYFLINK)
	python3 -m venv bin/duckdb && bin/duckdb/bin/pip install -q -r bench/batch/requirements.txt
	test -z "$(PATHWAY)" || { python3 -m venv bin/pathway && bin/pathway/bin/pip install -q pathway==0.33.0 'opentelemetry-sdk<1.39'; }
	bin/duckdb/bin/python bench/batch/maintained.py --flink $(FLINK_PYTHON) $(if $(PATHWAY),--pathway bin/pathway/bin/python) $(BENCHARGS)

bench-everyday: build bin/flink-batch bin/kafka ## everyday SQL over JSON, beside Flink and DuckDB: BENCHARGS="--queries clean --inputs files"
	test -n "$(PYFLINK)" || $(INSTALL_PYFLINK)
	python3 -m venv bin/duckdb && bin/duckdb/bin/pip install -q -r bench/batch/requirements.txt
	bin/duckdb/bin/python bench/everyday/run.py --flink $(FLINK_PYTHON) $(BENCHARGS)

bin/flink-steady: bench/steady/pom.xml
	mvn -q -B -f $< dependency:copy-dependencies -DexcludeTransitive -DoutputDirectory=$(CURDIR)/$@
	touch $@

bench-steady: build bin/flink-steady bin/kafka ## CPU and latency of jobs that keep up with Kafka, beside Flink: BENCHARGS="--jobs dedup --rates 2000". Needs Linux and Java 25
	test -n "$(PYFLINK)" || $(INSTALL_PYFLINK)
	python3 -m venv bin/duckdb && bin/duckdb/bin/pip install -q -r bench/batch/requirements.txt -r bench/steady/requirements.txt
	bin/duckdb/bin/python bench/steady/run.py --flink $(FLINK_PYTHON) $(BENCHARGS)

bench-scale-out: build ## the CPU time of the everyday queries on two and four nodes, against one subtask: BENCHARGS="--queries wide"
	python3 -m venv bin/duckdb && bin/duckdb/bin/pip install -q -r bench/batch/requirements.txt
	bin/duckdb/bin/python bench/everyday/scaleout.py $(BENCHARGS)

bench-growth: build ## the memory of the everyday queries at ten times the input, and their throughput on two cores
	python3 -m venv bin/duckdb && bin/duckdb/bin/pip install -q -r bench/batch/requirements.txt
	bin/duckdb/bin/python bench/everyday/growth.py $(BENCHARGS)

bench-libraries: bench-cep bench-graph bench-ml ## the benchmarks cep, graph and ml

bench-cep: ## package cep against flink-cep, and by the length of a match: BENCHARGS="-events 1000000". Needs Java 25
	test -n "$(PYFLINK)" || $(INSTALL_PYFLINK)
	go run ./bench/cep -python $(FLINK_PYTHON) $(BENCHARGS)

bench-graph: ## PageRank and components on 10 million edges against plain loops: BENCHARGS="-edges 1000000 -parallelism 2"
	go run ./bench/graphs $(BENCHARGS)

bench-ml: ## online logistic regression against river: BENCHARGS="-rows 5000000". Needs Python
	bin/river/bin/python -c "import river" 2>/dev/null || { python3 -m venv bin/river && bin/river/bin/pip install -q river==0.27.0; }
	go run ./bench/learning $(BENCHARGS)

bench-python: build ## Python functions against PyFlink: BENCHARGS="--scalar-rows 3000000 --keyed-rows 500000". Needs Linux and Java 25
	test -n "$(PYFLINK)" || $(INSTALL_PYFLINK)
	$(FLINK_PYTHON) bench/python/run.py $(BENCHARGS)

bench-java: build ## the same Java functions in Weir and in Flink. Needs Java 25 and Linux
	test -n "$(PYFLINK)" || $(INSTALL_PYFLINK)
	$(FLINK_PYTHON) bench/java/run.py bin/node $(BENCHARGS)

bench-connectors: ## formats and Kafka against their libraries alone: BENCHARGS="-only kafka -brokers HOST:PORT"; without -only also bench-cdc and bench-stores
	go run ./bench/connectors $(BENCHARGS)
	$(if $(findstring -only,$(BENCHARGS)),,$(MAKE) bench-cdc bench-stores bench-clouds)

bench-stores: $(addprefix bench-,$(or $(ONLY),$(CONNECTOR_BENCHES))) ## the benchmarks of all connectors for stores, or ONLY=mongodb: ROWS=100000

bench-cdc: databases ## postgres-cdc against COPY and pg_recvlogical. Needs root on Debian
	WEIR_TEST_DATABASES=1 go test ./connectors/database/table -run '^$$' -bench Changes -benchtime 3x

bench-clouds: bin/azurite bin/gcs ## gs:// and abfss:// against bare clients, on their emulators. Needs Node.js
	WEIR_TEST_AZURITE=$(CURDIR)/bin/azurite WEIR_TEST_FAKE_GCS=$(CURDIR)/bin/gcs go test ./filesystem/internal/objects -run '^$$' -bench . -benchtime 5x

bench-watch: ## what metrics, traces and an open page cost a job, and the memory of an idle node: BENCHARGS=sql. Needs Node.js and Linux with perf
	CGO_ENABLED=0 go build -trimpath -o bin/e2e-node ./cmd/e2e-node
	cd web/e2e && npm ci --omit=optional && node speed.js $(BENCHARGS)

bench-security: ## Nexmark q5 on two nodes, with and without TLS and encryption at rest: BENCHARGS="-events 10000000 -rounds 3"
	go run ./bench/load/secure $(BENCHARGS)

bench-kubernetes: kubernetes-binaries ## what the operator adds to a start and to an upgrade, and its memory. Needs Linux, Python and micromamba
	cd kubernetes && WEIR_TEST_KUBERNETES=$(CURDIR)/bin go test -count=1 -timeout 30m -v ./e2e -run HundredResources -bench . -benchtime 5x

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

bench-pipelines: build bin/debezium bin/pipeline-peers databases ## PostgreSQL into Iceberg, beside DuckDB, dlt and Debezium: BENCHARGS="--scenes snapshots --rows 500000". Needs Maven and Java 17
	bin/pipeline-peers/bin/python bench/pipelines/run.py $(BENCHARGS)
